package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// In SQL, one DATE minus another is a number of days. Muster's dialect also compares it with durations, as in today() - born > 30d. So
// its plans have a DURATION, which becomes the number where one is needed or shown. A stored text has that conversion written out, and
// without it is a duration.

// These SQL types exist only in Muster's dialect, and only while a statement is bound.
const (
	// daysApart is a DURATION that stands for a whole number of days, and partsOfDays one that may have a fraction.
	daysApart   plan.SQLType = "days"
	partsOfDays plan.SQLType = "parts of days"
	// intervalOfDays is a DURATION that comes from an INTERVAL of days, and intervalOfHours one that comes from any other.
	intervalOfDays  plan.SQLType = "interval of days"
	intervalOfHours plan.SQLType = "interval of hours"
	// midnightDay is a DATE that is a timestamp without time zone in other databases, such as a DATE plus an INTERVAL.
	midnightDay plan.SQLType = "midnight"
	// truncatedDay is a DATE of date_trunc, which is an instant in PostgreSQL.
	truncatedDay plan.SQLType = "truncated"
)

// contagiousTypes are those that a choice among values has if one of the values does. The first counts.
var contagiousTypes = []plan.SQLType{intervalOfDays, intervalOfHours, truncatedDay, midnightDay}

// isOwnType reports whether an SQL type is one of those above, or castNumeric.
func isOwnType(t plan.SQLType) bool {
	return t == daysApart || t == partsOfDays || t == castNumeric || slices.Contains(contagiousTypes, t)
}

// isInterval reports whether a DURATION comes from an INTERVAL.
func (b *binder) isInterval(e plan.Expr) bool {
	return b.sqlType(e) == intervalOfDays || b.sqlType(e) == intervalOfHours
}

// markInterval gives the new node of a written INTERVAL its type.
func (b *binder) markInterval(duration plan.Expr, hasDays bool) {
	if b.postgres() {
		return
	}
	t := intervalOfHours
	if hasDays {
		t = intervalOfDays
	}
	b.noteType(duration, t)
}

// markTruncated gives the new node of a date_trunc its type, and returns it. A value that has no zone in other databases gets none.
func (b *binder) markTruncated(e, from plan.Expr) plan.Expr {
	switch {
	case e.Type().Kind != schema.KindDate:
	case b.sqlType(from) == midnightDay:
		b.noteType(e, midnightDay)
	default:
		b.noteType(e, truncatedDay)
	}
	return e
}

// movedDayType returns the SQL type of a DATE that results from moving another.
func (b *binder) movedDayType(day plan.Expr, byInterval bool) plan.SQLType {
	if own := b.sqlType(day); own == truncatedDay || !byInterval {
		return own
	}
	return midnightDay
}

// countsDays reports whether a DURATION stands for a number of days.
func (b *binder) countsDays(e plan.Expr) bool {
	return e.Type().Kind == schema.KindDuration && (b.sqlType(e) == daysApart || b.sqlType(e) == partsOfDays)
}

// typeOfDays returns the SQL type of the result e of arithmetic in Muster's dialect.
func (b *binder) typeOfDays(x *ast.Binary, l, r operand, e plan.Expr) plan.SQLType {
	isDate := func(o operand) bool { return o.E.Type().Kind == schema.KindDate && b.sqlType(o.E) == plainType }
	isNumber := func(o operand) bool { return b.countsDays(o.E) || o.E.Type().Numeric() }
	isWhole := func(o operand) bool { return b.sqlType(o.E) == daysApart || o.E.Type().Kind == schema.KindInt }
	switch kind := e.Type().Kind; {
	case kind == schema.KindDate && typing.IsTime(l.E):
		return b.movedDayType(l.E, b.isInterval(r.E))
	case kind == schema.KindDate:
		return b.movedDayType(r.E, b.isInterval(l.E))
	case kind != schema.KindDuration:
	case b.sqlType(l.E) == intervalOfDays || b.sqlType(r.E) == intervalOfDays:
		return intervalOfDays
	case b.isInterval(l.E) || b.isInterval(r.E):
		return intervalOfHours
	case !b.allowsImplicitCasts():
	case isDate(l) && isDate(r), isWhole(l) && isWhole(r) && x.Op != ast.OpDiv:
		return daysApart
	case isNumber(l) && isNumber(r):
		return partsOfDays
	}
	return plainType
}

// numberOfDays returns the number that a DURATION of the type t stands for.
func (b *binder) numberOfDays(duration plan.Expr, t plan.SQLType) plan.Expr {
	if asFloat := b.floatDays[duration]; asFloat != nil {
		return asFloat()
	}
	if t == daysApart {
		return callOf(plan.FnFloor, intType, b.unitsOf(duration, calendar.Day))
	}
	return b.unitsOf(duration, calendar.Day)
}

