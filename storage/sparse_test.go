package storage

import (
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// sparseChunks returns the number of a shard's chunks that are sparse.
func sparseChunks(s *Shard) (n int) {
	for _, col := range s.cols {
		for _, c := range col.chunks {
			if c.Sparse() {
				n++
			}
		}
	}
	return n
}

// TestSparseModel is TestModel for changes of a few contacts among many that have no attributes.
func TestSparseModel(t *testing.T) {
	testseed.SkipIfQuick(t)
	w := newWorld(t, testseed.Draw(t), 1200)
	w.apply(w.track(2000))
	w.mostRows = 40
	sparse := 0
	for range 60 {
		w.step()
		sparse += sparseChunks(w.s)
	}
	if sparse == 0 {
		t.Error("no chunk was ever sparse")
	}
}

// TestNewContactsMakeAChunkSparse adds contacts by events, which write to no attribute.
func TestNewContactsMakeAChunkSparse(t *testing.T) {
	w := newWorld(t, testseed.Draw(t), 4000)
	mustApply(t, w.s, &change.Upsert{IDs: idsOf("1", "2", "3"), Cols: []change.Column{intColumn(1, 2, 3)}})
	w.apply(w.track(1000))
	if !w.s.AttrChunk(attrOf(schema.KindInt).ID, 0).Sparse() {
		t.Errorf("3 values among %d contacts are dense", w.s.LiveCount())
	}
}
