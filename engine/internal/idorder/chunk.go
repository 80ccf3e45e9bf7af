package idorder

import (
	"bytes"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// Chunk is the order of one view's chunk, for one goroutine.
type Chunk struct {
	ids  idReader
	live []uint64
	// rows ascend by their ids, apart from those that are dead or unsorted.
	rows     []uint16
	unsorted []uint16 // ascending: the rows that got a contact after the others were sorted
}

func has(bits []uint64, row uint16) bool { return bits[row>>6]>>(row&63)&1 != 0 }

func set(bits []uint64, row uint16) { bits[row>>6] |= 1 << (row & 63) }

// isInPlace says whether a row still has the id by which it was sorted.
func (c *Chunk) isInPlace(row uint16) bool {
	_, isUnsorted := slices.BinarySearch(c.unsorted, row)
	return !isUnsorted && has(c.live, row)
}

func (c *Chunk) isWorn(contacts int) bool {
	return len(c.unsorted) > maxUnsorted || len(c.rows)-contacts > len(c.rows)/deadShare
}

// search returns a place in rows that has the smaller ids before it, and the greater ones from it on. An equal id counts as smaller if
// passesEqual.
func (c *Chunk) search(id []byte, passesEqual bool) int {
	from, to := 0, len(c.rows)
	for from < to {
		middle := (from + to) / 2
		skipped := slices.IndexFunc(c.rows[middle:to], c.isInPlace)
		if skipped < 0 {
			to = middle
			continue
		}
		order := bytes.Compare(c.ids.at(c.rows[middle+skipped]), id)
		if order < 0 || order == 0 && passesEqual {
			from = middle + skipped + 1
		} else {
			to = middle
		}
	}
	return from
}

// DropBelow leaves out the sorted rows with smaller ids.
func (c *Chunk) DropBelow(id []byte) { c.rows = c.rows[c.search(id, false):] }

// DropAbove leaves out the sorted rows with greater ids.
func (c *Chunk) DropAbove(id []byte) { c.rows = c.rows[:c.search(id, true)] }

// Len returns at least the number of contacts that are left.
func (c *Chunk) Len() int { return len(c.rows) + len(c.unsorted) }

// Mark sets out to the contacts in the first n sorted rows that are left, or in the last n if desc, and to the unsorted ones.
func (c *Chunk) Mark(out []uint64, n int, desc bool) {
	n = min(n, len(c.rows))
	some := c.rows[:n]
	if desc {
		some = c.rows[len(c.rows)-n:]
	}
	clear(out)
	for _, row := range some {
		set(out, row)
	}
	for _, row := range c.unsorted {
		set(out, row)
	}
	kernel.And(out, c.live[:len(out)])
}

// Reach returns the n for which Mark includes so many sorted rows of matches. It returns false if they are fewer.
func (c *Chunk) Reach(matches []uint64, wanted int, desc bool) (n int, ok bool) {
	for ; n < len(c.rows) && wanted > 0; n++ {
		row := c.rows[n]
		if desc {
			row = c.rows[len(c.rows)-1-n]
		}
		if has(matches, row) && c.isInPlace(row) {
			wanted--
		}
	}
	return n, wanted == 0
}

// merged returns the rows of all contacts, in order.
func (c *Chunk) merged(contacts int) []uint16 {
	inPlace := slices.Clone(c.live)
	var added []uint16
	for _, row := range c.unsorted {
		if has(c.live, row) {
			added = append(added, row)
			inPlace[row>>6] &^= 1 << (row & 63)
		}
	}
	sortRows(c.ids.ids, added)

	out := make([]uint16, 0, contacts)
	rest := Chunk{ids: c.ids, live: inPlace, rows: c.rows}
	take := func(n int) {
		for _, row := range rest.rows[:n] {
			if has(inPlace, row) {
				out = append(out, row)
			}
		}
		rest.rows = rest.rows[n:]
	}
	for _, row := range added {
		take(rest.search(c.ids.at(row), false))
		out = append(out, row)
	}
	take(len(rest.rows))
	return out
}
