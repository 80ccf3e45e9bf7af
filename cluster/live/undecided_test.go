package live_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// newPairs is a crowd whose events have the properties n and k.
func newPairs(t *testing.T, seed uint64) crowd {
	c, sch := crowd{newBase(t, 20_000*day, 1, 32<<20), rand.New(rand.NewPCG(seed, 0))}, numberedSchema(2)
	for i := range sch.Events {
		script.AddProperty(sch, &sch.Events[i], "k", intType)
	}
	c.publish(sch)
	return c
}

// repeat gives a contact equal events, some ms before now.
func (c crowd) repeat(id string, eventType, times int, ago, n int64) {
	c.trackEach(id, eventType, times, func() (int64, int64, int64) { return ago, n, 0 })
}

func (c crowd) trackEach(id string, eventType, events int, draw func() (ago, n, k int64)) {
	et := c.schema.Events[eventType]
	part := &change.Track{Event: et.ID, Props: []change.Column{{ID: uint32(et.Props[0].ID), Type: intType}, {ID: uint32(et.Props[1].ID), Type: intType}}}
	for range events {
		ago, n, k := draw()
		part.IDs.AppendString(id)
		part.Times, part.Props[0].Ints, part.Props[1].Ints = append(part.Times, c.now-ago), append(part.Props[0].Ints, n), append(part.Props[1].Ints, k)
	}
	c.write(part)
}

func (c crowd) set(id string, n int64) {
	part := &change.Upsert{Cols: []change.Column{{ID: uint32(c.schema.Attrs[0].ID), Type: intType, Ints: []int64{n}}}}
	part.IDs.AppendString(id)
	c.write(part)
}

// defineBoth makes the segment s, and one of all others.
func (c crowd) defineBoth(condition string) {
	must(c.t, c.define("s", condition, minute))
	must(c.t, c.define("others", "NOT IN SEGMENT s", minute))
}

// expect holds the two segments to their members, by the transitions and by the snapshots of a replica that has run all along and
// of one that begins from an image.
func (c crowd) expect(undecided int64, members, others []string) {
	c.t.Helper()
	c.catchUp(c.leader)
	c.follower.takeImage()
	c.follower.restart()
	for i, want := range [][]string{members, others} {
		id := c.schema.Segments[i].ID
		c.compare(id, "the rule", setOf(want))
		if got := c.leader.Undecided(id); got != undecided {
			c.t.Fatalf("the steps count %d undecided contacts in segment %d, want %d", got, id, undecided)
		}
		c.compare(id, "the snapshot", c.snapshot(c.follower, id))
		if got := c.follower.Undecided(id); got != undecided {
			c.t.Fatalf("a snapshot counts %d undecided contacts in segment %d, want %d", got, id, undecided)
		}
	}
}

func TestTooCostlyIsNotNo(t *testing.T) {
	for condition, events := range map[string]int{ // no index can tell which events fit
		"DID SEQUENCE (e0 THEN e1[n + e0.n = 150]) WITHIN 1d":                                       250,
		"DID e0[n = 100] WITHIN 1d AND DID e0 EXACTLY 0 TIMES WITHIN 1d WITHOUT e1[n + e0.n = 150]": 520,
	} {
		t.Run(condition, func(t *testing.T) {
			if testing.Short() && events > 250 {
				t.Skip("SKIPPED: -short: tries millions of pairs")
			}
			c := newPairs(t, 0)
			c.defineBoth(condition)
			c.repeat("in", 0, 1, hour, 100)
			c.repeat("in", 1, 1, minute, 50)
			c.repeat("out", 0, 1, hour, 100)
			for _, id := range []string{"in", "out"} {
				c.repeat(id, 1, events, 22*hour, 500)
				c.repeat(id, 0, events, 23*hour, 95)
			}
			c.expect(2, []string{"in"}, []string{"out"})
			c.setClock(c.now + 3*hour)
			c.expect(0, []string{"in"}, []string{"out"})
			if c.byTime != 0 {
				t.Errorf("%d transitions came when the contacts could be evaluated again", c.byTime)
			}
		})
	}
}

