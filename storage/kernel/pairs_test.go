package kernel

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestFindPairs(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		for range 1000 {
			checkFindPairs(t, rng)
		}
	})
}

func checkFindPairs(t *testing.T, rng *rand.Rand) {
	t.Helper()
	var p Pairs
	var has [3][256]bool
	for k, set := range []*ByteSet{&p.Alone, &p.First, &p.Second} {
		for range rng.IntN([]int{3, 40, 40}[k]) {
			c := uint8(rng.Uint32())
			set.Add(c)
			has[k][c] = true
		}
	}
	x := make([]byte, rng.IntN(3000))
	for i := range x {
		x[i] = uint8(rng.Uint32())
	}
	var want uint64
	spans := make([]Span, rng.IntN(65))
	for i := range spans {
		from := rng.IntN(len(x)*(i+1)/len(spans) + 1)
		to := min(from+[]int{rng.IntN(4), 62 + rng.IntN(4), rng.IntN(300)}[rng.IntN(3)], len(x))
		spans[i] = Span{uint32(from), uint32(to)}
		for at := from; at < to; at++ {
			want |= Bit(has[0][x[at]] || at+1 < to && has[1][x[at]] && has[2][x[at+1]]) << i
		}
	}
	if got := FindPairs(x, spans, &p); got != want {
		t.Fatalf("spans %v of %d bytes: found %064b, want %064b", spans, len(x), got, want)
	}
}
