package textpack

import (
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/kernel"
)

// longestID is the length beyond which a text is seldom a record, and another hash is faster.
const longestID = 64

// Fingerprint returns a hash of a text that the record of a pattern gives without being decoded. It is never stored, and texts with
// equal ones are easy to make up.
func Fingerprint(text []byte) uint64 {
	if len(text) > longestID {
		return xxh3.Hash(text)
	}
	return kernel.Mix(kernel.TextSum(text) + ofLength(len(text)))
}

// ofLength tells texts apart that differ only in zeros at their ends.
func ofLength(length int) uint64 { return uint64(length) << 56 }

// Fingerprints sets out[i] to the Fingerprint of the text of place codes[i] - first, if the segment holds records of one pattern. It
// stops before a code that is no place of the segment, and returns how many it has set. With 0 the first text must be decoded.
func (s *Segment) Fingerprints(out []uint64, codes []uint32, first uint32) int {
	if !s.fixed || s.patterns[0].speller == nil || len(s.patterns[0].skeleton) > longestID {
		return 0
	}
	p := &s.patterns[0]
	// The speller reads beyond a record, so the last ones are left to be decoded.
	records := min((len(s.data)-p.speller.Reads()+s.recordBytes)/s.recordBytes, Texts)
	n := s.findRecords(out[:len(codes)], codes, first, uint32(max(records, 0)))
	if !p.speller.Sums(out[:n], s.data, ofLength(len(p.skeleton))) {
		return 0
	}
	return n
}

// findRecords sets offsets[i] to where the record of place codes[i] - first lies, while that is one of the first so many, and returns
// how many it has set.
func (s *Segment) findRecords(offsets []uint64, codes []uint32, first, records uint32) int {
	size, isSparse := uint64(s.recordBytes), s.present != nil
	for n, code := range codes[:len(offsets)] {
		record := code - first
		if isSparse && record < Texts {
			i, ok := s.entryOf(int(record))
			if !ok {
				return n
			}
			record = uint32(i)
		}
		if record >= records {
			return n
		}
		offsets[n] = uint64(record) * size
	}
	return len(offsets)
}
