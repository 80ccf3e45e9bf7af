package aggregate

import (
	"iter"
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// Totals by codes of one byte, where most rows count. Each code has four places, its lanes, so that rows of one code do not wait
// for each other. All rows are added without a look at the mask, and those outside it are then taken out again: whatever stands in
// their place is a code below 256, and sums that wrap come back.

// laneRows is the number of rows from which on it pays to clear the lanes and to add them up.
const laneRows = 1024

// inLanes returns the codes as bytes; false if lanes do not pay.
func inLanes[C Code](codes []C, mask []uint64) ([]uint8, bool) {
	small, ok := any(codes).([]uint8)
	return small, ok && len(small) >= laneRows && (mask == nil || 4*kernel.Count(mask) > 3*len(small))
}

// outside yields those of n rows that a mask does not have. A nil mask has all.
func outside(mask []uint64, n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for w, word := range mask[:min(len(mask), kernel.Words(n))] {
			for word = ^word; word != 0; word &= word - 1 {
				if i := w<<6 + bits.TrailingZeros64(word); i >= n || !yield(i) {
					return
				}
			}
		}
	}
}

func countInLanes(n []uint64, codes []uint8, mask []uint64) {
	var lanes [4][256]uint32
	i := 0
	for ; i+4 <= len(codes); i += 4 {
		c := codes[i : i+4 : i+4]
		lanes[0][c[0]]++
		lanes[1][c[1]]++
		lanes[2][c[2]]++
		lanes[3][c[3]]++
	}
	for ; i < len(codes); i++ {
		lanes[i&3][codes[i]]++
	}
	for i := range outside(mask, len(codes)) {
		lanes[i&3][codes[i]]--
	}
	for c := range min(256, len(n)) { // the codes of the rows that count are below len(n)
		n[c] += uint64(lanes[0][c]) + uint64(lanes[1][c]) + uint64(lanes[2][c]) + uint64(lanes[3][c])
	}
}

// sumInLanes keeps the number of a lane's rows in the high bits of their sum, so that a row costs one addition. The lanes are
// emptied as often as values of a magnitude up to most demand. It returns false if that would be too often.
func sumInLanes[V Word](sums []Summed, codes []uint8, values []V, base int64, mask []uint64, most uint64) bool {
	countBits := (61 - bits.Len64(most)) / 2 // so many rows of a lane leave |sum| < 2^(shift-1)
	shift, stride := 62-countBits, 4<<max(countBits, 0)
	if stride < laneRows {
		return false
	}
	var lanes [256][4]int64
	for from := 0; from < len(codes); from += stride {
		to, part := min(from+stride, len(codes)), mask
		if mask != nil {
			part = mask[from>>6:]
		}
		addToLanes(&lanes, codes[from:to], values[from:to], 1<<shift+base, part)
		for c := range min(256, len(sums)) {
			for _, lane := range lanes[c] {
				n := (lane + 1<<(shift-1)) >> shift
				sums[c].N += uint64(n)
				sums[c].Sum += lane - n<<shift
			}
			lanes[c] = [4]int64{}
		}
	}
	return true
}

func addToLanes[V Word](lanes *[256][4]int64, codes []uint8, values []V, plus int64, mask []uint64) {
	values = values[:len(codes)]
	i := 0
	for ; i+4 <= len(codes); i += 4 {
		c, v := codes[i:i+4:i+4], values[i:i+4:i+4]
		lanes[c[0]][0] += plus + int64(v[0])
		lanes[c[1]][1] += plus + int64(v[1])
		lanes[c[2]][2] += plus + int64(v[2])
		lanes[c[3]][3] += plus + int64(v[3])
	}
	for ; i < len(codes); i++ {
		lanes[codes[i]][i&3] += plus + int64(values[i])
	}
	for i := range outside(mask, len(codes)) {
		lanes[codes[i]][i&3] -= plus + int64(values[i])
	}
}
