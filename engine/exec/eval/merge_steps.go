package eval

import (
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// link is a sequence.Link with its condition compiled.
type link struct {
	sequence.Link
	expr *scalar.Expr
}

// link compiles what looks at earlier steps, and lists the expressions whose events it needs.
func (c *compiler) link(x sequence.Link) (link, []plan.Expr, error) {
	if x.Cond == nil {
		return link{}, nil, nil
	}
	expr, err := scalar.Compile(x.Cond, c.env)
	return link{x, expr}, usesOf(x.Cond).events, err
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
		return scalar.HashKey(w.texts.Text(c.Dict(), c.Code(i))), true
	}
	return uint64(c.Int(i)), true
}

// key returns the key of a property of an event; false if it is null.
func (r *mergedRow) key(p *plan.Prop, e *sequence.Event) (uint64, bool) {
	if r.of.of.inline {
		return e.Key, e.Fits&sequence.HasKey != 0
	}
	b, i := r.of.find(e.Ref)
	return r.w.keyAt(p, b, r.chunk, i)
}

// sameKey says whether two properties with one key have one value.
func (r *mergedRow) sameKey(p *plan.Prop, e *sequence.Event, q *plan.Prop, f *sequence.Event) bool {
	if r.of.of.trusts() || p.T.Kind != schema.KindText || q.T.Kind != schema.KindText {
		return true
	}
	b, i := r.of.find(e.Ref)
	d, k := r.of.find(f.Ref)
	x, y := r.w.propAt(p, b.event, b.block, r.chunk, i), r.w.propAt(q, d.event, d.block, r.chunk, k)
	return x.S == y.S
}

// equal says whether an event has the value of an event chosen before.
func (r *mergedRow) equal(s *sequence.Same, e, chosen *sequence.Event) bool {
	x, ok := r.key(s.Prop, e)
	if !ok {
		return false
	}
	y, ok := r.key(s.Other, chosen)
	return ok && x == y && r.sameKey(s.Prop, e, s.Other, chosen)
}

// stepRow is the scalar.Row of an event that is held against events chosen before it.
type stepRow struct {
	*Row
	of     *mergedEvents
	chosen []sequence.Event
}

// Step returns a property of the event chosen for a step.
func (r *stepRow) Step(p *plan.StepProp) schema.Value {
	b, i := r.of.find(r.chosen[p.Step].Ref)
	return r.w.propAt(p.Prop, b.event, b.block, r.chunk, i)
}

// fits says whether an event fits the linked part of a filter.
func (r *mergedRow) fits(l *link, e *sequence.Event, chosen []sequence.Event) (bool, error) {
	if err := r.w.Check(); err != nil {
		return false, err
	}
	if l.Same != nil {
		return r.equal(l.Same, e, &chosen[l.Same.Step]), nil
	}
	b, i := r.of.find(e.Ref)
	r.isEvent, r.event, r.block, r.i = true, b.event, b.block, i
	r.step = stepRow{&r.Row, r.of, chosen}
	t, err := l.expr.Test(&r.step)
	r.isEvent = false
	return t == scalar.True, err
}
