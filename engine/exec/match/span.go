package match

import (
	"math"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// Span is the instants from one up to, and without, another, in ms. The zero Span is empty.
type Span struct{ From, To int64 }

// Always is the span of all instants.
var Always = Span{math.MinInt64, math.MaxInt64}

// Empty says whether the span has no instant.
func (s Span) Empty() bool { return s.From >= s.To }

// Has says whether an instant lies in the span.
func (s Span) Has(ms int64) bool { return s.From <= ms && ms < s.To }

// Union returns the least span that has the instants of both.
func (s Span) Union(other Span) Span {
	switch {
	case s.Empty():
		return other
	case other.Empty():
		return s
	}
	return Span{min(s.From, other.From), max(s.To, other.To)}
}

// extent returns whole minutes outside of which a type has no event. It reads two blocks of each tile.
func (s Shard) extent(event schema.EventID) Span {
	var all Span
	for chunk := range s.View.Events.Chunks(event) {
		t := s.View.Tile(event, chunk)
		if t == nil {
			continue
		}
		blocks := t.Blocks()
		first, last := blocks[0].MinTime(), blocks[len(blocks)-1].MaxTime()
		all = all.Union(Span{first / Minute * Minute, (last/Minute + 1) * Minute})
	}
	return all
}

// count returns how many events of a type lie in a span.
func (s Shard) count(event schema.EventID, span Span) int64 {
	if all := s.extent(event); span.From <= all.From && all.To <= span.To && s.View.Unswept() == 0 {
		return int64(s.View.Events.Events(event))
	}
	var count int64
	s.eachIn(event, span, Cursor{}, func(_ int, _ tile.Block, indexes []uint32) bool {
		count += int64(len(indexes))
		return true
	})
	return count
}

// Cursor says where a listing goes on. It stays valid while blocks are split and merged. The zero Cursor is the beginning.
type Cursor struct {
	Chunk int
	From  int64 // ms, in that chunk
}

// pageEvents is after how many events a page takes no further block.
const pageEvents = 1 << 15

// list returns a page of the events of a type in a span, as the change that would remove them. more is false after the last page.
func (s Shard) list(event schema.EventID, span Span, from Cursor) (page change.DeleteEvents, next Cursor, more bool, err error) {
	page.Event = event
	var id []byte
	s.eachIn(event, span, from, func(chunk int, block tile.Block, indexes []uint32) bool {
		before := len(page.IDs.Bytes)
		rows := block.Rows()
		for _, i := range indexes {
			id = s.View.AppendID(id[:0], shardRow(chunk, rows[i]))
			page.IDs.Append(id)
			page.Times = append(page.Times, block.Time(int(i)))
		}
		page.Hashes = s.View.Events.ContentHashesOf(page.Hashes, block, indexes)
		err = s.Memory.Take(len(indexes)*hitBytes + len(page.IDs.Bytes) - before)
		next = Cursor{chunk, block.End()}
		more = page.Rows() >= pageEvents
		return err == nil && !more
	})
	return page, next, more, err
}

// eachIn calls f, for as long as it returns true, with the events of each block that lie in a span and after a cursor. Those
// of deleted contacts, which wait for a sweep, are left out.
func (s Shard) eachIn(event schema.EventID, span Span, from Cursor, f func(chunk int, block tile.Block, indexes []uint32) bool) {
	var indexes []uint32
	for chunk := max(from.Chunk, 0); chunk < s.View.Events.Chunks(event); chunk++ {
		t, rest := s.View.Tile(event, chunk), span
		if t == nil {
			continue
		}
		if chunk == from.Chunk {
			rest.From = max(rest.From, from.From)
		}
		for _, block := range t.Blocks()[t.From(rest.From):] {
			if block.MinTime() >= rest.To {
				break
			}
			indexes = indexes[:0]
			for i, row := range block.Rows() {
				if rest.Has(block.Time(i)) && s.View.Alive(shardRow(chunk, row)) {
					indexes = append(indexes, uint32(i))
				}
			}
			if len(indexes) > 0 && !f(chunk, block, indexes) {
				return
			}
		}
	}
}
