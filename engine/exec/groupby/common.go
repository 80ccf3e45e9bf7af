package groupby

import (
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Common compiles one plan for many shards. They share their time buckets, so what a term comes to for a bucket is computed once.
// Small shards also share their expressions, but each chooses its encoders from its own columns. The zero value is ready, and is safe
// for concurrent use.
type Common struct {
	expressions eval.Common

	mu      sync.Mutex
	buckets []*timeBuckets

	hasFewRareGroups atomic.Bool // a shard has found that counting them does not pay
}

// Compile is the function Compile. All calls must have the same plan.
func (c *Common) Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known eval.Known, leaves *cache.Set) (*Program, error) {
	return eval.Build(&c.expressions, q, sch, v, known, leaves, func(b *eval.Builder) (*Program, error) { return compileWith(b, c) })
}

// timeBuckets returns at most limit buckets that cover a span, or nil if it needs more. c may be nil.
func (c *Common) timeBuckets(zone *calendar.Zone, unit calendar.Unit, lo, hi int64, limit int) *timeBuckets {
	if c != nil && lo <= hi {
		if s := c.sharedBuckets(zone, unit, lo, hi, limit); s != nil {
			return s
		}
	}
	if s := new(timeBuckets); s.build(zone, unit, lo, hi, limit) {
		return s
	}
	return nil
}

func (c *Common) sharedBuckets(zone *calendar.Zone, unit calendar.Unit, lo, hi int64, limit int) *timeBuckets {
	// The events of other shards begin and end at nearly the same times.
	margin := (hi - lo) / 64
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.buckets {
		isClose := s.end-s.start[0] <= hi-lo+8*margin
		if s.unit == unit && s.start[0] <= lo && hi <= s.end && isClose && len(s.start) <= limit {
			return s
		}
	}
	s := &timeBuckets{unit: unit, isShared: true}
	if !s.build(zone, unit, max(lo-margin, min(lo, 0)), hi+margin, limit) {
		return nil
	}
	c.buckets = append(c.buckets, s)
	return s
}
