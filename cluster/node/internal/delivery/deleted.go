package delivery

import (
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/schema"
)

const deletedCall rpc.GroupCall[deletedRequest, []bool] = "deleted-since"

type deletedRequest struct {
	Base     schema.BaseID
	Contacts []string
	Moments  []feed.Moment
}

// DeletedSince implements trigger.Host.
func (h senderHost) DeletedSince(ctx context.Context, t *catalog.Trigger, part []catalog.Transition) ([]bool, error) {
	contacts := make([]string, len(part))
	moments := make([]feed.Moment, len(part))
	for i := range part {
		contacts[i] = part[i].Contact
		moments[i] = feed.Moment{At: part[i].At, After: part[i].After}
	}
	return h.d.DeletedSince(ctx, t.Base, contacts, moments)
}

// DeletedSince says for each of some ids whether the contact that had it at a moment is gone. It sees all writes that were acknowledged
// before the call. Until all nodes can answer that, it knows of no deletion.
func (d *Manager) DeletedSince(ctx context.Context, base schema.BaseID, contacts []string, moments []feed.Moment) ([]bool, error) {
	sch := d.cat.BaseByID(base)
	if sch == nil {
		return nil, fsm.ErrBaseDropped
	}
	deleted := make([]bool, len(contacts))
	if d.cat.ClusterVersion() < catalog.VersionOfSafeDefaults {
		return deleted, nil
	}
	places := placesByGroup(sch, contacts)
	return deleted, rpc.ForGroups(slices.Collect(maps.Keys(places)), func(_ int, id groupID) error {
		q := deletedRequest{Base: base}
		for _, i := range places[id] {
			q.Contacts = append(q.Contacts, contacts[i])
			q.Moments = append(q.Moments, moments[i])
		}
		found, err := deletedCall.Call(ctx, d.router, id, q)
		for i := range found {
			deleted[places[id][i]] = found[i]
		}
		return err
	})
}

// placesByGroup returns the indexes of the contacts that each group holds, so that its leader is called once for all of them.
func placesByGroup(sch *schema.Schema, contacts []string) map[groupID][]int {
	places := map[groupID][]int{}
	for i, contact := range contacts {
		id := rpc.GroupOfContact([]byte(contact), sch)
		places[id] = append(places[id], i)
	}
	return places
}

func (d *Manager) deletedHere(ctx context.Context, g fsm.Replica, q deletedRequest) ([]bool, error) {
	if d.cfg.Marker.InCluster() { // another leader may have given the values that the caller has read
		if err := g.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
	s := g.State.Live(q.Base)
	if s == nil || s.Feed() == nil {
		return nil, fsm.ErrBaseDropped
	}
	deleted := make([]bool, len(q.Contacts))
	for i, contact := range q.Contacts {
		_, exists, err := rowOf(g, q.Base, contact)
		deleted[i] = !exists
		if exists && err == nil {
			deleted[i], err = s.Feed().DeletedSince(ctx, []byte(contact), q.Moments[i])
		}
		if err != nil {
			return nil, err
		}
	}
	return deleted, nil
}
