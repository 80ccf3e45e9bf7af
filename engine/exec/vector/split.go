package vector

import (
	"math/bits"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// splitter is split_part or split at a separator of one byte, as URLs, paths and addresses are cut. Texts that lie one after the other
// are searched for it all at once, and their parts are not copied.
type splitter struct {
	general   *textFunction // for other texts
	separator byte
	n         int64 // the part, from 1
	trims     bool  // it is split: the part loses its blanks, and is null if there is none
}

// newSplitter returns the splitter for a call; nil if it is none.
func newSplitter(fn plan.Fn, general *textFunction) operation {
	if fn != plan.FnSplitPart && fn != plan.FnSplit || len(general.args) != 3 {
		return nil
	}
	separator, isConstant := general.args[1].(*constant)
	n, isConstantToo := general.args[2].(*constant)
	if !isConstant || !isConstantToo || separator.value.Kind != schema.KindText || !n.value.isWhole() || n.value.base < 1 {
		return nil
	}
	by := separator.value.Dict.Text(int(separator.value.base), nil)
	if len(by) != 1 {
		return nil
	}
	return &splitter{general: general, separator: by[0], n: n.value.base, trims: fn == plan.FnSplit}
}

// textParts is parts of other texts. The code is the row.
type textParts struct {
	bytes  []byte
	bounds []uint32 // where each begins and ends
}

func (p *textParts) Len() int      { return len(p.bounds) / 2 }
func (p *textParts) Lasting() bool { return false }
func (p *textParts) Text(row int, _ *column.TextBuffer) []byte {
	return p.bytes[p.bounds[2*row]:p.bounds[2*row+1]]
}

func (o *splitter) eval(b *batch) *Vector {
	x := o.general.args[0].eval(b)
	if x == nil {
		return nil
	}
	texts, isComputed := x.Dict.(*Texts)
	// The texts of a larger vector, or those of a table, would be searched again for each batch.
	if !isComputed || texts.Len() > b.n {
		return o.general.evalOf(b, x)
	}
	separators := Buffer[uint64](b.Scratch, kernel.Words(len(texts.bytes))+1)
	kernel.Range8(separators, texts.bytes, o.separator, o.separator)
	separators[len(separators)-1] = 0

	rows, codes := b.known(x), b.Ints(x)
	parts := &textParts{bytes: texts.bytes, bounds: zeros[uint32](b.Scratch, 2*b.n)}
	for row := range scan.RowsOf(rows) {
		from, end := texts.span(int(codes[row]))
		to := nextBit(separators, from, end)
		for n := o.n; n > 1 && from <= end; n-- {
			from = to + 1
			to = nextBit(separators, min(from, end), end)
		}
		switch {
		case from > end && o.trims:
			rows[row>>6] &^= 1 << (row & 63)
		case from > end:
		case o.trims:
			parts.setTrimmed(row, from, to)
		default:
			parts.bounds[2*row], parts.bounds[2*row+1] = from, to
		}
	}
	out := b.OfInts(schema.KindText, b.ascending(b.n), rows, 0, int64(b.n-1))
	out.Dict = parts
	return out
}

// setTrimmed gives a row some bytes, less the blanks at their ends.
func (p *textParts) setTrimmed(row int, from, to uint32) {
	whole := p.bytes[from:to]
	if part := text.Trim(whole); len(part) > 0 {
		from += uint32(cap(whole) - cap(part))
		p.bounds[2*row], p.bounds[2*row+1] = from, from+uint32(len(part))
	}
}

// nextBit returns the first set bit in [from, end), or end if there is none. set must include the word of bit end.
func nextBit(set []uint64, from, end uint32) uint32 {
	word := set[from>>6] >> (from & 63)
	for word == 0 {
		from = (from | 63) + 1 // the first bit of the next word
		if from >= end {
			return end
		}
		word = set[from>>6]
	}
	return min(from+uint32(bits.TrailingZeros64(word)), end)
}
