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
