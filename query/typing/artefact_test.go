package typing

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestArtefactsOfAnySizeAreShortened moves short decimals by as much as arithmetic may.
func TestArtefactsOfAnySizeAreShortened(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for range 5000 {
		short := float64(101+r.Int64N(int64(math.Pow10(3+r.IntN(7))))) / 100
		moved := short + float64(r.IntN(31)-15)*(math.Nextafter(short, math.Inf(1))-short)
		text, want := strconv.FormatFloat(moved, 'f', 10, 64), strconv.FormatFloat(short, 'f', -1, 64)
		if short < 1e6 {
			text = strconv.FormatFloat(moved, 'f', 15, 64)
		}
		if got, ok := Shortened(text); !ok || got != want {
			t.Fatalf("%s is %q, %v; want %s", text, got, ok, want)
		}
	}
	if got, ok := Shortened("1428.4285714285713"); ok {
		t.Errorf("a seventh is taken for %s", got)
	}
}
