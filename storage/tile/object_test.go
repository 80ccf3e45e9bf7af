package tile

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// petStore is a store with one type of objects and n of them.
func petStore(t testing.TB, alloc *slab.Allocator, n int) *Store {
	t.Helper()
	s := New(slab.NewArena(alloc))
	sc := &schema.Schema{Events: []schema.EventType{{ID: 1, Object: true, Props: []schema.Property{
		{ID: 16, Name: schema.ObjectID, Type: schema.Type{Kind: schema.KindText}}, {ID: 17, Name: "n", Type: schema.Type{Kind: schema.KindInt}},
	}}}}
	tx := s.Begin()
	if err := tx.SetSchema(sc); err != nil {
		t.Fatal(err)
	}
	putPets(t, tx, n, 0)
	tx.Commit()
	return s
}

// putPets puts n objects on 700 rows.
func putPets(t testing.TB, tx *Tx, n int, value int64) {
	t.Helper()
	o := &Objects{Event: 1, IDs: &change.Strings{}, Props: []change.Column{{ID: 17, Type: schema.Type{Kind: schema.KindInt}}}}
	for i := range n {
		o.Rows = append(o.Rows, uint32(i*37%700))
		o.IDs.AppendString(fmt.Sprint("p", i))
		o.Props[0].Ints = append(o.Props[0].Ints, value)
	}
	if _, err := tx.PutObjects(o); err != nil {
		t.Fatal(err)
	}
}

// TestObjectBlocks: however many objects a chunk has, those of 64 rows lie apart, and readers see time 0.
func TestObjectBlocks(t *testing.T) {
	s := petStore(t, slab.New(), 5000)
	blocks := s.Tile(1, 0).Blocks()
	if len(blocks) < 5 {
		t.Fatalf("%d blocks", len(blocks))
	}
	n := 0
	for _, b := range blocks {
		if b.Len() >= splitAt {
			t.Errorf("a block of %d", b.Len())
		}
		if b.Start() != 0 || b.MinTime() != 0 || b.MaxTime() != 0 || len(b.T()) != b.Len() {
			t.Errorf("a block at %d, from %d to %d", b.Start(), b.MinTime(), b.MaxTime())
		}
		for i, u := range b.T() {
			if b.Start()+int64(u)*b.Unit() != 0 || b.Time(i) != 0 {
				t.Fatalf("object %d at %d", i, b.Time(i))
			}
		}
		n += b.Len()
	}
	if tile := s.Tile(1, 0); n != 5000 || tile.From(0) != 0 || tile.From(-1) != 0 || tile.From(1) != len(blocks) || tile.Life().MaxTime() != 0 {
		t.Errorf("%d objects, from %d", n, tile.From(0))
	}
}

// TestObjectImages changes bytes of an image of objects under checksums that fit: no panic, no leak, and what is
// taken bears more objects.
func TestObjectImages(t *testing.T) {
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	defer func() {
		if p := recover(); p != nil {
			t.Fatalf("seed %d: panic: %v", seed, p)
		}
	}()
	data := sections(image(t, &petStore(t, slab.New(), 900).View))
	taken := 0
	for range 300 {
		bad := bytes.Clone(data)
		for range 1 + r.IntN(2) {
			bad[r.IntN(min(len(bad), 400<<r.IntN(8)))] ^= 1 << r.IntN(8)
		}
		alloc := slab.New()
		s, err := Read(bytes.NewReader(reseal(bad)), slab.NewArena(alloc))
		if err == nil {
			taken++
			tryPets(t, s)
			s.Free()
		}
		if used := alloc.Stats().Used; used != 0 {
			t.Fatalf("seed %d: %d bytes left", seed, used)
		}
	}
	t.Logf("%d of 300 taken", taken)
}

// tryPets changes objects of a store that may be another than it was written as.
func tryPets(t *testing.T, s *Store) {
	t.Helper()
	if typ := s.find(1); typ == nil || !typ.info.object || len(typ.info.props) != 2 || typ.info.props[1].id != 17 || typ.info.props[1].typ.Kind != schema.KindInt {
		return
	}
	tx := s.Begin()
	putPets(t, tx, 300, 7)
	tx.Commit()
	hashes(&s.View)
	image(t, &s.View)
}

// TestFalseObjects reads images that call events objects.
func TestFalseObjects(t *testing.T) {
	text, number := schema.Type{Kind: schema.KindText}, schema.Type{Kind: schema.KindInt}
	names := change.Column{ID: 16, Type: text, Texts: change.Strings{Off: []uint32{0, 1, 2}, Bytes: []byte("ab")}}
	some := names
	some.Ops = []change.Op{change.OpSet, change.OpNull}
	for name, c := range map[string]struct {
		typ    schema.Type
		batch  Batch
		reason string
	}{
		"as they should be":  {text, Batch{IDs: []uint64{1, 2}, Times: []int64{0, 0}, Props: []change.Column{names}}, ""},
		"no text":            {number, Batch{Times: []int64{0, 0}}, "have no id"},
		"no event ids":       {text, Batch{Times: []int64{0, 0}, Props: []change.Column{names}}, "without an id"},
		"no ids":             {text, Batch{IDs: []uint64{1, 2}, Times: []int64{0, 0}}, "without an id"},
		"an id that is null": {text, Batch{IDs: []uint64{1, 2}, Times: []int64{0, 0}, Props: []change.Column{some}}, "without an id"},
		"another place":      {text, Batch{IDs: []uint64{1, 2}, Times: []int64{0, 70_000_000}, Props: []change.Column{names}}, "not in its place"},
	} {
		s := New(slab.NewArena(slab.New()))
		tx := s.Begin()
		err := tx.SetSchema(&schema.Schema{Events: []schema.EventType{{ID: 1, Props: []schema.Property{{ID: 16, Type: c.typ}}}}})
		if err != nil {
			t.Fatal(err)
		}
		c.batch.Event, c.batch.Rows = 1, []uint32{3, 4}
		if _, err := tx.Append(&c.batch); err != nil {
			t.Fatal(err)
		}
		tx.Commit()
		data := sections(image(t, &s.View))
		data[7] = 2 // flags, behind kind, length and id
		_, err = Read(bytes.NewReader(reseal(data)), slab.NewArena(slab.New()))
		if err == nil != (c.reason == "") || err != nil && !strings.Contains(err.Error(), c.reason) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
