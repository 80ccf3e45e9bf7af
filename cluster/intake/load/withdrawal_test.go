package load

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// cutOffObserver leaves each write as a crash would: in its shard, but without its choices.
type cutOffObserver struct{ consent.Observer }

func (o cutOffObserver) BeforeWrite(ctx context.Context, sch *schema.Schema, parts []change.Part, isLoad bool) (func() error, error) {
	_, err := o.Observer.BeforeWrite(ctx, sch, parts, isLoad)
	return nil, err
}

func TestRepeatedLoadRecordsAWithdrawalThatWasCutOff(t *testing.T) {
	t.Parallel()
	s := newShop(t, "UPSERT CONTACT '1' SET email = 'a@x.example', ok = TRUE", "UPSERT CONTACT '2' SET email = 'a@x.example', ok = TRUE",
		"CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	const rows = "id,ok\n1,true\n2,false\n"
	observer := consent.Observer{Node: s.node}
	node.ObserveWrites(s.node, cutOffObserver{observer})
	s.says("COPY contacts FROM '" + s.file("first.csv", rows) + "'")
	s.is("COUNT REACHABLE BY mail", "1")
	node.ObserveWrites(s.node, observer)
	s.says("COPY contacts FROM '"+s.file("second.csv", rows)+"'", "2 unchanged")
	s.is("COUNT REACHABLE BY mail", "0")
}

// TestRepeatedWritesEqualUninterruptedOnes gives two bases the same drawn writes. In the second, each is cut off once and then repeated.
func TestRepeatedWritesEqualUninterruptedOnes(t *testing.T) {
	for _, consentOf := range []string{"ok", "last(answer).given"} {
		t.Run(consentOf, func(t *testing.T) {
			t.Parallel()
			rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
			setUp := []string{
				"CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE ok BOOL", "CREATE EVENT answer (given BOOL)",
				"CREATE CHANNEL mail ADDRESS email CONSENT (" + consentOf + ")",
			}
			whole, cut := newShop(t, setUp...), newShop(t, setUp...)
			observer := consent.Observer{Node: cut.node}
			var history []string
			for step := range testseed.Rounds(100) {
				text, rows := drawWriteOfConsent(rng, step, consentOf == "ok")
				history = append(history, text+" "+rows)
				if rows != "" {
					text += " '" + whole.file(fmt.Sprint(step, ".csv"), rows) + "'"
					cut.file(fmt.Sprint(step, ".csv"), rows)
				}
				run := func(s *shop) {
					if rows == "" {
						s.ask(text)
					} else {
						s.says(text)
					}
				}
				run(whole)
				node.ObserveWrites(cut.node, cutOffObserver{observer})
				if rows == "" {
					cut.ask(text)
				} else {
					cut.dies.Store(true)
					_, _ = cut.copy(t.Context(), text) // it succeeds only if it has nothing to write
					cut.dies.Store(false)
					cut.dead.Store(false)
				}
				node.ObserveWrites(cut.node, observer)
				run(cut)
				const reachable = "SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id"
				if got, want := cut.ask(reachable), whole.ask(reachable); got != want {
					t.Fatalf("%q are reachable, want %q, after\n%s", got, want, strings.Join(history, "\n"))
				}
			}
		})
	}
}

// drawWriteOfConsent returns a statement, or the beginning of a COPY and its rows. Few contacts share fewer addresses.
func drawWriteOfConsent(rng *rand.Rand, step int, isInAttribute bool) (text, rows string) {
	id, email, agrees := rng.IntN(6), fmt.Sprintf("%d@example.com", rng.IntN(4)), rng.IntN(3) > 0
	switch kind := rng.IntN(12); {
	case kind < 3:
		return "COPY contacts FROM", fmt.Sprintf("id,email\nc%d,%s\n", id, email)
	case kind < 4:
		return fmt.Sprintf("UPSERT CONTACT 'c%d' SET email = '%s'", id, email), ""
	case kind < 9 && !isInAttribute:
		return fmt.Sprintf("TRACK answer FOR 'c%d' AT '2026-01-01 %02d:%02d' (given = %t)", id, step/60, step%60, agrees), ""
	case kind < 6:
		return "COPY contacts FROM", fmt.Sprintf("id,ok\nc%d,%t\n", id, agrees)
	case kind < 8:
		return "COPY contacts FROM", fmt.Sprintf("id,email,ok\nc%d,%s,%t\n", id, email, agrees)
	case kind < 9:
		return fmt.Sprintf("UPSERT CONTACT 'c%d' SET ok = %t", id, agrees), ""
	case kind < 10:
		return fmt.Sprintf("UNSUBSCRIBE CONTACTS WHERE (id = 'c%d') FROM mail", id), ""
	}
	return fmt.Sprintf("SUBSCRIBE CONTACTS WHERE (id = 'c%d') TO mail", id), ""
}
