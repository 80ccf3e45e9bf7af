package storage

import "github.com/musterdb/muster/storage/column"

// rowsPerRecount makes a commit pay for reading at most so many codes of each column, however often Vacant is called.
const rowsPerRecount = 4096

// textCount is the memory of the texts in dictionaries that no contact has, as it was at a commit.
type textCount struct {
	commit uint64
	alive  int
	bytes  int64
}

// Vacant returns those of the shard's bytes that no contact uses: the cells of deleted rows, which new contacts get, and the texts that
// were deleted or overwritten. It needs the latch that a reader needs.
func (s *Shard) Vacant() int64 {
	const indexSlot = 4
	bytes := int64(s.rows-s.alive)*indexSlot + s.unusedTextBytes()
	for c := range s.ids {
		deleted := s.ChunkLen(c) - s.live[c].n
		bytes += s.ids[c].values.Vacant(deleted)
		for k := range s.cols {
			if chunks := s.cols[k].chunks; c < len(chunks) {
				bytes += chunks[c].Vacant(deleted)
			}
		}
	}
	return bytes
}

// unusedTextBytes counts again after a deletion, and otherwise after a number of commits that grows with the shard.
func (s *Shard) unusedTextBytes() int64 {
	if last := s.unusedTexts.Load(); last != nil && s.alive >= last.alive && s.commit-last.commit <= uint64(s.rows/rowsPerRecount) {
		return last.bytes
	}
	count := &textCount{commit: s.commit, alive: s.alive}
	for k := range s.cols {
		// A dictionary of less than a byte a row is not worth reading the codes.
		if col := &s.cols[k]; col.dict != nil && col.dict.Bytes() >= int64(s.rows) {
			count.bytes += col.dict.UnusedBytes(col.usedCodes())
		}
	}
	s.unusedTexts.Store(count)
	return count.bytes
}

func (col *attrColumn) usedCodes() []uint64 {
	used := column.CodeBits(col.dict.Len())
	for _, c := range col.chunks {
		if values := c.Values(); values != nil {
			values.MarkCodes(used, nil)
		}
	}
	return used
}
