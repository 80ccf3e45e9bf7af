package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds PostgreSQL's date and time operations. reading.go explains how a timestamp without time zone is held.

var (
	dateType      = plan.Of(schema.KindDate)
	timestampType = plan.Of(schema.KindTimestamp)
)

// knownTime returns the value of a time that is a constant.
func knownTime(e plan.Expr) (int64, bool) {
	c, ok := plan.AsConst(e)
	if !ok || c.Value.Null() {
		return 0, false
	}
	return c.Value.I, true
}

// instantOf returns a TIMESTAMP as it is, and a DATE as its midnight.
func (b *binder) instantOf(e plan.Expr) plan.Expr {
	if e.Type().Kind == schema.KindTimestamp {
		return e
	}
	if day, ok := knownTime(e); ok {
		return plan.IntConst(schema.KindTimestamp, b.zone.Midnight(day))
	}
	return &plan.Cast{X: e, T: timestampType}
}

// rezoned returns the instant whose local time in the zone to equals that of t in from. It folds constants and fixed
// offsets.
func (b *binder) rezoned(t plan.Expr, from, to *calendar.Zone) plan.Expr {
	if ms, ok := knownTime(t); ok {
		out, _ := to.LaterInstant(from.Local(ms))
		return plan.IntConst(schema.KindTimestamp, out)
	}
	if from.Fixed() && to.Fixed() {
		return b.later(t, intConst(from.Offset(0)-to.Offset(0)), 1)
	}
	return plan.NamedRezone.Call(timestampType, t, plan.TextConst(from.Name()), plan.TextConst(to.Name()), boolConst(false))
}

func boolConst(truth bool) *plan.Const {
	if truth {
		return plan.IntConst(schema.KindBool, 1)
	}
	return plan.IntConst(schema.KindBool, 0)
}

// later returns t plus n units of fixed length.
func (b *binder) later(t, n plan.Expr, unitMS int64) plan.Expr {
	if isZero(n) {
		return t
	}
	return b.calculate(t, plan.Add, b.durationOf(n, unitMS))
}

// isDayOrLonger reports whether the periods of a unit of date_trunc begin at a midnight.
func isDayOrLonger(unit string) bool {
	return slices.Contains([]string{"day", "week", "month", "quarter", "year"}, strings.ToLower(unit))
}

// addInterval adds an interval to an instant, using the calendar of a zone.
func (b *binder) addInterval(t plan.Expr, zone *calendar.Zone, length interval) plan.Expr {
	ms, known := knownTime(t)
	months, monthsKnown := knownTime(length.months)
	days, daysKnown := knownTime(length.days)
	out, inRange := zone.Step(ms, months, days)
	switch {
	case known && monthsKnown && daysKnown && inRange:
		t = plan.IntConst(schema.KindTimestamp, out)
	case isZero(length.months) && (zone.Fixed() || isZero(length.days)):
		t = b.later(t, length.days, calendar.Day)
	default:
		t = plan.NamedStep.Call(timestampType, t, plan.TextConst(zone.Name()), length.months, length.days)
	}
	return b.later(t, length.ms, 1)
}

// byInterval binds x, which is the time when plus or minus the interval length.
func (b *binder) byInterval(x *ast.Binary, when operand, length interval) (plan.Expr, error) {
	if x.Op == ast.OpSub {
		length = b.intervalTimes(length, intConst(-1))
	}
	if b.isLocal(when.E) {
		return b.asClock(b.addInterval(b.wallClock(when.E), calendar.UTC, length)), nil
	}
	return b.addInterval(when.E, b.zone, length), nil
}

// timeArith binds + and − beside a time, unless the other side is a written interval.
func (b *binder) timeArith(x *ast.Binary, l, r operand) (plan.Expr, error) {
	if x.Op == ast.OpAdd && !typing.IsTime(l.E) {
		l, r = r, l
	}
	if x.Op == ast.OpSub && r.E.Type().Kind != schema.KindDuration {
		sides := []operand{l, r}
		b.alignReadings(sides)
		l, r = sides[0], sides[1]
	}
	if x.Op == ast.OpSub && typing.IsText(l.E) {
		if err := b.coerce(&l, r.E.Type()); err != nil {
			return nil, err
		}
	} else if x.Op == ast.OpSub && typing.IsText(r.E) {
		if err := b.coerce(&r, l.E.Type()); err != nil {
			return nil, err
		}
	}
	left, right := l.E.Type().Kind, r.E.Type().Kind
	switch {
	case !typing.IsTime(l.E):
	case left == schema.KindDate && b.isInteger(r.E):
		return b.fold(&plan.Arith{Op: arithOp(x.Op), X: l.E, Y: b.durationOf(r.E, calendar.Day), T: dateType}), nil
	case left == schema.KindTimestamp && typing.IsText(r.E):
		length, err := readInterval(r.E.(*plan.Const).Value.S, r.X.Span())
		if err != nil {
			return nil, err
		}
		return b.byInterval(x, l, length)
	case right == schema.KindDuration:
		return b.plusDuration(x, l, r)
	case x.Op == ast.OpSub && typing.IsTime(r.E):
		return b.timeDifference(l.E, r.E), nil
	}
	return nil, typing.NoArith(x, l, r)
}

