package exact

import (
	"math"
	"math/bits"

	"github.com/musterdb/muster/query/plan"
)

// Fractions is a column of quotients. Row i is Nums[i] / Dens[i] / 10^Scale, or Wide[Nums[i]] if Dens[i] is 0.
type Fractions struct {
	Nums, Dens []int64
	Scale      uint8
	Wide       []Number // those that have no Fraction64
}

// At returns a row that is not null.
func (f *Fractions) At(row uint32) Number {
	if f.Dens[row] == 0 {
		return f.Wide[f.Nums[row]]
	}
	return Ratio64(f.Nums[row], f.Dens[row], f.Scale)
}

// Set gives a row its value. Scale must be 0.
func (f *Fractions) Set(row int, x Number) {
	num, den, fits := x.Fraction64()
	if !fits {
		if len(f.Wide) == 0 || f.Wide[len(f.Wide)-1] != x {
			f.Wide = append(f.Wide, x)
		}
		num, den = int64(len(f.Wide)-1), 0
	}
	f.Nums[row], f.Dens[row] = num, den
}

// Append adds a row, as Set does.
func (f *Fractions) Append(x Number) {
	f.Nums = append(f.Nums, 0)
	f.Dens = append(f.Dens, 0)
	f.Set(len(f.Nums)-1, x)
}

// AppendRow is Number.AppendFraction of a row that is not null.
func (f *Fractions) AppendRow(dst []byte, row uint32) []byte {
	if f.Dens[row] == 0 {
		return f.At(row).AppendFraction(dst)
	}
	hi, lo := bits.Mul64(uint64(f.Dens[row]), pow10[f.Scale].Lo)
	if hi != 0 { // see maxCanonDecimals
		return f.At(row).AppendFraction(dst)
	}
	return appendInt128(appendInt128(append(dst, canonQuotient), Int(f.Nums[row])), Uint(lo))
}

// Read is Set of the bytes that ReadCanonical takes.
func (f *Fractions) Read(row int, b []byte) error {
	if len(b) >= 33 && b[0] == canonQuotient {
		num, numFits := int128At(b[1:]).Int64()
		den, denFits := int128At(b[17:]).Int64()
		if numFits && denFits && den > 0 {
			f.Nums[row], f.Dens[row] = num, den
			return nil
		}
	}
	x, _, err := ReadCanonical(b)
	f.Set(row, x)
	return err
}

// Estimate returns a row that is not null, to about 15 digits.
func (f *Fractions) Estimate(row uint32) float64 {
	if f.Dens[row] == 0 {
		x := &f.Wide[f.Nums[row]]
		return float64(x.n.Sign()) * x.n.abs().float() / x.den().float()
	}
	return float64(f.Nums[row]) / (float64(f.Dens[row]) * float64(int64(pow10[f.Scale].Lo)))
}

// SurelyLess says whether the estimates of two numbers prove that the first is less. Otherwise only Cmp can tell.
func SurelyLess(a, b float64) bool { return b-a > maxNegligible+1e-14*math.Abs(a) }

// HashOfTerms mixes two terms into the high bits, for caches of fractions that are not reduced.
func HashOfTerms(num, den int64) uint64 {
	const spread = 0x9e3779b97f4a7c15 // 2^64 by the golden ratio
	return (uint64(num)*spread + uint64(den)) * spread
}

// HasOwnFloat says whether no other fraction of which this is true has the same nearest FLOAT as num / den. The relative difference of
// a / b and c / d is at least 1 / (a · d), which for neighbours is about the geometric mean of 1 / (a · b) and 1 / (c · d).
func HasOwnFloat(num, den int64) bool {
	return den != 0 && math.Abs(float64(num)*float64(den)) < maxOwnFloatProduct
}

const maxOwnFloatProduct = 1 << 50

// Calculate64 is Calculate for a row of two columns, if the terms of the operands and of the result fit 64 bits.
func Calculate64(op plan.ArithOp, x, y *Fractions, row int) (num, den int64, ok bool) {
	ok = true
	times := func(a, b int64) int64 {
		ok = ok && isSmallProduct(a, b)
		return a * b
	}
	num, den = x.Nums[row], times(x.Dens[row], int64(pow10[x.Scale].Lo))
	otherNum, otherDen := y.Nums[row], times(y.Dens[row], int64(pow10[y.Scale].Lo))
	if den == 0 || otherDen == 0 {
		return 0, 0, false
	}
	switch op {
	case plan.Add:
		num = times(num, otherDen) + times(otherNum, den)
	case plan.Sub:
		num = times(num, otherDen) - times(otherNum, den)
	case plan.Mul:
		num = times(num, otherNum)
	default:
		num, otherDen = times(num, otherDen), otherNum
	}
	den = times(den, otherDen)
	sign := den>>63 | 1
	return sign * num, sign * den, ok && den != 0
}

// RecentWords remembers the words that a caller has given to the latest quotients, by a hash of their terms. That spares reducing them
// again. Any length but 0 will do.
type RecentWords []struct {
	num, den, word int64
	scale          uint8
}

// Word returns the word of a row that is not null, from find unless it is remembered.
func (r RecentWords) Word(f *Fractions, row uint32, find func(Number) (int64, error)) (int64, error) {
	num, den := f.Nums[row], f.Dens[row]
	place, _ := bits.Mul64(HashOfTerms(num, den), uint64(len(r)))
	recent := &r[place]
	if den != 0 && recent.num == num && recent.den == den && recent.scale == f.Scale {
		return recent.word, nil
	}
	word, err := find(f.At(row))
	if err == nil {
		recent.num, recent.den, recent.scale = num, den, f.Scale
		recent.word = word
	}
	return word, err
}
