package order

import (
	"context"
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/scalar/exact"
)

// recordRows reads the terms of rows of records for ByColumns.
type recordRows struct {
	terms   []Term
	records [][]gather.Array
	places  []gather.Place // of the rows; nil if they are those of the only record
}

// sort returns the numbers of the first limit rows in order. The result aliases rows, which needs one element per row.
func (r *recordRows) sort(ctx context.Context, rows []int32, limit int) ([]int32, error) {
	for i := range rows {
		rows[i] = int32(i)
	}
	var words []int64
	defer recycle.Free(&words)
	arrays := make([]*gather.Array, len(r.records))
	steps := r.steps()
	var text textProgress
	return ByColumns(ctx, rows, limit, len(steps), func(k int, tied []int32) (Column, error) {
		for i, rec := range r.records {
			arrays[i] = &rec[steps[k].Column]
		}
		cells := termCells{arrays: arrays, rows: tied, places: r.places, desc: steps[k].Desc}
		if words == nil { // no later step has more rows
			words = recycle.Dirty[int64](len(tied))
		}
		c := Column{Words: words[:len(tied)]}
		switch part := steps[k].part; {
		case part == firstWord:
			text = cells.readTextWords(c.Words)
		case part == secondWord && text.isRead():
			return Column{}, nil
		case part == secondWord:
			text = cells.readNextTextWords(c.Words, text.read)
		case part == restOfText && text.isRead():
			cells.readLengths(c.Words)
		case part == restOfText:
			return Column{Texts: cells.texts, Desc: cells.desc}, nil
		case !cells.readWords(c.Words):
			return cells.packed(), nil
		}
		cells.markNulls(&c)
		return c, nil
	})
}

// step is a column of ByColumns. A text has three: two words of eight of its bytes, which tell most rows apart, and then the rest.
type step struct {
	Term
	part cellPart
}

type cellPart uint8

const (
	wholeCell cellPart = iota // of any type but text
	firstWord
	secondWord
	restOfText
)

// textProgress says how many leading bytes of some texts were sorted by, and how many the longest has.
type textProgress struct{ read, longest int }

// isRead reports whether texts that are still tied differ at most in the number of zero bytes at their ends.
func (p textProgress) isRead() bool { return p.longest <= p.read }

func (r *recordRows) steps() []step {
	var steps []step
	for _, t := range r.terms {
		if typ := r.records[0][t.Column].Type; typ == arrow.STRING || typ == arrow.BINARY {
			steps = append(steps, step{t, firstWord}, step{t, secondWord}, step{t, restOfText})
		} else {
			steps = append(steps, step{t, wholeCell})
		}
	}
	return steps
}

// termCells is the cells of one term for some rows.
type termCells struct {
	arrays []*gather.Array // by record
	rows   []int32
	places []gather.Place
	desc   bool
}

// at returns where a row lies.
func (t *termCells) at(row int32) (*gather.Array, int) {
	if t.places == nil {
		return t.arrays[0], int(row)
	}
	p := t.places[row]
	return t.arrays[p.Record], int(p.Row)
}

// flip returns all ones if the term descends.
func (t *termCells) flip() int64 {
	if t.desc {
		return -1
	}
	return 0
}

// readWords encodes each cell, which is no text, as an order-preserving word.
// It returns false for sets, and for decimals that exceed 64 bits.
func (t *termCells) readWords(words []int64) bool {
	flip := t.flip()
	switch t.arrays[0].Type {
	case arrow.NULL:
	case arrow.LIST:
		return false
	case arrow.DECIMAL128:
		beyond := int64(0)
		for i, row := range t.rows {
			a, at := t.at(row)
			low := int64(a.Decimals[at].LowBits())
			beyond |= a.Decimals[at].HighBits() ^ low>>63
			words[i] = low ^ flip
		}
		return beyond == 0
	case arrow.BOOL:
		for i, row := range t.rows {
			a, at := t.at(row)
			words[i] = int64(a.Bits[at>>3]>>(at&7)&1) ^ flip
		}
	case arrow.DATE32:
		for i, row := range t.rows {
			a, at := t.at(row)
			words[i] = int64(a.Days[at]) ^ flip
		}
	case arrow.FLOAT64:
		for i, row := range t.rows {
			a, at := t.at(row)
			words[i] = exact.RankFloat(a.Floats[at]) ^ flip
		}
	case arrow.UINT64:
		flip ^= math.MinInt64
		fallthrough
	default:
		for i, row := range t.rows {
			a, at := t.at(row)
			words[i] = a.Words[at] ^ flip
		}
	}
	return true
}

