package operator

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/kernel"
)

// directIndex finds the keys of a keyTable in an array, without hashing. If all words of a key are small, they together are its position.
// Otherwise the position is one word that nearly determines the others, as the code of a session does its contact. The first key at a
// position is kept here, and any further one in the hash index.
type directIndex struct {
	numbers []int32  // by position: the number of the key plus 1, or 0
	limit   uint64   // all positions are below it; 0 if the index is not used
	leading int      // the column whose word counts most. Only limit bounds it
	spans   []uint64 // by column: a bound of its words
	// isComplete says that the position has all columns, and not only the leading one.
	isComplete bool
}

const (
	// maxPackedPositions bounds positions that are met in no order. Beyond it the array misses the cache more than a hash index.
	maxPackedPositions = 1 << 18
	// maxCodePositions bounds those that are the codes of texts, which were given out in about the order of the rows.
	maxCodePositions = 1 << 21
	// minLeadingSpan is how many values a column needs to stand for whole keys.
	minLeadingSpan = 1 << 10
	// inHashIndex is the number of a key about which the directIndex knows nothing.
	inHashIndex = -2
)

// planDirect lays out the empty directIndex by the first batch.
func (t *keyTable) planDirect(rows int) {
	d := &t.direct
	*d = directIndex{numbers: d.numbers[:0], spans: d.spans[:0]}
	product := uint64(1)
	for i := range t.columns {
		d.spans = append(d.spans, t.columns[i].span())
		product = min(product*d.spans[i], maxCodePositions)
	}
	limit := uint64(min(maxCodePositions, t.e.Budget/256))
	d.isComplete = product > 0 && (len(t.columns) == 1 || product <= min(limit, maxPackedPositions))
	for i := range t.columns {
		_, isContact := t.columns[i].texts.borrowed.(*contactIDs)
		if !d.isComplete && (isContact || d.spans[i] < minLeadingSpan) {
			d.spans[i] = 0
		}
	}
	widest := slices.Max(d.spans)
	d.leading = slices.Index(d.spans, widest)
	texts := &t.columns[d.leading].texts
	switch {
	case widest == 0 || !fastpath.On(fastpath.DirectIndex):
	case t.e.shard == nil && (texts.interned == nil || d.isComplete && len(t.columns) > 1):
		// Here a table may be filled again for each outer row, with a few keys, and must not clear a long array each time.
		d.limit = min(limit, 128*uint64(rows))
	case texts.dictionary() == nil:
		d.limit = min(limit, maxPackedPositions)
	default:
		d.limit = limit
	}
}

// span guesses a bound of a column's words from the batch at hand. It is 0 if they are not small.
func (c *keyColumn) span() uint64 {
	if c.texts.borrowed != nil {
		return uint64(c.texts.borrowed.Len())
	}
	_, greatest := kernel.Bounds(c.batch)
	if uint64(greatest) >= maxPackedPositions {
		return 0
	}
	return max(16, uint64(2)<<bits.Len64(uint64(greatest)))
}

// positions returns the position of each row of the batch at hand. Taken as unsigned, it is at least the limit if there is none.
func (t *keyTable) positions() []int64 {
	d := &t.direct
	leading := t.columns[d.leading].batch
	if !d.isComplete || len(t.columns) == 1 {
		return leading
	}
	positions := vector.Buffer[int64](&t.e.scratch, len(leading))
	limit := d.limit
	for i, span := range d.spans {
		if i == d.leading {
			continue
		}
		for row, word := range t.columns[i].batch {
			position := min(uint64(leading[row]), limit)*span + uint64(word)
			if uint64(word) >= span {
				position = limit
			}
			positions[row] = int64(position)
		}
		leading = positions
	}
	return positions
}

// findDirect sets the numbers of some rows, which may be notFound or inHashIndex.
func (t *keyTable) findDirect(positions []int64, rows []uint32) {
	numbers, direct, limit := t.numbers, t.direct.numbers, t.direct.limit
	for _, row := range rows {
		if position := uint64(positions[row]); position < uint64(len(direct)) {
			numbers[row] = direct[position] - 1
		} else {
			numbers[row] = notFound - int32(kernel.Bit(position >= limit))
		}
	}
	for i := range t.columns {
		if t.direct.isComplete || len(direct) == 0 || i == t.direct.leading {
			continue
		}
		words, batch := t.columns[i].words, t.columns[i].batch
		for _, row := range rows {
			number := numbers[row]
			isFound := ^(number >> 31) // all bits, or none
			differs := -int32(kernel.Bit(words[number&isFound] != batch[row])) & isFound
			numbers[row] = number&^differs | inHashIndex&differs
		}
	}
}
