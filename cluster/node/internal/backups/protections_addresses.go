package backups

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
)

// AddressChanges is what the restored addresses mean for one channel.
type AddressChanges struct {
	Refusals catalog.Protection
	// EndedStays counts how often a contact has left an address to which it had brought refusals.
	EndedStays int
}

// followAddresses needs the later channels and refusals in the base. The ledger does not get its changes, since each restore finds its own.
func (pr *protector) followAddresses(ctx context.Context, inBackup refusalTables) error {
	sch := pr.cat.BaseByID(pr.base)
	if !hasChannels(sch) {
		return nil
	}
	all, err := pr.host.FollowAddresses(ctx, sch, inBackup.named)
	if err != nil { // all refusals stand, so this must not keep a server from starting
		pr.note("the restored addresses could not be read, so refusals stay at the addresses that contacts got after the backup: %v", err)
	}
	pr.addresses = all
	for _, changes := range all {
		if err := pr.keepRefusals(ctx, sch, changes.Refusals); err != nil {
			return err
		}
		if changes.EndedStays > 0 {
			pr.note("changes of address are undone for contacts who refuse the channel %s (%d); they no longer block others at the later addresses",
				phrase.Name(changes.Refusals.Name), changes.EndedStays)
		}
	}
	return ctx.Err()
}
