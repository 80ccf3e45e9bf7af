package calendar

import (
	"fmt"
	"math/big"
	"strings"

	"github.com/musterdb/muster/query/pattern"
)

// Interval is PostgreSQL's: months and days of the calendar, and a fixed time. Each part has a sign of its own.
type Interval struct{ Months, Days, MS int64 }

// String returns a text that ParseInterval reads back.
func (v Interval) String() string {
	var parts []string
	if v.Months != 0 {
		parts = append(parts, fmt.Sprint(v.Months, " months"))
	}
	if v.Days != 0 {
		parts = append(parts, fmt.Sprint(v.Days, " days"))
	}
	if v.MS != 0 || parts == nil {
		parts = append(parts, fmt.Sprint(v.MS, " milliseconds"))
	}
	return strings.Join(parts, " ")
}

// intervalUnit is the length of a unit. One of its fields is set.
type intervalUnit struct{ months, days, microseconds int64 }

var intervalUnits = func() map[string]intervalUnit {
	byName := map[string]intervalUnit{}
	for names, unit := range map[string]intervalUnit{
		"y yr yrs year years": {months: 12}, "mon mons month months": {months: 1}, "w week weeks": {days: 7}, "d day days": {days: 1},
		"h hr hrs hour hours": {microseconds: Hour * 1000}, "m min mins minute minutes": {microseconds: Minute * 1000},
		"s sec secs second seconds": {microseconds: Second * 1000}, "ms msec msecs millisecond milliseconds": {microseconds: 1000},
		"us usec usecs microsecond microseconds": {microseconds: 1},
	} {
		for name := range strings.FieldsSeq(names) {
			byName[name] = unit
		}
	}
	return byName
}()

// IsIntervalUnit says whether a word is a unit of ParseInterval.
func IsIntervalUnit(word string) bool {
	return intervalUnits[strings.ToLower(word)] != intervalUnit{}
}

var (
	intervalAmount = pattern.Lazy(`^([+-]?) ?(\d{1,18}(?:\.\d+)?) *([a-z]+),? *`)
	intervalClock  = pattern.Lazy(`(^| )([+-]?)(\d{1,9}):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?$`)
	isoInterval    = pattern.Lazy(strings.ReplaceAll(`^P(?:#Y)?(?:#M)?(?:#W)?(?:#D)?(?:T(?:#H)?(?:#M)?(?:#S)?)?$`, "#", `(-?\d{1,18}(?:\.\d+)?)`))
)

// ParseInterval reads a text such as '1 month -2 days 03:00', '1.5 hours ago' or 'P1DT2H'. A fraction of a day becomes a fixed time.
// rounded says that the text is finer than a millisecond. ok is false for any other text, for a fraction of a month, and for a part that
// is longer than all the years of the calendar.
func ParseInterval(text string) (_ Interval, rounded, ok bool) {
	const maxBytes = 200
	if len(text) > maxBytes {
		return Interval{}, false, false
	}
	rest, ago := strings.CutSuffix(strings.ToLower(isoInWords(strings.TrimSpace(text))), " ago")
	rest = intervalClock().ReplaceAllString(rest, "${1}${2}${3}h ${2}${4}m ${2}0${5}s")
	var sum intervalSum
	for ok = rest != ""; ok && rest != ""; {
		match := intervalAmount().FindStringSubmatch(rest)
		ok = match != nil && IsIntervalUnit(match[3])
		if ok {
			sum.add(match[1]+match[2], intervalUnits[match[3]])
			rest = rest[len(match[0]):]
		}
	}
	sign := int64(1)
	if ago {
		sign = -1
	}
	months, monthsFit := nearestWithin(&sum.months, MaxMonths)
	days, daysFit := nearestWithin(&sum.days, MaxMS/Day)
	ms, msFit := nearestWithin(&sum.ms, MaxMS)
	return Interval{sign * months, sign * days, sign * ms}, !sum.ms.IsInt(), ok && sum.months.IsInt() && monthsFit && daysFit && msFit
}

// isoInWords returns P1DT2H as 1 day 2 hour, and any other text as it is.
func isoInWords(text string) string {
	parts := isoInterval().FindStringSubmatch(text)
	if parts == nil {
		return text
	}
	var words []string
	for i, unit := range []string{"year", "month", "week", "day", "hour", "minute", "second"} {
		if parts[i+1] != "" {
			words = append(words, parts[i+1], unit)
		}
	}
	return strings.Join(words, " ")
}

// intervalSum is an interval whose parts are exact, and of any size.
type intervalSum struct{ months, days, ms big.Rat }

func (sum *intervalSum) add(number string, unit intervalUnit) {
	n, _ := new(big.Rat).SetString(number) // intervalAmount has matched it
	times := func(x *big.Rat, numerator, denominator int64) *big.Rat {
		return new(big.Rat).Mul(x, big.NewRat(numerator, denominator))
	}
	days := times(n, unit.days, 1)
	wholeDays := new(big.Rat).SetInt(new(big.Int).Quo(days.Num(), days.Denom()))
	sum.months.Add(&sum.months, times(n, unit.months, 1))
	sum.days.Add(&sum.days, wholeDays)
	sum.ms.Add(&sum.ms, times(days.Sub(days, wholeDays), Day, 1))
	sum.ms.Add(&sum.ms, times(n, unit.microseconds, 1000))
}

// nearestWithin rounds a number, and says whether its size is at most limit.
func nearestWithin(x *big.Rat, limit int64) (_ int64, fits bool) {
	n, _ := new(big.Int).SetString(x.FloatString(0), 10)
	return n.Int64(), n.CmpAbs(big.NewInt(limit)) <= 0
}
