package report

import (
	"context"
	"fmt"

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

// recipientsOf reads those of a mailing. Whoever has got a mail counts for itself.
func (r *reporter) recipientsOf(ctx context.Context, m mailing) (recipients, error) {
	found := recipients{}
	if m.shared == nil || r.duplicates == nil || !r.duplicates[0].Has(campaign.AddressGroup, schema.KindInt) {
		return found, nil
	}
	entries := campaign.Events{Type: r.duplicates[0].Type}.Where(isAmong("campaign", m.shared), "NOT held", "due IS NOT NULL", campaign.AddressGroup+" IS NOT NULL")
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
