package match

import (
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"github.com/zeebo/xxh3"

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

// Widened returns the span with so many ms more at each end. An empty one stays empty.
func (s Span) Widened(ms int64) Span {
	if s.Empty() {
		return s
	}
	return Span{s.From - ms, s.To + ms}
}

// Overlaps says whether two spans share an instant.
func (s Span) Overlaps(other Span) bool { return max(s.From, other.From) < min(s.To, other.To) }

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

// count returns how many events lie in the span and the scope of a question, and how many more lack a value of the scope.
func (s Shard) count(q *Question) (count, unlabelled int64) {
	event := q.Spec.Event
	all := s.extent(event)
	if q.Span.From <= all.From && all.To <= q.Span.To && s.View.Unswept() == 0 && len(q.Scope) == 0 {
		return int64(s.View.Events.Events(event)), 0
	}
	s.eachIn(event, q.Span, Cursor{}, func(_ int, block tile.Block, indexes []uint32) bool {
		indexes = s.inScope(q, block, indexes, true)
		withNulls := len(indexes)
		labelled := len(s.inScope(q, block, indexes, false))
		count += int64(labelled)
		unlabelled += int64(withNulls - labelled)
		return true
	})
	return count, unlabelled
}

// identitySample is how many identities a shard shows, by which a load sees whether contacts share them.
const identitySample = 256

// findIdentities answers which of a question's identities the events of its scope have.
func (s Shard) findIdentities(q *Question, a *Answer) {
	if len(q.EventIDs) == 0 {
		return
	}
	const enough = 2 // to show that an identity is shared
	wanted := make(map[uint64]int, len(q.EventIDs))
	filter := newBitFilter(len(q.EventIDs))
	for _, id := range q.EventIDs {
		wanted[id] = enough
		filter.add(id)
	}
	claims := sync.OnceValue(q.claims)
	reader := identifier{Shard: s, spec: &q.Spec}
	s.eachIn(q.Spec.Event, Always, Cursor{}, func(chunk int, block tile.Block, indexes []uint32) bool {
		indexes = s.inScope(q, block, indexes, true)
		ofBlock := reader.of(block, indexes)
		for _, i := range indexes {
			if ofBlock == nil || ofBlock[i] == 0 {
				continue
			}
			id := ofBlock[i]
			if len(a.SampledIDs) < identitySample {
				a.SampledIDs = append(a.SampledIDs, id)
			}
			if !filter.mayHave(id) || wanted[id] == 0 {
				continue
			}
			owner := s.View.ID(shardRow(chunk, block.Rows()[i]))
			if !claims()[claim{id, claimantOf(owner)}] {
				wanted[id]--
				a.StoredIDs = append(a.StoredIDs, id)
				a.StoredTimes = append(a.StoredTimes, block.Time(int(i)))
			}
		}
		return true
	})
	if !q.Spec.Hashes { // which needs the right to read
		a.StoredTimes, a.SampledIDs = nil, nil
	}
}

// claim is an identity with the hash of a contact.
type claim struct {
	identity uint64
	claimant uint32
}

func claimantOf(contact []byte) uint32 { return uint32(xxh3.Hash(contact)) }

// AppendClaimant adds a contact to Question.Claimants.
func AppendClaimant(dst, contact []byte) []byte {
	return binary.LittleEndian.AppendUint32(dst, claimantOf(contact))
}

func (q *Question) claims() map[claim]bool {
	claims := map[claim]bool{}
	for i, id := range q.EventIDs[:min(len(q.EventIDs), len(q.Claimants)/4)] {
		claims[claim{id, binary.LittleEndian.Uint32(q.Claimants[4*i:])}] = true
	}
	return claims
}

// inScope filters some events of a block in place. It keeps those that have each value of the scope, or with orNull none.
func (s Shard) inScope(q *Question, block tile.Block, indexes []uint32, orNull bool) []uint32 {
	var memory tile.PropReader
	for c, value := range q.Scope {
		h := hasher{typ: q.Spec.Columns[c].Type, zone: s.Zone}
		wanted := h.ofValue(value)
		values := s.property(q.Spec.Event, block, q.Spec.Columns[c].ID, &memory)
		indexes = slices.DeleteFunc(indexes, func(i uint32) bool {
			stored := h.ofStored(values, int(i))
			return stored != wanted && (stored != nullCell || !orNull)
		})
	}
	return indexes
}

// Cursor says where a listing goes on. It stays valid while blocks are split and merged. The zero Cursor is the beginning.
type Cursor struct {
	Chunk int
	From  int64 // ms, in that chunk
}

// pageEvents is after how many events a page takes no further block.
const pageEvents = 1 << 15

// list returns a page of the events that a question asks for, as the change that would remove them. more is false after the last page.
func (s Shard) list(q *Question) (page change.DeleteEvents, next Cursor, more bool, err error) {
	page.Event = q.Spec.Event
	var id []byte
	s.eachIn(page.Event, q.Span, q.Cursor, func(chunk int, block tile.Block, indexes []uint32) bool {
		indexes = s.inScope(q, block, indexes, false)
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
