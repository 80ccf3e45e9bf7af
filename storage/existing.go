package storage

import (
	"math/bits"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// The ids of an UPDATE come in the order of rows. Where they lie close together, reading on in the column of ids is several times
// as quick as the index, which waits for memory. Both find the same rows, so nothing depends on which is taken.
const (
	denseGap = 16  // rows from one id to the next, on average, up to which reading on pays
	maxGap   = 128 // rows after which it is given up
)

// existing finds the step's targets, and returns the rows of a part whose contact exists; the others do nothing.
func (p *Prepared) existing(st *upsertStep, c *change.Upsert) *change.Upsert {
	n := c.IDs.Len()
	rows := make([]uint32, 0, n)
	var missing []uint32 // ascending
	var keys [together]key
	var held [together]uint32
	for at := 0; at < n; {
		some, before := keys[:min(together, n-at)], len(rows)
		for i := range some {
			some[i].read(c.IDs.At(at + i))
		}
		indexed := p.s.index.lookupAll(&p.s.View, some, &held)
		for i := range some {
			if row, ok := p.resolveFrom(&some[i], held[i], indexed>>i&1 != 0); ok {
				rows = append(rows, row)
			} else {
				missing = append(missing, uint32(at+i))
			}
		}
		at += len(some)
		if len(p.gone) == 0 && denseRun(rows[before:]) {
			rows = p.s.appendFollowing(rows, &c.IDs, at)
			at = len(rows) + len(missing)
		}
	}
	if len(missing) > 0 {
		st.missing = len(missing)
		st.origin = allBut(n, missing)
		c = change.Pick(c, st.origin).(*change.Upsert)
	}
	st.targets = &targets{ids: &c.IDs, rows: rows}
	return c
}

// allBut returns the numbers below n that are not among some ascending ones.
func allBut(n int, some []uint32) []uint32 {
	others := make([]uint32, 0, n-len(some))
	for i := range uint32(n) {
		if len(some) > 0 && some[0] == i {
			some = some[1:]
		} else {
			others = append(others, i)
		}
	}
	return others
}

// onlyNew returns the rows of a part that create their contact; the others do nothing. Of several rows with one id that is the
// first, for the outcome must not depend on where a change is cut.
func (p *Prepared) onlyNew(st *upsertStep, c *change.Upsert) *change.Upsert {
	n := c.IDs.Len()
	creating, seen := make([]uint32, 0, n), make(map[string]bool, n)
	for i := range n {
		k := keyOf(c.IDs.At(i))
		if _, exists := p.resolve(&k); exists || seen[string(k.id)] {
			continue
		}
		seen[string(k.id)] = true
		creating = append(creating, uint32(i))
	}
	if len(creating) == n {
		return c
	}
	st.skipped, st.origin = n-len(creating), creating
	return change.Pick(c, creating).(*change.Upsert)
}

func denseRun(rows []uint32) bool {
	return len(rows) > 1 && slices.IsSorted(rows) && int(rows[len(rows)-1]-rows[0]) <= denseGap*len(rows)
}

// appendFollowing appends the rows of the ids from one on, as long as each lies shortly behind the last row, in its chunk.
func (v *View) appendFollowing(rows []uint32, ids *change.Strings, from int) []uint32 {
	chunk := int(rows[len(rows)-1] / schema.ChunkRows)
	if chunk >= len(v.ids) { // the row was reserved by an earlier part
		return rows
	}
	stored := v.ids[chunk]
	switch c := stored.values; {
	case !stored.numeric():
		return appendFollowingTexts(rows, stored, ids, from)
	case c.Enc() == column.Narrow && c.Width() == 2:
		return appendFollowingNumbers(rows, c, c.U16(), ids, from)
	case c.Enc() == column.Narrow && c.Width() == 4:
		return appendFollowingNumbers(rows, c, c.U32(), ids, from)
	case c.Enc() == column.Narrow && c.Width() == 8:
		return appendFollowingNumbers(rows, c, c.U64(), ids, from)
	}
	return rows // the chunk has few rows
}

func appendFollowingTexts(rows []uint32, stored *IDs, ids *change.Strings, from int) []uint32 {
	last := rows[len(rows)-1]
	first, i := last&^(schema.ChunkRows-1), int(last%schema.ChunkRows)
	for at := from; at < ids.Len(); at++ {
		k := key{id: ids.At(at)}
		i++
		end := min(i+maxGap, stored.values.Len())
		for i < end && !stored.equal(i, &k) {
			i++
		}
		if i >= end {
			break
		}
		rows = append(rows, first+uint32(i))
	}
	return rows
}

const nearRows = 8

// firstEqual returns the index of the first element that equals x, or nearRows.
func firstEqual[T uint16 | uint32 | uint64](a *[nearRows]T, x T) int {
	low := kernel.Bit(a[0] == x) | kernel.Bit(a[1] == x)<<1 | (kernel.Bit(a[2] == x)<<2 | kernel.Bit(a[3] == x)<<3)
	high := kernel.Bit(a[4] == x)<<4 | kernel.Bit(a[5] == x)<<5 | (kernel.Bit(a[6] == x)<<6 | kernel.Bit(a[7] == x)<<7)
	return bits.TrailingZeros64(low | high | 1<<nearRows)
}

// appendFollowingNumbers compares ids in their stored form, which raw is of c.
func appendFollowingNumbers[T uint16 | uint32 | uint64](rows []uint32, c *column.Chunk, raw []T, ids *change.Strings, from int) []uint32 {
	last := rows[len(rows)-1]
	first, i := last&^(schema.ChunkRows-1), int(last%schema.ChunkRows)
	base := c.Base()
	for at := from; at < ids.Len(); at++ {
		number, isNumber := canonical(ids.At(at))
		wanted := uint64(number - base)
		i++
		end := min(i+maxGap, len(raw))
		// Nobody can foretell how far away the next id is, so the nearest rows are compared without a branch.
		if i+nearRows <= len(raw) {
			i += firstEqual((*[nearRows]T)(raw[i:]), T(wanted))
		}
		for i < end && uint64(raw[i]) != wanted {
			i++
		}
		if i >= end || !isNumber || c.Null(i) { // the id of a deleted contact is null
			break
		}
		rows = append(rows, first+uint32(i))
	}
	return rows
}
