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

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/storage/schema"
)

// A shared address has got one mail, so its contacts count as one wherever a number is set against the mails.

// ofEntry returns a property of a contact's event in some plans. A merge may have brought a recipient that of a duplicate, which is ignored.
func ofEntry(plans campaign.Events, property string) string {
	return fmt.Sprintf("(CASE WHEN DID %s THEN last(%[1]s).%[3]s ELSE last(%[2]s).%[3]s END)", plans.Where(unless(isDuplicate(plans))), plans, property)
}

// recipients has the mailed contact for which each duplicate counts. Contacts are the hashes of their ids.
type recipients map[uint64]uint64

func (rs recipients) of(id string) uint64 {
	contact := xxh3.HashString(id)
	if recipient, isDuplicate := rs[contact]; isDuplicate {
		return recipient
	}
	return contact
}

// sharedEntries returns the events of the plans at those shared addresses that a mailing may have reached.
func (r *reporter) sharedEntries(m mailing) (_ campaign.Events, exist bool) {
	if m.shared == nil || r.duplicates == nil || !r.duplicates[0].Has(campaign.AddressGroup, schema.KindInt) {
		return campaign.Events{}, false
	}
	plans := campaign.Events{Type: r.duplicates[0].Type}
	return plans.Where(isAmong("campaign", m.shared), "NOT held", "due IS NOT NULL", campaign.AddressGroup+" IS NOT NULL"), true
}

// recipientsOf reads those of a mailing. Whoever has got a mail counts for itself.
func (r *reporter) recipientsOf(ctx context.Context, m mailing) (recipients, error) {
	found := recipients{}
	entries, exist := r.sharedEntries(m)
	if !exist {
		return found, nil
	}
	isMailed := did(m.mails, "")
	q, err := r.Query(fmt.Sprintf("SELECT id, %s AS shared, %s AS mailed FROM contacts WHERE DID %s OR (DID %s AND NOT %[2]s)",
		ofEntry(entries, campaign.AddressGroup), isMailed, entries.Where(unless(isDuplicate(entries))), entries))
	if err != nil {
		return nil, err
	}
	mailedIn := map[uint64]uint64{}
	err = r.Node.SelectLent(ctx, q, r.Schema, func(rec arrow.Record) error {
		groups, mailed := rec.Column(1).(*array.Int64), rec.Column(2).(*array.Boolean)
		for i := range int(rec.NumRows()) {
			contact, group := xxh3.HashString(rec.Column(0).ValueStr(i)), uint64(groups.Value(i))
			if mailed.Value(i) {
				mailedIn[group] = max(mailedIn[group], contact)
			} else {
				found[contact] = group // which stands for a recipient who is gone
			}
		}
		return nil
	})
	for contact, group := range found {
		if recipient, exists := mailedIn[group]; exists {
			found[contact] = recipient
		}
	}
	return found, err
}

// countOf returns the aggregate for how many of a mailing's draws have a contact who meets a condition.
func (m mailing) countOf(condition string) string {
	if !m.hasGroups {
		return countOf(condition)
	}
	group := ofEntry(*m.plan, campaign.AddressGroup)
	return fmt.Sprintf("%s + count(DISTINCT CASE WHEN %s THEN %s END)", countOf(condition+" AND "+group+" IS NULL"), condition, group)
}

// placeAddresses returns conditions that together select the contacts of the shared addresses in a segment's part, or nil if the plan
// has none. One contact decides for an address: the mailed one, or else the planned one, or else any, but the same for every part.
func (r *reporter) placeAddresses(ctx context.Context, m mailing) ([]string, error) {
	if !m.hasGroups {
		return nil, nil
	}
	group := ofEntry(*m.plan, campaign.AddressGroup)
	q, err := r.Query(fmt.Sprintf("SELECT id, %s AS shared, CASE WHEN %s THEN 3 WHEN DID %s THEN 2 ELSE 1 END AS standing, "+
		"coalesce(%s, FALSE) AS in_part FROM contacts WHERE %[1]s IS NOT NULL", group, did(m.mails, ""), m.plan.Where(unless(isDuplicate(*m.plan))), m.among))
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
func (m mailing) scopes(alone string) []string {
	if m.byAddress == nil {
		return []string{m.among}
	}
	scopes := []string{campaign.AllOf(m.among, campaign.AnyOf(alone, ofEntry(*m.plan, campaign.AddressGroup)+" IS NULL"))}
	for _, addresses := range m.byAddress {
		scopes = append(scopes, campaign.AllOf("NOT "+alone, addresses))
	}
	return scopes
}

// scopesOfDraws keeps each address whole.
func (m mailing) scopesOfDraws() []string { return m.scopes("FALSE") }

// scopesOfReactions leaves a mailed contact in the part that counts its mail.
func (m mailing) scopesOfReactions() []string { return m.scopes(did(m.mails, "")) }
