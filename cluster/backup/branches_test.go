package backup

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/internal/branch"
)

func TestRehearsalOfAnUpgradeIsNamedAndCanBeLeftOut(t *testing.T) {
	ctx := t.Context()
	store, err := Create(ctx, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	ofRelease := &Manifest{Salt: NewSalt()}
	rehearsal := branch.History{{Mark: branch.Mark{ID: "run", Entries: 1}, Place: "test:/copy"}}
	store.PutHistory(ctx, ofRelease.Salt, rehearsal, nil)
	store.UsedBy(rehearsal).AddProtections(ctx, ofRelease.Salt, "shop", []byte("a refusal"))
	for _, c := range []struct {
		chosen, warning string
		applied         int
	}{{"", "--branch none", 1}, {"none", "is not applied", 0}} {
		selected, err := store.Choosing(c.chosen).Select(ctx, ofRelease)
		if err != nil {
			t.Fatal(err)
		}
		applied, _ := store.Only(selected).Protections(ctx, ofRelease.Salt, "shop")
		if len(applied) != c.applied || !strings.Contains(fmt.Sprint(selected.Warnings), c.warning) {
			t.Errorf("--branch %q applies %d entries, and warns %q", c.chosen, len(applied), selected.Warnings)
		}
	}
}

func TestRepeatedErasureCountsOnce(t *testing.T) {
	const salt, base = Salt("salt"), 1
	var ledger Ledger
	for _, id := range []string{"a", "a", "b"} {
		erasure, tombstone := salt.NewErasure(base, []byte(id)), salt.NewTombstone(base, uint64(id[0]), 1)
		ledger = append(append(ledger, erasure[:]...), tombstone[:]...)
	}
	if got := countEntries(ledger).String(); got != "2 erased contacts" {
		t.Error(got)
	}
}
