package node

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// RowObserver is a WriteObserver that is also told of the rows that a shard has not stored as they were sent.
type RowObserver interface {
	// BeforeFilling gets rows under the id of a merged contact, which are about to fill the gaps of its target. It may take cells out.
	BeforeFilling(ctx context.Context, sch *schema.Schema, rows *change.Upsert) error
	// AfterRejection gets events that were rejected for their ids.
	AfterRejection(ctx context.Context, sch *schema.Schema, rows *change.Track) error
}

// rowObserver returns nil if the node has none.
func (n *Node) rowObserver() RowObserver {
	o := n.observer.Load()
	if o == nil {
		return nil
	}
	rows, _ := (*o).(RowObserver)
	return rows
}

// BeforeFilling calls that of the node's RowObserver.
func BeforeFilling(ctx context.Context, n *Node, sch *schema.Schema, rows *change.Upsert) error {
	if o := n.rowObserver(); o != nil {
		return o.BeforeFilling(ctx, sch, rows)
	}
	return nil
}

// observeIDConflicts tells the node's RowObserver of the conflicts among the rejections of a write.
func (n *Node) observeIDConflicts(ctx context.Context, sch *schema.Schema, ch *change.Change, rejected []change.Rejection) error {
	o := n.rowObserver()
	if o == nil || len(rejected) == 0 || len(sch.Channels) == 0 {
		return nil
	}
	for _, part := range ch.Parts {
		events, isEvents := part.(*change.Track)
		if !isEvents || events.IDCheck == nil || events.IDCheck.ReportsOnly {
			continue
		}
		reasons, _ := events.IDConflicts(rejected)
		var rows []uint32
		for _, row := range slices.Sorted(maps.Keys(reasons)) {
			rows = append(rows, uint32(row))
		}
		if rows == nil {
			continue
		}
		if err := o.AfterRejection(ctx, sch, change.Pick(events, rows).(*change.Track)); err != nil {
			return unrecordedConsent(ctx, err)
		}
	}
	return nil
}
