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

// A contact is undecided in a segment while a term has failed on which its membership depends. No statement says then that it has
// entered or left, so it stays what it was. That is no function of the shard's data, and those who stay members are noted.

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

// put says which of some rows of one word are kept.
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

// addTo adds those of a chunk to its members.
func (k keptMembers) addTo(members []uint64, id schema.SegmentID, chunk int) {
	for w := 0; w < len(members) && k[id] != nil; w++ {
		members[w] |= k[id][uint32(chunk*kernel.RowWords+w)]
	}
}

// undecided is what a shard knows of its undecided contacts.
type undecided struct {
	kept keptMembers
	// A segment begins without being evaluated. So steps count only by how many its undecided contacts have grown, and the first
	// snapshot that evaluates all of it tells how many there were before.
	grown map[schema.SegmentID]int64
	first *sync.Map // int64 by segment; shared with snapshots
}

func newUndecided(kept keptMembers) *undecided {
	return &undecided{kept, map[schema.SegmentID]int64{}, new(sync.Map)}
}

func (u *undecided) clone() *undecided {
	return &undecided{u.kept.clone(), maps.Clone(u.grown), u.first}
}

func (u *undecided) forget(id schema.SegmentID) {
	delete(u.kept, id)
	delete(u.grown, id)
	u.first.Delete(id)
}

func (u *undecided) grow(id schema.SegmentID, by int) {
	if by != 0 {
		u.grown[id] += int64(by)
	}
}

// Undecided returns for how many contacts a segment cannot be evaluated. It may be too few until a snapshot has given the segment's
// members in all chunks.
func (t *Tracker) Undecided(id schema.SegmentID) int64 {
	n := t.undecided.grown[id]
	if first, ok := t.undecided.first.Load(id); ok {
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
		if s.censuses[id] = c; c.chunks == s.view.Chunks() {
			s.undecided.first.Store(id, c.contacts-s.undecided.grown[id])
		}
	}
}

// settleChunk returns the members of a chunk after a step, given those before, and notes who is kept.
func (u *undecided) settleChunk(id schema.SegmentID, chunk int, was []uint64, before, after evaluated) (is []uint64) {
	u.grow(id, kernel.Count(after.open)-kernel.Count(before.open))
	if after.open == nil && u.kept[id] == nil {
		return after.sure
	}
	for w := range after.sure {
		kept := uint64(0)
		if after.open != nil {
			kept = was[w] & after.open[w]
		}
		after.sure[w] |= kept
		u.kept.put(id, uint32(chunk*kernel.RowWords+w), ^uint64(0), kept)
	}
	return after.sure
}

// open returns which of some contacts are and were undecided in a segment, given who is and was a member for sure.
func (b *batch) open(f *formula, contacts mask, sure masks) masks {
	if contacts &= b.failing; contacts == 0 {
		return masks{}
	}
	may := b.pass(b.net.clauses[f.from:f.to], masks{contacts, contacts}, ^mask(0))
	return masks{may.is &^ sure.is, may.was &^ sure.was}
}

// settle returns who is and was a member, given who for sure and who is undecided, and notes who is kept.
func (b *batch) settle(id schema.SegmentID, sure, open masks) masks {
	u := b.undecided
	for i := range scan.BitsOf(open.is | open.was) {
		row, bit := b.rows[i], mask(1)<<i
		if u.kept[id].Has(row) {
			sure.was |= bit
		}
		kept := sure.was & open.is & bit
		sure.is |= kept
		u.kept.put(id, row>>6, 1<<(row&63), kept>>i<<(row&63))
	}
	u.grow(id, bits.OnesCount64(open.is)-bits.OnesCount64(open.was))
	return sure
}
