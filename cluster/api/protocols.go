package api

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/storage/schema"
)

// This file has the rules that all frontends share.

// Slow says whether a statement belongs in the slow log. A threshold of 0 or less logs none, and a WATCH is never slow.
func (s Stats) Slow(threshold time.Duration) bool {
	return threshold > 0 && s.Elapsed >= threshold && s.Kind != KindWatch
}

// ChangedRows returns the one number that drivers report for a write. It does not count the contact that comes with its first event
// or object.
func (s Stats) ChangedRows() int64 {
	r := s.Changed
	return int64(cmp.Or(r.Events+r.Objects+r.Removed, r.Created+r.Updated+r.Deleted))
}

// FloatParam returns a floating-point parameter as if its shortest digits stood in the statement, so Python's 19.99 equals the
// DECIMAL 19.99. NaN, the null of pandas, is null. An infinite number is no value.
func FloatParam(f float64) (_ schema.Value, ok bool) {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return schema.Value{}, math.IsNaN(f)
	}
	whole, decimals, _ := strings.Cut(strconv.FormatFloat(f, 'f', -1, 64), ".")
	if n, err := strconv.ParseInt(whole+decimals, 10, 64); err == nil && len(decimals) <= schema.MaxScale {
		return schema.Value{Kind: schema.KindDecimal, I: n, Scale: uint8(len(decimals))}, true
	}
	return schema.Value{Kind: schema.KindFloat, F: f}, true
}
