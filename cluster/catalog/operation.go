package catalog

import (
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// Operation says why a schema, or rows that live segments read, were changed. The catalog keeps the last one of each base, so that
// whichever leader tells the groups of the change tells them this too.
type Operation struct {
	ID     uint64            `json:"id,omitempty"`
	Origin transition.Origin `json:"origin,omitempty"`
}

// OperationOf returns an operation as the catalog has it.
func OperationOf(op transition.Operation) *Operation { return &Operation{op.ID, op.Origin()} }

// LastOperation returns the operation of the last change of a base that named one.
func (c *Catalog) LastOperation(base schema.BaseID) transition.Operation {
	c.mu.RLock()
	defer c.mu.RUnlock()
	op := c.st.Operations[base]
	return transition.Operation{ID: op.ID, Cause: op.Origin.Cause(), Silent: op.Origin.Silent()}
}

// noteOperation keeps the operation of a command that took effect. The caller holds mu.
func (c *Catalog) noteOperation(in *Command) {
	switch {
	case in.Operation == nil:
	case *in.Operation == Operation{}:
		delete(c.st.Operations, in.Base)
	case c.st.Operations == nil:
		c.st.Operations = map[schema.BaseID]Operation{in.Base: *in.Operation}
	default:
		c.st.Operations[in.Base] = *in.Operation
	}
}
