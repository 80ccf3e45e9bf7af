package api

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"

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

// deleteContacts carries out DELETE FROM contacts, in batches that are durable one by one.
func (x *execution) deleteContacts(ctx context.Context, stmt *ast.DeleteContacts) error {
	sch, err := x.schema()
	if err != nil {
		return err
	}
	q, err := x.boundContactDeletion(stmt, sch, x.options(sch))
	if err != nil {
		return err
	}
	done, err := x.node.DeleteContacts(ctx, q, sch, func(rec arrow.Record) (*change.Delete, error) {
		x.query.done.Add(rec.NumRows())
		part := &change.Delete{Tombstone: x.node.TombstoneOf(sch, false)}
		if err := appendIDs(&part.IDs, rec); err != nil {
			return nil, err
		}
		ids := make([]string, part.IDs.Len())
		for i := range ids {
			ids[i] = string(part.IDs.At(i))
		}
		_, err := x.sources.Forget(ctx, sch, ids, part.Tombstone)
		return part, err
	})
	x.add(done, 0)
	if err != nil {
		return partly(err, done.Deleted, "contact", "deleted")
	}
	text := phrase.Counted(done.Deleted, "contact") + " deleted"
	if done.Missing > 0 {
		text += fmt.Sprintf("; %d gone meanwhile", done.Missing)
	}
	return x.to.Message(text)
}
