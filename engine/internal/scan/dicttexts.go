package scan

import (
	"math/bits"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// maxSearches is the number of literals up to which searching a packed text for each is faster than decoding it.
const maxSearches = 3

// literalSearches returns the searches for the literals of a test in packed texts, of which most then need not be decoded. There
// are none if it has no literals or too many.
func literalSearches(d *column.Dict, t *text.Test) (searches []*column.DictSearch) {
	if !d.Packs() || len(t.Shortcuts().Literals) > maxSearches {
		return nil
	}
	for _, l := range t.Shortcuts().Literals {
		searches = append(searches, d.Search(l.Text, l.Fold))
	}
	return searches
}

// testCodes tests the texts of at most 64 ascending codes, and returns a bit for each that passes.
func (s *textScratch) testCodes(d *column.Dict, codes []uint32, t *text.Test, searches []*column.DictSearch) (passed uint64) {
	shortcuts := t.Shortcuts()
	switch {
	case len(searches) > 0:
		return s.testSearched(d, codes, t, searches)
	case shortcuts.ByLength != nil:
		d.Fetch(codes)
		for i, code := range codes {
			passed |= bit(shortcuts.ByLength(s.reader.Characters(d, code))) << i
		}
		return passed
	}
	return s.testDecoded(d, codes, t)
}

// testSearched is testCodes that reads only the texts which the searches leave open.
func (s *textScratch) testSearched(d *column.Dict, codes []uint32, t *text.Test, searches []*column.DictSearch) (passed uint64) {
	var open uint64
	for _, search := range searches {
		found, unsure := search.Find(codes)
		open |= unsure
		if t.Shortcuts().LiteralsDecide {
			passed |= found
		} else {
			open |= found
		}
	}
	if open == 0 {
		return passed
	}
	results := s.testDecoded(d, AppendChosen(s.open[:0], codes, open), t)
	for i := range BitsOf(open) {
		passed |= results & 1 << i
		results >>= 1
	}
	return passed
}

// testDecoded is testCodes that reads each text.
func (s *textScratch) testDecoded(d *column.Dict, codes []uint32, t *text.Test) (passed uint64) {
	for done := 0; done < len(codes); {
		texts, ends := d.AppendTexts(s.joined[:0], s.ends[:0], codes[done:], joinedBytes)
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
