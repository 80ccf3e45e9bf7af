package report

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// A mail that has bounced for good counts as sent, but earns nothing. The lift still has its contact, as the hold-out has such contacts too.

// Bounced stands for hard bounces among the roles of a Row. No event type can declare it.
const Bounced schema.Role = "bounced"

// findBounces takes the event types in which mail providers report, whatever roles they have.
func (r *reporter) findBounces(ctx context.Context) error {
	seen := map[schema.EventID]bool{}
	for _, e := range r.Roles() {
		if seen[e.Type.ID] || !e.Has("kind", schema.KindText) || !e.Has("permanent", schema.KindBool) {
			continue
		}
		seen[e.Type.ID] = true
		e.Role = Bounced
		e.Filter = "kind = 'bounced' AND permanent"
		r.roles = append(r.roles, e)
		count, err := r.Row(ctx, "COUNT DID "+e.String())
		if err != nil {
			return err
		}
		if count[0].I > 0 {
			r.bounces = append(r.bounces, e)
		}
	}
	return nil
}

// countBounces gives each bounce to one mail, under any attribution.
func (r *reporter) countBounces(ctx context.Context, m mailing, row *Row) error {
	byLastMail := *r
	byLastMail.lastMailOnly = true
	return byLastMail.countReactions(ctx, m, Bounced, row)
}

// hasArrived returns the condition that the last message of a mailing before an instant has not bounced. It is empty without bounces.
func (r *reporter) hasArrived(m mailing, at string) string {
	own := m.messages()
	if r.bounces == nil || own == nil {
		return ""
	}
	before := r.window() + " BEFORE " + at
	sentAt := r.lastBefore(own, at)
	flows := r.triggersOf(func(o owner) bool { return o.kind == kindFlow })
	var ways []string
	for _, bounces := range r.bounces {
		// A campaign's name means one mail. Any other bounce is placed by its time.
		byTime := isAmong("coalesce("+campaignOf(bounces, "")+", '')", slices.Concat(flows, r.copied, []string{""}))
		ways = append(ways, sentAt+" = "+r.lastBefore(r.allMails(), endOfSecond("last("+bounces.Where(byTime).String()+").time")))
		for _, mails := range own {
			if bounces.CampaignBy.Name == "" || mails.CampaignBy.Name == "" {
				continue
			}
			named := fmt.Sprintf("values(%s.%s)", bounces.Where(unless(byTime)), campaign.Name(bounces.CampaignBy.Name))
			last := "last(" + mails.String() + before + ")."
			ways = append(ways, fmt.Sprintf("(%stime = %s AND %s HAS %s)", last, sentAt, named, campaignOf(mails, last)))
		}
	}
	hasBounced := campaign.AllOf(did(r.bounces, ""), did(own, before), campaign.AnyOf(ways...))
	if m.kind == kindTotal && !r.lastMailOnly { // an earlier mail has the purchase too
		hasBounced += " AND " + strings.Join(each(own, "count(", before+")"), " + ") + " = 1"
	}
	return "NOT coalesce(" + hasBounced + ", FALSE)"
}

// buysAfterArrival is hasArrived for a condition on contacts, which can name only their first purchase after a mailing.
func (r *reporter) buysAfterArrival(m mailing, purchases campaign.Events) string {
	return r.hasArrived(m, fmt.Sprintf("(first(%s%s AFTER %s).time)", purchases, r.window(), firstTime(m.mails)))
}

// endOfSecond returns the latest that a provider's time may mean. A bounce often comes in the second of its mail.
func endOfSecond(time string) string { return "(" + time + " + 1s)" }
