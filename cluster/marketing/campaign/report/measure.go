package report

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// batch is mailings that the same statements measure. These know a mailing by its number, which begins at 1.
type batch struct {
	*reporter
	mailings []*mailing
	tallies  map[cell]*tally
}

// noMailing stands in a table for the number of a mailing that the batch does not have.
const noMailing = 0

// cell is what the statements group by.
type cell struct {
	mailing    int
	variant    string
	hasVariant bool
}

// cellOf reads the first two columns of an answer.
func cellOf(row []schema.Value) cell { return cell{int(row[0].I), row[1].S, !row[1].Null()} }

// tally collects what the statements find for one row of the report.
type tally struct {
	*Row
	mailing        *mailing
	number         int
	sharers        map[schema.Role]*sharers
	targeted, held group
}

func (r *reporter) batchOf(mailings ...*mailing) *batch {
	return &batch{reporter: r, mailings: mailings, tallies: map[cell]*tally{}}
}

// numbered yields the mailings with their numbers.
func (b *batch) numbered(yield func(int, *mailing) bool) {
	for i, m := range b.mailings {
		if !yield(i+1, m) {
			return
		}
	}
}

// measure returns the rows of each mailing. The part of a segment must be alone in its batch, as its condition applies to all scans.
func (b *batch) measure(ctx context.Context) ([][]*Row, error) {
	tallies := b.openTallies()
	for _, step := range []func(context.Context) error{b.countMails, b.countReactions, b.countSharers, b.compare} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	rows := make([][]*Row, len(b.mailings))
	for _, t := range tallies {
		if b.hasConditions {
			b.writeConditions(t)
		}
		rows[t.number-1] = append(rows[t.number-1], t.Row)
	}
	return rows, nil
}

// openTallies returns them in the order of their rows, with a zero for each figure that the base can know.
func (b *batch) openTallies() (all []*tally) {
	for number, m := range b.numbered {
		cells := []cell{{mailing: number}}
		if m.variants != nil {
			cells = nil
		}
		for _, variant := range m.variants {
			cells = append(cells, cell{number, variant, true})
		}
		for _, c := range cells {
			t := &tally{Row: b.emptyRow(m), mailing: m, number: number, sharers: map[schema.Role]*sharers{}}
			if c.hasVariant {
				t.Part = c.variant
			}
			b.tallies[c] = t
			all = append(all, t)
		}
	}
	return all
}

func (r *reporter) emptyRow(m *mailing) *Row {
	row := &Row{Name: m.name, Kind: m.kind, Part: m.part, Contacts: map[schema.Role]int64{schema.RoleSent: 0}}
	for _, e := range r.roles {
		if slices.Contains(creditedRoles, e.Role) {
			row.Contacts[e.Role] = 0
		}
	}
	if r.readableChannelsOf(m) != nil {
		row.Contacts[schema.RoleUnsubscribed] = 0
	}
	if len(r.sales()) > 0 {
		row.Revenue.ByCurrency = Money{}
	}
	return row
}

// addOwn adds to a table those of a mailing's senders that have events in the period. Its columns begin with mailing and own_until.
func (b *batch) addOwn(t *senderTable, number int, senders []*sender, values ...any) {
	for _, s := range b.inPeriod(senders) {
		t.add(s, append([]any{number, instant(b.ownUntil(s))}, values...)...)
	}
}

// ownMailsOf is mailsOf for a table of addOwn. It has only the mails that count for their mailing, and ends with a WHERE.
func (b *batch) ownMailsOf(t *senderTable, condition string) string {
	var sent span
	for _, s := range t.senders {
		sent = sent.with(s.inPeriod)
	}
	return b.mailsOf(t, campaign.AllOf(sent.holds("time"), condition)) + " WHERE m.time <= c.own_until"
}

// isOwnMail returns the condition that a mail m counts for the mailing of its row c, in a table that has rivals too.
func (b *batch) isOwnMail() string {
	return campaign.AllOf("m.time <= c.own_until", b.periodOf("m.time"))
}

// countMails adds how many mails have gone to how many contacts, and since when.
func (b *batch) countMails(ctx context.Context) error {
	stmt := &statement{}
	senders := stmt.senderTable("own_senders", "mailing", "own_until")
	for number, m := range b.numbered {
		b.addOwn(senders, number, m.senders)
	}
	if senders.isEmpty() {
		return nil
	}
	stmt.define("recipients", "SELECT m.contact, c.mailing, %s AS began, count(*) AS mails %s GROUP BY 1, 2", firstTimeOf(senders), b.ownMailsOf(senders, b.mailings[0].among))
	variant, withVariants := b.variantOf(stmt)
	query := fmt.Sprintf("SELECT x.mailing, %s AS part, min(x.began), count(*), sum(x.mails) FROM recipients AS x%s GROUP BY 1, 2", variant, withVariants)
	return b.run(ctx, stmt, query, func(row []schema.Value) {
		t := b.tallies[cellOf(row)]
		if t == nil { // they have no variant
			return
		}
		t.Began = row[2].I
		t.Contacts[schema.RoleSent] = row[3].I
		t.Mails = row[4].I
		if t.Kind == kindCampaign { // which counts only a contact's first message
			t.Mails = row[3].I
		}
	})
}

// countReactions adds how many contacts have reacted in each way, and their revenue. Purchases and bounces have rules of their own.
func (b *batch) countReactions(ctx context.Context) error {
	for _, scope := range b.mailings[0].scopesOfReactions() {
		for _, kind := range []reactions{b.responses(), b.purchases(), b.hardBounces()} {
			if err := b.eachCredit(ctx, kind, scope, b.addCredit); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *batch) addCredit(c credit) {
	t := b.tallies[c.cell]
	if t == nil { // they have no variant
		return
	}
	if c.sharer == nil {
		t.Contacts[c.role] += c.contacts
	} else {
		t.sharersWho(c.role).add(*c.sharer)
	}
	if c.role == schema.RoleBought && t.Revenue.ByCurrency != nil {
		t.Revenue.ByCurrency.add(b.addUp(c.sales), one)
	}
}
