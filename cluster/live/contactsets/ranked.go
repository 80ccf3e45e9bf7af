package contactsets

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/boundary"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// Find returns the boundaries of a statement's relatives as they are now, as boundary.Find does.
type Find func(context.Context, *plan.Query) ([]byte, error)

// ranked keeps the boundaries of a condition that compares with the population.
type ranked struct {
	finding lock // so that callers who find them too old at once find them once
	newest  atomic.Pointer[bounded]
}

// bounded is a condition with boundaries in the place of its relatives.
type bounded struct {
	clock   int64                // under which they were found, ms
	segment *incremental.Segment // nil if they are beyond the limits of boundaries
}

func newRanked() *ranked { return &ranked{finding: newLock()} }

// young says whether the boundaries are at most so many ms old. Those of a request that was quicker are from a later clock.
func (b *bounded) young(clock, age int64) bool {
	return b != nil && max(clock-b.clock, b.clock-clock) <= age
}

// boundedAt returns the condition of a set with boundaries that are young enough, nil if it cannot have any.
func (c *compiled) boundedAt(ctx context.Context, place int, ask Question) (*incremental.Segment, error) {
	cond := c.conditions[place]
	if b := cond.ranked.newest.Load(); b.young(ask.Clock, ask.Refresh) {
		return b.segment, nil
	}
	if err := cond.ranked.finding.lock(ctx); err != nil {
		return nil, err
	}
	defer cond.ranked.finding.unlock()
	if b := cond.ranked.newest.Load(); b.young(ask.Clock, ask.Refresh) {
		return b.segment, nil
	}
	b := &bounded{clock: ask.Clock}
	set, err := cond.find(ctx, ask)
	if err == nil {
		b.segment = c.segment(place, func(clock int64) (plan.Expr, error) {
			q, err := cond.bind(clock)
			if err != nil {
				return nil, err
			}
			return set.Substitute(q)
		})
		if b.segment.Check(ask.Clock) != nil {
			b.segment = nil
		}
	} else if d, ok := errors.AsType[*diag.Error](err); !ok || d.Code != diag.Limit && d.Code != diag.Invalid || ctx.Err() != nil {
		return nil, err // it may pass; what a condition is refused for, its statement will say or get by without
	}
	cond.ranked.newest.Store(b)
	return b.segment, nil
}

func (c *condition) find(ctx context.Context, ask Question) (*boundary.Set, error) {
	q, err := c.bind(ask.Clock)
	if err != nil {
		return nil, err
	}
	encoded, err := ask.Find(ctx, q)
	if err != nil {
		return nil, err
	}
	return boundary.Decode(encoded)
}

// lock is a mutex that a caller stops waiting for when its context ends.
type lock chan struct{}

func newLock() lock { return make(lock, 1) }

func (l lock) lock(ctx context.Context) error {
	select {
	case l <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l lock) unlock() { <-l }
