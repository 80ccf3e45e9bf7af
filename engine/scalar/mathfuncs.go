package scalar

import (
	"fmt"
	"math"
	"math/big"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
)

// FloatFunction returns a function whose arguments and result are FLOATs, or nil if fn is none. One of a single argument ignores y.
// A result that is NaN stands for null, and one that is infinite for an overflow.
func FloatFunction(fn plan.Fn) func(x, y float64) float64 {
	switch fn {
	case plan.FnSqrt:
		return func(x, _ float64) float64 { return math.Sqrt(x) }
	case plan.FnLn:
		return logarithm
	case plan.FnExp:
		return func(x, _ float64) float64 { return math.Exp(x) }
	case plan.FnPower:
		return power
	case plan.FnPValue:
		return func(z, _ float64) float64 { return math.Erfc(math.Abs(z) / math.Sqrt2) }
	case plan.FnProductRest:
		return func(x, y float64) float64 { return math.FMA(x, y, -float64(x*y)) }
	}
	return nil
}

func logarithm(x, _ float64) float64 {
	if x <= 0 {
		return math.NaN()
	}
	return math.Log(x)
}

func power(x, y float64) float64 {
	if x == 0 && y < 0 { // a division by zero
		return math.NaN()
	}
	return math.Pow(x, y)
}

func ofFloats(f func(x, y float64) float64) function {
	return func(a []Value) (Value, error) {
		switch out := f(a[0].Num.Float64(), a[len(a)-1].Num.Float64()); {
		case math.IsNaN(out):
			return Value{}, nil
		case math.IsInf(out, 0):
			return Value{}, exact.ErrOverflow
		default:
			return Number(exact.FromFloat(out)), nil
		}
	}
}

// MisfitError is the error of CAST, which fails the statement. It has no value in it, since who may count rows may not see them.
type MisfitError struct {
	To     plan.Type
	OfText bool // the value is a text
}

// Error says what does not fit.
func (e *MisfitError) Error() string { return fmt.Sprintf("CAST met a value that is no %s", e.To) }

// Unwrap makes it what all evaluators know as the failure of one row.
func (e *MisfitError) Unwrap() error { return exact.ErrOverflow }

// FinishedRow is a GroupRow of a table that has all its rows.
type FinishedRow interface {
	GroupRow
	// ExactTotal returns a count or a sum before it is rounded, as a new fraction; nil if a term was infinite.
	ExactTotal(i int) *big.Rat
}

// ofFinished reads a value of a finished group. A row that is none has no such value.
func ofFinished(value func(FinishedRow) (Value, error)) eval {
	return func(r Row) (Value, error) {
		if g, ok := r.(FinishedRow); ok {
			return value(g)
		}
		return Value{}, nil
	}
}

// sample is what statistics know of some values: how many they are, their mean, and the sum of their squared distances from it.
type sample struct{ n, mean, spread *big.Rat }

// sampleOf returns false for fewer than two values, and if one is infinite.
func sampleOf(r FinishedRow, m plan.Moments) (sample, bool) {
	n, sum, squares := r.ExactTotal(m.Count), r.ExactTotal(m.Sum), sumOfTotals(r, m.Squares)
	if sum == nil || squares == nil || n.Cmp(big.NewRat(2, 1)) < 0 {
		return sample{}, false
	}
	mean := new(big.Rat).Quo(sum, n)
	if squares.Sub(squares, sum.Mul(sum, mean)); squares.Sign() < 0 { // squares of FLOATs below 1e-146 have lost digits
		squares.SetInt64(0)
	}
	return sample{n, mean, squares}, true
}

func sumOfTotals(r FinishedRow, totals []int) *big.Rat {
	sum := new(big.Rat)
	for _, i := range totals {
		term := r.ExactTotal(i)
		if term == nil {
			return nil
		}
		sum.Add(sum, term)
	}
	return sum
}

func (s sample) variance() *big.Rat {
	v := new(big.Rat).Sub(s.n, big.NewRat(1, 1))
	return v.Quo(s.spread, v)
}

// varianceOfMean is the square of the standard error.
func (s sample) varianceOfMean() *big.Rat {
	v := s.variance()
	return v.Quo(v, s.n)
}

func statistic(x *plan.Statistic, r FinishedRow) (Value, error) {
	a, ok := sampleOf(r, x.Samples[0])
	b, ok2 := sampleOf(r, x.Samples[len(x.Samples)-1])
	if !ok || !ok2 {
		return Value{}, nil
	}
	switch x.Fn {
	case plan.Variance:
		return orNull(exact.FromRat(a.variance(), true))
	case plan.Deviation:
		return signedRoot(a.variance(), 1)
	case plan.StandardErr:
		return signedRoot(a.varianceOfMean(), 1)
	case plan.WelchZ:
		squared := a.varianceOfMean()
		return overRoot(new(big.Rat).Sub(a.mean, b.mean), squared.Add(squared, b.varianceOfMean()))
	}
	together := sumOfTotals(r, x.Products)
	if together == nil {
		return Value{}, nil
	}
	byChance := new(big.Rat).Mul(a.mean, b.mean)
	return overRoot(together.Sub(together, byChance.Mul(byChance, a.n)), new(big.Rat).Mul(a.spread, b.spread))
}

// overRoot returns x / √y, null if y is 0.
func overRoot(x, y *big.Rat) (Value, error) {
	if y.Sign() == 0 {
		return Value{}, nil
	}
	squared := new(big.Rat).Mul(x, x)
	return signedRoot(squared.Quo(squared, y), x.Sign())
}

func signedRoot(x *big.Rat, sign int) (Value, error) {
	if _, err := exact.FromRat(x, true); err != nil {
		return Value{}, err
	}
	return Number(exact.FromFloat(math.Copysign(exact.RootOf(x), float64(sign)))), nil
}

// splitPart is split_part(text, separator, n).
func splitPart(a []Value) (Value, error) {
	n, err := a[2].Num.Unscaled(0)
	if err != nil || n == 0 {
		return Value{}, err
	}
	return Text(string(text.RawPart(text.Bytes(a[0].S), text.Bytes(a[1].S), n))), nil
}
