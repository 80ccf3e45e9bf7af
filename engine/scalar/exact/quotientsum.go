package exact

import (
	"math"
	"math/bits"
	"sync"
)

import bin "encoding/binary"

// MaxSumDenominator is the largest denominator, in lowest terms, with which a sum of quotients is exact.
const MaxSumDenominator = 1_000_000_000_000

// QuotientSum adds quotients in constant space. The zero value is an empty sum. It has no pointers.
//
// While the terms have a small common denominator, it adds numerators. After that it adds binary fixed-point numbers, each off by
// less than 2^-127. Fractions up to MaxSumDenominator are more than 2^-80 apart, so Value can tell which of them the true sum is, if any.
type QuotientSum struct {
	count int64
	num   int64
	den   int64 // 0 before the first term, and mixed once the sum is in fixed
	fixed fixedPoint
}

// QuotientSumBytes is the size of a QuotientSum, and of what Append writes.
const QuotientSumBytes = 64

const mixed = -1

// maxError bounds the error of the sum, in units of 2^-128. It leaves room for terms that were taken back. A wider bound would take more
// sums for a simple fraction that they only lie near.
func (s *QuotientSum) maxError() uint64 { return 1<<22 + 4*uint64(max(s.count, 0)) }

// Count returns the number of terms.
func (s *QuotientSum) Count() int64 { return s.count }

// Add adds a term, which must not be a FLOAT.
func (s *QuotientSum) Add(x Number) { s.addTimes(&x, 1) }

// Remove takes a term back.
func (s *QuotientSum) Remove(x Number) { s.addTimes(&x, -1) }

func (s *QuotientSum) addTimes(x *Number, sign int64) {
	s.count += sign
	if num, den, ok := x.Fraction64(); ok && num != math.MinInt64 {
		s.addFraction(sign*num, den)
		return
	}
	s.mix()
	term := fixedPointOf(x.n.abs(), x.den())
	s.fixed.add(&term, x.n.Hi^sign < 0)
}

func (s *QuotientSum) addFraction(num, den int64) {
	if s.den == mixed || !s.addNumerator(num, den) && !s.addOverCommon(num, den) {
		s.mix()
		s.fixed.addFraction(num, den)
	}
}

// addNumerator adds a term that has the sum's denominator, if 64 bits suffice.
func (s *QuotientSum) addNumerator(num, den int64) bool {
	sum := s.num + num
	if s.den != den && s.den != 0 || (s.num^sum)&(num^sum) < 0 {
		return false
	}
	s.num, s.den = sum, den
	return true
}

// addDivisor adds a term whose denominator divides the sum's, as most soon do, if all is far from overflowing. The sum is not mixed.
func (s *QuotientSum) addDivisor(num, den int64) bool {
	factor := int64(float64(s.den) / float64(den))
	if factor*den != s.den || uint64(factor-1)>>36|uint64(num+1<<24)>>25|uint64(s.num+1<<61)>>62 != 0 {
		return false
	}
	s.num += num * factor
	return true
}

// addOverCommon adds a term if the least common denominator is small, and 64 bits suffice. The sum is neither empty nor mixed.
func (s *QuotientSum) addOverCommon(num, den int64) bool {
	if max(s.den, den) > MaxSumDenominator { // below that, floats divide without an error in the integer part
		return false
	}
	ofSum, ofTerm := int64(1), int64(float64(s.den)/float64(den))
	if rest := s.den - ofTerm*den; rest != 0 {
		shared := float64(int64(gcd(uint64(rest), uint64(den))))
		ofSum, ofTerm = int64(float64(den)/shared), int64(float64(s.den)/shared)
	}
	if float64(s.den)*float64(ofSum) > MaxSumDenominator || !isSmallProduct(s.num, ofSum) || !isSmallProduct(num, ofTerm) {
		return false
	}
	s.num = s.num*ofSum + num*ofTerm
	s.den *= ofSum
	return true
}

// isSmallProduct says whether a product can be added to another such in 64 bits.
func isSmallProduct(x, y int64) bool { return math.Abs(float64(x)*float64(y)) < 1<<61 }

// mix moves the sum into fixed.
func (s *QuotientSum) mix() {
	if s.den > 0 {
		s.fixed.addFraction(s.num, s.den)
	}
	s.den = mixed
}

