package kernel

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func isSelected(sel []uint64, i int) bool { return sel[i>>6]>>(i&63)&1 != 0 }

func randomSelection(rng *rand.Rand, n, percent int) []uint64 {
	sel := make([]uint64, Words(n))
	for i := range n {
		sel[i>>6] |= Bit(rng.IntN(100) < percent) << (i & 63)
	}
	return sel
}

func randomValues[T uint8 | uint16 | uint32 | int64](rng *rand.Rand, n int) []T {
	x := make([]T, n+1)[1:] // off any alignment
	for i := range x {
		x[i] = T(rng.Uint64())
	}
	return x
}

// TestSelected holds the kernels that take some values against one value at a time, from none selected to all.
func TestSelected(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		for _, n := range []int{0, 1, 63, 64, 65, 511, 512, 513, 3000} {
			for _, percent := range []int{0, 1, 10, 50, 99, 100} {
				sel := randomSelection(rng, n, percent)
				checkCompact(t, randomValues[uint16](rng, n), sel)
				checkBlend(t, randomValues[int64](rng, n+1), randomValues[int64](rng, n), sel)
				checkSumSelected(t, randomValues[uint8](rng, n), sel)
				checkSumSelected(t, randomValues[uint16](rng, n), sel)
				checkSumSelected(t, randomValues[uint32](rng, n), sel)
				checkSumSelected(t, randomValues[int64](rng, n), sel)
			}
		}
	})
}

func checkCompact(t *testing.T, x []uint16, sel []uint64) {
	t.Helper()
	var want []uint16
	var wantRows, rows [RowWords]uint64
	for i, v := range x {
		if isSelected(sel, i) {
			want = append(want, v)
			wantRows[v>>6] |= 1 << (v & 63)
		}
	}
	if SetRowsSel(&rows, x, sel); rows != wantRows {
		t.Errorf("SetRowsSel of %d in %d rows sets others", len(want), len(x))
	}
	room := make([]uint16, len(x)+8)
	if !slices.Equal(Compact(room, x, sel), want) || slices.Max(room[len(x):]) != 0 {
		t.Errorf("Compact of %d in %d values gives others, or writes beyond", len(want), len(x))
	}
	if !slices.Equal(Compact(x, x, sel), want) {
		t.Errorf("Compact of %d in %d values gives others in place", len(want), len(x))
	}
}

func checkBlend(t *testing.T, dst, x []int64, sel []uint64) {
	t.Helper()
	want := slices.Clone(dst)
	for i, v := range x {
		if isSelected(sel, i) {
			want[i] = v
		}
	}
	if Blend(dst, x, sel); !slices.Equal(dst, want) {
		t.Errorf("Blend of %d in %d values gives others", Count(sel), len(x))
	}
}

func checkSumSelected[T uint8 | uint16 | uint32 | int64](t *testing.T, x []T, sel []uint64) {
	t.Helper()
	want := int64(0)
	for i, v := range x {
		if isSelected(sel, i) {
			want += int64(v)
		}
	}
	if got := SumSelected(x, sel); got != want {
		t.Errorf("%d of %d values of %T come to %d, want %d", Count(sel), len(x), x, got, want)
	}
}
