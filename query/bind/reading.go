package bind

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/period"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A reading is a timestamp without time zone, such as x AT TIME ZONE z. Plans hold it as a clock: the TIMESTAMP that reads the same in
// UTC, with the SQL type plan.SQLTimestamp. Where an instant is needed, a reading means the one at which the statement's zone shows it.
//
// Invariants:
//  1. binder.expr returns that instant, and remembers the clock behind it. So a place that only knows instants, such as a time window
//     or an assignment, is right without further code.
//  2. A place that passes a value on, such as a column, a term of GROUP BY or the argument of min, takes binder.held. Its result then
//     has the SQL type, and binder.expr treats it as a clock again.
//  3. A function that depends on a zone takes binder.wallClock, and computes in UTC.

// isReading reports whether an expression is a clock, or the instant that stands for one.
func (b *binder) isReading(e plan.Expr) bool {
	return e.Type().Kind == schema.KindTimestamp && (b.clocks[e] != nil || b.sqlType(e) == plan.SQLTimestamp)
}

// IsReading reports whether a value is a timestamp without time zone.
func (r *Relation) IsReading(e plan.Expr) bool { return r.b.isReading(e) }

// isLocal reports whether a time is a DATE or a reading.
func (b *binder) isLocal(e plan.Expr) bool {
	return e.Type().Kind == schema.KindDate || b.isReading(e)
}

// held returns a value in the form in which plans pass it on: a reading as its clock, and any other as it is.
func (b *binder) held(e plan.Expr) plan.Expr {
	if clock := b.clocks[e]; clock != nil {
		return clock
	}
	return e
}

// Held returns a bound value in the form in which a column holds it.
func (r *Relation) Held(e plan.Expr) plan.Expr { return r.b.held(e) }

// asClock gives a TIMESTAMP that is meant in UTC the type of a reading.
func (b *binder) asClock(e plan.Expr) plan.Expr { return b.typed(e, plan.SQLTimestamp) }

// instantOfClock returns the instant at which a zone shows a clock. That is the later of two, or one after the gap.
func (b *binder) instantOfClock(clock plan.Expr, zone *calendar.Zone) plan.Expr {
	return b.typed(b.rezoned(clock, calendar.UTC, zone), plainType)
}

// hideClock keeps invariant 1 for an expression that has just been bound.
func hideClock(b *binder, e plan.Expr) plan.Expr {
	if e == nil || e.Type().Kind != schema.KindTimestamp || b.sqlType(e) != plan.SQLTimestamp {
		return e
	}
	instant := b.instantOfClock(e, b.zone)
	if b.clocks == nil {
		b.clocks = map[plan.Expr]plan.Expr{}
	}
	b.clocks[instant] = e
	return instant
}

// wallClock returns the clock of a reading, that of a DATE's midnight, or what the statement's zone shows at an instant.
func (b *binder) wallClock(t plan.Expr) plan.Expr {
	if b.isReading(t) {
		return b.held(t)
	}
	if t.Type().Kind != schema.KindDate {
		return b.rezoned(t, b.zone, calendar.UTC)
	}
	if day, ok := knownTime(t); ok {
		return plan.IntConst(schema.KindTimestamp, day*calendar.Day)
	}
	return b.calculate(plan.IntConst(schema.KindTimestamp, 0), plan.Add, b.calculate(t, plan.Sub, plan.IntConst(schema.KindDate, 0)))
}

// wholeUnitsOf returns the whole units from 1970 to a clock, as a DURATION.
func (b *binder) wholeUnitsOf(clock plan.Expr, unitMS int64) plan.Expr {
	if ms, ok := knownTime(clock); ok {
		return plan.IntConst(schema.KindDuration, calendar.FloorDiv(ms, unitMS)*unitMS)
	}
	sinceEpoch := b.calculate(clock, plan.Sub, plan.IntConst(schema.KindTimestamp, 0))
	return b.durationOf(callOf(plan.FnFloor, intType, b.unitsOf(sinceEpoch, unitMS)), unitMS)
}

// dayOfClock returns the DATE of a clock.
func (b *binder) dayOfClock(clock plan.Expr) plan.Expr {
	return b.fold(&plan.Arith{Op: plan.Add, X: plan.IntConst(schema.KindDate, 0), Y: b.wholeUnitsOf(clock, calendar.Day), T: dateType})
}

