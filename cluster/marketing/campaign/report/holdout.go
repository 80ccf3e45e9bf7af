package report

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/schema"
)

// lookBack is how long before their start two groups must have bought alike, ms.
const lookBack = 30 * calendar.Day

// group is the targeted or the held-out contacts of a mailing.
type group struct {
	contacts, buyers, earlierBuyers int64
	starts                          span
	sales                           [][]schema.Value // values of salesTotals
}

// add takes a row of the statement of measureGroups.
func (g *group) add(row []schema.Value) {
	g.contacts += row[0].I
	g.buyers += row[1].I
	g.earlierBuyers += row[2].I
	g.starts = g.starts.with(spanOf(row[3], row[4]))
	sales := slices.Clone(row[5:])
	for i := range sales {
		sales[i] = sales[i].Clone()
	}
	g.sales = append(g.sales, sales)
}

// compare adds to each row what its hold-out shows.
func (b *batch) compare(ctx context.Context) error {
	if len(b.roles.With(schema.RoleBought)) == 0 {
		return nil
	}
	for _, scope := range b.mailings[0].scopesOfDraws() {
		if err := b.measureGroups(ctx, scope); err != nil {
			return err
		}
	}
	for _, t := range b.tallies {
		if t.held.contacts > 0 {
			b.judge(t)
		}
	}
	return nil
}

// measureGroups measures the groups among the contacts who meet a condition, each contact from its own start. The contacts at a shared
// address were drawn together, so they count once.
func (b *batch) measureGroups(ctx context.Context, scope string) error {
	stmt := &statement{}
	firstStart, exist := b.defineDraws(stmt, scope)
	if !exist {
		return nil
	}
	hasGroups := slices.ContainsFunc(b.mailings, func(m *mailing) bool { return m.hasGroups })
	countOf := func(condition string) string {
		if !hasGroups {
			return "count(DISTINCT x.contact) FILTER (WHERE " + condition + ")"
		}
		return fmt.Sprintf("count(DISTINCT x.contact) FILTER (WHERE %s AND x.address IS NULL) + count(DISTINCT x.address) FILTER (WHERE %[1]s)", condition)
	}
	// DISTINCT is slow, and most contacts have neither a purchase nor a shared address, and so one row.
	isSingle := "p.time IS NULL"
	if hasGroups {
		isSingle += " AND x.address IS NULL"
	}
	drawn := "count(*) FILTER (WHERE " + isSingle + ") + " + countOf("NOT ("+isSingle+")")
	const boughtAfter, boughtBefore = "p.time > x.began", "p.time < x.began"
	variant, withVariants := b.variantOf(stmt)
	query := fmt.Sprintf("SELECT x.mailing, %s AS part, x.is_held, %s AS drawn, %s AS buyers, %s AS earlier_buyers, min(x.began), max(x.began)%s "+
		"FROM draws AS x%s LEFT JOIN (%s) AS p ON p.contact = x.contact AND p.time >= x.began - %s AND p.time <= x.began + %s GROUP BY 1, 2, 3",
		variant, drawn, countOf(boughtAfter), countOf(boughtBefore), b.salesTotals("p", boughtAfter),
		withVariants, b.purchasesWhere(notBefore("time", firstStart-lookBack)), calendar.FormatDuration(lookBack), calendar.FormatDuration(b.within))
	return b.run(ctx, stmt, query, func(row []schema.Value) {
		switch t := b.tallies[cellOf(row)]; {
		case t == nil: // they have no variant
		case row[2].I != 0:
			t.held.add(row[3:])
		default:
			t.targeted.add(row[3:])
		}
	})
}

