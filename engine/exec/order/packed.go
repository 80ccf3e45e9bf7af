package order

import (
	"context"
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// ByPackedColumns is ByColumns without a limit, for columns of words that are likely to leave many ties. It packs all cells of a row
// and the row itself into one word, and sorts these. So it reads every column, but moves half as many bytes and never looks at a tie.
//
// It returns false, and has changed nothing, if a column has texts or the cells need too many bits. No row is negative.
// It may overwrite the words that load returns.
func ByPackedColumns(ctx context.Context, rows []int32, columns int, load func(column int, rows []int32) (Column, error)) (bool, error) {
	keys := recycle.Dirty[uint64](len(rows))
	defer recycle.Free(&keys)
	allRows := int32(0)
	for i, row := range rows {
		keys[i] = uint64(row)
		allRows |= row
	}
	rowBits, cellBits := bits.Len32(uint32(allRows)), 0
	for k := columns - 1; k >= 0; k-- {
		column, err := load(k, rows)
		if err != nil || column.Texts != nil {
			return false, err
		}
		width, fits := column.packInto(keys, rowBits+cellBits)
		if !fits {
			return false, nil
		}
		cellBits += width
	}

	spare := recycle.Dirty[uint64](len(rows))
	defer recycle.Free(&spare)
	passes := (cellBits + maxDigitBits - 1) / maxDigitBits
	for pass := range passes {
		from, to := cellBits*pass/passes, cellBits*(pass+1)/passes
		sortByDigit(spare, keys, rowBits+from, to-from)
		keys, spare = spare, keys
		if err := ctx.Err(); err != nil {
			return false, err
		}
	}
	for i, key := range keys {
		rows[i] = int32(key & (1<<(rowBits&63) - 1))
	}
	return true, nil
}

// packInto puts the distance of each cell from the least one into its key, from a bit on. Null comes after the greatest. It returns
// how many bits that takes, or false if the keys have too few.
func (c *Column) packInto(keys []uint64, shift int) (width int, fits bool) {
	lo, hi := c.bounds()
	span := uint64(hi - lo)
	if len(c.nulls) > 0 {
		if span == math.MaxUint64 {
			return 0, false
		}
		span++
	}
	width = bits.Len64(span)
	if shift+width > 64 {
		return 0, false
	}
	words := c.Words[:len(keys)]
	for i := range scan.RowsOf(c.nulls) {
		words[i] = lo + int64(span)
	}
	for i, word := range words {
		keys[i] |= uint64(word-lo) << (shift & 63)
	}
	return width, true
}

// bounds returns the least and the greatest word that is not null; zeros if there is none.
func (c *Column) bounds() (lo, hi int64) {
	if len(c.nulls) == 0 && len(c.Words) > 0 {
		return kernel.Bounds(c.Words)
	}
	lo, hi = math.MaxInt64, math.MinInt64
	for i, word := range c.Words {
		if !c.null(uint32(i)) {
			lo, hi = min(lo, word), max(hi, word)
		}
	}
	if lo > hi {
		return 0, 0
	}
	return lo, hi
}

// maxDigitBits bounds the places that a pass writes to at once, so that these stay in the processor's cache.
const maxDigitBits = 12

// sortByDigit copies keys in the order of so many bits from a shift on. Those with equal digits stay in their order.
func sortByDigit(to, keys []uint64, shift, width int) {
	const allDigits = 1 << maxDigitBits
	var next [allDigits]uint32 // where the next key with each digit goes
	mask := uint64(1)<<width - 1
	for _, key := range keys {
		next[key>>(shift&63)&mask%allDigits]++
	}
	sum := uint32(0)
	for digit, n := range next[:mask+1] {
		next[digit] = sum
		sum += n
	}
	for _, key := range keys {
		at := &next[key>>(shift&63)&mask%allDigits]
		to[*at] = key
		*at++
	}
}
