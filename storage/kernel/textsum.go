package kernel

import (
	"encoding/binary"
	"slices"
)

// MaxSummed is the length of the longest text that has a TextSum.
const MaxSummed = 256

// sumFactors are odd numbers of 32 bits without a pattern, one for each four bytes of a text.
var sumFactors = func() (factors [MaxSummed / 4]uint64) {
	state := uint64(0)
	for i := range factors {
		state = Mix(state + 1)
		factors[i] = state>>32 | 1
	}
	return factors
}()

// Mix returns a word of which each bit depends on all bits of another. Different words give different ones.
func Mix(x uint64) uint64 {
	const odd = 0xD6E8FEB86659FD93
	x = (x ^ x>>32) * odd
	x = (x ^ x>>32) * odd
	return x ^ x>>32
}

// TextSum adds up the words of 32 bits of a text, each times a factor of its own. Texts of one length seldom have the same sum. It is
// a hash that a Speller computes without storing the text.
func TextSum(text []byte) (sum uint64) {
	words := len(text) / 8
	for i := range words {
		sum += sumOfWord(binary.LittleEndian.Uint64(text[8*i:]), i)
	}
	if len(text)%8 == 0 {
		return sum
	}
	if words > 0 {
		return sum + sumOfWord(binary.LittleEndian.Uint64(text[len(text)-8:])>>(64-len(text)%8*8), words)
	}
	var short [8]byte
	copy(short[:], text)
	return sumOfWord(binary.LittleEndian.Uint64(short[:]), 0)
}

// sumOfWord returns what bytes 8i to 8i+7 of a text add to its sum.
func sumOfWord(word uint64, i int) uint64 {
	factors := sumFactors[2*i:][:2]
	return uint64(uint32(word))*factors[0] + word>>32*factors[1]
}

// sumOfRest returns what the bytes without digits add to the TextSum of a Speller's texts, beyond what the letter of digit 0 would.
// The kernels take that letter for them, and also for the rest of the last step.
func sumOfRest(skeleton, positions []byte, zero byte) uint64 {
	var text, zeros [MaxSummed]byte
	copy(text[:], skeleton)
	for _, at := range positions {
		text[at] = zero
	}
	length := (len(skeleton) + stepBytes - 1) / stepBytes * stepBytes
	for at := range length {
		zeros[at] = zero
	}
	return TextSum(text[:length]) - TextSum(zeros[:length])
}

// Sums takes the offsets of some records in data, and replaces each by Mix of the TextSum of its text plus a number. It returns false,
// and replaces none, if data has too few bytes to spare after one.
func (s *Speller) Sums(offsets []uint64, data []byte, plus uint64) bool {
	if len(offsets) == 0 || len(data) < s.reads || slices.Max(offsets) > uint64(len(data)-s.reads) {
		return false
	}
	even := len(offsets) &^ 1
	if even > 0 {
		s.sumPairs(offsets[:even], data)
	}
	if even < len(offsets) {
		last := [2]uint64{offsets[even], offsets[even]}
		s.sumPairs(last[:], data)
		offsets[even] = last[0]
	}
	plus += s.sumOfRest
	for i, sum := range offsets {
		offsets[i] = Mix(sum + plus)
	}
	return true
}
