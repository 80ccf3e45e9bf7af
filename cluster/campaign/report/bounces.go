package report

import (
	"context"
	"fmt"
	"maps"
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

// forBounces returns a reporter that gives each bounce to one mail, under any attribution.
func (r *reporter) forBounces() *reporter {
	byLastMail := *r
	byLastMail.lastMailOnly = true
	return &byLastMail
}

// bouncedAddresses returns the shared addresses at which a campaign has bounced. A condition cannot read another contact's bounce, so
// it must list them. To keep it short, they are only those at which a duplicate has bought.
func (r *reporter) bouncedAddresses(ctx context.Context, m mailing) ([]int64, error) {
	entries, exist := r.sharedEntries(m)
	if !exist || r.bounces == nil {
		return nil, nil
	}
	// A duplicate that has got its own mail had another address by then.
	isAtAddress := campaign.AnyOf("DID "+entries.Where(unless(isDuplicate(entries))).String(), "NOT "+did(m.mails, ""))
	bounced, err := r.addressesOf(ctx, entries, allWhere(r.forBounces().credited(m, Bounced), isAtAddress))
	if err != nil || len(bounced) == 0 {
		return nil, err
	}
	bought, err := r.addressesOf(ctx, entries, r.credited(m, schema.RoleBought))
	maps.DeleteFunc(bounced, func(address int64, _ bool) bool { return !bought[address] })
	return slices.Sorted(maps.Keys(bounced)), err
}

// addressesOf returns the shared addresses in a plan whose contacts have some events.
func (r *reporter) addressesOf(ctx context.Context, entries campaign.Events, events []campaign.Events) (map[int64]bool, error) {
	addresses := map[int64]bool{}
	for _, e := range allWhere(events, "DID "+entries.String()) {
		rows, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS shared %s GROUP BY 1", ofEntry(entries, campaign.AddressGroup), from(e)))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			addresses[row[0].I] = true
		}
	}
	return addresses, nil
}

// hasArrivedAtAddress is hasArrived for the event of a duplicate in a plan.
func (m mailing) hasArrivedAtAddress() string {
	if m.bounced == nil {
		return ""
	}
	return "NOT coalesce(" + isOneOf(campaign.AddressGroup, m.bounced) + ", FALSE)"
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
