package column

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func floatFixture(values ...float64) *fixture {
	f := newFixture(schema.Type{Kind: schema.KindFloat})
	for i, v := range values {
		f.put(i, cell{ok: true, f: v})
	}
	return f
}

func TestEncodingsOfFloats(t *testing.T) {
	for _, c := range []struct {
		values []float64
		enc    Encoding
	}{
		{[]float64{0.1, 0.1}, Const},
		{[]float64{1, 0.1, 52.22977, -179.9999999}, Scaled},
		{[]float64{math.MaxInt32, -math.MaxInt32}, Scaled},
		{[]float64{0, 1e-9}, Scaled},
		{[]float64{0, 1e-10}, Floats},
		{[]float64{0, math.MaxInt32 + 1}, Floats},
		{[]float64{1e9, 1, 0.5}, Floats},
		{[]float64{0.1, 0.2, math.Nextafter(0.3, 1)}, Floats},
		{[]float64{0, -math.SmallestNonzeroFloat64}, Floats},
		{[]float64{1, 2, math.Inf(1)}, Floats},
	} {
		f := floatFixture(c.values...)
		f.checkImage(t, 0)
		if err := check(f.c, f.model); err != nil || f.c.Enc() != c.enc || f.restored().Enc() != c.enc {
			t.Errorf("%v are %v, and %v when restored; want %v: %v", c.values, f.c.Enc(), f.restored().Enc(), c.enc, err)
		}
	}
}

// TestScaledRange holds that exactly the raw values between the two that are returned lie within the bounds. Values rise
// with raw values, so the neighbours of both tell.
func TestScaledRange(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	for _, power := range powersOfTen {
		c := floatFixture(0, 1/power).c
		bound := func(k int32) float64 {
			v := float64(k) / power
			return []float64{v, math.Nextafter(v, math.Inf(1)), math.Nextafter(v, math.Inf(-1)), v + 0.5/power, v * 1e300, math.Inf(int(k))}[r.IntN(6)]
		}
		for range 20_000 {
			k := []int32{0, math.MinInt32, math.MaxInt32 - 1, int32(r.Uint32())}[r.IntN(4)]
			lo, hi := bound(k), bound(k+r.Int32N(2))
			first, last, ok := c.ScaledRange(lo, hi)
			near := uint32(k) ^ scaledZero
			for _, raw := range []uint32{first - 1, first, last, last + 1, near - 1, near, near + 1, 0, math.MaxUint32} {
				if v := c.unscale(raw); (lo <= v && v <= hi) != (ok && first <= raw && raw <= last) {
					t.Fatalf("seed %d: %v to %v are raw %d to %d (%v), but %d stands for %v", seed, lo, hi, first, last, ok, raw, v)
				}
			}
		}
	}
}
