package node

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// RestoreBase is Restore of one base, with the tokens and users. Nothing of other bases reaches the folder. What starts on it is a
// new database, whose backups are not taken for those of the whole.
func RestoreBase(ctx context.Context, store *backup.Store, m *backup.Manifest, base, dir string) error {
	ledger, err := ledgerToRestore(ctx, store, m)
	if err != nil {
		return err
	}
	head, cat, err := readCatalog(ctx, store, m)
	if err != nil {
		return fmt.Errorf("the backup %s was not restored: %w", m.ID, err)
	}
	later := ledger.Without(cat.Backups().Ledger)
	var names []string
	for _, s := range cat.Bases() {
		names = append(names, s.Name)
	}
	if !slices.Contains(names, base) {
		return fmt.Errorf("the backup %s has no base %q, but %q; a base that was dropped is in the backups from before, which muster admin backup list shows", m.ID, base, names[:min(len(names), 50)])
	}
	sch, err := cat.KeepOnly(base)
	if err != nil {
		return err
	}
	r := restoration{
		files:  slices.DeleteFunc(slices.Clone(m.Files), func(f backup.StoredFile) bool { return f.Feed != "" && schema.BaseID(f.Base) != sch.Base }),
		extra:  map[string][]byte{ledgerName: later, ledgerSaltName: []byte(m.Salt)},
		format: dataFormat(), // older programs know no ledgerSaltName, and would bring erased contacts back
		image: func(w io.Writer, group string, content io.Reader) error {
			if group == metaGroup.String() {
				return writeCatalog(w, head, cat)
			}
			if err := replica.CopyHead(w, content); err != nil {
				return err
			}
			return fsm.CopyBase(w, content, sch.Base)
		},
	}
	return r.write(ctx, store, m.ID, dir)
}

// readCatalog returns the catalog of a backup, and the part of its image that is the group's own.
func readCatalog(ctx context.Context, store *backup.Store, m *backup.Manifest) ([]byte, *catalog.Catalog, error) {
	i := slices.IndexFunc(m.Files, func(f backup.StoredFile) bool { return f.Group == metaGroup.String() })
	if i < 0 {
		return nil, nil, fmt.Errorf("it lacks the group %s", metaGroup)
	}
	var head bytes.Buffer
	cat := catalog.New()
	err := store.Read(ctx, m.Files[i:i+1], func(_ backup.File, content io.Reader) error {
		if err := replica.CopyHead(&head, content); err != nil {
			return err
		}
		return cat.Restore(content)
	})
	return head.Bytes(), cat, err
}

func writeCatalog(w io.Writer, head []byte, cat *catalog.Catalog) error {
	image, err := cat.Snapshot()
	if err != nil {
		return err
	}
	defer image.Release()
	if _, err := w.Write(head); err != nil {
		return err
	}
	_, err = image.WriteTo(w)
	return err
}
