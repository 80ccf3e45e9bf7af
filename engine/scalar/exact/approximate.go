package exact

import (
	"math"
	"math/big"
	"math/bits"

	"github.com/musterdb/muster/query/plan"
)

// A quotient that cannot stay exact is rounded to 24 decimals, and is approximate from then on, as is all that is calculated from it.
// Its last six decimals only absorb errors: Cmp, Sign and Round disregard them. So a sum equals the sum of its subtotals.
// A factor multiplies the error too, so Cmp also disregards what follows the first 21 digits. No column has that many.

const (
	keptDecimals    = 24
	trustedDecimals = 18
	// negligible is just below half of the last trusted decimal, where no difference of two approximate numbers can lie.
	negligible = 0.4999995e-18
	// negligibleShare is the part of a number that is negligible, where that is more.
	negligibleShare = 1e-21
)

// maxNegligible bounds the difference of two numbers that Cmp finds equal, unless it is their negligibleShare.
const maxNegligible = 1e-18

func newApproximate(digits Int128, decimals uint8) Number {
	return Number{n: digits, d: pow10[decimals], form: quotient, approximate: true, kept: decimals}
}

// IsApproximate says whether the number is a quotient that could not stay exact.
func (x Number) IsApproximate() bool { return x.approximate }

// Approximate returns a number that is no FLOAT as an approximate one. It restores such a number from its Fraction.
func Approximate(x Number) (Number, error) { return approximateRat(x.rat()) }

// approximateRat keeps fewer decimals of a number that is too large for all.
func approximateRat(r *big.Rat) (Number, error) {
	for decimals := keptDecimals; decimals >= 0; decimals-- {
		if x, err := roundRat(r, decimals); err == nil {
			return newApproximate(x.n, x.scale), nil
		}
	}
	return Number{}, ErrOverflow
}

// trusted returns an approximate number as a decimal without its doubtful digits, and any other as it is.
func (x Number) trusted() Number {
	if x.approximate {
		x, _ = Decimal(x.n, x.kept).Round(trustedDecimals) // dropping decimals cannot overflow
	}
	return x
}

// Hash returns bits that numbers share if they differ only by an error in their doubtful digits. x must not be a FLOAT.
func (x Number) Hash() uint64 {
	// Such an error can tip the last trusted digit, so three more are rounded off, which leaves at most 18.
	const margin, hashedDigits = 3, 18
	digits, err := x.Unscaled128(trustedDecimals)
	if err != nil {
		return math.Float64bits(x.Float64())
	}
	size := digits.abs()
	dropped := margin
	for hashedDigits+dropped <= MaxScale && size.cmp(pow10[hashedDigits+dropped].abs()) >= 0 {
		dropped++
	}
	digits, _ = digits.QuoRound(pow10[dropped])
	// Scaling back gives 999.99… the bits of 1000. The product may wrap.
	return digits.Lo * pow10[dropped-margin].Lo
}

// areClose says whether the difference of two numbers, which are no FLOATs, is negligible.
func areClose(x, y Number) bool {
	limit := negligible * x.den().float() * y.den().float()
	a, b := x.n.abs().mulWide(y.den()), y.n.abs().mulWide(x.den())
	if x.n.Hi^y.n.Hi < 0 {
		return floatOfWide(a)+floatOfWide(b) < limit
	}
	if cmpWide(a, b) < 0 {
		a, b = b, a
	}
	limit = max(limit, negligibleShare*floatOfWide(a))
	var borrow uint64
	for i := len(a) - 1; i >= 0; i-- {
		a[i], borrow = bits.Sub64(a[i], b[i], borrow)
	}
	return floatOfWide(a) < limit
}

func floatOfWide(a [4]uint64) float64 {
	return uint128{a[0], a[1]}.float()*0x1p128 + uint128{a[2], a[3]}.float()
}

// approximateDigits returns the kept digits of x op y, one of which is approximate. It is false if they need math/big.
func approximateDigits(op plan.ArithOp, x, y Number) (Int128, bool) {
	if op == plan.Mul && y.kept == keptDecimals {
		x, y = y, x
	}
	num, den := y.Fraction()
	switch {
	case op == plan.Mul && x.kept == keptDecimals:
		return mulDiv(x.n, num, den)
	case op == plan.Div && x.kept == keptDecimals:
		return mulDiv(x.n, den, num)
	case op == plan.Mul, op == plan.Div:
		unreduced, fits := unreducedResult(op, x, y)
		if !fits {
			return Int128{}, false
		}
		return unreduced.keptDigits()
	}
	a, aFits := x.keptDigits()
	b, bFits := y.keptDigits()
	switch {
	case !aFits || !bFits:
		return Int128{}, false
	case op == plan.Add:
		return a.Add(b)
	}
	return a.Sub(b)
}

func (x Number) keptDigits() (Int128, bool) {
	if x.kept == keptDecimals {
		return x.n, true
	}
	num, den := x.Fraction()
	return mulDiv(num, pow10[keptDecimals], den)
}
