package column

import (
	"sync/atomic"

	"github.com/musterdb/muster/storage/internal/textpack"
)

// DictSearch finds a literal in the packed texts of a dictionary without decoding them. It takes half a byte a code for the
// segments that it has met. Any number of goroutines may use it.
type DictSearch struct {
	dict     *Dict
	literal  *textpack.Literal
	isCut    bool // only the beginning of the literal is searched for
	segments []segmentSearch
}

type segmentSearch struct {
	search atomic.Pointer[textpack.Search]
	asked  atomic.Int32 // texts before there was one
}

// textsBeforeSearch is how many texts of a segment are left to be decoded before a search is prepared, which costs about as much.
const textsBeforeSearch = 48

// Search returns a search for a literal that is not empty. With fold, its ASCII letters are found in either case.
func (d *Dict) Search(literal string, fold bool) *DictSearch {
	return &DictSearch{
		dict:     d,
		literal:  textpack.NewLiteral(literal[:min(len(literal), textpack.MaxLiteral)], fold),
		isCut:    len(literal) > textpack.MaxLiteral,
		segments: make([]segmentSearch, d.segmentCount()),
	}
}

// Find takes at most 64 codes, and returns a bit for each whose text contains the literal, and one for each whose text must be read
// to tell. The other texts do not contain it, in any case of any letter if the search folds.
func (s *DictSearch) Find(codes []uint32) (found, unsure uint64) {
	var search *textpack.Search
	last := -1 // the segment of search
	for i, code := range codes {
		bit := uint64(1) << (i & 63)
		if code < s.dict.headLen {
			unsure |= bit
			continue
		}
		k, place := s.dict.segmentOf(code)
		if k != last || search == nil {
			search = s.ofSegment(k)
			last = k
		}
		if search == nil {
			unsure |= bit
			continue
		}
		isFound, isUnsure := search.Find(place)
		if isFound {
			found |= bit
		}
		if isUnsure {
			unsure |= bit
		}
	}
	if s.isCut {
		return 0, found | unsure
	}
	return found, unsure &^ found
}

// ofSegment returns the search in segment k; nil if it has none.
func (s *DictSearch) ofSegment(k int) *textpack.Search {
	packed := s.dict.segment(k).packed
	if packed == nil || k >= len(s.segments) {
		return nil
	}
	own := &s.segments[k]
	search := own.search.Load()
	if search != nil && search.Segment() == packed {
		return search
	}
	if !packed.CanSearch() || own.asked.Add(1) <= textsBeforeSearch {
		return nil
	}
	search = packed.Search(s.literal)
	own.search.Store(search)
	return search
}
