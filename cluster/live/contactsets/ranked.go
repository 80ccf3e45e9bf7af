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

// Find computes the current boundaries of a plan's ranks and populations, as boundary.Find does.
type Find func(context.Context, *plan.Query) ([]byte, error)

// ranked keeps the boundaries of a condition that compares with the population.
type ranked struct {
	finding lock // lets one of several callers renew them, while the others wait for its result
	newest  atomic.Pointer[bounded]
}

// bounded is a condition in which boundaries stand for its ranks and populations, so that it needs only one contact.
type bounded struct {
	clock   int64                // under which they were found, ms
	segment *incremental.Segment // nil if they are beyond the limits of boundaries
}

func newRanked() *ranked { return &ranked{finding: newLock()} }

// fresh says whether the boundaries are within age ms of a clock. They may lie after it, if a later request has renewed them.
func (b *bounded) fresh(clock, age int64) bool {
	return b != nil && max(clock-b.clock, b.clock-clock) <= age
}

// boundedAt returns the condition of a set with boundaries that are fresh enough, nil if it cannot have any.
func (c *compiled) boundedAt(ctx context.Context, place int, req Request) (*incremental.Segment, error) {
	cond := c.conditions[place]
	if b := cond.ranked.newest.Load(); b.fresh(req.Clock, req.Refresh) {
		return b.segment, nil
	}
	if err := cond.ranked.finding.lock(ctx); err != nil {
		return nil, err
	}
	defer cond.ranked.finding.unlock()
	if b := cond.ranked.newest.Load(); b.fresh(req.Clock, req.Refresh) {
		return b.segment, nil
	}
	b := &bounded{clock: req.Clock}
	set, err := cond.find(ctx, req)
	if err == nil {
		b.segment = c.segment(place, func(clock int64) (plan.Expr, error) {
			q, err := cond.bind(clock)
			if err != nil {
				return nil, err
			}
			return set.Substitute(q)
		})
		if b.segment.Check(req.Clock) != nil {
			b.segment = nil
		}
	} else if !isRefusal(err) || ctx.Err() != nil {
		return nil, err // the error may be transient, so it is not cached
	}
	// A refusal is cached like a result. The condition stays open, and its statement either manages or reports the error.
	cond.ranked.newest.Store(b)
	return b.segment, nil
}

// isRefusal says whether an error is about the condition itself, and would recur.
func isRefusal(err error) bool {
	d, ok := errors.AsType[*diag.Error](err)
	return ok && (d.Code == diag.Limit || d.Code == diag.Invalid)
}

func (c *condition) find(ctx context.Context, req Request) (*boundary.Set, error) {
	q, err := c.bind(req.Clock)
	if err != nil {
		return nil, err
	}
	encoded, err := req.Find(ctx, q)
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
