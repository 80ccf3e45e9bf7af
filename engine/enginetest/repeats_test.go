package enginetest_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestRepeats has events that mostly repeat the one before them, and otherwise differ from it in one part only.
func TestRepeats(t *testing.T) {
	w := newVisits(t, 1, 0)
	const sid, page, n = schema.FirstPropID, schema.FirstPropID + 1, schema.FirstPropID + 2
	ev := oracle.Event{Type: "visit", Contact: "c0", TimeMS: w.now - 80*86_400_000, Props: map[schema.PropID]schema.Value{}}
	for range 3000 {
		ev.Props = maps.Clone(ev.Props)
		switch w.rng.IntN(30) {
		case 0:
			ev.Contact = fmt.Sprint("c", w.rng.IntN(6))
		case 1:
			ev.TimeMS += w.rng.Int64N(86_400_000)
		case 2:
			ev.TimeMS += w.rng.Int64N(9) - 4
		case 3:
			ev.Props[sid] = schema.Value{Kind: schema.KindText, S: fmt.Sprint("s", w.rng.IntN(9000))}
		case 4:
			ev.Props[page] = schema.Value{Kind: schema.KindText, S: fmt.Sprint("/", w.rng.IntN(3))}
		case 5, 6:
			ev.Props[n] = schema.Value{Kind: schema.KindInt, I: max(0, w.rng.Int64N(40)-9) * 100_003}
		case 7:
			delete(ev.Props, sid+schema.PropID(w.rng.IntN(3)))
		}
		w.both(func(target oracle.Target) error { return target.Track(ev, w.now) })
	}
	for _, terms := range testseed.Sample(t, []string{"page", "n", "contact, sid", "weekday(time), hour(time)", "day(first(visit).time), n % 2"}) {
		for _, totals := range []string{
			"count(DISTINCT contact)", "count(DISTINCT n)", "min(time), max(time)",
			"count(*), count(DISTINCT n), sum(n), count(DISTINCT sid), max(time), count(DISTINCT contact), median(n)",
		} {
			where := []string{"TRUE", "page <> '/1'"}[w.rng.IntN(2)]
			w.judge(fmt.Sprintf("SELECT %s, %s FROM visit AS v WHERE %s GROUP BY %[1]s", terms, totals, where))
		}
	}
	w.judge(
		"SELECT id, distinct(visit.n), distinct(visit[page = '/1'].sid), min(visit.n), max(visit.sid), mode(visit.n), mode(visit.sid) FROM contacts",
		"SELECT id, gap(visit PER sid), count(visit PER sid [sum(n) > 9000000]) FROM contacts",
	)
}
