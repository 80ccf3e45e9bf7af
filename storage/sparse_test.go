package storage

import (
	"bytes"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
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

// TestDenseImageBecomesSparse writes a shard for older programs, and reads it as an image that they have left.
func TestDenseImageBecomesSparse(t *testing.T) {
	w := newWorld(t, testseed.Draw(t), 4000)
	w.apply(w.track(4000))
	for sparseChunks(w.s) < 5 {
		w.apply(w.upsert(20, false))
	}
	var sparse, dense bytes.Buffer
	if err := WriteImage(&w.s.View, &sparse); err != nil {
		t.Fatal(err)
	}
	if err := WriteDenseImage(&w.s.View, &dense); err != nil {
		t.Fatal(err)
	}
	const versionAt = 16 // after the header of the first section
	if version := dense.Bytes()[versionAt]; version != 4 || dense.Len() <= sparse.Len() {
		t.Errorf("the dense image has version %d and %d bytes, the other %d bytes", version, dense.Len(), sparse.Len())
	}
	back, err := ReadImage(slab.New(), &dense)
	if err != nil {
		t.Fatal(err)
	}
	w.check(&back.View, w.model)
	if sparseChunks(back) < 4 { // a BOOL may be between the two limits
		t.Errorf("%d chunks are sparse after reading, %d were", sparseChunks(back), sparseChunks(w.s))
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
