package contactsets

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/schema"
)

// Question is what a lookup is for.
type Question struct {
	Schema   *schema.Schema
	Versions []uint64 // of the tables as the asker has them
	Clock    int64    // ms
	// Refresh is how old the boundaries of ranks and populations may be, ms. With 0 such conditions stay open.
	Refresh int64
	Find    Find
}

// Cache keeps the compiled conditions of the bases that are asked. The zero Cache is ready, for any number of goroutines.
type Cache struct {
	bases sync.Map // of *base, by schema.BaseID
}

type base struct {
	asked     atomic.Bool // since the last Sweep
	compiling lock
	newest    atomic.Pointer[compiled]

	mu     sync.Mutex
	of     *compiled              // that the next two are of
	ranked []*incremental.Segment // with boundaries
	rules  *incremental.Rules     // of those and the own conditions
}

// Lookup returns the lookup of a question. rows returns the base's tables on this node.
func (c *Cache) Lookup(ctx context.Context, ask Question, rows func(*schema.Schema) catalog.Tables) (*Lookup, error) {
	entry, ok := c.bases.Load(ask.Schema.Base)
	if !ok {
		entry, _ = c.bases.LoadOrStore(ask.Schema.Base, &base{compiling: newLock()})
	}
	b := entry.(*base)
	b.asked.Store(true)
	all, err := b.compiled(ctx, ask, rows)
	if err != nil {
		return nil, err
	}
	if all.schema.Version != ask.Schema.Version || len(ask.Versions) != len(all.versions) { // the asker is behind, for a moment
		return Undecided(ask.Schema), nil
	}
	rules := all.rules
	if ask.Refresh > 0 {
		rules, err = b.withBoundaries(ctx, all, ask)
		if err != nil {
			return nil, err
		}
	}
	return all.lookup(rules, ask.Clock, ask.Versions), nil
}

// compiled returns the conditions of the question's schema with the tables of now, or those of a newer schema.
func (b *base) compiled(ctx context.Context, ask Question, rows func(*schema.Schema) catalog.Tables) (*compiled, error) {
	sch := ask.Schema
	serves := func(c *compiled) bool {
		return c != nil && (c.schema.Version > sch.Version || c.schema.Version == sch.Version && slices.Equal(c.versions, Versions(sch, rows(sch))))
	}
	if c := b.newest.Load(); serves(c) {
		return c, nil
	}
	if err := b.compiling.lock(ctx); err != nil {
		return nil, err
	}
	defer b.compiling.unlock()
	older := b.newest.Load()
	if serves(older) {
		return older, nil
	}
	if older != nil && older.schema.Version != sch.Version {
		older = nil
	}
	c, err := compile(sch, rows(sch), ask.Clock, older)
	if err == nil {
		b.newest.Store(c)
	}
	return c, err
}

// withBoundaries returns the rules of the own conditions and of those that have boundaries, which it renews where they are too old.
func (b *base) withBoundaries(ctx context.Context, all *compiled, ask Question) (*incremental.Rules, error) {
	var ranked []*incremental.Segment
	for place, cond := range all.conditions {
		if cond == nil || cond.ranked == nil {
			continue
		}
		if s, err := all.boundedAt(ctx, place, ask); err != nil {
			return nil, err
		} else if s != nil {
			ranked = append(ranked, s)
		}
	}
	if len(ranked) == 0 {
		return all.rules, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of != all || !slices.Equal(b.ranked, ranked) {
		segments := slices.Clone(ranked)
		for _, cond := range all.conditions {
			if cond != nil && cond.own != nil {
				segments = append(segments, cond.own)
			}
		}
		b.of = all
		b.ranked = ranked
		b.rules = incremental.NewRules(all.schema, segments, nil)
	}
	return b.rules, nil
}

// Sweep forgets the bases that were not asked since the last Sweep, and with them those that were dropped.
func (c *Cache) Sweep() {
	c.bases.Range(func(id, entry any) bool {
		if !entry.(*base).asked.Swap(false) {
			c.bases.Delete(id)
		}
		return true
	})
}
