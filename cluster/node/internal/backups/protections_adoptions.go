package backups

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
)

// Adoptions are the refusals that writes since a backup have passed between contacts and addresses, on one channel.
type Adoptions struct {
	Undone      []string // the contacts that lose the refusal of another address
	Kept        []string // those that keep one, because it may be their own
	Retractions catalog.Protection
}

// undoAdoptions needs the later channels and refusals in the base. The ledger must not get its changes, since a later backup may have
// those writes.
func (pr *protector) undoAdoptions(ctx context.Context, inBackup refusalTables) (err error) {
	sch := pr.cat.BaseByID(pr.base)
	if !hasChannels(sch) {
		return nil
	}
	pr.adoptions, err = pr.host.FindAdoptions(ctx, sch, inBackup.named)
	if err != nil { // all refusals stand, so this must not keep a server from starting
		pr.note("the restored addresses could not be read, so contacts keep the refusals of the addresses that they got after the backup: %v", err)
	}
	for _, found := range pr.adoptions {
		channel := phrase.Name(found.Retractions.Name)
		if found.Undone != nil {
			pr.note("after the backup, some contacts got an address that had already refused the channel %s (%s); "+
				"unless a merge has passed that refusal on, they no longer have it, so UNSUBSCRIBE those who own the address", channel, describeContacts(found.Undone))
		}
		if found.Kept != nil {
			pr.note("some contacts stay unsubscribed from %s only because, after the backup, they took over the refusal of another address (%s); "+
				"SUBSCRIBE those to whom that address never belonged", channel, describeContacts(found.Kept))
		}
	}
	return pr.retractAdoptions(ctx)
}

// retractAdoptions removes those that undoAdoptions has found.
func (pr *protector) retractAdoptions(ctx context.Context) error {
	for _, found := range pr.adoptions {
		if err := pr.keepRefusals(ctx, nil, found.Retractions); err != nil {
			return err
		}
	}
	return nil
}
