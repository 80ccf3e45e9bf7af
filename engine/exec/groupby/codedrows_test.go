package groupby

import (
	"slices"
	"testing"
)

// TestCombine: a row of an earlier strip gets that strip's code, whatever the array of the last strip has in its place.
func TestCombine(t *testing.T) {
	const stride, null = 3, 9
	for name, last := range map[string]codedRows{
		"bytes":    {offset: 2, u8: []uint8{1, 200, 0, 4}},
		"words":    {offset: 2, u16: []uint16{1, 60_000, 0, 4}},
		"constant": {offset: 2},
	} {
		last.mask = []uint64{0b1101}
		combined := []uint16{0, 1, 2, 0}
		combine(combined, []codedRows{{mask: []uint64{0b0010}, offset: null}, last}, stride)
		want := []uint16{3 * stride, 1 + null*stride, 2 + 2*stride, 6 * stride}
		if last.isConstant() {
			want[0], want[3] = 2*stride, 2*stride
		}
		if !slices.Equal(combined, want) {
			t.Errorf("%s: %d, want %d", name, combined, want)
		}
	}
}
