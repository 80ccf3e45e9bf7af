package scalar

import (
	"fmt"
	"strconv"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// look reads a column of the row of a look-up that the key points to. A KEY holds the hash of the row's key, an
// INT stands for its digits.
func (c *compiler) look(x *plan.Look) (eval, error) {
	if x.Rows == nil {
		return nil, fmt.Errorf("the rows of look-up %d are not at hand", x.Lookup)
	}
	key, err := c.value(x.Key)
	if err != nil {
		return nil, err
	}
	return func(r Row) (Value, error) {
		k, err := key(r)
		if err != nil || k.Null() {
			return Value{}, err
		}
		if k.Kind == schema.KindSet {
			return valuesOf(len(k.Set), func(i int) schema.Value { return x.Rows.Value(k.Set[i], x.Column) })
		}
		return Of(lookUp(x, k)), nil
	}, nil
}

func lookUp(x *plan.Look, key Value) schema.Value {
	switch key.Kind {
	case schema.KindText:
		return x.Rows.Value(key.S, x.Column)
	case schema.KindKey:
		return x.Rows.ValueByHash(uint64(key.I), x.Column)
	case schema.KindInt:
		if i, ok := key.Num.Fits(0); ok {
			return x.Rows.Value(plan.KeyOfDigits(x.Rows, strconv.FormatInt(i, 10)), x.Column)
		}
	}
	return schema.Value{}
}

// localHour is the hour of the clock in the zone that a text names.
func (c *compiler) localHour() function {
	return func(a []Value) (Value, error) {
		zone := calendar.Find(a[0].S)
		if zone == nil {
			return Value{}, nil
		}
		at := c.env.Clock
		if len(a) > 1 { // a segment's, asked AS OF
			at = a[1].I
		}
		return intValue(int64(zone.Hour(at))), nil
	}
}

// ReturnsBetween returns Returns for fixed bounds, to be asked about many days: it sets returns[i] to 1 or 0 for the day first + i.
// Before the year of lo only the month and the day of the month matter, so these are decided once.
func ReturnsBetween(lo, hi int64) func(first int64, returns []int64) {
	year, _, _ := calendar.DateOfDay(lo)
	newYear := calendar.DayOfDate(year, 1, 1)
	earlierLeapYear := (calendar.FloorDiv(year, 400) - 1) * 400
	var ofDate [13][32]int64
	for month := 1; month <= 12; month++ {
		for dom := 1; dom <= calendar.DaysIn(earlierLeapYear, month); dom++ {
			ofDate[month][dom] = int64(kernel.Bit(Returns(calendar.DayOfDate(earlierLeapYear, month, dom), lo, hi)))
		}
	}
	return func(day int64, returns []int64) {
		for len(returns) > 0 && day < newYear {
			year, month, dom := calendar.DateOfDay(day)
			days := copy(returns, ofDate[month][dom:calendar.DaysIn(year, month)+1])
			day, returns = day+int64(days), returns[days:]
		}
		for i := range returns {
			returns[i] = int64(kernel.Bit(Returns(day+int64(i), lo, hi)))
		}
	}
}

// Returns says whether the day of some yearly return of a day, after the day itself, lies in [lo, hi]. 29 February
// returns on 1 March in common years. All are days since 1970.
func Returns(day, lo, hi int64) bool {
	year, month, dom := calendar.DateOfDay(day)
	first, _, _ := calendar.DateOfDay(max(lo, day))
	for y := max(first, year+1); ; y++ {
		at := calendar.DayOfDate(y, month, dom)
		if month == 2 && dom == 29 && !calendar.Leap(y) {
			at = calendar.DayOfDate(y, 3, 1)
		}
		if at >= lo {
			return at <= hi
		}
	}
}
