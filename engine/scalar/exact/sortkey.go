package exact

import "math"

// Cmp cannot sort or group approximate numbers: it may find a equal to b, and b to c, but a less than c. The result would then depend on
// which rows meet first. Sorts and groups therefore use functions of one number alone, which give every plan the same answer.

// SortKey stands for a SortValue where only columns can be sorted. It is the nearest FLOAT, and the nearest FLOAT of what that misses.
// Together they have about 32 digits.
type SortKey struct{ High, Low float64 }

// SortKey returns the key of a number that is no FLOAT.
func (x Number) SortKey() SortKey {
	x = x.SortValue()
	high := x.Float64()
	return SortKey{high, x.minusNearest(high)}
}

// SortKey is a faster Number.SortKey of a row that is not null.
func (f *Fractions) SortKey(row uint32) SortKey {
	const maxExact = 1 << 53
	num, den := float64(f.Nums[row]), float64(f.Dens[row])*float64(int64(pow10[f.Scale].Lo))
	if den == 0 || den >= maxExact || math.Abs(num) >= maxExact {
		return f.At(row).SortKey()
	}
	high := num / den
	return SortKey{high, math.FMA(-high, den, num) / den} // the remainder of a division of FLOATs is a FLOAT
}

// The share of all approximate numbers that may be taken for a simple fraction although they only lie near one. That does a sort no
// harm, since the fraction lies between the neighbours. The key of a group takes the place of its values, and loses digits by it.
const (
	sortCoincidence  = 1e-2
	groupCoincidence = 1e-6
)

// SortValue returns the exact number as which ORDER BY sorts an approximate one, and any other number as it is. At least 15 digits count
// (rule 18.1). An approximate third ties with an exact one.
func (x Number) SortValue() Number { return x.sortedBy(15) }

// PeerValue is SortValue for the order of a window, where a small number too ties with those that equal it in 18 decimals.
func (x Number) PeerValue() Number { return x.sortedBy(0) }

func (x Number) sortedBy(minDigits int) Number {
	if !x.approximate {
		return x
	}
	x, _ = x.significant(minDigits).simpleFraction(sortCoincidence)
	return x
}

// GroupKey returns the number that stands for the group of x in a column with so many decimals. For an approximate number that is the
// simple fraction that it equals, or else the decimal of that column in 64 bits that it equals. Any other number stands for itself.
func (x Number) GroupKey(scale uint8) Number {
	if !x.approximate {
		return x
	}
	if fraction, found := x.significant(0).simpleFraction(groupCoincidence); found && Cmp(fraction, x) == 0 {
		return fraction
	}
	if digits, fits := x.Fits(scale); fits {
		return Decimal(Int(digits), scale)
	}
	return x
}

// significant returns an approximate number as a decimal without the digits that Cmp disregards. A small number keeps minDigits all the
// same, unless it equals zero.
func (x Number) significant(minDigits int) Number {
	const maxDigits = 21
	if x.Sign() == 0 {
		return Number{}
	}
	size, digits := x.n.abs(), minDigits
	for digits <= MaxScale && size.cmp(pow10[digits].abs()) >= 0 {
		digits++
	}
	kept := int(x.kept)
	dropped := min(max(kept-trustedDecimals, digits-maxDigits), digits-minDigits, kept)
	rounded, _ := Decimal(x.n, x.kept).Round(kept - dropped) // dropping decimals cannot overflow
	return rounded
}

// simpleFraction returns a fraction that rounds to the decimal x, and has so small a denominator that only the share coincidence of all
// decimals have one. If there is none, it returns x and false.
func (x Number) simpleFraction(coincidence float64) (Number, bool) {
	// There are fewer than d² fractions with a denominator up to d between two integers.
	divisor := x.den()
	maxDen := math.Sqrt(coincidence * divisor.float())

	// Euclid's algorithm yields the denominators of the best approximations. Each is off by rest / den units of the last decimal.
	_, rest := x.n.abs().quoRem(divisor)
	earlier, den := uint64(0), uint64(1)
	for rest.hi != 0 || rest.lo > den/2 {
		step, next := divisor.quoRem(rest)
		if step.float()*float64(den)+float64(earlier) > maxDen {
			return x, false
		}
		earlier, den = den, step.lo*den+earlier
		divisor, rest = rest, next
	}
	if maxDen < 1 {
		return x, false
	}
	num, _ := mulDiv(x.n, Uint(den), pow10[x.scale]) // it is no greater than x.n
	return newQuotient(num, Uint(den)), true
}

// minusNearest returns the FLOAT nearest to x − nearest, where x is exact and nearest is x.Float64().
func (x Number) minusNearest(nearest float64) float64 {
	const mantissaBits = 53
	fraction, exponent := math.Frexp(math.Abs(nearest))
	exponent -= mantissaBits
	product := x.den().mulWide(uint128{0, uint64(fraction * (1 << mantissaBits))})

	// The difference of the numerators fits 128 bits even where they do not, so only their low 128 bits are needed.
	own, ofNearest := x.n.abs().wrappingShl(max(-exponent, 0)), uint128{product[2], product[3]}.wrappingShl(max(exponent, 0))
	wrapped := own.sub(ofNearest)
	difference := Int128{int64(wrapped.hi), wrapped.lo}
	if difference.Sign() == 0 {
		return 0
	}
	return float64(x.n.Sign()*difference.Sign()) * math.Ldexp(nearestFloat(difference.abs(), x.den()), min(exponent, 0))
}

// wrappingShl returns the low 128 bits of a · 2^n.
func (a uint128) wrappingShl(n int) uint128 {
	if n >= 64 {
		return uint128{a.lo << (n - 64), 0}
	}
	return a.shl(uint(n))
}
