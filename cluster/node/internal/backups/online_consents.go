package backups

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
)

// The ledger has a false consent only if a channel saw it true before. So while the base is still here, a restore reads the others there.

// ConsentChanges is what has happened to the consents that are true in a backup.
type ConsentChanges struct {
	// Missing has the withdrawals and mergers that the restored base lacks.
	Missing []catalog.Protection
	// Renewed has, by channel, the reachable contacts whose withdrawal a later write of the consent has lifted.
	Renewed map[string][]string
	// Unsubscribed has, by channel, the contacts whose no was not in attributes. Missing has it as an unsubscribe.
	Unsubscribed map[string][]string
}

// keepLaterNoes needs the later channels and refusals in the restored base, and the erased contacts gone.
func (o *onlineRestore) keepLaterNoes(ctx context.Context) error {
	if err := o.compareConsents(ctx); err != nil {
		// A damaged base is a reason to restore it.
		o.protector.note("the present consents could not be read, so some that are false may be true again: %v", err)
	}
	for _, p := range o.consents.Missing {
		if err := o.protector.keepRefusals(ctx, nil, p); err != nil {
			return err
		}
	}
	if err := o.keepRefusalsOfMerged(ctx); err != nil {
		return err
	}
	if !o.isComplete() {
		if err := o.protector.followAddresses(ctx, o.refusalsInBackup()); err != nil {
			return err
		}
	}
	return o.dropAbsentPersons(ctx)
}

func (o *onlineRestore) refusalsInBackup() refusalTables {
	return refusalsOf(o.source.cat, o.source.base.Base)
}

func (o *onlineRestore) compareConsents(ctx context.Context) (err error) {
	restored := o.cat.BaseByID(o.target.Base)
	if o.original == nil || !hasChannels(restored) || o.isComplete() {
		return nil
	}
	o.consents, err = o.host.CompareConsents(ctx, o.original, restored, o.refusalsInBackup().named)
	o.hasAllNoes = err == nil && len(o.protector.closed) == 0
	return err
}

func (o *onlineRestore) keepRefusalsOfMerged(ctx context.Context) error {
	return o.protector.keepRefusalsOfMerged(ctx, o.refusalsInBackup(), refusalsOf(o.cat, o.target.Base))
}

// finishNoes runs while the senders are still paused. Publishing a rollback has brought the last refusals, and only a published base
// writes to the ledger.
func (o *onlineRestore) finishNoes(ctx context.Context) {
	var err error
	if o.replaces != 0 {
		err = o.keepRefusalsOfMerged(ctx)
		for _, changes := range o.protector.addresses { // the replaced base still had what these remove
			err = cmp.Or(err, o.protector.keepRefusals(ctx, nil, changes.Refusals))
		}
		for _, p := range o.consents.Missing {
			p.IsNew = true
			err = cmp.Or(err, o.protector.keepRefusals(ctx, nil, p))
		}
	}
	if err == nil {
		err = o.protector.recordRestoredMergers(ctx, o.refusalsInBackup(), o.publishedAt)
	}
	if err != nil {
		o.protector.note("some refusals may be missing, here or in the ledger; repeat the restore, and then make a backup: %v", err)
	}
}

// describeConsents leaves the decision to the operator: a mistaken write looks like a person's own choice.
func (o *onlineRestore) describeConsents(done *RestoredBase) {
	for _, channel := range slices.Sorted(maps.Keys(o.consents.Renewed)) {
		done.warn("the channel %s still reaches those whose withdrawn consent was written as true after the backup (%s); "+
			"if that write was a mistake, unsubscribe them before you resume", phrase.Name(channel), describeContacts(o.consents.Renewed[channel]))
	}
	for _, channel := range slices.Sorted(maps.Keys(o.consents.Unsubscribed)) {
		done.warn("those whose consent was ended by an event, an object or a list after the backup are now unsubscribed from %s (%s); "+
			"a true consent does not lift that, so SUBSCRIBE those who come back", phrase.Name(channel), describeContacts(o.consents.Unsubscribed[channel]))
	}
}

func describeContacts(ids []string) string {
	const mostNamed = 100
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	return fmt.Sprintf("%d, beginning with %q", len(ids), ids[:min(len(ids), mostNamed)])
}
