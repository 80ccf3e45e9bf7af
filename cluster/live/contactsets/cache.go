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

// Request says for which schema and time a lookup is wanted.
type Request struct {
	Schema   *schema.Schema
	Versions []uint64 // of the tables as the caller has them
	Clock    int64    // ms
	// Refresh is how old the boundaries of ranks and populations may be, ms. With 0 such conditions stay open.
	Refresh int64
	Find    Find
}

// Cache keeps the compiled conditions of the bases that are in use. The zero Cache is ready, for any number of goroutines.
type Cache struct {
	bases sync.Map // of *base, by schema.BaseID
}

// base is the cache entry of one base.
type base struct {
	used      atomic.Bool // since the last Sweep
	compiling lock        // lets one of several callers compile, while the others wait for its result
	newest    atomic.Pointer[compiled]

	// These cache the result of withBoundaries.
	mu     sync.Mutex
	of     *compiled              // the compilation that the next two belong to
	ranked []*incremental.Segment // the conditions with boundaries
	rules  *incremental.Rules     // of those, and of the conditions that need only the contact
}

// Lookup returns the lookup for a request. rows returns the base's tables on this node.
func (c *Cache) Lookup(ctx context.Context, req Request, rows func(*schema.Schema) catalog.Tables) (*Lookup, error) {
	entry, ok := c.bases.Load(req.Schema.Base)
	if !ok {
		entry, _ = c.bases.LoadOrStore(req.Schema.Base, &base{compiling: newLock()})
	}
	b := entry.(*base)
	b.used.Store(true)
	all, err := b.compiled(ctx, req, rows)
	if err != nil {
		return nil, err
	}
	if all.schema.Version != req.Schema.Version || len(req.Versions) != len(all.versions) { // the caller's schema lags, for a moment
		return Undecided(req.Schema), nil
	}
	rules := all.rules
	if req.Refresh > 0 {
		rules, err = b.withBoundaries(ctx, all, req)
		if err != nil {
			return nil, err
		}
	}
	return all.lookup(rules, req.Clock, req.Versions), nil
}

// compiled returns the conditions of the request's schema with the current tables, or those of a newer schema.
func (b *base) compiled(ctx context.Context, req Request, rows func(*schema.Schema) catalog.Tables) (*compiled, error) {
	sch := req.Schema
	sameMeaning := func(c *compiled) bool {
		return c.schema.Version == sch.Version && c.olderRules == olderRulesOf(rows(sch))
	}
	serves := func(c *compiled) bool {
		return c != nil && (c.schema.Version > sch.Version || sameMeaning(c) && slices.Equal(c.versions, Versions(sch, rows(sch))))
	}
	if c := b.newest.Load(); serves(c) {
		return c, nil
	}
	if err := b.compiling.lock(ctx); err != nil {
		return nil, err
	}
	defer b.compiling.unlock()
	// Another caller may have compiled while this one waited.
	older := b.newest.Load()
	if serves(older) {
		return older, nil
	}
	if older != nil && !sameMeaning(older) {
		older = nil
	}
	c, err := compile(sch, rows(sch), req.Clock, older)
	if err == nil {
		b.newest.Store(c)
	}
	return c, err
}

// withBoundaries returns rules that also decide the conditions with ranks or populations. It renews boundaries that are too old.
func (b *base) withBoundaries(ctx context.Context, all *compiled, req Request) (*incremental.Rules, error) {
	var ranked []*incremental.Segment
	for place, cond := range all.conditions {
		if cond == nil || cond.ranked == nil {
			continue
		}
		if s, err := all.boundedAt(ctx, place, req); err != nil {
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

// Sweep forgets the bases that were not used since the last Sweep, and with them those that were dropped.
func (c *Cache) Sweep() {
	c.bases.Range(func(id, entry any) bool {
		if !entry.(*base).used.Swap(false) {
			c.bases.Delete(id)
		}
		return true
	})
}
