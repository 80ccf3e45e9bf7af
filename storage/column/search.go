package column

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Searcher finds the rows of Plain chunks whose heads may contain a text. It is scratch of one goroutine.
//
// Rows that were written in order lie side by side in a page, and are searched as one span of bytes. A row that was
// overwritten lies elsewhere, and is left to the caller.
type Searcher struct {
	places                 [heapPage/64 + 2]uint64 // a bit for each byte of a span: a needle may begin there
	stretch                *stretch                // behind a pointer, so that programs can compare Searchers as before
	one                    [1]uint64               // of Search
	left, together, owners [SearchWords]uint64
}

const (
	// SearchWords is a good number of words for one Narrow. Preparing a span costs as much as searching a hundred short texts.
	SearchWords = 16
	// stretchBytes is about the most that the rows take which are searched together, so that few pages end among them.
	stretchBytes = heapPage / 4
	// fewToSearch is the number of rows in 64 below which testing each costs less than searching their span.
	fewToSearch = 8
	// spansPerStretch bounds the attempts to find rows that lie together: a page may end among them, and the first may have moved.
	spansPerStretch = 4
)

// Search takes rows 64*word + i for each bit i of rows, none of them null, and returns the bits of those whose Head may contain one
// of the needles. The heads of the others contain none.
func (s *Searcher) Search(c *Chunk, word int, rows uint64, needles []kernel.Needle) (found uint64) {
	s.one[0] = rows
	s.Narrow(c, word, s.one[:], needles)
	return s.one[0]
}

// Narrow is Search of several words of rows, from a word on. It clears the rows that Search would not return.
func (s *Searcher) Narrow(c *Chunk, word int, rows []uint64, needles []kernel.Needle) {
	if s.stretch == nil {
		s.stretch = new(stretch)
	}
	entryBytes := 1 + int(c.heap.live)/max(1, c.n-c.nulls)
	words := max(1, min(SearchWords, stretchBytes/(64*entryBytes)))
	for some := range slices.Chunk(rows, words) {
		if kernel.Any(some) {
			refs := c.refs()[word<<6 : min((word+len(some))<<6, c.n)]
			*s.stretch = stretch{chunk: c, word: word, refs: refs, entryBytes: entryBytes}
			s.narrow(some[:kernel.Words(len(refs))], needles)
		}
		word += len(some)
	}
	*s.stretch = stretch{} // the searcher outlives the chunk
}

// stretch is rows that follow each other, and the span of them that is at hand.
type stretch struct {
	chunk      *Chunk
	word       int
	refs       []uint32
	entryBytes int // on average

	first   uint32 // the reference at which the span begins
	bytes   []byte // from there to the end of the page
	size    int    // of the span, up to where its last row begins
	lastRow int
	inside  [SearchWords]uint64 // the rows in the span, searched or not
	before  [1]uint64           // scratch of lastUpTo
}

// narrow is Narrow of one stretch.
func (s *Searcher) narrow(rows []uint64, needles []kernel.Needle) {
	t := s.stretch
	left, together, owners := s.left[:len(rows)], s.together[:len(rows)], s.owners[:len(rows)]
	copy(left, rows)
	for try := 0; try < spansPerStretch && t.findSpan(left); try++ {
		n := 0
		for w := range left {
			together[w] = left[w] & t.inside[w]
			left[w] &^= together[w]
			n += bits.OnesCount64(together[w])
		}
		together[t.lastRow>>6] &^= 1 << (t.lastRow & 63) // to read its length would wait for memory
		if n < fewToSearch || t.size > n*t.entryBytes*4*64/fewToSearch {
			continue
		}
		places := s.places[:kernel.Words(t.size)+1]
		clear(places)
		some := false
		for k := range needles {
			some = kernel.Find(places[:len(places)-1], t.bytes, &needles[k]) || some
		}
		kernel.Trim(places[:len(places)-1], t.size)
		clear(owners)
		if some && !t.findOwners(owners, places) {
			for w := range owners {
				owners[w] = rowsWith(places, t.bytes, t.refs[w<<6:], t.first, together[w])
			}
		}
		for w := range rows {
			rows[w] &^= together[w] &^ owners[w]
		}
	}
}

