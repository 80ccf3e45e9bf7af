package scalar

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/zeebo/xxh3"
)

// function is a function of values that are not null.
type function func(args []Value) (Value, error)

func (c *compiler) call(x *plan.Call) (eval, error) {
	if x.Fn == plan.FnNamed {
		return c.named(x)
	}
	args, err := c.values(x.Args)
	if err != nil {
		return nil, err
	}
	switch x.Fn {
	case plan.FnCoalesce:
		return floating(x.T, coalesce(args)), nil
	case plan.FnBucket:
		return bucket(args), nil
	case plan.FnConcat:
		return concat(args), nil
	case plan.FnSet:
		return setOf(args), nil
	case plan.FnRowNumber:
		return rowNumber, nil
	}
	f, err := c.function(x)
	if err != nil {
		return nil, err
	}
	if x.Fn == plan.FnLeast || x.Fn == plan.FnGreatest {
		return floating(x.T, strict(f, args)), nil
	}
	return strict(f, args), nil
}

// floating makes a FLOAT of whatever number an arm gives, where another arm is a FLOAT.
func floating(t plan.Type, e eval) eval {
	if t.Kind != schema.KindFloat || e == nil {
		return e
	}
	return func(r Row) (Value, error) {
		v, err := e(r)
		if err != nil || v.Null() || v.Kind == schema.KindFloat {
			return v, err
		}
		return Number(exact.FromFloat(v.Num.Float64())), nil
	}
}

// argumentLists keeps the slices in which functions get their arguments. To allocate one costs more than most functions do.
var argumentLists = sync.Pool{New: func() any { return new([]Value) }}

// strict evaluates the arguments; one that is null makes the result null. f must not keep the slice.
func strict(f function, args []eval) eval {
	return func(r Row) (Value, error) {
		list := argumentLists.Get().(*[]Value)
		defer argumentLists.Put(list)
		*list = slices.Grow((*list)[:0], len(args))
		values := (*list)[:len(args)]
		defer clear(values)
		for i, arg := range args {
			var err error
			values[i], err = arg(r)
			if err != nil || values[i].Null() {
				return Value{}, err
			}
			if err := stoppedBefore(r, &values[i]); err != nil {
				return Value{}, err
			}
		}
		return f(values)
	}
}

func coalesce(args []eval) eval {
	return func(r Row) (Value, error) {
		for _, a := range args {
			v, err := a(r)
			if err != nil || !v.Null() {
				return v, err
			}
		}
		return Value{}, nil
	}
}

func bucket(args []eval) eval {
	return func(r Row) (Value, error) {
		salt, err := args[0](r)
		if err != nil || salt.Null() {
			return Value{}, err
		}
		return intValue(Bucket(salt.S, r.ID())), nil
	}
}

// FileRow is a Row of a file.
type FileRow interface {
	Row
	// Number returns the row's place among those of its file, from 1.
	Number() int64
}

func rowNumber(r Row) (Value, error) {
	row, ok := r.(FileRow)
	if !ok {
		return Value{}, errors.New("row_number() is asked of a row that has no number")
	}
	return intValue(row.Number()), nil
}

// toTimestamp makes an instant of seconds since 1970. One outside the years 1 to 9999 is null, or with a second argument
// the row's error.
func toTimestamp(x *plan.Call) function {
	const decimalsOfMS = 3
	return func(a []Value) (Value, error) {
		ms, err := a[0].Num.Unscaled(decimalsOfMS)
		switch {
		case err == nil && ms >= calendar.FirstInstant && ms <= calendar.LastInstant:
			return whole(schema.KindTimestamp, ms), nil
		case len(a) > 1:
			return Value{}, &CastError{To: x.T, Reason: Quote(a[0].Num.String()) + " seconds since 1970 are not in the years 1 to 9999; divide milliseconds by 1000"}
		}
		return Value{}, nil
	}
}

// Bucket returns xxh3_64(salt ‖ 0x00 ‖ contact id) mod 10000. It is the same for ever: the vectors in the
// test are part of the documentation.
func Bucket(salt string, id []byte) int64 {
	buf := make([]byte, 0, 128)
	buf = append(buf, salt...)
	buf = append(buf, 0)
	buf = append(buf, id...)
	return int64(xxh3.Hash(buf) % 10_000)
}

// HashKey returns the hash that a KEY stores of a text.
func HashKey[T string | []byte](text T) uint64 {
	switch text := any(text).(type) {
	case string:
		return xxh3.HashString(text)
	case []byte:
		return xxh3.Hash(text)
	}
	return 0
}

