package hashtable

import (
	"math"

	"github.com/musterdb/muster/storage/kernel"
)

// Contacts, the codes of texts and counts are small integers from 0 on. In the direct layout such a key is its own position, so one kernel
// finds it in its stored width.

// FindsCodes reports whether FindCodes takes keys from lo to hi that are stored as their distances from base.
func (t *Table[T]) FindsCodes(base, lo, hi int64) bool {
	if t.layout.kind != direct || len(t.layout.fields) != 1 || t.isStale {
		return false
	}
	f := t.layout.fields[0]
	return f.first <= base && base <= min(lo, f.last()) && lo <= hi && uint64(hi-base) <= math.MaxInt32
}

// FindCodes is Find of the keys base + codes[row]. It reports whether the table has them all.
func FindCodes[T Value, C kernel.Integer](t *Table[T], ordinals []int32, codes []C, base int64) bool {
	// A larger key reads the last cell, which is that of the values outside the range, and so is empty.
	f := t.layout.fields[0]
	return kernel.Translate(ordinals, t.array[base-f.first:f.size+1], codes, -1)
}