// findSpan makes the span of the first of some rows and those that lie closely behind it. It returns false if the rows are too few.
func (t *stretch) findSpan(rows []uint64) bool {
	n := kernel.Count(rows)
	if n < fewToSearch {
		return false
	}
	word := slices.IndexFunc(rows, func(w uint64) bool { return w != 0 })
	firstRow, lastRow := word<<6+bits.TrailingZeros64(rows[word]), lastOf(rows, rows)
	if 64*n < fewToSearch*(lastRow-firstRow) {
		return false
	}
	first, last := t.refs[firstRow], t.refs[lastRow]
	inside := t.inside[:len(rows)]
	if first&bigRef != 0 { // a span of its own, which is not searched
		clear(inside)
		inside[word], t.lastRow = 1<<(firstRow&63), firstRow
		return true
	}
	// Closely is within four times the bytes that the rows take on average.
	limit := first + uint32(min(4*len(t.refs)*t.entryBytes, int(0xffff-first&0xffff)))
	if last < first || last > limit {
		kernel.Range32(inside, t.refs, first, limit)
		lastRow = lastOf(rows, inside)
		last = t.refs[lastRow]
	}
	kernel.Range32(inside, t.refs, first, last)
	if valid := t.chunk.valid; valid != nil {
		kernel.And(inside, valid[t.word:][:len(inside)])
	}
	t.first, t.bytes = first, t.chunk.heap.pages[first>>16][first&0xffff:]
	t.size, t.lastRow = int(last-first), lastRow
	return true
}

// lastOf returns the last bit that two sets have in common. They must have one.
func lastOf(a, b []uint64) int {
	w := len(a) - 1
	for a[w]&b[w] == 0 {
		w--
	}
	return w<<6 + bits.Len64(a[w]&b[w]) - 1
}

// fewPlaces is the number of marked places in 64 rows up to which finding the row of each beats looking at each row.
const fewPlaces = 12

// findOwners sets the rows in whose entries the marked places of the span lie. It takes the last row that begins before a place, and
// returns false if that is not the one, or the places are many.
func (t *stretch) findOwners(owners, places []uint64) bool {
	if kernel.Count(places) > fewPlaces*len(owners) {
		return false
	}
	word := 0
	for k, marks := range places {
		for ; marks != 0; marks &= marks - 1 {
			ref := t.first + uint32(k<<6+bits.TrailingZeros64(marks))
			for word+1 < len(owners) && (t.inside[word] == 0 || t.beginsUpTo(word+1, ref)) {
				word++
			}
			row := t.lastUpTo(word, ref)
			if row < 0 {
				return false
			}
			at := t.refs[row]
			if int64(ref-at) >= entrySize(len(entryAt(t.bytes, int(at-t.first)))) {
				return false
			}
			owners[word] |= 1 << (row & 63)
		}
	}
	return true
}

// beginsUpTo says whether the first row that a word has in the span does not begin behind a reference.
func (t *stretch) beginsUpTo(word int, ref uint32) bool {
	return t.inside[word] != 0 && t.refs[word<<6+bits.TrailingZeros64(t.inside[word])] <= ref
}

// lastUpTo returns the last row that a word has in the span and that does not begin behind a reference; −1 if there is none.
func (t *stretch) lastUpTo(word int, ref uint32) int {
	kernel.Range32(t.before[:], t.refs[word<<6:min(word<<6+64, len(t.refs))], t.first, ref)
	if rows := t.before[0] & t.inside[word]; rows != 0 {
		return word<<6 + bits.Len64(rows) - 1
	}
	return -1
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
