package kernel

import (
	"slices"
	"testing"
)

// TestAddCodes holds each version against one row at a time, for every value of a code and lengths round a word. What lies beyond
// the codes stays as it is.
func TestAddCodes(t *testing.T) {
	eachVersion(t, func(t *testing.T) {
		for _, n := range []int{0, 1, 63, 64, 65, 1000, Rows + 1} {
			const mul, add = 259, 40_000
			narrow, wide, before := make([]uint8, n), make([]uint16, n), make([]uint16, n+64)
			for i := range before {
				before[i] = uint16(i * 7919)
			}
			want8, want16 := slices.Clone(before), slices.Clone(before)
			for i := range n {
				narrow[i], wide[i] = uint8(i*37), uint16(i*37)
				want8[i] = uint16(int(before[i]) + int(narrow[i])*mul + add)
				want16[i] = uint16(int(before[i]) + int(wide[i])*mul + add)
			}
			got8, got16 := slices.Clone(before), slices.Clone(before)
			AddCodes8(got8, narrow, mul, add)
			AddCodes16(got16, wide, mul, add)
			if !slices.Equal(got8, want8) || !slices.Equal(got16, want16) {
				t.Errorf("%d codes are added wrongly", n)
			}
		}
	})
}
