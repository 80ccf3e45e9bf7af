package scalar

import (
	"fmt"
	"math"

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
	// ExactTotal sets a fraction to a sum before it is rounded. It is false if a term was infinite.
	ExactTotal(i int, into *exact.Unreduced) bool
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

// splitPart is split_part(text, separator, n).
func splitPart(a []Value) (Value, error) {
	n, err := a[2].Num.Unscaled(0)
	if err != nil || n == 0 {
		return Value{}, err
	}
	return Text(string(text.RawPart(text.Bytes(a[0].S), text.Bytes(a[1].S), n))), nil
}
