package bind

import (
	"cmp"
	"fmt"
	"math"
	"strings"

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
	if x.Op == ast.OpSub {
		err = cmp.Or(b.readBesideTime(&r, l), b.readBesideTime(&l, r))
	}
	if err != nil {
		return nil, err
	}
	b.unquote(&l, &r)
	b.daysInArith(x.Op, &l, &r)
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
	if e := b.clockArith(arithOp(x.Op), l, r, t); e != nil {
		return e, nil
	}
	if t.Kind == schema.KindTimestamp && !b.zone.Fixed() {
		if e, ok, err := b.plusCalendarDays(x, l, r); ok {
			return e, err
		}
	}
	out := b.fold(&plan.Arith{Op: arithOp(x.Op), X: l.E, Y: r.E, T: t})
	if !restored && !b.postgres() {
		b.noteType(out, b.typeOfDays(x, l, r, out))
		b.noteFloatDays(out, arithOp(x.Op), l, r)
	}
	return backToMidnight(b, out, restored), nil
}

// readBesideTime reads a quoted literal of a subtraction as a time, if the other side is one.
func (b *binder) readBesideTime(text *operand, other operand) (err error) {
	switch {
	case !typing.IsText(text.E) || !typing.IsTime(other.E):
	case b.isReading(other.E):
		text.E, err = b.clockOfText(*text)
	default:
		err = b.coerce(text, other.E.Type())
	}
	return err
}

// plusCalendarDays binds a time ± a duration that has an INTERVAL of days or weeks. ok is false for any other duration.
func (b *binder) plusCalendarDays(x *ast.Binary, when, duration operand) (e plan.Expr, ok bool, err error) {
	if !typing.IsTime(when.E) {
		when, duration = duration, when
	}
	if b.sqlType(duration.E) != intervalOfDays {
		return nil, false, nil
	}
	written := ast.Rewrite(duration.X, asIntervalText)
	if !isInterval(written, intervalLevels) {
		return nil, true, diag.New(diag.Invalid, duration.X.Span(), "this duration does not tell days of the calendar from 24 hours").
			WithHint("write n * INTERVAL '1 day' for days of the calendar, or 1d in the place of INTERVAL '1 day' for 24 hours")
	}
	length, err := b.writtenInterval(written)
	if err != nil {
		return nil, true, err
	}
	if x.Op == ast.OpSub {
		length = b.intervalTimes(length, intConst(-1))
	}
	return b.addInterval(b.instantOf(when.E), b.zone, length), true, nil
}

func isOfDays(l *ast.Literal) bool { return strings.ContainsAny(l.Text, "dw") }

// asIntervalText returns a duration literal as the cast of a text that isInterval. For anything else it returns nil.
func asIntervalText(x ast.Expr) ast.Expr {
	l, ok := x.(*ast.Literal)
	if !ok || l.Kind != ast.LitDuration {
		return nil
	}
	text := l.Text
	if d, err := calendar.ParseDuration(text); err == nil && d.Months == 0 && (!l.Interval || !isOfDays(l)) {
		text = fmt.Sprintf("%ds %dms", d.MS/calendar.Second, d.MS%calendar.Second)
	}
	return &ast.TryCast{Strict: true, X: textSyntax(text, l.At), Type: ast.TypeName{Name: ast.TypeInterval, At: l.At}, At: l.At}
}

// monthArith binds a date ± months. ok is false if the expression is something else.
func (b *binder) monthArith(x *ast.Binary) (e plan.Expr, ok bool, err error) {
	when := x.X
	length := x.Y
	d, ok := typing.Months(length)
	if !ok && x.Op == ast.OpAdd {
		when, length = length, when
		d, ok = typing.Months(length)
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
	byInterval := ast.Bare(length).(*ast.Literal).Interval
	months := interval{intConst(int64(d.Months)), intConst(0), intConst(0)}
	switch {
	case b.isReading(o.E):
		return b.asClock(b.addInterval(b.held(o.E), calendar.UTC, months)), true, nil
	case byInterval && o.E.Type().Kind == schema.KindTimestamp && !b.zone.Fixed(): // it takes the second of two equal hours
		return b.addInterval(o.E, b.zone, months), true, nil
	}
	e = plusMonths(o.E, d.Months, b.zone)
	if e.Type().Kind == schema.KindDate && !restored && !b.postgres() {
		b.noteType(e, b.movedDayType(o.E, byInterval))
	}
	return backToMidnight(b, e, restored), true, nil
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
