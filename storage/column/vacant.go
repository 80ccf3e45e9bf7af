package column

// Vacant returns the bytes that the cells of so many deleted rows take, and the texts that were dropped but are not yet compacted.
func (c *Chunk) Vacant(deleted int) int64 {
	cell := c.Width()
	if c.enc == Plain {
		cell = int(c.width) + 1 // its print
	}
	if c.ms != nil {
		cell += 2
	}
	return int64(min(deleted, c.nulls)*cell) + c.heap.garbage
}

// Vacant is Chunk.Vacant. A sparse chunk has a null cell only for a row that had a value.
func (a AttrChunk) Vacant(deleted int) int64 {
	if a.values == nil {
		return 0
	}
	return a.values.Vacant(deleted)
}

// UnusedBytes returns the share of Bytes that the texts take whose codes are not marked in used. It reads all texts if there are such.
func (d *Dict) UnusedBytes(used []uint64) int64 {
	if popcount(used) == d.Len() {
		return 0
	}
	const entryBytes = 8 // where a text ends, and its slot
	var buf TextBuffer
	var all, unused float64
	for code := range uint32(d.Len()) {
		size := float64(len(d.TextIn(&buf, code)) + entryBytes)
		all += size
		if !marked(used, code) {
			unused += size
		}
	}
	return int64(float64(d.Bytes()) * unused / all)
}
