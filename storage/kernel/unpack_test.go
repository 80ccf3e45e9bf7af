package kernel

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func wordsWithEdges(rng *rand.Rand, n int) []uint64 {
	return random(rng, n, []uint64{0, math.MaxUint64}, func(r uint64) uint64 { return r })
}

func TestExtractField(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	eachVersion(t, func(t *testing.T) {
		for n := range 20 {
			f := Field{rng.Uint64N(64), rng.Uint64(), rng.Uint64N(64), rng.Uint64(), rng.Uint64()}
			low, high, got, want := wordsWithEdges(rng, n), wordsWithEdges(rng, n), make([]uint64, n+1), make([]uint64, n+1)
			for i := range n {
				want[i] = f.Add + ((low[i]&f.LowMask)>>f.Down | (high[i]&f.HighMask)<<f.Up)
			}
			ExtractField(got[:n], low, high, &f)
			if !slices.Equal(got, want) {
				t.Fatalf("%+v: %x, want %x", f, got, want)
			}
		}
	})
}

func TestRepeatRuns(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	eachVersion(t, func(t *testing.T) {
		for round := range 40 {
			width, ends := 1<<(round%4), wordsWithEdges(rng, round/4)
			values := wordsWithEdges(rng, Count(ends)*width/8+1+RunSlack)
			got := make([]uint64, 8*width*len(ends)+1)
			want, rest := make([]byte, 8*len(got)), Lanes[uint8](values)
			for i := range 64 * len(ends) {
				copy(want[i*width:], rest[:width])
				rest = rest[width*int(ends[i/64]>>(i%64)&1):]
			}
			RepeatRuns(got, values, ends, width)
			if !slices.Equal(Lanes[uint8](got), want) {
				t.Fatalf("wrong values of %d bytes for the ends %x", width, ends)
			}
		}
	})
}
