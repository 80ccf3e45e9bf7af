package kernel

import "math"

// arithmetic is the part of a version that computes with int64. All of it wraps round: callers know from the bounds of
// their values whether it can.
type arithmetic struct {
	widen8          func(dst []int64, x []uint8, base int64)
	widen16         func(dst []int64, x []uint16, base int64)
	widen32         func(dst []int64, x []uint32, base int64)
	scale8          func(dst []int64, x []uint8, base int64, unit uint32)
	scale16         func(dst []int64, x []uint16, base int64, unit uint32)
	scale32         func(dst []int64, x []uint32, base int64, unit uint32)
	divide          func(dst, x []int64, from, by int64)
	add, sub, mul32 func(dst, x, y []int64)
	greater, equal  func(out []uint64, x, y []int64)
	bounds          func(x []int64) (lo, hi int64)
}

var portableArithmetic = arithmetic{
	widen8: widenGo[uint8], widen16: widenGo[uint16], widen32: widenGo[uint32],
	scale8: scaleGo[uint8], scale16: scaleGo[uint16], scale32: scaleGo[uint32], divide: divideGo,
	add: addGo, sub: subGo, mul32: mul32Go, greater: greaterGo, equal: equalGo,
	bounds: boundsGo,
}

// Widen8 sets dst[i] = base + x[i] for all of x.
func Widen8(dst []int64, x []uint8, base int64) { active.widen8(dst[:len(x)], x, base) }

// Widen16 sets dst[i] = base + x[i] for all of x.
func Widen16(dst []int64, x []uint16, base int64) { active.widen16(dst[:len(x)], x, base) }

// Widen32 sets dst[i] = base + x[i] for all of x.
func Widen32(dst []int64, x []uint32, base int64) { active.widen32(dst[:len(x)], x, base) }

// Scale8 is Scale16 of bytes.
func Scale8(dst []int64, x []uint8, base int64, unit uint32) {
	active.scale8(dst[:len(x)], x, base, unit)
}

// Scale16 sets dst[i] = base + x[i] · unit for all of x.
func Scale16(dst []int64, x []uint16, base int64, unit uint32) {
	active.scale16(dst[:len(x)], x, base, unit)
}

// Scale32 sets dst[i] = base + x[i] · unit for all of x.
func Scale32(dst []int64, x []uint32, base int64, unit uint32) {
	active.scale32(dst[:len(x)], x, base, unit)
}

// MaxDividend bounds what Divide divides.
const MaxDividend = 1 << 50

// Divide sets dst[i] = (x[i] − from) / by, rounded down, for all of dst, which may be x. by is positive. Where x[i] − from is
// not between 0 and MaxDividend, the result means nothing.
func Divide(dst, x []int64, from, by int64) { active.divide(dst, x[:len(dst)], from, by) }

// Add sets dst[i] = x[i] + y[i] for all of dst, which may be x or y.
func Add(dst, x, y []int64) { active.add(dst, x[:len(dst)], y[:len(dst)]) }

// Sub sets dst[i] = x[i] − y[i] for all of dst, which may be x or y.
func Sub(dst, x, y []int64) { active.sub(dst, x[:len(dst)], y[:len(dst)]) }

// Mul sets dst[i] = x[i] · y[i] for all of dst, which may be x or y.
func Mul(dst, x, y []int64) {
	x, y = x[:len(dst)], y[:len(dst)]
	for i := range dst {
		dst[i] = x[i] * y[i]
	}
}

// Mul32 is Mul of factors that fit an int32, which AVX2 can multiply. Of others it takes the low 32 bits.
func Mul32(dst, x, y []int64) { active.mul32(dst, x[:len(dst)], y[:len(dst)]) }

// Greater sets bit i of out where x[i] > y[i].
func Greater(out []uint64, x, y []int64) { active.greater(out, x, y[:len(x)]) }

// Equal sets bit i of out where x[i] = y[i].
func Equal(out []uint64, x, y []int64) { active.equal(out, x, y[:len(x)]) }

// Bounds returns the least and the greatest of x. lo is above hi if x is empty.
func Bounds(x []int64) (lo, hi int64) { return active.bounds(x) }

func boundsGo(x []int64) (lo, hi int64) {
	lo, hi = math.MaxInt64, math.MinInt64
	for _, v := range x {
		lo, hi = min(lo, v), max(hi, v)
	}
	return lo, hi
}

func widenGo[T uint8 | uint16 | uint32](dst []int64, x []T, base int64) {
	dst = dst[:len(x)]
	for i, v := range x {
		dst[i] = base + int64(v)
	}
}

func scaleGo[T uint8 | uint16 | uint32](dst []int64, x []T, base int64, unit uint32) {
	dst = dst[:len(x)]
	for i, v := range x {
		dst[i] = base + int64(v)*int64(unit)
	}
}

// divideGo multiplies by the inverse. Half a unit more puts the exact quotient at least 0.5 / by from an integer, and the
// two roundings move it by less than MaxDividend · 2^−52 / by.
func divideGo(dst, x []int64, from, by int64) {
	inverse := 1 / float64(by)
	for i, v := range x[:len(dst)] {
		dst[i] = int64((float64(v-from) + 0.5) * inverse)
	}
}

func addGo(dst, x, y []int64) {
	x, y = x[:len(dst)], y[:len(dst)]
	for i := range dst {
		dst[i] = x[i] + y[i]
	}
}

func subGo(dst, x, y []int64) {
	x, y = x[:len(dst)], y[:len(dst)]
	for i := range dst {
		dst[i] = x[i] - y[i]
	}
}

func mul32Go(dst, x, y []int64) {
	x, y = x[:len(dst)], y[:len(dst)]
	for i := range dst {
		dst[i] = int64(int32(x[i])) * int64(int32(y[i]))
	}
}

func greaterGo(out []uint64, x, y []int64) {
	for w := range out[:Words(len(x))] {
		a := x[w<<6 : min(w<<6+64, len(x))]
		b, word := y[w<<6:][:len(a)], uint64(0)
		for i, v := range a {
			word |= Bit(v > b[i]) << (i & 63)
		}
		out[w] = word
	}
}

func equalGo(out []uint64, x, y []int64) {
	for w := range out[:Words(len(x))] {
		a := x[w<<6 : min(w<<6+64, len(x))]
		b, word := y[w<<6:][:len(a)], uint64(0)
		for i, v := range a {
			word |= Bit(v == b[i]) << (i & 63)
		}
		out[w] = word
	}
}

// Bit returns 1 for true and 0 for false. The compiler makes no branch of it.
func Bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
