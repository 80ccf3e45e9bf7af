package delivery

import (
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/lex"
)

// A restore repeats a campaign's mails under their keys, so that the receiver can drop them. Two recipients who were merged meanwhile may
// have got their one mail under the key of either, and nothing says which. So neither gets it, if it was due before the restore.

// checkUndoneMerges finds such recipients by the links in the record of choices.
func (h senderHost) checkUndoneMerges(ctx context.Context, t *catalog.Trigger, part []catalog.Transition, recipients []trigger.Recipient) error {
	sch := h.d.cat.BaseByID(t.Base)
	if sch == nil || t.Campaign == nil || t.Campaign.FollowsUp() {
		return nil
	}
	c, _ := h.d.cat.Campaign(t.Base, t.Campaign.Name)
	record := reach.Record(h.d.cat.Tables(sch).Facts().Facts)
	for i := 0; i < len(part) && c != nil; i++ {
		others, separatedAt := record.SeparatedSince(scalar.PersonKey([]byte(part[i].Contact)), c.SentAt)
		if others == nil {
			continue
		}
		ids, err := h.d.host.IDsOfPersons(ctx, sch, others)
		if err != nil {
			return err
		}
		planned := "campaign = " + lex.Quote(c.Name, '\'') + " AND NOT held"
		if part[i].Due >= separatedAt {
			planned += " AND due < '" + time.UnixMilli(separatedAt).UTC().Format(time.RFC3339Nano) + "'"
		}
		ofOthers := make([]catalog.Transition, len(ids))
		for k, id := range ids {
			ofOthers[k].Contact = id
		}
		arePlanned, err := h.computeCondition(ctx, t, ofOthers, fmt.Sprintf("DID %s[%s]", catalog.PlanEvent, planned))
		if err != nil {
			return err
		}
		for _, v := range arePlanned {
			if v.Errors == nil && v.Values[0].I != 0 {
				recipients[i].Barred = guard.Once
			}
		}
	}
	return nil
}
