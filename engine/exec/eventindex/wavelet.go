package eventindex

import "math/bits"

// wavelet is a wavelet matrix: a list of numbers that tells the n-th smallest of a range, and how many of a range lie below a
// number, in a step for each bit. Each level has one bit of all numbers, the highest first, and passes them on to the next level
// with those first whose bit is 0.
type wavelet []level

type level struct {
	bits   []uint64
	before []uint32 // of each word: the bits that are set in those before it
	zeros  uint32
}

// newWavelet takes numbers up to most. It overwrites them.
func newWavelet(numbers []uint32, most uint32) wavelet {
	w, ones := make(wavelet, bits.Len32(most)), make([]uint32, 0, len(numbers))
	for depth := range w {
		l, bit := &w[depth], len(w)-1-depth
		l.bits, l.before, ones = make([]uint64, len(numbers)/64+1), make([]uint32, len(numbers)/64+1), ones[:0]
		for i, n := range numbers {
			if n>>bit&1 == 0 {
				numbers[l.zeros] = n
				l.zeros++
			} else {
				l.bits[i>>6] |= 1 << (i & 63)
				ones = append(ones, n)
			}
		}
		copy(numbers[l.zeros:], ones)
		for i, word := range l.bits[:len(l.bits)-1] {
			l.before[i+1] = l.before[i] + uint32(bits.OnesCount64(word))
		}
	}
	return w
}

// ones returns how many bits before a place are set.
func (l *level) ones(place uint32) uint32 {
	return l.before[place>>6] + uint32(bits.OnesCount64(l.bits[place>>6]&(1<<(place&63)-1)))
}

// nth returns the number that would be at place n, from 0 on, if those from lo up to hi were sorted.
func (w wavelet) nth(lo, hi, n uint32) (number uint32) {
	for i := range w {
		l := &w[i]
		first, last := l.ones(lo), l.ones(hi)
		if zeros := hi - lo - (last - first); n < zeros {
			lo, hi, number = lo-first, hi-last, number<<1
		} else {
			lo, hi, number, n = l.zeros+first, l.zeros+last, number<<1|1, n-zeros
		}
	}
	return number
}

// below returns how many of the numbers from lo up to hi are less than a bound, which is not above most.
func (w wavelet) below(lo, hi, bound uint32) (n int) {
	for i := range w {
		l := &w[i]
		first, last := l.ones(lo), l.ones(hi)
		if bound>>(len(w)-1-i)&1 == 0 {
			lo, hi = lo-first, hi-last
		} else {
			lo, hi, n = l.zeros+first, l.zeros+last, n+int(hi-lo-(last-first))
		}
	}
	return n
}
