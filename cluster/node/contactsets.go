package node

import (
	"context"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/contactsets"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Which segments and other named sets a few contacts are in. The conditions of a base stay compiled (cluster/live/contactsets), and
// are evaluated on the nodes that hold the contacts.

// sweepConditionsEvery is how long the compiled conditions of a base are kept at least after their last use.
const sweepConditionsEvery = 15 * time.Minute

type contactSetsRequest struct {
	IDs      []string
	Versions []uint64 // of the base's tables
	Clock    int64
	Refresh  int64
}

// ContactSets returns the sets of some contacts, in the order of their ids. refresh is contactsets.Request.Refresh. The node that
// has a contact evaluates its conditions, so the contact's events do not travel.
func (n *Node) ContactSets(ctx context.Context, sch *schema.Schema, ids []string, clock, refresh int64) ([]contactsets.Contact, error) {
	groups := groupsOfContacts(ids, sch)
	// The answer says since when a contact is in a live segment, so the transitions that are due must be recorded first.
	if live.Any(sch) {
		n.live.tryCatchUpLive(ctx, sch, groups)
	}
	fragments, err := contactSetsInspection.read(ctx, n, groups, sch, contactSetsRequest{ids, contactsets.Versions(sch, n.Tables(sch)), clock, refresh})
	if err != nil {
		return nil, err
	}
	// Each fragment answers for all ids, and only one of them can have found a contact.
	all := make([]contactsets.Contact, len(ids))
	for _, fragment := range fragments {
		for i, c := range fragment {
			if c.Found {
				all[i] = c
			}
		}
	}
	return all, nil
}

// contactSetsInspection answers for all ids. Those of other fragments are not found.
var contactSetsInspection = inspection[contactSetsRequest, []contactsets.Contact]{contactSetsCall, func(ctx context.Context, in inspected, q contactSetsRequest) ([]contactsets.Contact, error) {
	lookup, err := in.n.live.conditions.Lookup(ctx, contactsets.Request{
		Schema: in.schema, Versions: q.Versions, Clock: q.Clock, Refresh: q.Refresh,
		Find: func(ctx context.Context, q *plan.Query) ([]byte, error) {
			return in.n.findBoundaries(ctx, q, in.schema)
		},
	}, in.n.Tables)
	all := make([]contactsets.Contact, len(q.IDs))
	for i := 0; i < len(all) && err == nil; i++ {
		all[i], err = in.setsOf(ctx, lookup, q.IDs[i])
	}
	return all, err
}}

const contactSetsCall = "contact sets"

func (in inspected) setsOf(ctx context.Context, lookup *contactsets.Lookup, id string) (c contactsets.Contact, err error) {
	home := groupOfContact([]byte(id), in.schema)
	i := slices.IndexFunc(in.groups, func(g *dataGroup) bool { return g.id == home })
	if i < 0 {
		return c, nil
	}
	if shard := in.groups[i].sm.Shard(in.schema.Base); shard != nil {
		c, err = lookup.Contact(ctx, shard, []byte(id))
	}
	// The transitions are read only if the contact is in a live segment.
	sets := lookup.Sets()
	if err != nil || !slices.ContainsFunc(c.In, func(m contactsets.Member) bool { return sets[m.Set].Segment.Live() }) {
		return c, err
	}
	err = in.n.live.eachHistory(ctx, in.groups[i:i+1], in.schema, func(ctx context.Context, _ int, shard history.Shard) error {
		recorded, err := shard.Contact(ctx, in.schema, id, 0)
		noteEntries(c, sets, &recorded)
		return err
	})
	return c, err
}

// noteEntries says since when a contact is in its live segments.
func noteEntries(c contactsets.Contact, sets []contactsets.Set, recorded *history.Contact) {
	for i, m := range c.In {
		if t, ok := recorded.Last[sets[m.Set].Segment.ID]; ok && t.Entered() {
			c.In[i].Since = t.At
		}
	}
}
