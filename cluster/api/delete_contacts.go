package api

import (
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

// deleteContacts runs DELETE FROM contacts. It is not atomic: each batch is durable by itself.
func (x *execution) deleteContacts(ctx context.Context, stmt *ast.DeleteContacts) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	q, err := x.boundContactDeletion(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return err
	}
	if stmt.Now {
		return x.eraseContacts(ctx, stmt, q, sch)
	}
	done, err := x.node.DeleteContacts(ctx, q, sch, func(rec arrow.Record) (*change.Delete, error) {
		x.status.rowsChanged.Add(rec.NumRows())
		part := &change.Delete{Tombstone: x.node.TombstoneOf(sch, false)}
		if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
			return nil, err
		}
		// Aliases and parked messages go before their contacts, as in deleteAndErase.
		_, err := x.sources.Forget(ctx, sch, identity.ListOf(&part.IDs), part.Tombstone)
		return part, err
	})
	// The batches before a failure stay deleted, so they are counted before the error is looked at.
	x.countWrite(done, 0)
	if err != nil {
		return partialError(err, done.Deleted, "contact", "deleted")
	}
	text := phrase.Counted(done.Deleted, "contact") + " deleted"
	if done.Missing > 0 {
		text += fmt.Sprintf("; %d gone meanwhile", done.Missing)
	}
	return x.to.Message(text)
}
