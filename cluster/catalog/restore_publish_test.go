package catalog

import (
	"bytes"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

func TestPublishingRefusesWhatTheRestoreHasMissed(t *testing.T) {
	c := &Fork{Catalog: New()}
	do := func(in Command) Result {
		t.Helper()
		res, err := c.Do(&in)
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	do(Command{Op: OpRaiseCluster, Cluster: FloorVersion})
	old := do(Command{Op: OpCreateBase, Name: "shop", Options: &schema.BaseOptions{Spread: 1}}).Schema
	options := schema.BaseOptions{Spread: 1, Lineage: schema.Lineage{Origin: old.Base, Ledger: old.Base}}
	begun := do(Command{Op: OpBeginRestore, Options: &options, Restore: &RestoreChange{}}).Restoring
	var staged bytes.Buffer
	image, _ := c.Rebased(old, begun).Snapshot()
	_, _ = image.WriteTo(&staged)
	do(Command{Op: OpStageRestore, Base: begun.Base, Restore: &RestoreChange{Piece: staged.Bytes()}})
	do(Command{Op: OpInstallRestore, Base: begun.Base, Restore: &RestoreChange{}})
	do(Command{Op: OpAddToBackups, Backups: Backups{Ledger: []byte{1}}})
	for missed, change := range map[string]RestoreChange{
		"an erasure":          {Replaces: old.Base},
		"a thaw":              {Replaces: old.Base, LedgerBytes: 1, FrozenAt: old.Version + 1},
		"a base of that name": {LedgerBytes: 1},
	} {
		if _, err := c.Do(&Command{Op: OpPublishRestore, Base: begun.Base, NewName: "shop", Restore: &change}); err == nil {
			t.Fatalf("it was published in spite of %s", missed)
		}
	}
	do(Command{Op: OpPublishRestore, Base: begun.Base, NewName: "shop", Restore: &RestoreChange{Replaces: old.Base, LedgerBytes: 1, FrozenAt: old.Version}})
	if now, _ := c.Base("shop"); now.Base != begun.Base {
		t.Errorf("shop is base %d, want %d", now.Base, begun.Base)
	}
}
