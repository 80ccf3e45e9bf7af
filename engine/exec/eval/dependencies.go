package eval

import (
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// dependencies describes what an expression reads.
type dependencies struct {
	prop    bool        // properties of the current event
	group   bool        // the key or the aggregates of a plan.Summary
	others  bool        // other events of the contact, for the current event
	contact bool        // the contact: its attributes, id or events
	events  []plan.Expr // the aggregates and the conditions over events in it
	// relatives has the indexes of its *plan.RelRef nodes. row is set if it reads anything else of the row; a relative alone
	// may be constant.
	relatives []int
	row       bool
	depth     int
}

// maxDepth is where walk stops: scalar.Compile rejects such an expression.
const maxDepth = 20_000

func dependenciesOf(x plan.Expr) dependencies {
	var u dependencies
	u.walk(x)
	u.row = u.prop || u.contact
	u.contact = u.contact || len(u.relatives) > 0
	return u
}

// walk does not enter selectors: their filters read other events.
func (u *dependencies) walk(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Attr, *plan.IsTrue, *plan.Member:
		u.contact = true
	case *plan.Prop, *plan.StepProp:
		u.prop = true
	case *plan.GroupRef, *plan.TotalRef:
		u.group = true
	case *plan.Leads:
		u.prop = true
		u.others = true
	case *plan.Related:
		u.prop = true
		u.events = append(u.events, x)
	case *plan.RelRef:
		u.relatives = append(u.relatives, x.Index)
	case *plan.Agg, *plan.Did, *plan.Nth, *plan.Sequence, *plan.LastOf, *plan.FunnelStep:
		u.contact = true
		u.events = append(u.events, x)
	case *plan.Call:
		u.contact = u.contact || x.Fn == plan.FnBucket
	}
	u.depth++
	if u.depth > maxDepth {
		u.prop = true
		u.contact = true
	} else {
		for _, y := range plan.Operands(x) {
			u.walk(y)
		}
	}
	u.depth--
}

// propIn returns the id of a property for one type; 0 if the type lacks it.
func propIn(p *plan.Prop, event schema.EventID) schema.PropID { return p.ByEvent[event] }

// OnlyColumn returns the single attribute or property that x depends on, if there is exactly one. It rejects the key of a
// large look-up, where evaluating x for every distinct value is too costly.
func OnlyColumn(x plan.Expr) (plan.Expr, bool) {
	u := dependenciesOf(x)
	if u.others || len(u.events)+len(u.relatives) > 0 || vector.ReadsLargeLookup(x) {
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