func (c *compiler) function(x *plan.Call) (function, error) {
	switch x.Fn {
	case plan.FnHour, plan.FnWeekday, plan.FnDay, plan.FnMonth, plan.FnYear, plan.FnYearsSince:
		return c.dateFunction(x.Fn), nil
	case plan.FnDateTrunc:
		return c.dateTrunc(x)
	case plan.FnLocalHour:
		return c.localHour(), nil
	case plan.FnRegexpReplace:
		return replaceMatches(ownReplacer(x))
	case plan.FnParseDate:
		return c.parseDate(x)
	case plan.FnParseNumber:
		return parseNumber(x)
	case plan.FnToTimestamp:
		return toTimestamp(x), nil
	}
	if f := FloatFunction(x.Fn); f != nil {
		return ofFloats(f), nil
	}
	if f, ok := mendFunctions[x.Fn]; ok {
		return f, nil
	}
	if f, ok := plainFunctions[x.Fn]; ok {
		return f, nil
	}
	return nil, fmt.Errorf("this node does not know function %d; are all nodes of one version?", x.Fn)
}

// plainFunctions need nothing but their arguments.
var plainFunctions = map[plan.Fn]function{
	plan.FnAbs:        abs,
	plan.FnRound:      round,
	plan.FnFloor:      func(a []Value) (Value, error) { return orNull(exact.Floor(a[0].Num)) },
	plan.FnCeil:       func(a []Value) (Value, error) { return orNull(exact.Ceil(a[0].Num)) },
	plan.FnMod:        func(a []Value) (Value, error) { return orNull(exact.Mod(a[0].Num, a[1].Num)) },
	plan.FnSplitPart:  splitPart,
	plan.FnLeast:      func(a []Value) (Value, error) { return extreme(a, -1), nil },
	plan.FnGreatest:   func(a []Value) (Value, error) { return extreme(a, 1), nil },
	plan.FnLower:      func(a []Value) (Value, error) { return Text(strings.ToLower(a[0].S)), nil },
	plan.FnSHA256:     sha256Of,
	plan.FnMD5:        md5Of,
	plan.FnUpper:      func(a []Value) (Value, error) { return Text(strings.ToUpper(a[0].S)), nil },
	plan.FnLength:     func(a []Value) (Value, error) { return intValue(int64(text.Length(text.Bytes(a[0].S)))), nil },
	plan.FnDomain:     func(a []Value) (Value, error) { return domain(a[0].S), nil },
	plan.FnSize:       func(a []Value) (Value, error) { return intValue(int64(len(a[0].Set))), nil },
	plan.FnVersion:    func(a []Value) (Value, error) { return a[0], nil },
	plan.FnDistanceKM: func(a []Value) (Value, error) { return distance(a), nil },
	plan.FnReturns:    func(a []Value) (Value, error) { return Bool(Truth(Returns(a[0].I, a[1].I, a[2].I))), nil },
}

func abs(a []Value) (Value, error) {
	if a[0].Kind != schema.KindDuration {
		return orNull(exact.Abs(a[0].Num))
	}
	if a[0].I > 0 || a[0].I == 0 && !a[0].Num.Quotient() {
		return a[0], nil
	}
	if a[0].Num.Quotient() {
		x, err := exact.Abs(a[0].Num)
		if err != nil {
			return Value{}, err
		}
		return Milliseconds(x)
	}
	minus, ok := exact.Int(a[0].I).Neg()
	return duration(minus, ok)
}

func round(a []Value) (Value, error) {
	if a[0].Kind == schema.KindDuration { // to whole ms, before totals add it
		return whole(schema.KindDuration, a[0].I), nil
	}
	decimals := int64(0)
	if len(a) > 1 {
		var err error
		if decimals, err = a[1].Num.Unscaled(0); err != nil {
			return Value{}, err
		}
	}
	// No number has a digit beyond 2,000 places on either side of the point.
	return orNull(a[0].Num.Round(int(min(max(decimals, -2000), 2000))))
}

// extreme returns the least (sign −1) or greatest (1) argument, the first of equal ones.
func extreme(a []Value, sign int) Value {
	best := a[0]
	for _, v := range a[1:] {
		if Compare(v, best)*sign > 0 {
			best = v
		}
	}
	return best
}

func domain(s string) Value { return textOrNull(text.AppendDomain(nil, text.Bytes(s))) }

// EarthRadiusKM is the mean radius of the IUGG.
const EarthRadiusKM = 6371.0088

