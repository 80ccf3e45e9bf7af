package report

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// A shared address has got one mail, so its contacts count as one wherever a number is set against the mails.

// ofEntry returns a property of a contact's event in some plans. A merge may have brought a recipient that of a duplicate, which is ignored.
func ofEntry(plans campaign.Events, property string) string {
	return fmt.Sprintf("(CASE WHEN DID %s THEN last(%[1]s).%[3]s ELSE last(%[2]s).%[3]s END)", plans.Where(unless(isDuplicate(plans))), plans, property)
}

// sharer is a contact at a shared address of a mailing.
type sharer struct {
	contact   uint64 // the hash of its id
	address   int64
	isPlanned bool // and no duplicate
	isMailed  bool
}

type mailedAddress struct {
	mailing int
	address int64
}

// sharers is the contacts at shared addresses who have reacted in one way. Whoever has got a mail counts for itself.
type sharers struct {
	mailed            map[uint64]bool
	throughDuplicates map[int64]bool // the addresses of the others
}

func (t *tally) sharersWho(role schema.Role) *sharers {
	if t.sharers[role] == nil {
		t.sharers[role] = &sharers{map[uint64]bool{}, map[int64]bool{}}
	}
	return t.sharers[role]
}

func (all *sharers) add(s sharer) {
	if s.isMailed {
		all.mailed[s.contact] = true
	} else {
		all.throughDuplicates[s.address] = true
	}
}

// knowsAddressesOf says whether a mailing has reached shared addresses that the plans tell apart.
func (r *reporter) knowsAddressesOf(m *mailing) bool {
	return m.shared != nil && len(r.duplicates) > 0 && r.duplicateEvents.Has(campaign.AddressGroup, schema.KindInt)
}

// sharedEntries returns the events of some plans at those shared addresses that they may have reached.
func (r *reporter) sharedEntries(ofCampaigns string) campaign.Events {
	plans := campaign.Events{Type: r.duplicateEvents.Type}
	return plans.Where(ofCampaigns, "NOT held", "due IS NOT NULL", campaign.AddressGroup+" IS NOT NULL")
}

// sharerColumns are those of the definition sharers that readSharer takes.
const sharerColumns = "s.contact AS sharer, s.address, s.is_planned, s.is_mailed"

// readSharer returns nil for contacts at addresses of their own.
func readSharer(row []schema.Value) *sharer {
	if row[0].Null() {
		return nil
	}
	return &sharer{xxh3.HashString(row[0].S), row[1].I, row[2].I != 0, row[3].I != 0}
}

// sharerOf returns the columns that readSharer takes for a row x with a contact and a mailing, and the join that they need.
func (b *batch) sharerOf(stmt *statement) (columns, join string) {
	if !b.defineSharers(stmt) {
		return noText + " AS sharer, 0 AS address, FALSE AS is_planned, FALSE AS is_mailed", ""
	}
	return sharerColumns, " LEFT JOIN sharers AS s ON s.contact = x.contact AND s.mailing = x.mailing"
}

// defineSharers defines a row for each contact and mailing with a shared address, and says whether the batch has any.
func (b *batch) defineSharers(stmt *statement) bool {
	campaigns := stmt.table("campaigns_with_sharers", "plan_name", "mailing")
	senders := stmt.senderTable("senders_to_sharers", "mailing", "own_until")
	var stored span
	for number, m := range b.numbered {
		if !b.knowsAddressesOf(m) {
			continue
		}
		b.addOwn(senders, number, m.senders)
		for _, name := range m.shared {
			campaigns.add(name, number)
			stored = stored.with(b.plansWithDuplicates[name])
		}
	}
	if campaigns.isEmpty() {
		return false
	}
	entries := b.sharedEntries(stored.holds("time"))
	stmt.define("entries_of_sharers", "SELECT e.contact, c.mailing, e.address, NOT e.is_duplicate AS is_planned "+
		"FROM (SELECT contact, time, campaign AS plan_name, %s AS address, %s AS is_duplicate %s) AS e JOIN campaigns_with_sharers AS c ON c.plan_name = e.plan_name QUALIFY %s",
		campaign.AddressGroup, isDuplicate(entries), from(entries), isDecidingAmong("e.contact, c.mailing"))
	if senders.isEmpty() {
		stmt.define("sharers", "SELECT e.*, FALSE AS is_mailed FROM entries_of_sharers AS e")
		return true
	}
	stmt.define("sharers", "SELECT e.*, t.contact IS NOT NULL AS is_mailed FROM entries_of_sharers AS e "+
		"LEFT JOIN (SELECT DISTINCT m.contact, c.mailing %s) AS t ON t.contact = e.contact AND t.mailing = e.mailing", b.ownMailsOf(senders, "DID "+entries.String()))
	return true
}

