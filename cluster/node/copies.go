package node

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/writeback"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The contacts that a restored copy got from its backup are marked (schema.Original). A deletion removes the mark, so nobody who gets the
// id later has it.

// markContacts marks all contacts of a base. The writes are critical, since a copy may begin at its quota.
func (n *Node) markContacts(ctx context.Context, sch *schema.Schema, attr schema.AttrID) error {
	clock := n.Clock(sch)
	q, err := bind.Rows(bind.ContactsTable, nil, sch, bind.Options{Clock: clock})
	if err != nil {
		return err
	}
	return n.Select(ctx, q, sch, func(rec arrow.Record) error {
		part := &change.Upsert{Existing: true}
		if err := writeback.ReadIDs(&part.IDs, rec); err != nil {
			return err
		}
		part.Cols = []change.Column{MemberColumn(attr, part.IDs.Len(), change.OpFill, clock)}
		_, err := n.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, Batch{Critical: true})
		return err
	})
}

type markedRequest struct {
	IDs  []string
	Attr schema.AttrID
}

var markedInspection = inspection[markedRequest, []string]{"marked", func(_ context.Context, in inspected, q markedRequest) (marked []string, _ error) {
	err := in.eachContact(q.IDs, func(i int, view *storage.View, row uint32) {
		if _, isMember := view.Joined(q.Attr, row); isMember {
			marked = append(marked, q.IDs[i])
		}
	})
	return marked, err
}}

// FromOriginal returns those of some ids whose contacts in a copy came from the backup of its original.
func (n *Node) FromOriginal(ctx context.Context, c catalog.Copy, ids []string) ([]string, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	fragments, err := markedInspection.read(ctx, n, groupsOfContacts(ids, c.Base), c.Base, markedRequest{ids, c.Original.Attr})
	return slices.Concat(fragments...), err
}
