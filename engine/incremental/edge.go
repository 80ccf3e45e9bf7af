package incremental

import (
	"cmp"
	"maps"
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// source identifies a stored column: an attribute, or an event type's property or time.
type source struct {
	attr  schema.AttrID
	event schema.EventID
	prop  schema.PropID
}

// edge is a point at which a term may change: when the clock reaches a contact's value of source, plus after ms.
type edge struct {
	source
	after int64
}

func compareEdges(a, b edge) int {
	return cmp.Or(cmp.Compare(a.attr, b.attr), cmp.Compare(a.event, b.event), cmp.Compare(a.prop, b.prop), cmp.Compare(a.after, b.after))
}

// edgesOf calls add with the edges of a term. They may be more than are needed, never fewer.
func edgesOf(term plan.Expr, add func(edge)) {
	ofEvents := func(s *plan.Selector, after int64) {
		for _, e := range s.Events {
			add(edge{source{event: e, prop: schema.PropTime}, after})
		}
	}
	plan.Walk(term, func(x plan.Expr) {
		plan.Selections(x, func(s *plan.Selector, w *plan.Window) {
			if followsClock(w.From) {
				ofEvents(s, origin-w.From+1)
			}
			if followsClock(w.To) {
				ofEvents(s, origin-w.To)
			}
			for e, from := range s.Keep {
				if followsClock(from) {
					add(edge{source{event: e, prop: schema.PropTime}, origin - from + 1})
				}
			}
		})
		switch x := x.(type) {
		case *plan.Nth:
			ofEvents(x.Sel, 0)
		case *plan.Sequence:
			sequenceEdges(x, ofEvents)
		case *plan.Cmp:
			edges, _ := comparisonEdges(x)
			for _, e := range edges {
				add(e)
			}
		}
	})
}

// sequenceEdges adds the edges at which events start to count, and at which a trailing THEN NOT times out.
func sequenceEdges(x *plan.Sequence, add func(*plan.Selector, int64)) {
	if !followsClock(x.Clock) {
		return
	}
	lag := origin - x.Clock
	last := 0
	for i, s := range x.Steps {
		add(s.Sel, lag)
		if !s.Not {
			last = i
		}
	}
	for _, s := range x.Steps[last+1:] {
		if s.Within == nil {
			continue
		}
		for _, ms := range lengthsOf(s.Within.Months) {
			add(x.Steps[last].Sel, lag+ms+s.Within.MS)
		}
	}
}

// lengthsOf returns the possible lengths of a number of months in ms: within four days of the mean, with any daylight saving
// shift.
func lengthsOf(months int) (all []int64) {
	if months == 0 {
		return []int64{0}
	}
	const daysIn400Years = 146_097
	mean := int64(months) * daysIn400Years / (400 * 12)
	for days := mean - 4; days <= mean+4; days++ {
		for _, minutes := range []int64{-120, -60, -30, 0, 30, 60, 120} {
			all = append(all, days*calendar.Day+minutes*60_000)
		}
	}
	return all
}

// linearForm is one possible value of a time expression: clock × the current clock + stored × a value of source + fixed.
type linearForm struct {
	source
	clock, stored, fixed int64
}

// maxForms limits the linear forms of one comparison, and so its edges.
const maxForms = 512

// comparisonEdges solves a comparison for the clock. ok is false if it cannot, as for recency(x) > 2 * gap(x).
func comparisonEdges(x *plan.Cmp) (edges []edge, ok bool) {
	forms, ok := sumOf(x.X, x.Y, -1)
	for _, l := range forms {
		if l.clock == 0 {
			continue
		}
		if l.clock*l.stored != -1 {
			return nil, false
		}
		// The sides are equal at this edge. The comparison changes there, a ms later, or at both.
		equal := edge{l.source, -l.fixed * l.clock}
		both := x.Op == plan.Eq || x.Op == plan.Ne
		changesAtEquality := (x.Op == plan.Ge || x.Op == plan.Lt) == (l.clock > 0)
		if both || changesAtEquality {
			edges = append(edges, equal)
		}
		if both || !changesAtEquality {
			edges = append(edges, edge{l.source, equal.after + 1})
		}
	}
	return edges, ok
}

// sumOf returns the linear forms of x + sign × y.
func sumOf(x, y plan.Expr, sign int64) ([]linearForm, bool) {
	xs, ok := linearForms(x)
	ys, ok2 := linearForms(y)
	if !ok || !ok2 {
		return nil, false
	}
	return combine(xs, ys, sign)
}

func combine(xs, ys []linearForm, sign int64) (out []linearForm, ok bool) {
	for _, a := range xs {
		for _, b := range ys {
			if a.stored != 0 && b.stored != 0 || len(out) == maxForms {
				return nil, false
			}
			out = append(out, linearForm{cmp.Or(a.source, b.source), a.clock + sign*b.clock, a.stored + sign*b.stored, a.fixed + sign*b.fixed})
		}
	}
	return out, true
}

// linearForms returns the values that an expression may have, if it is a sum of the clock, one stored instant and constants.
func linearForms(x plan.Expr) ([]linearForm, bool) {
	if forms := constantForms(x); forms != nil {
		return forms, true
	}
	if t := x.Type(); !isTime(t.Kind) || t.Quotient {
		return nil, false
	}
	switch x := x.(type) {
	case *plan.Const:
		if followsClock(x.Value.I) {
			return []linearForm{{clock: 1, fixed: x.Value.I - origin}}, true
		}
		return []linearForm{{fixed: x.Value.I}}, followsClock(origin + x.Value.I)
	case *plan.Attr:
		if x.ID == clockAttr {
			return []linearForm{{clock: 1}}, true
		}
		return []linearForm{{source: source{attr: x.ID}, stored: 1}}, true
	case *plan.Prop:
		return propertyForms(x), true
	case *plan.StepProp:
		return propertyForms(x.Prop), true
	case *plan.Agg:
		if x.Fn == plan.AggRecency {
			return combine([]linearForm{{clock: 1}}, propertyForms(x.LastTime().Prop), -1)
		}
		if x.Prop != nil && x.Fn != plan.AggSum && x.Fn != plan.AggAvg { // the others choose one of the values
			return propertyForms(x.Prop), true
		}
	case *plan.Arith:
		if x.Op == plan.Add {
			return sumOf(x.X, x.Y, 1)
		}
		if x.Op == plan.Sub {
			return sumOf(x.X, x.Y, -1)
		}
	case *plan.AddCalendar:
		return monthForms(x)
	case *plan.Case:
		values := []plan.Expr{x.Else}
		for _, when := range x.Whens {
			values = append(values, when.Then)
		}
		return unionOfForms(values)
	case *plan.Call:
		if x.Fn == plan.FnCoalesce || x.Fn == plan.FnLeast || x.Fn == plan.FnGreatest {
			return unionOfForms(x.Args)
		}
	}
	return nil, false
}

// constantForms returns the forms of a duration computed from fixed constants, such as twice a population's median, or nil
// for other expressions. The value may be fractional, so the neighbouring milliseconds are included.
func constantForms(x plan.Expr) []linearForm {
	if _, ok := x.(*plan.Arith); !ok || x.Type().Kind != schema.KindDuration || !isFixed(x) {
		return nil
	}
	v, ok := valueOf(x, scalar.Env{})
	if !ok || !followsClock(origin+v.I) {
		return nil
	}
	return []linearForm{{fixed: v.I - 1}, {fixed: v.I}, {fixed: v.I + 1}}
}

// isFixed reports whether an expression is arithmetic on constants that need neither clock nor zone.
func isFixed(x plan.Expr) bool {
	if a, ok := x.(*plan.Arith); ok {
		return isFixed(a.X) && isFixed(a.Y)
	}
	c, moves := movingConst(x)
	return c != nil && !moves && c.Value.Kind != schema.KindDate
}

func propertyForms(p *plan.Prop) (out []linearForm) {
	for _, e := range slices.Sorted(maps.Keys(p.ByEvent)) {
		out = append(out, linearForm{source: source{event: e, prop: p.ByEvent[e]}, stored: 1})
	}
	return out
}

func monthForms(x *plan.AddCalendar) ([]linearForm, bool) {
	from, ok := linearForms(x.X)
	if !ok || slices.ContainsFunc(from, func(l linearForm) bool { return l.clock != 0 }) {
		return nil, false
	}
	var lengths []linearForm
	for _, ms := range lengthsOf(x.Months) {
		lengths = append(lengths, linearForm{fixed: ms})
	}
	return combine(from, lengths, 1)
}

func unionOfForms(xs []plan.Expr) (out []linearForm, ok bool) {
	for _, x := range xs {
		more, ok := linearForms(x)
		out = append(out, more...)
		if !ok || len(out) > maxForms {
			return nil, false
		}
	}
	return out, true
}

// freezer replaces the clock by a fixed instant, the segment's last refresh, wherever no edge can predict a term's changes.
// Each refresh then gives a new template.
type freezer int64

// visit freezes an expression. hasEdges is set inside a comparison that has edges, where the clock can keep moving.
func (f freezer) visit(x *plan.Expr, hasEdges bool) {
	hasEdges = hasEdges && isTime((*x).Type().Kind) // the condition of a CASE is no part of the sum
	if c, ok := movingConst(*x); ok && !hasEdges {
		*x = plan.IntConst(c.Value.Kind, resolve(c.Value.I, int64(f)))
	}
	switch e := (*x).(type) {
	case *plan.Cmp:
		_, hasEdges = comparisonEdges(e)
		// An operand may be shared with another comparison, as in BETWEEN, which is frozen independently.
		e.X, e.Y = cloneSum(e.X), cloneSum(e.Y)
	case *plan.In:
		for i := 0; e.List == 0 && i < len(e.Values); i++ {
			if v := &e.Values[i]; isTime(v.Kind) {
				v.I = resolve(v.I, int64(f))
			}
		}
	case *plan.Agg:
		if e.Fn == plan.AggRecency && !hasEdges {
			*x = f.recency(e)
		}
		hasEdges = false
	}
	plan.Parts(*x, func(part *plan.Expr) { f.visit(part, hasEdges) })
}

// cloneSum copies the nodes of an expression that linearForms traverses.
func cloneSum(x plan.Expr) plan.Expr {
	switch e := x.(type) {
	case *plan.Arith:
		x = new(*e)
	case *plan.Call:
		x = &plan.Call{Fn: e.Fn, Args: slices.Clone(e.Args), T: e.T}
	case *plan.Case:
		x = &plan.Case{Whens: slices.Clone(e.Whens), Else: e.Else, T: e.T}
	default:
		return x
	}
	plan.Parts(x, func(part *plan.Expr) { *part = cloneSum(*part) })
	return x
}

// recency rewrites recency() to count up to the frozen clock, and to be 0 for later events. Under a future AS OF the binder
// adds the remaining time, so the minimum is that much below 0.
func (f freezer) recency(a *plan.Agg) plan.Expr {
	least := min(0, int64(f)-resolve(a.Window.To, int64(f)))
	since := &plan.Arith{Op: plan.Sub, X: plan.IntConst(schema.KindTimestamp, int64(f)), Y: a.LastTime(), T: a.T}
	return &plan.Call{Fn: plan.FnGreatest, Args: []plan.Expr{since, plan.IntConst(schema.KindDuration, least)}, T: a.T}
}
