package column

import "github.com/musterdb/muster/storage/slab"

// Expansion is memory on the Go heap for the dense form of one sparse chunk after another. The zero value is ready for use.
type Expansion struct {
	valid, data, ms []uint64
}

// Dense returns the values of a chunk of n rows with a cell for each row, or nil if there are none. It is read only, and lives no
// longer than the latch or pin under which a was read.
//
// A sparse chunk is expanded, which takes some microseconds. The result lies in new memory if e is nil, and else lasts until e is used
// again. Plain texts always get new memory, because readers keep their endings from chunk to chunk.
func (a AttrChunk) Dense(n int, e *Expansion) *Chunk {
	if a.index == nil {
		return a.values
	}
	from, rows := a.values, a.index.rows
	if e == nil || from.enc == Plain {
		e = new(Expansion)
	}

	// The encoding, the bounds and the heap of texts stay. Each buffer with an element for every cell is spread over the rows.
	d := *from
	d.n, d.nulls = n, n-a.Count()
	d.hist, d.sketch = nil, sketch{}
	d.valid = spreadBits(zeroed(&e.valid, (n+63)/64), from.valid, rows)
	switch {
	case from.enc == Bits:
		d.data = bytesOf(spreadBits(zeroed(&e.data, (n+63)/64), from.Bits(), rows))
	case from.width == 1:
		d.data = spread(&e.data, n, from.U8(), rows)
	case from.width == 2:
		d.data = bytesOf(spread(&e.data, n, from.U16(), rows))
	case from.width == 4:
		d.data = bytesOf(spread(&e.data, n, from.U32(), rows))
	case from.width == 8:
		d.data = bytesOf(spread(&e.data, n, from.U64(), rows))
	}
	if from.ms != nil {
		d.ms = spread(&e.ms, n, from.MS(), rows)
	}
	if from.enc == Plain {
		d.prints = spread(new([]uint64), n, from.Prints(), rows)
	}
	if from.endings != nil {
		endings := *from.endings
		endings.codes = spread(new([]uint64), n, endings.codes[:from.n], rows)
		d.endings = &endings
	}
	d.detachArray()
	return &d
}

// zeroed returns so many words of memory, all zero. It replaces the memory if that is too small. As in a slab, zeros follow up to
// a multiple of slab.Align.
func zeroed(memory *[]uint64, words int) []uint64 {
	const line = slab.Align / 8
	padded := (words + line - 1) / line * line
	if padded > len(*memory) {
		*memory = make([]uint64, padded)
	} else {
		clear((*memory)[:padded])
	}
	return (*memory)[:words]
}

// spread returns n elements in memory: that of each place at its row, and 0 for the other rows.
func spread[T uint8 | uint16 | uint32 | uint64](memory *[]uint64, n int, byPlace []T, rows []uint16) []T {
	size := len(bytesOf(byPlace[:1]))
	byRow := view[T](bytesOf(zeroed(memory, (n*size+7)/8)), n)
	for place := 1; place < len(rows); place++ {
		byRow[rows[place]] = byPlace[place]
	}
	return byRow
}

// spreadBits sets the bit of the row of each place whose bit is set, and returns byRow.
func spreadBits(byRow, byPlace []uint64, rows []uint16) []uint64 {
	for place := 1; place < len(rows); place++ {
		row := rows[place]
		byRow[row>>6] |= byPlace[place>>6] >> (place & 63) & 1 << (row & 63)
	}
	return byRow
}