// timeDifference returns x - y: a number of days for DATEs, and otherwise an interval.
func (b *binder) timeDifference(x, y plan.Expr) plan.Expr {
	if x.Type().Kind == schema.KindDate && y.Type().Kind == schema.KindDate {
		return b.typed(&plan.Cast{X: b.unitsOf(b.calculate(x, plan.Sub, y), calendar.Day), T: intType}, plan.SQLInt4)
	}
	if (b.isLocal(x) || b.sqlType(x) == anyType) && (b.isLocal(y) || b.sqlType(y) == anyType) {
		x, y = b.wallClock(x), b.wallClock(y)
	}
	return b.typed(b.calculate(x, plan.Sub, y), wholeDays)
}

// plusDuration binds a time ± a DURATION. A DURATION does not distinguish a day from 24 hours.
func (b *binder) plusDuration(x *ast.Binary, when, duration operand) (plan.Expr, error) {
	ms := b.millisecondsOf(duration.E)
	length := interval{intConst(0), intConst(0), ms}
	switch {
	case hasDurationLiteral(duration.X) && !b.isReading(when.E): // 30d is Muster's syntax, and keeps its meaning
		return b.calculate(when.E, arithOp(x.Op), duration.E), nil
	case b.isLocal(when.E) || b.zone.Fixed(): // every day has 24 hours
	case b.sqlType(duration.E) == wholeDays:
		length.days = b.wholeQuotient(ms, intConst(calendar.Day))
		length.ms = b.calculate(ms, plan.Sub, b.calculate(length.days, plan.Mul, intConst(calendar.Day)))
		if err := b.size.countCopies(x.OpAt, 4, ms); err != nil {
			return nil, err
		}
	default:
		return nil, notInDialect(x.Span(), "a time plus this interval, of which it is not known how many of its hours are days").
			WithHint("write n * INTERVAL '1 day', or extract(epoch FROM x) * INTERVAL '1 second'")
	}
	return b.byInterval(x, when, length)
}

func hasDurationLiteral(x ast.Expr) (found bool) {
	ast.Walk(x, func(x ast.Expr) bool {
		l, ok := x.(*ast.Literal)
		found = found || ok && l.Kind == ast.LitDuration
		return !found
	})
	return found
}

// readInstant parses a TIMESTAMP. For an ambiguous local time, PostgreSQL takes the later instant.
func (b *binder) readInstant(text string) (ms int64, err error) {
	if b.postgres() {
		return b.zone.ParseLaterInstant(text)
	}
	ms, _, err = b.zone.ParseInstant(text)
	return ms, err
}

// timeArgument checks that an argument is a time.
func timeArgument(x *ast.Call, o operand) error {
	if typing.IsTime(o.E) {
		return nil
	}
	return diag.New(diag.Type, o.X.Span(), "%s takes a date or a timestamp here; %s", x.Fn.Name, o.Describe())
}

// fixedText returns an argument that must be a constant text.
func fixedText(x *ast.Call, o operand) (string, error) {
	if !typing.IsText(o.E) {
		return "", diag.New(diag.Type, o.X.Span(), "%s takes a fixed text here", x.Fn.Name)
	}
	return o.E.(*plan.Const).Value.S, nil
}

// zoneArgument returns the zone that a constant text names.
func zoneArgument(x *ast.Call, o operand) (*calendar.Zone, error) {
	name, err := fixedText(x, o)
	if err != nil {
		return nil, err
	}
	if strings.EqualFold(name, "UTC") || strings.EqualFold(name, "GMT") {
		return calendar.UTC, nil
	}
	zone := calendar.Find(name)
	if zone == nil || !strings.Contains(name, "/") { // PostgreSQL reads +02 as west of Greenwich, and CET as having no summer time
		return nil, notInDialect(o.X.Span(), "the time zone %s", phrase.Text(name)).WithHint("write UTC, or a name such as Europe/Berlin")
	}
	return zone, nil
}

