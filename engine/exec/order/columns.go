package order

import (
	"context"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/internal/recycle"
)

// Column holds the values of one sort term for some rows, as either Words or Texts. Nulls sort last. With neither, all rows
// are tied.
type Column struct {
	Words []int64  // ascending
	nulls []uint64 // a bit for each word; it may end before the words do

	// Texts sets texts[i] to the text of cells[i], or to nil for null. Texts are ordered bytewise, from the greatest if Desc.
	Texts func(cells []uint32, texts [][]byte)
	Desc  bool
	// Prefix is the length of a prefix common to all texts, which comparisons skip. It may be 0.
	Prefix int
}

// SetNull marks word i as null.
func (c *Column) SetNull(i int) {
	for len(c.nulls) <= i>>6 {
		c.nulls = append(c.nulls, 0)
	}
	c.nulls[i>>6] |= 1 << (i & 63)
}

func (c *Column) null(i uint32) bool { return int(i>>6) < len(c.nulls) && c.nulls[i>>6]>>(i&63)&1 != 0 }

// A cell is sorted as a sequence of digits of 64 bits, and null has the greatest first digit.
//
//   - A word is one digit. The greatest word has the digit of null, and a second digit tells the two apart.
//   - A digit of a text has seven of its bytes, padded with zeros, and then a byte for how many are left: 1 for none, up to textContinues.
const (
	nullDigit     = math.MaxUint64
	textBytes     = 7
	textContinues = textBytes + 2
)

// setWordDigits gives entries the digit at a depth of their words.
func (c *Column) setWordDigits(entries []entry, depth int) {
	if depth == 0 && len(c.nulls) == 0 {
		for i := range entries {
			entries[i].word = uint64(c.Words[entries[i].cell] ^ math.MinInt64)
		}
		return
	}
	for i := range entries {
		e := &entries[i]
		switch {
		case c.null(e.cell):
			e.word = nullDigit
		case depth == 0:
			e.word = uint64(c.Words[e.cell] ^ math.MinInt64)
		default:
			e.word = 0
		}
	}
}

// textDigit returns the digit at a depth of a text that has one.
func (c *Column) textDigit(text []byte, depth int) uint64 {
	if text == nil {
		return nullDigit
	}
	from := c.Prefix + depth*textBytes
	return (Key(text).word(from)&^0xff | uint64(min(len(text)-from+1, textContinues))) ^ c.flip()
}

func (c *Column) flip() uint64 {
	if c.Desc {
		return math.MaxUint64
	}
	return 0
}

// hasMore says whether cells with a digit at a depth have a further one.
func (c *Column) hasMore(digit uint64, depth int) bool {
	if c.Texts == nil {
		return digit == nullDigit && depth == 0
	}
	return uint8(digit^c.flip()) == textContinues
}

// TextBatch is the maximum number of cells in one call of Column.Texts.
const TextBatch = 256

// span is a half-open range of entries.
type span struct{ from, to uint32 }

// RowBytes is the most memory that ByColumns takes for a row: two entries, a second digit, and its share of three lists of spans.
const RowBytes = 2*16 + 8 + 3*4

// ByColumns sorts rows stably and in place, and returns the first limit of them.
//
// load returns a column's cells for the given rows. It is called at most once per column, with the rows that are still tied and
// may be among the first limit. A column is never read if no tie is left for it.
func ByColumns(ctx context.Context, rows []int32, limit, columns int, load func(column int, rows []int32) (Column, error)) ([]int32, error) {
	if len(rows) < 2 {
		return rows, nil
	}
	memory := recycle.Dirty[entry](2 * len(rows))
	defer recycle.Free(&memory)
	s := columnSorter{ctx: ctx, limit: limit, entries: memory[:len(rows)], spare: memory[len(rows):]}
	for i, row := range rows {
		s.entries[i].row = uint32(row)
	}
	ties := []span{{0, uint32(len(rows))}}
	for k := 0; k < columns && len(ties) > 0; k++ {
		tied := rows[:0] // the entries have the rows now
		for _, t := range ties {
			for i := t.from; i < t.to; i++ {
				s.entries[i].cell = uint32(len(tied))
				tied = append(tied, int32(s.entries[i].row))
			}
		}
		column, err := load(k, tied)
		if err != nil {
			return nil, err
		}
		if column.Words == nil && column.Texts == nil {
			continue
		}
		ties, err = s.sortBy(&column, ties)
		if err != nil {
			return nil, err
		}
	}
	rows = rows[:min(limit, len(rows))]
	for i := range rows {
		rows[i] = int32(s.entries[i].row)
	}
	return rows, nil
}

