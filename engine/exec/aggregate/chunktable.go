package aggregate

import "github.com/musterdb/muster/engine/internal/recycle"

// NewChunkTable returns an empty table for the groups of one chunk, which are to join t. The query has the contact among two or more
// terms. The caller must release and recycle the table.
//
// The table does not know the values of the terms that are marked as coded. The caller gives Slots numbers of its own for them,
// which must be equal exactly where the values are, and translates them in JoinSlots. So no text is read for a group that is dropped.
func (t *Table) NewChunkTable(coded []bool) (*Table, error) {
	chunk := New(t.query, t.budget)
	chunk.ReserveFrom(t.lease.Account)
	chunk.coded = coded

	// Chunks are much alike, so room for the groups of the last one spares growing.
	keys := &chunk.pairs[len(chunk.pairs)-1]
	if err := chunk.take(keys.Growth(t.chunkGroups)); err != nil {
		return chunk, err
	}
	keys.grow(t.chunkGroups)
	return chunk, chunk.reserveSlots(t.chunkGroups)
}

// noteChunk notes the size of a chunk table for the next one, unless it takes more than an eighth of the budget.
func (t *Table) noteChunk(chunk *Table) {
	t.chunkGroups = 0
	if chunk.used <= t.budget/8 {
		t.chunkGroups = chunk.Len() + chunk.Len()/8
	}
}

// Expect makes room for factor times as many groups as the table has, which spares copying them while it grows. It does nothing unless
// each chunk brings new groups that all stay, or if the estimate would take more than a quarter of the budget.
func (t *Table) Expect(factor int) error {
	if t.contact < 0 || len(t.pairs) == 0 || t.query.Limit >= 0 || t.query.Having != nil {
		return nil
	}
	groups := t.Len() * factor
	if int64(capacityFor(groups))*(t.width+8*int64(len(t.pairs))) > t.budget/4 {
		return nil
	}
	for i := range t.pairs {
		if err := t.reservePairs(i, groups); err != nil {
			return err
		}
	}
	if ids := &t.terms[t.contact].integers; *ids != nil {
		enlarge(ids, len(*ids)*factor)
	}
	return t.reserveSlots(groups)
}

// HasValues says whether the values of a term can be read from the table.
func (t *Table) HasValues(term int) bool { return t.coded == nil || !t.coded[term] }

// InContactOrder puts slots of a chunk table in the order of their contacts' rows, if the contact is coded. A contact's groups are then
// neighbours, and the ids are read from front to back.
func (t *Table) InContactOrder(slots []int32) error {
	if t.HasValues(t.contact) {
		return nil
	}
	if err := t.take(20 * int64(len(slots))); err != nil {
		return err
	}
	rows, entries := recycle.Dirty[int32](len(slots)), recycle.Dirty[uint64](2*len(slots))
	defer recycle.Free(&rows)
	defer recycle.Free(&entries)
	t.numbersAt(t.contact, slots, rows)
	for i, row := range rows {
		entries[i] = uint64(slots[i])<<16 | uint64(row)
	}
	SortByRow(entries[:len(slots)], entries[len(slots):])
	for i := range slots {
		slots[i] = int32(entries[i] >> 16)
	}
	return nil
}
