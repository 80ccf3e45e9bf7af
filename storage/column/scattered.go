package column

import "math/bits"

// These read a few rows that lie anywhere in a column, which is given as its chunks. Any of those may be without values.

// CellAt returns where the value of a row lies, or nil if the row is null.
func CellAt(chunks []AttrChunk, row uint32) (c *Chunk, place int) {
	if k := int(row >> 16); k < len(chunks) {
		return chunks[k].Cell(int(row & 0xffff))
	}
	return nil, 0
}

// GatherInts sets values[k] to Int of rows[k] for each bit k of wanted. It returns the bits of the rows that are null, and of the others
// that have a plain text or a set, which it brings from memory instead: their values mean nothing.
func GatherInts(chunks []AttrChunk, rows []uint32, wanted uint64, values *[64]int64) (null, entries uint64) {
	for ; wanted != 0; wanted &= wanted - 1 {
		k := bits.TrailingZeros64(wanted) & 63
		var chunk AttrChunk
		if at := int(rows[k] >> 16); at < len(chunks) {
			chunk = chunks[at]
		}
		c, i := chunk.values, chunk.Place(int(rows[k]&0xffff))
		if c == nil || i >= c.n {
			null |= 1 << k
			continue
		}
		if valid := c.valid; valid != nil {
			null |= ^valid[i>>6] >> (i & 63) & 1 << k
		}
		switch {
		case (c.enc == Narrow || c.enc == Codes) && !c.secs:
			values[k] = c.base + int64(c.raw(i))
		case c.enc == AllNull:
			null |= 1 << k
		case c.enc == Plain || c.enc == Sets:
			if c.sets == nil {
				values[k] = int64(c.Warm(i)) // stored so that the read is not left out
			}
			entries |= 1 << k
		default:
			values[k] = c.Int(i)
		}
	}
	return null, entries &^ null
}
