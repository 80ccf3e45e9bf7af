package hashtable

import (
	"github.com/musterdb/muster/engine/internal/recycle"
	"github.com/musterdb/muster/storage/kernel"
)

// Value is what a column of keys holds. An int32 must not be negative.
type Value interface{ int32 | int64 }

// Table numbers keys, which all have the same columns, at least one. The zero value is empty. It is not safe for concurrent use, not even
// by Find.
//
// Its methods take keys[column][row] and a list of ascending rows, and set ordinals[row].
type Table[T Value] struct {
	columns   [][]T // by ordinal
	ranges    []valueRange
	len       int
	unindexed []uint64 // a bitmap of the ordinals of Append; trailing zero words are omitted

	layout   layout
	hashMask uint64  // of the layout
	array    []int32 // by position: the ordinal of its first key plus 1, or 0
	index    Index   // of all other keys

	isStale bool // the array and the index must be rebuilt before the next look-up

	expected                   int // about how many keys there will be, or 0
	rows                       int // how many have been looked up
	reviewAtKeys, reviewAtRows int
	mostlyNew                  bool // many keys of the last batch of Intern were
	mostlyMisses               bool // in the last batch of Find
}

// Len returns the number of keys.
func (t *Table[T]) Len() int { return t.len }

// Column returns one column of the keys by ordinal, until the table changes.
func (t *Table[T]) Column(i int) []T {
	if t.len == 0 {
		return nil
	}
	return t.columns[i]
}

// Bytes returns the memory that has been charged.
func (t *Table[T]) Bytes() int64 {
	bytes := t.index.Bytes() + 4*int64(cap(t.array)) + 8*int64(cap(t.unindexed))
	for _, values := range t.columns {
		bytes += bytesOf[T](cap(values))
	}
	return bytes
}

// Clear forgets the keys, and keeps the memory and the layout for similar ones.
func (t *Table[T]) Clear() {
	if t.len == 0 {
		return
	}
	for i := range t.columns {
		t.columns[i] = t.columns[i][:0]
	}
	clear(t.array)
	t.index.clear()
	t.unindexed = t.unindexed[:0]
	t.expected = t.len
	t.len = 0
}

// Free makes the table the zero value, and hands its arrays to later ones. The caller gives back what has been charged.
func (t *Table[T]) Free() {
	for i := range t.columns {
		recycle.Free(&t.columns[i])
	}
	recycle.Free(&t.array)
	t.index.free()
	*t = Table[T]{}
}

// Expect makes room for so many keys in all.
func (t *Table[T]) Expect(m Memory, columns, keys int) error {
	t.expected = keys
	t.setColumns(columns)
	return t.reserveKeys(m, keys)
}

func (t *Table[T]) setColumns(columns int) {
	if t.columns == nil {
		t.columns = make([][]T, columns)
		t.ranges = make([]valueRange, columns)
	}
}

func (t *Table[T]) reserveKeys(m Memory, keys int) error {
	for i := range t.columns {
		if err := enlarge(m, &t.columns[i], keys); err != nil {
			return err
		}
	}
	return nil
}

// Intern finds or adds the keys of some rows. Unless newRows is nil, it appends the first row of each new key to it.
func (t *Table[T]) Intern(m Memory, ordinals []int32, keys [][]T, rows []uint32, newRows *[]uint32) error {
	t.setColumns(len(keys))
	return t.lookUp(m, ordinals, keys, rows, true, newRows)
}

// Find is Intern that adds nothing. A key that the table lacks gets NotFound.
func (t *Table[T]) Find(m Memory, ordinals []int32, keys [][]T, rows []uint32) error {
	t.setColumns(len(keys))
	return t.lookUp(m, ordinals, keys, rows, false, nil)
}

// InternOne is Intern for one key of one column.
func (t *Table[T]) InternOne(m Memory, value T) (int32, error) {
	if ordinal := t.findOne(value); ordinal != NotFound {
		return ordinal, nil
	}
	t.setColumns(1)
	b := newBatch(1)
	defer b.release()
	b.len = 1
	b.keys[0] = append(b.buffers[0][:0], int64(value))
	_, err := t.internBatch(m, b, b.ordinals[:1])
	return b.ordinals[0], err
}

// Reindex must follow when the caller has changed the values in a Column. The keys must still differ.
func (t *Table[T]) Reindex(m Memory) error {
	if t.len == 0 {
		return nil
	}
	t.measureRanges()
	return t.rebuild(m, t.bestLayout(m))
}

// Append gives some rows the next ordinals without looking for their keys. These are not found later either.
func (t *Table[T]) Append(m Memory, ordinals []int32, keys [][]T, rows []uint32) error {
	t.setColumns(len(keys))
	if err := t.reserveKeys(m, t.len+len(rows)); err != nil {
		return err
	}
	words := kernel.Words(t.len + len(rows))
	if err := enlarge(m, &t.unindexed, words); err != nil {
		return err
	}
	t.unindexed = append(t.unindexed, make([]uint64, words-len(t.unindexed))...)
	for i, values := range keys {
		t.columns[i] = appendRows(t.columns[i], values, rows)
	}
	for k, row := range rows {
		ordinals[row] = int32(t.len + k)
	}
	for end := t.len + len(rows); t.len < end; {
		count := min(end-t.len, 64-t.len&63)
		t.unindexed[t.len>>6] |= (1<<count - 1) << (t.len & 63)
		t.len += count
	}
	return nil
}

// appendRows appends the values of some ascending rows to a column that has the capacity.
func appendRows[To, From Value](column []To, values []From, rows []uint32) []To {
	if n := len(rows); n > 0 && int(rows[n-1]-rows[0]) == n-1 && bytesOf[To](1) == bytesOf[From](1) {
		return append(column, viewAs[To](values[rows[0]:][:n])...)
	}
	takeValues(column[len(column):][:len(rows)], values, rows)
	return column[:len(column)+len(rows)]
}
