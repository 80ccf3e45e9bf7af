package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// TestFirstGroup: new bases lie where the fewest are, and their contacts are found there, also by a catalog that was lost
// and has taken over what the groups know.
func TestFirstGroup(t *testing.T) {
	dir := t.TempDir()
	n, err := Open(Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	bases := []struct {
		name          string
		spread, first int
	}{{"a", 1, 0}, {"b", 1, 1}, {"wide", 16, 0}, {"c", 4, 4}, {"d", 4, 8}, {"e", 4, 12}, {"f", 1, 2}, {"g", 4, 4}}
	for i, b := range bases {
		sch, err := n.CreateBase(t.Context(), b.name, schema.BaseOptions{Spread: b.spread})
		if err != nil || sch.Options.First != b.first {
			t.Fatalf("base %s begins with group %d, want %d (%v)", b.name, sch.Options.First, b.first, err)
		}
		ids := &change.Upsert{}
		for id := range 10 * (i + 1) {
			ids.IDs.AppendString(fmt.Sprint("contact ", id))
		}
		if _, err := n.Write(t.Context(), sch, &change.Change{Parts: []change.Part{ids}}, Batch{}); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		t.Helper()
		for i, b := range bases {
			sch, err := n.Schema(b.name)
			if err != nil {
				t.Fatal(err)
			}
			want := uint64(10 * (i + 1))
			_, found, err := n.Contact(t.Context(), sch, "contact 3", n.Clock(sch), 1)
			if got := counted(t, n, sch, "COUNT id IS NOT NULL"); got != want || !found || err != nil {
				t.Errorf("%s: base %s has %d contacts, want %d; one is found: %v (%v)", when, b.name, got, want, found, err)
			}
			if s := n.local(groupID(b.first)).sm.Shard(sch.Base); s == nil {
				t.Errorf("%s: group %d has nothing of base %s", when, b.first, b.name)
			}
		}
	}
	check("at once")
	if err := n.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(dir, metaGroup.String())); err != nil {
		t.Fatal(err)
	}
	n = open(t, Config{Dir: dir, Recover: true})
	check("without the catalog")
}
