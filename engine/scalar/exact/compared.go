package exact

import (
	"cmp"
	"math"
)

// An approximate number is compared by its first 21 digits, and by at most 27 decimals. That is a function of one number alone, so
// comparisons, joins, sorts and groups agree with each other, in every plan. Its error is about 10^15 times smaller than the last of these
// digits, so two calculations of one value practically never round differently.

const (
	comparedDigits   = 21
	comparedDecimals = 27
	// negligible is the size below which an approximate number equals zero, since it may be only what errors have added up to.
	negligible = 0.4999995e-18
	// roundsUpFrom takes the place of a half, which is a likely value, so that an error would decide its direction.
	roundsUpFrom = 0.499963718254417
)

// maxNegligible bounds the difference of two numbers that Cmp finds equal, unless they agree in comparedDigits.
const maxNegligible = 1e-18

// rounded is digits / 10^decimals. decimals is negative for a number beyond comparedDigits. Each value has only one such form.
type rounded struct {
	digits   Int128
	decimals int
}

// rounded returns the digits that count of a number that is no FLOAT.
func (x Number) rounded() rounded {
	size := x.size()
	if size < negligible/2 {
		return rounded{}
	}
	// The estimate may give one decimal too many, but never too few.
	const margin = 1e-9
	decimals := min(comparedDigits-1-int(math.Floor(math.Log10(size)-margin)), comparedDecimals)
	digits := x.magnitudeAt(decimals)
	for digits.cmp(pow10[comparedDigits].abs()) >= 0 {
		decimals--
		digits = x.magnitudeAt(decimals)
	}
	if decimals == comparedDecimals && digits.float() < negligible*1e27 {
		return rounded{}
	}
	signed, _ := digits.signed(x.n.Hi < 0)
	return rounded{signed, decimals}
}

// magnitudeAt returns |x| · 10^decimals as a whole number of at most comparedDigits + 1 digits.
func (x Number) magnitudeAt(decimals int) uint128 {
	scaled := x.n.abs().mulWide(pow10[max(decimals, 0)].abs())
	divisor, _ := x.den().mul(pow10[max(-decimals, 0)].abs()) // it is far below the numerator
	var digits uint128
	rest := uint128{scaled[0], scaled[1]}
	digits.hi, rest = nextWord(rest, scaled[2], divisor)
	digits.lo, rest = nextWord(rest, scaled[3], divisor)
	if rest.float() >= roundsUpFrom*divisor.float() {
		return digits.add(uint128{0, 1})
	}
	return digits
}

// cmpApproximate is Cmp of two numbers that are no FLOATs, and of which at least one is approximate.
func cmpApproximate(x, y Number) int {
	a, b := float64(x.n.Sign())*x.size(), float64(y.n.Sign())*y.size()
	if SurelyLess(min(a, b), max(a, b)) {
		return cmp.Compare(a, b)
	}
	if x == y || x.rounded() == y.rounded() {
		return 0
	}
	return cmpFractions(x, y)
}

// Hash returns bits that numbers share if Cmp finds them equal. x must not be a FLOAT.
func (x Number) Hash() uint64 {
	r := x.rounded()
	return HashOfTerms(int64(r.digits.Lo), r.digits.Hi<<8+int64(r.decimals))
}

// Compared returns the exact number as which an approximate one is sorted and grouped, and any other number as it is. That is the fraction
// that it approximates, if that can be told, so that it meets an exact quotient of the same value. Otherwise it is the digits that count.
func (x Number) Compared() Number {
	if !x.approximate {
		return x
	}
	r := x.rounded()
	if r.decimals <= 0 {
		whole, fits := r.digits.Mul(pow10[-r.decimals])
		if !fits {
			whole = x.n
		}
		return Decimal(whole, 0)
	}
	if fraction, found := x.likelyFraction(); found && fraction.rounded() == r {
		return fraction
	}
	return Decimal(r.digits, uint8(r.decimals))
}

// likelyFraction returns the last fraction in the continued fraction of x that is hardly so near by chance. One in some hundred thousand
// values has an earlier one too.
func (x Number) likelyFraction() (_ Number, found bool) {
	// A fraction with the denominator d is usually off by about 1 / d². The limit on d depends on the value alone, and leaves room for
	// errors. Otherwise the error of one calculation would hide a fraction that another shows.
	const chance, relativeError, mostDen = 1e-5, 2e-36, 10 * MaxSumDenominator
	maxDen := min(math.Sqrt(chance/(relativeError*x.size())), mostDen)

	// Euclid's algorithm yields the denominators. Each fraction is off by rest / den units of the last decimal.
	dividend := x.den()
	limit := chance * dividend.float()
	_, rest := x.n.abs().quoRem(dividend)
	earlier, den, likely := uint64(0), uint64(1), uint64(0)
	for float64(den) <= maxDen {
		if rest.float()*float64(den) <= limit && isNegligibleError(rest.float()/float64(den), x) {
			likely = den
		}
		estimate := dividend.float() / rest.float() * slightlyLess // infinite without a rest
		if estimate*float64(den) > 2*maxDen {
			break
		}
		times := uint64(int64(estimate))
		taken, _ := rest.mul(uint128{0, times})
		left := dividend.sub(taken)
		if left.cmp(rest) >= 0 {
			times++
			left = left.sub(rest)
		}
		dividend, rest = rest, left
		earlier, den = den, times*den+earlier
	}
	if likely == 0 {
		return x, false
	}
	num, fits := mulDiv(x.n, Uint(likely), x.d)
	return newQuotient(num, Uint(likely)), fits
}

// isNegligibleError says whether so many units of the last decimal of an approximate number are less than its last compared digit.
func isNegligibleError(units float64, x Number) bool {
	return units <= max(1e-20*x.n.abs().float(), 1e-27*x.d.abs().float())
}
