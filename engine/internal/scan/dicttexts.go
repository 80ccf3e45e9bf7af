package scan

import (
	"math/bits"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// testCodes tests the texts of at most 64 codes, and returns a bit for each that passes.
func (s *textScratch) testCodes(d *column.Dict, codes []uint32, t *text.Test) (passed uint64) {
	d.Fetch(codes)
	for done := 0; done < len(codes); {
		texts, ends := s.joined[:0], s.ends[:0]
		for _, code := range codes[done:] {
			texts = d.AppendText(texts, code)
			ends = append(ends, int32(len(texts)))
			if len(texts) >= joinedBytes {
				break
			}
		}
		passed |= s.testByShortcuts(t, texts, ends) << done
		done += len(ends)
	}
	return passed
}

// testByShortcuts is text.Test.PassEach with the test's shortcuts.
func (s *textScratch) testByShortcuts(t *text.Test, texts []byte, ends []int32) (passed uint64) {
	shortcuts := t.Shortcuts()
	if shortcuts.Needles == nil && shortcuts.PassesWhole == nil {
		return t.PassEach(&s.Buffers, texts, ends)
	}
	candidates := uint64(1)<<len(ends) - 1
	if shortcuts.Needles != nil {
		candidates = s.textsWith(shortcuts.Needles, texts, ends)
	}
	for i := range BitsOf(candidates) {
		start := int32(0)
		if i > 0 {
			start = ends[i-1]
		}
		one := texts[start:ends[i]]
		if shortcuts.PassesWhole != nil {
			passed |= bit(shortcuts.PassesWhole(one)) << i
		} else {
			passed |= bit(t.Passes(&s.Buffers, one)) << i
		}
	}
	return passed
}

// textsWith searches texts that lie one after the other as one span of bytes. It returns a bit for each in which a needle may begin.
func (s *textScratch) textsWith(needles []kernel.Needle, texts []byte, ends []int32) (found uint64) {
	s.places = append(s.places[:0], make([]uint64, kernel.Words(len(texts)))...)
	for i := range needles {
		kernel.Find(s.places, texts, &needles[i])
	}
	owner := 0
	for word, places := range s.places {
		for ; places != 0; places &= places - 1 {
			place := int32(word<<6 + bits.TrailingZeros64(places))
			for ends[owner] <= place {
				owner++
			}
			found |= 1 << owner
		}
	}
	return found
}
