package report

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// channelsOf returns the declared channels that a mailing has used, or all where that is not known.
func (r *reporter) channelsOf(m mailing) []schema.Segment {
	var used []string
	if m.stored != nil {
		used = m.stored.Channels
	} else if t := r.Node.Catalog().Trigger(r.Schema.Base, m.name); t != nil && t.OnDeclaredChannel() {
		used = []string{t.Rules().Channel}
	}
	return slices.DeleteFunc(slices.Clone(r.Schema.Channels), func(ch schema.Segment) bool { return used != nil && !slices.Contains(used, ch.Name) })
}

// refusals returns a query for each channel, of the contacts whose refusal belongs to a mailing.
func (r *reporter) refusals(m mailing) (lists []*plan.Query, _ error) {
	channels := r.channelsOf(m)
	for i := range channels {
		if _, err := r.Query("COUNT REACHABLE BY " + campaign.Name(channels[i].Name)); err != nil {
			r.warn("unsubscribed lacks the refusals on the channel " + phrase.Name(channels[i].Name) + ", which need the role personal")
			continue
		}
		q, err := r.Query("SELECT id FROM contacts WHERE " + campaign.AllOf(did(m.messages(), ""), m.among))
		if err != nil {
			return nil, err
		}
		refused, err := r.refusedAfter(m, &channels[i])
		if err != nil {
			return nil, err
		}
		if q.Where != nil {
			refused = &plan.And{Terms: []plan.Expr{q.Where, refused}}
		}
		q.Where = refused
		lists = append(lists, q)
	}
	return lists, nil
}

// refusedAfter returns the condition that a refusal follows a mailing. One that came with an event counts by that event alone, which may
// name another mail. The language has no words for the time of a refusal, so created_at holds its place in the text.
func (r *reporter) refusedAfter(m mailing, ch *schema.Segment) (plan.Expr, error) {
	hasEvent := did(r.roles.With(schema.RoleUnsubscribed), " WITHIN 2s BEFORE (created_at + 1s)")
	q, err := r.Query("COUNT created_at > " + never + " AND " + r.follows(m, "(created_at + 1ms)", nil, "") + " AND NOT " + hasEvent)
	if err != nil {
		return nil, err
	}
	plan.Rewrite(&q.Where, func(x plan.Expr) plan.Expr {
		if attr, ok := x.(*plan.Attr); !ok || attr.ID != schema.AttrCreatedAt {
			return x
		}
		at, failed := bind.UnsubscribedAt(ch, r.Schema, r.WithoutParameters())
		err = cmp.Or(err, failed)
		return cmp.Or(at, x)
	})
	return q.Where, campaign.Unplaced(err)
}
