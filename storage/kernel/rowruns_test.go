package kernel

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestAccumulatorsOfRuns(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	eachVersion(t, func(t *testing.T) {
		for _, n := range []int{256, 257, 1023, 1024, 1025, 1088, 3000} {
			var got, want struct {
				set              [RowWords]uint64
				counts, selected [Rows]uint16
				sums             [Rows]int64
			}
			rows, x, sel := make([]uint16, n), make([]uint32, n), make([]uint64, Words(n))
			row := uint16(math.MaxUint16)
			for i := range rows {
				if i > 120 && rng.IntN(8) == 0 {
					row = uint16(rng.IntN(200))
				}
				rows[i], x[i] = row, rng.Uint32()
				taken := Bit(rng.IntN(4) > 0)
				sel[i>>6] |= taken << (i & 63)
				want.set[row>>6] |= 1 << (row & 63)
				want.counts[row]++
				want.selected[row] += uint16(taken)
				want.sums[row] += int64(x[i]) - 1<<31
			}
			SetRows(&got.set, rows)
			Count16(&got.counts, rows)
			Count16Sel(&got.selected, rows, sel)
			Sum32(&got.sums, rows, x, -1<<31)
			if !inRuns(rows) || got != want {
				t.Fatalf("%d events have wrong totals, or no runs", n)
			}
		}
	})
}
