package column

import (
	"slices"
	"unsafe"

	"github.com/musterdb/muster/storage/slab"
)

// rowIndex maps between the rows and the places of a sparse chunk. Places are given out in the order of writing, so that a new
// value moves no other value.
type rowIndex struct {
	rows  []uint16 // by place; rows[0] is 0 and belongs to no row. No row occurs twice in the rest
	byRow []uint16 // the places from 1 on, ordered by their rows; never empty
}

// rowAt returns the k-th smallest row.
func (x *rowIndex) rowAt(k int) int { return int(x.rows[x.byRow[k]]) }

// end returns the greatest row plus 1.
func (x *rowIndex) end() int { return x.rowAt(len(x.byRow)-1) + 1 }

// place returns the place of a row, or 0 if it has none.
func (x *rowIndex) place(row int) int {
	if at, found := x.find(row); found {
		return int(x.byRow[at])
	}
	return 0
}

// find returns the position in byRow that a row has or would have.
func (x *rowIndex) find(row int) (at int, found bool) {
	end := x.end()
	if row >= end {
		return len(x.byRow), false
	}
	// Rows with values are mostly spread evenly. Interpolating, and correcting by the row found there, then comes within a few positions.
	density := float32(len(x.byRow)) / float32(end)
	for range 3 {
		at += int(float32(row-x.rowAt(at)) * density)
		at = min(max(at, 0), len(x.byRow)-1)
	}
	at = x.searchFrom(at, row)
	return at, x.rowAt(at) == row
}

// searchFrom returns the first position in byRow whose row is not less than a row below end. It searches exponentially from a guess.
func (x *rowIndex) searchFrom(guess, row int) int {
	// Invariant after the first two loops: the answer is in (below, above].
	below, above := guess-1, guess
	for step := 1; x.rowAt(above) < row; step *= 2 {
		below = above
		above = min(above+step, len(x.byRow)-1)
	}
	for step := 1; below >= 0 && x.rowAt(below) >= row; step *= 2 {
		above = below
		below = max(below-step, -1)
	}
	for above-below > 1 {
		middle := (below + above) / 2
		if x.rowAt(middle) < row {
			below = middle
		} else {
			above = middle
		}
	}
	return above
}

// placesOf sets dst[k] to the place of rows[k].
func placesOf[R uint16 | uint32](x *rowIndex, dst, rows []R) []R {
	// The rows from gap up to next have no place. next is the row at position at, and has one.
	gap, next, at, end := 0, -1, 0, x.end()
	for k, r := range rows {
		row := int(r)
		if row >= end {
			dst[k] = 0
			continue
		}
		if row < gap || row > next {
			if row > next && next >= 0 && row <= x.rowAt(at+1) {
				at++
			} else {
				at, _ = x.find(row)
			}
			gap, next = 0, x.rowAt(at)
			if at > 0 {
				gap = x.rowAt(at-1) + 1
			}
		}
		dst[k] = 0
		if row == next {
			dst[k] = R(x.byRow[at])
		}
	}
	return dst
}

// insert gives the next place to a row, for which find returned a position.
func (x *rowIndex) insert(a *slab.Arena, at, row int) (place int) {
	place = len(x.rows)
	x.rows = growTo(a, x.rows, place+1)
	x.rows[place] = uint16(row)
	x.byRow = growTo(a, x.byRow, place)
	copy(x.byRow[at+1:], x.byRow[at:])
	x.byRow[at] = uint16(place)
	return place
}

// sort makes byRow from rows, and returns false if a row occurs twice.
func (x *rowIndex) sort(a *slab.Arena) bool {
	x.byRow = slab.Make[uint16](a, len(x.rows)-1)
	for k := range x.byRow {
		x.byRow[k] = uint16(k + 1)
	}
	slices.SortFunc(x.byRow, func(p, q uint16) int { return int(x.rows[p]) - int(x.rows[q]) })
	for k := 1; k < len(x.byRow); k++ {
		if x.rowAt(k-1) == x.rowAt(k) {
			return false
		}
	}
	return true
}

func (x *rowIndex) clone(a *slab.Arena) *rowIndex {
	return &rowIndex{rows: slab.Clone(a, x.rows), byRow: slab.Clone(a, x.byRow)}
}

// free leaves x as it is, since pins may still read it. x may be nil.
func (x *rowIndex) free(a *slab.Arena) {
	if x != nil {
		slab.Release(a, x.rows)
		slab.Release(a, x.byRow)
	}
}

// bytes returns the memory of the index and its header. x may be nil.
func (x *rowIndex) bytes() int64 {
	if x == nil {
		return 0
	}
	return int64(unsafe.Sizeof(*x)) + 2*int64(cap(x.rows)+cap(x.byRow))
}
