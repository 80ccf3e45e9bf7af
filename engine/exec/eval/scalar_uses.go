package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// uses is what an expression looks at.
type uses struct {
	prop    bool        // properties of the event at hand
	bundle  bool        // the key or the totals of a plan.Summary
	others  bool        // other events of the contact, for the event at hand
	contact bool        // the contact: its attributes, id or events
	events  []plan.Expr // the aggregates and the conditions over events in it
	// relatives are the indexes of the *plan.RelRef in it, and row says whether it looks at anything else of a row:
	// a relative may have one value for all.
	relatives []int
	row       bool
	depth     int
}

// maxDepth is where walk stops: scalar.Compile refuses such an expression.
const maxDepth = 20_000

func usesOf(x plan.Expr) uses {
	var u uses
	u.walk(x)
	u.row = u.prop || u.contact
	u.contact = u.contact || len(u.relatives) > 0
	return u
}

// walk does not enter selectors: their filters look at other events.
func (u *uses) walk(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Attr, *plan.IsTrue, *plan.Member:
		u.contact = true
	case *plan.Prop, *plan.StepProp:
		u.prop = true
	case *plan.GroupRef, *plan.TotalRef:
		u.bundle = true
	case *plan.Leads:
		u.prop, u.others = true, true
	case *plan.Related:
		u.prop, u.events = true, append(u.events, x)
	case *plan.RelRef:
		u.relatives = append(u.relatives, x.Index)
	case *plan.Agg, *plan.Did, *plan.Nth, *plan.Sequence, *plan.LastOf, *plan.FunnelStep:
		u.contact = true
		u.events = append(u.events, x)
	case *plan.Call:
		u.contact = u.contact || x.Fn == plan.FnBucket
	}
	if u.depth++; u.depth > maxDepth {
		u.prop, u.contact = true, true
	} else {
		for _, y := range plan.Operands(x) {
			u.walk(y)
		}
	}
	u.depth--
}

// propIn returns the id of a property for one type; 0 if the type lacks it.
func propIn(p *plan.Prop, event schema.EventID) schema.PropID { return p.ByEvent[event] }

// OnlyColumn returns the attribute or property that an expression is a function of, if it is of one.
func OnlyColumn(x plan.Expr) (plan.Expr, bool) {
	u := usesOf(x)
	if u.others || len(u.events)+len(u.relatives) > 0 {
		return nil, false
	}
	var found plan.Expr
	one := true
	eachColumn(x, func(col plan.Expr) {
		if found != nil && !plan.SameColumn(found, col) {
			one = false
		}
		found = col
	})
	return found, one && found != nil && !plan.IsContactID(found)
}

// eachColumn calls f with what an expression reads of a row: an attribute or property, or a static segment.
func eachColumn(x plan.Expr, f func(plan.Expr)) {
	switch x := x.(type) {
	case *plan.Attr, *plan.Prop, *plan.Member:
		f(x)
		return
	case *plan.Call:
		if x.Fn == plan.FnBucket {
			f(&plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)})
		}
	}
	for _, y := range plan.Operands(x) {
		eachColumn(y, f)
	}
}

// OneValue is a row all of whose columns have one value.
type OneValue struct {
	scalar.NoRow
	Value schema.Value
}

// Attr returns the value.
func (r OneValue) Attr(schema.AttrID) schema.Value { return r.Value }

// Prop returns the value.
func (r OneValue) Prop(*plan.Prop) schema.Value { return r.Value }