// truncatedClock returns date_trunc of a clock.
func (b *binder) truncatedClock(unit string, clock plan.Expr) plan.Expr {
	u, _ := calendar.ParseUnit(unit)
	if ms, ok := knownTime(clock); ok {
		return plan.IntConst(schema.KindTimestamp, calendar.UTC.Trunc(u, ms))
	}
	if b.zone.Name() == calendar.UTC.Name() {
		return callOf(plan.FnDateTrunc, timestampType, plan.TextConst(unit), clock)
	}
	if u > calendar.UnitDay {
		return b.wallClock(callOf(plan.FnDateTrunc, dateType, plan.TextConst(unit), b.dayOfClock(clock)))
	}
	length := map[calendar.Unit]int64{
		calendar.UnitSecond: calendar.Second, calendar.UnitMinute: calendar.Minute, calendar.UnitHour: calendar.Hour, calendar.UnitDay: calendar.Day,
	}
	return b.calculate(plan.IntConst(schema.KindTimestamp, 0), plan.Add, b.wholeUnitsOf(clock, length[u]))
}

// textOfClock returns a clock as 2026-04-01 10:00:00.25, without the zeros at the end of its fraction.
func textOfClock(clock plan.Expr) plan.Expr {
	text := plan.NamedToChar.Call(textType, clock, plan.TextConst("YYYY-MM-DD HH24:MI:SS.MS"))
	return plan.NamedRtrim.Call(textType, plan.NamedRtrim.Call(textType, text, plan.TextConst("0")), plan.TextConst("."))
}

// fieldOfClock returns a clock as an answer in JSON has it: 2026-04-01T10:00:00, and its milliseconds if there are some.
func fieldOfClock(clock plan.Expr) plan.Expr {
	text := plan.NamedToChar.Call(textType, clock, plan.TextConst(`YYYY-MM-DD"T"HH24:MI:SS.MS`))
	return callOf(plan.FnReplace, textType, text, plan.TextConst(".000"), plan.TextConst(""))
}

// clockOfText reads a constant text as a reading, which ignores the zone in it.
func (b *binder) clockOfText(o operand) (plan.Expr, error) {
	text := o.E.(*plan.Const).Value.S
	day, ofDay, _, err := calendar.ParseWallClock(text)
	if err != nil {
		return nil, period.NoDate(o.X.Span(), text, err)
	}
	return b.asClock(plan.IntConst(schema.KindTimestamp, day*calendar.Day+ofDay)), nil
}

// alignReadings gives values one form if some are readings. Beside an instant, those become instants. Otherwise DATEs and constant
// texts become clocks too.
func (b *binder) alignReadings(values []operand) {
	if !slices.ContainsFunc(values, func(o operand) bool { return b.isReading(o.E) }) {
		return
	}
	hasInstant := slices.ContainsFunc(values, func(o operand) bool {
		return o.E.Type().Kind == schema.KindTimestamp && !b.isReading(o.E) && b.writtenClocks[o.E] == nil || b.sqlType(o.E) == truncatedDay || isFileText(b, o.E)
	})
	for i, o := range values {
		switch {
		case hasInstant && b.isReading(o.E):
			values[i].E = b.instantOfClock(b.held(o.E), b.zone)
		case hasInstant:
		case b.writtenClocks[o.E] != nil:
			values[i].E = b.writtenClocks[o.E]
		case b.isLocal(o.E):
			values[i].E = b.asClock(b.wallClock(o.E))
		case typing.IsText(o.E):
			// An invalid text is left alone, and reported when it is coerced.
			if clock, err := b.clockOfText(o); err == nil {
				values[i].E = clock
			}
		}
	}
}

// alignCompared is alignReadings for two sides. A DATE is compared with the instant of a constant reading if that gives the same, since
// the shards answer such a comparison from the column's bounds.
func (b *binder) alignCompared(sides []operand) {
	for i, o := range sides {
		if !b.isReading(o.E) || sides[1-i].E.Type().Kind != schema.KindDate {
			continue
		}
		clock, isKnown := knownTime(b.held(o.E))
		instant, exists := b.zone.LaterInstant(clock)
		if isKnown && exists && instant == b.zone.Instant(clock) {
			sides[i].E = plan.IntConst(schema.KindTimestamp, instant)
		}
	}
	b.alignReadings(sides)
}

