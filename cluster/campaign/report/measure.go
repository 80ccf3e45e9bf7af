package report

import (
	"cmp"
	"context"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// measure counts the mails of a mailing, and what has followed them.
func (r *reporter) measure(ctx context.Context, m mailing) (*Row, error) {
	mailed := campaign.AllOf(did(m.mails, ""), m.among)
	row := &Row{Name: m.name, Kind: m.kind, Part: m.part, Contacts: map[schema.Role]int64{}, Conditions: map[schema.Role]string{schema.RoleSent: mailed}}
	mails := "1"
	if m.kind != kindCampaign {
		mails = strings.Join(append(each(m.mails, "count(", ")"), "0"), " + ")
	}
	totals, err := r.totals(ctx, mailed, "min("+firstTime(m.mails)+")", "sum("+mails+")", "count(*)")
	if err != nil {
		return nil, err
	}
	row.Began = totals[0].I
	row.Mails = totals[1].I
	row.Contacts[schema.RoleSent] = totals[2].I
	m.span, err = r.spanOf(ctx, m.messages())
	if err != nil {
		return nil, err
	}
	m.recipients, err = r.recipientsOf(ctx, m)
	if err != nil {
		return nil, err
	}
	for _, role := range Reactions {
		if err := r.countReactions(ctx, m, role, row); err != nil {
			return nil, err
		}
		if len(r.roles.With(role)) == 0 {
			continue
		}
		reacted, err := r.reactedAtAddress(ctx, m, role)
		if err != nil {
			return nil, err
		}
		row.Conditions[role] = campaign.AllOf(mailed, reacted)
	}
	if err := r.forBounces().countReactions(ctx, m, Bounced, row); err != nil {
		return nil, err
	}
	row.Revenue, err = r.revenueIn(ctx, m.scopesOfReactions(), r.credits(m, campaign.Events{Role: schema.RoleBought}))
	return row, err
}

func (r *reporter) spanOf(ctx context.Context, mails []campaign.Events) (span [2]int64, _ error) {
	for _, e := range mails {
		times, err := r.Row(ctx, "SELECT min(time), max(time) "+from(e.Where("time <= now()")))
		if err != nil {
			return span, err
		}
		if !times[0].Null() {
			span = [2]int64{min(cmp.Or(span[0], times[0].I), times[0].I), max(span[1], times[1].I)}
		}
	}
	return span, nil
}

// credited returns the reactions of one kind that count for a part.
func (r *reporter) credited(m mailing, role schema.Role) (all []campaign.Events) {
	for _, e := range r.roles.With(role) {
		for _, scope := range m.scopesOfReactions() {
			all = append(all, e.Where("time <= now()", r.credits(m, e), scope))
		}
	}
	return all
}

// countReactions adds to a row how many contacts have reacted in one way, unless the base cannot know.
func (r *reporter) countReactions(ctx context.Context, m mailing, role schema.Role, row *Row) (err error) {
	var lists []*plan.Query
	if role == schema.RoleUnsubscribed {
		lists, err = r.refusals(m)
		if err != nil {
			return err
		}
	}
	reactions := r.credited(m, role)
	for _, e := range reactions {
		credited := from(e)
		if len(reactions) == 1 && lists == nil && len(m.recipients) == 0 {
			count, err := r.Row(ctx, "SELECT count(DISTINCT contact) "+credited)
			if err == nil {
				row.Contacts[role] = count[0].I
			}
			return err
		}
		q, err := r.Query("SELECT contact " + credited)
		if err != nil {
			return err
		}
		lists = append(lists, q)
	}
	if lists != nil {
		row.Contacts[role], err = r.countUnion(ctx, lists, m.recipients)
	}
	return err
}

// countUnion counts the different recipients whose contacts some queries list.
func (r *reporter) countUnion(ctx context.Context, lists []*plan.Query, rs recipients) (int64, error) {
	var hashes []uint64
	compact := func() {
		slices.Sort(hashes)
		hashes = slices.Compact(hashes)
	}
	for _, q := range lists {
		err := r.Node.SelectLent(ctx, q, r.Schema, func(rec arrow.Record) error {
			rows := int(rec.NumRows())
			if len(hashes)+rows > cap(hashes) { // memory grows with the contacts, and not with their events
				compact()
				hashes = slices.Grow(hashes, len(hashes)+rows)
			}
			for i := range rows {
				hashes = append(hashes, rs.of(rec.Column(0).ValueStr(i)))
			}
			return nil
		})
		if err != nil {
			return 0, err
		}
	}
	compact()
	return int64(len(hashes)), nil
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

// group is the targeted or the held-out contacts of a mailing.
type group struct {
	contacts, buyers, earlierBuyers int64
	firstStart, lastStart           int64 // ms
	spent                           *big.Rat
}

// plus adds the counts and starts of other contacts.
func (g group) plus(other group) group {
	if g.contacts == 0 {
		return other
	}
	if other.contacts > 0 {
		g.contacts += other.contacts
		g.buyers += other.buyers
		g.earlierBuyers += other.earlierBuyers
		g.firstStart = min(g.firstStart, other.firstStart)
		g.lastStart = max(g.lastStart, other.lastStart)
	}
	return g
}

// groupOf measures the contacts who meet a condition, each from its own start.
func (r *reporter) groupOf(ctx context.Context, m mailing, members, start string) (group, error) {
	purchases := r.roles.With(schema.RoleBought)
	var g group
	for _, scope := range m.scopesOfDraws() {
		totals, err := r.totals(ctx, campaign.AllOf(members, scope), m.countOf("TRUE"),
			m.countOf(did(purchases, r.window()+" AFTER "+start)), m.countOf(did(purchases, " WITHIN 30d BEFORE "+start)),
			"min("+start+")", "max("+start+")")
		if err != nil {
			return group{}, err
		}
		g = g.plus(group{contacts: totals[0].I, buyers: totals[1].I, earlierBuyers: totals[2].I, firstStart: totals[3].I, lastStart: totals[4].I})
	}
	if g.contacts == 0 {
		return group{}, nil
	}
	inSpan := fmt.Sprintf("time > %s AND time <= %s", campaign.Instant(g.firstStart), campaign.Instant(min(g.lastStart+r.within, r.Options.Clock)))
	inWindow := fmt.Sprintf("%s > %s AND %[1]s <= %[2]s + %s", reactionTime, start, calendar.FormatDuration(r.within))
	spent, err := r.revenueIn(ctx, m.scopesOfDraws(), campaign.AllOf(inSpan, members, inWindow))
	g.spent = spent
	return g, err
}

// groupsOf measures both groups. With a plan these are all who were planned, each from the time at which the mail was due: who has
// unsubscribed or reached a cap since has a counterpart in the hold-out too.
func (r *reporter) groupsOf(ctx context.Context, m mailing) (targeted, held group, err error) {
	isTargeted, targetedStart := did(m.mails, ""), firstTime(m.mails)
	isHeld, heldStart := did(m.heldOut, "")+" AND NOT "+isTargeted, firstTime(m.heldOut)
	if m.plan != nil {
		p := m.plan.Where(unless(isDuplicate(*m.plan)))
		isTargeted = "DID " + p.Where("NOT held").String()
		isHeld = "DID " + p.Where("held").String() + " AND NOT " + isTargeted
		heldStart = fmt.Sprintf("last(%s).time", p)
		if p.Has("due", schema.KindTimestamp) {
			heldStart = fmt.Sprintf("coalesce(last(%s).due, %s)", p, heldStart)
		}
		if m.hasGroups {
			isHeld = "coalesce(" + ofEntry(*m.plan, "held") + ", FALSE)"
			isTargeted = "NOT coalesce(" + ofEntry(*m.plan, "held") + ", TRUE)"
			// The duplicates of an address that got no mail have lost their time, and count from the first mail.
			start := ofEntry(*m.plan, "time")
			if m.began != 0 {
				start = never
			}
			heldStart = fmt.Sprintf("coalesce(%s, %s)", ofEntry(*m.plan, "due"), start)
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
