package order

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// narrowColumn returns words that lie within so many bits of each other, somewhere in the range of int64.
func narrowColumn(rng *rand.Rand, rows, width int) testColumn {
	span := uint64(math.MaxUint64) >> (64 - width)
	lo := []int64{math.MinInt64, -int64(span / 2), math.MaxInt64 - int64(span)}[rng.IntN(3)]
	if width == 64 {
		lo = math.MinInt64
	}
	nullShare := []int{0, 0, 1, 10}[rng.IntN(4)]
	c := testColumn{}
	for range rows {
		c.words = append(c.words, lo+int64([]uint64{0, span, rng.Uint64() & span}[rng.IntN(3)]))
		c.null = append(c.null, rng.IntN(10) < nullShare)
	}
	return c
}

// TestByPackedColumns holds the sort against a stable sort by comparisons, with cells that just fit and just do not.
func TestByPackedColumns(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	outcomes := map[bool]int{}
	for range 400 {
		n := []int{1, 2, 300, 3000}[rng.IntN(4)]
		columns := make([]testColumn, 1+rng.IntN(3))
		for k := range columns {
			columns[k] = narrowColumn(rng, n, []int{0, 1, 5, 12, 13, 26, 52, 63, 64}[rng.IntN(9)])
		}
		if rng.IntN(10) == 0 {
			columns[rng.IntN(len(columns))] = randomColumn(rng, n)
		}
		var rows []int32
		for _, row := range rng.Perm(n) {
			rows = append(rows, int32(row))
		}
		want := slices.Clone(rows)
		sorted, err := ByPackedColumns(t.Context(), rows, len(columns), func(k int, rows []int32) (Column, error) { return columns[k].load(rows), nil })
		if outcomes[sorted]++; sorted {
			slices.SortStableFunc(want, func(x, y int32) (c int) {
				for k := range columns {
					c = cmp.Or(c, columns[k].compare(x, y))
				}
				return c
			})
		}
		if err != nil || !slices.Equal(rows, want) {
			t.Fatalf("%d rows by %d columns differ (sorted: %t, %v)", n, len(columns), sorted, err)
		}
	}
	if outcomes[true] < 40 || outcomes[false] < 40 {
		t.Errorf("one outcome is rare: %v", outcomes)
	}
}
