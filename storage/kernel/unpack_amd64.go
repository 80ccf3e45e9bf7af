//go:build amd64 && !noasm

package kernel

import (
	"math/bits"
	"unsafe"
)

func extractField(dst, low, high []uint64, f *Field) {
	if !active.unpacks || len(dst) < 4 {
		extractFieldGo(dst, low, high, f)
		return
	}
	extractFieldAVX2(&dst[0], &low[0], &high[0], len(dst), (*[5]uint64)(unsafe.Pointer(f)))
}

// AVX2 shuffles bytes and 32-bit lanes, so values of 16 and 64 bits move as two halves.
var wholeShuffles, halfShuffles = runShuffles(1), runShuffles(2)

// runShuffles returns, for each byte of ends, where the parts of its eight values come from.
func runShuffles(parts int) *[256][16]uint8 {
	var shuffles [256][16]uint8
	for ends := range shuffles {
		for i := range 8 * parts {
			run := bits.OnesCount(uint(ends) & (1<<(i/parts) - 1))
			shuffles[ends][i] = uint8(run*parts + i%parts)
		}
	}
	return &shuffles
}

func repeatRuns(dst, values, ends []uint64, width int) {
	switch {
	case !active.unpacks:
		repeatRunsGo(dst, values, ends, width)
	case width == 1:
		repeatRuns8AVX2(&dst[0], &values[0], &ends[0], len(ends), wholeShuffles)
	case width == 2:
		repeatRuns16AVX2(&dst[0], &values[0], &ends[0], len(ends), halfShuffles)
	case width == 4:
		repeatRuns32AVX2(&dst[0], &values[0], &ends[0], len(ends), wholeShuffles)
	default:
		repeatRuns64AVX2(&dst[0], &values[0], &ends[0], len(ends), halfShuffles)
	}
}
