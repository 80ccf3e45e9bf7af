package kernel

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestArithmetic(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		edges := []int64{math.MinInt64, math.MinInt32, -1, 0, 1, math.MaxInt32, math.MaxInt64}
		ints := func(n int) []int64 {
			x := make([]int64, n+1)[1:] // off any alignment
			for i := range x {
				if x[i] = int64(rng.Uint64()); rng.IntN(2) == 0 {
					x[i] = edges[rng.IntN(len(edges))]
				}
			}
			return x
		}
		for _, n := range append(lengths[:len(lengths)-2:len(lengths)-2], 15, 16, 17) {
			x, y, base := ints(n), ints(n), ints(1)[0]
			checkInts(t, "Add", n, func(dst []int64) { Add(dst, x, y) }, func(i int) int64 { return x[i] + y[i] })
			checkInts(t, "Sub", n, func(dst []int64) { Sub(dst, x, y) }, func(i int) int64 { return x[i] - y[i] })
			checkInts(t, "Mul", n, func(dst []int64) { Mul(dst, x, y) }, func(i int) int64 { return x[i] * y[i] })
			checkInts(t, "Mul32", n, func(dst []int64) { Mul32(dst, x, y) }, func(i int) int64 { return x[i] << 32 >> 32 * (y[i] << 32 >> 32) })
			check(t, "Greater", n, func(out []uint64) { Greater(out, x, y) }, func(i int) bool { return x[i] > y[i] })
			check(t, "Equal", n, func(out []uint64) { Equal(out, x, y) }, func(i int) bool { return x[i] == y[i] })
			checkWiden(t, Widen8, x, base, 1)
			checkWiden(t, Widen16, x, base, 1)
			checkWiden(t, Widen32, x, base, 1)
			unit := rng.Uint32() >> rng.IntN(32)
			checkWiden(t, func(dst []int64, x []uint8, base int64) { Scale8(dst, x, base, unit) }, x, base, unit)
			checkWiden(t, func(dst []int64, x []uint16, base int64) { Scale16(dst, x, base, unit) }, x, base, unit)
			checkWiden(t, func(dst []int64, x []uint32, base int64) { Scale32(dst, x, base, unit) }, x, base, unit)
			for _, by := range []int64{1, 3, 24, 49, 3_600_000, 86_400_000, 1 + rng.Int64N(MaxDividend>>rng.IntN(50))} {
				for i := range x { // on both sides of a multiple
					x[i] = base + min(max(rng.Int64N(MaxDividend>>rng.IntN(3))/by*by-rng.Int64N(2), 0), MaxDividend)
				}
				checkInts(t, "Divide", n, func(dst []int64) { Divide(dst, x, base, by) }, func(i int) int64 { return (x[i] - base) / by })
			}
		}
	})
}

func checkWiden[T uint8 | uint16 | uint32](t *testing.T, widen func([]int64, []T, int64), from []int64, base int64, unit uint32) {
	t.Helper()
	x := make([]T, len(from))
	for i, v := range from {
		x[i] = T(v)
	}
	checkInts(t, "Widen", len(x), func(dst []int64) { widen(dst, x, base) }, func(i int) int64 { return base + int64(x[i])*int64(unit) })
}

// checkInts runs f on n values with a guard behind them.
func checkInts(t *testing.T, what string, n int, f func(dst []int64), want func(i int) int64) {
	t.Helper()
	const guard = 0x5eed5eed
	buf := slices.Repeat([]int64{guard}, n+1)
	f(buf[:n])
	for i, got := range buf[:n] {
		if got != want(i) {
			t.Fatalf("%s n=%d: value %d is %d, want %d", what, n, i, got, want(i))
		}
	}
	if buf[n] != guard {
		t.Fatalf("%s n=%d: wrote beyond its values", what, n)
	}
}

// TestBounds puts the least and the greatest value at each place in turn.
func TestBounds(t *testing.T) {
	eachVersion(t, func(t *testing.T) {
		if lo, hi := Bounds(nil); lo <= hi {
			t.Errorf("nothing has the bounds %d and %d", lo, hi)
		}
		for _, n := range []int{2, 31, 32, 33, 100} {
			for _, edge := range []int64{9, math.MaxInt64} {
				for at := range n {
					x := slices.Repeat([]int64{3}, n)
					x[at], x[(at+n/2)%n] = ^edge, edge
					if lo, hi := Bounds(x); lo != ^edge || hi != edge {
						t.Fatalf("%d has the bounds %d and %d", x, lo, hi)
					}
				}
			}
		}
	})
}
