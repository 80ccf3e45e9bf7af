package bind

import (
	"math"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

func arithOp(op ast.Op) plan.ArithOp { return plan.Add + plan.ArithOp(op-ast.OpAdd) }

// arith binds + - * /.
func (b *binder) arith(x *ast.Binary) (plan.Expr, error) {
	if e, ok, err := b.monthArith(x); ok {
		return e, err
	}
	if e, ok, err := b.plusInterval(x); ok {
		return e, err
	}
	l, r, err := b.sides(x)
	if err != nil {
		return nil, err
	}

	typeCells(b, &l, isTimeType)
	typeCells(b, &r, isTimeType)
	restored := restoreSides(b, &l, &r)
	// In a subtraction, a quoted literal opposite a time is read as a time.
	if typing.IsTime(l.E) && typing.IsText(r.E) && x.Op == ast.OpSub {
		err = b.coerce(&r, l.E.Type())
	} else if typing.IsTime(r.E) && typing.IsText(l.E) && x.Op == ast.OpSub {
		err = b.coerce(&l, r.E.Type())
	}
	if err != nil {
		return nil, err
	}
	b.unquote(&l, &r)
	if !restored {
		b.warnOfArith(x, l, r)
	}
	if e := movedDate(b, x.Op, l, r); e != nil {
		return e, nil
	}
	if x.Op <= ast.OpSub && r.E.Type().Numeric() {
		b.inDays(&l)
	}
	if x.Op == ast.OpDiv && l.E.Type().Numeric() {
		b.inDays(&r)
	}
	b.coerceToNumber(&l)
	b.coerceToNumber(&r)
	t, ok := typing.Arith(arithOp(x.Op), l.E, r.E)
	if !ok {
		return nil, typing.NoArith(x, l, r)
	}
	if sum := l.E.Type(); sum.Aggregated && x.WasAverage() {
		t.Scale = sum.Scale
	}
	out := &plan.Arith{Op: arithOp(x.Op), X: l.E, Y: r.E, T: t}
	return backToMidnight(b, x, b.fold(out), restored), nil
}

// monthArith binds a date ± months. ok is false if the expression is something else.
func (b *binder) monthArith(x *ast.Binary) (e plan.Expr, ok bool, err error) {
	when := x.X
	length := x.Y
	d, ok := typing.Months(length)
	if !ok && x.Op == ast.OpAdd {
		when = x.Y
		d, ok = typing.Months(x.X)
	}
	if !ok || x.Op > ast.OpSub {
		return nil, false, nil
	}
	if x.Op == ast.OpSub {
		d.Months = -d.Months
	}
	o, err := b.operand(when)
	if err != nil {
		return nil, true, err
	}
	typeCells(b, &o, isTimeType)
	if typing.IsText(o.E) {
		err = b.coerce(&o, plan.Of(schema.KindTimestamp))
	}
	if err != nil || !typing.IsTime(o.E) {
		if err == nil {
			err = diag.New(diag.Type, x.Span(), "months are added to dates; %s", o.Describe())
		}
		return nil, true, err
	}
	restored := restoreDate(b, &o)
	return backToMidnight(b, x, plusMonths(o.E, d.Months, b.zone), restored), true, nil
}

func plusMonths(when plan.Expr, months int, zone *calendar.Zone) plan.Expr {
	c, constant := plan.AsConst(when)
	switch {
	case !constant:
		return &plan.AddCalendar{X: when, Months: months, T: when.Type()}
	case c.T.Kind == schema.KindDate:
		return plan.IntConst(schema.KindDate, calendar.AddMonthsToDay(c.Value.I, months))
	}
	return plan.IntConst(schema.KindTimestamp, zone.AddMonths(c.Value.I, months))
}

// fold computes arithmetic on constants.
func (b *binder) fold(x *plan.Arith) plan.Expr {
	x.MayRound = x.T.IsFraction() && (x.X.Type().IsFraction() || x.Y.Type().IsFraction()) && !roundsAddends(b)
	l, ok := plan.AsConst(x.X)
	r, ok2 := plan.AsConst(x.Y)
	if !ok || !ok2 || l.Value.Null() || r.Value.Null() {
		return x
	}
	if l.T.Numeric() && r.T.Numeric() {
		if c, ok := typing.FoldNumbers(x.Op, l, r); ok {
			return c
		}
		return x
	}
	if l.T.Kind == schema.KindDuration && x.Op == plan.Add {
		l, r = r, l
	}
	return b.foldTime(x, l, r)
}

// foldTime computes a date or instant ± a duration, and durations ± each other.
func (b *binder) foldTime(x *plan.Arith, l, r *plan.Const) plan.Expr {
	at := l.Value.I
	by := r.Value.I
	switch {
	case x.Op > plan.Sub || r.T.Kind != schema.KindDuration:
		return x
	case x.T.Kind == schema.KindDate:
		by /= calendar.Day
	case l.T.Kind == schema.KindDate:
		at = b.zone.Midnight(at)
	}
	if by == math.MinInt64 {
		return x
	}
	if x.Op == plan.Sub {
		by = -by
	}

	// On overflow the expression stays unfolded, and is left to run time.
	sum := at + by
	if (sum > at) != (by > 0) && by != 0 {
		return x
	}
	return plan.IntConst(x.T.Kind, sum)
}