func (b *binder) postgresDateTrunc(x *ast.Call, args []operand) (plan.Expr, error) {
	if len(args) == 3 {
		return b.truncatedInZone(x, args)
	}
	if typing.IsTime(args[1].E) {
		args[1].E = b.instantOf(args[1].E)
	}
	return b.musterCall(x, args)
}

// truncatedInZone binds date_trunc(unit, x, zone) for days and longer units, whose beginning is a midnight of that zone.
func (b *binder) truncatedInZone(x *ast.Call, args []operand) (plan.Expr, error) {
	zone, err := zoneArgument(x, args[2])
	if err == nil {
		err = timeArgument(x, args[1])
	}
	if err != nil {
		return nil, err
	}
	unit, err := fixedText(x, args[0])
	if err != nil {
		return nil, err
	}
	if !isDayOrLonger(unit) {
		return nil, notInDialect(x.At, "date_trunc to this unit in a zone of its own").WithHint("the units are day, week, month, quarter and year")
	}
	day := b.dayOfClock(b.rezoned(b.instantOf(args[1].E), zone, calendar.UTC))
	first := callOf(plan.FnDateTrunc, dateType, plan.TextConst(strings.ToLower(unit)), day)
	return b.instantOfClock(b.wallClock(first), zone), nil
}

// isoDay is the one form of a text that to_date takes.
var isoDay = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)

// postgresToDate binds to_date of a constant in the format YYYY-MM-DD, as tools write days.
func (b *binder) postgresToDate(x *ast.Call, args []operand) (plan.Expr, error) {
	text, textErr := fixedText(x, args[0])
	format, formatErr := fixedText(x, args[1])
	if textErr != nil || formatErr != nil || !strings.EqualFold(format, "YYYY-MM-DD") || !isoDay.MatchString(text) {
		return b.parsedDay(x, args[0], format)
	}
	return b.constantTime(args[0], text, schema.KindDate)
}

func (b *binder) postgresToChar(x *ast.Call, args []operand) (plan.Expr, error) {
	format, err := fixedText(x, args[1])
	if err == nil && args[0].E.Type().Numeric() {
		return numberAsText(x, args, format)
	}
	if err == nil {
		err = timeArgument(x, args[0])
	}
	if err != nil {
		return nil, err
	}
	fields, err := calendar.ParseFormat(format)
	if err != nil {
		return nil, diag.New(diag.Invalid, args[1].X.Span(), "%v", err).
			WithHint("the fields are YYYY, YY, IYYY, Q, MM, Month, Mon, IW, WW, W, DDD, DD, D, ID, Day, Dy, HH24, HH12, AM, MI, SS, MS and US; other letters stand in double quotes")
	}
	t := args[0].E
	if fields.OfDay() && !b.isLocal(t) { // date_trunc lets GROUP BY format each day only once
		t = &plan.Cast{X: callOf(plan.FnDateTrunc, timestampType, plan.TextConst("day"), t), T: dateType}
	}
	return plan.NamedToChar.Call(textType, b.wallClock(t), args[1].E), nil
}

// postgresExtract binds extract, which gives a numeric, and date_part, which gives a float8.
func (b *binder) postgresExtract(x *ast.Call) (plan.Expr, error) {
	name, err := b.operand(x.Args[0])
	if err != nil {
		return nil, err
	}
	field, err := fixedText(x, name)
	if err != nil {
		return nil, err
	}
	field = strings.TrimSuffix(strings.ToLower(field), "s")
	e, err := b.fieldOf(field, x)
	switch {
	case err != nil:
		return nil, err
	case e == nil:
		return nil, notInDialect(x.At, "the field %s of this value", phrase.Text(field)).
			WithHint("a time has year, isoyear, quarter, month, week, day, doy, dow, isodow, hour, minute, second and epoch; age(…) has year, month and day; " +
				"one time minus another has day, hour, minute and second; every other interval has epoch")
	case x.Fn.Name == "date_part" && b.postgres():
		return asFloat(e), nil
	case e.Type().Kind == schema.KindInt:
		return b.typed(e, plan.SQLNumeric), nil
	}
	return e, nil
}

// fieldUses is how often the plan of a field has its argument, at most.
const fieldUses = 3

