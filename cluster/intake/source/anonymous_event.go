package source

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// An anonymous event goes to its visitor before the login, and to the user after it. For a trigger it is one event either way: its key
// is made of the visitor's id, and its repetition fires nothing.

// hasKeyedMails says whether a type, which may be nil, has triggers whose keys are made of its ids.
func hasKeyedMails(ev *schema.EventType) bool {
	return ev != nil && ev.HasID && ev.Feed.Given()
}

// putOrigin tells the shard which visitor has made the event of a row.
func (p *rowPlanner) putOrigin(values *change.Rows, ev *schema.EventType, r *Row) {
	if r.Origin != "" && r.ID != 0 && hasKeyedMails(ev) {
		origin := schema.Value{Kind: schema.KindText, S: r.Origin}
		values.Put(uint32(schema.PropOrigin), origin.Type(), change.OpSet, origin)
	}
}

// dropRepeatsOfUnmerged drops the events that a merge is yet to bring to their user, whose shard would take them for new. An event that
// the source of the merge no longer has is with the user already.
func (p *rowPlanner) dropRepeatsOfUnmerged(ctx context.Context, unmerged []string) error {
	if len(unmerged) == 0 || p.resent || !p.sch.HasEventFeeds() {
		return nil
	}
	// Events go from a visitor to a lead, and never back. So a search in that order misses none that is moving.
	visitors := slices.DeleteFunc(slices.Clone(unmerged), identity.IsLead)
	leads := slices.DeleteFunc(slices.Clone(unmerged), func(id string) bool { return !identity.IsLead(id) })
	holders := slices.Concat(visitors, leads)
	_, systemBase, err := p.schemasOf(p.src)
	if err != nil {
		return err
	}
	targets := make([]string, len(holders))
	err = p.node.Scalars(ctx, systemBase, holders, []schema.AttrID{attrMergeTarget}, func(i int, v []node.Scalar) { targets[i] = v[0].S })
	if err != nil {
		return err
	}
	for _, t := range p.tables {
		ev, isEvent := p.sch.Event(t.target)
		if !isEvent || !hasKeyedMails(ev) {
			continue
		}
		for i, holder := range holders {
			if err := p.dropRepeatsOf(ctx, holder, targets[i], ev, t); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropRepeatsOf drops the rows whose events a contact has that is being merged into a target.
func (p *rowPlanner) dropRepeatsOf(ctx context.Context, holder, target string, ev *schema.EventType, t *table) error {
	mayRepeat := func(r *Row) bool { return r.ID != 0 && (r.Origin == holder || r.Contact == target) }
	var ids []uint64
	for _, r := range t.rows {
		if mayRepeat(r) {
			ids = append(ids, r.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	stored, err := p.node.EventsByID(ctx, p.sch, holder, ev.ID, ids)
	before := len(t.rows)
	t.rows = slices.DeleteFunc(t.rows, func(r *Row) bool {
		return mayRepeat(r) && slices.ContainsFunc(stored.Events, func(e eval.ContactEvent) bool { return e.ID == r.ID })
	})
	p.Meter(p.src).add(Counts{Duplicates: uint64(before - len(t.rows))})
	return err
}
