package storage

import (
	"bytes"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// TestMembersOfOldImages: an image of version 3 holds members as a column; they are sets of rows once it is read, and an
// image written then gives them back.
func TestMembersOfOldImages(t *testing.T) {
	s, err := ReadImage(slab.New(), bytes.NewReader(oldImage(t, "v3")))
	if err != nil {
		t.Fatal(err)
	}
	hash, members := StateHash(&s.View), 0
	for i := range s.schema.Segments {
		attr := s.schema.Segments[i].Attr
		if s.Column(attr, 0) != nil {
			t.Errorf("segment attribute %d still has a column", attr)
		}
		if m := s.Members(attr, 0); m != nil {
			members += m.Len()
		}
	}
	if members == 0 {
		t.Error("the image has no members: nothing was tested")
	}
	if back := restored(t, s); StateHash(&back.View) != hash {
		t.Error("the members that were adopted are lost in the next image")
	}
}

// TestAdoptColumn makes members of columns of each encoding that instants have.
func TestAdoptColumn(t *testing.T) {
	for _, at := range [][]int64{{5000, 5000, 5000}, {5000, -1, 5000}, {5000, 7000, -1}, {5001, -1, 1_700_000_000_123}, {-1, -1, -1}} {
		s := New(slab.New(), testSchema())
		mustApply(t, s, &change.Upsert{IDs: idsOf("a", "b", "c")})
		attr := testSchema().Segments[0].Attr
		values := column.New(s.arena, schema.MemberType, nil)
		for i, ms := range at {
			if ms < 0 {
				values.SetNull(i)
			} else {
				values.SetInt(i, ms)
			}
		}
		s.adoptColumn(attr, []column.AttrChunk{column.DenseChunk(values)})
		for i, ms := range at {
			if got, ok := s.Joined(attr, uint32(i)); ok != (ms >= 0) || ok && got != ms {
				t.Errorf("%v: member %d was added at %d, %v", at, i, got, ok)
			}
		}
	}
}
