package history

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	modelRows     = 70
	modelSegments = 3
	liveSince     = 1000 * calendar.Day
)

// person is a contact of the model, with all that happened to it.
type person struct {
	first [modelSegments]bool // where it was when the segments became live
	moves []Transition
}

func (p *person) memberAt(segment schema.SegmentID, instant int64) bool {
	in := p.first[segment] && instant >= liveSince
	for _, m := range p.moves {
		if m.Segment() == segment && m.At <= instant {
			in = m.Entered()
		}
	}
	return in
}

func (p *person) holds(x *plan.History) bool {
	moved := slices.ContainsFunc(p.moves, func(m Transition) bool {
		return m.Move == transition.MoveOf(x.Segment, x.Fn == plan.Entered) && x.From <= m.At && m.At <= x.To
	})
	if x.Fn == plan.Stayed {
		return p.memberAt(x.Segment, x.From-1) && !moved
	}
	return moved
}

// model writes random transitions to a feed. A deleted contact's row and id go to a new one at once.
type model struct {
	*rand.Rand
	feed      *feed.Feed
	people    [modelRows]person
	clock     int64
	snapshots int
}

func newModel(t *testing.T, seed uint64, keep int64) *model {
	f, err := feed.Open(feed.Config{Keep: keep}, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := &model{Rand: rand.New(rand.NewPCG(seed, 1)), feed: f, clock: liveSince}
	for i := range modelRows * modelSegments {
		m.people[i/modelSegments].first[i%modelSegments] = m.IntN(2) == 0
	}
	return m
}

func (m *model) write() {
	m.clock += m.Int64N(2) * calendar.Hour
	row := m.IntN(modelRows)
	p, c := &m.people[row], transition.Contact{Stamp: m.clock, Row: uint32(row), ID: fmt.Append(nil, row), Deleted: m.IntN(5) == 0}
	for s := range schema.SegmentID(modelSegments) {
		if in := p.memberAt(s, m.clock); c.Deleted && in || !c.Deleted && m.IntN(2) == 0 {
			c.Moves = append(c.Moves, transition.MoveOf(s, !in))
			p.moves = append(p.moves, Transition{Move: transition.MoveOf(s, !in), At: m.clock, Due: m.clock})
		}
	}
	if c.Deleted {
		*p = person{}
	}
	m.feed.Add(&c)
	m.feed.Flush()
}

type frozen [modelSegments]rowSet

func (f *frozen) Release() {}

func (f *frozen) Rows(_ context.Context, segment schema.SegmentID) ([]uint64, bool, error) {
	return f[segment], true, nil
}

// shard writes before and after each snapshot, as a busy group would.
func (m *model) shard() Shard {
	return Shard{m.feed, func() (Snapshot, uint64, error) {
		m.snapshots++
		m.write()
		defer m.write()
		f := &frozen{}
		for s := range f {
			for row := range m.people {
				f[s].put(uint32(row), m.people[row].memberAt(schema.SegmentID(s), m.clock))
			}
		}
		return f, m.feed.Next(), nil
	}}
}

func TestRowsAgainstModel(t *testing.T) {
	answered, refused := 0, 0
	for _, seed := range testseed.Several(t, 24) {
		m, cache := newModel(t, seed, []int64{0, 2000}[seed%2]), &Cache{budget: []int64{0, 1, 8000}[seed%3]}
		for range 200 {
			for range []int{0, 1, 3, 3, 3, 3, 3, 150}[m.IntN(8)] {
				m.write()
			}
			x := &plan.History{Fn: plan.HistoryFn(m.IntN(3)), Segment: schema.SegmentID(m.IntN(modelSegments))}
			x.To = m.clock - m.Int64N(2)*m.Int64N(40)*calendar.Hour - m.Int64N(2)
			x.From = x.To - (1+m.Int64N(100))*calendar.Hour + m.Int64N(2)
			rows, err := cache.Rows(t.Context(), m.shard(), x, liveSince)
			if from, needed := needs(x, liveSince); needed && from < m.feed.CompleteSince() && errors.Is(err, feed.ErrExpired) {
				refused++
				continue
			}
			answered++
			for row := range m.people {
				if got := row>>6 < len(rows) && rows[row>>6]>>(row&63)&1 != 0; err != nil || got != m.people[row].holds(x) {
					t.Fatalf("seed %d: %+v is %v (%v) of row %d: %+v", seed, x, got, err, row, m.people[row])
				}
			}
			if cache.budget > 0 && (cache.bytes > cache.budget || int64(len(cache.slots)) > cache.budget) {
				t.Fatalf("seed %d: the cache has %d bytes in %d slots", seed, cache.bytes, len(cache.slots))
			}
		}
	}
	if answered < 3000 || refused < 100 {
		t.Errorf("%d questions were answered and %d refused", answered, refused)
	}
}

func TestAskingAgainKeepsNothingTwice(t *testing.T) {
	m, line := newModel(t, 1, 0), &timeline{}
	m.feed.Add(&transition.Contact{Stamp: liveSince, ID: []byte("a"), Deleted: true})
	m.feed.Flush()
	for range 3 {
		if err := line.update(t.Context(), m.feed, 1, liveSince); err != nil || len(line.entries) != 1 {
			t.Fatalf("entries %v, %v", line.entries, err)
		}
	}
}

func TestTotalsCountOnce(t *testing.T) {
	for _, seed := range testseed.Several(t, 8) {
		m := newModel(t, seed, 2000)
		for round := range 30 {
			if round == 20 { // the segment ends, and begins again with nobody
				stale := m.feed.Totals(1, 0)
				m.feed.Forget(1)
				m.feed.SetMembers(1, stale, 1000)
				m.people = [modelRows]person{}
			}
			for range 40 {
				m.write()
			}
			m.clock += 30 * calendar.Day
			want := int64(0)
			for row := range m.people {
				if m.people[row].memberAt(1, m.clock) {
					want++
				}
			}
			if got, err := m.shard().Totals(t.Context(), 1, 0); err != nil || got.Members != want {
				t.Fatalf("seed %d, round %d: %d members (%v), want %d", seed, round, got.Members, err, want)
			}
		}
		if m.snapshots != 2 {
			t.Errorf("seed %d: the segment was evaluated %d times in two lives", seed, m.snapshots)
		}
	}
}

func TestContactAgainstModel(t *testing.T) {
	m := newModel(t, 1, 0)
	for range 1000 {
		m.write()
	}
	later := m.clock - 100*calendar.Hour
	sch := &schema.Schema{Segments: []schema.Segment{{ID: 0}, {ID: 1, LiveSince: liveSince}, {ID: 2, LiveSince: later}}}
	for row, p := range m.people {
		want := slices.DeleteFunc(p.moves, func(m Transition) bool { return m.Segment() == 0 || m.Segment() == 2 && m.At < later })
		slices.Reverse(want)
		got, err := m.shard().Contact(t.Context(), sch, fmt.Sprint(row), 3)
		if n := min(3, len(want)); err != nil || !slices.Equal(got.Newest, want[:n]) || got.More != len(want)-n || n > 0 && got.Last[want[0].Segment()] != want[0] {
			t.Errorf("row %d: %+v (%v), want %v", row, got, err, want)
		}
	}
}

// BenchmarkEntered asks for one of 1,000 segments in a feed of the default size, in which each record has 17 moves.
func BenchmarkEntered(b *testing.B) {
	f, _ := feed.Open(feed.Config{Dir: b.TempDir()}, nil)
	c := transition.Contact{Stamp: liveSince, ID: []byte("c1234567"), Moves: make([]transition.Move, 17)}
	for r := rand.New(rand.NewPCG(1, 1)); f.Bytes() < feed.DefaultKeep*15/16; c.Stamp++ {
		for i := range c.Moves {
			c.Moves[i] = transition.Move(118*i + r.IntN(118))
		}
		c.Row = r.Uint32N(625_000)
		f.Add(&c)
	}
	f.Flush()
	for name, cache := range map[string]*Cache{"first": {budget: 1}, "again": {}} {
		ask := func(b *testing.B) {
			if _, err := cache.Rows(b.Context(), Shard{Feed: f}, &plan.History{Segment: 500, To: c.Stamp}, liveSince); err != nil {
				b.Fatal(err)
			}
		}
		b.Run(name, func(b *testing.B) {
			for ask(b); b.Loop(); {
				ask(b)
			}
			b.ReportMetric(float64(f.Next()), "transitions")
		})
	}
}
