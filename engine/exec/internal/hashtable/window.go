package hashtable

import (
	"math"
	"slices"
)

// A window is chosen by a sample of the keys, of which it must hold windowedSamples.
const (
	samples         = 64
	windowedSamples = 56
)

// findWindow returns a range with at most so many codes that holds most keys of a single column.
func (t *Table[T]) findWindow(codes uint64) (_ valueRange, found bool) {
	if len(t.columns) != 1 || t.len < 4*samples {
		return valueRange{}, false
	}
	var sample [samples]int64
	for i := range sample {
		sample[i] = int64(t.columns[0][i*t.len/samples])
	}
	slices.Sort(sample[:])
	first, span := int64(0), uint64(math.MaxUint64)
	for i, last := range sample[windowedSamples-1:] {
		if distance := uint64(last - sample[i]); distance < span {
			first, span = sample[i], distance
		}
	}
	if span > codes/2 || first < math.MinInt64/4 || first > math.MaxInt64/4 {
		return valueRange{}, false
	}
	// Most of the room is above, where amounts have their tail and serial numbers go on.
	size := int64(min(codes-2, 8*span))
	return valueRange{first - size/8, size}, true
}

// hasGoodWindow reports whether so few keys are outliers that no other layout would repay a rebuild.
func (t *Table[T]) hasGoodWindow() bool { return t.layout.kind == windowed && t.index.len <= t.len/16 }

// isOutlier reports whether a position is that of all keys outside a window. Its cell stays empty, and the index has these keys.
func (l layout) isOutlier(position uint64) bool {
	return l.kind == windowed && position == uint64(l.fields[0].size)
}
