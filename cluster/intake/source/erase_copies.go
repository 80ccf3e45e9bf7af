package source

import (
	"cmp"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// errFrozenCopy does not name the copy, which the caller may have no right to know.
var errFrozenCopy = diag.New(diag.Unavailable, diag.Span{}, "the contacts are deleted but not yet erased, because a restored copy of this base has them and is frozen").
	WithHint("have an administrator thaw or drop the copy, and then run the statement again").Because(diag.Frozen)

// Erase is identity.Registry.Erase that also reaches the restored copies of the base.
//
// The copies come first, because the base forgets a person's former ids as it erases them. They come once more at the end: a copy that is
// published in between has repeated only the erasures that were in the ledger by then.
func (w *Writer) Erase(ctx context.Context, sch *schema.Schema, f identity.Forgotten, existed bool) error {
	deleted, err := w.deleteInCopies(ctx, sch, &f)
	if err != nil {
		return err
	}
	unerased := identity.Of(w.node, sch).Erase(ctx, f, existed)
	late, err := w.deleteInCopies(ctx, sch, &f)
	unerased = cmp.Or(unerased, err)
	for _, d := range slices.Concat(deleted, late) {
		unerased = cmp.Or(unerased, w.Erase(ctx, d.base, d.forgotten, true))
	}
	// An earlier attempt may have deleted contacts there, whose marks are gone.
	for _, c := range w.node.Catalog().CopiesOf(sch) {
		if unerased == nil && catalog.IsActive(c.Base) && len(w.node.Catalog().Erasing(c.Base.Base)) > 0 {
			unerased = w.FinishErasures(ctx, c.Base)
		}
	}
	return unerased
}

// deletedInCopy are contacts that are in their base's journal of erasures, so their erasure is finished even after a crash.
type deletedInCopy struct {
	base      *schema.Schema
	forgotten identity.Forgotten
}

// deleteInCopies deletes the forgotten people in each copy that got them from its backup.
func (w *Writer) deleteInCopies(ctx context.Context, sch *schema.Schema, f *identity.Forgotten) (all []deletedInCopy, _ error) {
	if err := w.node.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	for _, c := range w.node.Catalog().CopiesOf(sch) {
		for page := range slices.Chunk(f.IDsInBackup(c.Original.Taken, w.node.Clock(sch)), write.MaxDeletedIDs) {
			ids, err := w.node.FromOriginal(ctx, c, page)
			if err == nil && len(ids) > 0 {
				var forgotten identity.Forgotten
				forgotten, err = w.deleteForErasure(ctx, c.Base, ids)
				if err == nil {
					all = append(all, deletedInCopy{c.Base, forgotten})
				}
			}
			if err != nil && w.node.Catalog().BaseByID(c.Base.Base) != nil { // a copy that was dropped meanwhile is purged as a whole
				return all, err
			}
		}
	}
	return all, nil
}

func (w *Writer) deleteForErasure(ctx context.Context, sch *schema.Schema, ids []string) (identity.Forgotten, error) {
	if sch.Options.Frozen {
		return identity.Forgotten{}, errFrozenCopy
	}
	if err := w.node.BeginErasure(ctx, sch, ids); err != nil {
		return identity.Forgotten{}, err
	}
	part := &change.Delete{Tombstone: w.node.TombstoneOf(sch, true)}
	for _, id := range ids {
		part.IDs.AppendString(id)
	}
	forgotten, err := w.Forget(ctx, sch, ids, part.Tombstone)
	if err == nil {
		_, err = w.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, node.Batch{})
	}
	return forgotten, err
}
