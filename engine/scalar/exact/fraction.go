package exact

import (
	"math/big"
	"math/bits"

	"github.com/musterdb/muster/query/plan"
)

// Calculate returns x op y as a quotient. Unlike Add, Sub, Mul and Div, it approximates a result whose terms exceed 128 bits.
func Calculate(op plan.ArithOp, x, y Number) (Number, error) {
	if x.form == binary || y.form == binary || op == plan.Div && y.Sign() == 0 {
		return operators[op](x, y)
	}
	if !x.approximate && !y.approximate {
		if result, fits := unreducedResult(op, x, y); fits {
			return result, nil
		}
	}
	return ofFractions(op, x, y, exactIfItFits)
}

var operators = [...]func(x, y Number) (Number, error){plan.Add: Add, plan.Sub: Sub, plan.Mul: Mul, plan.Div: Div}

var ratOperators = [...]func(z, x, y *big.Rat) *big.Rat{
	plan.Add: (*big.Rat).Add, plan.Sub: (*big.Rat).Sub, plan.Mul: (*big.Rat).Mul, plan.Div: (*big.Rat).Quo,
}

func exactIfItFits(r *big.Rat) (Number, error) {
	if x, err := fromRat(r); err == nil {
		return x, nil
	}
	return approximateRat(r)
}

// ofFractions returns x op y, where neither is a FLOAT and no divisor is zero. narrow gets an exact result that may not fit.
func ofFractions(op plan.ArithOp, x, y Number, narrow func(*big.Rat) (Number, error)) (Number, error) {
	if x.approximate || y.approximate {
		return approximateResult(op, x, y)
	}
	return narrow(ratOperators[op](new(big.Rat), x.rat(), y.rat()))
}

// unreducedResult returns x op y if its terms fit without being reduced.
func unreducedResult(op plan.ArithOp, x, y Number) (Number, bool) {
	fits := true
	checked := func(n Int128, ok bool) Int128 {
		fits = fits && ok
		return n
	}
	num, den := x.Fraction()
	otherNum, otherDen := y.Fraction()
	switch op {
	case plan.Sub:
		otherNum = checked(otherNum.Neg())
	case plan.Div:
		otherNum, otherDen = otherDen, otherNum
	}
	switch {
	case op == plan.Mul || op == plan.Div:
		num = checked(num.Mul(otherNum))
		den = checked(den.Mul(otherDen))
	case den == otherDen:
		num = checked(num.Add(otherNum))
	default:
		num = checked(num.Mul(otherDen))
		otherNum = checked(otherNum.Mul(den))
		num = checked(num.Add(otherNum))
		den = checked(den.Mul(otherDen))
	}
	if den.Hi < 0 {
		num = checked(num.Neg())
		den = checked(den.Neg())
	}
	return newQuotient(num, den), fits
}

// Ratio64 returns num / den / 10^scale. den is positive, and scale is at most 18.
func Ratio64(num, den int64, scale uint8) Number {
	hi, lo := bits.Mul64(uint64(den), pow10[scale].Lo)
	return newQuotient(Int(num), Int128{int64(hi), lo})
}

// Fraction64 is Fraction if the number is exact, and both terms fit 64 bits.
func (x *Number) Fraction64() (num, den int64, ok bool) {
	n, d := x.n, x.d
	if x.form != quotient {
		d = pow10[x.scale]
	}
	num, numFits := n.Int64()
	den, denFits := d.Int64()
	return num, den, numFits && denFits && !x.approximate && x.form != binary
}
