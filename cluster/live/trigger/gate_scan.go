package trigger

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
)

// Events are not due in the order of the feed: each may have its own delay. So when memory is short (gate_memory.go), one that is due
// may lie unread behind millions that are not. The gate then scans the unread part with a second stream, and lets the events that are
// due arrive early. The ledgers remember these, and drop them when the position comes to them.
//
// A scan has no durable state. It follows the feed's end, and begins again at the position when an event that it has passed is due.

const (
	// restFactor is how many times as long as it has worked a scan rests before it begins again, and minRest how long at least.
	restFactor = 4
	minRest    = time.Second
)

// scan is one pass over the unread events.
type scan struct {
	stream   Stream
	burst    guard.Burst   // the state of the brake at the stream's position
	earliest int64         // when the first of the events that it has passed over is due, ms
	worked   time.Duration // until it first came to the end
	restEnds time.Time     // zero until then
}

// scanAhead lets a page of the unread events arrive that are due, if the gate has nothing else to send. It says whether there is more
// to scan at once.
func (g *gate) scanAhead(ctx context.Context, caughtUp bool) (more bool, err error) {
	if caughtUp {
		g.endScan()
	}
	now := g.ledgers.Clock()
	// Early events take memory beyond the trigger's share. They leave at once unless their hours keep them, so a few are enough.
	if caughtUp || !g.rules.OnEvent || g.trigger.Paused || g.next() <= now || earlyEvents(g.reports) >= g.minWaiting {
		return false, nil
	}
	if s := g.scan; s != nil && s.earliest <= now && !s.restEnds.IsZero() && time.Now().After(s.restEnds) {
		g.endScan()
	}
	if g.scan == nil {
		from := *g.trigger
		from.Position = g.position.String()
		stream, err := g.host.Open(ctx, &from)
		if err != nil {
			return false, err
		}
		g.scan = &scan{stream: stream, burst: g.burst, earliest: math.MaxInt64}
	}
	s, begin := g.scan, time.Now()
	page, atEnd, err := s.stream.Poll(ctx, pageSize)
	if err == nil && len(page) > 0 {
		err = g.admitDue(ctx, page, now)
	}
	if s.restEnds.IsZero() {
		s.worked += time.Since(begin)
		if atEnd {
			s.restEnds = time.Now().Add(max(restFactor*s.worked, minRest))
		}
	}
	return !atEnd || len(page) > 0, err
}

// admitDue lets those events of a scanned page arrive that are due by an instant.
func (g *gate) admitDue(ctx context.Context, page []Transition, now int64) error {
	if g.current(g.trigger) == nil { // the page may have ids that were erased since
		return catalog.ErrRevised
	}
	if err := g.setDues(ctx, page); err != nil {
		return err
	}
	arrivals, _ := g.arrivals(page) // the erased ones are counted when the position passes them
	s := g.scan
	// The brake must see a burst before any of it is sent, also one that only the scan has reached. The next read ends the sender.
	if g.rules.Brake.Given() {
		s.burst = s.burst.With(arrivals, g.rules.Brake, g.trigger.Guarding.Approved)
	}
	if g.tripped(s.burst) {
		g.burst.Tripped = s.burst.Tripped
		return g.save(ctx, catalog.Progress{Guards: catalog.GuardProgress{Burst: new(g.burst)}}, g.position)
	}
	steps := shardSteps{}
	arrivals = slices.DeleteFunc(arrivals, func(a guard.Arrival) bool {
		// A merge has given the ledger events (guard.Shard.WakeSender). The report of an empty step tells of them.
		if a.Kind == guard.Unwanted {
			steps.of(g.ledgers.ShardOf(a.Contact))
		}
		ready := g.rules.ReadyAt(&a.Transition)
		if a.Kind == guard.Wanted && ready > now {
			s.earliest = min(s.earliest, ready)
		}
		return a.Kind != guard.Wanted || ready > now
	})
	for _, a := range arrivals {
		step := steps.of(g.ledgers.ShardOf(a.Contact))
		step.Arrivals = append(step.Arrivals, a)
		step.Early = true
	}
	_, err := g.exchange(ctx, steps)
	return err
}

func (g *gate) endScan() {
	if g.scan != nil {
		g.scan.stream.Close()
		g.scan = nil
	}
}
