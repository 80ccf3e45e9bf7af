package history

import (
	"cmp"
	"container/list"
	"context"
	"sync"
	"weak"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

const (
	defaultBudget = 64 << 20
	slotBytes     = 256 // of a cached timeline beside its entries
)

// Cache is an LRU cache of the timelines of segments, so that a repeated query reads only the new transitions. That pays because a
// feed interleaves all segments. The zero Cache is ready, for any number of goroutines.
type Cache struct {
	budget int64 // bytes; 0 is defaultBudget

	mu     sync.Mutex
	slots  map[key]*list.Element
	recent list.List // of *slot, the one used last first
	bytes  int64
}

type key struct {
	feed    weak.Pointer[feed.Feed] // the cache does not keep the feed of a dropped base in memory
	segment schema.SegmentID
}

// slot is a cache entry. Its own lock lets queries of different segments read their feeds in parallel.
type slot struct {
	key   key
	bytes int64 // guarded by Cache.mu

	mu sync.Mutex
	timeline
}

// Rows returns a bit for each row of a shard, set where x is true. Nobody entered, left or was a member before liveSince. The
// error is feed.ErrExpired if transitions that the answer needs were dropped.
func (c *Cache) Rows(ctx context.Context, shard Shard, x *plan.History, liveSince int64) ([]uint64, error) {
	from, needed := needs(x, liveSince)
	if !needed {
		return nil, nil
	}
	var members []uint64
	// The snapshot is taken before the feed is read, so that the timeline has every transition that the snapshot reflects.
	if x.Fn == plan.Stayed {
		snapshot, _, err := shard.Snapshot()
		if err != nil {
			return nil, err
		}
		defer snapshot.Release()
		members, _, err = snapshot.Rows(ctx, x.Segment)
		if err != nil {
			return nil, err
		}
	}
	s := c.slot(key{weak.Make(shard.Feed), x.Segment})
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.update(ctx, shard.Feed, x.Segment, from)
	c.resize(s, slotBytes+entryBytes*int64(cap(s.entries)))
	switch {
	case err != nil:
		return nil, err
	case x.Fn == plan.Entered:
		return s.withEntry(entered, from, x.To), nil
	case x.Fn == plan.Left:
		return s.withEntry(left, from, x.To), nil
	}
	return s.stayed(members, from, x.To), nil
}

func (c *Cache) slot(k key) *slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.slots == nil {
		c.slots = map[key]*list.Element{}
	}
	if c.slots[k] == nil {
		c.slots[k] = c.recent.PushFront(&slot{key: k})
	}
	c.recent.MoveToFront(c.slots[k])
	return c.slots[k].Value.(*slot)
}

// resize notes the size of a slot, and evicts what exceeds the budget. Whoever uses an evicted slot goes on with it.
func (c *Cache) resize(s *slot, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	element := c.slots[s.key]
	if element == nil || element.Value != s {
		return
	}
	c.bytes = c.bytes + bytes - s.bytes
	s.bytes = bytes
	budget := cmp.Or(c.budget, defaultBudget)
	// An entry that exceeds the whole budget is evicted first, so that it does not flush all others.
	if bytes > budget {
		c.recent.MoveToBack(element)
	}
	for c.bytes > budget {
		oldest := c.recent.Remove(c.recent.Back()).(*slot)
		delete(c.slots, oldest.key)
		c.bytes -= oldest.bytes
	}
}
