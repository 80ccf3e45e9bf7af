package tables

import (
	"bufio"
	"bytes"
	"io"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/cluster/internal/sharedpart"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/testseed"
)

func changedAtRandom(t *testing.T, r *rand.Rand, table *Table, m model, rows, keys int) *Table {
	t.Helper()
	next, _, err := table.Apply(drawn(r, m, rows, keys), table.Version()+1)
	if err != nil {
		t.Fatal(err)
	}
	if r.IntN(3) == 0 {
		next.Columnar().Index(lookup.Always)
	}
	return next
}

func TestASharingTableHasItsOwnRows(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	states, models := []*Table{nil, New(columns[:2], 1), New(columns, 1)}, []model{2: {}}
	for range 30 {
		m := maps.Clone(models[len(models)-1])
		states = append(states, changedAtRandom(t, r, states[len(states)-1], m, 1+r.IntN(60), 200))
		models = append(models, m)
	}
	for range 200 {
		i, similar := 2+r.IntN(len(states)-2), states[r.IntN(len(states))]
		read, err := ReadSharing(bufio.NewReader(bytes.NewReader(image(t, states[i]))), columns, similar)
		if err != nil {
			t.Fatal(err)
		}
		var patch section.Encoder
		states[i].AppendPatch(&patch, New(columns, 0))
		patched, err := FromPatch(patch.B, columns, similar)
		if err != nil {
			t.Fatal(err)
		}
		for what, got := range map[string]*Table{"read": read, "patched": patched, "shared": states[i].SharingWith(similar)} {
			check(t, what, got, models[i])
			if got.Version() != states[i].Version() || similar == states[i] && got != similar {
				t.Fatalf("%s: version %d of %d, or a copy of an equal table", what, got.Version(), states[i].Version())
			}
		}
	}
	for i := 2; i < len(states); i++ {
		check(t, "a state that others share", states[i], models[i])
	}
}

// partStore keeps shared parts, and asks only for those that it lacks.
type partStore struct {
	bytes.Buffer
	parts map[replica.Part][]byte
}

func (s *partStore) WritePart(p replica.Part, write func(io.Writer) error) error {
	if s.parts[p] == nil {
		var part bytes.Buffer
		if err := write(&part); err != nil {
			return err
		}
		s.parts[p] = part.Bytes()
	}
	_, err := s.Write(s.parts[p])
	return err
}

func TestAChangedRowAltersFewParts(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	const keys, changes = 40_000, 10
	table, m := New(columns, 1), model{}
	for table.Len() < keys/2 {
		table = changedAtRandom(t, r, table, m, 5000, keys)
	}
	store := &partStore{parts: map[replica.Part][]byte{}}
	first := 0
	for range 1 + changes {
		if r.IntN(2) == 0 { // the parts are then known before they are written
			table.ImageBytes()
		}
		store.Reset()
		if err := table.WriteInParts(store, 1, 2); err != nil || !bytes.Equal(store.Bytes(), image(t, table)) || table.ImageBytes() != uint64(store.Len()) {
			t.Fatalf("the parts are not the image: %v", err)
		}
		if first == 0 {
			first = len(store.parts)
		}
		table = changedAtRandom(t, r, table, m, 1, keys)
	}
	if added := len(store.parts) - first; first < 10 || added > 2*changes {
		t.Errorf("%d changes have added %d parts to %d", changes, added, first)
	}
	for p, part := range store.parts {
		if p.Shared != sharedpart.ContentOf(part) {
			t.Errorf("%s has other bytes than it says", p.Name)
		}
	}
}
