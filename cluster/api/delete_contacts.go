package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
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
	var withAliases aliasDeletions
	done, err := x.node.DeleteContacts(ctx, q, sch, func(rec arrow.Record) (*change.Delete, error) {
		x.status.rowsChanged.Add(rec.NumRows())
		part := &change.Delete{Tombstone: x.node.TombstoneOf(sch, false)}
		if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
			return nil, err
		}
		part.Precondition = precondition.of(part, rec)
		if part.Precondition != nil && x.node.Catalog().Annex(sch.Base) != nil {
			return nil, withAliases.deleteIfUnchanged(ctx, x, sch, part)
		}
		// Aliases and parked messages go before their contacts, as in deleteAndErase.
		_, err := x.sources.Forget(ctx, sch, identity.ListOf(&part.IDs), part.Tombstone)
		return part, err
	})
	done.Add(&withAliases.done.Result)
	done.Repeated += withAliases.done.Repeated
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

// aliasDeletions adds up the batches of one statement, which several groups write at once.
type aliasDeletions struct {
	mu   sync.Mutex
	done node.Written
}

// deleteIfUnchanged deletes contacts under a precondition, and only then takes their aliases away. No earlier check can tell which the
// shard will spare, and those must keep theirs. If the server stops in between, the aliases stay, and an erasure still finds them.
func (d *aliasDeletions) deleteIfUnchanged(ctx context.Context, x *execution, sch *schema.Schema, part *change.Delete) error {
	ids := identity.ListOf(&part.IDs)
	addresses, err := x.sources.AddressesToForget(ctx, sch, ids, part.Tombstone)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // a repetition would not find the deleted contacts
	done, err := x.node.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, node.Batch{})
	d.mu.Lock()
	d.done.Add(&done.Result)
	d.done.Repeated += done.Repeated
	d.mu.Unlock()
	if err := cmp.Or(err, checkOutcome(done, true)); err != nil {
		return err
	}
	isSpared := func(id string) bool { return part.Precondition.Skipped[id] }
	maps.DeleteFunc(addresses.Keys, func(id string, _ []identity.Key) bool { return isSpared(id) })
	addresses.Lacking = slices.DeleteFunc(addresses.Lacking, isSpared)
	ids = slices.DeleteFunc(ids, isSpared)
	if len(ids) == 0 {
		return nil
	}
	_, err = identity.Of(x.node, sch).Forget(ctx, ids, addresses, part.Tombstone)
	return err
}
