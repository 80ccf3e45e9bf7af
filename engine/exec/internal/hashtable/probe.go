package hashtable

import (
	"math"

	"github.com/musterdb/muster/storage/kernel"
)

// lookUp cuts the rows of Intern or Find into batches.
func (t *Table[T]) lookUp(m Memory, ordinals []int32, keys [][]T, rows []uint32, adds bool, newRows *[]uint32) error {
	b := newBatch(len(keys))
	defer b.release()
	for len(rows) > 0 {
		some := rows[:min(len(rows), batchRows)]
		rows = rows[len(some):]
		from, to := int(some[0]), int(some[len(some)-1])+1
		found := ordinals[from:to]
		hasGaps := to-from != len(some)
		if hasGaps {
			found = b.ordinals[:len(some)]
			loadRows(b, keys, some)
		} else {
			loadRange(b, keys, from, to)
		}
		added, err := t.lookUpRuns(m, b, found, adds)
		if err != nil {
			return err
		}
		if hasGaps {
			for k, row := range some {
				ordinals[row] = found[k]
			}
		}
		if newRows != nil {
			kernel.Take(added, some, added)
			*newRows = append(*newRows, added...)
		}
	}
	return nil
}

// lookUpRuns looks up a batch, and of a run of equal keys only the first.
func (t *Table[T]) lookUpRuns(m Memory, b *batch, ordinals []int32, adds bool) (newRows []uint32, err error) {
	found := ordinals
	hasRuns := b.collapseRuns()
	if hasRuns {
		found = b.ofRuns[:b.len]
	}
	if adds {
		newRows, err = t.internBatch(m, b, found)
	} else {
		err = t.findBatch(m, b, found)
	}
	if hasRuns {
		kernel.SpreadRuns(ordinals, found, b.starts[:])
		kernel.Take(newRows, b.heads[:], newRows)
	}
	return newRows, err
}

func (t *Table[T]) internBatch(m Memory, b *batch, ordinals []int32) (newRows []uint32, _ error) {
	defer func() { t.mostlyNew = 8*len(newRows) > b.len }()
	rows := t.rowsToIntern(b, ordinals)
	if len(rows) == 0 {
		t.rows += b.len
		return nil, nil
	}
	t.includeInRanges(b)
	best, isBetter := t.review(m, b.len)
	if isBetter {
		if err := t.rebuild(m, best); err != nil {
			return nil, err
		}
		rows = t.rowsToIntern(b, ordinals)
	}
	if !t.layout.hasArray() || t.layout.kind == leading && t.index.len > 0 {
		t.hash(b, rows)
		t.searchIndex(b, ordinals, rows)
		rows = b.missing(ordinals)
	}
	// Up to one collision in a few batches, taking a batch back costs less than comparing each key as it comes.
	if t.layout.kind == leading && t.index.len <= t.len/(4*batchRows) {
		if added, ok, err := t.internLeading(m, b, ordinals, rows); ok || err != nil {
			return added, err
		}
	}
	if t.layout.kind != direct {
		if err := t.index.Reserve(m, len(rows), t.len+len(rows)); err != nil {
			return nil, err
		}
	}
	switch {
	case len(rows) == 0:
		return nil, nil
	case t.layout.kind == direct:
		newRows = b.internPositions(t.array, ordinals, rows, int32(t.len))
	case t.indexHasWholeKeys():
		newRows = t.index.internHashes(ordinals, b.hashes[:], rows, b.newRows[:0], t.len)
	default:
		newRows = t.internComparing(b, ordinals, rows)
	}
	return newRows, t.appendKeys(m, b, newRows)
}

// rowsToIntern is searchArray, unless the search would spare few rows. It then only sets the positions.
func (t *Table[T]) rowsToIntern(b *batch, ordinals []int32) []uint32 {
	if !t.mostlyNew || !t.layout.hasArray() || t.index.len > 0 {
		return t.searchArray(b, ordinals)
	}
	t.layout.pack(b.positions[:b.len], b)
	return allRows[:b.len]
}