// toDayCount converts an operand that countsDays to its number, and leaves any other.
func (b *binder) toDayCount(o *operand) {
	if !b.countsDays(o.E) || !b.allowsImplicitCasts() {
		return
	}
	t, isFloat := b.sqlType(o.E), b.floatDays[o.E] != nil
	o.E = b.numberOfDays(o.E, t)
	switch {
	case isFloat: // the conversions are those of its operands
	case t == partsOfDays:
		b.rewrites.noteInDays(o.X)
	case b.rewrites != nil:
		b.rewrites.noteCast(o.X, func(x ast.Expr) ast.Expr { return callSyntax("floor", x.Span(), withDuration(x, ast.OpDiv, "1d")) })
	}
}

// isWrittenNow reports whether the current expression is a caller's, and not a stored text. A stored one is also valid without
// toDayCount in some places, and keeps that meaning.
func (b *binder) isWrittenNow() bool { return (b.isSQL || b.rewrites != nil) && len(b.refs.path) == 0 }

// daysBesideNumbers applies toDayCount to values of which one is a number.
func (b *binder) daysBesideNumbers(values []operand) {
	if slices.ContainsFunc(values, func(o operand) bool { return o.E.Type().Numeric() }) {
		for i := range values {
			b.toDayCount(&values[i])
		}
	}
}

// daysInArith applies toDayCount where an operator takes a number: beside one, and as the whole days by which a DATE moves.
func (b *binder) daysInArith(op ast.Op, l, r *operand) {
	movesDate := (l.E.Type().Kind == schema.KindDate || op == ast.OpAdd && r.E.Type().Kind == schema.KindDate) && b.isWrittenNow()
	movesDate = movesDate && b.sqlType(l.E) != partsOfDays && b.sqlType(r.E) != partsOfDays
	if op <= ast.OpSub && (movesDate || l.E.Type().Numeric() || r.E.Type().Numeric()) {
		b.toDayCount(l)
		b.toDayCount(r)
	}
}

// noteFloatDays follows arithmetic whose result countsDays. If a FLOAT has a part in it, its number is computed anew from the numbers
// of its operands: that of the duration would be rounded to ms, and would count as exact in a cast.
func (b *binder) noteFloatDays(duration plan.Expr, op plan.ArithOp, l, r operand) {
	isFloat := func(o operand) bool { return o.E.Type().Kind == schema.KindFloat || b.floatDays[o.E] != nil }
	if !b.countsDays(duration) || !b.isWrittenNow() || !isFloat(l) && !isFloat(r) {
		return
	}
	if b.floatDays == nil {
		b.floatDays = map[plan.Expr]func() plan.Expr{}
	}
	b.floatDays[duration] = func() plan.Expr {
		b.toDayCount(&l)
		b.toDayCount(&r)
		t, _ := typing.Arith(op, l.E, r.E) // both are numbers
		return b.fold(&plan.Arith{Op: op, X: l.E, Y: r.E, T: t})
	}
}

// shownDays returns a column of an answer with its number of days, if it has one of the types above.
func shownDays(b *binder, item plan.Item) plan.Item {
	if !isOwnType(item.SQLType) {
		return item
	}
	if (item.SQLType == daysApart || item.SQLType == partsOfDays) && !b.stores && !b.sendsFields {
		item.X = b.numberOfDays(item.X, item.SQLType)
	}
	item.SQLType = plainType
	return item
}

// WithoutOwnType returns a value without the note that other databases have another type in its place.
func (r *Relation) WithoutOwnType(e plan.Expr) plan.Expr { return r.b.withoutOwnType(e) }

func (b *binder) withoutOwnType(e plan.Expr) plan.Expr {
	if !isOwnType(b.sqlType(e)) {
		return e
	}
	e = b.typed(e, plainType)
	b.sqlTypes[e] = plainType // or its operands would give it the type again
	return e
}

// refusesAmbiguity reports whether a caller's SQL is being bound, which other databases might read otherwise than Muster's dialect.
func (b *binder) refusesAmbiguity() bool {
	return b.isSQL && b.dialect == ast.Muster && len(b.refs.path) == 0 && !b.comparesRows
}

// refuseMidnightDay fails for a midnightDay that is about to become a text.
func (b *binder) refuseMidnightDay(o operand) error {
	if !b.refusesAmbiguity() || b.sqlType(o.E) != midnightDay {
		return nil
	}
	what := phrase.Expr(ast.Bare(o.X))
	return diag.New(diag.Invalid, o.X.Span(), "%s is a DATE in Muster and a timestamp in other databases, which write its time too", what).
		WithHint("write CAST(%s AS DATE) for the day, or CAST(%[1]s AS TIMESTAMPTZ) for its midnight", what)
}
