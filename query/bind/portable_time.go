package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the rewrites of Portable that depend on a time zone.

// noteInstant notes a text that Muster's dialect reads as another instant: in the base's zone, and in the first of two equal hours.
func noteInstant(b *binder, x ast.Expr, text string, ms int64) {
	if b.rewrites == nil || !isWrittenOut(x) {
		return
	}
	if stored, _, err := b.baseZone.ParseInstant(text); err != nil || stored != ms {
		notePortable(b, x, func(x ast.Expr) ast.Expr { return literalOf(schema.Value{Kind: schema.KindTimestamp, I: ms}, x.Span()) })
	}
}

// noteInterval notes the sum x of a time and an interval, unless Muster's durations give the same on every day.
func noteInterval(b *binder, x *ast.Binary, when operand, length interval) {
	if b.rewrites == nil || !b.postgres() {
		return
	}
	timeIsFirst := when.X == x.X
	_, written := timeAndLength(x, timeIsFirst)
	isLocal := b.isLocal(when.E)
	hasMonths := !isZero(length.months)
	needsCalendar := hasMonths || !isZero(length.days) && !b.zone.Fixed()
	needsZone := needsCalendar && !isLocal && b.zone.Name() != b.baseZone.Name()
	movesDay := when.E.Type().Kind == schema.KindDate && isZero(length.ms) && isWrittenOut(written)
	followsWallClock := needsZone || !b.zone.Fixed() && !movesDay && (isLocal || needsCalendar)
	_, isText := ast.Bare(written).(*ast.Literal)
	isDuration := !isText && (!hasMonths || isWrittenOut(written))
	if isDuration && !followsWallClock {
		return
	}
	b.rewrites.followsWallClock = true
	// The parts of an interval are added one after the other, which a single trip through another zone does not do.
	hasSeveralParts := !isZero(length.ms) || hasMonths && !isZero(length.days)
	fixed := madeOfParts(length, x.Span())
	isFixed := fixed != nil && isWrittenOut(written)
	if !b.rewrites.inTree[x] || needsZone && hasSeveralParts || !isFixed && !isInterval(written, intervalLevels) {
		b.rewrites.hasUnconvertedTime = true
		return
	}
	zone := textSyntax(b.zone.Name(), x.Span())
	notePortable(b, x, func(x *ast.Binary) ast.Expr {
		sum := *x
		sum.X, sum.Y = timeAndLength(x, timeIsFirst)
		if isFixed {
			sum.Y = fixed
		} else {
			sum.Y = withMadeIntervals(sum.Y)
		}
		if !needsZone {
			return &sum
		}
		sum.X = callSyntax("timezone", x.Span(), zone, sum.X)
		return callSyntax("timezone", x.Span(), zone, &sum)
	})
}

func timeAndLength(sum *ast.Binary, timeIsFirst bool) (when, length ast.Expr) {
	if timeIsFirst {
		return sum.X, sum.Y
	}
	return sum.Y, sum.X
}

// withMadeIntervals replaces the literals of an expression that isInterval by calls of make_interval.
func withMadeIntervals(x ast.Expr) ast.Expr {
	return ast.Rewrite(x, func(x ast.Expr) ast.Expr {
		if !isInterval(x, intervalLevels) { // a factor
			return x
		}
		cast, ok := x.(*ast.TryCast)
		if !ok {
			return nil
		}
		text, ok := ast.Bare(cast.X).(*ast.Literal)
		if !ok {
			return x
		}
		length, err := readInterval(text.Text, cast.At)
		if err != nil {
			return x
		}
		return madeOfParts(length, cast.At)
	})
}

// madeOfParts returns a constant interval as a call of make_interval, and nil for any other.
func madeOfParts(length interval, at ast.Span) ast.Expr {
	months, monthsKnown := knownTime(length.months)
	days, daysKnown := knownTime(length.days)
	ms, msKnown := knownTime(length.ms)
	if !monthsKnown || !daysKnown || !msKnown {
		return nil
	}
	seconds := literalOf(schema.Value{Kind: schema.KindDecimal, Scale: 3, I: ms % calendar.Hour}, at)
	if ms%calendar.Second == 0 {
		seconds = intSyntax(ms%calendar.Hour/calendar.Second, at)
	}
	zero := intSyntax(0, at)
	return callSyntax(ast.MakeInterval, at, zero, intSyntax(months, at), zero, intSyntax(days, at), intSyntax(ms/calendar.Hour, at), zero, seconds)
}

// noteLocalTime notes the cast of a time to a timestamp without time zone, which Muster's dialect reads as one to an instant.
func noteLocalTime(b *binder, x *ast.TryCast, of plan.Expr) {
	if typing.IsTime(of) && b.sqlType(of) != plan.SQLTimestamp {
		zone := textSyntax(b.zone.Name(), x.At)
		notePortable(b, x, func(x *ast.TryCast) ast.Expr { return callSyntax("timezone", x.At, zone, x.X) })
	}
}
