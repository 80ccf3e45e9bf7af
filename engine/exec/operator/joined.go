package operator

import (
	"context"
	"errors"
	"sync/atomic"
)

// The values that string_agg and array_agg collect count against what the caller may export (Config.Joined). The ranges of a
// relational.KeyedSubtree collect them on other goroutines of the same node. So all add to one count, which they find in their context,
// and the statement's own goroutine reports it.

type joinedCountKey struct{}

func withJoinedCount(ctx context.Context) context.Context {
	return context.WithValue(ctx, joinedCountKey{}, new(atomic.Int64))
}

var errJoinedUncounted = errors.New("string_agg or array_agg runs where its values cannot be counted")

// countJoined adds the values of some groups.
func (e *execution) countJoined(counts []int64) error {
	joined, isCounted := e.ctx.Value(joinedCountKey{}).(*atomic.Int64)
	if !isCounted {
		return errJoinedUncounted
	}
	var total int64
	for _, count := range counts {
		total += count
	}
	joined.Add(total)
	return e.reportJoined()
}

// reportJoined does nothing in a range, which has no Config.Joined.
func (e *execution) reportJoined() error {
	if e.Joined == nil {
		return nil
	}
	return e.Joined(e.ctx.Value(joinedCountKey{}).(*atomic.Int64).Load())
}
