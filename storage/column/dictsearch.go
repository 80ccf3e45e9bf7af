package column

import (
	"math/bits"

	"github.com/musterdb/muster/storage/internal/textpack"
	"github.com/musterdb/muster/storage/kernel"
)

// DictSearch finds a literal in the packed texts of a dictionary without decoding them. It takes up to half a byte a code for the
// segments that it has met. It is of one goroutine.
type DictSearch struct {
	dict     *Dict
	literal  *textpack.Literal
	isCut    bool // only the beginning of the literal is searched for
	sifter   *textpack.Sifter
	segments []*segmentSearch

	plainPairs *kernel.Pairs // nil until a plain text is asked
	reader     TextReader
	spans      [64]kernel.Span
}

// segmentSearch rules most texts of a segment out by a sieve, and searches the others. Each of the two is prepared when it has been
// missed for about as long as preparing it takes. Until then the texts are decoded.
type segmentSearch struct {
	sieve       textpack.Sieve
	search      *textpack.Search
	asked, kept int // texts
}

const (
	textsBeforeSieve  = 8
	textsBeforeSearch = 32
)

// Search returns a search for a literal that is not empty. With fold, its ASCII letters are found in either case.
func (d *Dict) Search(literal string, fold bool) *DictSearch {
	l := textpack.NewLiteral(literal[:min(len(literal), textpack.MaxLiteral)], fold)
	return &DictSearch{
		dict:     d,
		literal:  l,
		sifter:   textpack.NewSifter(l),
		isCut:    len(literal) > textpack.MaxLiteral,
		segments: make([]*segmentSearch, d.segmentCount()),
	}
}

// Find takes at most 64 ascending codes, and returns a bit for each whose text contains the literal, and one for each whose text must
// be read to tell. The other texts do not contain it, in any case of any letter if the search folds.
func (s *DictSearch) Find(codes []uint32) (found, unsure uint64) {
	for done := 0; done < len(codes); {
		k, run := s.dict.firstRun(codes[done:])
		someFound, someUnsure := s.findIn(k, run)
		found |= someFound << done
		unsure |= someUnsure << done
		done += len(run)
	}
	if s.isCut {
		return 0, found | unsure
	}
	return found, unsure &^ found
}

// findIn is Find of codes of segment k, which is -1 for the head.
func (s *DictSearch) findIn(k int, codes []uint32) (found, unsure uint64) {
	all := uint64(1)<<len(codes) - 1
	if k < 0 {
		return s.findPlain(&s.dict.head, codes, 0)
	}
	segment, first := s.dict.segment(k), s.dict.firstCode(k)
	if segment.plain != nil {
		return s.findPlain(segment.plain, codes, first)
	}
	packed := segment.packed
	if packed == nil || k >= len(s.segments) || !packed.CanSearch() {
		return 0, all
	}
	if s.segments[k] == nil {
		s.segments[k] = new(segmentSearch)
	}
	own := s.segments[k]
	own.asked += len(codes)
	kept := all
	if own.asked > textsBeforeSieve {
		if own.sieve.Segment() != packed {
			own.sieve = s.sifter.Sieve(packed, int(codes[0]-first))
		}
		kept = own.sieve.Keep(codes, first)
	}
	own.kept += bits.OnesCount64(kept)
	hasSearch := own.kept > textsBeforeSearch
	if hasSearch && (own.search == nil || own.search.Segment() != packed) {
		own.search = packed.Search(s.literal)
	}
	for ; kept != 0; kept &= kept - 1 {
		i := bits.TrailingZeros64(kept)
		var isFound, isUnsure bool
		if hasSearch {
			isFound, isUnsure = own.search.Find(int(codes[i] - first))
		} else {
			isFound, isUnsure = s.literal.Find(s.reader.Text(s.dict, codes[i]))
		}
		found |= kernel.Bit(isFound) << i
		unsure |= kernel.Bit(isUnsure) << i
	}
	return found, unsure
}

// findPlain is Find of texts that are not packed, whose places are codes[i] - first.
func (s *DictSearch) findPlain(plain *plainTexts, codes []uint32, first uint32) (found, unsure uint64) {
	if s.plainPairs == nil {
		s.plainPairs = s.sifter.PlainPairs(func(yield func([]byte) bool) {
			for _, code := range codes {
				if !yield(plain.at(code - first)) {
					return
				}
			}
		})
	}
	for kept := plain.findPairs(s.spans[:], codes, first, s.plainPairs); kept != 0; kept &= kept - 1 {
		i := bits.TrailingZeros64(kept)
		isFound, isUnsure := s.literal.Find(plain.at(codes[i] - first))
		found |= kernel.Bit(isFound) << i
		unsure |= kernel.Bit(isUnsure) << i
	}
	return found, unsure
}
