package operator

import "cmp"

// clusters has rows ordered by the numbers of their keys. Those of one key stay in their order.
type clusters struct {
	keyOf  []int32  // by row; a row with notFound is left out
	rows   []uint32 // after build
	starts []uint32 // by key, and one more: where its rows begin
}

func (c *clusters) recycleAtClose(e *execution) {
	recycleAtClose(e, &c.keyOf)
	recycleAtClose(e, &c.rows)
	recycleAtClose(e, &c.starts)
}

func (c *clusters) add(held *holding, numbers []int32) error {
	if err := makeRoomRecycling(held, &c.keyOf, len(numbers)); err != nil {
		return err
	}
	c.keyOf = append(c.keyOf, numbers...)
	return nil
}

// build is a counting sort.
func (c *clusters) build(held *holding, keys int) error {
	// The count of key k is at k + 2, so that its running position is at k + 1, which ends as the start of the next key.
	if err := cmp.Or(resizeRecycling(held, &c.starts, keys+2), resizeRecycling(held, &c.rows, len(c.keyOf))); err != nil {
		return err
	}
	starts, rows := c.starts, c.rows
	clear(starts)
	for _, key := range c.keyOf {
		starts[key+2]++
	}
	starts[1] = 0
	for i := 2; i < len(starts); i++ {
		starts[i] += starts[i-1]
	}
	for row, key := range c.keyOf {
		if key != notFound {
			rows[starts[key+1]] = uint32(row)
			starts[key+1]++
		}
	}
	c.starts = starts[:keys+1]
	c.rows = rows[:starts[keys]]
	return nil
}

func (c *clusters) rowsOf(key int) []uint32 { return c.rows[c.starts[key]:c.starts[key+1]] }

// areSmall says whether the average row shares its key with only a few others.
func (c *clusters) areSmall() bool {
	pairs := 0
	for key, end := range c.starts[1:] {
		size := int(end - c.starts[key])
		pairs += size * size
	}
	return pairs <= 3*len(c.rows)
}
