//go:build amd64 && !noasm

package kernel

import "math"

var avx2Codes = codes{
	addCodes8: wideAddCodes(addCodes8AVX2), addCodes16: wideAddCodes(addCodes16AVX2), divideCodes: wideDivideCodes,
	lowBits8: wideLowBits(lowBits8AVX2), lowBits16: wideLowBits(lowBits16AVX2),
}

// codesRound is the number of codes that the assembly divides or narrows in one round.
const codesRound = 16

// allSelected stands for each word of a nil selection. It is read only.
var allSelected = selAll

// wideAddCodes gives whole words to a kernel, and the rest to the portable version.
func wideAddCodes[C uint8 | uint16](fast func(*uint16, *C, *uint64, int, int, uint16, uint16)) func([]uint16, []C, []uint64, uint16, uint16) {
	return func(dst []uint16, x []C, sel []uint64, mul, add uint16) {
		words := len(x) / 64
		switch {
		case words == 0:
		case sel == nil:
			fast(&dst[0], &x[0], &allSelected, 0, words, mul, add)
		default:
			fast(&dst[0], &x[0], &sel[:words][0], 8, words, mul, add)
			sel = sel[words:]
		}
		addCodesGo(dst[64*words:], x[64*words:], sel, mul, add)
	}
}

func wideDivideCodes(dst, x []uint16, plus, by int32) {
	n := len(x) / codesRound
	if n > 0 {
		divideCodesAVX2(&dst[0], &x[0], n, math.Float32bits(float32(plus)+0.5), math.Float32bits(1/float32(by)))
	}
	divideCodesGo(dst[n*codesRound:], x[n*codesRound:], plus, by)
}

func wideLowBits[T uint8 | uint16](fast func(dst *T, x *int64, n int, plus uint32)) func([]T, []int64, int64) {
	return func(dst []T, x []int64, plus int64) {
		n := len(x) / codesRound
		if n > 0 {
			fast(&dst[0], &x[0], n, uint32(plus))
		}
		lowBitsGo(dst[n*codesRound:], x[n*codesRound:], plus)
	}
}
