package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// windowBounds holds the compiled bounds of a per-contact window. An open side is nil.
type windowBounds struct{ from, to *windowBound }

// windowBound is an instant computed from the contact: an attribute plus a fixed offset, or any expression.
type windowBound struct {
	expr   *scalar.Expr // nil if attr and offset apply
	attr   schema.AttrID
	offset int64 // ms
}

// windowBounds compiles the bounds of a window, and returns their subexpressions that need timelines. It returns nil for a
// fixed window.
func (c *compiler) windowBounds(w plan.Window) (*windowBounds, []plan.Expr, error) {
	if w.Own == nil {
		return nil, nil, nil
	}
	e := &windowBounds{}
	var needs []plan.Expr
	for _, one := range []struct {
		x   plan.Expr
		out **windowBound
	}{{w.Own.From, &e.from}, {w.Own.To, &e.to}} {
		if one.x == nil {
			continue
		}
		var err error
		*one.out, err = c.windowBound(one.x)
		if err != nil {
			return nil, nil, err
		}
		needs = append(needs, dependenciesOf(one.x).events...)
	}
	return e, needs, nil
}

func (c *compiler) windowBound(x plan.Expr) (*windowBound, error) {
	if e := c.attrEnd(x); e != nil {
		return e, nil
	}
	e, err := scalar.Compile(x, c.env)
	return &windowBound{expr: e}, err
}

// longestOffset limits windowBound.offset, in ms. Instants are much smaller, so the sum cannot overflow.
const longestOffset = 1 << 60

// attrEnd returns an end that is an attribute, or a fixed time before or after one, or nil if x is of another form.
func (c *compiler) attrEnd(x plan.Expr) *windowBound {
	base, offset := c.splitOffset(x)
	if a, ok := base.(*plan.Attr); ok && a.T.Kind == schema.KindTimestamp {
		return &windowBound{attr: a.ID, offset: offset}
	}
	return nil
}

// splitOffset returns an expression as another one plus a fixed time in ms, which is less than longestOffset in magnitude.
func (c *compiler) splitOffset(x plan.Expr) (base plan.Expr, offset int64) {
	sum, ok := x.(*plan.Arith)
	if !ok || sum.Op > plan.Sub {
		return x, 0
	}
	by, fixed := c.constant(sum.Y)
	if !fixed || by.Kind != schema.KindDuration || by.Num.Quotient() {
		return x, 0
	}
	if sum.Op == plan.Sub {
		by.I = -by.I
	}
	base, offset = c.splitOffset(sum.X)
	const limit = longestOffset / 2
	if by.I <= -limit || by.I >= limit || offset <= -limit || offset >= limit {
		return x, 0
	}
	return base, offset + by.I
}

// evaluate returns the instant for a row's contact. It returns false if it is null.
func (e *windowBound) evaluate(r *Row) (int64, bool, error) {
	if e.expr != nil {
		v, err := e.expr.Value(r)
		return v.I, err == nil && !v.Null(), err
	}
	c, position := r.w.view.Cell(e.attr, rowNumber(r.chunk, r.row))
	if c == nil {
		return 0, false, nil
	}
	v := c.Int(position)
	if sum := v + e.offset; (sum > v) == (e.offset > 0) {
		return sum, true, nil
	}
	return 0, false, exact.ErrOverflow
}

// narrow restricts a window to the bounds of the row's contact. It returns false if a bound is null.
func (e *windowBounds) narrow(r *Row, w plan.Window) (plan.Window, bool, error) {
	if e == nil {
		return w, true, nil
	}
	if e.from != nil {
		at, ok, err := e.from.evaluate(r)
		if !ok {
			return w, false, err
		}
		w.From = max(w.From, at)
	}
	if e.to != nil {
		at, ok, err := e.to.evaluate(r)
		if !ok {
			return w, false, err
		}
		w.To = min(w.To, at)
	}
	return w, true, nil
}

// within returns the gathered events of an expression that are between the ends of the row's contact. Where an end
// is null there are none, and known is false: count and the like are null then, not 0.
func (r *Row) within(x plan.Expr) (l *timeline, events []timedEvent, known bool, err error) {
	if err := r.w.stopped(); err != nil { // the contact may have many events
		return nil, nil, false, err
	}
	l, err = r.timelineOf(x)
	if err != nil {
		return nil, nil, false, err
	}
	events = l.row(r.row)
	if l.bounds == nil {
		return l, events, true, nil
	}
	win, ok, err := l.bounds.narrow(r, l.win)
	if err != nil || !ok {
		return l, nil, false, err
	}
	r.inWindow = r.inWindow[:0]
	for _, m := range events {
		if win.From <= m.time && m.time <= win.To {
			r.inWindow = append(r.inWindow, m)
		}
	}
	return l, r.inWindow, true, nil
}
