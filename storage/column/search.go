package column

import (
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
)

// Searcher finds the rows of Plain chunks whose heads may contain a text. It is scratch of one goroutine.
//
// Rows that were written in order lie side by side in a page, and are searched as one span of bytes. A row that was
// overwritten lies elsewhere, and is left to the caller.
type Searcher struct {
	places [heapPage/64 + 2]uint64 // a bit for each byte of a span: a needle may begin there
	inside [1]uint64
}

const (
	// fewToSearch is the number of rows below which testing each costs less than searching their span.
	fewToSearch = 8
	// spansPerWord bounds the attempts to find rows that lie together: a page may end among them, and the first may have moved.
	spansPerWord = 3
)

// Search takes rows 64*word + i for each bit i of rows, none of them null, and returns the bits of those whose Head may contain one
// of the needles. The heads of the others contain none.
func (s *Searcher) Search(c *Chunk, word int, rows uint64, needles []kernel.Needle) (found uint64) {
	refs := c.refs()[word<<6 : min(word<<6+64, c.n)]
	for try := 0; try < spansPerWord && bits.OnesCount64(rows) >= fewToSearch; try++ {
		first, last, together := s.span(c, refs, rows)
		rows &^= together
		if bits.OnesCount64(together) < fewToSearch {
			found |= together
			continue
		}
		page := c.heap.pages[first>>16][first&0xffff:]
		size := int(last-first) + int(entrySize(len(c.heap.get(last))))
		places := s.places[:kernel.Words(size)+1]
		clear(places)
		some := false
		for k := range needles {
			some = kernel.Find(places[:len(places)-1], page, &needles[k]) || some
		}
		if !some {
			continue
		}
		kernel.Trim(places[:len(places)-1], size)
		owners, ok := s.ownersOf(places, page, refs, first, c.validWord(word))
		if !ok {
			owners = rowsWith(places, page, refs, first, together)
		}
		found |= owners & together
	}
	return found | rows
}

// span returns the first of some rows and those that lie closely behind it, with the least and the greatest of their references.
func (s *Searcher) span(c *Chunk, refs []uint32, rows uint64) (first, last uint32, together uint64) {
	first, last = refs[bits.TrailingZeros64(rows)], refs[bits.Len64(rows)-1]
	if first&bigRef != 0 {
		return first, first, rows & -rows
	}
	// Closely is within four times the bytes that 64 rows take on average.
	limit := first + uint32(min(4*64*c.heap.live/int64(c.n-c.nulls), int64(0xffff-first&0xffff)))
	if last < first || last > limit {
		kernel.Range32(s.inside[:], refs, first, limit)
		last = refs[bits.Len64(rows&s.inside[0])-1]
	}
	kernel.Range32(s.inside[:], refs, first, last)
	return first, last, rows & s.inside[0]
}

// fewPlaces is the number of marked places up to which finding the row of each beats looking at each row.
const fewPlaces = 12

// ownersOf returns the rows in whose entries the marked places lie. It takes the last row that begins before a place, and returns
// false if that is not the one, or the places are many. span begins at the reference first, and so do the places.
func (s *Searcher) ownersOf(places []uint64, span []byte, refs []uint32, first uint32, valid uint64) (owners uint64, ok bool) {
	if kernel.Count(places) > fewPlaces {
		return 0, false
	}
	for k, marks := range places {
		for ; marks != 0; marks &= marks - 1 {
			place := k<<6 + bits.TrailingZeros64(marks)
			kernel.Range32(s.inside[:], refs, first, first+uint32(place))
			i := bits.Len64(s.inside[0]&valid) - 1
			if at := int(refs[i] - first); place >= at+int(entrySize(len(entryAt(span, at)))) {
				return 0, false
			}
			owners |= 1 << i
		}
	}
	return owners, true
}

// rowsWith returns the rows that have a marked place in their entry.
func rowsWith(places []uint64, span []byte, refs []uint32, first uint32, rows uint64) (found uint64) {
	for ; rows != 0; rows &= rows - 1 {
		i := bits.TrailingZeros64(rows)
		at := uint(refs[i] - first)
		size := uint(span[at])
		marks := (places[at>>6]>>(at&63) | places[at>>6+1]<<1<<(^at&63)) >> 1 // from the byte behind the length on
		if size >= 64 {
			marks = anyMark(places, at, at+uint(entrySize(len(entryAt(span, int(at))))))
		} else {
			marks &= 1<<size - 1
		}
		found |= (marks | -marks) >> 63 << (i & 63)
	}
	return found
}

// anyMark returns a word that is not 0 if a place in [from, to) is marked.
func anyMark(places []uint64, from, to uint) (marks uint64) {
	for ; from < to; from = from&^63 + 64 {
		marks |= places[from>>6] >> (from & 63) & (1<<min(to-from, 64) - 1)
	}
	return marks
}
