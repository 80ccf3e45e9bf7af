package chaos

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// largeList is a base of data format 15 with many refusals, and the memory within which it must be upgraded.
type largeList struct {
	contacts, refusals int
	nodes, mebibytes   int
	hasBackup          bool // then every converted row also goes to the ledger
	isKilled           bool // in the middle of the upgrade
}

func TestRefusalsAreUpgradedWithinMemory(t *testing.T) {
	largeList{contacts: 300_000, refusals: 150_000, nodes: 1, mebibytes: 256, hasBackup: true, isKilled: true}.upgrade(t)
}

func TestRefusalsAreUpgradedWithinOtherLimits(t *testing.T) {
	long(t)
	for _, list := range []largeList{
		{contacts: 300_000, refusals: 150_000, nodes: 1, mebibytes: 500},
		{contacts: 300_000, refusals: 150_000, nodes: 1, mebibytes: 256},
		{contacts: 300_000, refusals: 150_000, nodes: 3, mebibytes: 300},
		{contacts: 2_400_000, refusals: 600_000, nodes: 1, mebibytes: 768},
	} {
		t.Run(fmt.Sprint(list.mebibytes, "MiB"), list.upgrade)
	}
}

func (l largeList) create(t *testing.T) *cluster {
	c := newCluster(t)
	c.binary = releasedBinary(t, "MUSTER_BINARY_FORMAT_15", "67ff0926")
	c.direct = true
	first := c.add()
	start(first)
	if l.nodes > 1 {
		c.form(l.nodes)
	}
	first.ask("CREATE BASE " + base)
	const batch = 50_000
	for from := 0; from < l.contacts; from += batch {
		rows := []byte("id,n,email,ok\n")
		for n := from; n < from+batch; n++ {
			rows = fmt.Appendf(rows, "c%d,%[1]d,person%[1]d@example.com,true\n", n)
		}
		must(t, first.send(t.Context(), base+"/contacts", "", string(rows)))
	}
	first.ask("CREATE EVENT visit")
	first.ask("CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	for from := 0; from < l.refusals; from += batch {
		first.ask(fmt.Sprintf("UNSUBSCRIBE CONTACTS WHERE (n >= %d AND n < %d) FROM mail", from, from+batch))
	}
	if l.hasBackup {
		first.admin("backup", "--to", t.TempDir())
	}
	return c
}

func (l largeList) upgrade(t *testing.T) {
	t.Setenv("GOGC", "") // the servers tune their collectors themselves
	c := l.create(t)
	var peaks []func() int
	for _, p := range c.nodes {
		p.flags = append(p.flags, "--memory", fmt.Sprint(l.mebibytes))
	}
	startCapped := func(end func(*process)) {
		c.upgradeAtOnce(end)
		for _, p := range c.nodes {
			peaks = append(peaks, watchMemory(p))
		}
		awaitReady(c.nodes...)
	}
	startCapped((*process).stop)
	first := c.nodes[0]
	if l.isKilled {
		_, err := first.AwaitLine(regexp.MustCompile("upgrading the refusals"))
		must(t, err)
		time.Sleep(300 * time.Millisecond)
		startCapped((*process).kill)
	}

	hasLogged := func(text string) (found bool) {
		for _, p := range c.nodes {
			found = found || strings.Contains(p.Log(), text)
		}
		return found
	}
	var slowest time.Duration
	moves := 0
	began := time.Now()
	for !hasLogged("the choices of an older release are converted") {
		sent := time.Now()
		first.ask("TRACK visit FOR 'c1'")
		slowest = max(slowest, time.Since(sent))
		if hasLogged("upgrading the refusals") {
			first.ask(fmt.Sprintf("UPSERT CONTACT 'c%d' SET email = 'moved%[1]d@example.com'", moves))
			moves++
		}
		if time.Since(began) > 10*time.Minute {
			t.Fatal("the upgrade does not end")
		}
		time.Sleep(50 * time.Millisecond)
	}
	t.Logf("the upgrade took %v; %d contacts moved meanwhile, and the slowest TRACK took %v", time.Since(began), moves, slowest)
	if moves < 2 {
		t.Error("writes have waited for the upgrade")
	}
	for _, peak := range peaks {
		mebibytes := peak()
		t.Logf("a server took up to %d MiB", mebibytes)
		if mebibytes > l.mebibytes {
			t.Errorf("that is more than its %d MiB", l.mebibytes)
		}
	}

	// Only the converted refusals follow their persons to new addresses.
	first.ask("UPDATE contacts SET email = concat('new', email) WHERE n % 100 = 99")
	if got, want := first.ask("COUNT REACHABLE BY mail"), fmt.Sprint(l.contacts-l.refusals); got != want {
		t.Errorf("%s contacts are reachable; want %s", got, want)
	}
}

// watchMemory samples the memory for which a container would kill the running process. Its result ends that, and returns the most MiB.
func watchMemory(p *process) (peak func() int) {
	ctx, stop := context.WithCancel(p.t.Context())
	running := p.Process
	most := 0
	var sampler sync.WaitGroup
	sampler.Go(func() {
		for ctx.Err() == nil && running.IsRunning() {
			mebibytes, _ := mebibytesOf(running.PID(), "RssAnon") // it may just have ended
			most = max(most, mebibytes)
			time.Sleep(10 * time.Millisecond)
		}
	})
	return func() int {
		stop()
		sampler.Wait()
		if most == 0 {
			p.t.Errorf("the memory of %s could not be read", p.name)
		}
		return most
	}
}
