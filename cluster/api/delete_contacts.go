package api

import (
	"cmp"
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/identity"
	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// boundContactDeletion is boundUpdate for DELETE FROM contacts.
func (x *execution) boundContactDeletion(stmt *ast.DeleteContacts, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	q, err := write.DeleteContacts(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	return q, x.policy(sch).Permit(q)
}

// deleteContacts runs DELETE FROM contacts. Each batch is durable by itself.
func (x *execution) deleteContacts(ctx context.Context, stmt *ast.DeleteContacts) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	opt := x.bindOptions(sch)
	q, err := x.boundContactDeletion(stmt, sch, opt)
	if err != nil {
		return err
	}
	precondition, err := checkScan(x, sch, q, conditionOf(stmt), nil, opt)
	if err != nil {
		return err
	}
	if stmt.Now {
		return x.eraseContacts(ctx, stmt, q, sch, precondition)
	}
	done, err := x.node.DeleteContacts(ctx, q, sch, func(rec arrow.Record) (*change.Delete, error) {
		x.status.rowsChanged.Add(rec.NumRows())
		part := &change.Delete{Tombstone: x.node.TombstoneOf(sch, false)}
		if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
			return nil, err
		}
		part.Precondition = precondition.of(part, rec)
		if x.node.Catalog().Annex(sch.Base) != nil { // a contact that stays must keep its aliases
			fresh, err := withoutStale(ctx, x, sch, part)
			if err != nil || fresh == nil {
				return nil, err
			}
			part = fresh
		}
		// Aliases and parked messages go before their contacts, as in deleteAndErase.
		_, err := x.sources.Forget(ctx, sch, identity.ListOf(&part.IDs), part.Tombstone)
		return part, err
	})
	// The batches before a failure stay deleted, so they are counted before the error is looked at.
	x.countWrite(done, 0)
	x.change.addStale(done.Stale)
	if err := cmp.Or(err, checkOutcome(done, precondition != nil)); err != nil {
		return partialError(err, x.written.Deleted, "contact", "deleted", repeatableAdvice)
	}
	x.change.message = phrase.Counted(x.written.Deleted, "contact") + " deleted"
	if x.written.Missing > 0 {
		x.change.message += fmt.Sprintf("; %d gone meanwhile", x.written.Missing)
	}
	return nil
}
