package kernel

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestFind holds that each version finds what the portable one does, which is at least every place of the text.
func TestFind(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		draw := func(n int, letters string) []byte {
			out := make([]byte, n)
			for i := range out {
				out[i] = letters[rng.IntN(len(letters))]
			}
			return out
		}
		for range 2000 {
			x, text, fold := draw(rng.IntN(400), "aaabbAB\xc3"[:7+rng.IntN(2)]), draw(1+rng.IntN(7), "aabA"), rng.IntN(2) == 0
			needle := NewNeedle(string(text), fold)
			got, want := make([]uint64, rng.IntN(8)), make([]uint64, 8)
			want = want[:len(got)]
			if found := Find(got, x, &needle); found != findGo(want, x, &needle) || !slices.Equal(got, want) || found != Any(got) {
				t.Fatalf("%q in %q: %x, %v; want %x", text, x, got, found, want)
			}
			for i := range min(len(x), 64*len(got)) {
				here := x[i:min(i+len(text), len(x))]
				must := bytes.Equal(here, text) || fold && (x[i] >= 0x80 || bytes.EqualFold(here, text))
				if found := got[i>>6]>>(i&63)&1 != 0; must && !found || found && !must && len(text) <= 4 {
					t.Fatalf("%q at %d of %q: %v", text, i, x, found)
				}
			}
			other := NewNeedle("zz", false)
			if Find(got, x, &other) || !slices.Equal(got, want) {
				t.Fatalf("a needle that is not in %q changed the places", x)
			}
		}
	})
}
