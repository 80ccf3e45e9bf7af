package storage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// TestValueIndexAgainstAMap asks an index between writes of a few rows, which the journal holds, and of many, which it does not.
func TestValueIndexAgainstAMap(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	s, attr := New(slab.New(), testSchema()), attrOf(schema.KindText)
	defer s.Free()
	index, model := NewValueIndex(attr.ID), map[string]string{}
	address := func() string {
		return fmt.Sprintf("%s%d@x.no", []string{"a", " A", "É", "é"}[r.IntN(4)], r.IntN(300))
	}
	find := func(value string) (ids []string, complete bool) {
		for chunk, more := 0, true; more; {
			chunk, more = index.Refresh(&s.View, chunk)
		}
		complete = index.Find(&s.View, []byte(value), func(row uint32, _ []byte) { ids = append(ids, string(s.ID(row))) })
		return slices.Sorted(slices.Values(ids)), complete
	}
	write := func(rows int, value func() string) {
		part := &change.Upsert{Cols: []change.Column{{ID: uint32(attr.ID), Type: attr.Type}}}
		for range rows {
			id := fmt.Sprint("c", r.IntN(1500))
			model[id] = value()
			part.IDs.AppendString(id)
			part.Cols[0].Texts.AppendString(model[id])
		}
		mustApply(t, s, part)
	}
	for round := range 300 {
		write([]int{1, 1, 3, 200}[r.IntN(4)], address)
		gone := fmt.Sprint("c", r.IntN(1500))
		mustApply(t, s, &change.Delete{IDs: idsOf(gone)}, &change.Maintain{})
		delete(model, gone)

		sought := address()
		var want []string
		for id, value := range model {
			if strings.EqualFold(strings.TrimSpace(value), strings.TrimSpace(sought)) {
				want = append(want, id)
			}
		}
		if got, complete := find(sought); !complete || !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			t.Fatalf("round %d: %q finds %v (complete: %v), want %v", round, sought, got, complete, want)
		}
	}
	write(1000, func() string { return "everybody" })
	if _, complete := find("everybody"); complete {
		t.Error("the index claims to list all of hundreds of contacts with one value")
	}
}
