package eval

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// ends are the compiled ends of a window that differ from contact to contact; each is nil where there is none.
type ends struct{ from, to *end }

// end is an instant of the contact: that of an attribute and a fixed time later, or what an expression gives.
type end struct {
	expr *scalar.Expr // nil: attr
	attr schema.AttrID
	plus int64 // ms
}

// ends compiles the ends of a window, and lists the expressions whose events they need. It returns nil where the
// window is the same for all.
func (c *compiler) ends(w plan.Window) (*ends, []plan.Expr, error) {
	if w.Own == nil {
		return nil, nil, nil
	}
	e := &ends{}
	var needs []plan.Expr
	for _, one := range []struct {
		x   plan.Expr
		out **end
	}{{w.Own.From, &e.from}, {w.Own.To, &e.to}} {
		if one.x == nil {
			continue
		}
		var err error
		if *one.out, err = c.end(one.x); err != nil {
			return nil, nil, err
		}
		needs = append(needs, usesOf(one.x).events...)
	}
	return e, needs, nil
}

func (c *compiler) end(x plan.Expr) (*end, error) {
	if e := c.attrEnd(x); e != nil {
		return e, nil
	}
	e, err := scalar.Compile(x, c.env)
	return &end{expr: e}, err
}

// longestOffset bounds end.plus, in ms. Instants are far less, so sums do not overflow.
const longestOffset = 1 << 60

// attrEnd returns an end that is an attribute, or a fixed time before or after one; nil if x is of another form.
func (c *compiler) attrEnd(x plan.Expr) *end {
	base, plus := c.splitOffset(x)
	if a, ok := base.(*plan.Attr); ok && a.T.Kind == schema.KindTimestamp {
		return &end{attr: a.ID, plus: plus}
	}
	return nil
}

// splitOffset returns an expression as another one plus a fixed time in ms, which is less than longestOffset in magnitude.
func (c *compiler) splitOffset(x plan.Expr) (base plan.Expr, plus int64) {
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
	base, plus = c.splitOffset(sum.X)
	const limit = longestOffset / 2
	if by.I <= -limit || by.I >= limit || plus <= -limit || plus >= limit {
		return x, 0
	}
	return base, plus + by.I
}

// of returns the instant for a row's contact; false if it is null.
func (e *end) of(r *Row) (int64, bool, error) {
	if e.expr != nil {
		v, err := e.expr.Value(r)
		return v.I, err == nil && !v.Null(), err
	}
	c, place := r.w.view.Cell(e.attr, rowNumber(r.chunk, r.row))
	if c == nil {
		return 0, false, nil
	}
	v := c.Int(place)
	if sum := v + e.plus; (sum > v) == (e.plus > 0) {
		return sum, true, nil
	}
	return 0, false, exact.ErrOverflow
}

// of narrows a window to the ends of a row's contact; false if one of them is null, so that nothing lies in it.
func (e *ends) of(r *Row, w plan.Window) (plan.Window, bool, error) {
	if e == nil {
		return w, true, nil
	}
	if e.from != nil {
		at, ok, err := e.from.of(r)
		if !ok {
			return w, false, err
		}
		w.From = max(w.From, at)
	}
	if e.to != nil {
		at, ok, err := e.to.of(r)
		if !ok {
			return w, false, err
		}
		w.To = min(w.To, at)
	}
	return w, true, nil
}

// within returns the gathered events of an expression that lie between the ends of the row's contact. Where an end
// is null there are none, and known is false: count and the like are null then, not 0.
func (r *Row) within(x plan.Expr) (l *timeline, events []moment, known bool, err error) {
	if err := r.w.stopped(); err != nil { // the contact may have many events
		return nil, nil, false, err
	}
	l, events = r.line(x)
	if l.own == nil {
		return l, events, true, nil
	}
	win, ok, err := l.own.of(r, l.win)
	if err != nil || !ok {
		return l, nil, false, err
	}
	r.some = r.some[:0]
	for _, m := range events {
		if win.From <= m.time && m.time <= win.To {
			r.some = append(r.some, m)
		}
	}
	return l, r.some, true, nil
}
