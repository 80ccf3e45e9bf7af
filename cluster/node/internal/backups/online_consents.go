package backups

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
)

// The ledger has a false consent only if a channel saw it true before. So while the base is still here, a restore reads the others there.
// Without it, the channels that may have such others are closed (protections_gaps.go).

// ConsentChanges is what has happened to the consents that are true in a backup.
type ConsentChanges struct {
	// Missing has the withdrawals and links that the restored base lacks.
	Missing catalog.Protection
	// Unsubscribed has, by channel, the contacts whose no was in events, objects or lists. Missing has those that the record lacked.
	Unsubscribed map[string][]string
}

// keepLaterNoes needs the later channels and refusals in the restored base, and the erased contacts gone.
func (o *onlineRestore) keepLaterNoes(ctx context.Context) error {
	if err := o.compareConsents(ctx); err != nil {
		// A damaged base is a reason to restore it.
		o.protector.note("the present consents could not be read, so only those in the ledger are kept: %v", err)
	}
	if !o.hasCompared || o.hasStandIn { // the original knows nothing of the consents in a copy
		if err := o.protector.closeGaps(ctx, o.isComplete()); err != nil {
			return err
		}
	}
	if err := o.protector.keepRefusals(ctx, nil, o.consents.Missing); err != nil {
		return err
	}
	if err := o.dropAbsentPersons(ctx); err != nil {
		return err
	}
	// No query must see the base before its caches have the later refusals.
	return o.protector.followRestore(ctx, Restoration{IsCopy: o.job.asksForCopy()})
}

func (o *onlineRestore) compareConsents(ctx context.Context) (err error) {
	restored := o.cat.BaseByID(o.target.Base)
	if o.original == nil || !hasChannels(restored) || o.isComplete() {
		return nil
	}
	o.consents, err = o.host.CompareConsents(ctx, o.original, restored)
	o.hasCompared = err == nil
	return err
}

// finishNoes runs while the senders are still paused. Publishing a rollback has brought the last refusals, and only a published base
// writes to the ledger.
func (o *onlineRestore) finishNoes(ctx context.Context) {
	missing := o.consents.Missing
	missing.IsNew = true
	var err error
	if o.replaces != 0 {
		err = o.protector.keepRefusals(ctx, nil, missing)
	}
	if err == nil {
		err = o.protector.followRestore(ctx, Restoration{InBackup: o.source.cat.Tables(o.source.base).Facts(), Yeses: o.protector.yeses})
	}
	if err != nil {
		o.protector.note("some refusals may be missing, here or in the ledger; repeat the restore, and then make a backup: %v", err)
	}
}

func (o *onlineRestore) describeConsents(done *RestoredBase) {
	for _, channel := range slices.Sorted(maps.Keys(o.consents.Unsubscribed)) {
		done.warn("those whose consent was ended by an event, an object, a list or a new duplicate after the backup stay refused on %s (%s); "+
			"a true consent does not lift that, so SUBSCRIBE those who come back", phrase.Name(channel), describeContacts(o.consents.Unsubscribed[channel]))
	}
}

func describeContacts(ids []string) string {
	const mostNamed = 1000
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	return fmt.Sprintf("%d, beginning with %q", len(ids), ids[:min(len(ids), mostNamed)])
}
