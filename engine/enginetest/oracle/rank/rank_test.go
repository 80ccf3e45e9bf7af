package rank_test

import (
	"math/big"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/rank"
)

func TestShare(t *testing.T) {
	for _, c := range []struct {
		size, want int
		percent    string
	}{{0, 0, "5"}, {1, 1, "0.0001"}, {100, 5, "5"}, {101, 6, "5"}, {3, 3, "100"}, {200, 1, "0.5"}, {201, 2, "0.5"}, {1000, 333, "33.3"}} {
		p, _ := new(big.Rat).SetString(c.percent)
		if got := rank.Share(c.size, p); got != c.want {
			t.Errorf("%s percent of %d: %d, not %d", c.percent, c.size, got, c.want)
		}
	}
}

func TestPart(t *testing.T) {
	for _, c := range []struct {
		size int
		n    uint64
		want []uint64
	}{{7, 3, []uint64{1, 1, 1, 2, 2, 3, 3}}, {6, 3, []uint64{1, 1, 2, 2, 3, 3}}, {2, 5, []uint64{1, 2}}, {3, 1, []uint64{1, 1, 1}}} {
		for i, want := range c.want {
			if got := rank.Part(i, c.size, c.n); got != want {
				t.Errorf("rank %d of %d in %d parts: %d, not %d", i, c.size, c.n, got, want)
			}
		}
	}
}

func TestNearest(t *testing.T) {
	for _, c := range []struct{ p, size, want int }{{50, 1, 0}, {50, 2, 0}, {50, 3, 1}, {75, 4, 2}, {75, 5, 3}, {1, 100, 0}, {1, 101, 1}, {100, 7, 6}} {
		if got := rank.Nearest(c.p, c.size); got != c.want {
			t.Errorf("p%d of %d: %d, not %d", c.p, c.size, got, c.want)
		}
	}
}

func TestDeviation(t *testing.T) {
	var of []*big.Rat
	for _, n := range []int64{2, 4, 4, 4, 5, 5, 7, 9} {
		of = append(of, big.NewRat(n, 1))
	}
	if got := rank.Deviation(of); got != 2 {
		t.Error(got)
	}
	if got := rank.Deviation(of[:1]); got != 0 {
		t.Error(got)
	}
	tiny, huge := new(big.Rat).SetFloat64(5e-324), new(big.Rat).SetFloat64(1e300)
	if got := rank.Deviation([]*big.Rat{tiny, huge}); got != 5e299 {
		t.Error(got)
	}
}
