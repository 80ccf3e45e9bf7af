package storage

import (
	"sync/atomic"
	"weak"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/tile"
)

// Shard is one base's contacts and events in one group. Its own View is valid while commits are kept out.
// It has one writer.
type Shard struct {
	View
	arena       *slab.Arena
	store       *tile.Store
	match       matcher
	caster      Caster
	serialSeeds SerialSeeds // nil if no event gets a new serial

	created []created // contacts that the change at hand creates; memory for the next one's

	records bool // RecordEffects

	forgotAt uint64 // the last commit with a Forget, or 0

	lastMark atomic.Int64 // derived from the watermarks (marks.go)

	unusedTexts atomic.Pointer[textCount] // see Vacant

	pinnedCols atomic.Pointer[weak.Pointer[[]attrColumn]] // see pinColumns; Settle, which ends each change, clears it
}

// New returns an empty shard with a base's schema. All shards of a process share an Allocator.
func New(alloc *slab.Allocator, sch *schema.Schema) *Shard {
	s := newShard(alloc)
	s.schema = sch
	tx := s.store.Begin()
	if err := tx.SetSchema(sch); err != nil {
		panic("storage: schema of a new shard: " + err.Error())
	}
	tx.Commit()
	return s
}

func newShard(alloc *slab.Allocator) *Shard {
	a := slab.NewArena(alloc)
	s := &Shard{arena: a, store: tile.New(a)}
	s.Events = &s.store.View
	s.index = newKeyIndex(a)
	s.identity = section.NewIdentity()
	return s
}

// Free gives all memory of the shard back, as soon as no pin needs it. The shard must not be used then.
func (s *Shard) Free() {
	for i := range s.live {
		slab.Release(s.arena, s.live[i].words)
	}
	for _, ids := range s.ids {
		gone := *ids.values // a pin may hold the chunk itself
		gone.Free()
	}
	for i := range s.cols {
		s.freeColumn(&s.cols[i])
	}
	for i := range s.rosters {
		s.freeRoster(&s.rosters[i])
	}
	s.index.free()
	s.store.Free()
	s.View = View{}
}

func (s *Shard) freeColumn(col *attrColumn) {
	for _, c := range col.chunks {
		c.Free()
	}
	if col.dict != nil {
		col.dict.Free()
	}
}

// column returns the place of an attribute's column, making it if there is none.
func (s *Shard) column(attr schema.AttrID, typ schema.Type, dict *column.Dict) *attrColumn {
	k, ok := s.findColumn(attr)
	if !ok {
		s.cols = append(s.cols, attrColumn{})
		copy(s.cols[k+1:], s.cols[k:])
		s.cols[k] = attrColumn{id: attr, typ: typ, dict: dict}
	}
	return &s.cols[k]
}

// chunkFor returns the chunk of a column to be written, making or copying it if need be. The pointer is valid until the column gets
// another chunk. The writer calls settleChunk when it is done.
func (s *Shard) chunkFor(col *attrColumn, c int) *column.AttrChunk {
	for len(col.chunks) <= c {
		col.chunks = append(col.chunks, column.AttrChunk{})
	}
	col.changed = mark(col.changed, c, s.commit)
	p := &col.chunks[c]
	switch {
	case p.Values() != nil:
		*p = p.Writable()
	case col.typ.Kind == schema.KindSet:
		*p = column.DenseChunk(column.NewIndexed(s.arena, col.dict))
	default:
		*p = column.DenseChunk(column.New(s.arena, col.typ, col.dict))
	}
	return p
}

// settleChunk gives a chunk that was written its length and the layout that suits it. created_at stays dense: every contact has it.
func (s *Shard) settleChunk(col *attrColumn, c int) {
	if col.id != schema.AttrCreatedAt {
		col.chunks[c].Settle(s.ChunkLen(c))
		return
	}
	values := col.chunks[c].Values()
	values.ExtendNull(s.ChunkLen(c))
	values.Settle()
}

