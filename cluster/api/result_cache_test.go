package api

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// dashboard is what is asked again and again.
var dashboard = []string{
	"city = 'city 3' AND n > 20", "city IN ('city 1', 'city 2') OR tags HAS 'vip'", "NOT (city = 'city 4' AND n < 50)",
	"DID buy WITHIN 30d", "DID buy WITHIN 1h", "DID NOT buy WITHIN 7d", "DID buy AT LEAST 2 TIMES WITHIN 3d AND n > 10", "NEVER DID open",
	"DID buy[what = 'w1'] WITHIN 12h", "count(buy WITHIN 10d) >= 3", "sum(buy.price WITHIN 20d) > 250", "LAST open WITHIN 2d", "recency(buy) < 2d",
	"seen > now() - 6h AND n > 5", "DID open AND seen <= now() - 1d", "DID buy AND IN SEGMENT chosen", "DID buy AND city IN LIST towns",
	"DID SEQUENCE (open THEN buy)", "DID buy WITHIN 5d AND recency(open) < 9d", "IN TOP 10 PERCENT BY n", "HAS pet AND n > 30",
}

// twins are two nodes with the same writes and the same clock, of which one keeps answers.
type twins struct {
	t           *testing.T
	kept, fresh *Session
	clock       atomic.Int64
}

func newTwins(t *testing.T, leaves int64) *twins {
	w := &twins{t: t}
	w.clock.Store(1_772_000_000_000)
	w.kept = serve(t, node.Config{Clock: w.clock.Load, Leaves: leaves})
	w.fresh = serve(t, node.Config{Clock: w.clock.Load})
	for _, text := range []string{
		"CREATE ATTRIBUTE city TEXT", "CREATE ATTRIBUTE n INT", "CREATE ATTRIBUTE seen TIMESTAMP", "CREATE ATTRIBUTE tags SET",
		"CREATE EVENT buy (what TEXT, price INT) KEEP 60d", "CREATE EVENT open ()", "CREATE OBJECT pet (species TEXT)",
		"CREATE STATIC SEGMENT chosen ('c0-1', 'c1-1')", "CREATE LIST towns ('city 1')",
	} {
		for _, s := range []*Session{w.kept, w.fresh} {
			if strings.Contains(text, " city TEXT") {
				must(t, s, "", "CREATE BASE shop WITH (spread = 4)")
			}
			must(t, s, "shop", text)
		}
	}
	return w
}

// write carries out a statement in both nodes.
func (w *twins) write(text string) {
	for _, s := range []*Session{w.kept, w.fresh} {
		if _, err := ask(s, "shop", text); err != nil {
			w.t.Errorf("%s: %v", text, err)
		}
	}
}

// change writes about contacts that no other writer writes about, so that both nodes end with the same.
func (w *twins) change(r *rand.Rand, writer int) {
	id := fmt.Sprintf("'c%d-%d'", writer, r.IntN(300))
	at := time.UnixMilli(w.clock.Load() - r.Int64N(1<<uint(10+r.IntN(22))) + r.Int64N(2000)).UTC().Format("'2006-01-02 15:04:05.000Z'")
	switch r.IntN(12) {
	case 0, 1, 2, 3:
		w.write(fmt.Sprintf("TRACK buy FOR %s AT %s (what = 'w%d', price = %d)", id, at, r.IntN(4), r.IntN(200)))
	case 4, 5:
		w.write(fmt.Sprintf("TRACK open FOR %s AT %s", id, at))
	case 6, 7:
		w.write(fmt.Sprintf("UPSERT CONTACT %s SET city = 'city %d', n = %d, seen = %s", id, r.IntN(6), r.IntN(100), at))
	case 8:
		w.write(fmt.Sprintf("UPSERT CONTACT %s SET tags = tags + 'vip'", id))
	case 9:
		w.write("DELETE CONTACT " + id)
	case 10:
		w.write(fmt.Sprintf("DELETE FROM buy WHERE contact = %s AND what = 'w%d'", id, r.IntN(4)))
	case 11:
		w.write(fmt.Sprintf("UPSERT OBJECT pet 'rex' FOR %s", id))
	}
}

