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
	// The shard that comes first sets the other fields, which do not change afterwards.
	compile sync.Once
	program *Program // nil if that shard has failed
	parts   []compiledPart
}

// maxSmallShard is the most contacts and events of a shard that shares more than a condition on contacts. A program keeps the tables
// that it makes for a shard's dictionaries, so one that is shared holds those of all shards until the statement ends. In a larger
// shard that memory matters, and the time to compile does not.
const maxSmallShard = 1 << 16

// Compile returns the program for a shard, as CompileWithCache does. All calls must have the same plan.
func (c *Common) Compile(q *plan.Query, sch *schema.Schema, v *storage.View, known Known, resultCache *cache.Set) (*Program, error) {
	if q.From != 0 && !isSmall(v) {
		c = nil
	}
	return build(c, q, sch, v, known, resultCache, func(b *Builder) (*Program, error) { return b.Finish(), nil })
}

// Build calls add with a Builder for a shard, and returns its result. In a small shard, the builder hands out what it has compiled for
// the first one. All calls must have the same plan. If c is nil, nothing is shared.
//
// add must call Finish, and neither EventScan nor EventValue. It may look at the view to decide what to compile. If it then needs
// something that the first shard did not, its result is dropped, and it is called again with a builder that shares nothing.
func Build[P any](c *Common, q *plan.Query, sch *schema.Schema, v *storage.View, known Known, resultCache *cache.Set,
	add func(*Builder) (P, error),
) (P, error) {
	if c != nil && !isSmall(v) {
		c = nil
	}
	return build(c, q, sch, v, known, resultCache, add)
}

func build[P any](c *Common, q *plan.Query, sch *schema.Schema, v *storage.View, known Known, resultCache *cache.Set,
	add func(*Builder) (P, error),
) (result P, err error) {
	compile := func() (b *Builder) {
		b, err = NewBuilder(q, sch, v, known, resultCache)
		if err == nil {
			result, err = add(b)
		}
		return b
	}
	if c == nil || !mayShare(q) {
		compile()
		return result, err
	}

	isFirst := false
	c.compile.Do(func() {
		isFirst = true
		if b := compile(); err == nil {
			c.program = b.Program
			c.parts = b.parts
		}
	})
	if isFirst {
		return result, err
	}

	if c.program != nil && !c.program.viewSpecific && fastpath.On(fastpath.SharedProgram) {
		if err = CheckSchema(q, v.Schema()); err != nil {
			return result, err
		}
		b := c.reusingBuilder(v, resultCache)
		if reused, err := add(b); !b.lacksPart {
			return reused, err
		}
	}
	compile()
	return result, err
}

// mayShare is false for a plan with relatives, whose values belong to one shard. It is also false before 1970, when the range of a
// scan depends on whether the shard's schema already has the type of objects.
func mayShare(q *plan.Query) bool {
	return len(q.Relatives) == 0 && (q.From == 0 || q.Clock >= 0)
}

func isSmall(v *storage.View) bool {
	rows := v.Rows()
	events := v.Schema().Events
	for i := 0; i < len(events) && rows <= maxSmallShard; i++ {
		rows += v.Events.Events(events[i].ID)
	}
	return rows <= maxSmallShard
}

// reusingBuilder returns a builder whose program has the first shard's nodes, and another shard's view.
func (c *Common) reusingBuilder(v *storage.View, resultCache *cache.Set) *Builder {
	p := *c.program
	p.view = v
	p.resultCache = resultCache
	// The chunks that the first shard skips say nothing about this one.
	p.scanRange = scanRange{win: p.scanRange.win}
	p.skipIfRuledOut()
	return &Builder{Program: &p, c: compiler{view: v, env: p.env}, parts: c.parts, reuses: true}
}

// repeatCacheProbes looks into this shard's result cache for the conditions that the first shard has looked for.
func (p *Program) repeatCacheProbes() {
	p.cacheEntries = make([]*cache.Entry, len(p.cacheProbes))
	for i, probe := range p.cacheProbes {
		p.cacheEntries[i] = probe.in(p.resultCache)
	}
}
