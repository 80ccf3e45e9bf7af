package exact

import (
	"math"
	"math/bits"
)

const (
	digitBits = 32
	digits    = (1074+1024)/digitBits + 4
	// A digit grows by less than 2^32 with each term, so carries must move before 2^30 terms.
	maxPending = 1 << 30
)

// longSum is a fixed-point number that holds any sum of FLOATs: bit 0 is 2^-1074, the smallest FLOAT, and there is room above 2^1024 for
// more terms than will ever be added. It is kept as digits of 32 bits in int64s, so that a term touches three digits and carries wait.
type longSum struct {
	digit   [digits]int64
	pending int
}

// add adds sign · mant · 2^(shift−1074).
func (s *longSum) add(mant uint64, shift int, sign int64) {
	s.pending++
	if s.pending >= maxPending {
		s.carry()
	}
	hi, lo := bits.Mul64(mant, 1<<(shift%digitBits))
	d := s.digit[shift/digitBits:][:3]
	d[0] += sign * int64(lo&math.MaxUint32)
	d[1] += sign * int64(lo>>digitBits)
	d[2] += sign * int64(hi)
}

func (s *longSum) merge(t longSum) {
	s.carry()
	t.carry()
	for i := range s.digit {
		s.digit[i] += t.digit[i]
	}
	s.pending = 2
}

// carry brings every digit but the topmost into [0, 2^32); the topmost keeps the sign.
func (s *longSum) carry() {
	var c int64
	for i := range s.digit[:digits-1] {
		v := s.digit[i] + c
		c = v >> digitBits
		s.digit[i] = v & math.MaxUint32
	}
	s.digit[digits-1] += c
	s.pending = 1
}

// magnitude appends the absolute value of a carried sum in words, lowest first.
func (s *longSum) magnitude(dst []uint64) (words []uint64, sign int64) {
	sign = s.digit[digits-1]>>63 | 1
	var c int64
	for i, v := range s.digit {
		v = c + sign*v
		c = v >> digitBits
		if i%2 == 0 {
			dst = append(dst, 0)
		}
		dst[len(dst)-1] |= uint64(v&math.MaxUint32) << (i % 2 * digitBits)
	}
	return dst, sign
}