func TestAnOverflowIsNotNo(t *testing.T) {
	c := newPairs(t, 0)
	c.defineBoth("n * n * n > 0")
	c.set("in", 2)
	c.set("out", -2)
	c.set("gone", 2)
	for _, id := range []string{"in", "out", "gone", "new"} {
		c.set(id, math.MaxInt64)
	}
	c.expect(4, []string{"in", "gone"}, []string{"out"})
	must(t, c.define("s", "n * n * n > 1", minute))
	c.expect(4, []string{"in", "gone"}, []string{"out"})
	gone := &change.Delete{}
	gone.IDs.AppendString("gone")
	c.write(gone)
	c.set("in", 0)
	c.expect(2, nil, []string{"in", "out"})
	must(t, c.define("s", "n * n * n > 1 OR n > 5", minute))
	c.expect(0, []string{"new", "out"}, []string{"in"})
}

func TestTheSecondDerivationKeepsWhatTheFirstHad(t *testing.T) {
	c := newPairs(t, 0)
	c.derivation = 1
	c.defineBoth("n * n * n > 0")
	c.set("a", 2)
	c.set("a", math.MaxInt64)
	c.expect(0, nil, []string{"a"})
	c.derivation = live.NewestDerivation
	c.draft(c.schema)
	c.expect(1, nil, []string{"a"})
	c.set("a", 2)
	c.expect(0, []string{"a"}, nil)
}

func TestAFilterThatFailsIsNotNo(t *testing.T) {
	c := newPairs(t, 0)
	c.defineBoth("DID e0[n * n * n > 0 AND k = 0] WITHIN 1h")
	c.repeat("a", 0, 1, 50*minute, 2)
	c.repeat("a", 0, 1, 30*minute, math.MaxInt64)
	c.trackEach("other k", 0, 1, func() (int64, int64, int64) { return 0, math.MaxInt64, 1 })
	c.expect(0, []string{"a"}, []string{"other k"})
	c.setClock(c.now + 20*minute) // the event that fails is the only one
	c.expect(1, []string{"a"}, []string{"other k"})
	c.setClock(c.now + 20*minute)
	c.expect(0, nil, []string{"a", "other k"})
}

func TestIndexedPairsAgreeWithStatements(t *testing.T) {
	c := newPairs(t, testseed.Draw(t))
	for i, condition := range []string{
		"DID SEQUENCE (e0 THEN e1[n < e0.n])", "DID SEQUENCE (e0 THEN e1[e0.n * 0.9 >= n] WITHIN 5m)", "DID SEQUENCE (e1 THEN e0[k = e1.k AND n > e1.n])",
		"DID SEQUENCE (e0 THEN NOT e1[n >= e0.n] WITHIN 1m THEN e1[k <> e0.k AND n <= e0.n])", "DID SEQUENCE (e0 THEN e1[n + 0 = e0.n])",
		"DID e0 AT MOST 90 TIMES WITHOUT e1[n < e0.n]", "DID e0 AT LEAST 99 TIMES WITHOUT e1[k = e0.k AND n <= e0.n]",
	} {
		must(t, c.define(segmentName(i), condition, minute))
	}
	shop := func(contact, events int) { // nearly none of the pairs fit
		id := strconv.Itoa(contact)
		for eventType := range 2 {
			c.trackEach(id, eventType, events, func() (ago, n, k int64) {
				return c.rng.Int64N(100) * minute, int64(eventType)*1000 + c.rng.Int64N(1000), c.rng.Int64N(20)
			})
		}
		c.trackEach(id, 1, contact, func() (ago, n, k int64) { return c.rng.Int64N(100) * minute, 600 + c.rng.Int64N(400), c.rng.Int64N(20) })
	}
	for contact := range 6 {
		shop(contact, 100)
	}
	c.restAfter(minute)
	shop(0, 2000) // more pairs than a statement tries
	for _, seg := range c.schema.Segments {
		if n := c.leader.Undecided(seg.ID); n > 0 {
			t.Errorf("%s is too costly for %d contacts", seg.Text, n)
		}
	}
	if !slices.ContainsFunc(c.schema.Segments, func(s schema.Segment) bool { return len(c.members[s.ID]) > 0 }) {
		t.Error("nobody is in any segment")
	}
}
