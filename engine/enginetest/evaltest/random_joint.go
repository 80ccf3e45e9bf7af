package evaltest

import (
	"math"
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// duration returns up to some days, or nil.
func (p Planner) duration() *calendar.Duration {
	switch p.Rand.IntN(5) {
	case 0, 1:
		return nil
	case 2:
		return &calendar.Duration{Months: 1}
	}
	return &calendar.Duration{MS: p.Rand.Int64N(40) * Day}
}

// own makes ends of a window that differ from contact to contact.
func (p Planner) own(w plan.Window, depth int) plan.Window {
	anchor := func() plan.Expr {
		var x plan.Expr = Attr(AttrTime)
		switch p.Rand.IntN(4) {
		case 0:
			x = Attr(AttrSecs)
		case 1:
			if depth > 0 {
				first := plan.AggFn(int(plan.AggFirst) + p.Rand.IntN(2))
				x = &plan.Agg{Fn: first, Sel: p.Selector(depth - 1), Prop: Prop("time"), Window: plan.Window{From: plan.MinTime, To: Clock}, T: plan.Of(schema.KindTimestamp)}
			}
		case 2:
			by := Const(IntValue(schema.KindDuration, p.Rand.Int64N(30)*Day))
			x = &plan.Arith{Op: plan.Sub, X: x, Y: by, T: plan.Of(schema.KindTimestamp)}
		}
		return x
	}
	w.Own = &plan.Ends{}
	if p.Rand.IntN(3) > 0 {
		w.Own.From = anchor()
	}
	if w.Own.From == nil || p.Rand.IntN(2) == 0 {
		w.Own.To = anchor()
	}
	return w
}

// linked adds a term that looks at an earlier event.
func (p Planner) linked(sel *plan.Selector, step int) {
	names := []string{"cat", "qty", "time"}
	name := names[p.Rand.IntN(len(names))]
	op := plan.CmpOp(0)
	if p.Rand.IntN(3) == 0 {
		op = p.Op()
	}
	var term plan.Expr = &plan.Cmp{Op: op, X: Prop(name), Y: &plan.StepProp{Step: step, Prop: Prop(name)}}
	if p.Rand.IntN(4) == 0 {
		term = &plan.Cmp{Op: op, X: &plan.StepProp{Step: step, Prop: Prop(name)}, Y: Prop(name)}
	}
	if p.Rand.IntN(10) == 0 {
		term = &plan.Or{Terms: []plan.Expr{term, &plan.Cmp{Op: plan.Eq, X: &plan.StepProp{Step: step, Prop: Prop("ref")}, Y: Prop("cat")}}}
	}
	if sel.Filter != nil {
		term = &plan.And{Terms: []plan.Expr{sel.Filter, term}}
	}
	sel.Filter = term
}

func (p Planner) plain(depth int) *plan.Selector {
	s := p.Selector(min(depth, 1))
	s.Keep = nil
	if depth > 0 && p.Rand.IntN(10) == 0 { // one gathering within another
		within := plan.Expr(&plan.IsTrue{X: p.Newer(depth - 1)})
		if s.Filter != nil {
			within = &plan.Or{Terms: []plan.Expr{within, s.Filter}}
		}
		s.Filter = within
	}
	return s
}

func (p Planner) sequence(depth int) plan.Expr {
	x := &plan.Sequence{Clock: Clock, Spanning: p.duration(), Window: p.Window()}
	var positive []int
	for i := range 1 + p.Rand.IntN(4) {
		s := plan.Step{Sel: p.plain(depth - 1), Within: p.duration()}
		if i == 0 {
			s.Within = nil
		} else {
			s.Not = p.Rand.IntN(3) == 0
			s.Next = !s.Not && p.Rand.IntN(5) == 0
			if p.Rand.IntN(2) == 0 {
				p.linked(s.Sel, positive[p.Rand.IntN(len(positive))])
			}
		}
		if !s.Not {
			positive = append(positive, i)
		}
		x.Steps = append(x.Steps, s)
		x.Events = append(x.Events, s.Sel.Events...)
	}
	slices.Sort(x.Events)
	x.Events = slices.Compact(x.Events)
	if p.Rand.IntN(4) == 0 {
		x.Window = p.own(x.Window, depth)
	}
	if p.Rand.IntN(4) == 0 {
		cut := RandomTime(p.Rand)
		for i := range x.Steps {
			if sel := x.Steps[i].Sel; slices.Contains(sel.Events, EventView) {
				sel.Keep = map[schema.EventID]int64{EventView: cut}
			}
		}
	}
	return x
}

func (p Planner) lastOf(depth int) plan.Expr {
	pairs := [][2]string{{"cat", "cat"}, {"qty", "qty"}, {"ref", "ref"}, {"cat", "ref"}, {"amount", "qty"}, {"price", "price"}}
	on := pairs[p.Rand.IntN(len(pairs))]
	x := &plan.LastOf{
		Sel: p.Selector(depth - 1), Of: p.Selector(depth - 1), SelOn: Prop(on[0]), OfOn: Prop(on[1]), N: 1 + p.Rand.Uint64N(5),
		Max: math.MaxUint64, Not: p.Rand.IntN(3) == 0, Window: plan.Window{From: plan.MinTime, To: Clock},
	}
	switch p.Rand.IntN(4) {
	case 0:
		x.All = true
	case 1:
		x.Max = 0
	case 2:
		x.Min = 2
	default:
		x.Min = 1
	}
	return x
}

// AnyLeaf is ContactLeaf and Newer. The model tries all choices for a sequence, which is for small bases.
func (p Planner) AnyLeaf(depth int) plan.Expr {
	if p.Rand.IntN(4) == 0 {
		return p.Newer(depth)
	}
	return p.ContactLeaf(depth)
}

// Newer makes one of the conditions over the order of events, or of events against events.
func (p Planner) Newer(depth int) plan.Expr {
	switch p.Rand.IntN(5) {
	case 0, 1:
		return p.sequence(depth)
	case 2:
		return p.lastOf(depth)
	case 3:
		d := p.Did(depth).(*plan.Did)
		d.Without = &plan.Without{Sel: p.Selector(depth - 1), Window: p.Window()}
		if p.Rand.IntN(3) > 0 {
			p.linked(d.Without.Sel, 0)
		}
		for _, w := range []*plan.Window{&d.Window, &d.Without.Window} {
			if p.Rand.IntN(5) == 0 {
				*w = p.own(*w, depth)
			}
		}
		return d
	}
	return p.owned(depth)
}

// owned makes a condition over a window of the contact's own, a zone or one of the newer functions.
func (p Planner) owned(depth int) plan.Expr {
	switch p.Rand.IntN(6) {
	case 0:
		d := p.Did(depth).(*plan.Did)
		d.Window = p.own(d.Window, depth)
		return d
	case 1:
		return &plan.Nth{Sel: p.Selector(depth), N: p.Rand.Uint64N(4), Window: p.own(p.Window(), depth)}
	case 2:
		d := p.Did(depth).(*plan.Did)
		d.Days, d.Zone = true, "Pacific/Auckland"
		return d
	case 3:
		lo := 20_000 + p.Rand.Int64N(1000)
		at := func(d int64) plan.Expr { return Const(IntValue(schema.KindDate, d)) }
		return &plan.Call{Fn: plan.FnReturns, Args: []plan.Expr{Attr(AttrDate), at(lo), at(lo + p.Rand.Int64N(40) - 1)}, T: plan.Of(schema.KindBool)}
	case 4:
		var x plan.Expr = &plan.Look{Key: Attr(AttrText), Rows: testRows{}, T: plan.Of(schema.KindText)}
		if p.Rand.IntN(2) == 0 {
			return &plan.IsNull{X: x}
		}
		return &plan.Cmp{Op: p.Op(), X: x, Y: Const(TextValue("8"))}
	}
	return p.aggLeaf(depth)
}

// lookLeaf is a condition over a look-up's row that an event points to.
func (p Planner) lookLeaf() plan.Expr {
	name := []string{"cat", "ref", "qty"}[p.Rand.IntN(3)]
	var x plan.Expr = &plan.Look{Key: Prop(name), Rows: testRows{}, T: plan.Of(schema.KindText)}
	switch p.Rand.IntN(4) {
	case 0:
		return &plan.IsNull{X: x}
	case 1:
		return &plan.In{X: x, Values: []schema.Value{TextValue("7"), TextValue("8")}}
	}
	return &plan.Cmp{Op: p.Op(), X: x, Y: Const(TextValue("8"))}
}

// testRows has a row for texts and digits, whose only column is their length and more; none for toys, 3 and 4.
type testRows struct{ plan.LookupRows }

func (testRows) Value(key string, _ int) schema.Value {
	if key == "toys" || key == "3" || key == "4" {
		return schema.Value{}
	}
	return TextValue(strconv.Itoa(len(key) + 3))
}

func (testRows) Version() uint64 { return 1 }

func (r testRows) ValueByHash(hash uint64, column int) schema.Value {
	for i := range 5 {
		if key := strconv.Itoa(i); xxh3.HashString(key) == hash {
			return r.Value(key, column)
		}
	}
	return schema.Value{}
}
