package exact

import (
	bin "encoding/binary"
	"math"
)

// Shards can only sort columns. Two of them order quotients exactly: SortFloat, and then the sort tail. SortKey.Low takes the place of the
// tail while a node of data format 18 may get the plan.

// SortFloat returns the nearest FLOAT of the Compared form of a number that is no FLOAT.
func (x Number) SortFloat() float64 {
	nearest := x.Float64()
	if !x.approximate {
		return nearest
	}
	// The Compared form takes long to find, and is so near that it has the same FLOAT, unless x lies almost halfway between two.
	const leastSize, margin = 1e-7, 1e-19
	size := math.Abs(nearest)
	if size > leastSize && math.Abs(x.minusNearest(nearest))+margin*size < (size-math.Nextafter(size, 0))/2 {
		return nearest
	}
	return x.Compared().Float64()
}

// SortKey is the nearest FLOAT of a number, and the nearest FLOAT of what that misses. Together they have about 32 digits.
type SortKey struct{ High, Low float64 }

// SortKey returns the key of the Compared form of a number that is no FLOAT.
func (x Number) SortKey() SortKey {
	x = x.Compared()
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

// A fraction is short if HasOwnFloat is true of it, so no two short fractions have the same SortFloat.

// ShortSortTail is the sort tail of every short fraction. Nearly all quotients are short, so their tails cost next to nothing.
const ShortSortTail = "m"

// HasShortSortTail is a quick test of a row that is not null. A row for which it is false may still have ShortSortTail.
func (f *Fractions) HasShortSortTail(row uint32) bool {
	product := float64(f.Nums[row]) * float64(f.Dens[row]) * float64(int64(pow10[f.Scale].Lo))
	return f.Dens[row] != 0 && math.Abs(product) < maxOwnFloatProduct
}

// AppendSortTail appends bytes that order the numbers of one SortFloat. x must not be a FLOAT.
func (x Number) AppendSortTail(dst []byte) []byte {
	const before, after = 'l', 'n' // than ShortSortTail
	x = x.Compared()
	short := x.nearestShort()
	order := cmpFractions(x, short)
	switch {
	case order == 0:
		return append(dst, ShortSortTail...)
	case order < 0 && short.Float64() == x.Float64():
		dst = append(dst, before)
	default:
		dst = append(dst, after)
	}
	var room [OrderedWords]uint64
	for _, word := range x.AppendOrdered(room[:0]) {
		dst = bin.BigEndian.AppendUint64(dst, word)
	}
	return dst
}

// nearestShort returns the last short fraction in the continued fraction of an exact number, or zero. If a short fraction has the
// nearest FLOAT of x, it is this one.
func (x Number) nearestShort() Number {
	dividend, divisor := x.n.abs(), x.den()
	num, den, earlierNum, earlierDen := uint64(1), uint64(0), uint64(0), uint64(1)
	for divisor != (uint128{}) {
		times, rest := dividend.quoRem(divisor)
		if (times.float()*float64(num)+float64(earlierNum))*(times.float()*float64(den)+float64(earlierDen)) >= maxOwnFloatProduct {
			break
		}
		num, earlierNum = times.lo*num+earlierNum, num
		den, earlierDen = times.lo*den+earlierDen, den
		dividend, divisor = divisor, rest
	}
	if den == 0 {
		return Number{}
	}
	return newQuotient(Int(int64(num)*int64(x.n.Sign())), Uint(den))
}

// minusNearest returns the FLOAT nearest to x − nearest, where nearest is x.Float64().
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
