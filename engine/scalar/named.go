package scalar

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// UndefinedError fails a statement at a value for which PostgreSQL has an error and Muster's own dialect a null. It has no value in it,
// since who may count rows may not see them.
type UndefinedError struct{ Reason string }

// Error returns the reason.
func (e *UndefinedError) Error() string { return e.Reason }

// Unwrap makes it what all evaluators know as the failure of one row.
func (e *UndefinedError) Unwrap() error { return exact.ErrOverflow }

var errYears = &UndefinedError{"a time is outside the years 1 to 9999"}

// named compiles a call of plan.FnNamed.
func (c *compiler) named(x *plan.Call) (eval, error) {
	name, args := x.Named()
	if name == plan.NamedTry && len(args) == 1 {
		return c.try(args[0])
	}
	if node, zone, today := x.Zoned(); node != nil {
		return c.inZone(node, zone, today)
	}
	f, err := c.namedFunction(name, &plan.Call{Args: args})
	if err != nil {
		return nil, err
	}
	values, err := c.values(args)
	return strict(f, values), err
}

// inZone compiles plan.NamedInZone. Its operands have their own zones, if they need any.
func (c *compiler) inZone(node plan.Expr, name string, today int64) (eval, error) {
	zone, err := calendar.OfBase(name)
	if err != nil {
		return nil, err
	}
	inner := *c // compiled functions keep their compiler, and read its zone later
	inner.env.Zone = zone
	if call, ok := node.(*plan.Call); ok && call.Fn == plan.FnYearsSince {
		inner.env.Clock = zone.Midnight(today)
	}
	value, err := inner.value(node)
	c.nodes = inner.nodes
	return value, err
}

// try compiles plan.NamedTry.
func (c *compiler) try(x plan.Expr) (eval, error) {
	value, err := c.value(x)
	isInt := x.Type() == plan.Of(schema.KindInt)
	return func(r Row) (Value, error) {
		v, err := value(r)
		if errors.Is(err, exact.ErrOverflow) || err == nil && isInt && !v.Null() && !fitsInt(v.Num) {
			return Value{}, nil
		}
		return v, err
	}, err
}

func fitsInt(n exact.Number) bool {
	whole, err := n.Unscaled128(0)
	_, fits := whole.Int64()
	return err == nil && fits
}

// namedFunction prepares a function. Of x it reads the arguments that are constants.
func (c *compiler) namedFunction(name plan.Named, x *plan.Call) (function, error) {
	zone := c.env.Zone
	switch name {
	case plan.NamedISOText:
		return func(a []Value) (Value, error) { return Text(string(zone.AppendISO(nil, a[0].I))), nil }, nil
	case plan.NamedInstantText:
		return func(a []Value) (Value, error) { return Text(string(zone.AppendSQL(nil, a[0].I, a[1].I != 0))), nil }, nil
	case plan.NamedInstant:
		return instantOfText(zone), nil
	case plan.NamedToChar:
		format, err := calendar.ParseFormat(constText(x, 1))
		return func(a []Value) (Value, error) { return Text(string(format.Append(nil, a[0].I))), nil }, err
	case plan.NamedRezone:
		return rezone(constText(x, 1), constText(x, 2))
	case plan.NamedStep:
		return step(constText(x, 1))
	case plan.NamedNumberText:
		return numberText(constText(x, 1))
	case plan.NamedRegexpSubstring:
		return extractMatch(substringExtractor(x))
	case plan.NamedRegexpExtract:
		return extractMatch(groupExtractor(x))
	case plan.NamedRegexpReplaceFirst:
		return replaceMatches(firstReplacer(x))
	case plan.NamedRegexpReplace:
		return replaceMatches(postgresReplacer(x))
	}
	if f, ok := namedFunctions[name]; ok {
		return f, nil
	}
	return nil, fmt.Errorf("this node does not know the function %.64q; are all nodes of one version?", name)
}

func constTruth(x *plan.Call, i int) bool {
	if i >= len(x.Args) {
		return false
	}
	k, ok := plan.AsConst(x.Args[i])
	return ok && k.Value.I != 0
}

