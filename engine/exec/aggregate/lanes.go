package aggregate

import (
	"iter"
	"math/bits"
	"unsafe"

	"github.com/musterdb/muster/storage/kernel"
)

// Totals by few codes, where most rows count. A code of one byte has four places, its lanes, so that rows of one code do not wait for
// each other. A wider code has one. All rows are added without a look at the mask, and those outside it are then taken out again:
// whatever stands in their place leads to some lane, and sums that wrap come back.

const (
	allLanes = 1024
	// laneRows is the number of rows from which on it pays to clear the lanes and to add them up.
	laneRows = 1024
)

// lanesOfCode returns how many lanes each code has. The compiler makes a constant of it.
func lanesOfCode[C Code]() int {
	if unsafe.Sizeof(C(0)) == 1 {
		return 4
	}
	return 1
}

// laneOf returns the lane of a row that has a code.
func laneOf[C Code](code C, row int) int {
	return (int(code)*lanesOfCode[C]() + row&(lanesOfCode[C]()-1)) & (allLanes - 1)
}

// lanesPay says whether some rows are to be added in lanes. The codes of those that count are below a bound.
func lanesPay[C Code](codes []C, bound int, mask []uint64) bool {
	fit := lanesOfCode[C]() > 1 || bound <= allLanes
	return fit && len(codes) >= laneRows && (mask == nil || 4*kernel.Count(mask) > 3*len(codes))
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

func countInLanes[C Code](n []uint64, codes []C, mask []uint64) {
	var lanes [allLanes]uint32
	for i := 0; i < len(codes)-3; i += 4 {
		l0, l1, l2, l3 := laneOf(codes[i], 0), laneOf(codes[i+1], 1), laneOf(codes[i+2], 2), laneOf(codes[i+3], 3)
		lanes[l0]++
		lanes[l1]++
		lanes[l2]++
		lanes[l3]++
	}
	for i, code := range codes[len(codes)&^3:] {
		lanes[laneOf(code, i)]++
	}
	for i := range outside(mask, len(codes)) {
		lanes[laneOf(codes[i], i)]--
	}
	for lane, rows := range lanes[:min(allLanes, len(n)*lanesOfCode[C]())] {
		n[lane/lanesOfCode[C]()] += uint64(rows)
	}
}

// sumInLanes keeps the number of a lane's rows in the high bits of their sum, so that a row costs one addition. The lanes are
// emptied as often as values of a magnitude up to most demand. It returns false if that would be too often.
func sumInLanes[C Code, V Word](sums []Summed, codes []C, values []V, base int64, mask []uint64, most uint64) bool {
	countBits := (61 - bits.Len64(most)) / 2 // so many rows of a lane leave |sum| < 2^(shift-1)
	shift, stride := 62-countBits, lanesOfCode[C]()<<max(countBits, 0)
	if stride < laneRows {
		return false
	}
	for from := 0; from < len(codes); from += stride {
		to, part := min(from+stride, len(codes)), mask
		if mask != nil {
			part = mask[from>>6:]
		}
		var lanes [allLanes]int64
		addToLanes(&lanes, codes[from:to], values[from:to], 1<<shift+base, part)
		for lane, packed := range lanes[:min(allLanes, len(sums)*lanesOfCode[C]())] {
			n := (packed + 1<<(shift-1)) >> shift
			sum := &sums[lane/lanesOfCode[C]()]
			sum.N += uint64(n)
			sum.Sum += packed - n<<shift
		}
	}
	return true
}

// addToLanes reads four rows before it adds one, since a load may have to wait for the addresses of all stores before it.
func addToLanes[C Code, V Word](lanes *[allLanes]int64, codes []C, values []V, plus int64, mask []uint64) {
	values = values[:len(codes)]
	for i := 0; i < len(codes)-3; i += 4 {
		l0, l1, l2, l3 := laneOf(codes[i], 0), laneOf(codes[i+1], 1), laneOf(codes[i+2], 2), laneOf(codes[i+3], 3)
		v0, v1, v2, v3 := plus+int64(values[i]), plus+int64(values[i+1]), plus+int64(values[i+2]), plus+int64(values[i+3])
		lanes[l0] += v0
		lanes[l1] += v1
		lanes[l2] += v2
		lanes[l3] += v3
	}
	for i := len(codes) &^ 3; i < len(codes); i++ {
		lanes[laneOf(codes[i], i)] += plus + int64(values[i])
	}
	for i := range outside(mask, len(codes)) {
		lanes[laneOf(codes[i], i)] -= plus + int64(values[i])
	}
}
