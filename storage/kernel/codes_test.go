package kernel

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestAddCodes holds each version against one row at a time, for every value of a code and lengths round a word. What lies beyond
// the codes stays as it is.
func TestAddCodes(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		for _, n := range []int{0, 1, 63, 64, 65, 1000, Rows + 1} {
			for _, sel := range [][]uint64{nil, randomSelection(rng, n, 50)} {
				const mul, add = 259, 40_000
				narrow, wide, before := make([]uint8, n), make([]uint16, n), make([]uint16, n+64)
				for i := range before {
					before[i] = uint16(i * 7919)
				}
				want8, want16 := slices.Clone(before), slices.Clone(before)
				for i := range n {
					narrow[i], wide[i] = uint8(i*37), uint16(i*37)
					if sel == nil || isSelected(sel, i) {
						want8[i] = uint16(int(before[i]) + int(narrow[i])*mul + add)
						want16[i] = uint16(int(before[i]) + int(wide[i])*mul + add)
					}
				}
				got8, got16 := slices.Clone(before), slices.Clone(before)
				AddSelectedCodes8(got8, narrow, sel, mul, add)
				AddSelectedCodes16(got16, wide, sel, mul, add)
				if !slices.Equal(got8, want8) || !slices.Equal(got16, want16) {
					t.Errorf("%d codes are added wrongly; with a selection: %t", n, sel != nil)
				}
			}
		}
	})
}

// TestDivideCodes divides every code, so it meets each multiple of a divisor and the number before it.
func TestDivideCodes(t *testing.T) {
	seed := testseed.Draw(t)
	all := make([]uint16, Rows+5)
	for i := range all {
		all[i] = uint16(i)
	}
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		divisors := []int32{1, 2, 3, 41, 225, 3600, 43_200, 1 << 16}
		for range 20 {
			divisors = append(divisors, 1+rng.Int32N(1<<16>>rng.IntN(12)))
		}
		got := make([]uint16, len(all))
		for _, by := range divisors {
			for _, plus := range []int32{0, rng.Int32N(1 << 16), -rng.Int32N(1 << 16), 1 << 16} {
				DivideCodes(got, all, plus, by)
				for i, x := range all {
					if want := (int32(x) + plus) / by; int32(x)+plus >= 0 && want < Rows && int32(got[i]) != want {
						t.Fatalf("(%d + %d) / %d is %d, want %d", x, plus, by, got[i], want)
					}
				}
			}
		}
	})
}

func TestLowBits(t *testing.T) {
	seed := testseed.Draw(t)
	eachVersion(t, func(t *testing.T) {
		rng := rand.New(rand.NewPCG(seed, 1))
		for _, n := range []int{0, 1, 15, 16, 17, 1000} {
			x, plus := randomValues[int64](rng, n), int64(rng.Uint64())
			got8, got16 := make([]uint8, n+1), make([]uint16, n+1)
			LowBits8(got8, x, plus)
			LowBits16(got16, x, plus)
			for i, v := range x {
				if got8[i] != uint8(v+plus) || got16[i] != uint16(v+plus) {
					t.Fatalf("value %d of %d is %#x, and has the low bits %#x and %#x", i, n, v+plus, got8[i], got16[i])
				}
			}
			if got8[n] != 0 || got16[n] != 0 {
				t.Errorf("wrote beyond %d values", n)
			}
		}
	})
}
