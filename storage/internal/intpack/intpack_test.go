package intpack

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/testseed"
)

// read returns the values of an array, on which At and Unpack must agree.
func read(t *testing.T, a *Array) []uint64 {
	t.Helper()
	dirty := func(words int) []uint64 { return slices.Repeat([]uint64{math.MaxUint64}, words) }
	unpacked, values := kernel.Lanes[uint8](a.Unpack(dirty)), make([]uint64, a.Len)
	for i := range values {
		copy(kernel.Lanes[uint8](values[i:]), unpacked[i*a.Width:][:a.Width])
		if a.At(i) != values[i] {
			t.Fatalf("value %d is %d alone, and %d unpacked", i, a.At(i), values[i])
		}
	}
	return values
}

func TestRoundTripAndDamage(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	var p Packer
	for range 3000 {
		a := Array{Len: []int{1, 2, 63, 64, 65, 256, 511, 512, 513, 1500}[rng.IntN(10)], Width: 1 << rng.IntN(4)}
		valueBits, run := rng.IntN(8*a.Width+1), []int{1, 3, 100}[rng.IntN(3)]
		top, spread := uint64(1)<<(8*a.Width)-1, uint64(1)<<valueBits-1
		least := []uint64{0, top - spread, (top - spread) / 2}[rng.IntN(3)]
		values, v := make([]uint64, a.Len), least+spread
		for i := range values {
			if rng.IntN(run) == 0 {
				v = least + rng.Uint64()&spread
			}
			values[i] = v
		}
		a.Words = p.Append([]uint64{7}, slices.Clone(values), a.Width)[1:]
		if len(a.Words) == 0 {
			if valueBits <= 4*a.Width || run == 100 && a.Len > 500 {
				t.Fatalf("%+v of %d bits in runs of %d is not packed", a, valueBits, run)
			}
			continue
		}
		if !a.Valid() || !slices.Equal(read(t, &a), values) {
			t.Fatalf("%d values of %d bytes and %d bits in runs of %d have changed", a.Len, a.Width, valueBits, run)
		}
		a.Words[rng.IntN(min(len(a.Words), 32))] ^= 1 << rng.IntN(1+rng.IntN(64))
		if a.Valid() {
			read(t, &a)
		}
	}
}
