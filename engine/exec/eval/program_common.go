package eval

import (
	"sync"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Common is a COUNT over contacts that is asked of many shards. Most conditions look the same in each of them: what
// differs, as the codes of texts do, is found when a chunk is asked. Such a condition is compiled for the shard that
// comes first, and taken over for the others. It is safe for concurrent use.
type Common struct {
	query  *plan.Query
	schema *schema.Schema
	keeps  bool

	mu      sync.Mutex
	program *Program // of the shard that came first
}

// NewCommon returns a plan that is yet to be compiled, nil if it is another kind of question.
func NewCommon(q *plan.Query, sch *schema.Schema) *Common {
	if !q.Count || q.From != 0 || len(q.Relatives) > 0 {
		return nil
	}
	return &Common{query: q, schema: sch, keeps: q.Where != nil && worthKeeping(q)}
}

// Keeps says whether shards may keep the answer, and so need programs of their own where they do.
func (c *Common) Keeps() bool { return c.keeps }

// Compile returns the program for a shard's view, as the function Compile does.
func (c *Common) Compile(v *storage.View) (*Program, error) {
	if !c.mu.TryLock() {
		return Compile(c.query, c.schema, v)
	}
	defer c.mu.Unlock()
	if c.program == nil || c.program.own {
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
