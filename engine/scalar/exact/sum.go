package exact

import (
	"math"
	"math/bits"
	"unsafe"
)

// FloatSum is an exact sum of FLOATs: whatever the order of the terms and however they are split over merged sums, the result is the same
// and is rounded once. The zero FloatSum is an empty sum. It must not be copied.
//
// A finite FLOAT is an integer of 53 bits times 2^(shift−1074). Terms whose sizes are like that of the first are added in 192 bits, which
// leave room for 2^63 of them. Only the others need a longSum.
type FloatSum struct {
	near     wide // times 2^(anchor−1074)
	far      *longSum
	anchor   uint16
	plus     bool // +Inf was added
	minus    bool // −Inf was added
	nonEmpty bool
}

const (
	// FloatSumBytes is the memory of a FloatSum, without its ExtraBytes.
	FloatSumBytes = int64(unsafe.Sizeof(FloatSum{}))
	longSumBytes  = 576 // as it is allocated

	mantissaBits = 53
	minExponent  = -1074                   // of the smallest FLOAT
	nearBits     = 127                     // of a term in FloatSum.near
	maxOffset    = nearBits - mantissaBits // of a shift from the anchor
	maxAnchor    = 0x7fe - 1 - maxOffset   // keeps infinities beyond maxOffset
)

// ExtraBytes returns the memory that terms of very different sizes have taken.
func (s *FloatSum) ExtraBytes() int64 {
	if s.far == nil {
		return 0
	}
	return longSumBytes
}

// Add adds a term, which must not be NaN.
func (s *FloatSum) Add(f float64) {
	AddFloats(unsafe.Slice(s, 1), []int32{0}, []float64{f}, []uint32{0})
}

// AddFloats adds floats[row] to sums[slots[row]] for each of the rows, and returns the growth of their ExtraBytes.
func AddFloats(sums []FloatSum, slots []int32, floats []float64, rows []uint32) (growth int64) {
	for rows = addNearFloats(sums, slots, floats, rows); len(rows) > 0; rows = addNearFloats(sums, slots, floats, rows[1:]) {
		s := &sums[slots[rows[0]]]
		growth -= s.ExtraBytes()
		s.addAny(floats[rows[0]])
		growth += s.ExtraBytes()
	}
	return growth
}

// addNearFloats adds rows until a term does not suit the anchor of its sum, and returns those from that one on. It takes no branch on the
// sign or the size of a term, which could not be predicted.
func addNearFloats(sums []FloatSum, slots []int32, floats []float64, rows []uint32) []uint32 {
	for i, row := range rows {
		s, b := &sums[slots[row]], math.Float64bits(floats[row])
		offset := b>>52&0x7ff - 1 - uint64(s.anchor)
		if offset > maxOffset {
			if b<<1 == 0 && s.nonEmpty {
				continue
			}
			return rows[i:]
		}
		s.nonEmpty = true
		sign := int64(b) >> 63
		s.near.addWords(shifted128(int64(b&(1<<52-1)|1<<52)^sign-sign, offset))
	}
	return nil
}

// shifted128 returns the words of x · 2^offset, which must fit into 128 bits.
func shifted128(x int64, offset uint64) (lo, hi uint64) {
	lo, hi = uint64(x)<<(offset&63), uint64(x>>1>>(^offset&63))
	isHigh := -(offset >> 6)
	return lo &^ isHigh, hi ^ (hi^lo)&isHigh
}

// addWords adds a signed integer of 128 bits. Unlike add it keeps its operand in registers.
func (w *wide) addWords(lo, hi uint64) {
	top := uint64(int64(hi) >> 63)
	lo, c := bits.Add64(w[0], lo, 0)
	hi, c = bits.Add64(w[1], hi, c)
	top, _ = bits.Add64(w[2], top, c)
	w[0], w[1], w[2] = lo, hi, top
}

func (s *FloatSum) addAny(f float64) {
	b := math.Float64bits(f)
	exp, mant := int(b>>52&0x7ff), b&(1<<52-1)
	s.nonEmpty = true
	switch exp {
	case 0x7ff:
		s.plus = s.plus || f > 0
		s.minus = s.minus || f < 0
		return
	case 0:
		exp = 1
	default:
		mant |= 1 << 52
	}
	s.addTerm(mant, exp-1, int64(b)>>63|1)
}

// addTerm adds sign · mant · 2^(shift−1074), where mant has at most 53 bits.
func (s *FloatSum) addTerm(mant uint64, shift int, sign int64) {
	if mant == 0 {
		return
	}
	if s.near == (wide{}) {
		s.anchor = uint16(min(max(shift-maxOffset/2, 0), maxAnchor))
	}
	zeros := bits.TrailingZeros64(mant)
	offset := shift + zeros - int(s.anchor)
	if offset >= 0 && offset+bits.Len64(mant>>zeros) <= nearBits {
		s.near.addWords(shifted128(sign*int64(mant>>zeros), uint64(offset)))
		return
	}
	s.long().add(mant, shift, sign)
}

