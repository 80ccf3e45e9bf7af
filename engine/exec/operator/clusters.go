package operator

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/kernel"
)

// clusters has rows ordered by the numbers of their keys. Those of one key stay in their order.
type clusters struct {
	len int
	// keyOf is by row, and a row with notFound is left out. It stays empty while the rows come in the order of their keys, as those
	// with unique keys do.
	keyOf     []int32
	isInOrder bool     // rows counts from 0, so positions are rows
	rows      []uint32 // after build
	starts    []uint32 // by key, and one more: where its rows begin
}

func (c *clusters) recycleAtClose(e *execution) {
	recycleAtClose(e, &c.keyOf)
	recycleAtClose(e, &c.rows)
	recycleAtClose(e, &c.starts)
}

func (c *clusters) reset() { *c = clusters{keyOf: c.keyOf[:0], rows: c.rows, starts: c.starts[:0]} }

// add takes the results of keyCoder.number.
func (c *clusters) add(held *holding, numbers []int32, newRows []uint32) error {
	if len(c.keyOf) == 0 && c.continuesInOrder(held.e, numbers, newRows) {
		if err := makeRoomRecycling(held, &c.starts, len(newRows)); err != nil {
			return err
		}
		starts, first := c.starts[len(c.starts):][:len(newRows)], uint32(c.len)
		for i, row := range newRows {
			starts[i] = first + row
		}
		c.starts = c.starts[:len(c.starts)+len(newRows)]
	} else {
		if err := cmp.Or(c.listKeys(held), makeRoomRecycling(held, &c.keyOf, len(numbers))); err != nil {
			return err
		}
		c.keyOf = append(c.keyOf, numbers...)
	}
	c.len += len(numbers)
	return nil
}

// continuesInOrder says whether each of some rows has a new key, or that of the row before it.
func (c *clusters) continuesInOrder(e *execution, numbers []int32, newRows []uint32) bool {
	heads := noBits(e, len(numbers))
	kernel.MarkChanges(heads, numbers)
	continued := int(kernel.Bit(int(numbers[0]) == len(c.starts)-1))
	return kernel.Count(heads) == len(newRows)+continued
}

// listKeys fills keyOf, if the rows have come in order so far.
func (c *clusters) listKeys(held *holding) error {
	if len(c.keyOf) > 0 {
		return nil
	}
	if err := resizeRecycling(held, &c.keyOf, c.len); err != nil {
		return err
	}
	end := uint32(c.len)
	for key, start := range slices.Backward(c.starts) {
		vector.Fill(asRows(c.keyOf)[start:end], uint32(key))
		end = start
	}
	return nil
}

// build is a counting sort, unless the rows have come in order. It may be repeated after keyOf has changed.
func (c *clusters) build(held *holding, keys int) error {
	c.isInOrder = len(c.keyOf) == 0
	if c.isInOrder {
		if err := cmp.Or(makeRoomRecycling(held, &c.starts, 1), resizeRecycling(held, &c.rows, c.len)); err != nil {
			return err
		}
		c.starts = append(c.starts, uint32(c.len))
		countFrom(c.rows, 0)
		return nil
	}
	// The count of key k is at k + 2, so that its running position is at k + 1, which ends as the start of the next key.
	if err := cmp.Or(resizeRecycling(held, &c.starts, keys+2), resizeRecycling(held, &c.rows, len(c.keyOf))); err != nil {
		return err
	}
	starts, rows := c.starts, c.rows
	clear(starts)
	countKeys(starts, c.keyOf)
	starts[1] = 0
	for i := 2; i < len(starts); i++ {
		starts[i] += starts[i-1]
	}
	placeRows(rows, starts[1:], c.keyOf)
	c.starts = starts[:keys+1]
	c.rows = rows[:starts[keys]]
	return nil
}

// These loops are not inlined, because within a large caller their variables would not stay in registers.

//go:noinline
func countKeys(counts []uint32, keyOf []int32) {
	for _, key := range keyOf {
		counts[key+2]++
	}
}

//go:noinline
func placeRows(rows, next []uint32, keyOf []int32) {
	for row, key := range keyOf {
		if key != notFound {
			place := next[key]
			next[key] = place + 1
			rows[place] = uint32(row)
		}
	}
}

func (c *clusters) rowsOf(key int) []uint32 { return c.rows[c.starts[key]:c.starts[key+1]] }

// areSingle says whether the only row of each key has the key's number.
func (c *clusters) areSingle() bool { return c.isInOrder && len(c.starts) == c.len+1 }

// areSmall says whether the average row shares its key with only a few others.
func (c *clusters) areSmall() bool {
	pairs := 0
	for key, end := range c.starts[1:] {
		size := int(end - c.starts[key])
		pairs += size * size
	}
	return pairs <= 3*len(c.rows)
}
