package storage

import (
	"slices"

	"github.com/musterdb/muster/storage/change"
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
	found, rows := make([]uint32, 0, n), make([]uint32, 0, n)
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
				found, rows = append(found, uint32(at+i)), append(rows, row)
			}
		}
		if at += len(some); len(p.gone) > 0 || !denseRun(rows[before:]) {
			continue
		}
		for ; at < n; at++ {
			row, ok := p.s.following(rows[len(rows)-1], c.IDs.At(at))
			if !ok {
				break
			}
			found, rows = append(found, uint32(at)), append(rows, row)
		}
	}
	if len(found) < n {
		st.missing, st.origin = n-len(found), found
		c = change.Pick(c, found).(*change.Upsert)
	}
	st.targets = &targets{ids: &c.IDs, rows: rows}
	return c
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

// following looks for a contact in the next rows of a row's chunk.
func (v *View) following(row uint32, id []byte) (uint32, bool) {
	chunk := int(row / schema.ChunkRows)
	if chunk >= len(v.ids) { // the row was reserved by an earlier part
		return 0, false
	}
	ids, k := v.ids[chunk], key{id: id}
	i := int(row%schema.ChunkRows) + 1
	end := min(i+maxGap, ids.values.Len())
	if ids.numeric() {
		k.num, k.isNum = canonical(id)
		for i < end && ids.values.Int(i) != k.num {
			i++
		}
	} else {
		for i < end && !ids.equal(i, &k) {
			i++
		}
	}
	return uint32(chunk*schema.ChunkRows + i), i < end && ids.equal(i, &k) // the id of a deleted contact is null
}
