//go:build !amd64 || noasm

package kernel

// spell is not called: no version of this build makes a Speller.
func (s *Speller) spell(_, _ []byte) {}

// sumPairs is not called either.
func (s *Speller) sumPairs([]uint64, []byte) {}
