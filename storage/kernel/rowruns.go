package kernel

import (
	"math/bits"
	"slices"
)

// The lines of an order are neighbours with one row. Each update of that row's accumulator would wait for the one before, so
// the kernels of this file make one update for each run.

// runBatch is the number of rows whose runs are found at once.
const runBatch = 1024

// inRuns reports whether a sample of the rows shows runs of four or more.
func inRuns(rows []uint16) bool { return len(rows) >= 256 && sampleRepeats(rows) }

func sampleRepeats(rows []uint16) bool {
	const samples, stride = 16, 7
	changes := uint64(0)
	for i := 0; i < samples*stride && changes <= samples/4; i += stride {
		changes += Bit(rows[i] != rows[i+1])
	}
	return changes <= samples/4
}

func setRowsByRuns(out *[RowWords]uint64, rows []uint16) {
	for some := range slices.Chunk(rows, runBatch) {
		var starts [runBatch / 64]uint64
		MarkChanges(starts[:], some)
		setRowsSelGo(out, some, starts[:Words(len(some))])
	}
}

// countByRuns counts the selected events of each row. A nil sel selects all.
func countByRuns[T uint8 | uint16 | uint32](acc *[Rows]T, rows []uint16, sel []uint64) {
	for from := 0; from < len(rows); from += runBatch {
		var starts [runBatch / 64]uint64
		some := rows[from:min(from+runBatch, len(rows))]
		MarkChanges(starts[:], some)
		for k, word := range starts[:Words(len(some))] {
			left := selAll >> max(0, 64*(k+1)-len(some))
			if sel != nil {
				left &= sel[from>>6+k]
			}
			for word |= 1; left != 0; {
				row := some[k<<6+bits.TrailingZeros64(word)]
				word &= word - 1
				beforeNext := word&-word - 1
				acc[row] += T(bits.OnesCount64(left & beforeNext))
				left &^= beforeNext
			}
		}
	}
}

// sumByRuns adds base + x[i] to the sum of rows[i]. A run's sum is the difference of two prefix sums, which may wrap round.
func sumByRuns[T Total, V uint8 | uint16 | uint32 | uint64](acc *[Rows]T, rows []uint16, x []V, base T) {
	var prefix [runBatch]T
	for some := range slices.Chunk(rows, runBatch) {
		var starts [runBatch / 64]uint64
		MarkChanges(starts[:], some)
		total := prefixSums(prefix[:len(some)], x, base)
		x = x[len(some):]
		first := 0
		for k, word := range starts[:Words(len(some))] {
			for ; word != 0; word &= word - 1 {
				next := k<<6 + bits.TrailingZeros64(word)
				acc[some[first]] += prefix[next] - prefix[first]
				first = next
			}
		}
		acc[some[first]] += total - prefix[first]
	}
}

// prefixSums sets dst[i] to the sum of the values before i, and returns the sum of len(dst) values.
//
//go:noinline
func prefixSums[T Total, V uint8 | uint16 | uint32 | uint64](dst []T, x []V, base T) (sum T) {
	for i, v := range x[:len(dst)] {
		dst[i] = sum
		sum += base + T(v)
	}
	return sum
}

// selectsAll reports whether sel has the bits of all n events, which must be 64 or more for a yes.
func selectsAll(sel []uint64, n int) bool {
	return n >= 64 && sel[0] == selAll && Count(sel[:Words(n)]) == n
}
