package aggregate

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/testseed"
)

// TestTotalsByCodes holds counts and sums against one row at a time, with and without lanes. Rows outside the mask have any code.
func TestTotalsByCodes(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, rows := range []int{3, minLaneRows - 1, minLaneRows + 3, 9001} {
		for _, percent := range []int{30, 90, 100} {
			for _, most := range []int64{100, 1 << 39, 1 << 45} {
				checkTotalsByCodes[uint8](t, rng, rows, percent, 7, most)
				checkTotalsByCodes[uint8](t, rng, rows, percent, 256, most)
				checkTotalsByCodes[uint16](t, rng, rows, percent, allLanes, most)
				checkTotalsByCodes[uint16](t, rng, rows, percent, allLanes+1, most)
			}
		}
	}
}

func checkTotalsByCodes[C Code](t *testing.T, rng *rand.Rand, rows, percent, bound int, most int64) {
	t.Helper()
	codes, values, mask := make([]C, rows), make([]int64, rows), make([]uint64, kernel.Words(rows))
	want, wantCounts := make([]CountSum, bound), make([]uint64, bound)
	for i := range rows {
		codes[i], values[i] = C(rng.Uint32()), int64(rng.Uint64())
		if rng.IntN(100) < percent {
			mask[i>>6] |= 1 << (i & 63)
			codes[i], values[i] = C(bound-1-rng.IntN(bound)>>rng.IntN(12)), rng.Int64N(2*most)
			wantCounts[codes[i]]++
			want[codes[i]].N++
			want[codes[i]].Sum += values[i] - most
		}
	}
	if percent == 100 {
		mask = nil
	}
	got, counts := make([]CountSum, bound), make([]uint64, bound)
	SumCodes(got, codes, values, -most, mask, uint64(most))
	CountCodes(counts, codes, mask)
	if !slices.Equal(got, want) || !slices.Equal(counts, wantCounts) {
		t.Fatalf("%d %% of %d rows with %d codes of %T and values up to %d have other totals", percent, rows, bound, codes[0], most)
	}
}
