package exact

import (
	"bytes"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/testseed"
)

// withError returns a number as an approximate one that is off by some units of its last decimal.
func withError(x Number, units int64) Number {
	x, _ = Approximate(x)
	x.n.AddInt64(units)
	return x
}

// areOneValue says whether two numbers are equal for comparisons, joins, groups, sorts, ranks and rows.
func areOneValue(x, y Number) bool {
	return Cmp(x, y) == 0 && x.Hash() == y.Hash() && x.SortKey() == y.SortKey() && x.SortFloat() == y.SortFloat() &&
		bytes.Equal(x.AppendCanonical(nil), y.AppendCanonical(nil)) &&
		bytes.Equal(x.AppendSortTail(nil), y.AppendSortTail(nil)) &&
		bytes.Equal(x.AppendExactText(nil), y.AppendExactText(nil)) &&
		slices.Equal(x.AppendOrdered(nil), y.AppendOrdered(nil))
}

func TestApproximateFractionsAreSortedAndGroupedWithExactOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	for range 10_000 {
		den := 1 + r.Int64N([]int64{10, 1000, MaxSumDenominator}[r.IntN(3)])
		fraction := Ratio64(r.Int64N(2000*den+1)-1000*den, den, 0)
		if x := withError(fraction, r.Int64N(201)-100); !areOneValue(x, fraction) {
			t.Fatalf("%v is taken for %v, not for %v", x.rat(), x.Compared().rat(), fraction.rat())
		}
	}
}

// Each of these lies very near a fraction with a smaller denominator.
func TestApproximateFractionIsNotTakenForItsNeighbour(t *testing.T) {
	for _, terms := range [][2]int64{{126755401338468, 704149947191}, {379844987456337, 472373539015}, {367059306885346, 476348674565}} {
		fraction := Ratio64(terms[0], terms[1], 0)
		if x := withError(fraction, 7); !areOneValue(x, fraction) {
			t.Errorf("%v is taken for %v", fraction.rat(), x.Compared().rat())
		}
	}
}

func TestTwoCalculationsOfASumAreOneValue(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	for range 2000 {
		factor := 1 + r.Int64N([]int64{10, 1000, 1_000_000}[r.IntN(3)])
		first := 1 + r.Int64N([]int64{1, 1000, 1_000_000}[r.IntN(3)])
		var plain, scaled QuotientSum
		for i := range 2 + r.Int64N(60) {
			plain.Add(Ratio64(1, first+i, 0))
			scaled.Add(Ratio64(factor, first+i, 0))
		}
		sum, _ := plain.Value(false)
		want, _ := scaled.Value(false)
		got, _ := Calculate(plan.Mul, sum, FromInt(factor))
		back, _ := Calculate(plan.Div, want, FromInt(factor))
		apart, _ := Calculate(plan.Sub, got, want)
		// Dividing an exact sum may give a fraction whose denominator no approximation can tell.
		isOneBack := areOneValue(back, sum) || !back.approximate && back.reduced().den().float() > MaxSumDenominator && Cmp(back, sum) == 0
		if !areOneValue(got, want) || !isOneBack || apart.Sign() != 0 {
			t.Fatalf("%d times the sum of %d terms from 1/%d on is %v and %v", factor, plain.Count(), first, got.rat(), want.rat())
		}
	}
}

func TestApproximateNumbersKeepTheirOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 4))
	for range 10_000 {
		x, _ := Approximate(anyQuotient(r, 120, 120))
		y := x
		y.n, _ = y.n.Add(Int128{0, 1 + r.Uint64()>>r.IntN(64)})
		if CmpAllDigits(x, y) != -1 || CmpAllDigits(y, x) != 1 {
			t.Fatalf("not all digits of %v and %v count", x.rat(), y.rat())
		}
		apart, _ := new(big.Rat).Sub(y.rat(), x.rat()).Float64()
		mustDiffer := apart > max(1e-20*max(x.size(), y.size()), 1e-27) && max(x.size(), y.size()) > 2*negligible
		order := Cmp(x, y)
		if order > 0 || order == 0 && mustDiffer || order != 0 && Cmp(x.Compared(), y.Compared()) != order {
			t.Fatalf("%v is compared as %d with %v", x.rat(), order, y.rat())
		}
		if Cmp(x.Compared(), x) != 0 || x.SortFloat() != x.Compared().Float64() {
			t.Fatalf("%v is in the group of %v", x.rat(), x.Compared().rat())
		}
	}
}

func TestApproximateResultsAgreeWithBigNumbers(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 5))
	for range 10_000 {
		x, _ := Approximate(anyQuotient(r, 126, 126))
		y := anyQuotient(r, 126, 126)
		if r.IntN(2) == 0 {
			x, y = y, x
		}
		op := plan.Add + plan.ArithOp(r.IntN(4))
		if op == plan.Div && y.Sign() == 0 {
			continue
		}
		want := ratOperators[op](new(big.Rat), x.rat(), y.rat())
		size, _ := new(big.Rat).Abs(want).Float64()
		got, err := Calculate(op, x, y)
		if err != nil && size > 0x1p126 {
			continue
		}
		if op == plan.Add || op == plan.Sub {
			size = x.size() + y.size()
		}
		off, _ := want.Abs(want.Sub(want, got.rat())).Float64()
		if err != nil || !got.approximate || off > max(1e-36*size, 1e-38) {
			t.Fatalf("operator %d of %v and %v: got %v (%v), which is off by %g", op, x.rat(), y.rat(), got.rat(), err, off)
		}
		if back, _, err := ReadCanonical(got.AppendFraction(nil)); err != nil || back != got {
			t.Fatalf("%v is read as %v (%v)", got.rat(), back.rat(), err)
		}
	}
}

func TestComparedDigitsOfApproximateNumbers(t *testing.T) {
	for digits, want := range map[string]string{
		"0.000000000000000000499000":            "0",
		"0.000000000000000003614159265358979":   "0.000000000000000003614159265",
		"0.000003141592653589793238462643":      "0.00000314159265358979323846",
		"-2.718281828459045235360287471352":     "-2.71828182845904523536",
		"0.99999999999999999999999999":          "1",
		"1414213.562373095048801688724209698":   "1414213.5623730950488",
		"31415926535897932384626433.8327950288": "31415926535897932384600000",
	} {
		exact, _ := Parse(digits)
		x := withError(exact, 0)
		if got := string(x.AppendExactText(nil)); got != want {
			t.Errorf("%s: got %s, want %s", digits, got, want)
		}
		kept := Decimal(x.n, x.kept)
		if CmpAllDigits(kept, x) != -1 || CmpAllDigits(x, kept) != 1 {
			t.Errorf("%s does not come after the exact number with its digits", digits)
		}
		if back, _, _ := ReadCanonical(kept.AppendFraction(nil)); back.approximate || Cmp(back, kept) != 0 {
			t.Errorf("the exact number with the digits of %s is read as %v", digits, back.rat())
		}
	}
}

func BenchmarkApproximate(b *testing.B) {
	var sum QuotientSum
	for i := range int64(50) {
		sum.Add(Ratio64(1, i+1, 0))
	}
	x, _ := sum.Value(false)
	b.Run("divide", func(b *testing.B) {
		for b.Loop() {
			Calculate(plan.Div, x, x)
		}
	})
	b.Run("sort", func(b *testing.B) {
		for b.Loop() {
			x.SortFloat()
		}
	})
}
