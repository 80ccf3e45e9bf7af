package exact

import (
	"math/big"
	"math/bits"
	"slices"
)

// fixedPoint is a number of units of 2^-128 in two's complement, with the lowest word first. Any sum of 2^63 Numbers fits.
type fixedPoint [5]uint64

// fixedPointOf returns num / den, rounded down.
func fixedPointOf(num, den uint128) fixedPoint {
	whole, rest := num.quoRem(den)
	high, rest := nextWord(rest, 0, den)
	low, _ := nextWord(rest, 0, den)
	return fixedPoint{low, high, whole.lo, whole.hi}
}

// add adds a term, or its negative.
func (f *fixedPoint) add(term *fixedPoint, negated bool) {
	carry := uint64(flag(negated))
	invert := -carry
	for i, word := range term {
		f[i], carry = bits.Add64(f[i], word^invert, carry)
	}
}

func (f *fixedPoint) addFraction(num, den int64) {
	var r reciprocal
	r.set(den)
	f.addProduct(num, &r)
}

// addProduct adds num / r.den, rounded towards zero. It runs for each row, so it has no branch.
func (f *fixedPoint) addProduct(num int64, r *reciprocal) {
	invert := uint64(num >> 63)
	size := uint64(num) ^ invert - invert
	low, _ := bits.Mul64(size, r.words[0])
	high, intoLow := bits.Mul64(size, r.words[1])
	whole, intoHigh := bits.Mul64(size, r.words[2])
	low, carry := bits.Add64(low, intoLow, 0)
	high, carry = bits.Add64(high, intoHigh, carry)
	whole += carry
	low, high, whole = low^invert, high^invert, whole^invert

	f[0], carry = bits.Add64(f[0], low, invert&1)
	f[1], carry = bits.Add64(f[1], high, carry)
	f[2], carry = bits.Add64(f[2], whole, carry)
	f[3], carry = bits.Add64(f[3], invert, carry)
	f[4], _ = bits.Add64(f[4], invert, carry)
}

// dividedBy returns a sum that is not negative and is off by at most sumError units, divided by a count. It uses the sum up.
func (f *fixedPoint) dividedBy(count, sumError uint64) (Number, error) {
	if part, den, found := simpleFraction(uint128{f[1], f[0]}, sumError); found {
		if num, fits := f.wholeTimes(Uint(den), Uint(part)); fits {
			return overProduct(num, den, count), nil
		}
	}
	var rest uint128
	for i := len(f) - 1; i >= 0 && count > 1; i-- {
		f[i], rest = nextWord(rest, f[i], uint128{0, count})
	}
	kept := keptDecimals(uint128{f[3], f[2]}.float() + uint128{f[1], f[0]}.float()*0x1p-128)
	scaled := uint128{f[1], f[0]}.mulWide(pow10[kept].abs())
	decimals, _ := Int128{int64(scaled[0]), scaled[1]}.Add(Uint(scaled[2] >> 63)) // at most 10^38
	if digits, fits := f.wholeTimes(pow10[kept], decimals); fits {
		return newApproximate(digits, kept), nil
	}
	units := new(big.Int)
	for _, word := range slices.Backward(f[:]) {
		units.Lsh(units, 64).Or(units, new(big.Int).SetUint64(word))
	}
	return approximateRat(Shifted(units, -128))
}

// wholeTimes returns the integer part times a factor, plus an addend, if that fits.
func (f *fixedPoint) wholeTimes(factor, addend Int128) (Int128, bool) {
	whole := Int128{int64(f[3]), f[2]}
	product, fits := whole.Mul(factor)
	if !fits || f[4] != 0 || whole.Hi < 0 {
		return Int128{}, false
	}
	return product.Add(addend)
}

// simpleFraction finds the fraction, with a denominator up to MaxSumDenominator, that is within sumError of units / 2^128. One that is so
// near is a convergent of the continued fraction, and each remainder of Euclid's algorithm is a convergent's error times its denominator.
func simpleFraction(units uint128, sumError uint64) (num, den uint64, found bool) {
	dividend, rest := uint128{1 << 63, 0}, units.shr(1) // both halved, so that 1 fits
	num, den = 0, 1
	earlierNum, earlierDen := uint64(1), uint64(0)
	for den <= MaxSumDenominator {
		hi, lo := bits.Mul64(den, sumError/2)
		if rest.cmp(uint128{hi, lo}) <= 0 {
			return num, den, true
		}
		estimate := dividend.float() / rest.float() * slightlyLess
		if estimate*float64(int64(den)) > 2*MaxSumDenominator {
			break
		}
		times := uint64(int64(estimate))
		hi, lo = bits.Mul64(rest.lo, times)
		left := dividend.sub(uint128{hi + rest.hi*times, lo})
		if left.cmp(rest) >= 0 {
			times++
			left = left.sub(rest)
		}
		dividend, rest = rest, left
		num, earlierNum = times*num+earlierNum, num
		den, earlierDen = times*den+earlierDen, den
	}
	return 0, 0, false
}
