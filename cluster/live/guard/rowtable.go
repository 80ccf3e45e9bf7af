package guard

import "slices"

const (
	pageBits  = 8
	valueBits = 64 - pageBits
	valueMask = 1<<valueBits - 1
)

// rowTable is a sparse multimap from the rows of a shard to values of 56 bits, at 8 bytes a value. A page has the sorted entries of
// 256 rows; an entry is the row's low 8 bits, then the value. Pages are copy-on-write, so a copy of the table shares them.
type rowTable [][]uint64

// span returns the page of a row, and where the row's entries lie in it.
func (t rowTable) span(row uint32) (page []uint64, from, to int) {
	if int(row>>pageBits) >= len(t) {
		return nil, 0, 0
	}
	page, first := t[row>>pageBits], uint64(row)<<valueBits
	from, _ = slices.BinarySearch(page, first)
	for to = from; to < len(page) && page[to]&^valueMask == first; {
		to++
	}
	return page, from, to
}

// values returns a copy of a row's values, ascending.
func (t rowTable) values(row uint32) (values []uint64) {
	page, from, to := t.span(row)
	for _, entry := range page[from:to] {
		values = append(values, entry&valueMask)
	}
	return values
}

// set replaces the values of a row; the new ones must ascend. It also drops the values below floor from all rows of the same page.
func (t *rowTable) set(row uint32, values []uint64, floor uint64) {
	old, from, to := t.span(row)
	if len(values) == 0 && from == to {
		return
	}
	page := append(make([]uint64, 0, len(old)-(to-from)+len(values)), old[:from]...)
	for _, v := range values {
		page = append(page, uint64(row)<<valueBits|v&valueMask)
	}
	page = slices.DeleteFunc(append(page, old[to:]...), func(entry uint64) bool { return entry&valueMask < floor })
	if missing := int(row>>pageBits) + 1 - len(*t); missing > 0 {
		*t = append(*t, make(rowTable, missing)...)
	}
	(*t)[row>>pageBits] = page
}

// dropBelow drops the values below floor from all rows.
func (t rowTable) dropBelow(floor uint64) {
	below := func(entry uint64) bool { return entry&valueMask < floor }
	for i, page := range t {
		if slices.ContainsFunc(page, below) {
			t[i] = slices.DeleteFunc(slices.Clone(page), below)
		}
	}
}

// rows yields each row that has values, with a copy of them.
func (t rowTable) rows(yield func(row uint32, values []uint64) bool) {
	for i, page := range t {
		for len(page) > 0 {
			row := uint32(i<<pageBits) | uint32(page[0]>>valueBits)
			values := t.values(row)
			page = page[len(values):]
			if !yield(row, values) {
				return
			}
		}
	}
}
