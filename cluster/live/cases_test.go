package live_test

import (
	"math"
	"testing"
	"time"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/storage/schema"
)

// The oracle leaves these contacts undecided, so the walk cannot tell.
func TestATermThatOverflowsCountsOnlyWhereItMatters(t *testing.T) {
	for condition, want := range map[string][]string{
		"n * n * n > 0":                 {"small"},
		"NOT (n * n * n < 0)":           {"small"},
		"n * n * n > 0 OR n > 5":        {"small", "large"},
		"NOT (n * n * n < 0 AND n < 5)": {"small", "large"},
	} {
		b := newBase(t, 20_000*day, 1, 0)
		b.publish(numberedSchema(0))
		must(t, b.define("s", condition, minute))
		for id, n := range map[string]int64{"small": 2, "large": math.MaxInt64} {
			set := map[schema.AttrID]oracle.Op{b.schema.Attrs[0].ID: {Value: schema.Value{Kind: schema.KindInt, I: n}}}
			b.apply(random.Op{Kind: random.Upsert, NowMS: b.now, ID: id, Set: set})
		}
		b.rest(b.leader)
		b.compare(b.schema.Segments[0].ID, "the rule", setOf(want))
	}
}

// Each condition holds for a short while only, between two refreshes.
func TestShortMemberships(t *testing.T) {
	for _, condition := range []string{
		"CASE WHEN n = 1 THEN last(e0).time ELSE created_at END BETWEEN 5m AND 2m AGO",
		"now() < date_trunc('day', now()) + 5m",
		"now() WITHIN 5m AFTER today()",
		"now() - 5m DURING YESTERDAY",
		"date_trunc('day', now()) > date_trunc('day', now() - 5m)",
		"hour(now()) <> hour(now() - 5m)",
		"now() BETWEEN '2026-06-02 00:01' AND '2026-06-02 00:03'",
		"now() = '2026-06-02 00:01:00.000'",
	} {
		t.Run(condition, func(t *testing.T) {
			b := newBase(t, time.Date(2026, 6, 1, 21, 55, 0, 0, time.UTC).UnixMilli(), 1, 0) // five minutes before midnight
			b.publish(numberedSchema(1))
			b.apply(random.Op{Kind: random.Upsert, NowMS: b.now, ID: "a"})
			must(t, b.define("s", condition, day))
			for range 15 {
				for _, ms := range []int64{1, minute - 2, 1} {
					b.setClock(b.now + ms)
					b.rest(b.leader)
				}
				b.follower.restart()
			}
			if b.byTime != 2 {
				t.Errorf("%d transitions, want one in and one out", b.byTime)
			}
		})
	}
}

// In a walk, the edges and the reach of other terms mostly cover those of these.
func TestEveryMillisecond(t *testing.T) {
	for _, condition := range []string{
		"DID e0 WITHIN 5ms", "LAST e0 BEFORE 3ms AGO", "DID SEQUENCE (e0 THEN NOT e1) BETWEEN 20ms AND 2ms AGO",
		"DID SEQUENCE (e0 THEN NOT e1 WITHIN 3ms)", "recency(e0) > 2 * 3ms",
	} {
		t.Run(condition, func(t *testing.T) {
			b := newBase(t, 20_000*day, 1, 0)
			b.publish(numberedSchema(2))
			must(t, b.define("s", condition, day))
			for i, after := range []int64{-4, -2, 3, 9, 12} {
				ev := oracle.Event{Type: b.schema.Events[i%2].Name, Contact: "a", TimeMS: b.now + after}
				b.apply(random.Op{Kind: random.Track, NowMS: b.now, Event: ev})
			}
			for range 35 {
				b.rest(b.leader)
				b.follower.restart()
				b.setClock(b.now + 1)
			}
			if b.byTime == 0 {
				t.Error("nobody has moved by time alone")
			}
		})
	}
}

// The queue of due contacts outlasts a change of the segments, which gives its edges other numbers.
func TestWindowsChangeWhileContactsAreDue(t *testing.T) {
	b := newBase(t, 20_000*day, 1, 0)
	b.publish(numberedSchema(1))
	must(t, b.define("long", "DID e0 WITHIN 30ms", day))
	b.apply(random.Op{Kind: random.Track, NowMS: b.now, Event: oracle.Event{Type: "e0", Contact: "a", TimeMS: b.now}})
	for ms := range 35 {
		if window, ok := map[int]string{2: "20ms", 4: "10ms"}[ms]; ok {
			must(t, b.define("short", "DID e0 WITHIN "+window, day))
		}
		b.setClock(b.now + 1)
		b.rest(b.leader)
	}
	if b.byTime != 2 {
		t.Errorf("%d transitions by time, want one out of each segment", b.byTime)
	}
}

// These walks found faults that the short one does not meet.
func TestWalksThatFailed(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	corpus := readCorpus(t)
	for name, seed := range map[string]uint64{
		"recency under a clock ahead, in steps": 1798160856239938,
		"recency against a quotient of ms":      1798160856240807,
		"a replay over a feed that was cleared": 1798160856241162,
		"the time since a DATE moves in steps":  1798161493117596,
		"a null of an object becomes no KEY":    1798161493118304,
		"more decimals than a number has":       1798160856241972,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWalk(t, seed, corpus)
			w.run()
			w.leader.compareFiles(w.follower)
		})
	}
}
