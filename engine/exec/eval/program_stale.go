package eval

import (
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// CheckSchema returns a CONFLICT if a plan uses a column that was dropped after it was bound. Blocks may still hold a
// dropped property's values, but not its dictionary. If the shard's schema is older than the plan's, missing columns just
// read as null.
func CheckSchema(q *plan.Query, now *schema.Schema) error {
	if q.Schema >= now.Version {
		return nil
	}
	c := staleness{now: now}
	plan.Visit(q, c.check)
	return c.err
}

// CheckShown returns a CONFLICT if any attribute or property of sch has been dropped since. Its values may now be stored
// under another id.
func CheckShown(sch, now *schema.Schema) error {
	if sch.Version >= now.Version {
		return nil
	}
	c := staleness{now: now}
	for _, a := range sch.Attrs {
		if _, ok := now.AttrByID(a.ID); !ok {
			c.gone("an attribute")
		}
	}
	for _, e := range sch.Events {
		for _, p := range e.Props {
			c.prop(&plan.Prop{ByEvent: map[schema.EventID]schema.PropID{e.ID: p.ID}})
		}
	}
	return c.err
}

// staleness looks for columns of a plan that the current schema no longer has.
type staleness struct {
	now *schema.Schema
	err error
}

func (c *staleness) check(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Attr:
		if _, ok := c.now.AttrByID(x.ID); !ok {
			c.gone("an attribute")
		}
	case *plan.Member:
		if _, ok := c.now.AttrByID(x.Attr); !ok {
			c.gone("a segment")
		}
	case *plan.Prop:
		c.prop(x)
	}
}

// prop accepts properties of types that are gone: they have no events.
func (c *staleness) prop(x *plan.Prop) {
	for event, prop := range x.ByEvent {
		if et, ok := c.now.EventByID(event); ok {
			if _, ok := et.PropByID(prop); !ok {
				c.gone("a property")
			}
		}
	}
}

func (c *staleness) gone(what string) {
	c.err = diag.New(diag.Conflict, diag.Span{}, "%s that the statement asks for was dropped just now", what).WithHint("ask again")
}