// appendKeys gives the keys of some rows the next ordinals.
func (t *Table[T]) appendKeys(m Memory, b *batch, newRows []uint32) error {
	if err := t.reserveKeys(m, t.len+len(newRows)); err != nil {
		return err
	}
	for i, values := range b.keys {
		t.columns[i] = appendRows(t.columns[i], values, newRows)
	}
	t.len += len(newRows)
	return nil
}

func (t *Table[T]) findBatch(m Memory, b *batch, ordinals []int32) (err error) {
	best, isBetter := t.review(m, b.len)
	if isBetter {
		if err := t.rebuild(m, best); err != nil {
			return err
		}
	}
	rows := t.searchArray(b, ordinals)
	if t.index.len == 0 {
		return nil
	}
	asked := len(rows)
	t.hash(b, rows)
	if t.mostlyMisses {
		rows, err = t.index.Candidates(m, b.pending[:], b.hashes[:], rows)
	}
	t.searchIndex(b, ordinals, rows)
	isWhole := t.indexHasWholeKeys()
	hits := len(rows)
	for _, row := range rows {
		if ordinals[row] == NotFound {
			_, ordinals[row] = t.index.Probe(b.hashes[row], func(ordinal int32) bool { return isWhole || t.isKeyOf(b, ordinal, row) })
			hits -= int(kernel.Bit(ordinals[row] == NotFound))
		}
	}
	t.mostlyMisses = hits < asked*3/4
	return err
}

// findOne looks for a key of one column.
func (t *Table[T]) findOne(value T) int32 {
	hash := hashValue(0, int64(value))
	switch {
	case t.layout.hasArray() && !t.layout.isOutlier(t.layout.fields[0].code(int64(value))):
		return t.array[t.layout.fields[0].code(int64(value))] - 1
	case t.index.len == 0:
		return NotFound
	case t.layout.kind == packed:
		hashes := []uint64{t.layout.fields[0].code(int64(value))}
		hashPositions(hashes, t.hashMask)
		hash = hashes[0]
	}
	_, ordinal := t.index.Probe(hash, func(ordinal int32) bool { return t.columns[0][ordinal] == value })
	return ordinal
}

// indexHasWholeKeys reports whether the ordinals leave an entry room for all bits of a packed key.
func (t *Table[T]) indexHasWholeKeys() bool {
	return t.layout.kind == packed && t.hashMask&t.index.ordinalMask == 0
}

var noneFound = func() (ordinals [batchRows]int32) {
	for i := range ordinals {
		ordinals[i] = NotFound
	}
	return ordinals
}()

// searchArray sets all ordinals, and returns the rows that got NotFound.
func (t *Table[T]) searchArray(b *batch, ordinals []int32) []uint32 {
	if !t.layout.hasArray() {
		copy(ordinals, noneFound[:])
		return allRows[:b.len]
	}
	t.layout.pack(b.positions[:b.len], b)
	complete := kernel.Translate(ordinals, t.array, b.positions[:b.len], -1)
	if t.layout.kind == leading {
		t.verify(b, ordinals, t.layout.fields[0].column)
	} else if complete {
		return nil
	}
	return b.missing(ordinals)
}

// hash sets the hashes of some rows.
func (t *Table[T]) hash(b *batch, rows []uint32) {
	hashes := b.hashes[:b.len]
	if t.layout.kind == packed {
		t.layout.pack(hashes, b)
		hashPositions(hashes, t.hashMask)
		return
	}
	clear(hashes)
	for _, values := range b.keys {
		for _, row := range rows {
			hashes[row] = hashValue(hashes[row], values[row])
		}
	}
}

// hashOf is hash of one row, in a layout that is not packed.
func (b *batch) hashOf(row uint32) (hash uint64) {
	for _, values := range b.keys {
		hash = hashValue(hash, values[row])
	}
	return hash
}

// searchIndex finds most of those rows whose keys the index has. The others keep NotFound.
func (t *Table[T]) searchIndex(b *batch, ordinals []int32, rows []uint32) {
	if t.index.len == 0 {
		return
	}
	t.index.Prefetch(b.hashes[:], rows)
	t.index.guess(ordinals, b.hashes[:], rows)
	if !t.indexHasWholeKeys() {
		t.verify(b, ordinals, -1)
	}
}

