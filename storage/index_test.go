package storage

import (
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestSlotsHoldAnyRow puts ever greater rows into one sub-table, so that they take the bits of the tags, and removes some.
func TestSlotsHoldAnyRow(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	x := &keyIndex{arena: slab.NewArena(slab.New())}
	s := x.newSub(0, 96)
	x.dir = []*subTable{s}
	hashes, held := map[uint32]uint64{}, map[uint32]bool{}
	for power := uint32(1 << 15); power != 0; power <<= 1 {
		for row := power - 3; row <= min(power, schema.MaxRowsPerShard-1); row++ {
			hashes[row], held[row] = r.Uint64()|0xffff<<26*uint64(r.IntN(2)), true // some tags have all bits set, as a tomb has
			s.put(hashes[row], row)
			if r.IntN(4) == 0 {
				x.remove(hashes[row], row)
				held[row] = false
			}
			for row, hash := range hashes {
				if _, found := s.find(hash, func(other uint32) bool { return other == row }); found != held[row] {
					t.Fatalf("with rows up to %d, row %d is found: %v", power, row, found)
				}
			}
		}
	}
}

func TestIndexStaysSmall(t *testing.T) {
	sch := benchSchema(1)
	s, r := New(slab.New(), sch), rand.New(rand.NewPCG(testseed.Draw(t), 0))
	defer s.Free()
	const batch = 5000
	for from := 0; from < 100_000; from += batch {
		mustApply(t, s, benchBatch(sch, r, from, batch))
		if perContact := float64(s.Stats().Index) / float64(from+batch); perContact > 7 {
			t.Fatalf("the index of %d contacts takes %.1f bytes for each", from+batch, perContact)
		}
	}
}

// TestLookupAllPassesOverEqualTags gives all ids the same hash.
func TestLookupAllPassesOverEqualTags(t *testing.T) {
	sch := benchSchema(1)
	s := New(slab.New(), sch)
	defer s.Free()
	batch := benchBatch(sch, rand.New(rand.NewPCG(testseed.Draw(t), 0)), 0, 5)
	mustApply(t, s, batch)
	x, keys := newKeyIndex(s.arena), make([]key, 5)
	defer x.free()
	for row := range keys {
		keys[row] = keyOf(batch.IDs.At(row))
		if keys[row].hash = 7; row != 3 {
			x.dir[0].put(7, uint32(row))
		}
	}
	var rows [together]uint32
	if found := x.lookupAll(&s.View, keys, &rows); found != 0b10111 || rows[0] != 0 || rows[2] != 2 || rows[4] != 4 {
		t.Errorf("found %b, in the rows %v", found, rows[:5])
	}
}
