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

// findBase sets r.base, and leaves in the ledger only what came after the backup.
func (r *restoration) findBase(ctx context.Context, base string) error {
	if err := r.openCatalog(ctx); err != nil {
		return err
	}
	var names []string
	for _, s := range r.cat.Bases() {
		if !catalog.IsHidden(s.Name) {
			names = append(names, s.Name)
		}
	}
	if !slices.Contains(names, base) {
		return fmt.Errorf("the backup %s has no base %q, but %q; a base that was dropped is in the backups from before, which muster admin backup list shows", r.from.ID, base, names[:min(len(names), 50)])
	}
	r.base, _ = r.cat.Base(base)
	r.extra[ledgerName] = backup.Ledger(r.extra[ledgerName]).Without(r.cat.Backups().Ledger)
	r.files = slices.DeleteFunc(r.files, func(f backup.StoredFile) bool { return f.Feed != "" && schema.BaseID(f.Base) != r.base.Base })
	return r.refuseErased(r.extra[ledgerName])
}

// refuseErased fails if a ledger has the erasure of all of r.base.
func (r *restoration) refuseErased(ledger backup.Ledger) error {
	if ledger.ErasesBase(uint32(r.base.LedgerID()), r.cat.CreatedAt(r.base.Base)) {
		return fmt.Errorf("the base %q was erased with DROP BASE … NOW after the backup %s, so it is not restored", r.base.Name, r.from.ID)
	}
	return nil
}

// keepOnly leaves all bases but one out.
func (r *restoration) keepOnly(ctx context.Context, base string) error {
	if err := r.findBase(ctx, base); err != nil {
		return err
	}
	// KeepOnly makes the catalog that of a new database, without the ledger and the salt. So the later erasures are stored with the old salt.
	r.extra[ledgerSaltName] = []byte(r.from.Salt)
	r.format = datadir.NewestFormat() // older programs know no ledgerSaltName, and would bring erased contacts back
	_, err := r.cat.KeepOnly(base)
	return err
}