// castOfReading binds the cast of a reading to a type that it has a value of. It returns nil for any other type.
func (b *binder) castOfReading(x *ast.TryCast, clock plan.Expr) plan.Expr {
	switch x.Type.Name {
	case "DATE":
		return b.dayOfClock(clock)
	case "TIMESTAMP":
		b.lastCast = castReading{clock, b.instantOfClock(clock, b.zone)}
		return b.lastCast.instant
	case "TEXT":
		return textOfClock(clock)
	}
	return nil
}

// castToTimestamp binds CAST(x AS TIMESTAMP) in Muster's dialect. A reading stays one. Anything else becomes an instant. If that was
// written as a clock, or is CAST(reading AS TIMESTAMPTZ), it means its clock beside a reading.
func (b *binder) castToTimestamp(x *ast.TryCast, o operand) (plan.Expr, error) {
	if b.isReading(o.E) {
		return o.E, nil
	}
	e, err := b.castOf(x, o)
	if err != nil {
		return nil, err
	}
	var clock plan.Expr
	if typing.IsText(o.E) && !calendar.NamesZone(o.E.(*plan.Const).Value.S) {
		clock, err = b.clockOfText(o)
	} else if inner, ok := x.X.(*ast.TryCast); ok && inner.SpellsInstant() && e == b.lastCast.instant {
		clock = b.lastCast.clock
	}
	if clock != nil {
		if b.writtenClocks == nil {
			b.writtenClocks = map[plan.Expr]plan.Expr{}
		}
		b.writtenClocks[e] = clock
	}
	return e, err
}

// castReading is a reading that has been cast to an instant.
type castReading struct{ clock, instant plan.Expr }

// castToReading binds a cast to timestamp without time zone.
func (b *binder) castToReading(x *ast.TryCast, o operand) (plan.Expr, error) {
	if typing.IsText(o.E) {
		text := o.E.(*plan.Const).Value.S
		if !b.postgres() && calendar.NamesZone(text) {
			return nil, diag.New(diag.Invalid, x.At, "%s has a zone, which a timestamp without time zone would drop", phrase.Text(text)).
				WithHint("write TIMESTAMPTZ %s for that instant, or leave the zone out", phrase.Text(text))
		}
		return b.clockOfText(o)
	}
	if typing.IsTime(o.E) {
		return b.asClock(b.wallClock(o.E)), nil
	}
	// The cast to an instant would move a time that the zone skips.
	if o.E.Type().Kind == schema.KindText {
		return b.asClock(plan.NamedClock.Call(timestampType, o.E)), nil
	}
	e, err := b.strictCast(castAs(x, "TIMESTAMP"), o)
	if err != nil {
		return nil, err
	}
	return b.asClock(b.wallClock(e)), nil
}

// atTimeZone binds x AT TIME ZONE zone, which makes a reading of an instant, and the other way around.
func (b *binder) atTimeZone(x *ast.Call, args []operand) (plan.Expr, error) {
	zone, err := zoneArgument(x, args[0])
	if err == nil {
		err = timeArgument(x, args[1])
	}
	if err != nil {
		return nil, err
	}
	if _, isKnown := knownTime(args[1].E); b.writtenClocks[args[1].E] != nil && !isKnown {
		return b.instantOfClock(b.writtenClocks[args[1].E], zone), nil
	}
	if b.isReading(args[1].E) || b.sqlType(args[1].E) == midnightDay {
		return b.instantOfClock(b.wallClock(args[1].E), zone), nil
	}
	return b.asClock(b.rezoned(b.instantOf(args[1].E), zone, calendar.UTC)), nil
}

// clockArith binds + and − in Muster's dialect where the clock decides: beside a reading, and between a DATE and an INTERVAL that has
// a time of day. t is the type of the result. It returns nil for other arithmetic.
func (b *binder) clockArith(op plan.ArithOp, l, r operand, t plan.Type) plan.Expr {
	if t.Kind == schema.KindDuration && (b.isReading(l.E) || b.isReading(r.E)) {
		sides := []operand{l, r}
		b.alignReadings(sides)
		return b.calculate(sides[0].E, op, sides[1].E)
	}
	when, length := l, r
	if !typing.IsTime(when.E) {
		when, length = r, l
	}
	own := b.sqlType(when.E)
	movesDate := own == midnightDay || when.E.Type().Kind == schema.KindDate && own != truncatedDay && b.isInterval(length.E)
	if t.Kind != schema.KindTimestamp || !b.isReading(when.E) && !movesDate {
		return nil
	}
	return b.asClock(b.calculate(b.wallClock(when.E), op, length.E))
}
