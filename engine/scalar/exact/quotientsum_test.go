package exact

import (
	"errors"
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/testseed"
)

// anyWidth draws an integer that is not zero, with up to so many bits. Many are next to a power of two.
func anyWidth(r *rand.Rand, most int) Int128 {
	width := uint(1 + r.IntN(most))
	n := Int128{r.Int64() | 1<<62, r.Uint64()}.Big()
	n.Rsh(n, 127-width)
	if r.IntN(4) == 0 && width > 2 {
		n.Lsh(big.NewInt(1), width-1).Add(n, big.NewInt(r.Int64N(3)-1))
	}
	x, _ := FromBig(n)
	return x
}

func anyQuotient(r *rand.Rand, numBits, denBits int) Number {
	num := anyWidth(r, numBits)
	if r.IntN(3) == 0 {
		num, _ = num.Neg()
	}
	return newQuotient(num, anyWidth(r, denBits))
}

// agreeTo18Decimals is stricter than Cmp for large numbers.
func agreeTo18Decimals(x, y Number) bool {
	apart, _ := new(big.Rat).Sub(x.rat(), y.rat()).Float64()
	return Cmp(x, y) == 0 && math.Abs(apart) < negligible
}

func TestWideDivisionsEqualThoseOfBigNumbers(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	for range 10_000 {
		x, factor := anyQuotient(r, 127, 127), anyWidth(r, 127)
		num, den := x.Fraction()
		want, fits := FromBig(quoRoundBig(new(big.Int).Mul(num.Big(), factor.Big()), den.Big()))
		if got, ok := mulDiv(num, factor, den); ok && (!fits || got != want) || !ok && fits && want.Hi != math.MinInt64 {
			t.Fatalf("%v times %v: got %v, want %v", x, factor, got, want)
		}
		if want, _ := x.rat().Float64(); x.Float64() != want {
			t.Fatalf("%v: got %v, want %v", x, x.Float64(), want)
		}
	}
}

func TestCalculateRoundsOnlyWhatDoesNotFit(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	for range 3000 {
		op := []plan.ArithOp{plan.Add, plan.Sub, plan.Mul, plan.Div}[r.IntN(4)]
		operands := [2]Number{anyQuotient(r, 100, 100), anyQuotient(r, 100, 100)}
		narrow := exactIfItFits
		for i := range operands {
			if r.IntN(3) == 0 {
				operands[i], _ = Approximate(operands[i])
				narrow = approximateRat
			}
		}
		x, y := operands[0], operands[1]
		if y.Sign() == 0 {
			continue
		}
		want, wantErr := narrow(ratOperators[op](new(big.Rat), x.rat(), y.rat()))
		got, err := Calculate(op, x, y)
		if !errors.Is(err, wantErr) || !agreeTo18Decimals(got, want) || got.approximate != want.approximate {
			t.Fatalf("operator %d of %v and %v: got %v (%v), want %v (%v)", op, x, y, got, err, want, wantErr)
		}
	}
}

func TestQuotientSumDependsOnlyOnTheTrueSum(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	for range 3000 {
		numBits, denBits := 1+r.IntN(70), []int{1, 4, 10, 41, 70}[r.IntN(5)]
		sums, truth := make([]QuotientSum, 2), new(big.Rat)
		for range 1 + r.IntN(12) {
			x := anyQuotient(r, numBits, denBits)
			truth.Add(truth, x.rat())
			if num, den, ok := x.Fraction64(); ok && r.IntN(2) == 0 {
				AddFractions(sums, []int32{r.Int32N(2)}, &Fractions{Nums: []int64{num}, Dens: []int64{den}}, []uint32{0})
			} else {
				sums[r.IntN(2)].Add(x)
			}
		}
		all, err := ReadQuotientSum(sums[0].Append(nil))
		if err != nil {
			t.Fatal(err)
		}
		all.Merge(&sums[1])
		if passing := anyQuotient(r, numBits, denBits); r.IntN(2) == 0 {
			all.Add(passing)
			all.Remove(passing)
		}
		mustBeExact := truth.Denom().Cmp(big.NewInt(MaxSumDenominator)) <= 0
		mean := r.IntN(2) == 0
		if mean {
			truth.Quo(truth, big.NewRat(all.Count(), 1))
		}
		got, err := all.Value(mean)
		rounded, _ := Approximate(got)
		want, _ := approximateRat(truth)
		if err != nil || !agreeTo18Decimals(rounded, want) || mustBeExact && (got.approximate || got.rat().Cmp(truth) != 0) {
			t.Fatalf("got %v (%v), want %v", got.rat(), err, truth)
		}
	}
}

func TestDoubtfulDigitsDecideNothing(t *testing.T) {
	third, _ := Approximate(Ratio64(1, 3, 0))
	one, _ := Mul(third, FromInt(3))
	half, _ := Sub(one, Ratio64(1, 2, 0))
	zero, _ := Sub(one, FromInt(1))
	floor, _ := Floor(one)
	rounded, _ := half.Round(0)
	if Cmp(one, FromInt(1)) != 0 || floor.String() != "1" || rounded.String() != "1" || zero.Sign() != 0 || zero.Float64() != 0 {
		t.Errorf("one is %v, its floor %v, a rounded half %v, and zero %v", one, floor, rounded, zero.Float64())
	}
	if Cmp(zero, Decimal(Int(1), 18)) >= 0 || Cmp(zero, Decimal(Int(-1), 18)) <= 0 {
		t.Error("the 18th decimal does not count")
	}
	if back, _, err := ReadCanonical(third.AppendFraction(nil)); err != nil || back != third {
		t.Errorf("got %v, %v", back, err)
	}
}

func TestFactorDoesNotShowTheError(t *testing.T) {
	for _, den := range []int64{3, 6, 7, 11, 97} {
		part, _ := Approximate(Ratio64(1, den, 0))
		for whole := int64(1); whole <= 1e16; whole *= -10 {
			want := FromInt(whole)
			factor, _ := Mul(want, FromInt(den))
			got, _ := Mul(part, factor)
			floor, _ := Floor(got)
			ceil, _ := Ceil(got)
			if Cmp(got, want) != 0 || Cmp(floor, want) != 0 || Cmp(ceil, want) != 0 || got.Hash() != want.Hash() {
				t.Errorf("%v / %d: got %v, between %v and %v", factor, den, got.rat(), floor, ceil)
			}
			if near, _ := Add(want, Decimal(Int(whole), 18)); Cmp(got, near) == 0 {
				t.Errorf("%v equals %v", got.rat(), near)
			}
		}
	}
}

func TestColumnAddsUpAsItsRowsDo(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 4))
	for _, n := range []int{64, 5000} {
		terms := Fractions{Scale: 2}
		var slots []int32
		var rows []uint32
		var got, want [3]QuotientSum
		for row := range uint32(n) {
			terms.Nums = append(terms.Nums, int64(r.Uint64())>>r.IntN(64))
			terms.Dens = append(terms.Dens, max(1, r.Int64N(100)-88))
			slots = append(slots, r.Int32N(3))
			rows = append(rows, row)
			want[slots[row]].Add(terms.At(row))
		}
		AddFractions(got[:], slots, &terms, rows)
		for i := range got {
			x, _ := got[i].Value(true)
			y, _ := want[i].Value(true)
			if !agreeTo18Decimals(x, y) {
				t.Errorf("%d rows: got %v, want %v", n, x, y)
			}
		}
	}
}
