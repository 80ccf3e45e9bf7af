package exact

import (
	"math"
	"math/bits"
)

// Divisions of more than 128 bits, without the allocations of math/big.

// mulDiv returns x · y ÷ by, rounded half away from zero, if that fits. by must not be zero.
func mulDiv(x, y, by Int128) (Int128, bool) {
	product, divisor := x.abs().mulWide(y.abs()), by.abs()
	rest := uint128{product[0], product[1]}
	if rest.cmp(divisor) >= 0 {
		return Int128{}, false
	}
	var q uint128
	q.hi, rest = nextWord(rest, product[2], divisor)
	q.lo, rest = nextWord(rest, product[3], divisor)
	if q.hi>>63 != 0 {
		return Int128{}, false
	}
	if rest.cmp(divisor.sub(rest)) >= 0 {
		q = q.add(uint128{0, 1})
	}
	return q.signed(x.Hi^y.Hi^by.Hi < 0)
}

// nextWord is one step of a long division. It divides rest · 2^64 + word, where rest is less than the divisor.
func nextWord(rest uint128, word uint64, divisor uint128) (uint64, uint128) {
	low := uint128{rest.lo, word}
	if rest.hi == 0 && low.cmp(divisor) < 0 {
		return 0, low
	}
	if divisor.hi == 0 {
		q, r := bits.Div64(rest.lo, word, divisor.lo)
		return q, uint128{0, r}
	}
	// An estimate from the leading 64 bits of the divisor is at most two too large.
	shift := uint(bits.LeadingZeros64(divisor.hi))
	q := uint64(math.MaxUint64)
	if top, by := rest.shl(shift).hi, divisor.shl(shift).hi; top < by {
		q, _ = bits.Div64(top, low.shl(shift).hi, by)
	}
	for ; ; q-- {
		taken := divisor.mulWide(uint128{0, q})
		if cmpWide(taken, [4]uint64{0, rest.hi, rest.lo, word}) <= 0 {
			return q, low.sub(uint128{taken[2], taken[3]})
		}
	}
}

// nearestFloat returns the FLOAT nearest to num / den, neither of which is zero.
func nearestFloat(num, den uint128) float64 {
	// A quotient of two integers that a float64 holds exactly is rounded once by the division.
	if num.hi|den.hi == 0 && num.lo <= 1<<53 && den.lo <= 1<<53 {
		return float64(num.lo) / float64(den.lo)
	}
	num, numShift := num.normalised()
	den, denShift := den.normalised()
	q, rest := nextWord(num.shr(2), num.lo<<62, den)
	if rest != (uint128{}) {
		q |= 1 // keeps the conversion from seeing a tie
	}
	return math.Ldexp(float64(q), denShift-numShift-62)
}

// normalised shifts a magnitude that is not zero until its top bit is set.
func (a uint128) normalised() (_ uint128, shift int) {
	if a.hi == 0 {
		a, shift = uint128{a.lo, 0}, 64
	}
	zeros := bits.LeadingZeros64(a.hi)
	return a.shl(uint(zeros)), shift + zeros
}

// float returns a magnitude with a relative error below 2^-52.
func (a uint128) float() float64 { return float64(a.hi)*0x1p64 + float64(a.lo) }

// slightlyLess outweighs the rounding errors of a quotient of floats. The integer part of an estimate below 2^48 that is multiplied by
// it is right, or one too small. Floats divide several times as fast as integers do on many processors.
const slightlyLess = 1 - 0x1p-50

// reciprocal is 2^192 / den, less at most 1, with the lowest word first.
type reciprocal struct {
	den   int64
	words [3]uint64
}

// set finds the reciprocal of a positive number, by a long division of 2^192 − 1.
func (r *reciprocal) set(den int64) {
	const digitBits, ones = 48, 1<<48 - 1
	inverse := slightlyLess / float64(den)
	var digits [4]uint64
	var rest uint64
	for i := range digits {
		digit := uint64(int64((float64(int64(rest))*(1<<digitBits) + ones) * inverse))
		rest = rest<<digitBits + ones - digit*uint64(den)
		if rest >= uint64(den) {
			digit++
			rest -= uint64(den)
		}
		digits[i] = digit
	}
	r.den = den
	r.words = [3]uint64{digits[2]<<48 | digits[3], digits[1]<<32 | digits[2]>>16, digits[0]<<16 | digits[1]>>32}
}
