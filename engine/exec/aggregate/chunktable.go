package aggregate

// NewChunkTable returns an empty table for the groups of one chunk, which are to join t. The query has the contact among two or more
// terms. The caller must release the table.
//
// The table does not know the values of the terms that are marked as coded. The caller gives Slots numbers of its own for them,
// which must be equal exactly where the values are, and translates them in JoinSlots. So no text is read for a group that is dropped.
func (t *Table) NewChunkTable(coded []bool) (*Table, error) {
	chunk := New(t.query, t.budget)
	chunk.ReserveFrom(t.lease.Account)
	chunk.coded = coded

	// Chunks are much alike. To begin with the size of the last one spares growing, and may waste an eighth of the budget at most.
	const keyBytes = 8 + 3*wordEntryBytes
	groups := min(t.chunkGroups, int(t.budget/16/(t.width+keyBytes)))
	keys := &chunk.pairs[len(chunk.pairs)-1]
	if err := chunk.take(keys.Growth(groups)); err != nil {
		return chunk, err
	}
	keys.grow(groups)
	return chunk, chunk.reserveSlots(groups)
}

// HasValues says whether the values of a term can be read from the table.
func (t *Table) HasValues(term int) bool { return t.coded == nil || !t.coded[term] }

// fewToOrder is the number of slots up to which their order hardly matters.
const fewToOrder = 1 << 12

// InContactOrder returns slots of a chunk table in the order of their contacts' rows, of which there are so many. Their ids are then
// read from front to back. Where ids ascend with the rows, the groups also lie nearly in the order of the answer.
func (t *Table) InContactOrder(slots []int32, chunkRows int) ([]int32, error) {
	if len(slots) <= fewToOrder || t.HasValues(t.contact) {
		return slots, nil
	}
	if err := t.take(4 * int64(len(slots)+chunkRows)); err != nil {
		return nil, err
	}
	next := make([]int32, chunkRows) // where the next slot of each contact goes
	for _, slot := range slots {
		next[t.numberAt(t.contact, slot)]++
	}
	sum := int32(0)
	for row, groups := range next {
		next[row] = sum
		sum += groups
	}
	ordered := make([]int32, len(slots))
	for _, slot := range slots {
		row := t.numberAt(t.contact, slot)
		ordered[next[row]] = slot
		next[row]++
	}
	return ordered, nil
}
