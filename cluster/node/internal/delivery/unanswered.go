package delivery

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

// The ledgers keep the unanswered mails of a campaign through changes of its time; see guard.CampaignSettings.

const unansweredCall rpc.GroupCall[ledgerRequest, []guard.Key] = "guard-unanswered"

func unansweredHere(ctx context.Context, g fsm.Replica, q ledgerRequest) ([]guard.Key, error) {
	l, err := changeLedger(ctx, g, q)
	return l.RecordedUnanswered(q.Trigger), err
}

// eachUnanswered calls do for each channel of a rescheduled campaign, and for all its shards at once.
func (d *Manager) eachUnanswered(c *catalog.Campaign, do func(group groupID, queue uint64) error) error {
	sch := d.cat.BaseByID(c.Base)
	if sch == nil || c.Plan <= 1 || c.Claims == 0 {
		return nil
	}
	for _, channel := range c.Channels {
		if err := rpc.ForGroups(rpc.GroupsOfBase(sch), func(_ int, id groupID) error { return do(id, c.UnansweredOn(channel)) }); err != nil {
			return err
		}
	}
	return nil
}

// RecordedUnanswered returns the keys of a rescheduled campaign's mails that are recorded, and still to be repeated.
func (d *Manager) RecordedUnanswered(ctx context.Context, c *catalog.Campaign) ([]guard.Key, error) {
	var keys [schema.Groups][]guard.Key
	err := d.eachUnanswered(c, func(group groupID, queue uint64) error {
		some, err := unansweredCall.Call(ctx, d.router, group, ledgerRequest{Base: c.Base, Trigger: queue})
		keys[group] = append(keys[group], some...)
		return err
	})
	return slices.Concat(keys[:]...), err
}

// GiveUpUnanswered records the mails of a campaign's earlier plans that no trigger has taken over.
func (d *Manager) GiveUpUnanswered(ctx context.Context, c *catalog.Campaign) error {
	return d.eachUnanswered(c, func(group groupID, queue uint64) error {
		_, err := guardStepCall.Call(ctx, d.router, group, ledgerRequest{Base: c.Base, Command: guard.Drop([]uint64{queue})})
		return err
	})
}
