package incremental

import (
	"maps"
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/incremental/internal/rowset"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// A contact is undecided in a segment while its membership depends on a failed term. It then keeps its previous membership.
// That cannot be recomputed from the shard's data, so the undecided members are stored.

// keptMembers has the members of each segment who are undecided. No set is empty.
type keptMembers map[schema.SegmentID]rowset.Set

func (k keptMembers) clone() keptMembers {
	out := make(keptMembers, len(k))
	for id, rows := range k {
		out[id] = maps.Clone(rows)
	}
	return out
}

func (k keptMembers) encode(e *section.Encoder) {
	e.Uint(uint64(len(k)))
	for _, id := range slices.Sorted(maps.Keys(k)) {
		e.Uint(uint64(id))
		k[id].Encode(e)
	}
}

func decodeKeptMembers(d *section.Decoder) keptMembers {
	k := keptMembers{}
	for range d.Count(d.Left()) {
		id := schema.SegmentID(d.Uint32())
		k[id] = rowset.Decode(d)
	}
	return k
}

// put replaces the bits in among, within one word of a segment's set, by rows.
func (k keptMembers) put(id schema.SegmentID, word uint32, among, rows uint64) {
	k[id].Take(word, among&^rows)
	switch {
	case rows != 0 && k[id] == nil:
		k[id] = rowset.Set{word: rows}
	case rows != 0:
		k[id][word] |= rows
	case len(k[id]) == 0:
		delete(k, id)
	}
}

// addTo adds a chunk's kept members to a bitmap.
func (k keptMembers) addTo(members []uint64, id schema.SegmentID, chunk int) {
	for w := 0; w < len(members) && k[id] != nil; w++ {
		members[w] |= k[id][uint32(chunk*kernel.RowWords+w)]
	}
}

// undecided is what a shard knows of its undecided contacts.
type undecided struct {
	kept keptMembers
	// A new segment is not evaluated, so its initial number of undecided contacts is not known. Steps track the change, and
	// the first snapshot that evaluates all chunks supplies the initial number.
	delta   map[schema.SegmentID]int64
	initial *sync.Map // int64 by segment; shared with snapshots
}

func newUndecided(kept keptMembers) *undecided {
	return &undecided{kept, map[schema.SegmentID]int64{}, new(sync.Map)}
}

func (u *undecided) clone() *undecided {
	return &undecided{u.kept.clone(), maps.Clone(u.delta), u.initial}
}

func (u *undecided) forget(id schema.SegmentID) {
	delete(u.kept, id)
	delete(u.delta, id)
	u.initial.Delete(id)
}

func (u *undecided) grow(id schema.SegmentID, by int) {
	if by != 0 {
		u.delta[id] += int64(by)
	}
}

// Undecided returns the number of contacts for which a segment cannot be evaluated. It may be too low until a snapshot has
// evaluated the segment in all chunks.
func (t *Tracker) Undecided(id schema.SegmentID) int64 {
	n := t.undecided.delta[id]
	if first, ok := t.undecided.initial.Load(id); ok {
		n += first.(int64)
	}
	return max(0, n)
}

// census counts the undecided contacts of a segment in a snapshot, as its chunks are asked for in order.
type census struct {
	chunks   int
	contacts int64
}

func (s *Snapshot) count(id schema.SegmentID, chunk int, open []uint64) {
	if s.censuses == nil {
		s.censuses = map[schema.SegmentID]census{}
	}
	if c := s.censuses[id]; c.chunks == chunk {
		c = census{chunk + 1, c.contacts + int64(kernel.Count(open))}
		s.censuses[id] = c
		if c.chunks == s.view.Chunks() {
			s.undecided.initial.Store(id, c.contacts-s.undecided.delta[id])
		}
	}
}

// resolveChunk returns a chunk's members after a step, including the undecided ones that were members, and stores those.
func (u *undecided) resolveChunk(id schema.SegmentID, chunk int, was []uint64, before, after chunkMembers) (is []uint64) {
	u.grow(id, kernel.Count(after.undecided)-kernel.Count(before.undecided))
	if after.undecided == nil && u.kept[id] == nil {
		return after.certain
	}
	for w := range after.certain {
		kept := uint64(0)
		if after.undecided != nil {
			kept = was[w] & after.undecided[w]
		}
		after.certain[w] |= kept
		u.kept.put(id, uint32(chunk*kernel.RowWords+w), ^uint64(0), kept)
	}
	return after.certain
}

// findUndecided returns the contacts that are, and were, undecided: members if failed terms count in their favour, but not
// certain members.
func (b *batch) findUndecided(f *formula, contacts mask, sure masks) masks {
	contacts &= b.failing
	if contacts == 0 {
		return masks{}
	}
	may := b.pass(b.net.clauses[f.from:f.to], masks{contacts, contacts}, ^mask(0))
	return masks{may.is &^ sure.is, may.was &^ sure.was}
}

// resolveUndecided adds the undecided contacts that keep their membership to the certain members, and stores them.
func (b *batch) resolveUndecided(id schema.SegmentID, certain, undecided masks) masks {
	u := b.undecided
	for i := range scan.BitsOf(undecided.is | undecided.was) {
		row := b.rows[i]
		bit := mask(1) << i
		if u.kept[id].Has(row) {
			certain.was |= bit
		}
		kept := certain.was & undecided.is & bit
		certain.is |= kept
		u.kept.put(id, row>>6, 1<<(row&63), kept>>i<<(row&63))
	}
	u.grow(id, bits.OnesCount64(undecided.is)-bits.OnesCount64(undecided.was))
	return certain
}