// readTextWords sets words to eight bytes of each text, after a common prefix of up to eight bytes. Ids often have one.
func (t *termCells) readTextWords(words []int64) textProgress {
	first := t.text(0).word(0)
	differ := uint64(0)
	for i := 0; i < len(t.rows); i += 1 + len(t.rows)/8 {
		differ |= first ^ t.text(len(t.rows)-1-i).word(0)
	}
	// The sample may overestimate the prefix. The full pass detects that, and is then repeated.
	skip := bits.LeadingZeros64(differ) / 8
	commonPrefix, longest := t.readTextWordsAt(words, skip, first)
	if commonPrefix < skip {
		skip = commonPrefix
		t.readTextWordsAt(words, skip, first)
	}
	return textProgress{skip + 8, longest}
}

// readNextTextWords sets words to the eight bytes of each text after those that were read.
func (t *termCells) readNextTextWords(words []int64, read int) textProgress {
	_, longest := t.readTextWordsAt(words, read, 0)
	return textProgress{read + 8, longest}
}

// readTextWordsAt sets words to the eight bytes at offset skip of each text, padded with zeros. It returns the length of the prefix
// that all texts share with first, which is exact if it is less than skip, and that of the longest text.
func (t *termCells) readTextWordsAt(words []int64, skip int, first uint64) (commonPrefix, longest int) {
	flip, differ := t.flip()^math.MinInt64, uint64(0)
	for i, row := range t.rows {
		a, at := t.at(row)
		from, to := int(a.Offsets[at]), int(a.Offsets[at+1])
		longest = max(longest, to-from)
		if left := to - from - skip; left > 0 && from+skip+8 <= len(a.Text) {
			differ |= first ^ binary.BigEndian.Uint64(a.Text[from:])
			words[i] = int64(binary.BigEndian.Uint64(a.Text[from+skip:])&firstBytes[min(left, 8)]) ^ flip
		} else {
			differ |= first ^ Key(a.Text[from:to]).word(0)
			words[i] = int64(Key(a.Text[from:to]).word(skip)) ^ flip
		}
	}
	return bits.LeadingZeros64(differ) / 8, longest
}

func (t *termCells) readLengths(words []int64) {
	flip := t.flip()
	for i, row := range t.rows {
		a, at := t.at(row)
		words[i] = int64(a.Offsets[at+1]-a.Offsets[at]) ^ flip
	}
}

// firstBytes has masks for so many bytes of a word.
var firstBytes = func() (masks [9]uint64) {
	for n := range masks {
		masks[n] = ^(math.MaxUint64 >> (8 * n))
	}
	return masks
}()

// text returns the text of a cell; that of null means nothing.
func (t *termCells) text(cell int) Key {
	a, at := t.at(t.rows[cell])
	return a.Text[a.Offsets[at]:a.Offsets[at+1]]
}

// markNulls tells a column of words which of them stand for null.
func (t *termCells) markNulls(c *Column) {
	if t.arrays[0].Type != arrow.NULL && !gather.HasNulls(t.arrays) {
		return
	}
	for i, row := range t.rows {
		if a, at := t.at(row); a.Null(at) {
			c.SetNull(i)
		}
	}
}

// texts is Column.Texts.
func (t *termCells) texts(cells []uint32, texts [][]byte) {
	for i, cell := range cells {
		switch a, at := t.at(t.rows[cell]); {
		case a.Null(at):
			texts[i] = nil
		case a.Text == nil: // all are empty, which is not null
			texts[i] = []byte{}
		default:
			texts[i] = a.Text[a.Offsets[at]:a.Offsets[at+1]]
		}
	}
}

// packed returns cells that are neither words nor texts, each as a Key.
func (t *termCells) packed() Column {
	term := termEncoder{flip: t.flip(), escapes: true}
	appendKey := func(dst []byte, row int32) []byte {
		var at int
		term.Array, at = t.at(row)
		return term.append(dst, at)
	}
	// The keys are measured first: memory that grows leaves copies, which no budget counts.
	keys := Keys{ends: make([]int, len(t.rows))}
	var key Key
	size := 0
	for i, row := range t.rows {
		key = appendKey(key[:0], row)
		size += len(key)
		keys.ends[i] = size
	}
	keys.bytes = make([]byte, 0, size+intBytes)
	for _, row := range t.rows {
		keys.bytes = appendKey(keys.bytes, row)
	}
	return keys.Column()
}
