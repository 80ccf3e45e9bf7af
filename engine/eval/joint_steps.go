package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/engine/sequence"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// link is the part of a filter that depends on events chosen before: an equality, or any condition.
type link struct {
	steps uint32 // that it looks at, by bits; 0 if there is no such part
	same  *same
	expr  *scalar.Expr
}

// same is the equality of a property of the event at hand and one of the event of a step.
type same struct {
	prop  *plan.Prop
	step  int
	other *plan.Prop
}

// split cuts a filter in what an event alone decides, nil for nothing, and the terms that look at earlier steps.
func split(x plan.Expr) (alone plan.Expr, linked []plan.Expr) {
	var terms []plan.Expr
	for _, t := range flat(x, nil) {
		if stepsIn(t) != 0 {
			linked = append(linked, t)
		} else {
			terms = append(terms, t)
		}
	}
	switch len(terms) {
	case 0:
		return nil, linked
	case 1:
		return terms[0], linked
	}
	return &plan.And{Terms: terms}, linked
}

// flat appends the terms of nested conjunctions.
func flat(x plan.Expr, to []plan.Expr) []plan.Expr {
	and, ok := x.(*plan.And)
	switch {
	case x == nil:
		return to
	case !ok:
		return append(to, x)
	}
	for _, t := range and.Terms {
		to = flat(t, to)
	}
	return to
}

// stepsIn returns the steps that an expression looks at, by bits.
func stepsIn(x plan.Expr) (steps uint32) {
	if p, ok := x.(*plan.StepProp); ok {
		return 1 << p.Step
	}
	for _, y := range Operands(x) {
		steps |= stepsIn(y)
	}
	return steps
}

// link compiles terms that look at earlier steps, and lists the expressions whose events they need.
func (c *compiler) link(terms []plan.Expr) (link, []plan.Expr, error) {
	var l link
	if len(terms) == 0 {
		return l, nil, nil
	}
	var x plan.Expr = &plan.And{Terms: terms}
	if len(terms) == 1 {
		x = terms[0]
		l.same = sameOf(x)
	}
	l.steps = stepsIn(x)
	var err error
	l.expr, err = scalar.Compile(x, c.env)
	return l, usesOf(x).events, err
}

// sameOf returns the equality that a term is, if keys can tell its values apart; else nil.
func sameOf(x plan.Expr) *same {
	cmp, ok := x.(*plan.Cmp)
	if !ok || cmp.Op != plan.Eq || cmp.Version {
		return nil
	}
	p, ok := cmp.X.(*plan.Prop)
	s, ok2 := cmp.Y.(*plan.StepProp)
	if !ok {
		p, ok = cmp.Y.(*plan.Prop)
		s, ok2 = cmp.X.(*plan.StepProp)
	}
	if !ok || !ok2 || !keyed(p.T.Type, s.Prop.T.Type) {
		return nil
	}
	return &same{p, s.Step, s.Prop}
}

// keyed says whether values of two types are equal where their keys are, but for texts of one hash.
func keyed(a, b schema.Type) bool {
	hashed := func(t schema.Type) bool { return t.Kind == schema.KindText || t.Kind == schema.KindKey }
	if hashed(a) && hashed(b) {
		return true
	}
	return a == b && (scan.Integral(a.Kind) || a.Kind == schema.KindDuration)
}

// keyAt returns the key of a property of an event: its integer, or a hash; false if it is null.
func (w *Worker) keyAt(p *plan.Prop, b *eventBlock, chunk, i int) (uint64, bool) {
	id := propIn(p, b.event)
	if id < schema.FirstPropID {
		v := w.propAt(p, b.event, b.block, chunk, i)
		if v.Kind == schema.KindText {
			return scalar.HashKey(v.S), true
		}
		return uint64(v.I), !v.Null()
	}
	c := w.props.at(b.block, id)
	if c == nil || i >= c.Len() || c.Null(i) {
		return 0, false
	}
	if c.Type().Kind == schema.KindText {
		return scalar.HashKey(c.Text(i)), true
	}
	return uint64(c.Int(i)), true
}

// key returns the key of a property of an event; false if it is null.
func (r *jointRow) key(p *plan.Prop, e *sequence.Event) (uint64, bool) {
	if r.of.of.inline {
		return e.Key, e.Fits&sequence.HasKey != 0
	}
	b, i := r.of.find(e.Ref)
	return r.w.keyAt(p, b, r.chunk, i)
}

// sameKey says whether two properties with one key have one value.
func (r *jointRow) sameKey(p *plan.Prop, e *sequence.Event, q *plan.Prop, f *sequence.Event) bool {
	if r.of.of.trusts() || p.T.Kind != schema.KindText || q.T.Kind != schema.KindText {
		return true
	}
	b, i := r.of.find(e.Ref)
	d, k := r.of.find(f.Ref)
	x, y := r.w.propAt(p, b.event, b.block, r.chunk, i), r.w.propAt(q, d.event, d.block, r.chunk, k)
	return x.S == y.S
}

// equal says whether an event has the value of an event chosen before.
func (s *same) equal(r *jointRow, e, chosen *sequence.Event) bool {
	x, ok := r.key(s.prop, e)
	if !ok {
		return false
	}
	y, ok := r.key(s.other, chosen)
	return ok && x == y && r.sameKey(s.prop, e, s.other, chosen)
}

// stepRow is the scalar.Row of an event that is held against events chosen before it.
type stepRow struct {
	*Row
	of     *jointRows
	chosen []sequence.Event
}

// Step returns a property of the event chosen for a step.
func (r *stepRow) Step(p *plan.StepProp) schema.Value {
	b, i := r.of.find(r.chosen[p.Step].Ref)
	return r.w.propAt(p.Prop, b.event, b.block, r.chunk, i)
}

// fits says whether an event fits the linked part of a filter.
func (r *jointRow) fits(l *link, e *sequence.Event, chosen []sequence.Event) (bool, error) {
	if err := r.w.Check(); err != nil {
		return false, err
	}
	if l.same != nil {
		return l.same.equal(r, e, &chosen[l.same.step]), nil
	}
	b, i := r.of.find(e.Ref)
	r.isEvent, r.event, r.block, r.i = true, b.event, b.block, i
	r.step = stepRow{&r.Row, r.of, chosen}
	t, err := l.expr.Test(&r.step)
	r.isEvent = false
	return t == scalar.True, err
}