// namedFunctions need nothing but their arguments.
var namedFunctions = map[plan.Named]function{
	plan.NamedFail:        func(a []Value) (Value, error) { return Value{}, &UndefinedError{a[0].S} },
	plan.NamedFloatText:   func(a []Value) (Value, error) { return Text(string(AppendSQLFloat(nil, a[0].Num.Float64()))), nil },
	plan.NamedFraction:    func(a []Value) (Value, error) { return Text(string(a[0].Num.AppendFraction(nil))), nil },
	plan.NamedApproximate: func(a []Value) (Value, error) { return orNull(exact.Approximate(a[0].Num)) },
	plan.NamedSortKeyHigh: func(a []Value) (Value, error) { return Number(exact.FromFloat(a[0].Num.SortFloat())), nil },
	plan.NamedSortKeyLow:  func(a []Value) (Value, error) { return Number(exact.FromFloat(a[0].Num.SortKey().Low)), nil },
	plan.NamedSortTail:    func(a []Value) (Value, error) { return Text(string(a[0].Num.AppendSortTail(nil))), nil },
	plan.NamedExactText:   func(a []Value) (Value, error) { return Text(string(a[0].Num.AppendExactText(nil))), nil },
	plan.NamedRecipient:   recipientKey,
	plan.NamedAge:         age,
	plan.NamedClock:       clockOfText,
	plan.NamedNumeric:     numeric(15), // the digits that a FLOAT always has right
	plan.NamedReal:        nearestReal,
	plan.NamedRealText:    func(a []Value) (Value, error) { return Text(string(AppendSQLReal(nil, a[0].Num.Float64()))), nil },
	plan.NamedRealNumeric: numeric(6),
	plan.NamedRoundEven:   ofFloats(func(x, _ float64) float64 { return math.RoundToEven(x) }),
	plan.NamedLog10:       ofFloats(log10),
	plan.NamedMakeDate:    makeDate,
	plan.NamedSubstring:   sqlSubstring,
	plan.NamedLeft:        left,
	plan.NamedRight:       right,
	plan.NamedLpad:        func(a []Value) (Value, error) { return pad(a, true) },
	plan.NamedRpad:        func(a []Value) (Value, error) { return pad(a, false) },
	plan.NamedLtrim:       ltrim,
	plan.NamedRtrim:       rtrim,
	plan.NamedInitcap:     initcap,
	plan.NamedReverse:     reverse,
	plan.NamedRepeat:      repeat,
	plan.NamedTranslate:   translate,
	plan.NamedStrpos:      strpos,
	plan.NamedSplitPart:   sqlSplitPart,
	plan.NamedLike:        sqlLike,
	plan.NamedASCII:       firstCodePoint,
	plan.NamedChr:         chr,
	plan.NamedOctetLength: func(a []Value) (Value, error) { return intValue(int64(len(a[0].S))), nil },
	plan.NamedWidthBucket: widthBucket,
	plan.NamedJSONString:  jsonString,
	plan.NamedJSONInstant: jsonInstant,
}

// AppendSQLFloat appends the shortest text that reads back as the same number, with an exponent where PostgreSQL has one.
func AppendSQLFloat(dst []byte, f float64) []byte { return appendSQLFloat(dst, f, 64, 1e15) }

// AppendSQLReal is AppendSQLFloat of a number that 32 bits hold.
func AppendSQLReal(dst []byte, f float64) []byte {
	// The shortest text of a large number may lie halfway to its neighbour. PostgreSQL then writes one more digit.
	shortest := strconv.FormatFloat(f, 'e', -1, 32)
	written, _ := strconv.ParseFloat(shortest, 64)
	if neighbour := 2*written - f; written != f && math.Abs(f) >= 1<<24 && float64(float32(neighbour)) == neighbour && !math.IsInf(f, 0) {
		mantissa, _, _ := strings.Cut(strings.TrimPrefix(shortest, "-"), "e")
		return strconv.AppendFloat(dst, f, 'e', max(1, len(mantissa)-1), 64)
	}
	return appendSQLFloat(dst, f, 32, 1e6)
}