type columnSorter struct {
	ctx            context.Context
	limit          int
	entries, spare []entry
	work           int // entries that were sorted since the last look at the context

	// A batch of setDigits: the places of its entries, their cells, and the texts of these.
	places, cells []uint32
	texts         [][]byte

	// second caches each text's second digit, by cell. It is extracted with the first, while texts are still read in storage order.
	// Most ids and names need no third digit.
	second []uint64
}

// sortBy sorts each span by a column, and returns the ranges that are still tied.
func (s *columnSorter) sortBy(c *Column, spans []span) (ties []span, err error) {
	var deeper []span
	for depth := 0; len(spans) > 0; depth++ {
		s.setDigits(c, spans, depth)
		for _, t := range spans {
			sortAllWords(s.entries[t.from:t.to], s.spare[t.from:t.to], s.limit-int(t.from))
			for run := s.nextTie(t.from, t.to); run.from < t.to && int(run.from) < s.limit; run = s.nextTie(run.to, t.to) {
				if c.hasMore(s.entries[run.from].word, depth) {
					deeper = append(deeper, run)
				} else {
					ties = append(ties, run)
				}
			}
			if err := s.count(int(t.to - t.from)); err != nil {
				return nil, err
			}
		}
		spans, deeper = deeper, spans[:0]
	}
	return ties, nil
}

// setDigits gives the entries of some spans the digit at a depth of their cells. Texts are read in batches across the spans, so that
// the cache misses of many small ones overlap.
func (s *columnSorter) setDigits(c *Column, spans []span, depth int) {
	if c.Texts == nil {
		for _, t := range spans {
			c.setWordDigits(s.entries[t.from:t.to], depth)
		}
		return
	}
	if depth == 1 {
		for _, t := range spans {
			for i := t.from; i < t.to; i++ {
				s.entries[i].word = s.second[s.entries[i].cell]
			}
		}
		return
	}
	size := min(len(s.entries), TextBatch)
	if s.texts == nil {
		s.places = make([]uint32, size)
		s.cells = make([]uint32, size)
		s.texts = make([][]byte, size)
	}
	n := 0
	read := func() {
		c.Texts(s.cells[:n], s.texts[:n])
		for i, place := range s.places[:n] {
			s.entries[place].word = c.textDigit(s.texts[i], depth)
			if depth == 0 && len(s.texts[i]) > c.Prefix+textBytes {
				if s.second == nil {
					s.second = make([]uint64, len(s.entries))
				}
				s.second[s.cells[i]] = c.textDigit(s.texts[i], 1)
			}
		}
		n = 0
	}
	for _, t := range spans {
		for place := t.from; place < t.to; place++ {
			s.places[n] = place
			s.cells[n] = s.entries[place].cell
			n++
			if n == size {
				read()
			}
		}
	}
	read()
}

// nextTie returns the first run of two or more equal digits in [from, end), or an empty span at end.
func (s *columnSorter) nextTie(from, end uint32) span {
	entries := s.entries[:end]
	to := int(from) + 1
	for to < len(entries) && entries[to].word != entries[to-1].word {
		to++
	}
	if to >= len(entries) {
		return span{end, end}
	}
	first := to - 1
	for to < len(entries) && entries[to].word == entries[first].word {
		to++
	}
	return span{uint32(first), uint32(to)}
}

// count records sorted entries, and checks for cancellation after every checkRows of them.
func (s *columnSorter) count(entries int) error {
	s.work += entries
	if s.work < checkRows {
		return nil
	}
	s.work = 0
	return s.ctx.Err()
}

// Keys makes a Column of cells of any type, by packing each into a Key. The zero value is empty.
type Keys struct {
	bytes []byte
	ends  []int
}

// Append adds the cells of the first column of a record.
func (k *Keys) Append(rec arrow.Record, desc bool) {
	p := newKeyEncoder(gather.Arrays(rec), []Term{{Desc: desc}})
	k.ends = slices.Grow(k.ends, int(rec.NumRows()))
	for row := range int(rec.NumRows()) {
		k.bytes = p[0].append(k.bytes, row)
		k.ends = append(k.ends, len(k.bytes))
	}
}

// Bytes returns the memory of the keys.
func (k *Keys) Bytes() int64 { return int64(cap(k.bytes) + 8*cap(k.ends)) }

// Column returns the cells.
func (k *Keys) Column() Column {
	return Column{Texts: func(cells []uint32, texts [][]byte) {
		for i, cell := range cells {
			from := 0
			if cell > 0 {
				from = k.ends[cell-1]
			}
			texts[i] = k.bytes[from:k.ends[cell]]
		}
	}}
}
