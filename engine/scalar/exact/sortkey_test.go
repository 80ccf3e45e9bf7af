package exact

import (
	"bytes"
	"cmp"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestSortKeysEqualThoseOfBigNumbers(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for range 10_000 {
		width := []int{56, 127}[r.IntN(2)]
		x := anyQuotient(r, width, width)
		var want SortKey
		want.High, _ = x.rat().Float64()
		want.Low, _ = new(big.Rat).Sub(x.rat(), new(big.Rat).SetFloat64(want.High)).Float64()
		if got := x.SortKey(); got != want {
			t.Fatalf("%v: got %v, want %v", x.rat(), got, want)
		}
		var column Fractions
		column.Append(x)
		column.Scale = uint8(r.IntN(4))
		if got, want := column.SortKey(0), column.At(0).SortKey(); got != want {
			t.Fatalf("%v in a column: got %v, want %v", column.At(0).rat(), got, want)
		}
	}
}

func TestSortTailsOrderWhatFloatsCannot(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	order := func(x, y Number) int {
		return cmp.Or(cmp.Compare(x.SortFloat(), y.SortFloat()), bytes.Compare(x.AppendSortTail(nil), y.AppendSortTail(nil)))
	}
	ties := 0
	for range 3000 {
		width := []int{8, 24, 26, 62}[r.IntN(4)]
		short := anyQuotient(r, width, width)
		near := []Number{short}
		for range 3 {
			// Both terms get the same large factor, and the numerator is then moved by little.
			factor := Uint(1<<63 + r.Uint64N(1<<62))
			num, den := short.Fraction()
			num, _ = num.Mul(factor)
			den, _ = den.Mul(factor)
			num.AddInt64(r.Int64N(5) - 2)
			near = append(near, newQuotient(num, den))
		}
		for _, x := range near {
			var column Fractions
			column.Append(x)
			if column.HasShortSortTail(0) && string(x.AppendSortTail(nil)) != ShortSortTail {
				t.Fatalf("%v has another tail in a column", x.rat())
			}
			for _, y := range near {
				want := x.rat().Cmp(y.rat())
				if got := order(x, y); got != want {
					t.Fatalf("%v is sorted as %d beside %v", x.rat(), got, y.rat())
				}
				if want != 0 && x.SortFloat() == y.SortFloat() {
					ties++
				}
			}
		}
	}
	if ties < 1000 {
		t.Errorf("only %d pairs needed their tails", ties)
	}
}