func appendSQLFloat(dst []byte, f float64, bits int, firstWithExponent float64) []byte {
	size := math.Abs(f)
	switch {
	case math.IsInf(f, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(f, -1):
		return append(dst, "-Infinity"...)
	case size != 0 && size < 1e-4 && (bits == 64 || float32(size) < 1e-4) || size >= firstWithExponent:
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, bits)
}

func rezone(fromName, toName string) (function, error) {
	from, err := calendar.OfBase(fromName)
	if err != nil {
		return nil, err
	}
	to, err := calendar.OfBase(toName)
	return func(a []Value) (Value, error) {
		ms, _ := to.LaterInstant(from.Local(a[0].I))
		return whole(schema.KindTimestamp, ms), nil
	}, err
}

func clockOfText(a []Value) (Value, error) {
	day, ofDay, _, err := calendar.ParseWallClock(trim(a[0].S))
	if err != nil {
		return Value{}, &MisfitError{To: plan.Of(schema.KindTimestamp), OfText: true}
	}
	return whole(schema.KindTimestamp, day*calendar.Day+ofDay), nil
}

var errRepeatedTime = &UndefinedError{"CAST met a time without an offset that the clocks show twice; " +
	"TRY_CAST takes the first, and CAST(x AS TIMESTAMP WITHOUT TIME ZONE) AT TIME ZONE the second"}

func instantOfText(zone *calendar.Zone) function {
	timestamp := plan.Of(schema.KindTimestamp)
	return func(a []Value) (Value, error) {
		first, err := Cast(a[0], timestamp.Type, zone)
		if err != nil {
			return Value{}, &MisfitError{To: timestamp, OfText: true}
		}
		later, err := zone.ParseLaterInstant(trim(a[0].S))
		switch {
		case err != nil, later == first.I:
			return first, nil
		case a[1].I == 0:
			return Value{}, errRepeatedTime
		}
		return whole(schema.KindTimestamp, later), nil
	}
}

func step(zoneName string) (function, error) {
	zone, err := calendar.OfBase(zoneName)
	return func(a []Value) (Value, error) {
		ms, ok := zone.Step(a[0].I, integer(a[2]), integer(a[3]))
		if !ok {
			return Value{}, errYears
		}
		return whole(schema.KindTimestamp, ms), nil
	}, err
}

// integer returns an INT that counts characters or days. One beyond 32 bits is as good as the nearest within them.
func integer(v Value) int64 {
	n, ok := v.Num.Fits(0)
	if !ok {
		n = int64(v.Num.Sign()) * math.MaxInt32
	}
	return min(max(n, -math.MaxInt32), math.MaxInt32)
}

func age(a []Value) (Value, error) {
	months, days := calendar.Age(a[1].I, a[0].I)
	switch a[2].S {
	case "year":
		return intValue(months / 12), nil
	case "month":
		return intValue(months % 12), nil
	}
	return intValue(days), nil
}

// numeric returns the function that makes an exact number of the first digits of a FLOAT.
func numeric(digits int) function {
	return func(a []Value) (Value, error) {
		x, err := exact.Parse(strconv.FormatFloat(a[0].Num.Float64(), 'g', digits, 64))
		if err != nil {
			return Value{}, exact.ErrOverflow
		}
		return Value{Value: schema.Value{Kind: schema.KindDecimal}, Num: x}, nil
	}
}

func nearestReal(a []Value) (Value, error) {
	f := a[0].Num.Float64()
	nearest := float64(float32(f))
	if nearest == 0 && f != 0 || math.IsInf(nearest, 0) && !math.IsInf(f, 0) {
		return Value{}, &UndefinedError{"a value is out of range for the type real"}
	}
	return Number(exact.FromFloat(nearest)), nil
}

func log10(x, _ float64) float64 {
	if x <= 0 {
		return math.NaN()
	}
	// Go goes by way of the binary logarithm, and so misses the whole number of some powers of ten.
	out := math.Log10(x)
	if nearest := math.Round(out); math.Pow10(int(nearest)) == x {
		return nearest
	}
	return out
}

func makeDate(a []Value) (Value, error) {
	year, month, day := integer(a[0]), int(integer(a[1])), int(integer(a[2]))
	if year < 1 || year > 9999 || month < 1 || month > 12 || day < 1 || day > calendar.DaysIn(year, month) {
		return Value{}, &UndefinedError{"make_date met a day that is not in the calendar"}
	}
	return whole(schema.KindDate, calendar.DayOfDate(year, month, day)), nil
}
