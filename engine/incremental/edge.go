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

// source is where values are stored: an attribute, or a property of a type of events, which may be their time.
type source struct {
	attr  schema.AttrID
	event schema.EventID
	prop  schema.PropID
}

// edge says that a term may change for a contact when the clock reaches one of its instants plus after, ms.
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
			if moving(w.From) {
				ofEvents(s, origin-w.From+1)
			}
			if moving(w.To) {
				ofEvents(s, origin-w.To)
			}
			for e, from := range s.Keep {
				if moving(from) {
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
			edges, _ := crossings(x)
			for _, e := range edges {
				add(e)
			}
		}
	})
}

// sequenceEdges adds where events begin to count, and where the time of a last THEN NOT runs out.
func sequenceEdges(x *plan.Sequence, add func(*plan.Selector, int64)) {
	if !moving(x.Clock) {
		return
	}
	lag, last := origin-x.Clock, 0
	for i, s := range x.Steps {
		if add(s.Sel, lag); !s.Not {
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

// lengthsOf returns the lengths that some months may have, ms: four days around the mean, and what summer times shift.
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

// line is a value that an instant or a duration may have: clock · the clock + stored · an instant of the source + fixed.
type line struct {
	source
	clock, stored, fixed int64
}

// maxLines bounds the values that one comparison may have, and so its edges.
const maxLines = 512

// crossings returns the edges of a comparison. ok is false if it has none that could be told, as recency(x) > 2 * gap(x).
func crossings(x *plan.Cmp) (edges []edge, ok bool) {
	lines, ok := sumOf(x.X, x.Y, -1)
	for _, l := range lines {
		if l.clock == 0 {
			continue
		}
		if l.clock*l.stored != -1 {
			return nil, false
		}
		// The sides are equal at this edge. The comparison changes there, a ms later, or at both.
		equal := edge{l.source, -l.fixed * l.clock}
		both := x.Op == plan.Eq || x.Op == plan.Ne
		there := (x.Op == plan.Ge || x.Op == plan.Lt) == (l.clock > 0)
		if both || there {
			edges = append(edges, equal)
		}
		if both || !there {
			edges = append(edges, edge{l.source, equal.after + 1})
		}
	}
	return edges, ok
}

// sumOf returns the lines of x + sign · y.
func sumOf(x, y plan.Expr, sign int64) ([]line, bool) {
	xs, ok := linesOf(x)
	ys, ok2 := linesOf(y)
	if !ok || !ok2 {
		return nil, false
	}
	return combine(xs, ys, sign)
}

func combine(xs, ys []line, sign int64) (out []line, ok bool) {
	for _, a := range xs {
		for _, b := range ys {
			if a.stored != 0 && b.stored != 0 || len(out) == maxLines {
				return nil, false
			}
			out = append(out, line{cmp.Or(a.source, b.source), a.clock + sign*b.clock, a.stored + sign*b.stored, a.fixed + sign*b.fixed})
		}
	}
	return out, true
}

// linesOf returns the values that an expression may have, if it is a sum of the clock, one stored instant and constants.
func linesOf(x plan.Expr) ([]line, bool) {
	if lines := constantLines(x); lines != nil {
		return lines, true
	}
	if t := x.Type(); !isTime(t.Kind) || t.Quotient {
		return nil, false
	}
	switch x := x.(type) {
	case *plan.Const:
		if moving(x.Value.I) {
			return []line{{clock: 1, fixed: x.Value.I - origin}}, true
		}
		return []line{{fixed: x.Value.I}}, moving(origin + x.Value.I)
	case *plan.Attr:
		if x.ID == clockAttr {
			return []line{{clock: 1}}, true
		}
		return []line{{source: source{attr: x.ID}, stored: 1}}, true
	case *plan.Prop:
		return propLines(x), true
	case *plan.StepProp:
		return propLines(x.Prop), true
	case *plan.Agg:
		if x.Fn == plan.AggRecency {
			return combine([]line{{clock: 1}}, propLines(x.LastTime().Prop), -1)
		}
		if x.Prop != nil && x.Fn != plan.AggSum && x.Fn != plan.AggAvg { // the others choose one of the values
			return propLines(x.Prop), true
		}
	case *plan.Arith:
		if x.Op == plan.Add {
			return sumOf(x.X, x.Y, 1)
		}
		if x.Op == plan.Sub {
			return sumOf(x.X, x.Y, -1)
		}
	case *plan.AddCalendar:
		return monthLines(x)
	case *plan.Case:
		values := []plan.Expr{x.Else}
		for _, when := range x.Whens {
			values = append(values, when.Then)
		}
		return anyLines(values)
	case *plan.Call:
		if x.Fn == plan.FnCoalesce || x.Fn == plan.FnLeast || x.Fn == plan.FnGreatest {
			return anyLines(x.Args)
		}
	}
	return nil, false
}

// constantLines returns the lines of a duration that is calculated from fixed constants, such as twice the median of a population;
// nil of anything else. It may be a quotient, which lies between whole ms.
func constantLines(x plan.Expr) []line {
	if _, ok := x.(*plan.Arith); !ok || x.Type().Kind != schema.KindDuration || !isFixed(x) {
		return nil
	}
	v, ok := valueOf(x, scalar.Env{})
	if !ok || !moving(origin+v.I) {
		return nil
	}
	return []line{{fixed: v.I - 1}, {fixed: v.I}, {fixed: v.I + 1}}
}

// isFixed says whether an expression is arithmetic on constants that need neither clock nor zone.
func isFixed(x plan.Expr) bool {
	if a, ok := x.(*plan.Arith); ok {
		return isFixed(a.X) && isFixed(a.Y)
	}
	c, moves := movingConst(x)
	return c != nil && !moves && c.Value.Kind != schema.KindDate
}

func propLines(p *plan.Prop) (out []line) {
	for _, e := range slices.Sorted(maps.Keys(p.ByEvent)) {
		out = append(out, line{source: source{event: e, prop: p.ByEvent[e]}, stored: 1})
	}
	return out
}

func monthLines(x *plan.AddCalendar) ([]line, bool) {
	from, ok := linesOf(x.X)
	if !ok || slices.ContainsFunc(from, func(l line) bool { return l.clock != 0 }) {
		return nil, false
	}
	var lengths []line
	for _, ms := range lengthsOf(x.Months) {
		lengths = append(lengths, line{fixed: ms})
	}
	return combine(from, lengths, 1)
}

func anyLines(xs []plan.Expr) (out []line, ok bool) {
	for _, x := range xs {
		more, ok := linesOf(x)
		if out = append(out, more...); !ok || len(out) > maxLines {
			return nil, false
		}
	}
	return out, true
}

// freezer stops the clock wherever no edge could say when a term changes. It is the instant at which the clock stands there: that
// of the segment's last refresh. Each refresh is a new template then.
type freezer int64

// visit freezes an expression; told says that it is a part of a comparison that has its edges.
func (f freezer) visit(x *plan.Expr, told bool) {
	told = told && isTime((*x).Type().Kind) // the condition of a CASE is no part of the sum
	if c, ok := movingConst(*x); ok && !told {
		*x = plan.IntConst(c.Value.Kind, at(c.Value.I, int64(f)))
	}
	switch e := (*x).(type) {
	case *plan.Cmp:
		_, told = crossings(e)
		// A side may stand in another comparison too, as that of BETWEEN does, which is frozen or not for itself.
		e.X, e.Y = ownSum(e.X), ownSum(e.Y)
	case *plan.In:
		for i := 0; e.List == 0 && i < len(e.Values); i++ {
			if v := &e.Values[i]; isTime(v.Kind) {
				v.I = at(v.I, int64(f))
			}
		}
	case *plan.Agg:
		if e.Fn == plan.AggRecency && !told {
			*x = f.recency(e)
		}
		told = false
	}
	plan.Parts(*x, func(part *plan.Expr) { f.visit(part, told) })
}

// ownSum copies the nodes of an expression through which linesOf goes.
func ownSum(x plan.Expr) plan.Expr {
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
	plan.Parts(x, func(part *plan.Expr) { *part = ownSum(*part) })
	return x
}

// recency is counted up to the frozen clock, and is 0 of events since. Under AS OF a later instant, the binder adds the
// time up to there, so the least value is that much below 0.
func (f freezer) recency(a *plan.Agg) plan.Expr {
	least := min(0, int64(f)-at(a.Window.To, int64(f)))
	since := &plan.Arith{Op: plan.Sub, X: plan.IntConst(schema.KindTimestamp, int64(f)), Y: a.LastTime(), T: a.T}
	return &plan.Call{Fn: plan.FnGreatest, Args: []plan.Expr{since, plan.IntConst(schema.KindDuration, least)}, T: a.T}
}
