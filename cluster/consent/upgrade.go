package consent

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// A base from before data format 16 has the refusals of addresses, and events. The upgrade finds the persons and the choices in these.
// It only adds to the record, so it may be repeated, and several nodes may do it at once. A new base takes the same way.

// Upgrade completes the record, unless that is done or the cluster's version does not allow it yet.
func (r Record) Upgrade(ctx context.Context) error {
	if r.isUpgraded() || !r.hasPersons() {
		return nil
	}
	unlock := node.LockUpgrade(r.node, r.base.Base)
	defer unlock()
	if err := cmp.Or(r.node.SyncCatalog(ctx), r.createTable(ctx, commonTable)); err != nil || r.isUpgraded() {
		return err
	}
	// Nobody has done anything to leave a segment, so no trigger fires.
	ctx = node.WithOperation(ctx, live.Operation{Cause: transition.Definition, Silent: true})
	names := tableNames(r.schema())
	for _, name := range names {
		definition, _ := r.schema().Channel(name)
		if err := r.completeTable(ctx, name, definition, len(names) == 1); err != nil {
			return err
		}
	}
	return r.edit(ctx, commonTable, func(e *edit) error {
		e.add(tables.UpgradedKey, tables.Choice{Kind: tables.Consent})
		return nil
	})
}

func (r Record) isUpgraded() bool { return r.table(commonTable).IsUpgraded() }

// upgradeChannels is Upgrade for a base with channels. Any other can wait for its first choice.
func (r Record) upgradeChannels(ctx context.Context) error {
	if len(r.base.Channels) == 0 {
		return nil
	}
	return r.Upgrade(ctx)
}

// completeTable adds the stored events to a table, and links its choices by a definition, which may be nil. isAlone says that no table
// has got the providers' choices when they came, with their addresses.
func (r Record) completeTable(ctx context.Context, name string, definition *schema.Segment, isAlone bool) (err error) {
	var reports []Report
	types := r.schema().Events
	for i := range types {
		if events := r.choiceEventsOf(&types[i], eventsOfUpgrade); events != nil {
			reports, err = events.appendStored(ctx, reports)
			if err != nil {
				return err
			}
		}
	}
	return r.edit(ctx, name, func(e *edit) error {
		maps.Insert(e.changed, e.stored.AllChoices()) // written again, they get today's form
		e.isUpgrade = true
		reports = slices.DeleteFunc(reports, func(report Report) bool { return !report.isFor(name) })
		if !isAlone {
			reports = slices.DeleteFunc(e.withoutLifted(reports), func(report Report) bool { return report.IsOfAddress() })
		}
		for _, report := range reports {
			// A provider's event was stored for all who had its address.
			if report.IsFromProvider() {
				report.Others = []string{report.Contact}
				report.Contact = ""
			}
			e.addReport(&report, nil)
		}
		if definition == nil {
			return nil
		}
		return r.linkAll(ctx, e, definition, nil)
	})
}

// withoutLifted leaves out the providers' events of each contact whose last is a refusal that a channel has for no address any more. A
// SUBSCRIBE has followed it.
func (e *edit) withoutLifted(reports []Report) []Report {
	refusedAt := map[int64]bool{}
	for _, choices := range e.stored.AllChoices() {
		for _, c := range choices.Standing(scalar.Email) {
			refusedAt[c.Time] = true
		}
	}
	last := map[string]tables.Choice{}
	for _, report := range reports {
		if report.IsFromProvider() && report.Time >= last[report.Contact].Time {
			last[report.Contact] = report.Choice
		}
	}
	return slices.DeleteFunc(reports, func(report Report) bool {
		c := last[report.Contact]
		return report.IsFromProvider() && c.Refuses() && !refusedAt[c.Time] && e.name != commonTable
	})
}

// UpgradeAll upgrades the bases with channels as soon as the cluster's version allows it. It runs until ctx ends, because an older base
// may be thawed or restored at any time, and its mails wait for this.
func UpgradeAll(ctx context.Context, n *node.Node, log *slog.Logger) {
	const firstPause, longestPause = time.Second, time.Minute
	// Listing thousands of bases every second would keep an idle server busy, so this waits for a change of the catalog.
	var isComplete bool
	var checked uint64
	for pause := firstPause; ; {
		var failure error
		revision := n.Catalog().Revision()
		if (!isComplete || revision != checked) && n.Catalog().ClusterVersion() >= catalog.VersionOfChoices {
			failure = upgradeActiveBases(ctx, n)
			isComplete = failure == nil
			checked = revision
		}
		if ctx.Err() != nil {
			return
		}
		if failure != nil {
			log.Warn("the refusals of a base are not upgraded yet, and will be tried again", "error", failure)
			pause = min(2*pause, longestPause)
		} else {
			pause = firstPause
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
}

func upgradeActiveBases(ctx context.Context, n *node.Node) (failure error) {
	for _, sch := range n.Catalog().Bases() {
		if catalog.IsActive(sch) {
			failure = cmp.Or(failure, Of(n, sch).upgradeChannels(ctx))
		}
	}
	return failure
}
