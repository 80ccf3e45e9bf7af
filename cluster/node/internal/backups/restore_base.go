package backups

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node/internal/datadir"
	"github.com/musterdb/muster/storage/schema"
)

// RestoreBase is Restore of one base, with the tokens and users. Nothing of other bases reaches the folder. What starts on it is a
// new database, whose backups are not taken for those of the whole.
func RestoreBase(ctx context.Context, store *backup.Store, m *backup.Manifest, base, dir string) error {
	r, err := newRestoration(ctx, store, m)
	if err != nil {
		return err
	}
	if err := r.keepOnly(ctx, base); err != nil {
		return err
	}
	return r.write(ctx, dir)
}

// keepOnly leaves all bases but one out.
func (r *restoration) keepOnly(ctx context.Context, base string) (err error) {
	if err := r.openCatalog(ctx); err != nil {
		return err
	}
	var names []string
	for _, s := range r.cat.Bases() {
		if !catalog.IsAnnex(s.Name) {
			names = append(names, s.Name)
		}
	}
	if !slices.Contains(names, base) {
		return fmt.Errorf("the backup %s has no base %q, but %q; a base that was dropped is in the backups from before, which muster admin backup list shows", r.from.ID, base, names[:min(len(names), 50)])
	}
	// KeepOnly makes the catalog that of a new database, without the ledger and the salt. So the later erasures are worked out
	// first, and stored with the old salt.
	r.extra[ledgerName] = backup.Ledger(r.extra[ledgerName]).Without(r.cat.Backups().Ledger)
	r.extra[ledgerSaltName] = []byte(r.from.Salt)
	r.format = datadir.NewestFormat() // older programs know no ledgerSaltName, and would bring erased contacts back
	r.base, err = r.cat.KeepOnly(base)
	if err != nil {
		return err
	}
	if backup.Ledger(r.extra[ledgerName]).ErasesBase(uint32(r.base.Base), r.cat.CreatedAt(r.base.Base)) {
		return fmt.Errorf("the base %q was erased with DROP BASE … NOW after the backup %s, so it is not restored", base, r.from.ID)
	}
	r.files = slices.DeleteFunc(r.files, func(f backup.StoredFile) bool { return f.Feed != "" && schema.BaseID(f.Base) != r.base.Base })
	return nil
}
