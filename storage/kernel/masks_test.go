package kernel

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestMasks(t *testing.T) {
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
		for _, n := range lengths {
			rows := random(rng, n, []uint16{0, 1, Rows - 1}, func(x uint64) uint16 { return uint16(x % uint64(n)) })
			values := random(rng, n, []uint8{0, 31, 32, 255}, func(x uint64) uint8 { return uint8(x) })
			got, want := new([Rows]uint32), new([Rows]uint32)
			SetMaskBits(got, rows, values)
			for i, row := range rows {
				want[row] |= 1 << (values[i] % 32)
			}
			if *got != *want {
				t.Fatalf("the masks of %d values differ", n)
			}
			masks := random(rng, n, []uint32{0, math.MaxUint32}, func(x uint64) uint32 { return uint32(x) })
			counts := make([]uint8, n+1)
			CountMaskBits(counts, masks)
			for i, mask := range append(masks, 0) {
				if int(counts[i]) != bits.OnesCount32(mask) {
					t.Fatalf("mask %d of %d: %b has %d bits", i, n, mask, counts[i])
				}
			}
		}
	})
}