// countSharers adds to each figure the contacts at shared addresses. A duplicate counts for the recipient of its address, even for one
// who is gone. The two are mostly in different shards, so they meet only here.
func (b *batch) countSharers(ctx context.Context) error {
	recipients, err := b.findRecipients(ctx)
	for _, t := range b.tallies {
		for role, reacted := range t.sharers {
			t.Contacts[role] += int64(len(reacted.mailed))
			for address := range reacted.throughDuplicates {
				if !reacted.mailed[recipients[mailedAddress{t.number, address}]] {
					t.Contacts[role]++
				}
			}
		}
	}
	return err
}

// findRecipients returns the hashes of those whose duplicates have reacted, or 0 for one who is gone.
func (b *batch) findRecipients(ctx context.Context) (map[mailedAddress]uint64, error) {
	recipients := map[mailedAddress]uint64{}
	for _, t := range b.tallies {
		for _, reacted := range t.sharers {
			for address := range reacted.throughDuplicates {
				recipients[mailedAddress{t.number, address}] = 0
			}
		}
	}
	stmt := &statement{}
	if len(recipients) == 0 || !b.defineSharers(stmt) {
		return recipients, nil
	}
	return recipients, b.run(ctx, stmt, "SELECT s.mailing, "+sharerColumns+" FROM sharers AS s WHERE s.is_planned AND s.is_mailed", func(row []schema.Value) {
		s := readSharer(row[1:])
		at := mailedAddress{int(row[0].I), s.address}
		if other, isWanted := recipients[at]; isWanted {
			recipients[at] = max(other, s.contact)
		}
	})
}

// placeAddresses returns conditions that together select the contacts of the shared addresses in a segment's part, or nil if the plan
// has none. One contact decides for an address: the mailed one, or else the planned one, or else any, but the same for every part.
func (r *reporter) placeAddresses(ctx context.Context, m *mailing) ([]string, error) {
	if !m.hasGroups {
		return nil, nil
	}
	group := ofEntry(m.planEvents(), campaign.AddressGroup)
	q, err := r.Query(fmt.Sprintf("SELECT id, %s AS shared, CASE WHEN %s THEN 3 WHEN DID %s THEN 2 ELSE 1 END AS standing, "+
		"coalesce(%s, FALSE) AS in_part FROM contacts WHERE %[1]s IS NOT NULL", group, did(m.mails, ""), m.planEvents().Where(unless(isDuplicate(m.planEvents()))), m.among))
	if err != nil {
		return nil, err
	}
	type decider struct {
		standing int64
		contact  uint64
		isInPart bool
	}
	deciders := map[int64]decider{}
	err = r.Node.SelectLent(ctx, q, r.Schema, func(rec arrow.Record) error {
		groups, standings, inPart := rec.Column(1).(*array.Int64), rec.Column(2).(*array.Int64), rec.Column(3).(*array.Boolean)
		for i := range int(rec.NumRows()) {
			next := decider{standings.Value(i), xxh3.HashString(rec.Column(0).ValueStr(i)), inPart.Value(i)}
			best := deciders[groups.Value(i)]
			if next.standing > best.standing || next.standing == best.standing && next.contact > best.contact {
				deciders[groups.Value(i)] = next
			}
		}
		return nil
	})
	var groups []int64
	for number, d := range deciders {
		if d.isInPart {
			groups = append(groups, number)
		}
	}
	if groups == nil {
		return []string{"FALSE"}, err
	}
	var conditions []string
	for some := range slices.Chunk(groups, schema.MaxListValues) {
		conditions = append(conditions, isOneOf(group, some))
	}
	return conditions, err
}

func isOneOf(value string, numbers []int64) string {
	texts := make([]string, len(numbers))
	for i, n := range numbers {
		texts[i] = strconv.FormatInt(n, 10)
	}
	return value + " IN (" + strings.Join(texts, ", ") + ")"
}

// scopes returns disjoint conditions that together select the contacts of a part. Each fits into a statement. Those who meet alone are
// placed without regard to their address.
func (m *mailing) scopes(alone string) []string {
	if m.byAddress == nil {
		return []string{m.among}
	}
	scopes := []string{campaign.AllOf(m.among, campaign.AnyOf(alone, ofEntry(m.planEvents(), campaign.AddressGroup)+" IS NULL"))}
	for _, addresses := range m.byAddress {
		scopes = append(scopes, campaign.AllOf("NOT "+alone, addresses))
	}
	return scopes
}

// scopesOfDraws keeps each address whole.
func (m *mailing) scopesOfDraws() []string { return m.scopes("FALSE") }

// scopesOfReactions leaves a mailed contact in the part that counts its mail.
func (m *mailing) scopesOfReactions() []string { return m.scopes(did(m.mails, "")) }