// distance is DistanceKM, and null for places that are not on the globe.
func distance(a []Value) Value {
	var deg [4]float64
	for i := range deg {
		deg[i] = a[i].Num.Float64()
		if limit := [2]float64{90, 180}[i%2]; !(math.Abs(deg[i]) <= limit) {
			return Value{}
		}
	}
	return Number(exact.FromFloat(DistanceKM(deg[0], deg[1], deg[2], deg[3])))
}

// DistanceKM returns the great-circle distance between two places, given in degrees, by the haversine formula.
func DistanceKM(lat1, lon1, lat2, lon2 float64) float64 {
	const rad = math.Pi / 180
	s := math.Sin(float64((lat2 - lat1) * rad / 2))
	t := math.Sin(float64((lon2 - lon1) * rad / 2))
	// The conversions keep a compiler from fusing steps: every node rounds alike.
	h := float64(s*s) + float64(float64(math.Cos(float64(lat1*rad))*math.Cos(float64(lat2*rad)))*float64(t*t))
	return 2 * EarthRadiusKM * math.Asin(math.Sqrt(min(h, 1)))
}

// dateFunction is a function of a DATE or TIMESTAMP; the hour of a DATE is 0.
func (c *compiler) dateFunction(fn plan.Fn) function {
	if fn != plan.FnHour {
		of := OfDay(fn, c.env)
		return func(a []Value) (Value, error) { return intValue(of(c.day(a[0]))), nil }
	}
	return func(a []Value) (Value, error) {
		if a[0].Kind == schema.KindDate {
			return intValue(0), nil
		}
		return intValue(int64(c.env.Zone.Hour(a[0].I))), nil
	}
}

// OfDay returns weekday, day, month, year or years_since as a function of a day.
func OfDay(fn plan.Fn, env Env) func(day int64) int64 {
	thisYear, thisMonth, today := env.Zone.Date(env.Clock)
	return func(day int64) int64 {
		year, month, dom := calendar.DateOfDay(day)
		switch fn {
		case plan.FnWeekday:
			return int64(calendar.Weekday(day))
		case plan.FnDay:
			return int64(dom)
		case plan.FnMonth:
			return int64(month)
		case plan.FnYear:
			return year
		}
		// The yearly returns up to the clock's day: 29 February returns on 1 March. For a day to come it is negative.
		if thisMonth < month || thisMonth == month && today < dom {
			return thisYear - year - 1
		}
		return thisYear - year
	}
}

func (c *compiler) dateTrunc(x *plan.Call) (function, error) {
	k, ok := x.Args[0].(*plan.Const)
	if !ok {
		return nil, fmt.Errorf("date_trunc takes a constant unit such as 'month'")
	}
	unit, ok := calendar.ParseUnit(strings.ToLower(k.Value.S))
	if !ok {
		return nil, fmt.Errorf("date_trunc knows no unit %q; the units are %s", k.Value.S, strings.Join(calendar.UnitNames(), ", "))
	}
	return func(a []Value) (Value, error) {
		v := a[1]
		if v.Kind == schema.KindDate && x.T.Kind == schema.KindDate {
			if unit < calendar.UnitDay {
				return v, nil
			}
			return whole(schema.KindDate, calendar.TruncDay(unit, v.I)), nil
		}
		out := c.env.Zone.Trunc(unit, c.instant(v))
		if x.T.Kind == schema.KindDate {
			return whole(schema.KindDate, c.env.Zone.DayOf(out)), nil
		}
		return whole(schema.KindTimestamp, out), nil
	}, nil
}

func (c *compiler) cases(x *plan.Case) (eval, error) {
	conditions := make([]plan.Expr, len(x.Whens))
	for i, w := range x.Whens {
		conditions[i] = w.Cond
	}
	if subject := c.subjectOf(conditions); subject != nil {
		return c.casesOfSubject(subject, conditions, x)
	}
	type arm struct {
		cond test
		then eval
	}
	arms := make([]arm, len(x.Whens))
	for i, w := range x.Whens {
		var err error
		if arms[i].cond, err = c.test(w.Cond); err != nil {
			return nil, err
		}
		if arms[i].then, err = c.value(w.Then); err != nil {
			return nil, err
		}
	}
	otherwise := func(Row) (Value, error) { return Value{}, nil }
	if x.Else != nil {
		var err error
		if otherwise, err = c.value(x.Else); err != nil {
			return nil, err
		}
	}
	return func(r Row) (Value, error) {
		for _, a := range arms {
			truth, err := a.cond(r)
			if err != nil {
				return Value{}, err
			}
			if truth == True {
				return a.then(r)
			}
		}
		return otherwise(r)
	}, nil
}
