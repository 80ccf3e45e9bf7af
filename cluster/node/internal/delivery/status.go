package delivery

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

// The catalog's leader has the senders, so it alone knows how they fare. Both calls answer by the ids of triggers.
const (
	triggerStatusCall    rpc.CatalogCall[schema.BaseID, map[uint64]trigger.Status] = "trigger-status"
	allTriggerStatusCall rpc.CatalogCall[none, map[uint64]trigger.Status]          = "all-trigger-status"
)

func (d *Manager) serveStatus() {
	triggerStatusCall.Handle(d.router, func(_ context.Context, base schema.BaseID) (map[uint64]trigger.Status, error) {
		return d.localStatuses(d.cat.Triggers(base)), nil
	})
	allTriggerStatusCall.Handle(d.router, func(context.Context, none) (map[uint64]trigger.Status, error) {
		return d.localStatuses(d.cat.AllTriggers()), nil
	})
}

// LocalStatus says how this node's sender of a trigger fares. It is zero on a node that does not deliver.
func (d *Manager) LocalStatus(t *catalog.Trigger) trigger.Status { return d.senders.Status(t) }

func (d *Manager) localStatuses(triggers []*catalog.Trigger) map[uint64]trigger.Status {
	all := map[uint64]trigger.Status{}
	for _, t := range triggers {
		all[t.ID] = d.LocalStatus(t)
	}
	return all
}

// StatusOfBase says how the delivery of a base's triggers goes, by their ids.
func (d *Manager) StatusOfBase(ctx context.Context, base schema.BaseID) (map[uint64]trigger.Status, error) {
	return triggerStatusCall.Call(ctx, d.router, base)
}

// StatusOfAll is StatusOfBase for all bases. It waits for no election.
func (d *Manager) StatusOfAll(ctx context.Context) (map[uint64]trigger.Status, error) {
	return allTriggerStatusCall.CallOnce(ctx, d.router, none{})
}

// Failing returns the triggers that this node fails to deliver. Calls must not overlap.
func (d *Manager) Failing() []*catalog.Trigger { return d.senders.Failing() }

// Holds returns the bases whose senders on this node are on hold, each with the reason.
func (d *Manager) Holds() map[schema.BaseID]string { return d.senders.Holds() }