// liveFor returns the live bits of a chunk to be written.
func (s *Shard) liveFor(c int) *liveBits {
	l := &s.live[c]
	l.changed = s.commit
	if s.arena.Shared(l.born) {
		old := l.words
		l.words, l.born = slab.Clone(s.arena, old), s.arena.Epoch()
		slab.Release(s.arena, old)
	}
	return l
}

// remove deletes the contact in a row: live bit, index and columns at once; its events wait for a sweep. The caller takes it
// out of the static segments, together with others.
func (s *Shard) remove(row uint32) {
	c, i := int(row>>16), int(row&0xffff)
	s.index.remove(s.ids[c].hash(i), row)
	s.ids[c] = s.ids[c].writable()
	s.ids[c].values.SetNull(i)
	l := s.liveFor(c)
	l.words[i>>6] &^= 1 << (i & 63)
	l.n--
	s.alive--
	for k := range s.cols {
		col := &s.cols[k]
		if values, place := column.CellAt(col.chunks, row); values != nil {
			s.chunkFor(col, c).Values().SetNull(place)
			s.settleChunk(col, c)
		}
	}
	s.dead = append(s.dead, row)
	s.touch(row)
}

// level makes all dense column chunks from chunk c on as long as their chunk.
func (s *Shard) level(c int) {
	for ; c < s.Chunks(); c++ {
		n := s.ChunkLen(c)
		for k := range s.cols {
			col := &s.cols[k]
			if c >= len(col.chunks) || col.chunks[c].Sparse() {
				continue
			}
			if values := col.chunks[c].Values(); values != nil && values.Len() < n {
				s.chunkFor(col, c)
				s.settleChunk(col, c)
			}
		}
	}
}

// dropColumns removes the columns of attributes that are not to stay, with their data.
func (s *Shard) dropColumns(stay map[schema.AttrID]schema.Type) {
	kept := make([]attrColumn, 0, len(s.cols))
	for i := range s.cols {
		if _, ok := stay[ownerOf(s.cols[i].id)]; ok {
			kept = append(kept, s.cols[i])
		} else {
			s.freeColumn(&s.cols[i])
		}
	}
	s.cols = kept
}

// typesByAttr returns the types of all that may have a column under a schema.
func typesByAttr(sch *schema.Schema) map[schema.AttrID]schema.Type {
	types := map[schema.AttrID]schema.Type{schema.AttrCreatedAt: {Kind: schema.KindTimestamp}}
	for _, a := range sch.StoredAttributes() {
		types[a.ID] = a.Type
	}
	return types
}

// matcher finds ids among those that a change is about to create: an open hash table of entries of one
// Prepare, kept for the next one.
type matcher struct {
	slots   []uint32 // entry + 1
	entries []pending
}

// pending is a contact that a change creates.
type pending struct {
	id   []byte
	hash uint64
	row  uint32
	gone bool // deleted later in the same change
}

const fewSlots = 256

func (m *matcher) reset() {
	// The table of a load is large, and must not be cleared for each of the small changes that follow.
	if len(m.slots) > max(fewSlots, 16*len(m.entries)) {
		m.slots = nil
	}
	clear(m.slots)
	clear(m.entries)
	m.entries = m.entries[:0]
}

func (m *matcher) find(k *key) *pending {
	if len(m.entries) == 0 {
		return nil
	}
	mask := uint64(len(m.slots) - 1)
	for h := k.hash & mask; m.slots[h] != 0; h = (h + 1) & mask {
		e := &m.entries[m.slots[h]-1]
		if e.hash == k.hash && !e.gone && string(e.id) == string(k.id) {
			return e
		}
	}
	return nil
}

func (m *matcher) add(k *key, row uint32) {
	m.entries = append(m.entries, pending{id: k.id, hash: k.hash, row: row})
	if 2*len(m.entries) > len(m.slots) {
		m.slots = make([]uint32, max(fewSlots, 2*len(m.slots)))
		for i := range m.entries {
			m.put(i)
		}
		return
	}
	m.put(len(m.entries) - 1)
}

func (m *matcher) put(i int) {
	mask := uint64(len(m.slots) - 1)
	h := m.entries[i].hash & mask
	for m.slots[h] != 0 {
		h = (h + 1) & mask
	}
	m.slots[h] = uint32(i) + 1
}