// defineDraws defines a row for each contact in a group of a mailing that has a hold-out, and says whether any has. No contact starts
// before firstStart, ms.
func (b *batch) defineDraws(stmt *statement, scope string) (firstStart int64, exist bool) {
	plans := stmt.planTable("compared_plans", "mailing", "began", "has_begun", "has_groups")
	senders := stmt.senderTable("compared_senders", "mailing", "own_until", "is_held")
	firstStart = b.Options.Clock
	for number, m := range b.numbered {
		neverSent := m.stored != nil && m.stored.State == catalog.CampaignCancelled && m.senders == nil
		switch {
		case neverSent:
		case m.plan != nil && m.plan.hasHeldOut:
			plans.add(m, number, instant(m.began), m.began != 0, m.hasGroups)
			firstStart = min(firstStart, m.began)
		case m.plan == nil && len(b.inPeriod(m.holdOuts)) > 0:
			b.addOwn(senders, number, m.senders, false)
			b.addOwn(senders, number, m.holdOuts, true)
		}
	}
	var draws []string
	if !plans.isEmpty() {
		draws = append(draws, b.plannedDraws(plans, scope))
	}
	if !senders.isEmpty() {
		// Whoever has got a mail is targeted, and starts with it, since the types of mails come first.
		draws = append(draws, fmt.Sprintf("SELECT m.contact, c.mailing, bool_and(c.is_held) AS is_held, %s AS began, CAST(NULL AS INT) AS address %s GROUP BY 1, 2",
			firstTimeOf(senders), b.ownMailsOf(senders, scope)))
	}
	for _, s := range senders.senders {
		firstStart = min(firstStart, s.inPeriod.first)
	}
	if draws != nil {
		stmt.define("draws", "%s", unionOf(draws))
	}
	return firstStart, draws != nil
}

// plannedDraws returns the query for all who were planned, each from the time at which the mail was due: who has unsubscribed or reached
// a cap since has a counterpart in the hold-out too.
func (b *batch) plannedDraws(plans *planTable, scope string) string {
	const isHeld = "CASE WHEN c.has_groups THEN e.held ELSE e.all_held END"
	// The duplicates of an address that got no mail have lost their time, and count from the first mail.
	const due = "coalesce(e.due_at, CASE WHEN c.has_groups AND c.has_begun THEN c.began ELSE e.time END)"
	// A pause or the channel's hours may have kept the whole campaign waiting.
	const start = "greatest(" + due + ", c.began)"
	return fmt.Sprintf("SELECT e.contact, c.mailing, %s AS is_held, %s AS began, CASE WHEN c.has_groups THEN e.address END AS address %s "+
		"WHERE %[1]s IS NOT NULL AND (c.has_groups OR NOT e.is_duplicate)", isHeld, start, b.entriesOf(plans, b.decidingEntries(scope)))
}

// judge compares the groups of a row that has a hold-out.
func (r *reporter) judge(t *tally) {
	m, targeted, held := t.mailing, t.targeted, t.held
	spentByTargeted, spentByHeld := r.spentBy(targeted), r.spentBy(held)
	t.Comparison = Comparison{targeted.contacts, targeted.buyers, held.contacts, held.buyers}
	if !t.Comparison.Possible() {
		return
	}
	underWay := m.stored != nil && !m.stored.Ended()
	t.Verdict = t.Comparison.Verdict(underWay || max(targeted.starts.last, held.starts.last)+r.within > r.Options.Clock)
	if t.Revenue.ByCurrency != nil {
		spentByTargeted.add(spentByHeld, big.NewRat(-targeted.contacts, held.contacts))
		t.AddedRevenue.ByCurrency = spentByTargeted
	}
	// Only of a hold-out that the server has drawn is it known that it is random.
	if m.kind == kindCampaign && m.stored == nil && !areAlike(targeted, held) {
		t.Verdict = "not_comparable"
	}
}

func (r *reporter) spentBy(g group) Money {
	spent := Money{}
	for _, sales := range g.sales {
		spent.add(r.addUp(sales), one)
	}
	return spent
}

// areAlike says whether two groups have bought alike before, and have started at about the same time.
func areAlike(a, b group) bool {
	before := Comparison{a.contacts, a.earlierBuyers, b.contacts, b.earlierBuyers}
	apart := max(a.starts.first-b.starts.first, b.starts.first-a.starts.first, a.starts.last-b.starts.last, b.starts.last-a.starts.last)
	return before.P() >= significance && apart <= calendar.Day
}
