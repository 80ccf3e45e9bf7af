package groupby

import (
	"slices"
	"strconv"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// TestCountRegions holds the counts against those of each row's code, with all rows and with some, and where
// conditions exclude each other.
func TestCountRegions(t *testing.T) {
	rng := evaltest.Rand(t)
	w := &scan.Stack{}
	for _, n := range []int{0, 1, 63, 64, 65, 1023, 1024, 1025, 65535, 65536} {
		for conditions := 1; conditions <= maxRegions; conditions++ {
			masks := make([][]uint64, conditions+1)
			for k := range masks {
				masks[k] = make([]uint64, kernel.Words(n))
				for i := range masks[k] {
					masks[k][i] = rng.Uint64() & rng.Uint64()
				}
				kernel.Trim(masks[k], n)
			}
			if conditions > 2 {
				kernel.AndNot(masks[2], masks[0])
			}
			codes := make([]uint8, n)
			aggregate.CodesOfBits(codes, masks[:conditions])
			for _, rows := range [][]uint64{nil, masks[conditions]} {
				want, got := make([]uint64, 1<<conditions), make([]uint64, 1<<conditions)
				aggregate.CountCodes(want, codes, rows)
				countRegions(w, got, masks[:conditions], rows, n)
				if !slices.Equal(want, got) {
					t.Fatalf("%d rows, %d conditions, all %v: %v, want %v", n, conditions, rows == nil, got, want)
				}
			}
		}
	}
}

func BenchmarkRegions(b *testing.B) {
	for _, conditions := range []int{2, 3, 4, 5, 6, 8} {
		masks := make([][]uint64, conditions)
		for k := range masks {
			masks[k] = make([]uint64, kernel.RowWords)
			for w := range masks[k] {
				masks[k][w] = uint64(w*k+w) * 0x9e3779b97f4a7c15
			}
		}
		counts := make([]uint64, 1<<conditions)
		w := &scan.Stack{}
		b.Run("sets of "+strconv.Itoa(conditions), func(b *testing.B) {
			for b.Loop() {
				countRegions(w, counts, masks, nil, kernel.Rows)
			}
		})
		codes := make([]uint8, kernel.Rows)
		b.Run("codes of "+strconv.Itoa(conditions), func(b *testing.B) {
			for b.Loop() {
				aggregate.CodesOfBits(codes, masks)
				aggregate.CountCodes(counts, codes, nil)
			}
		})
	}
}
