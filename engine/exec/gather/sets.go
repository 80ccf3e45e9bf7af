package gather

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// mostRanked is the size up to which a dictionary is sorted once for a stride, so that no set needs sorting.
const mostRanked = Stride / 2

// rankedTexts is the texts of a dictionary in bytewise order.
type rankedTexts struct {
	order  []uint16 // the codes by their texts
	byCode [mostRanked]string
	ranks  [mostRanked]uint16  // by code; equal texts have one rank
	padded [mostRanked]fewText // by rank; of a text that is not short, only the length counts
}

// sort ranks the first n codes. It begins with the order of the last stride, which mostly still holds.
func (r *rankedTexts) sort(dict *column.Dict, n int) {
	if len(r.order) > n {
		r.order = r.order[:0]
	}
	for code := range n {
		r.byCode[code] = dict.Text(uint32(code))
		if code == len(r.order) {
			r.order = append(r.order, uint16(code))
		}
	}
	slices.SortFunc(r.order, func(a, b uint16) int { return strings.Compare(r.byCode[a], r.byCode[b]) })
	rank := 0
	for i, code := range r.order {
		text := r.byCode[code]
		if text != r.byCode[r.order[rank]] {
			rank = i
		}
		r.ranks[code] = uint16(rank)
		r.padded[rank].n = len(text)
		copy(r.padded[rank].text[:], text)
	}
}

// addRankedSets is addSets for a dictionary of n texts, at most mostRanked.
func (c *cells) addRankedSets(from *column.Chunk, n int, rows []uint32, most int, s *setScratch) (added int) {
	if s.ranked == nil {
		s.ranked = new(rankedTexts)
	}
	r := s.ranked
	r.sort(from.Dict(), n)
	defer clear(r.byCode[:n]) // they lie in the shard
	text, elems, codes := c.text, c.elems, s.codes
	for ; added < len(rows) && (added == 0 || len(text) <= most); added++ {
		var present [mostRanked / 64]uint64 // a bit for each rank
		var used uint64                     // a bit for each word of these that has some
		codes = from.AppendSet(codes[:0], int(rows[added]))
		for _, code := range codes {
			rank := r.ranks[code]
			present[rank>>6] |= 1 << (rank & 63)
			used |= 1 << (rank >> 6 & 63)
		}
		for used != 0 {
			word := bits.TrailingZeros64(used)
			rank := word<<6 | bits.TrailingZeros64(present[word])
			present[word] &= present[word] - 1
			used &= used - kernel.Bit(present[word] == 0)
			if t, at := &r.padded[rank], len(text); t.n <= short && at+short <= cap(text) {
				*(*[short]byte)(text[at : at+short]) = t.text
				text = text[:at+t.n]
			} else {
				text = append(withRoom(text, t.n+short), r.byCode[r.order[rank]]...)
			}
			elems = append(elems, int32(len(text)))
		}
		c.ends = append(c.ends, int32(len(elems)-1))
	}
	c.text, c.elems, s.codes = text, elems, codes
	return added
}

// setScratch is memory to sort the elements of one set in.
type setScratch struct {
	codes  []uint32
	texts  []string
	ranked *rankedTexts
}

// of returns the elements of a row's set, sorted bytewise, until the next call.
func (s *setScratch) of(from *column.Chunk, row int) []string {
	dict := from.Dict()
	s.codes, s.texts = from.AppendSet(s.codes[:0], row), s.texts[:0]
	for _, code := range s.codes {
		s.texts = append(s.texts, dict.Text(code))
	}
	slices.Sort(s.texts)
	return slices.Compact(s.texts)
}

// beginElems makes the offsets of a SET's elements begin.
func (c *cells) beginElems() {
	if c.typ.ID() == arrow.LIST && len(c.elems) == 0 {
		c.elems = append(slices.Grow(c.elems, max(c.was.elems, 1)), 0)
	}
}

// addSets is addTexts for sets, whose elements are sorted bytewise.
func (c *cells) addSets(from *column.Chunk, rows []uint32, most int, s *setScratch) int {
	c.begin(len(rows))
	c.beginElems()
	if dict := from.Dict(); dict != nil {
		if n := dict.Len(); n <= min(len(rows), mostRanked) { // read once: the writer may add to it
			return c.addRankedSets(from, n, rows, most, s)
		}
	}
	for i, row := range rows {
		for _, text := range s.of(from, int(row)) {
			c.text = append(c.text, text...)
			c.elems = append(c.elems, int32(len(c.text)))
		}
		c.ends = append(c.ends, int32(len(c.elems)-1))
		if len(c.text) > most {
			return i + 1
		}
	}
	return len(rows)
}
