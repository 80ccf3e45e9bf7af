//go:build amd64 && !noasm

package kernel

import "unsafe"

// spell calls the kernels by their names: through a variable the caller's buffer would escape to the heap.
func (s *Speller) spell(out, record []byte) {
	steps, shift := (*[12]uint64)(unsafe.Pointer(&s.steps[0])), uint64(16-s.digitBits)
	if s.digitBits <= 4 {
		spell16AVX2(&out[0], &record[0], steps, len(s.steps), &s.alphabet, shift)
	} else {
		spell64AVX2(&out[0], &record[0], steps, len(s.steps), &s.alphabet, shift)
	}
}

// pairFactors are the sumFactors as the kernels take them: for each step those of words 0, 0, 2, 2, and then of words 1, 1, 3, 3.
var pairFactors = func() (factors [2 * len(sumFactors)]uint64) {
	for i := range factors {
		factors[i] = sumFactors[i/8*4+i/4%2+i&2]
	}
	return factors
}()

// sumPairs takes an even number of offsets.
func (s *Speller) sumPairs(offsets []uint64, data []byte) {
	steps := (*[12]uint64)(unsafe.Pointer(&s.steps[0]))
	if s.digitBits <= 4 {
		sumSpelled16AVX2(&offsets[0], len(offsets)/2, &data[0], steps, len(s.steps), &s.alphabet, 1<<s.digitBits, &pairFactors)
	} else {
		sumSpelled64AVX2(&offsets[0], len(offsets)/2, &data[0], steps, len(s.steps), &s.alphabet, 1<<s.digitBits, &pairFactors)
	}
}
