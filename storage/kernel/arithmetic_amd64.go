//go:build amd64 && !noasm

package kernel

import "math"

var avx2Arithmetic = arithmetic{
	widen8: wideWiden(widen8AVX2), widen16: wideWiden(widen16AVX2), widen32: wideWiden(widen32AVX2),
	scale8: wideScale(scale8AVX2), scale16: wideScale(scale16AVX2), scale32: wideScale(scale32AVX2), divide: wideDivide,
	add: widePairwise(addAVX2, addGo), sub: widePairwise(subAVX2, subGo), mul32: widePairwise(mul32AVX2, mul32Go),
	greater: wideCompare(greaterAVX2, greaterGo), equal: wideCompare(equalAVX2, equalGo),
	bounds: wideBounds,
}

// arithmeticRound is the number of values that the assembly writes in one round.
const arithmeticRound = 16

func wideWiden[T uint8 | uint16 | uint32](fast func(dst *int64, x *T, n int, base int64)) func([]int64, []T, int64) {
	return func(dst []int64, x []T, base int64) {
		n := len(x) / arithmeticRound
		if n > 0 {
			fast(&dst[0], &x[0], n, base)
		}
		widenGo(dst[n*arithmeticRound:], x[n*arithmeticRound:], base)
	}
}

func wideScale[T uint8 | uint16 | uint32](fast func(dst *int64, x *T, n int, base, unit int64)) func([]int64, []T, int64, uint32) {
	return func(dst []int64, x []T, base int64, unit uint32) {
		n := len(x) / arithmeticRound
		if n > 0 {
			fast(&dst[0], &x[0], n, base, int64(unit))
		}
		scaleGo(dst[n*arithmeticRound:], x[n*arithmeticRound:], base, unit)
	}
}

func wideDivide(dst, x []int64, from, by int64) {
	n := len(dst) / arithmeticRound
	if n > 0 {
		divideAVX2(&dst[0], &x[0], n, from, math.Float64bits(1<<52), math.Float64bits(1<<52-0.5), math.Float64bits(1/float64(by)))
	}
	divideGo(dst[n*arithmeticRound:], x[n*arithmeticRound:], from, by)
}

func widePairwise(fast func(dst, x, y *int64, n int), slow func(dst, x, y []int64)) func(dst, x, y []int64) {
	return func(dst, x, y []int64) {
		n := len(dst) / arithmeticRound
		if n > 0 {
			fast(&dst[0], &x[0], &y[0], n)
		}
		done := n * arithmeticRound
		slow(dst[done:], x[done:], y[done:])
	}
}

func wideCompare(fast func(out *uint64, x, y *int64, n int), slow func(out []uint64, x, y []int64)) func([]uint64, []int64, []int64) {
	return func(out []uint64, x, y []int64) {
		n := split(out, x)
		if n > 0 {
			fast(&out[0], &x[0], &y[0], n)
		}
		slow(out[n:], x[n*64:], y[n*64:])
	}
}

func wideBounds(x []int64) (lo, hi int64) {
	n := len(x) / arithmeticRound
	if n < 2 {
		return boundsGo(x)
	}
	var lanes [16]int64
	boundsAVX2(&lanes, &x[0], n)
	lo, hi = boundsGo(lanes[:])
	restLo, restHi := boundsGo(x[n*arithmeticRound:])
	return min(lo, restLo), max(hi, restHi)
}
