package bind

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// interval is PostgreSQL's interval: calendar months, calendar days and fixed ms, each an INT expression. A DURATION keeps
// only their sum, so the parts are known only for interval literals and for the difference of two times.
type interval struct{ months, days, ms plan.Expr }

func isZero(e plan.Expr) bool {
	c, ok := plan.AsConst(e)
	return ok && c.Value.Kind == schema.KindInt && c.Value.I == 0
}

// readInterval reads the text of an interval literal.
func readInterval(text string, at ast.Span) (interval, error) {
	length, rounded, ok := calendar.ParseInterval(text)
	if !ok || rounded {
		return interval{}, diag.New(diag.Invalid, at, "%s is no interval of whole months and milliseconds", phrase.Text(text)).
			WithHint("write numbers with their units, as in INTERVAL '1 month 2 days 03:00'")
	}
	return interval{intConst(length.Months), intConst(length.Days), intConst(length.MS)}, nil
}

// isInterval reports whether x consists of interval literals with signs, sums and factors, nested at most levels deep.
func isInterval(x ast.Expr, levels int) bool {
	if levels == 0 {
		return false
	}
	switch x := madeInterval(ast.Bare(x)).(type) {
	case *ast.TryCast:
		_, written := ast.Bare(x.X).(*ast.Literal)
		return written && x.Type.Name == ast.TypeInterval || asMultiple(x) != nil
	case *ast.Unary:
		return x.Op == ast.OpNeg && isInterval(x.X, levels-1)
	case *ast.Binary:
		if x.Op == ast.OpMul {
			return isInterval(x.Y, levels-1) || isInterval(x.X, levels-1)
		}
		return (x.Op == ast.OpAdd || x.Op == ast.OpSub) && isInterval(x.Y, levels-1) && isInterval(x.X, levels-1)
	}
	return false
}

const intervalLevels = 8

// IsWrittenInterval reports whether an expression consists of make_interval or of casts to INTERVAL, and so is no mere duration.
func IsWrittenInterval(x ast.Expr) bool { return isInterval(x, intervalLevels) }

// asMultiple returns (n || ' days')::interval as n * INTERVAL '1 days', and nil for any other cast.
func asMultiple(x *ast.TryCast) *ast.Binary {
	joined := ast.CallOf(ast.Bare(x.X), "textcat", "concat")
	if joined == nil || x.Type.Name != ast.TypeInterval || len(joined.Args) != 2 {
		return nil
	}
	unit, ok := ast.Bare(joined.Args[1]).(*ast.Literal)
	if !ok || unit.Kind != ast.LitText || !calendar.IsIntervalUnit(strings.TrimSpace(unit.Text)) {
		return nil
	}
	one := &ast.TryCast{Strict: true, X: &ast.Literal{Kind: ast.LitText, Text: "1 " + unit.Text, At: unit.At}, Type: x.Type, At: unit.At}
	return &ast.Binary{Op: ast.OpMul, X: &ast.Paren{X: joined.Args[0], At: joined.Args[0].Span()}, Y: one, OpAt: joined.Fn.At}
}

// writtenInterval binds an expression that isInterval.
func (b *binder) writtenInterval(x ast.Expr) (interval, error) {
	x = madeInterval(ast.Bare(x))
	switch x := x.(type) {
	case *ast.TryCast:
		if multiple := asMultiple(x); multiple != nil {
			return b.multipleOfInterval(multiple)
		}
		return readInterval(ast.Bare(x.X).(*ast.Literal).Text, x.At)
	case *ast.Unary:
		length, err := b.writtenInterval(x.X)
		if err != nil {
			return length, err
		}
		return b.intervalTimes(length, intConst(-1)), nil
	}
	binary := ast.Bare(x).(*ast.Binary)
	if binary.Op == ast.OpMul {
		return b.multipleOfInterval(binary)
	}
	l, err := b.writtenInterval(binary.X)
	if err != nil {
		return l, err
	}
	r, err := b.writtenInterval(binary.Y)
	if err != nil {
		return r, err
	}
	op := arithOp(binary.Op)
	return interval{b.calculate(l.months, op, r.months), b.calculate(l.days, op, r.days), b.calculate(l.ms, op, r.ms)}, nil
}

