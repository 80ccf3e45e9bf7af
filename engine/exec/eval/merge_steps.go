package eval

import (
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// link is the compiled part of a step's filter that refers to earlier steps.
type link struct {
	sequence.Link
	expr *scalar.Expr
}

// link compiles x, and returns its subexpressions that need timelines.
func (c *compiler) link(x sequence.Link) (link, []plan.Expr, error) {
	if x.Cond == nil {
		return link{}, nil, nil
	}
	expr, err := scalar.Compile(x.Cond, c.env)
	return link{x, expr}, dependenciesOf(x.Cond).events, err
}

// keyAt returns the key of a property of an event: its integer, or a hash. It returns false if it is null.
func (w *Worker) keyAt(p *plan.Prop, b *eventBlock, chunk, i int) (uint64, bool) {
	id := propIn(p, b.event)
	if id < schema.FirstPropID {
		v := w.propAt(p, b.event, b.block, chunk, i)
		if v.Kind == schema.KindText {
			return scalar.HashKey(v.S), true
		}
		return uint64(v.I), !v.Null()
	}
	c, i := w.props.of(id).At(b.block, id, i)
	if c == nil {
		return 0, false
	}
	if c.Type().Kind == schema.KindText {
		return scalar.HashKey(w.texts.Text(c.Dict(), c.Code(i))), true
	}
	return uint64(c.Int(i)), true
}

// key returns the key of a property of an event. It returns false if it is null.
func (r *mergedRow) key(p *plan.Prop, e *sequence.Event) (uint64, bool) {
	if r.merged.merge.hasKeys {
		return e.Key, e.Fits&sequence.HasKey != 0
	}
	b, i := r.merged.find(e.Ref)
	return r.w.keyAt(p, b, r.chunk, i)
}

// sameKey rules out a hash collision: it reports whether two properties with equal keys have equal values.
func (r *mergedRow) sameKey(p *plan.Prop, e *sequence.Event, q *plan.Prop, f *sequence.Event) bool {
	if r.merged.merge.keysAreExact() || p.T.Kind != schema.KindText || q.T.Kind != schema.KindText {
		return true
	}
	b, i := r.merged.find(e.Ref)
	d, k := r.merged.find(f.Ref)
	x := r.w.propAt(p, b.event, b.block, r.chunk, i)
	y := r.w.propAt(q, d.event, d.block, r.chunk, k)
	return x.S == y.S
}

// equal reports whether an event has the value of an event chosen before.
func (r *mergedRow) equal(s *sequence.Same, e, chosen *sequence.Event) bool {
	x, ok := r.key(s.Prop, e)
	if !ok {
		return false
	}
	y, ok := r.key(s.Other, chosen)
	return ok && x == y && r.sameKey(s.Prop, e, s.Other, chosen)
}

// stepRow is the scalar.Row of a candidate event, with access to the events chosen for earlier steps.
type stepRow struct {
	*Row
	merged *mergedEvents
	chosen []sequence.Event
}

// Step returns a property of the event chosen for a step.
func (r *stepRow) Step(p *plan.StepProp) schema.Value {
	b, i := r.merged.find(r.chosen[p.Step].Ref)
	return r.w.propAt(p.Prop, b.event, b.block, r.chunk, i)
}

// fits reports whether an event satisfies a link, given the events chosen so far.
func (r *mergedRow) fits(l *link, e *sequence.Event, chosen []sequence.Event) (bool, error) {
	if err := r.w.Check(); err != nil {
		return false, err
	}
	if l.Same != nil {
		return r.equal(l.Same, e, &chosen[l.Same.Step]), nil
	}
	b, i := r.merged.find(e.Ref)
	r.isEvent = true
	r.event = b.event
	r.block = b.block
	r.i = i
	r.step = stepRow{&r.Row, r.merged, chosen}
	t, err := l.expr.Test(&r.step)
	r.isEvent = false
	return t == scalar.True, err
}
