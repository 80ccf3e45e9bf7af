package eval

import (
	"sync"

	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Common compiles one plan once for many shards. Most programs do not depend on the shard, because details such as dictionary
// codes are resolved during evaluation. The zero value is ready, and is safe for concurrent use.
type Common struct {
	compile sync.Once
	program *Program // of the shard that came first; nil if that has failed
}

// Compile returns the program for a shard, as CompileWithCache does. All calls must have the same plan.
func (c *Common) Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known Known, resultCache *cache.Set) (_ *Program, err error) {
	// The range of a scan of events, and the values of relatives, belong to one shard.
	if q.From != 0 || len(q.Relatives) > 0 {
		return CompileWithCache(q, sch, v, known, resultCache)
	}
	isFirst := false
	c.compile.Do(func() {
		isFirst = true
		c.program, err = CompileWithCache(q, sch, v, known, resultCache)
	})
	switch {
	case isFirst:
		return c.program, err
	case c.program == nil, c.program.viewSpecific, !fastpath.On(fastpath.SharedProgram):
		return CompileWithCache(q, sch, v, known, resultCache)
	}
	return c.program.copyFor(v, resultCache)
}

// copyFor returns a program with the same nodes for another shard.
func (p *Program) copyFor(v *storage.View, resultCache *cache.Set) (*Program, error) {
	if err := CheckSchema(p.query, v.Schema()); err != nil {
		return nil, err
	}
	other := *p
	other.view = v
	other.resultCache = resultCache
	other.cacheEntries = make([]*cache.Entry, len(p.cacheProbes))
	for i, probe := range p.cacheProbes {
		other.cacheEntries[i] = probe.in(resultCache)
	}
	return &other, nil
}
