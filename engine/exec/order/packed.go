package order

import (
	"context"
	"math"
	"math/bits"

	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
)

// ByPackedColumns is ByColumns without a limit, for integer columns that are likely to leave many ties. It packs a row's cells
// and its number into one word, and sorts the words. It therefore reads every column, but moves half as many bytes and never
// searches for ties.
//
// It returns false, with rows unchanged, if a column has texts or the cells need too many bits. Row numbers must not be
// negative. It may overwrite the words that load returns.
func ByPackedColumns(ctx context.Context, rows []int32, columns int, load func(column int, rows []int32) (Column, error)) (bool, error) {
	keys := recycle.Dirty[uint64](len(rows))
	defer recycle.Free(&keys)
	allRows := int32(0)
	for i, row := range rows {
		keys[i] = uint64(row)
		allRows |= row
	}
	rowBits, cellBits := bits.Len32(uint32(allRows)), 0
	// The first column is packed last, so that it gets the most significant bits.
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
	// Each pass is stable, so the bits of the row number need no pass.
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

// packInto stores each cell's offset from the minimum in its key, starting at bit shift. Null is the maximum plus one. It
// returns the number of bits used, or false if they do not fit.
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

// maxDigitBits limits the buckets of a pass, so that their write positions stay in the CPU cache.
const maxDigitBits = 12

// sortByDigit is one stable counting-sort pass, by the width bits that start at shift.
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
