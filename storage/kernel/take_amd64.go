//go:build amd64 && !noasm

package kernel

import (
	"math/bits"
	"unsafe"
)

// These call their kernels by name: through a variable the callers' buffers would escape to the heap. Most return how many of the first
// values they have done.

func firstByte[T Plain](s []T) *byte { return (*byte)(unsafe.Pointer(&s[0])) }

func elementBytes[T Plain](s []T) int { return int(unsafe.Sizeof(s[0])) }

func wideTake[T Plain, I Integer](dst, table []T, places []I, offset, plus uint32) (done int, signs uint32) {
	n, width, last := len(places)/8, elementBytes(places), uint32(len(table)-1)
	if !active.takes || n == 0 {
		return 0, 0
	}
	to, from, x := firstByte(dst), firstByte(table), firstByte(places)
	switch elementBytes(table) {
	case 1:
		take8AVX2(to, from, x, width, n, offset, last, 0)
	case 2:
		take16AVX2(to, from, x, width, n, offset, last, 0)
	case 4:
		signs = take32AVX2(to, from, x, width, n, offset, last, plus)
	default:
		take64AVX2(to, from, x, width, n, offset, last, 0)
	}
	return 8 * n, signs
}

func wideRank[I Integer](dst []uint32, table []uint64, x []I, offset, kept uint32) int {
	if !active.takes || len(x) < 8 {
		return 0
	}
	rankAVX2(&dst[0], &table[0], firstByte(x), elementBytes(x), len(x)/8, offset, uint32(len(table)-1), kept)
	return len(x) &^ 7
}

// wideMarkChanges does all values or none. The first and the last word overlap their neighbours.
func wideMarkChanges[T Integer](starts []uint64, x []T) bool {
	if !active.takes || len(x) <= 64 {
		return false
	}
	var first, last uint64
	width, whole, rest := elementBytes(x), len(x)>>6, len(x)&63
	markChangesAVX2(&first, firstByte(x), width, 1)
	starts[0] |= first << 1
	if whole > 1 {
		markChangesAVX2(&starts[1], firstByte(x[63:]), width, whole-1)
	}
	if rest > 0 {
		markChangesAVX2(&last, firstByte(x[len(x)-65:]), width, 1)
		starts[whole] |= last >> (64 - rest)
	}
	return true
}

// bitsUpTo[b][i] counts the bits 0 to i of the byte b.
var bitsUpTo = func() (counts [256][8]uint8) {
	for b := range counts {
		for i := range counts[b] {
			counts[b][i] = uint8(bits.OnesCount8(uint8(b) << (7 - i)))
		}
	}
	return counts
}()

func wideNumberRuns(dst []uint32, starts []uint64) int {
	if !active.takes || len(dst) < 8 {
		return 0
	}
	numberRunsAVX2(&dst[0], &starts[0], len(dst)/8, &bitsUpTo)
	return len(dst) &^ 7
}