func (s *FloatSum) long() *longSum {
	if s.far == nil {
		s.far = &longSum{}
	}
	return s.far
}

// eachDigit calls add with terms whose sum is sign · an integer · 2^(shift−1074). The lowest comes first, since an anchor leaves more room
// above a short term than below it.
func eachDigit(words []uint64, shift int, sign int64, add func(mant uint64, shift int, sign int64)) {
	for i := range 2 * len(words) {
		if digit := words[i/2] >> (i % 2 * digitBits) & math.MaxUint32; digit != 0 {
			add(digit, shift+i*digitBits, sign)
		}
	}
}

func (s *FloatSum) eachNearDigit(add func(mant uint64, shift int, sign int64)) {
	size, sign := s.near.magnitude()
	eachDigit(size[:], int(s.anchor), sign, add)
}

// Merge adds all terms of t, which it only reads.
func (s *FloatSum) Merge(t *FloatSum) {
	if s.near == (wide{}) || s.anchor == t.anchor {
		s.anchor = t.anchor
		s.near.add(t.near)
	} else {
		t.eachNearDigit(s.addTerm)
	}
	if t.far != nil {
		s.long().merge(*t.far)
	}
	s.plus = s.plus || t.plus
	s.minus = s.minus || t.minus
	s.nonEmpty = s.nonEmpty || t.nonEmpty
}

// whole returns all finite terms as one carried longSum.
func (s *FloatSum) whole() (all longSum) {
	if s.far != nil {
		all = *s.far
	}
	s.eachNearDigit(all.add)
	all.carry()
	return all
}

// setLong gives an empty sum the value of a carried longSum.
func (s *FloatSum) setLong(all *longSum) {
	var room [digits/2 + 1]uint64
	words, sign := all.magnitude(room[:0])
	if words[len(words)-1] != 0 || words[len(words)-2] != 0 { // addTerm has no room for the highest digits
		s.far = new(*all)
		return
	}
	eachDigit(words, 0, sign, s.addTerm)
}

// magnitude appends the words of an integer, lowest first. The finite terms add up to sign · that integer · 2^exp.
func (s *FloatSum) magnitude(dst []uint64) (words []uint64, exp int, sign int64) {
	if s.far == nil {
		size, sign := s.near.magnitude()
		return append(dst, size[:]...), int(s.anchor) + minExponent, sign
	}
	all := s.whole()
	words, sign = all.magnitude(dst)
	return words, minExponent, sign
}

// Float64 returns the sum as the nearest FLOAT, ties to even. It is ErrOverflow if finite terms sum up
// to more than a FLOAT holds and ErrNaN if both infinities were added.
func (s *FloatSum) Float64() (float64, error) { return s.Mean(1) }

// Mean returns the sum divided by n > 0 as the nearest FLOAT, rounded once.
func (s *FloatSum) Mean(n uint64) (float64, error) {
	if s.plus || s.minus {
		return s.infinite()
	}
	const fractionWords = 2 // they give any quotient more bits than a FLOAT has
	var room [fractionWords + len(wide{})]uint64
	words, exp, sign := s.magnitude(room[:fractionWords])
	var rest uint64
	for i := len(words) - 1; i >= 0 && n > 1; i-- {
		words[i], rest = bits.Div64(rest, words[i], n)
	}
	f, err := roundToFloat(words, exp-64*fractionWords, rest != 0)
	return float64(sign) * f, err
}

func (s *FloatSum) infinite() (float64, error) {
	if s.plus && s.minus {
		return 0, ErrNaN
	}
	if s.plus {
		return math.Inf(1), nil
	}
	return math.Inf(-1), nil
}

// roundToFloat returns the FLOAT nearest to an integer · 2^exp, ties to even, or ErrOverflow. The integer's lowest word comes first.
// hasRest says that a fraction follows it, and it must then have more than 53 bits.
func roundToFloat(words []uint64, exp int, hasRest bool) (float64, error) {
	top := len(words) - 1
	for top >= 0 && words[top] == 0 {
		top--
	}
	if top < 0 {
		return 0, nil
	}
	// The number is first · 2^exp and a rest, where first has 64 bits.
	zeros := bits.LeadingZeros64(words[top])
	first := words[top] << zeros
	if top > 0 {
		first |= words[top-1] >> (64 - zeros)
		hasRest = hasRest || words[top-1]<<zeros != 0
	}
	for _, word := range words[:max(top-1, 0)] {
		hasRest = hasRest || word != 0
	}
	exp += 64*top - zeros

	dropped := max(64-mantissaBits, minExponent-exp)
	if dropped > 64 {
		return 0, nil
	}
	mant, tail := first>>dropped, first<<(64-dropped)
	if tail > 1<<63 || tail == 1<<63 && (hasRest || mant&1 == 1) {
		mant++
	}
	// A mantissa that was rounded up to 2^53 carries into the exponent, as it should.
	b := uint64(min(exp+dropped-minExponent, 0x7ff))<<52 + mant
	if b >= 0x7ff<<52 {
		return 0, ErrOverflow
	}
	return math.Float64frombits(b), nil
}
