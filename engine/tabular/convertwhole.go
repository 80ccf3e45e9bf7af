package tabular

import (
	"strconv"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// convertWhole converts a typed column of integers in one loop: times without a zone, exact numbers that gain decimals, and integers
// that become texts, as ids do. It returns false for other columns, and if a cell may not fit, which only the conversion of single
// cells can explain.
func (cv *converter) convertWhole() bool {
	in, to := cv.in, cv.out.Type
	if in.Untyped || in.Unsupported != "" || in.Kinds != nil || len(in.Absent) > 0 || len(in.own) > 0 {
		return false
	}
	var cells []int64
	switch isExact := in.Type.Kind == schema.KindInt || in.Type.Kind == schema.KindDecimal; {
	case in.Type.Kind == schema.KindInt && to.Kind == schema.KindText:
		cv.spellIntegers()
		return true
	case in.Local && in.Type == to && to.Kind == schema.KindTimestamp && (in.Form == nil || in.Form.zone == nil):
		cells = cv.instantsOf(in.Ints[:cv.rows], in.Form.zoneOr(cv.zone))
	case isExact && to.Kind == schema.KindDecimal && to.Scale >= in.Type.Scale:
		cells = cv.withDecimals(in.Ints[:cv.rows], to.Scale-in.Type.Scale)
	}
	if cells == nil {
		return false
	}
	cv.share(cv.rows)
	cv.out.Ints = cells
	for i, op := range cv.out.Ops {
		if op != change.OpSet {
			cells[i] = 0
		}
	}
	return true
}

func (cv *converter) spellIntegers() {
	numbers := cv.in.Ints[:cv.rows]
	lo, hi := kernel.Bounds(numbers)
	longest := max(len(strconv.FormatInt(lo, 10)), len(strconv.FormatInt(hi, 10)))
	cv.share(cv.rows)
	texts := change.Strings{Off: make([]uint32, len(numbers)+1), Bytes: make([]byte, 0, longest*len(numbers))}
	for i, number := range numbers {
		if cv.out.Op(i) == change.OpSet {
			texts.Bytes = strconv.AppendInt(texts.Bytes, number, 10)
		}
		texts.Off[i+1] = uint32(len(texts.Bytes))
	}
	cv.out.Ints, cv.out.Texts = nil, texts
}

// instantsOf returns the instants of local times, or nil if one may lie outside the calendar.
func (cv *converter) instantsOf(locals []int64, zone *calendar.Zone) []int64 {
	if lo, hi := kernel.Bounds(locals); lo < calendar.FirstInstant+2*offsetMargin || hi > calendar.LastInstant-offsetMargin {
		return nil
	}
	instants := cv.room.ints(len(locals))[:len(locals)]
	var offsets localOffsets
	for i, local := range locals {
		instants[i] = offsets.instant(local, zone)
	}
	return instants
}

// offsetMargin is more than two offsets of a zone differ by.
const offsetMargin = 3 * calendar.Day

// localOffsets asks a zone again only if a time is earlier than the last ones, or near a change of the offset.
type localOffsets struct {
	from, until int64 // the local times in between have the offset
	offset      int64
}

func (o *localOffsets) instant(local int64, zone *calendar.Zone) int64 {
	if local < o.from || local >= o.until {
		o.moveTo(local, zone)
	}
	return local - o.offset
}

func (o *localOffsets) moveTo(local int64, zone *calendar.Zone) {
	*o = localOffsets{local, zone.NextOffset(local-offsetMargin) - offsetMargin, local - zone.Instant(local)}
}

// withDecimals returns numbers with so many more decimals, or nil if one may get too many digits.
func (cv *converter) withDecimals(numbers []int64, decimals uint8) []int64 {
	const tooLong = 1e18
	factor := int64(1)
	for range decimals {
		factor *= 10
	}
	if lo, hi := kernel.Bounds(numbers); lo <= -tooLong/factor || hi >= tooLong/factor {
		return nil
	}
	scaled := cv.room.ints(len(numbers))[:len(numbers)]
	for i, number := range numbers {
		scaled[i] = number * factor
	}
	return scaled
}
