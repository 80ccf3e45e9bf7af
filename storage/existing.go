package storage

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// The ids of an UPDATE come in the order of rows. Where they lie close together, reading on in the column of ids is several times
// as quick as the index, which waits for memory. Both find the same rows, so nothing depends on which is taken.
const (
	denseGap = 16                  // rows from one id to the next, on average, up to which reading on pays
	maxGap   = kernel.MaxLocateGap // rows after which it is given up
)

// existing finds the step's targets, and returns the rows of a part whose contact exists; the others do nothing.
func (p *Prepared) existing(st *upsertStep, c *change.Upsert) *change.Upsert {
	rows, missing := p.findExisting(c)
	if len(missing) > 0 {
		st.missing = len(missing)
		st.origin = allBut(c.Rows(), missing)
		c = change.Pick(c, st.origin).(*change.Upsert)
	}
	st.targets = &targets{ids: &c.IDs, rows: rows}
	return c
}

// existingEvents is existing for events.
func (p *Prepared) existingEvents(st *trackStep, c *change.Track) *change.Track {
	rows, missing := p.findExisting(&change.Upsert{IDs: c.IDs})
	if len(missing) > 0 {
		var kept []uint32
		for i := range uint32(c.Rows()) {
			id := i
			if c.Codes != nil {
				id = c.Codes[i]
			}
			if _, gone := slices.BinarySearch(missing, id); !gone {
				kept = append(kept, i)
			}
		}
		st.missing = c.Rows() - len(kept)
		// Pick may number the ids anew, or keep some that no row has any more. So the events get one id each, and are found once more.
		all := c
		c = change.Pick(all, kept).(*change.Track)
		c.IDs = change.Strings{}
		c.Codes = nil
		for _, i := range kept {
			c.IDs.Append(all.Contact(int(i)))
		}
		rows, _ = p.findExisting(&change.Upsert{IDs: c.IDs})
	}
	st.targets = targets{ids: &c.IDs, rows: rows}
	return c
}

// findExisting returns the rows of the contacts that exist, and the ascending places of the ids that nobody has.
func (p *Prepared) findExisting(c *change.Upsert) (rows, missing []uint32) {
	if p.found.of == c { // its precondition has left all rows in
		return p.found.rows, nil
	}
	n := c.Rows()
	integers := integerIDs(c)
	rows = make([]uint32, 0, n)
	var keys [together]key
	var held [together]uint32
	var digits []byte // of the keys at hand, if the part has no texts
	for at := 0; at < n; {
		some, before := keys[:min(together, n-at)], len(rows)
		digits = digits[:0]
		for i := range some {
			if c.IntegerIDs == nil {
				some[i].read(c.IDs.At(at + i))
				continue
			}
			from := len(digits)
			digits = strconv.AppendInt(digits, integers[at+i], 10)
			some[i].read(digits[from:])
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
			rows = p.s.appendFollowing(rows, &c.IDs, integers, at)
			at = len(rows) + len(missing)
		}
	}
	return rows, missing
}

// integerIDs returns the ids of a part as integers; nil unless all are canonical ones.
func integerIDs(c *change.Upsert) []int64 {
	if c.IntegerIDs != nil {
		return c.IntegerIDs
	}
	var integers []int64
	for i := range c.IDs.Len() {
		id, isInteger := canonical(c.IDs.At(i))
		if !isInteger {
			return nil
		}
		if integers == nil {
			integers = make([]int64, c.IDs.Len())
		}
		integers[i] = id
	}
	return integers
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

// appendFollowing appends the rows of the ids from one on, as long as each lies shortly behind the last row, in its chunk. The ids
// are given as texts, as integers, or as both; nothing is appended if they are not given in the form that the chunk has.
func (v *View) appendFollowing(rows []uint32, texts *change.Strings, integers []int64, from int) []uint32 {
	chunk := int(rows[len(rows)-1] / schema.ChunkRows)
	if chunk >= len(v.ids) { // the row was reserved by an earlier part
		return rows
	}
	stored := v.ids[chunk]
	switch c := stored.values; {
	case !stored.numeric():
		return appendFollowingTexts(rows, stored, texts, from)
	case integers == nil:
	case c.Enc() == column.Narrow && c.Width() == 2:
		return appendFollowingNumbers(rows, c, c.U16(), integers[from:])
	case c.Enc() == column.Narrow && c.Width() == 4:
		return appendFollowingNumbers(rows, c, c.U32(), integers[from:])
	case c.Enc() == column.Narrow && c.Width() == 8:
		return appendFollowingNumbers(rows, c, c.U64(), integers[from:])
	}
	return rows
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

// appendFollowingNumbers compares ids in their stored form, which raw is of c.
func appendFollowingNumbers[T uint16 | uint32 | uint64](rows []uint32, c *column.Chunk, raw []T, ids []int64) []uint32 {
	next := rows[len(rows)-1] + 1
	skipped := int(uint16(next-1)) + 1 // rows of the chunk
	rows = slices.Grow(rows, len(ids))
	places := rows[len(rows) : len(rows)+len(ids)]
	places = places[:kernel.Locate(places, raw[skipped:], ids, c.Base())]
	// The cell of a deleted contact is null, and may still hold its id.
	if c.Valid() != nil {
		if deleted := slices.IndexFunc(places, func(place uint32) bool { return c.Null(skipped + int(place)) }); deleted >= 0 {
			places = places[:deleted]
		}
	}
	for k := range places {
		places[k] += next
	}
	return rows[:len(rows)+len(places)]
}
