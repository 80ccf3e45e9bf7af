package exact

import (
	"math"
	"math/big"
	"math/bits"

	"github.com/musterdb/muster/query/plan"
)

// A quotient that cannot stay exact keeps as many decimals as fit: 37 digits or more, but at most MaxScale decimals. It is approximate from
// then on, as is all that is calculated from it. Most of these digits only absorb errors. Everything that compares, sorts, groups or
// hashes such a number rounds it in the same way first (compared.go).

func newApproximate(digits Int128, decimals uint8) Number {
	return Number{n: digits, d: pow10[decimals], form: quotient, approximate: true, kept: decimals}
}

// IsApproximate says whether the number is a quotient that could not stay exact.
func (x Number) IsApproximate() bool { return x.approximate }

// Approximate returns a number that is no FLOAT as an approximate one. It restores such a number from its Fraction.
func Approximate(x Number) (Number, error) {
	num, den := x.Fraction()
	return approximateProduct(num, Int(1), den, Int(1))
}

func approximateRat(r *big.Rat) (Number, error) {
	size, _ := r.Float64()
	x, err := roundRat(r, int(keptDecimals(size)))
	if err != nil {
		return Number{}, err
	}
	return newApproximate(x.n, x.scale), nil
}

// keptDecimals returns the decimals with which a number of about some size stays below 2^126.
func keptDecimals(size float64) uint8 {
	const digitsPerMillionBits = 301_029
	_, exponent := math.Frexp(size)
	if size == 0 {
		return MaxScale
	}
	return uint8(min(max((126-exponent)*digitsPerMillionBits/1_000_000, 0), MaxScale))
}

// size returns the magnitude of a number that is no FLOAT, to about 15 digits.
func (x Number) size() float64 { return x.n.abs().float() / x.den().float() }

// trusted returns an approximate number as a decimal without the digits that may be wrong, and any other as it is. Rounding starts from
// this, so that a half which has become 0.4999… is still a half.
func (x Number) trusted() Number {
	const doubtfulDecimals, mostDecimals = 9, 21
	if x.approximate {
		x, _ = Decimal(x.n, x.kept).Round(min(max(int(x.kept)-doubtfulDecimals, 0), mostDecimals)) // dropping decimals cannot overflow
	}
	return x
}

// approximateResult returns x op y as an approximate number. Neither is a FLOAT, and no divisor is zero.
func approximateResult(op plan.ArithOp, x, y Number) (Number, error) {
	if result, ok := shortProduct(op, x, y); ok {
		return result, nil
	}
	num, den := x.Fraction()
	otherNum, otherDen := y.Fraction()
	switch op {
	case plan.Mul:
		return approximateProduct(num, otherNum, den, otherDen)
	case plan.Div:
		return approximateProduct(num, otherDen, den, otherNum)
	}
	size := x.size() + y.size()
	decimals := keptDecimals(size)
	a, b := x.digitsAt(decimals), y.digitsAt(decimals)
	digits, fits := a.Add(b)
	if op == plan.Sub {
		digits, fits = a.Sub(b)
	}
	if !fits {
		return Number{}, ErrOverflow
	}
	// Of two large numbers that cancel, only their errors remain. A later factor must not make a value of these.
	const errorShare = 1e-30
	if digits.abs().float() < errorShare*a.abs().float() {
		return newApproximate(Int128{}, MaxScale), nil
	}
	// Both operands were rounded, which in a very large result would reach the decimals that are printed.
	const fewDecimals = 20
	if decimals < fewDecimals {
		return approximateRat(ratOperators[op](new(big.Rat), x.rat(), y.rat()))
	}
	return newApproximate(digits, decimals), nil
}

// shortProduct is a faster approximateResult of most products and quotients. The powers of ten cancel, so one division remains.
func shortProduct(op plan.ArithOp, x, y Number) (_ Number, ok bool) {
	if op != plan.Mul && op != plan.Div {
		return Number{}, false
	}
	a, c, xDecimals := x.terms()
	b, d, yDecimals := y.terms()
	size := x.size() * y.size()
	if op == plan.Div {
		b, d, yDecimals = d, b, -yDecimals
		size = x.size() / y.size()
	}
	decimals := keptDecimals(size)
	shift := int(decimals) - xDecimals - yDecimals
	divisor, ok := c.Mul(d)
	switch {
	case !ok || shift > MaxScale || -shift > MaxScale:
		return Number{}, false
	case shift < 0:
		divisor, ok = divisor.Mul(pow10[-shift])
	case y.approximate && op == plan.Mul:
		a, ok = a.Mul(pow10[shift])
	default:
		b, ok = b.Mul(pow10[shift])
	}
	if !ok {
		return Number{}, false
	}
	digits, ok := mulDiv(a, b, divisor)
	return newApproximate(digits, decimals), ok
}

// terms returns x as num / den / 10^decimals.
func (x Number) terms() (num, den Int128, decimals int) {
	if x.approximate {
		return x.n, Int(1), int(x.kept)
	}
	num, den = x.Fraction()
	return num, den, 0
}

// digitsAt returns x · 10^decimals, rounded. It must fit.
func (x Number) digitsAt(decimals uint8) Int128 {
	if x.approximate && x.kept == decimals {
		return x.n
	}
	num, den := x.Fraction()
	digits, _ := mulDiv(num, pow10[decimals], den)
	return digits
}

// approximateProduct returns a · b / (c · d), rounded half away from zero.
func approximateProduct(a, b, c, d Int128) (Number, error) {
	decimals := keptDecimals(a.abs().float() * b.abs().float() / (c.abs().float() * d.abs().float()))

	// Twice the result is computed and halved, which rounds it.
	var twice longNumber
	product := a.abs().mulWide(b.abs())
	copy(twice[2:], product[:])
	twice.multiply(pow10[decimals].abs().shl(1))
	twice.divide(c.abs())
	twice.divide(d.abs())
	low := uint128{twice[4], twice[5]}
	digits, fits := low.shr(1).add(uint128{0, low.lo & 1}).signed(a.Hi^b.Hi^c.Hi^d.Hi < 0)
	if !fits || twice[0]|twice[1]|twice[2]|twice[3] != 0 {
		return Number{}, ErrOverflow
	}
	return newApproximate(digits, decimals), nil
}

// longNumber holds the product of three magnitudes, with the highest word first.
type longNumber [6]uint64

// multiply multiplies a number whose two highest words are zero.
func (n *longNumber) multiply(factor uint128) {
	high, low := uint128{n[2], n[3]}.mulWide(factor), uint128{n[4], n[5]}.mulWide(factor)
	var carry uint64
	n[5], n[4] = low[3], low[2]
	n[3], carry = bits.Add64(high[3], low[1], 0)
	n[2], carry = bits.Add64(high[2], low[0], carry)
	n[1], carry = bits.Add64(high[1], 0, carry)
	n[0] = high[0] + carry
}

// divide rounds down.
func (n *longNumber) divide(divisor uint128) {
	if divisor == (uint128{0, 1}) {
		return
	}
	var rest uint128
	for i, word := range n {
		n[i], rest = nextWord(rest, word, divisor)
	}
}
