package campaign

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A duplicate has no recorded mail, so its event of the plan is replaced by one that says what became of its address.

// MailedAt is the property of PlanEvent that has for a duplicate the time of the mail to its address.
const MailedAt = "mailed_at"

// mailedID has no plan's number, since a later plan leaves these events as they are.
func (p *Plan) mailedID() string { return "mailed duplicate " + p.Campaign.Name }

// settleDuplicates is for a campaign's end. The unmailed lose their due time, so that no report credits it with what they do.
func (w *worker) settleDuplicates(ctx context.Context, p *Plan) error {
	duplicates := p.duplicateID(w.stage.plan)
	unmailedID := "unmailed " + duplicates
	if w.stage.state == catalog.CampaignDone { // RESUME may have sent failed mails since
		_, err := w.settleMailed(ctx, p, unmailedID, p.Campaign.EndedAt)
		return err
	}
	unmailed, err := w.settleMailed(ctx, p, duplicates, 0)
	if err != nil {
		return err
	}
	e := p.copyOf(duplicates, unmailedID)
	e.due = "CAST(NULL AS TIMESTAMP)"
	return w.replaceDuplicates(ctx, p, duplicates, e, unmailed)
}

// settleBeforeFollowUps spares reports the days until the end. The unmailed stay, since a later plan may still need them.
func (w *worker) settleBeforeFollowUps(ctx context.Context) error {
	p, err := w.readUncounted(ctx)
	if err == nil && p.options.Has("fallback_after") {
		_, err = w.settleMailed(ctx, p, p.duplicateID(w.stage.plan), 0)
	}
	return err
}

// settleMailed sets MailedAt for the duplicates with an event id whose address was mailed since an instant, and returns the others.
func (w *worker) settleMailed(ctx context.Context, p *Plan, eventID string, since int64) (unmailed []string, _ error) {
	if p.Campaign.Claims == 0 {
		return nil, nil
	}
	mailedAt := map[string]int64{}
	for _, channel := range p.Campaign.Channels {
		duplicates, err := p.duplicatesWithMails(ctx, eventID, channel)
		if err != nil {
			return nil, err
		}
		for _, d := range duplicates {
			if d.mailedAt == 0 || d.mailedAt < since {
				unmailed = append(unmailed, d.id)
			} else {
				mailedAt[d.id] = d.mailedAt
			}
		}
	}
	e := p.copyOf(eventID, p.mailedID())
	e.due = fmt.Sprintf("coalesce(%s, %s)", e.due, timestamp(since))
	e.edit = func(part *change.Track) *change.Track {
		p.setColumn(part, MailedAt, func(row int) schema.Value {
			return schema.Value{Kind: schema.KindTimestamp, I: mailedAt[string(part.Contact(row))]}
		})
		return part
	}
	return unmailed, w.replaceDuplicates(ctx, p, eventID, e, slices.Sorted(maps.Keys(mailedAt)))
}

// replaceDuplicates stores before it deletes, so that a second attempt finds what the first has left.
func (w *worker) replaceDuplicates(ctx context.Context, p *Plan, eventID string, by entries, ids []string) error {
	by.more += asDuplicate
	if err := w.trackNow(silently(ctx), p, by, ids); err != nil {
		return err
	}
	return w.deleteEntries(ctx, p, eventID, ids)
}

// addressee is a contact of the plan at its present address. What it lacks is 0.
type addressee struct {
	id              string
	address         uint64
	group, mailedAt int64
}

// eachAddressee calls use with the contacts who meet a condition, and the groups of their events with an id.
func (p *Plan) eachAddressee(ctx context.Context, eventID, channel, where string, use func(addressee)) error {
	group := keptOf(eventID, AddressGroup) + " AS shared"
	mailedAt := "first(" + p.mails(mainTrigger, fallbackTrigger) + ").time AS mailed"
	q, err := p.withAddresses(p.Query, channel, where, group, mailedAt)
	if err != nil {
		return err
	}
	return p.each(ctx, q, func(row []schema.Value) error {
		h := addressee{id: row[0].S, group: row[2].I, mailedAt: row[3].I}
		if row[1].S != "" {
			h.address = p.asClaimed(channel, row[1].S)
		}
		use(h)
		return nil
	})
}

// duplicatesWithMails returns those on a channel, each with the time of the mail to its address. If no mailed contact has the address
// any more, the group's mail counts, provided that the address is claimed: the recipient may have left before its mail. A claim alone
// proves nothing, since CANCEL may leave tentative ones behind.
func (p *Plan) duplicatesWithMails(ctx context.Context, eventID, channel string) (duplicates []addressee, _ error) {
	if _, has := p.property(AddressGroup); !has {
		return nil, nil
	}
	byAddress, byGroup := map[uint64]int64{}, map[int64]int64{}
	err := p.eachAddressee(ctx, eventID, channel, "DID "+PlanEvent+"["+targetedOn(eventID, channel)+"]", func(d addressee) {
		d.id = strings.Clone(d.id)
		duplicates = append(duplicates, d)
		byAddress[d.address] = 0
		byGroup[d.group] = 0
	})
	if err != nil || duplicates == nil {
		return nil, err
	}
	err = p.eachAddressee(ctx, p.eventID(p.Campaign.Plan), channel, "DID "+p.mails(mainTrigger, fallbackTrigger), func(recipient addressee) {
		keepEarliest(byAddress, recipient.address, recipient.mailedAt)
		keepEarliest(byGroup, recipient.group, recipient.mailedAt)
	})
	if err != nil {
		return nil, err
	}
	isClaimed := map[uint64]bool{}
	err = node.EachClaim(ctx, p.Node, p.Campaign, channel, func(claim guard.Claim) {
		if _, isShared := byAddress[claim.Address()]; isShared {
			isClaimed[claim.Address()] = true
		}
	})
	for i, d := range duplicates {
		duplicates[i].mailedAt = byAddress[d.address]
		if isClaimed[d.address] || d.address == 0 {
			duplicates[i].mailedAt = cmp.Or(byAddress[d.address], byGroup[d.group])
		}
	}
	return duplicates, err
}

// keepEarliest notes a time under a key that the map already has, unless that is 0.
func keepEarliest[K int64 | uint64](times map[K]int64, key K, at int64) {
	if earlier, isWanted := times[key]; isWanted && key != 0 {
		times[key] = min(cmp.Or(earlier, at), at)
	}
}
