package eval

import (
	"sync"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Common compiles a COUNT over contacts once for many shards. Most programs do not depend on the shard, because details such
// as dictionary codes are resolved during evaluation. It is safe for concurrent use.
type Common struct {
	query     *plan.Query
	schema    *schema.Schema
	cacheable bool

	mu      sync.Mutex
	program *Program // of the shard that came first
}

// NewCommon returns nil unless q is a COUNT over contacts without relatives.
func NewCommon(q *plan.Query, sch *schema.Schema) *Common {
	if !q.Count || q.From != 0 || len(q.Relatives) > 0 {
		return nil
	}
	return &Common{query: q, schema: sch, cacheable: q.Where != nil && worthCaching(q)}
}

// Cacheable reports whether the result may be cached. A shard that caches it needs its own program.
func (c *Common) Cacheable() bool { return c.cacheable }

// Compile returns the program for a shard's view, as the function Compile does.
func (c *Common) Compile(v *storage.View) (*Program, error) {
	// Compiling again is faster than waiting for another shard.
	if !c.mu.TryLock() {
		return Compile(c.query, c.schema, v)
	}
	defer c.mu.Unlock()
	if c.program == nil || c.program.viewSpecific || !fastpath.On(fastpath.SharedProgram) {
		p, err := Compile(c.query, c.schema, v)
		c.program = p
		return p, err
	}
	if err := CheckSchema(c.query, v.Schema()); err != nil {
		return nil, err
	}
	p := *c.program
	p.view = v
	return &p, nil
}