func (b *binder) multipleOfInterval(x *ast.Binary) (interval, error) {
	written := x.Y
	number := x.X
	if !isInterval(written, intervalLevels) {
		written, number = number, written
	}
	length, err := b.writtenInterval(written)
	if err != nil {
		return length, err
	}
	factor, err := b.operand(number)
	if err != nil {
		return length, err
	}
	n := factor.E
	cast, ok := n.(*plan.Cast)
	if ok && cast.T.Kind == schema.KindFloat && cast.X.Type().Kind == schema.KindInt { // as date_part and floor give
		n = cast.X
	}
	const uses = 6 // at most
	if err := b.size.countCopies(x.OpAt, uses, n, length.days); err != nil {
		return length, err
	}
	switch kind := n.Type().Kind; {
	case kind == schema.KindInt:
		return b.intervalTimes(length, n), nil
	case !n.Type().Numeric() || !isZero(length.months):
		return length, notInDialect(x.Span(), "this multiple of an interval: %s", factor.Describe()).WithHint("cast the factor to integer")
	case kind == schema.KindFloat:
		n = asNumeric(n)
	}
	// A fraction of a day becomes ms.
	days := b.calculate(length.days, plan.Mul, n)
	ms := b.calculate(b.calculate(remainder(days, intConst(1)), plan.Mul, intConst(calendar.Day)), plan.Add, b.calculate(length.ms, plan.Mul, n))
	return interval{length.months, b.wholeQuotient(days, intConst(1)), &plan.Cast{X: ms, T: intType, Strict: true}}, nil
}

// intervalTimes multiplies an interval by an INT.
func (b *binder) intervalTimes(length interval, n plan.Expr) interval {
	times := func(part plan.Expr) plan.Expr {
		if isZero(part) {
			return part
		}
		return b.calculate(part, plan.Mul, n)
	}
	if isZero(length.months) && isZero(length.days) { // a null factor must give null even for a zero interval
		return interval{length.months, length.days, b.calculate(length.ms, plan.Mul, n)}
	}
	return interval{times(length.months), times(length.days), times(length.ms)}
}

// durationOf returns n units as a DURATION.
func (b *binder) durationOf(n plan.Expr, unitMS int64) plan.Expr {
	ms, ok := plan.AsConst(b.calculate(n, plan.Mul, intConst(unitMS)))
	if ok && !ms.Value.Null() {
		return plan.IntConst(schema.KindDuration, ms.Value.I)
	}
	return b.calculate(n, plan.Mul, plan.IntConst(schema.KindDuration, unitMS))
}

// unitsOf divides a DURATION by a unit, exactly.
func (b *binder) unitsOf(duration plan.Expr, unitMS int64) plan.Expr {
	return b.calculate(duration, plan.Div, plan.IntConst(schema.KindDuration, unitMS))
}

// millisecondsOf returns a DURATION as an INT.
func (b *binder) millisecondsOf(duration plan.Expr) plan.Expr {
	if c, ok := plan.AsConst(duration); ok && !c.Value.Null() {
		return intConst(c.Value.I)
	}
	return &plan.Cast{X: b.unitsOf(duration, 1), T: intType}
}

// intervalAsDuration binds a written interval where it is not added to a time.
func (b *binder) intervalAsDuration(text string, at ast.Span) (plan.Expr, error) {
	length, err := readInterval(text, at)
	if err != nil {
		return nil, err
	}
	if !isZero(length.months) {
		return nil, notInDialect(at, "an interval of months or years, except where it is added to a time").WithHint("write x + INTERVAL '1 month' < y")
	}
	out := b.calculate(b.durationOf(length.days, calendar.Day), plan.Add, b.durationOf(length.ms, 1))
	c, ok := plan.AsConst(out)
	if ok && c.Value.I/calendar.Day == length.days.(*plan.Const).Value.I {
		b.noteType(out, wholeDays)
	}
	if b.isWrittenNow() { // a stored text may add it to a time as 24 hours
		b.markInterval(out, !isZero(length.days))
	}
	return out, nil
}

// plusInterval binds a time ± an interval literal. ok is false unless exactly one side is such a literal.
func (b *binder) plusInterval(x *ast.Binary) (e plan.Expr, ok bool, err error) {
	when := x.X
	written := x.Y
	if x.Op == ast.OpAdd && isInterval(when, intervalLevels) {
		when, written = written, when
	}
	if x.Op > ast.OpSub || !isInterval(written, intervalLevels) || isInterval(when, intervalLevels) {
		return nil, false, nil
	}
	o, err := b.operand(when)
	if err != nil {
		return nil, true, err
	}
	if !typing.IsTime(o.E) {
		other, err := b.operand(written)
		if err == nil && o.E.Type().Kind != schema.KindDuration {
			err = typing.NoArith(x, o, other)
		}
		if err != nil {
			return nil, true, err
		}
		return b.calculate(o.E, arithOp(x.Op), other.E), true, nil
	}
	length, err := b.writtenInterval(written)
	if err != nil {
		return nil, true, err
	}
	e, err = b.byInterval(x, o, length)
	return e, true, err
}