// load sends many contacts at once.
func (w *twins) load(r *rand.Rand, writer int) {
	var rows strings.Builder
	for i := range 300 {
		fmt.Fprintf(&rows, `{"id":"c%d-%d","city":"city %d","n":%d}`+"\n", writer, i, r.IntN(6), r.IntN(100))
	}
	for _, s := range []*Session{w.kept, w.fresh} {
		if _, err := s.Ingest(context.Background(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(rows.String())}); err != nil {
			w.t.Error(err)
		}
	}
}

// define changes what all contacts have in common.
func (w *twins) define(r *rand.Rand) {
	member := fmt.Sprintf("'c%d-%d'", r.IntN(3), r.IntN(300))
	w.write([]string{
		"ALTER SEGMENT chosen ADD " + member, "ALTER SEGMENT chosen REMOVE " + member,
		fmt.Sprintf("ALTER LIST towns ADD 'city %d'", r.IntN(6)), fmt.Sprintf("ALTER LIST towns REMOVE 'city %d'", r.IntN(6)),
		"DROP ATTRIBUTE city", "DROP EVENT open",
	}[r.IntN(6)])
	for _, s := range []*Session{w.kept, w.fresh} { // what is there already is refused
		_, _ = ask(s, "shop", "CREATE ATTRIBUTE city TEXT")
		_, _ = ask(s, "shop", "CREATE EVENT open ()")
	}
}

// compare asks both nodes the whole dashboard, under clocks forward and back.
func (w *twins) compare(r *rand.Rand) {
	if r.IntN(4) == 0 {
		w.define(r)
	}
	now := w.clock.Load()
	for _, by := range []int64{0, r.Int64N(5000), r.Int64N(48 * 3_600_000), 0} {
		w.clock.Store(now + by)
		for i, x := range dashboard {
			text := "COUNT " + x
			if i%4 == r.IntN(4) {
				text = "SELECT id FROM contacts WHERE " + x + " ORDER BY id"
			}
			kept, err := ask(w.kept, "shop", text)
			fresh, freshErr := ask(w.fresh, "shop", text)
			if err != nil || freshErr != nil || kept != fresh {
				w.t.Errorf("%s at %d: kept %.100q (%v), fresh %.100q (%v)", text, now+by, kept, err, fresh, freshErr)
			}
		}
	}
}

// TestLeavesUnderLoad has writers, and a clock that moves, change what others ask again and again. Now and then all stop,
// and a node that keeps nothing must give the same answers.
func TestLeavesUnderLoad(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, leaves := range []int64{48 << 10, 16 << 20} {
		t.Run(fmt.Sprint(leaves>>10, " KiB"), func(t *testing.T) {
			t.Parallel()
			w := newTwins(t, leaves)
			seed := testseed.Draw(t)
			workers := &crowd{seed: seed}
			for writer := range 3 {
				w.load(rand.New(rand.NewPCG(seed+1, uint64(writer))), writer)
				workers.add(15, func(r *rand.Rand) {
					if r.IntN(100) == 0 {
						w.load(r, writer)
					}
					w.change(r, writer)
				})
			}
			for range 3 {
				workers.add(50, func(r *rand.Rand) {
					w.clock.Add(r.Int64N(1 << uint(r.IntN(18))))
					if _, err := ask(w.kept, "shop", "COUNT "+dashboard[r.IntN(len(dashboard))]); err != nil {
						t.Error(err)
					}
				})
			}
			r := rand.New(rand.NewPCG(seed, 99))
			for range stormRounds() {
				workers.runRound()
				w.compare(r)
			}
			got := w.kept.CacheStats()
			t.Logf("%+v", got)
			if got.Kept == 0 || got.Updated == 0 || got.Made == 0 || got.Evicted == 0 && leaves < 1<<20 {
				t.Error("leaves were hardly used")
			}
		})
	}
}
