package tabular

import (
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// convertWhole converts a typed column of integers in one loop: times without a zone, and exact numbers that gain decimals. It returns
// false for other columns, and if a cell may not fit, which only the conversion of single cells can explain.
func (cv *converter) convertWhole() bool {
	in, to := cv.in, cv.out.Type
	if in.Untyped || in.Unsupported != "" || in.Kinds != nil || len(in.Absent) > 0 || len(in.own) > 0 {
		return false
	}
	var cells []int64
	switch isExact := in.Type.Kind == schema.KindInt || in.Type.Kind == schema.KindDecimal; {
	case in.Local && in.Type == to && to.Kind == schema.KindTimestamp && (in.Form == nil || in.Form.zone == nil):
		cells = instantsOf(in.Ints[:cv.rows], in.Form.zoneOr(cv.zone))
	case isExact && to.Kind == schema.KindDecimal && to.Scale >= in.Type.Scale:
		cells = withDecimals(in.Ints[:cv.rows], to.Scale-in.Type.Scale)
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

// instantsOf returns the instants of local times. It asks the zone again only if a time is near a change of its offset.
func instantsOf(locals []int64, zone *calendar.Zone) []int64 {
	const margin = 3 * calendar.Day // more than two offsets differ by
	if lo, hi := kernel.Bounds(locals); lo < calendar.FirstInstant+2*margin || hi > calendar.LastInstant-margin {
		return nil
	}
	instants := make([]int64, len(locals))
	var from, until, offset int64 // the local times in between have this offset
	for i, local := range locals {
		if local < from || local >= until {
			offset = local - zone.Instant(local)
			from = local
			until = zone.NextOffset(local-margin) - margin
		}
		instants[i] = local - offset
	}
	return instants
}

// withDecimals returns numbers with so many more decimals, or nil if one may get too many digits.
func withDecimals(numbers []int64, decimals uint8) []int64 {
	const tooLong = 1e18
	factor := int64(1)
	for range decimals {
		factor *= 10
	}
	if lo, hi := kernel.Bounds(numbers); lo <= -tooLong/factor || hi >= tooLong/factor {
		return nil
	}
	scaled := make([]int64, len(numbers))
	for i, number := range numbers {
		scaled[i] = number * factor
	}
	return scaled
}
