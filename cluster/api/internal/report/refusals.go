package report

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/campaign"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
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

// addRefusals counts as unsubscribed those too whose address has refused in time after a mail, without any event.
func (r *reporter) addRefusals(ctx context.Context, m mailing, row *Row) error {
	others := campaign.AllOf(row.Conditions[schema.RoleSent], "NOT "+campaign.AnyOf(r.reactions(m, schema.RoleUnsubscribed)...))
	channels := r.channelsOf(m)
	refused := &plan.Or{Terms: []plan.Expr{plan.IntConst(schema.KindBool, 0)}} // it needs two terms
	for i := range channels {
		if _, err := r.Query("COUNT REACHABLE BY " + campaign.Name(channels[i].Name)); err != nil {
			r.warn("unsubscribed lacks the refusals on the channel " + phrase.Name(channels[i].Name) + ", which need the role personal")
			continue
		}
		term, err := r.refusedAfter(m, &channels[i])
		if err != nil {
			return err
		}
		refused.Terms = append(refused.Terms, term)
	}
	if len(refused.Terms) == 1 {
		return nil
	}
	q, err := r.Query("COUNT " + others)
	if err != nil {
		return err
	}
	q.Where = &plan.And{Terms: []plan.Expr{q.Where, refused}}
	n, err := r.Node.Count(ctx, q, r.Schema)
	row.Contacts[schema.RoleUnsubscribed] += int64(n)
	return err
}

// refusedAfter returns the condition that a contact has refused a channel between its first mail and the end of the time after its last.
// The language has no words for that.
func (r *reporter) refusedAfter(m mailing, ch *schema.Segment) (plan.Expr, error) {
	first := firstTime(m.mails)
	last := first
	if m.kind != kindCampaign {
		for _, time := range each(m.mails, "last(", ").time") {
			last = fmt.Sprintf("greatest(%s, coalesce(%s, %s))", last, time, first)
		}
	}
	bounds, err := r.Query(fmt.Sprintf("SELECT %s AS earliest, %s + %s AS latest FROM contacts", first, last, calendar.FormatDuration(r.within)))
	if err != nil {
		return nil, err
	}
	// No node may stand in two places of a plan.
	var terms []plan.Expr
	for i, op := range []plan.CmpOp{plan.Ge, plan.Le} {
		since, err := bind.UnsubscribedAt(ch, r.Schema, r.WithoutParameters())
		if err != nil {
			return nil, campaign.Unplaced(err)
		}
		terms = append(terms, &plan.Cmp{Op: op, X: since, Y: bounds.Items[i].X})
	}
	return &plan.And{Terms: terms}, nil
}
