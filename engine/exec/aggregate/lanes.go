package aggregate

import (
	"iter"
	"math/bits"
	"unsafe"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// This file counts and sums by a small number of codes when most rows are selected.
//
// Up to 256 codes have four counters each, called lanes, so that consecutive rows with the same code do not wait on one memory
// location. More codes have one. All rows are added without testing the mask, and the unselected ones are then subtracted.
// That is safe because any garbage code maps to some lane, and subtraction undoes a wraparound.

const (
	allLanes = 1024
	// minLaneRows is the row count at which lanes repay the cost of clearing and summing them.
	minLaneRows = 1024
)

// laneCount is how many lanes each code has, as a type, so that the compiler makes a constant of it.
type laneCount interface{ oneLane | fourLanes }

type (
	oneLane   [1]byte
	fourLanes [4]byte
)

func lanesOfCode[L laneCount]() int {
	var lanes L
	return len(lanes)
}

// fitFourLanes reports whether codes below a bound are few enough for that.
func fitFourLanes[C Code](bound int) bool { return unsafe.Sizeof(C(0)) == 1 || bound <= allLanes/4 }

// laneOf returns the lane of a row that has a code.
func laneOf[L laneCount, C Code](code C, row int) int {
	return (int(code)*lanesOfCode[L]() + row&(lanesOfCode[L]()-1)) & (allLanes - 1)
}

// shouldUseLanes reports whether lanes are faster for these rows. The selected rows have codes below bound.
func shouldUseLanes[C Code](codes []C, bound int, mask []uint64) bool {
	fit := fitFourLanes[C](bound) || bound <= allLanes
	return fit && len(codes) >= minLaneRows && (mask == nil || 4*kernel.Count(mask) > 3*len(codes)) && fastpath.On(fastpath.Lanes)
}

// unselectedRows yields the rows below n that are not in mask. A nil mask selects all rows.
func unselectedRows(mask []uint64, n int) iter.Seq[int] {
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
	if fitFourLanes[C](len(n)) {
		countWith[fourLanes](n, codes, mask)
	} else {
		countWith[oneLane](n, codes, mask)
	}
}

func countWith[L laneCount, C Code](n []uint64, codes []C, mask []uint64) {
	var lanes [allLanes]uint32
	for i := 0; i < len(codes)-3; i += 4 {
		l0 := laneOf[L](codes[i], 0)
		l1 := laneOf[L](codes[i+1], 1)
		l2 := laneOf[L](codes[i+2], 2)
		l3 := laneOf[L](codes[i+3], 3)
		lanes[l0]++
		lanes[l1]++
		lanes[l2]++
		lanes[l3]++
	}
	for i, code := range codes[len(codes)&^3:] {
		lanes[laneOf[L](code, i)]++
	}
	for i := range unselectedRows(mask, len(codes)) {
		lanes[laneOf[L](codes[i], i)]--
	}
	for lane, rows := range lanes[:min(allLanes, len(n)*lanesOfCode[L]())] {
		n[lane/lanesOfCode[L]()] += uint64(rows)
	}
}

// sumInLanes packs a lane's row count into the high bits of its sum, so that a row costs one addition. Lanes are flushed
// before values of magnitude maxAbs can overflow into the count. It returns false if that would be too frequent.
func sumInLanes[C Code, V Word](sums []CountSum, codes []C, values []V, base int64, mask []uint64, maxAbs uint64) bool {
	if fitFourLanes[C](len(sums)) {
		return sumWith[fourLanes](sums, codes, values, base, mask, maxAbs)
	}
	return sumWith[oneLane](sums, codes, values, base, mask, maxAbs)
}

func sumWith[L laneCount, C Code, V Word](sums []CountSum, codes []C, values []V, base int64, mask []uint64, maxAbs uint64) bool {
	countBits := (61 - bits.Len64(maxAbs)) / 2 // up to this many rows in a lane keep |sum| < 2^(shift-1)
	shift := 62 - countBits
	stride := lanesOfCode[L]() << max(countBits, 0)
	if stride < minLaneRows {
		return false
	}
	for from := 0; from < len(codes); from += stride {
		to := min(from+stride, len(codes))
		part := mask
		if mask != nil {
			part = mask[from>>6:]
		}
		var lanes [allLanes]int64
		addToLanes[L](&lanes, codes[from:to], values[from:to], 1<<shift+base, part)
		for lane, packed := range lanes[:min(allLanes, len(sums)*lanesOfCode[L]())] {
			n := (packed + 1<<(shift-1)) >> shift
			sum := &sums[lane/lanesOfCode[L]()]
			sum.N += uint64(n)
			sum.Sum += packed - n<<shift
		}
	}
	return true
}

// addToLanes reads four rows before it adds one, since a load may have to wait for the addresses of all stores before it.
func addToLanes[L laneCount, C Code, V Word](lanes *[allLanes]int64, codes []C, values []V, plus int64, mask []uint64) {
	values = values[:len(codes)]
	for i := 0; i < len(codes)-3; i += 4 {
		l0 := laneOf[L](codes[i], 0)
		l1 := laneOf[L](codes[i+1], 1)
		l2 := laneOf[L](codes[i+2], 2)
		l3 := laneOf[L](codes[i+3], 3)
		v0 := plus + int64(values[i])
		v1 := plus + int64(values[i+1])
		v2 := plus + int64(values[i+2])
		v3 := plus + int64(values[i+3])
		lanes[l0] += v0
		lanes[l1] += v1
		lanes[l2] += v2
		lanes[l3] += v3
	}
	for i := len(codes) &^ 3; i < len(codes); i++ {
		lanes[laneOf[L](codes[i], i)] += plus + int64(values[i])
	}
	for i := range unselectedRows(mask, len(codes)) {
		lanes[laneOf[L](codes[i], i)] -= plus + int64(values[i])
	}
}
