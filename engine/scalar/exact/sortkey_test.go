package exact

import (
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

// withError returns a number as an approximate one that is off by some units of its last decimal.
func withError(x Number, units int64) Number {
	x, _ = Approximate(x)
	x.n.AddInt64(units)
	return x
}

func TestApproximateFractionsAreSortedAndGroupedWithExactOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	for range 10_000 {
		fraction := Ratio64(r.Int64N(2001)-1000, 1+r.Int64N(1000), 0)
		x := withError(fraction, r.Int64N(201)-100)
		if x.SortKey() != fraction.SortKey() || Cmp(x.PeerValue(), fraction) != 0 {
			t.Fatalf("%v is not sorted as %v", x.rat(), fraction.rat())
		}
		if key := x.GroupKey(6); key.approximate || key.rat().Cmp(fraction.rat()) != 0 {
			t.Fatalf("%v is not in the group of %v", x.rat(), fraction.rat())
		}
	}
}

func TestApproximateNumbersKeepTheirOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	for range 10_000 {
		x := newApproximate(anyWidth(r, 125), keptDecimals)
		units := int64(anyWidth(r, 40).Lo)
		y := withError(x, units)
		if CmpAllDigits(x, y) != -1 || CmpAllDigits(y, x) != 1 {
			t.Fatalf("not all digits of %v and %v count", x.rat(), y.rat())
		}
		// Ten times what Cmp disregards lies beyond any rounding.
		mustDiffer := float64(units) > 10*max(negligible*1e24, negligibleShare*y.n.abs().float())
		if order := Cmp(x.SortValue(), y.SortValue()); order > 0 || order == 0 && mustDiffer {
			t.Fatalf("%v is sorted as %d beside %v", x.rat(), order, y.rat())
		}
		if key := x.GroupKey(uint8(r.IntN(19))); Cmp(key, x) != 0 {
			t.Fatalf("%v is in the group of %v", x.rat(), key.rat())
		}
	}
}

func TestSignificantDigitsOfApproximateNumbers(t *testing.T) {
	for digits, want := range map[string]string{
		"0.000000000000000000499000":       "0",
		"0.000000000000000003600001":       "0.000000000000000003600001",
		"0.000001234567890123456789":       "0.00000123456789012346",
		"-1.234567890123456789012345":      "-1.234567890123456789",
		"1234567.890123456789012345678901": "1234567.89012345678901",
	} {
		exact, _ := Parse(digits)
		x := withError(exact, 0)
		if got := x.significant(15).String(); got != want {
			t.Errorf("%s: got %s, want %s", digits, got, want)
		}
		if key := x.GroupKey(6); key != x && want != "0" {
			t.Errorf("%s loses digits as a key: %v", digits, key.rat())
		}
		if kept := Decimal(x.n, x.kept); CmpAllDigits(kept, x) != -1 || CmpAllDigits(x, kept) != 1 {
			t.Errorf("%s does not come after the exact number with its digits", digits)
		}
	}
}
