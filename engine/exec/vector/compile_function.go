package vector

import (
	"cmp"
	"math"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func isTime(k schema.Kind) bool { return k == schema.KindDate || k == schema.KindTimestamp }

// arith chooses by the kinds of the two sides, as engine/scalar does.
func (c *compiler) arith(x *plan.Arith) operation {
	switch k, l := x.X.Type().Kind, x.Y.Type().Kind; {
	case x.MayRound:
		return &binary{c.compile(x.X), c.compile(x.Y), func(b *batch, p, q *Vector) *Vector { return b.calculate(x.Op, p, q) }}
	case x.X.Type().Numeric() && x.Y.Type().Numeric():
		return &binary{c.compile(x.X), c.compile(x.Y), func(b *batch, p, q *Vector) *Vector { return b.arithmetic(x.Op, p, q) }}
	case isTime(k) && isTime(l) && x.Op == plan.Sub:
		return c.difference(x.X, x.Y)
	case isTime(k) && l == schema.KindDuration && x.Op <= plan.Sub:
		return c.shift(x.X, x.Op, x.Y, x.T.Kind)
	case k == schema.KindDuration && isTime(l) && x.Op == plan.Add:
		return c.shift(x.Y, x.Op, x.X, x.T.Kind)
	case k == schema.KindDuration && l == schema.KindDuration && x.Op != plan.Mul,
		k == schema.KindDuration && isExact(l) && x.Op >= plan.Mul, isExact(k) && l == schema.KindDuration && x.Op == plan.Mul:
		return c.durations(x)
	}
	return nil
}

func isExact(k schema.Kind) bool { return k == schema.KindInt || k == schema.KindDecimal }

// durations compiles arithmetic whose result is a DURATION, whole unless its type is a quotient, or the ratio of two.
func (c *compiler) durations(x *plan.Arith) operation {
	return &binary{c.compile(x.X), c.compile(x.Y), func(b *batch, p, q *Vector) *Vector {
		out := b.arithmetic(x.Op, p, q)
		if out == nil || out.Kind == schema.KindNull || x.T.Kind != schema.KindDuration {
			return out
		}
		out.Kind = schema.KindDuration
		if x.T.Quotient {
			return out
		}
		return b.Round(out, 0)
	}}
}

// difference compiles x − y of instants or days; two DATEs differ by whole days of 24 hours.
func (c *compiler) difference(x, y plan.Expr) operation {
	side, unit := c.instant, int64(1)
	if x.Type().Kind == schema.KindDate && y.Type().Kind == schema.KindDate {
		side, unit = c.compile, calendar.Day
	}
	return &binary{side(x), side(y), func(b *batch, p, q *Vector) *Vector {
		return b.asBoth(schema.KindDuration, b.times(b.sub(p, q), unit), p, q)
	}}
}

// shift compiles t ± a DURATION. A DATE stays one where the plan says so.
func (c *compiler) shift(t plan.Expr, op plan.ArithOp, duration plan.Expr, to schema.Kind) operation {
	side := c.instant
	if to == schema.KindDate {
		side = c.compile
	}
	return &binary{side(t), c.compile(duration), func(b *batch, p, q *Vector) *Vector {
		by := b.Round(q, 0)
		if to == schema.KindDate {
			by = b.wholeDays(by)
		}
		if op == plan.Sub {
			return b.asBoth(to, b.sub(p, by), p, q)
		}
		return b.asBoth(to, b.add(p, by), p, q)
	}}
}

// asBoth sets the kind of newly computed integers, and makes them null where x or y is.
func (b *batch) asBoth(kind schema.Kind, ints, x, y *Vector) *Vector {
	if ints != nil {
		ints.Kind, ints.Valid = kind, b.Both(b.n, x.Valid, y.Valid)
	}
	return ints
}

// instant compiles a TIMESTAMP, or a DATE as its first midnight.
func (c *compiler) instant(x plan.Expr) operation {
	if x.Type().Kind == schema.KindDate {
		return c.ofDay(x, schema.KindTimestamp, c.env.Zone.Midnight)
	}
	return c.compile(x)
}

// ofDay compiles a function of the day of a DATE or TIMESTAMP.
func (c *compiler) ofDay(x plan.Expr, kind schema.Kind, of func(day int64) int64) operation {
	return c.ofDays(x, kind, dayByDay(of))
}

// ofDays is ofDay of a function that takes many days at once.
func (c *compiler) ofDays(x plan.Expr, kind schema.Kind, of ofDays) operation {
	f, zone := &dayFunction{kind: kind, of: of}, c.env.Zone
	return &unary{c.compile(x), func(b *batch, t *Vector) *Vector { return f.apply(b, b.days(zone, t)) }}
}

func (c *compiler) addCalendar(x *plan.AddCalendar) operation {
	zone := c.env.Zone
	switch {
	case x.X.Type().Kind != schema.KindDate:
		return &unary{c.compile(x.X), func(b *batch, t *Vector) *Vector { return b.monthsLater(zone, t, x.Months) }}
	case x.T.Kind == schema.KindDate:
		return c.ofDay(x.X, schema.KindDate, func(day int64) int64 { return calendar.AddMonthsToDay(day, x.Months) })
	}
	return c.ofDay(x.X, schema.KindTimestamp, func(day int64) int64 { return zone.AddMonths(zone.Midnight(day), x.Months) })
}

func (c *compiler) cast(x *plan.Cast) operation {
	zone := c.env.Zone
	switch from, to := x.X.Type().Kind, x.T.Kind; {
	case from == schema.KindTimestamp && to == schema.KindDate:
		return &unary{c.compile(x.X), func(b *batch, t *Vector) *Vector { return b.days(zone, t) }}
	case isTime(from) && to == schema.KindTimestamp:
		return c.instant(x.X)
	case x.X.Type().Numeric() && to == schema.KindFloat:
		return &unary{c.compile(x.X), func(b *batch, v *Vector) *Vector { return b.asFloats(v) }}
	case (isExact(from) || from == schema.KindBool) && isExact(to) && x.T.Scale <= schema.MaxScale:
		return &unary{c.compile(x.X), func(b *batch, v *Vector) *Vector {
			if v.Kind == schema.KindBool {
				v = as(schema.KindInt, b.integers(v), v)
			}
			if !x.Must { // else what would be rounded is an error, at which conform gives up
				v = b.Round(v, int(x.T.Scale))
			}
			return b.conform(v, plan.Type{Type: x.T.Type})
		}}
	}
	return nil
}

// textLoops are the functions that make a text.
var textLoops = map[plan.Fn]textLoop{
	plan.FnLower: appendLower, plan.FnUpper: appendUpper, plan.FnDomain: appendDomain, plan.FnTrim: appendTrimmed,
	plan.FnSubstring: appendSubstring, plan.FnSplit: appendPart, plan.FnReplace: appendReplaced, plan.FnConcat: appendJoined,
	plan.FnSplitPart: appendRawPart,
}

func (c *compiler) call(x *plan.Call) operation {
	if loop := textLoops[x.Fn]; loop != nil {
		f := &textFunction{args: c.all(x.Args), lenient: x.Fn == plan.FnConcat, append: loop}
		if in, ok := f.args[0].(input); ok && x.Fn == plan.FnDomain {
			return &domains{tabulated{input: in, inner: f, typ: x.T}}
		}
		return cmp.Or(newSplitter(x.Fn, f), operation(f))
	}
	switch x.Fn {
	case plan.FnLength:
		if arg := x.Args[0]; IsInput(arg) && c.derived[arg] == nil && c.reads[arg] != noInput {
			return &unary{input(c.reads[arg]), lengths}
		}
		return &unary{c.compile(x.Args[0]), lengths}
	case plan.FnAbs:
		return &unary{c.compile(x.Args[0]), absolute}
	case plan.FnRound:
		return c.round(x)
	case plan.FnCoalesce:
		out := &choice{typ: x.T}
		for _, arg := range c.all(x.Args) {
			out.arms = append(out.arms, arm{then: arg})
		}
		return withDefault(out)
	case plan.FnLeast:
		return c.extreme(plan.Lt, x)
	case plan.FnGreatest:
		return c.extreme(plan.Gt, x)
	case plan.FnDistanceKM:
		return &distance{args: [4]operation(c.all(x.Args)), horizon: math.MaxFloat32}
	}
	if op := c.regexpCall(x); op != nil {
		return op
	}
	if op := c.mathCall(x); op != nil {
		return op
	}
	return c.calendarCall(x)
}

func (c *compiler) extreme(op plan.CmpOp, x *plan.Call) operation {
	args := c.all(x.Args)
	out := args[0]
	for _, next := range args[1:] {
		out = &binary{out, next, func(b *batch, p, q *Vector) *Vector { return b.extreme(op, x.T, p, q) }}
	}
	return out
}

func (c *compiler) round(x *plan.Call) operation {
	decimals := int64(0)
	if len(x.Args) > 1 {
		if c.reads[x.Args[1]] != noInput {
			return nil
		}
		v := c.value(x.Args[1])
		var ok bool
		decimals, ok = v.Num.Fits(0)
		if !ok || !v.IsNumber() || decimals < -schema.MaxScale || decimals > schema.MaxScale {
			return nil
		}
	}
	return &unary{c.compile(x.Args[0]), func(b *batch, v *Vector) *Vector {
		switch v.Kind {
		case schema.KindFloat:
			return b.roundFloats(v, int(decimals))
		case schema.KindDuration:
			return b.Round(v, 0)
		}
		return b.Round(v, int(decimals))
	}}
}

func (c *compiler) calendarCall(x *plan.Call) operation {
	zone := c.env.Zone
	switch x.Fn {
	case plan.FnHour:
		return &unary{c.compile(x.Args[0]), func(b *batch, t *Vector) *Vector { return b.hours(zone, t) }}
	case plan.FnWeekday, plan.FnDay, plan.FnMonth, plan.FnYear, plan.FnYearsSince:
		return c.ofDay(x.Args[0], schema.KindInt, scalar.OfDay(x.Fn, c.env))
	case plan.FnToTimestamp:
		if isExact(x.Args[0].Type().Kind) {
			return &unary{c.compile(x.Args[0]), (*batch).sinceEpoch}
		}
	case plan.FnDateTrunc:
		return c.dateTrunc(x)
	case plan.FnNamed:
		return c.namedCall(x)
	case plan.FnReturns:
		lo, isConst := plan.AsConst(x.Args[1])
		hi, isConst2 := plan.AsConst(x.Args[2])
		if isConst && isConst2 && !lo.Value.Null() && !hi.Value.Null() && x.Args[0].Type().Kind == schema.KindDate {
			return c.ofDays(x.Args[0], schema.KindBool, scalar.ReturnsBetween(lo.Value.I, hi.Value.I))
		}
	}
	return nil
}

func (c *compiler) dateTrunc(x *plan.Call) operation {
	name, ok := plan.AsConst(x.Args[0])
	if !ok {
		return nil
	}
	unit, ok := calendar.ParseUnit(strings.ToLower(name.Value.S))
	zone, t, from := c.env.Zone, x.Args[1], x.Args[1].Type().Kind
	switch {
	case !ok:
		return nil
	case from == schema.KindDate && x.T.Kind == schema.KindDate:
		return c.ofDay(t, schema.KindDate, func(day int64) int64 { return calendar.TruncDay(unit, day) })
	case from != schema.KindTimestamp:
		return nil
	case unit >= calendar.UnitDay:
		return c.ofDay(t, x.T.Kind, func(day int64) int64 {
			start := zone.Midnight(calendar.TruncDay(unit, day))
			if x.T.Kind == schema.KindDate {
				return zone.DayOf(start)
			}
			return start
		})
	case x.T.Kind != schema.KindTimestamp:
		return nil
	}
	length := [...]int64{calendar.UnitSecond: calendar.Second, calendar.UnitMinute: calendar.Minute, calendar.UnitHour: calendar.Hour}[unit]
	return &unary{c.compile(t), func(b *batch, v *Vector) *Vector { return b.truncated(zone, v, length) }}
}
