package chaos

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"
)

var resumeStatement = regexp.MustCompile(`(?m)^  (RESUME .*);$`)

// move takes the shop to other servers and another spread, by the steps of docs/how-to/restore-a-base.md. Meanwhile a letter goes out,
// a campaign and the mails of the paused triggers wait, the tills write to Kafka, and people shop.
func (y *shopYear) move() {
	old := y.c
	if _, err := old.nodes[0].query(y.t.Context(), thaw); err != nil && os.Getenv("MUSTER_BINARY") != "" {
		return
	}
	began := time.Now()
	y.c = startServers(y.t, len(old.nodes), old.flags...)
	y.c.random = old.random
	y.office.awaitScans()
	y.club.settle()
	y.club.plan("club_moved", "now() + 1d")
	y.send("moved", withOffers)

	var acting sync.WaitGroup
	defer acting.Wait()
	y.beginShopping(&acting)
	acting.Go(func() {
		for i := range 40 {
			y.office.scanCard(fmt.Sprint("moving", i))
			time.Sleep(10 * time.Millisecond)
		}
	})
	time.Sleep(time.Duration(y.c.random.IntN(60)) * time.Millisecond)

	store := y.t.TempDir()
	y.kills.Add(1) // a freeze cuts logins off too
	y.run(freeze)
	old.anyNode().admin("backup", "--to", store, "--base", base)
	printed := y.restoreWithAnotherSpread(store)
	y.front.Store(y.c)
	for _, match := range resumeStatement.FindAllStringSubmatch(printed, -1) {
		y.run(match[1])
	}
	y.kills.Add(1)
	y.c.anyNode().admin("backup", "--to", y.ownStore())
	old.anyNode().ask("DROP BASE " + base + " NOW")
	for _, p := range old.nodes {
		p.kill()
	}
	y.run("ALTER CAMPAIGN club_moved UNSET (at)")
	y.t.Log("the move took", time.Since(began).Round(time.Millisecond))
}

// beginShopping has people only browse in the gate, because a login that the freeze cuts off holds its mails back for a minute.
func (y *shopYear) beginShopping(acting *sync.WaitGroup) {
	if !isShopInGate() {
		y.beginBuying(acting)
		acting.Go(func() { y.everybody((*shopper).act) })
		return
	}
	for _, s := range y.people {
		if !s.erased {
			acting.Go(func() { s.browse(s.devices[0]) })
		}
	}
}

// restoreWithAnotherSpread returns what the command has printed.
func (y *shopYear) restoreWithAnotherSpread(store string) string {
	restore := func(spread string) (string, error) {
		printed, err := y.c.anyNode().run("admin", "backup", "restore", "--from", store, "--base", base, "--spread", spread)
		outcome, _, _ := strings.Cut(printed, "\n")
		y.t.Log(outcome)
		return printed, err
	}
	printed, err := restore([]string{"1", "16"}[y.c.random.IntN(2)])
	// Shards cannot become one while a trigger has read further in one than in another.
	if err != nil && strings.Contains(printed, "was catching up") {
		printed, err = restore("16")
	}
	must(y.t, err)
	if strings.Contains(printed, "warning") {
		y.t.Errorf("the restore of a frozen base warns:\n%s", printed)
	}
	return printed
}
