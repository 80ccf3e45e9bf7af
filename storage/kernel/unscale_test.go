package kernel

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestUnscale(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for _, v := range versions {
		for _, n := range lengths {
			x := random(rng, n+1, []uint32{0, 1<<31 - 1, 1 << 31, math.MaxUint32}, func(r uint64) uint32 { return uint32(r) })[1:]
			got, divisor := make([]float64, n+1), math.Pow10(n%10)
			v.unscale(got[:n], x, divisor)
			for i, raw := range x {
				if want := float64(int64(raw)-1<<31) / divisor; math.Float64bits(got[i]) != math.Float64bits(want) {
					t.Fatalf("%s, %d values: %d gives %v, want %v", v.name, n, raw, got[i], want)
				}
			}
			if got[n] != 0 {
				t.Fatalf("%s wrote beyond %d values", v.name, n)
			}
		}
	}
}
