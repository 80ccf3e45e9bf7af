package tabular

import (
	"math"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A typed file often has numbers of another type than their column: pandas writes amounts and counts as FLOAT, warehouses give all
// amounts nine decimals, and times come as milliseconds since 1970.

// addUsualNumbers is addUsual for a typed column of numbers.
func (cv *converter) addUsualNumbers(row int) int {
	in := cv.in
	if !in.Type.Numeric() || in.Type.Scale > schema.MaxScale {
		return row
	}
	for ; row < cv.rows && !in.Missing(row) && !in.Null(row) && !in.hasOwn(row) && cv.putUsualNumber(row); row++ {
		if cv.out.Ops != nil {
			cv.out.Ops = append(cv.out.Ops, change.OpSet)
		}
	}
	return row
}

func (cv *converter) putUsualNumber(row int) (ok bool) {
	from, to := cv.in.Type, cv.out.Type
	var cell int64
	switch isFixed := to.Kind == schema.KindInt || to.Kind == schema.KindDecimal; {
	case isFixed && from.Kind == schema.KindFloat:
		cell, ok = shortDecimal(cv.in.Floats[row], to.Scale)
	case isFixed && to.Scale <= from.Scale:
		unit := int64(math.Pow10(int(from.Scale - to.Scale)))
		cell = cv.in.Ints[row] / unit
		ok = cell*unit == cv.in.Ints[row] && cell > -exactBelow && cell < exactBelow
	case to.Kind == schema.KindFloat && from.Kind != schema.KindFloat:
		number := cv.in.Ints[row]
		if number <= -exactBelow || number >= exactBelow {
			return false
		}
		cv.out.Floats = append(cv.out.Floats, float64(number)/math.Pow10(int(from.Scale)))
		return true
	case to.Kind == schema.KindTimestamp && from.Kind == schema.KindInt && cv.form.Dates == nil && cv.form.nulls == "":
		cell, ok = countSinceEpoch(cv.in.Ints[row])
	}
	if ok {
		cv.out.Ints = append(cv.out.Ints, cell)
	}
	return ok
}

// exactBelow bounds the integers of at most 15 digits. A FLOAT holds each exactly, and tells any two decimals of so many digits apart.
const exactBelow = 1e15

// shortDecimal returns the unscaled decimal that a FLOAT is printed as, if that is short and has the scale.
func shortDecimal(f float64, scale uint8) (int64, bool) {
	unit := math.Pow10(int(scale))
	unscaled := math.Round(f * unit)
	return int64(unscaled), math.Abs(unscaled) < exactBelow && unscaled/unit == f
}

// countSinceEpoch is sinceEpoch for an integer. It is false for the seconds that may be a day with an hour.
func countSinceEpoch(count int64) (ms int64, ok bool) {
	ms, ok = calendar.EpochOfCount(count)
	return ms, ok && (count < 19e8 || count >= 21e8)
}
