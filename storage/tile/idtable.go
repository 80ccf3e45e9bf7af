package tile

import (
	"math/bits"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
)

// tableFrom is how many events a tile whose ids are looked up has before it gets an idTable.
const tableFrom = 64

// idTable says in which blocks of a tile an event with an id may lie, however long ago it was: an open hash table of
// rows and ids, at most four fifths full. A slot is 0 or, in its upper half, the 2^16 s that the event lies in, which
// stay the same whatever becomes of the blocks, and in its lower half a tag of the hash, never 0. Events with the same slot
// share one where they meet.
//
// A table belongs to the writer and is no part of the state. It may know events that are gone, or never came because
// their change was refused, so that what it finds is looked up in the block; what a tile holds it always knows.
type idTable struct {
	slots []uint32
	used  int
}

// home returns the slot where the search for a hash begins.
func (t *idTable) home(hash uint64) int {
	p, _ := bits.Mul64(hash, uint64(len(t.slots)))
	return int(p)
}

func (t *idTable) next(p int) int {
	if p++; p < len(t.slots) {
		return p
	}
	return 0
}

func tagOf(hash uint64) uint16 { return max(1, uint16(hash)) }

// fetch has the places of events brought from memory, all at once.
func (t *idTable) fetch(b *Batch, events []uint32) {
	for _, e := range events {
		p := t.home(hashOf(b.IDs[e], uint16(b.Rows[e])))
		kernel.Fetch(t.slots[p : p+1])
	}
}

func (t *idTable) add(hash uint64, span uint32) {
	slot := span<<16 | uint32(tagOf(hash))
	p := t.home(hash)
	for ; t.slots[p] != 0; p = t.next(p) {
		if t.slots[p] == slot {
			return
		}
	}
	t.slots[p] = slot
	t.used++
}

// addBlock adds the events of a block.
func (t *idTable) addBlock(h *header) {
	ids, rows, ts := h.ids(), h.rows(), h.t()
	var hashes [together]uint64
	for from := 0; from < len(ids); from += together {
		some := hashes[:min(together, len(ids)-from)]
		for i := range some {
			some[i] = hashOf(ids[from+i], rows[from+i])
			p := t.home(some[i])
			kernel.Fetch(t.slots[p : p+1])
		}
		for i, hash := range some {
			if ids[from+i] != 0 {
				t.add(hash, h.span+uint32(ts[from+i])>>(2*minK-h.k))
			}
		}
	}
}

// idTable returns the table of a tile with room for more events, or nil if the tile needs none.
func (tx *Tx) idTable(d *draft, more int) *idTable {
	t := tx.s.ids[d.key]
	switch {
	case t != nil && t.hasRoomFor(more):
		return t
	case t == nil && d.n+more < tableFrom:
		return nil
	}
	d.partial = d.partial || d.lost
	return tx.s.buildIDs(d.key, d.blocks, more)
}

// buildIDs makes the table of a tile anew, with room for more events than its blocks have. One that had a table before
// gets room to grow.
func (s *Store) buildIDs(key tileKey, blocks []Block, more int) *idTable {
	n := more
	for _, b := range blocks {
		if b.h.has(flagIDs) {
			n += int(b.h.n)
		}
	}
	size := n + n/2
	if s.ids[key] != nil {
		size = 2 * n
	}
	s.dropIDs(key)
	t := &idTable{slots: slab.Make[uint32](s.arena, max(size, 2*tableFrom))}
	t.slots = t.slots[:cap(t.slots)]
	for _, b := range blocks {
		if b.h.has(flagIDs) {
			t.addBlock(b.h)
		}
	}
	if s.ids == nil {
		s.ids = map[tileKey]*idTable{}
	}
	s.ids[key] = t
	return t
}

// noteUncheckedIDs keeps the table of a tile complete when events are added without a lookup. A table without room is dropped, since
// the type may never look ids up again.
func (s *Store) noteUncheckedIDs(key tileKey, b *Batch, events []uint32) {
	t := s.ids[key]
	if t == nil || !t.hasRoomFor(len(events)) {
		s.dropIDs(key)
		return
	}
	for _, e := range events {
		if id := b.IDs[e]; id != 0 {
			t.add(hashOf(id, uint16(b.Rows[e])), spanOf(b.Times[e]))
		}
	}
}

func (t *idTable) hasRoomFor(more int) bool { return 5*(t.used+more) <= 4*len(t.slots) }

func (s *Store) dropIDs(key tileKey) {
	if t := s.ids[key]; t != nil {
		slab.Release(s.arena, t.slots)
		delete(s.ids, key)
	}
}

// settleIDs drops the table of a tile that lost most of its events, or all; what comes next has it built anew. It returns
// the bytes that the table takes.
func (s *Store) settleIDs(key tileKey, events int) int64 {
	t := s.ids[key]
	if t == nil {
		return 0
	}
	if events == 0 || len(t.slots) > 8*max(events, tableFrom) {
		s.dropIDs(key)
		return 0
	}
	return 4 * int64(len(t.slots))
}

// dropTypesIDs drops the tables of types that the change dropped.
func (tx *Tx) dropTypesIDs() {
	if len(tx.doomed) == 0 {
		return
	}
	for key := range tx.s.ids {
		if tx.s.find(key.event) == nil {
			tx.s.dropIDs(key)
		}
	}
}
