package text

import (
	"math/bits"

	"github.com/zeebo/xxh3"
)

// Set is a list of texts that is searched by hash. It may be used by several goroutines.
//
// Most texts that are looked up are not in a list. A filter of two bytes a text, which stays in the processor's cache
// where the table does not, turns nearly all of those away.
type Set struct {
	texts  []string // without repetition
	filter []uint64 // three bits of one word for each text; the length is a power of two
	slots  []uint32 // place in texts + 1, or 0; the length is a power of two, and at most half are used
}

// NewSet returns the set of n texts. It refers to their bytes, and takes at most 36 more for each.
func NewSet(n int, text func(i int) string) *Set {
	size := 1 << bits.Len(uint(n))
	s := &Set{texts: make([]string, 0, n), filter: make([]uint64, max(size/4, 1)), slots: make([]uint32, 2*size)}
	for i := range n {
		t := text(i)
		hash := xxh3.HashString(t)
		if slot := s.slot(hash, t); *slot == 0 {
			s.texts = append(s.texts, t)
			*slot = uint32(len(s.texts))
			word, mask := s.filterBits(hash)
			*word |= mask
		}
	}
	return s
}

// Texts returns the texts without repetition. The slice is read only.
func (s *Set) Texts() []string { return s.texts }

// Has says whether a text is in the set.
func (s *Set) Has(text []byte) bool {
	hash := xxh3.Hash(text)
	word, mask := s.filterBits(hash)
	return *word&mask == mask && *s.slot(hash, String(text)) != 0
}

func (s *Set) filterBits(hash uint64) (word *uint64, mask uint64) {
	return &s.filter[hash&uint64(len(s.filter)-1)], 1<<(hash>>58) | 1<<(hash>>52&63) | 1<<(hash>>46&63)
}

// slot returns the slot that has a text, or the free one where it belongs.
func (s *Set) slot(hash uint64, text string) *uint32 {
	for at := hash >> 20; ; at++ {
		slot := &s.slots[at&uint64(len(s.slots)-1)]
		if *slot == 0 || s.texts[*slot-1] == text {
			return slot
		}
	}
}
