package guard

import "slices"

const (
	pageBits  = 8
	valueBits = 64 - pageBits
	valueMask = 1<<valueBits - 1
)

// rowTable has a few numbers of 56 bits for some rows of a shard, in 8 bytes each. A page is the ascending entries of 256 rows: the
// row's low bits, then the value. Pages are replaced and never changed, so a copy of the table shares them.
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

// values returns those of a row in ascending order. The caller may change them.
func (t rowTable) values(row uint32) (values []uint64) {
	page, from, to := t.span(row)
	for _, entry := range page[from:to] {
		values = append(values, entry&valueMask)
	}
	return values
}

// set replaces the values of a row by ascending ones. Values below least leave the row's page.
func (t *rowTable) set(row uint32, values []uint64, least uint64) {
	old, from, to := t.span(row)
	if len(values) == 0 && from == to {
		return
	}
	page := append(make([]uint64, 0, len(old)-(to-from)+len(values)), old[:from]...)
	for _, v := range values {
		page = append(page, uint64(row)<<valueBits|v&valueMask)
	}
	page = slices.DeleteFunc(append(page, old[to:]...), func(entry uint64) bool { return entry&valueMask < least })
	if missing := int(row>>pageBits) + 1 - len(*t); missing > 0 {
		*t = append(*t, make(rowTable, missing)...)
	}
	(*t)[row>>pageBits] = page
}
