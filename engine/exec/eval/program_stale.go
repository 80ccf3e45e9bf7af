package eval

import (
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// CheckSchema refuses a plan that was bound before a change of the schema took away what it asks for: the
// blocks may still hold values of a dropped property, but not its dictionary. A shard that is behind the
// plan's schema has nothing of what it lacks, which is null.
func CheckSchema(q *plan.Query, now *schema.Schema) error {
	if q.Schema >= now.Version {
		return nil
	}
	c := staleness{now: now}
	if q.Where != nil {
		c.walk(q.Where)
	}
	for _, it := range q.Items {
		c.walk(it.X)
	}
	for _, x := range q.Affinity.Reads() {
		c.walk(x)
	}
	for _, x := range q.Group {
		c.walk(x)
	}
	for _, t := range q.Totals {
		if t.X != nil {
			c.walk(t.X)
		}
	}
	return c.err
}

// CheckShown refuses to show a contact under a schema of before, where attributes or properties are gone since: their
// values may be there under another id.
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

type staleness struct {
	now   *schema.Schema
	depth int
	err   error
}

func (c *staleness) walk(x plan.Expr) {
	if c.depth > maxDepth { // scalar.Compile refuses it
		return
	}
	c.depth++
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
	case *plan.StepProp:
		c.prop(x.Prop)
	default:
		c.behaviour(x)
	}
	for _, y := range plan.Operands(x) {
		c.walk(y)
	}
	c.depth--
}

// behaviour walks the selectors and windows of what asks for events.
func (c *staleness) behaviour(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Agg:
		c.selector(x.Sel)
		c.window(x.Window)
		if x.Prop != nil {
			c.prop(x.Prop)
		}
		if x.Arg != nil {
			c.walk(x.Arg)
		}
		if x.Rank != nil {
			c.summary(x.Rank.By)
		}
	case *plan.Related:
		c.walk(x.X)
	case *plan.Leads:
		c.selector(x.Sel)
		c.prop(x.Key)
		c.summary(x.Having)
	case *plan.Did:
		c.selector(x.Sel)
		c.window(x.Window)
		if x.Without != nil {
			c.selector(x.Without.Sel)
			c.window(x.Without.Window)
		}
	case *plan.Nth:
		c.selector(x.Sel)
		c.window(x.Window)
	case *plan.Sequence:
		for _, s := range x.Steps {
			c.selector(s.Sel)
		}
		c.window(x.Window)
	case *plan.FunnelStep:
		c.behaviour(x.Of)
	case *plan.LastOf:
		c.selector(x.Sel)
		c.selector(x.Of)
		c.prop(x.SelOn)
		c.prop(x.OfOn)
	}
}

func (c *staleness) summary(s plan.Summary) {
	for _, t := range s.Totals {
		c.walk(t.X)
	}
	c.walk(s.X)
}

func (c *staleness) window(w plan.Window) {
	if w.Own == nil {
		return
	}
	for _, x := range []plan.Expr{w.Own.From, w.Own.To} {
		if x != nil {
			c.walk(x)
		}
	}
}

func (c *staleness) selector(s *plan.Selector) {
	if s != nil && s.Filter != nil {
		c.walk(s.Filter)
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
