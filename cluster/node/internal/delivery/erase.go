package delivery

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

// The part of an erasure that concerns triggers. Parked transitions in the catalog and waiting ones in the guard ledgers have the ids
// of contacts, and so may a sender's memory.

// drainTimeout is how long an erasure waits for triggers to send that the contact has left.
const drainTimeout = 2 * time.Second

// DrainTriggers waits a short while for the triggers of a base to send what is in the feeds.
func (d *Manager) DrainTriggers(ctx context.Context, sch *schema.Schema) {
	if !d.isServing() {
		return
	}
	d.draining.Add(1)
	defer d.draining.Add(-1)
	d.cfg.Sleepers.Wake(sch.Base)
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	d.senders.Drain(ctx, sch.Base)
}

// EraseFromTriggers takes ids out of the catalog. The feeds must be rid of them before, and the caller purges the log afterwards.
func (d *Manager) EraseFromTriggers(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	if !d.cat.HadTriggers(sch.Base) {
		return nil
	}
	return d.reviseTriggers(ctx, sch, ids)
}

// erasuresAtOnce keeps the commands that erase contacts from the catalog small, also with the longest ids.
const erasuresAtOnce = 128

// reviseTriggers takes ids out of the catalog, and ends the senders that may have read them.
func (d *Manager) reviseTriggers(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	var contacts []string
	for _, id := range ids {
		contacts = append(contacts, string(id))
	}
	erased := func(tr catalog.Transition) bool { return slices.Contains(contacts, tr.Contact) }
	for _, t := range d.cat.Triggers(sch.Base) {
		if slices.ContainsFunc(t.Parked, erased) || slices.ContainsFunc(t.Outbox, erased) {
			d.cfg.Logger.Warn("a trigger skips saved transitions of erased contacts", "base", sch.Name, "trigger", t.Name)
		}
	}
	// The command also raises the triggers' revisions, so the catalog refuses what older senders try to save.
	for some := range slices.Chunk(contacts, erasuresAtOnce) {
		if err := d.ChangeTrigger(ctx, d.host.NewestSchema(sch), catalog.OpEraseTransitions, &catalog.TriggerChange{Contacts: some}); err != nil {
			return err
		}
	}
	if d.isServing() {
		d.senders.AwaitErasure(ctx, sch.Base, contacts) // a save that the catalog refuses is in its log all the same
	}
	return nil
}

// EraseFromGuards takes ids out of the ledgers of some groups. The caller has erased them from the feeds, and purges the logs afterwards.
func (d *Manager) EraseFromGuards(ctx context.Context, sch *schema.Schema, ids [][]byte, groups []groupID) error {
	if !d.mayHaveLedgers(sch.Base) {
		return nil
	}
	// Senders that have read the ids are ended first, or they would write them into the ledgers again.
	if d.hasGuards(sch.Base) {
		if err := d.reviseTriggers(ctx, sch, ids); err != nil {
			return err
		}
	}
	return rpc.ForGroups(groups, func(_ int, id groupID) error {
		_, err := guardStepCall.Call(ctx, d.router, id, ledgerRequest{Base: sch.Base, Command: guard.Erase(ids)})
		return err
	})
}