// fieldOf returns a field of the second argument of a call, or nil if that has no such field.
func (b *binder) fieldOf(field string, x *ast.Call) (plan.Expr, error) {
	if age, ok := ast.Bare(x.Args[1]).(*ast.Call); ok && age.Fn.Name == "age" {
		return b.fieldOfAge(field, age)
	}
	o, err := b.operand(x.Args[1])
	if err != nil {
		return nil, err
	}
	var e plan.Expr
	if o.E.Type().Kind == schema.KindDuration {
		e = b.fieldOfInterval(field, o.E)
	} else {
		if err := timeArgument(x, o); err != nil {
			return nil, err
		}
		e = b.fieldOfTime(field, o.E)
	}
	return e, b.size.countCopies(x.At, fieldUses, o.E)
}

func (b *binder) fieldOfAge(field string, age *ast.Call) (plan.Expr, error) {
	if field != "year" && field != "month" && field != "day" || len(age.Args) == 0 || len(age.Args) > 2 {
		return nil, nil
	}
	args, err := b.operands(age.Args)
	if err != nil {
		return nil, err
	}
	clocks := []plan.Expr{b.wallClock(plan.IntConst(schema.KindDate, b.time().Today()))}
	for _, o := range args {
		if err := timeArgument(age, o); err != nil {
			return nil, err
		}
		clocks = append(clocks, b.wallClock(o.E))
	}
	clocks = clocks[len(clocks)-2:]
	return plan.NamedAge.Call(intType, clocks[0], clocks[1], plan.TextConst(field)), nil
}

func (b *binder) fieldOfInterval(field string, duration plan.Expr) plan.Expr {
	if field == "epoch" {
		return b.unitsOf(duration, calendar.Second)
	}
	if b.postgres() && b.sqlType(duration) != wholeDays { // Muster's days all have 24 hours
		return nil
	}
	ms := b.millisecondsOf(duration)
	switch field {
	case "day":
		return b.wholeQuotient(ms, intConst(calendar.Day))
	case "hour":
		return remainder(b.wholeQuotient(ms, intConst(calendar.Hour)), intConst(24))
	case "minute":
		return remainder(b.wholeQuotient(ms, intConst(calendar.Minute)), intConst(60))
	case "second":
		return b.calculate(remainder(ms, intConst(calendar.Minute)), plan.Div, intConst(calendar.Second))
	}
	return nil
}

func (b *binder) fieldOfTime(field string, t plan.Expr) plan.Expr {
	beginOf := func(unit string, t plan.Expr) plan.Expr {
		return callOf(plan.FnDateTrunc, t.Type(), plan.TextConst(unit), t)
	}
	since := func(unit string, t plan.Expr, unitMS int64) plan.Expr {
		return b.unitsOf(b.calculate(t, plan.Sub, beginOf(unit, t)), unitMS)
	}
	floor := func(e plan.Expr) plan.Expr { return callOf(plan.FnFloor, intType, e) }
	if b.isReading(t) && field != "epoch" {
		clock := b.wallClock(t)
		t = b.dayOfClock(clock)
		if field == "hour" || field == "minute" || field == "second" {
			return b.fieldOfInterval(field, b.typed(b.calculate(clock, plan.Sub, b.wallClock(t)), wholeDays))
		}
	}
	day := plan.Expr(&plan.Cast{X: t, T: dateType})
	// The Thursday of a week decides its year.
	thursday := b.calculate(beginOf("week", day), plan.Add, plan.IntConst(schema.KindDuration, 3*calendar.Day))
	switch field {
	case "year", "month", "day":
		return callOf(typing.Functions[field].Fn, intType, t)
	case "isoyear":
		return callOf(plan.FnYear, intType, thursday)
	case "quarter":
		return callOf(plan.FnCeil, intType, b.calculate(callOf(plan.FnMonth, intType, t), plan.Div, intConst(3)))
	case "week":
		return b.calculate(floor(since("year", thursday, 7*calendar.Day)), plan.Add, intConst(1))
	case "doy":
		return b.calculate(floor(since("year", day, calendar.Day)), plan.Add, intConst(1))
	case "isodow":
		return callOf(plan.FnWeekday, intType, t)
	case "dow":
		return remainder(callOf(plan.FnWeekday, intType, t), intConst(7))
	case "hour":
		return callOf(plan.FnHour, intType, b.instantOf(t))
	case "minute":
		return floor(since("hour", b.instantOf(t), calendar.Minute))
	case "second":
		return since("minute", b.instantOf(t), calendar.Second)
	case "epoch":
		if b.isLocal(t) {
			t = b.wallClock(t)
		}
		return b.unitsOf(b.calculate(t, plan.Sub, plan.IntConst(schema.KindTimestamp, 0)), calendar.Second)
	}
	return nil
}
