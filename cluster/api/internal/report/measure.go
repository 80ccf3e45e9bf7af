package report

import (
	"context"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api/internal/campaign"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// measure counts the mails of a mailing, and what has followed them.
func (r *reporter) measure(ctx context.Context, m mailing) (*Row, error) {
	mailed := campaign.AllOf(did(m.mails, ""), m.among)
	row := &Row{Name: m.name, Kind: m.kind, Part: m.part, Contacts: map[schema.Role]int64{}, Conditions: map[schema.Role]string{schema.RoleSent: mailed}}
	mails, revenue := "1", r.spentAfter(firstTime(m.mails))
	if m.kind != kindCampaign {
		mails, revenue = strings.Join(append(each(m.mails, "count(", ")"), "0"), " + "), "0"
	}
	columns := []string{"min(" + firstTime(m.mails) + ")", "sum(" + mails + ")", "sum(" + revenue + ")", "count(*)"}
	counted := []schema.Role{schema.RoleSent}
	for _, role := range Reactions {
		if reactions := r.reactions(m, role); reactions != nil {
			counted = append(counted, role)
			columns = append(columns, countOf(campaign.AnyOf(reactions...)))
			row.Conditions[role] = campaign.AllOf(mailed, campaign.AnyOf(reactions...))
		}
	}
	totals, err := r.totals(ctx, mailed, columns...)
	if err != nil {
		return nil, err
	}
	row.Began = totals[0].I
	row.Mails = totals[1].I
	for i, role := range counted {
		row.Contacts[role] = totals[3+i].I
	}
	if err := r.addRefusals(ctx, m, row); err != nil {
		return nil, err
	}
	switch {
	case len(r.sales()) == 0:
	case m.kind == kindCampaign:
		row.Revenue = numberOf(totals[2])
	default:
		row.Revenue, err = r.revenueAfterAny(ctx, m)
	}
	return row, err
}

func countOf(condition string) string { return "count(*) FILTER (WHERE " + condition + ")" }

// totals computes some aggregates over the contacts who meet a condition.
func (r *reporter) totals(ctx context.Context, where string, aggregates ...string) ([]schema.Value, error) {
	columns := make([]string, len(aggregates))
	for i, aggregate := range aggregates {
		columns[i] = fmt.Sprintf("%s AS total%d", aggregate, i)
	}
	return r.Row(ctx, "SELECT "+strings.Join(columns, ", ")+" FROM contacts WHERE "+where)
}

// numberOf returns 0 for null.
func numberOf(v schema.Value) *big.Rat {
	if n, ok := new(big.Rat).SetString(bind.ValueText(v)); ok {
		return n
	}
	return new(big.Rat)
}

func (r *reporter) window() string { return " WITHIN " + calendar.FormatDuration(r.within) }

// reactions returns the conditions of which one holds for who has reacted in some way, or nil if that cannot be known. An event that
// names the mailing counts whenever it comes. Other events, and all purchases, count by their time.
func (r *reporter) reactions(m mailing, role schema.Role) (conditions []string) {
	for _, e := range r.roles.With(role) {
		if role == schema.RoleBought || m.kind == kindTotal || e.CampaignBy.Name == "" {
			conditions = append(conditions, r.follows(m, e))
			continue
		}
		conditions = append(conditions, r.follows(m, e.Unattributed()))
		for _, name := range m.names {
			if m.kind == kindCampaign {
				conditions = append(conditions, "DID "+e.Of(name).String())
			} else { // the name is also that of other steps and periods
				conditions = append(conditions, r.follows(m, e.Of(name)))
			}
		}
	}
	return conditions
}

// follows returns the condition that one of some events has come in time after a mail.
func (r *reporter) follows(m mailing, e campaign.Events) string {
	if m.kind == kindCampaign {
		return "DID " + e.String() + r.window() + " AFTER " + firstTime(m.mails)
	}
	return campaign.AnyOf(each(m.mails, "DID SEQUENCE (", " AS this_mail THEN "+e.Where("time > this_mail.time").String()+r.window()+")")...)
}

// sales returns the purchases that have amounts.
func (r *reporter) sales() []campaign.Events {
	return slices.DeleteFunc(r.roles.With(schema.RoleBought), func(e campaign.Events) bool { return e.AmountBy.Name == "" })
}

// spentAfter returns what a contact has spent in time after an instant.
func (r *reporter) spentAfter(start string) string {
	sums := []string{"0"}
	for _, e := range r.sales() {
		sums = append(sums, fmt.Sprintf("coalesce(sum(%s.%s%s AFTER %s), 0)", e, campaign.Name(e.AmountBy.Name), r.window(), start))
	}
	return strings.Join(sums, " + ")
}

// revenueAfterAny adds up the purchases that follow one of the mails, each once.
func (r *reporter) revenueAfterAny(ctx context.Context, m mailing) (*big.Rat, error) {
	revenue := new(big.Rat)
	for _, sales := range r.sales() {
		sales = sales.Where(did(m.mails, r.window()+" BEFORE this_event.time"), m.among)
		sum, err := r.Row(ctx, fmt.Sprintf("SELECT sum(this_event.%s) %s", campaign.Name(sales.AmountBy.Name), from(sales)))
		if err != nil {
			return nil, err
		}
		revenue.Add(revenue, numberOf(sum[0]))
	}
	return revenue, nil
}

// group is the targeted or the held-out contacts of a mailing.
type group struct {
	contacts, buyers, earlierBuyers int64
	firstStart, lastStart           int64 // ms
	spent                           *big.Rat
}

// groupOf measures the contacts who meet a condition, each from its own start.
func (r *reporter) groupOf(ctx context.Context, m mailing, members, start string) (group, error) {
	purchases := r.roles.With(schema.RoleBought)
	totals, err := r.totals(ctx, campaign.AllOf(members, m.among), "count(*)",
		countOf(did(purchases, r.window()+" AFTER "+start)), countOf(did(purchases, " WITHIN 30d BEFORE "+start)),
		"min("+start+")", "max("+start+")", "sum("+r.spentAfter(start)+")")
	if err != nil {
		return group{}, err
	}
	return group{totals[0].I, totals[1].I, totals[2].I, totals[3].I, totals[4].I, numberOf(totals[5])}, nil
}

// groupsOf measures both groups. With a plan these are all who were planned, each from the time at which the mail was due: who has
// unsubscribed or reached a cap since has a counterpart in the hold-out too.
func (r *reporter) groupsOf(ctx context.Context, m mailing) (targeted, held group, err error) {
	isTargeted, targetedStart := did(m.mails, ""), firstTime(m.mails)
	isHeld, heldStart := did(m.heldOut, "")+" AND NOT "+isTargeted, firstTime(m.heldOut)
	if p := m.plan; p != nil {
		isTargeted = "DID " + p.Where("NOT held").String()
		isHeld = "DID " + p.Where("held").String() + " AND NOT " + isTargeted
		heldStart = fmt.Sprintf("last(%s).time", p)
		if p.Has("due", schema.KindTimestamp) {
			heldStart = fmt.Sprintf("coalesce(last(%s).due, %s)", p, heldStart)
		}
		// A pause or the channel's hours may have kept the whole campaign waiting.
		if m.began != 0 {
			heldStart = fmt.Sprintf("greatest(%s, CAST(%s AS TIMESTAMP))", heldStart, campaign.Instant(m.began))
		}
		targetedStart = heldStart
	}
	held, err = r.groupOf(ctx, m, isHeld, heldStart)
	if err == nil && held.contacts > 0 {
		targeted, err = r.groupOf(ctx, m, isTargeted, targetedStart)
	}
	return targeted, held, err
}

// compare adds to a row what its hold-out shows.
func (r *reporter) compare(ctx context.Context, m mailing, row *Row) error {
	neverSent := m.stored != nil && m.stored.State == catalog.CampaignCancelled && m.mails == nil
	if neverSent || m.plan == nil && m.heldOut == nil || len(r.roles.With(schema.RoleBought)) == 0 {
		return nil
	}
	targeted, held, err := r.groupsOf(ctx, m)
	row.Comparison = Comparison{targeted.contacts, targeted.buyers, held.contacts, held.buyers}
	if err != nil || !row.Comparison.Possible() {
		return err
	}
	underWay := m.stored != nil && !m.stored.Ended()
	row.Verdict = row.Comparison.Verdict(underWay || max(targeted.lastStart, held.lastStart)+r.within > r.Options.Clock)
	if row.Revenue != nil {
		without := new(big.Rat).Mul(held.spent, big.NewRat(targeted.contacts, held.contacts))
		row.AddedRevenue = new(big.Rat).Sub(targeted.spent, without)
	}
	// Only of a hold-out that the server has drawn is it known that it is random.
	if m.kind == kindCampaign && m.stored == nil && !areAlike(targeted, held) {
		row.Verdict = "not_comparable"
	}
	return nil
}

// areAlike says whether two groups have bought alike before, and have started at about the same time.
func areAlike(a, b group) bool {
	before := Comparison{a.contacts, a.earlierBuyers, b.contacts, b.earlierBuyers}
	apart := max(a.firstStart-b.firstStart, b.firstStart-a.firstStart, a.lastStart-b.lastStart, b.lastStart-a.lastStart)
	return before.P() >= significance && apart <= calendar.Day
}
