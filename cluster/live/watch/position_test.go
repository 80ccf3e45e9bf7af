package watch

import (
	"math"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func samplePositions() []Position {
	largest := Position{base: math.MaxUint32, liveSince: math.MinInt64, history: math.MaxUint32, groups: schema.Groups, listing: math.MaxUint32, listed: math.MaxUint64}
	for i := range largest.numbers {
		largest.numbers[i] = math.MaxUint64
	}
	return []Position{{base: 1, groups: 1}, {base: 2, liveSince: 1_790_000_000_000, history: 7, groups: 4, numbers: [schema.Groups]uint64{5, 0, 300, 1}}, largest}
}

func TestPositionText(t *testing.T) {
	for _, p := range samplePositions() {
		text := p.String()
		if back, err := ParsePosition(text); err != nil || back != p {
			t.Errorf("%s comes back as %s, %v", text, back, err)
		}
		for i := range text {
			for _, wrong := range []string{text[:i], text[:i] + "B" + text[i+1:], text + text[:i+1]} {
				if _, err := ParsePosition(wrong); err == nil && wrong != text {
					t.Fatalf("%q is taken for a position", wrong)
				}
			}
		}
	}
}

func FuzzPosition(f *testing.F) {
	for _, p := range samplePositions() {
		f.Add(p.String())
	}
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := ParsePosition(text); err == nil && (p.String() != text || p.groups == 0) {
			t.Errorf("%q is read as %s", text, p)
		}
	})
}
