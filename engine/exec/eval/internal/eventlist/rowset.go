package eventlist

import (
	"github.com/musterdb/muster/storage/kernel"
)

// RowSet has a bit for each row of a chunk.
type RowSet [kernel.RowWords]uint64

// Has reports whether a row is in the set.
func (b *RowSet) Has(row uint16) bool { return b[row>>6]>>(row&63)&1 != 0 }

// Add inserts a row.
func (b *RowSet) Add(row uint16) { b[row>>6] |= 1 << (row & 63) }

// Remove deletes a row.
func (b *RowSet) Remove(row uint16) { b[row>>6] &^= 1 << (row & 63) }

// Words returns the set as the kernels take it.
func (b *RowSet) Words() *[kernel.RowWords]uint64 { return (*[kernel.RowWords]uint64)(b) }

// SetTo makes the set that of some rows.
func (b *RowSet) SetTo(rows []uint16) {
	clear(b[:])
	kernel.SetRows(b.Words(), rows)
}
