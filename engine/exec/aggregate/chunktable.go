package aggregate

import (
	"github.com/musterdb/muster/engine/exec/internal/hashtable"
	"github.com/musterdb/muster/engine/internal/recycle"
)

// NewChunkTable returns an empty table for the groups of one chunk, to be merged into t. The query must group by the contact
// and at least one other term. The caller must release and recycle the table.
//
// The table does not store the values of terms marked in coded. For those the caller passes its own codes to Slots, equal
// exactly where the values are equal, and decodes them in MergeSlots. That way no text is read for a group that is dropped.
func (t *Table) NewChunkTable(coded []bool) (*Table, error) {
	chunk := New(t.query, t.budget)
	chunk.ReserveFrom(t.lease.Account)
	chunk.coded = coded

	// Chunks have similar group counts, so presize for the previous chunk's.
	if err := chunk.keys.Expect(chunk.memory(), len(t.terms), t.chunkGroups); err != nil {
		return chunk, err
	}
	return chunk, chunk.reserveSlots(t.chunkGroups)
}

// recordChunkSize remembers the size of a chunk table for presizing the next one, unless it took over an eighth of the
// budget.
func (t *Table) recordChunkSize(chunk *Table) {
	t.chunkGroups = 0
	if chunk.used <= t.budget/8 {
		t.chunkGroups = chunk.Len() + chunk.Len()/8
	}
}

// Expect makes room for factor times as many groups as the table has, which spares copying them while it grows. It does nothing unless
// each chunk or row brings new groups that all stay, or if the estimate would take more than a quarter of the budget.
func (t *Table) Expect(factor int) error {
	if t.contact < 0 {
		return t.deferFor(factor)
	}
	if len(t.terms) == 1 || t.query.Limit >= 0 || t.query.Having != nil {
		return nil
	}
	groups := t.Len() * factor
	if t.bytesOfGroups(groups) > t.budget/4 {
		return nil
	}
	if ids := &t.terms[t.contact].integers; *ids != nil {
		enlarge(ids, len(*ids)*factor)
	}
	return t.reserveGroups(groups)
}

// bytesOfGroups returns the memory of the keys and states of so many groups of several terms.
func (t *Table) bytesOfGroups(groups int) int64 {
	return int64(hashtable.CapacityFor(groups)) * (t.bytesPerSlot + 4*int64(len(t.terms)))
}

func (t *Table) reserveGroups(groups int) error {
	if err := t.keys.Expect(t.memory(), len(t.terms), groups); err != nil {
		return err
	}
	return t.reserveSlots(groups)
}

// HasValues reports whether the values of a term can be read from the table.
func (t *Table) HasValues(term int) bool { return t.coded == nil || !t.coded[term] }

// SortByContact sorts slots of a chunk table by their contacts' rows, if the contact is coded. A contact's groups are then
// adjacent, and ids are read sequentially.
func (t *Table) SortByContact(slots []int32) error {
	if t.HasValues(t.contact) {
		return nil
	}
	if err := t.charge(20 * int64(len(slots))); err != nil {
		return err
	}
	rows := recycle.Dirty[int32](len(slots))
	entries := recycle.Dirty[uint64](2 * len(slots))
	defer recycle.Free(&rows)
	defer recycle.Free(&entries)
	t.ordinalsAt(t.contact, slots, rows)
	for i, row := range rows {
		entries[i] = uint64(slots[i])<<16 | uint64(row)
	}
	SortByRow(entries[:len(slots)], entries[len(slots):])
	for i := range slots {
		slots[i] = int32(entries[i] >> 16)
	}
	return nil
}
