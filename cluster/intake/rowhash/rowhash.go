// Package rowhash fingerprints rows by their cells and column names. The hash is independent of column order, null columns and
// other rows. The catalog and logs persist these hashes, so they must never change between releases. What happens to a duplicate
// is up to the caller.
package rowhash

import (
	"math"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/schema"
)

// Rows returns a hash for each source row of a batch, in the memory of dst. That of a row which cannot be read is 0.
func Rows(dst []uint64, b *tabular.Batch) []uint64 {
	dst = slices.Grow(dst[:0], b.Source)[:b.Source]
	clear(dst)
	for c := range b.Columns {
		addColumn(dst[:b.Rows], &b.Columns[c])
	}
	// Unreadable rows leave gaps. Moving the hashes from the back avoids overwriting one that has not moved yet.
	for i := b.Rows - 1; i >= 0 && b.Rows < b.Source; i-- {
		hash := dst[i]
		dst[i] = 0
		dst[b.Row[i]-b.First] = hash
	}
	return dst
}

// addColumn adds a column to the row hashes, with specialised loops for the common layouts.
func addColumn(rows []uint64, c *tabular.Column) {
	name := xxh3.HashString(c.Name)
	switch {
	case c.Type.Kind == schema.KindText && c.Coded():
		texts := make([]uint64, c.Dict.Len())
		for i := range texts {
			texts[i] = Pair(name, xxh3.Hash(c.Dict.At(i)))
		}
		for i := range rows {
			if !c.Null(i) {
				rows[i] += texts[c.Codes[i]]
			}
		}
	case c.Valid == nil && len(c.Ints) == len(rows):
		for i, v := range c.Ints {
			rows[i] += Pair(name, uint64(v))
		}
	case c.Valid == nil && c.Type.Kind == schema.KindText:
		for i := range rows {
			rows[i] += Pair(name, xxh3.Hash(c.Texts.At(i)))
		}
	default:
		for i := range rows {
			if !c.Null(i) {
				rows[i] += Pair(name, Cell(c, i))
			}
		}
	}
}

// AddNulls adds to the hashes of Rows the keys of JSON that say null. In a row of a contact they clear a value.
func AddNulls(rows []uint64, b *tabular.Batch) {
	for c := range b.Columns {
		col := &b.Columns[c]
		if col.Kinds == nil || col.Valid == nil {
			continue
		}
		name := xxh3.HashString(col.Name)
		for i := range b.Rows {
			if col.Null(i) && !col.Missing(i) {
				rows[b.Row[i]-b.First] += name
			}
		}
	}
}

// Cell returns the hash of a cell that is not null.
func Cell(c *tabular.Column, i int) uint64 {
	switch {
	case c.Untyped || c.Type.Kind == schema.KindText:
		return xxh3.Hash(c.Texts.At(i))
	case c.Type.Kind == schema.KindFloat:
		return math.Float64bits(c.Floats[i])
	case c.Type.Kind != schema.KindSet:
		return uint64(c.Ints[i])
	}
	hash := uint64(0)
	for j := c.SetOff[i]; j < c.SetOff[i+1]; j++ {
		hash = Pair(hash, xxh3.Hash(c.Texts.At(int(j))))
	}
	return hash
}

// Pair hashes two numbers. Summing Pair(position, hash) over rows gives a position-sensitive digest that can be accumulated in any
// order.
func Pair(a, b uint64) uint64 {
	const odd, other = 0x9e3779b97f4a7c15, 0xd1b54a32d192ed03
	hi, lo := bits.Mul64((a+1)*odd^b, other)
	hi, lo = bits.Mul64(hi^lo, odd)
	return hi ^ lo
}