// verify takes back the ordinals that belong to other keys, and reports whether there were none. One column may be known to be equal.
func (t *Table[T]) verify(b *batch, ordinals []int32, equalColumn int) bool {
	ordinals = ordinals[:b.len]
	found, wrong := b.bitmap(), b.wrong[:kernel.Words(b.len)]
	kernel.Range32(found, viewAs[uint32](ordinals), 0, math.MaxInt32)
	areFew := 4*kernel.Count(found) < b.len
	allEqual := true
	for i, stored := range t.columns {
		if i == equalColumn || len(stored) == 0 {
			continue
		}
		copy(wrong, found)
		if !areFew {
			takeValues(b.words[:b.len], stored, viewAs[uint32](ordinals))
			kernel.Equal(wrong, b.words[:b.len], b.keys[i])
			kernel.NotOf(wrong, wrong, b.len)
			kernel.And(wrong, found)
		}
		for _, row := range kernel.AppendRowsFrom(b.suspects[:0], wrong, 0) {
			if ordinal := ordinals[row]; ordinal != NotFound && int64(stored[ordinal]) != b.keys[i][row] {
				ordinals[row] = NotFound
				allEqual = false
			}
		}
	}
	return allEqual
}

// isKeyOf reports whether a row has the key of an ordinal, which may be one that the batch has added.
func (t *Table[T]) isKeyOf(b *batch, ordinal int32, row uint32) bool {
	added := int(ordinal) - t.len
	for i, values := range b.keys {
		if added >= 0 && values[row] != values[b.newRows[added]] || added < 0 && values[row] != int64(t.columns[i][ordinal]) {
			return false
		}
	}
	return true
}

// internPositions finds or adds some rows by their positions alone, and returns the new ones. No branch depends on whether one is.
//
//go:noinline
func (b *batch) internPositions(array, ordinals []int32, rows []uint32, earlier int32) []uint32 {
	added := int32(0)
	for _, row := range rows {
		cell := &array[b.positions[row%batchRows]]
		isNew := (*cell - 1) >> 31 // all bits or none
		b.newRows[added&(batchRows-1)] = row
		added -= isNew
		number := *cell | (earlier+added)&isNew
		*cell = number
		ordinals[row] = number - 1
	}
	return b.newRows[:added]
}

// internLeading adds some rows in the leading layout as if no two keys had one position. If two have, it takes them back, and is false.
func (t *Table[T]) internLeading(m Memory, b *batch, ordinals []int32, rows []uint32) (newRows []uint32, ok bool, _ error) {
	newRows = b.internPositions(t.array, ordinals, rows, int32(t.len))
	if err := t.appendKeys(m, b, newRows); err != nil {
		return nil, false, err
	}
	if len(newRows) == len(rows) || t.verify(b, ordinals, t.layout.fields[0].column) {
		return newRows, true, nil
	}
	for _, row := range newRows {
		t.array[b.positions[row]] = 0
	}
	t.dropLastKeys(len(newRows))
	return nil, false, nil
}

func (t *Table[T]) dropLastKeys(keys int) {
	t.len -= keys
	for i := range t.columns {
		t.columns[i] = t.columns[i][:t.len]
	}
}

// internComparing is internPositions where neither a position nor a hash tells keys apart.
func (t *Table[T]) internComparing(b *batch, ordinals []int32, rows []uint32) []uint32 {
	newRows := b.newRows[:0]
	for _, row := range rows {
		next := int32(t.len + len(newRows))
		if t.layout.hasArray() && !t.layout.isOutlier(b.positions[row]) {
			cell := &t.array[b.positions[row]]
			if *cell == 0 {
				*cell = next + 1
				newRows = append(newRows, row)
			}
			if *cell == next+1 || t.isKeyOf(b, *cell-1, row) {
				ordinals[row] = *cell - 1
				continue
			}
		}
		if t.layout.hasArray() {
			b.hashes[row] = b.hashOf(row) // few rows get here, so the batch may have no hashes
		}
		place, ordinal := t.index.Probe(b.hashes[row], func(ordinal int32) bool { return t.isKeyOf(b, ordinal, row) })
		if ordinal == NotFound {
			ordinal = next
			t.index.Set(place, b.hashes[row], ordinal)
			newRows = append(newRows, row)
		}
		ordinals[row] = ordinal
	}
	return newRows
}