// reciprocalCache has the latest denominator of each hash.
type reciprocalCache [1 << reciprocalBits]reciprocal

const reciprocalBits = 12

var reciprocalCaches = sync.Pool{New: func() any { return new(reciprocalCache) }}

// AddFractions adds each of some rows of a column to sums[slots[row]], or to the first sum if slots is nil.
func AddFractions[Slot uint16 | int32](sums []QuotientSum, slots []Slot, terms *Fractions, rows []uint32) {
	cache := reciprocalCaches.Get().(*reciprocalCache)
	defer reciprocalCaches.Put(cache)
	unit := int64(pow10[terms.Scale].Lo)
	maxDen := math.MaxInt64 / unit
	for _, row := range rows {
		s, num, den := &sums[0], terms.Nums[row], terms.Dens[row]
		if slots != nil {
			s = &sums[slots[row]]
		}
		if den == 0 || den > maxDen {
			s.Add(terms.At(row))
			continue
		}
		den *= unit
		s.count++
		if s.den != mixed {
			if s.addDivisor(num, den) || s.addNumerator(num, den) || s.addOverCommon(num, den) {
				continue
			}
			s.mix()
		}
		r := &cache[HashOfTerms(0, den)>>(64-reciprocalBits)]
		if r.den != den {
			r.set(den)
		}
		s.fixed.addProduct(num, r)
	}
}

// Merge adds all terms of another sum.
func (s *QuotientSum) Merge(other *QuotientSum) {
	s.count += other.count
	if other.den > 0 {
		s.addFraction(other.num, other.den)
	} else if other.den == mixed {
		s.mix()
		s.fixed.add(&other.fixed, false)
	}
}

// Without returns the sum of the terms that were added since an earlier state.
func (s *QuotientSum) Without(earlier QuotientSum) QuotientSum {
	rest := *s
	rest.mix()
	earlier.mix()
	rest.count -= earlier.count
	rest.fixed.add(&earlier.fixed, true)
	return rest
}

// Value returns the sum, or the mean, of at least one term. It is approximate if the sum's denominator exceeds MaxSumDenominator.
func (s *QuotientSum) Value(mean bool) (Number, error) {
	divisor := uint64(1)
	if mean {
		divisor = uint64(s.count)
	}
	if 0 < s.den && s.den <= MaxSumDenominator {
		return overProduct(Int(s.num), uint64(s.den), divisor), nil
	}
	all := *s
	all.mix()
	isNegative := int64(all.fixed[len(all.fixed)-1]) < 0
	var size fixedPoint
	size.add(&all.fixed, isNegative)
	x, err := size.dividedBy(divisor, s.maxError())
	if isNegative && err == nil {
		return Neg(x)
	}
	return x, err
}

// Value64 is a faster Value for most sums. It is false for the others, and for an empty one.
func (s *QuotientSum) Value64(mean bool) (num, den int64, ok bool) {
	ok = 0 < s.den && s.den <= MaxSumDenominator && s.count > 0
	if mean {
		return s.num, s.den * s.count, ok && isSmallProduct(s.den, s.count)
	}
	return s.num, s.den, ok
}

// overProduct returns num / (den · count).
func overProduct(num Int128, den, count uint64) Number {
	hi, lo := bits.Mul64(den, count)
	return newQuotient(num, Int128{int64(hi), lo})
}

// Append appends the sum's state, which ReadQuotientSum reads.
func (s *QuotientSum) Append(dst []byte) []byte {
	for _, word := range [...]int64{s.count, s.num, s.den} {
		dst = bin.LittleEndian.AppendUint64(dst, uint64(word))
	}
	for _, word := range s.fixed {
		dst = bin.LittleEndian.AppendUint64(dst, word)
	}
	return dst
}

// ReadQuotientSum reads a state that Append wrote.
func ReadQuotientSum(b []byte) (*QuotientSum, error) {
	if len(b) != QuotientSumBytes {
		return nil, errState
	}
	word := func(i int) uint64 { return bin.LittleEndian.Uint64(b[8*i:]) }
	s := &QuotientSum{count: int64(word(0)), num: int64(word(1)), den: int64(word(2))}
	for i := range s.fixed {
		s.fixed[i] = word(3 + i)
	}
	if s.count < 0 || s.den < mixed {
		return nil, errState
	}
	return s, nil
}
