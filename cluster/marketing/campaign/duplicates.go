package campaign

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The duplicates of a recipient get events of the plan too, under an id that no trigger reads. So they are not in the rest of a test,
// and one of them can stand in if the recipient leaves the address. A campaign without a receiver stores none, since its plan is a mailing list.

const asDuplicate = ", duplicate = TRUE"

// idBytesPerSend keeps a list of contacts within the size of a statement.
const idBytesPerSend = 128 << 10

func (p *Plan) duplicateID(plan int) string { return "duplicate " + p.eventID(plan) }

// eachList calls use with conditions that together select some contacts by a column.
func eachList(column string, ids []string, use func(condition string) error) error {
	first, size := 0, 0
	for i, id := range ids {
		size += len(id) + len("'', ")
		if size < idBytesPerSend && i < len(ids)-1 {
			continue
		}
		if err := use(Among(column, ids[first:i+1]...)); err != nil {
			return err
		}
		first, size = i+1, 0
	}
	return nil
}

func (w *worker) track(ctx context.Context, p *Plan, e entries, at Base) error {
	send, err := p.bind(e, at)
	if err != nil {
		return err
	}
	return w.Host.Track(ctx, p.Schema, send, e.edit)
}

// silently returns the context for storing duplicates. A user's trigger on the plan would take them for recipients.
func silently(ctx context.Context) context.Context {
	return node.WithOperation(ctx, live.Operation{Silent: true})
}

// storeDuplicates stores those of the first plan, after its recipients.
func (w *worker) storeDuplicates(ctx context.Context, p *Plan, census *Census) error {
	if len(census.byLot) == 0 {
		return nil
	}
	due, err := p.due()
	if err != nil {
		return err
	}
	align, err := w.likeRecipients(ctx)
	if err != nil {
		return err
	}
	for drawn, ids := range census.byLot {
		e := entries{id: p.duplicateID(1), variant: p.variant(), channel: p.channel(), held: strconv.FormatBool(drawn.isHeld()), due: due, more: asDuplicate}
		e.edit = func(part *change.Track) *change.Track { return align(p.withGroups(part, census)) }
		if len(p.shares()) > 0 {
			e.variant = Text(p.nameOfShare(drawn.share()))
		}
		err := eachList("id", ids, func(condition string) error {
			e.where = condition
			return w.track(silently(ctx), p, e, p.atClock())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// moveDuplicates copies them from the previous plan.
func (w *worker) moveDuplicates(ctx context.Context, p *Plan) error {
	due, err := p.due()
	if err != nil || p.Campaign.Claims == 0 {
		return err
	}
	e := p.movedTo(due, p.duplicateID(w.stage.plan-1), p.duplicateID(w.stage.plan), "TRUE")
	e.more += asDuplicate
	e.edit, err = w.likeRecipients(ctx)
	if err != nil {
		return err
	}
	return w.track(silently(ctx), p, e, p.atClock())
}

// planStandIns makes recipients of the duplicates whose addresses have lost theirs, and says whether there were any. No mail may wait.
func (w *worker) planStandIns(ctx context.Context) (planned bool, _ error) {
	p, err := w.readUncounted(ctx)
	if err != nil || p.Campaign.Claims == 0 || p.Campaign.Ended() {
		return false, err
	}
	var ids []string
	for _, channel := range p.Campaign.Channels {
		byAddress, err := p.standIns(ctx, channel)
		if err != nil {
			return false, err
		}
		ids = slices.AppendSeq(ids, maps.Values(byAddress))
	}
	if ids == nil {
		return false, nil
	}
	err = w.trackNow(ctx, p, p.copyOf(p.duplicateID(w.stage.plan), p.eventID(w.stage.plan)), ids)
	if err == nil {
		err = w.commit(ctx, func(ch *catalog.CampaignChange) {
			ch.Next.Counts.Recipients += int64(len(ids))
			ch.Next.Counts.ForAbsent += int64(len(ids))
		})
	}
	if err != nil {
		return false, err
	}
	return true, w.deleteEntries(ctx, p, p.duplicateID(w.stage.plan), ids)
}

// trackNow stores entries for some contacts after the plan.
func (w *worker) trackNow(ctx context.Context, p *Plan, e entries, ids []string) error {
	now := p.Base
	now.Options.Clock = max(now.Options.Clock, p.Campaign.PlanClock+1) // a send reads only what is before its clock
	return eachList("id", ids, func(condition string) error {
		e.where = condition
		return w.track(ctx, p, e, now)
	})
}

func (w *worker) deleteEntries(ctx context.Context, p *Plan, eventID string, ids []string) error {
	return eachList("contact", ids, func(condition string) error {
		return w.Host.Exec(ctx, p.Schema, fmt.Sprintf("DELETE FROM %s WHERE event_id = %s AND %s", PlanEvent, Text(eventID), condition))
	})
}

// targetedOn returns the condition for the events with an id that are on a channel and not held out.
func targetedOn(eventID, channel string) string {
	return fmt.Sprintf("event_id = %s AND NOT held AND channel = %s", Text(eventID), Text(channel))
}

// standIns returns one duplicate for each address on a channel that was not mailed, and that its recipient has left. Whatever has kept
// the mail from a recipient who stays, such as a cap or a failure, holds for the whole address. So does the lost consent of anybody in
// the plan, since not every withdrawal is a refusal of the address, unless the channel's scope is the contact.
func (p *Plan) standIns(ctx context.Context, channel string) (map[uint64]string, error) {
	c := p.Campaign
	planned, unmailed := hasEntry(p.eventID(c.Plan)), "NOT DID "+p.mails(mainTrigger, fallbackTrigger)
	mayGo := targetedOn(p.duplicateID(c.Plan), channel)
	if expires, given := c.Options["expires"]; given {
		mayGo += " AND due + " + expires + " > now()"
	}
	byAddress := map[uint64]string{}
	err := p.eachAddress(ctx, channel, AllOf("DID "+PlanEvent+"["+mayGo+"]", "NOT "+planned, unmailed, reachableBy(channel)), func(id string, address uint64) {
		if other, has := byAddress[address]; !has || id < other {
			byAddress[address] = strings.Clone(id)
		}
	})
	if err == nil && len(byAddress) > 0 {
		err = node.EachClaim(ctx, p.Node, c, channel, func(claim guard.Claim) { delete(byAddress, claim.Address()) })
	}
	if err == nil && len(byAddress) > 0 {
		onChannel := fmt.Sprintf("DID %s[campaign = %s AND channel = %s]", PlanEvent, Text(c.Name), Text(channel))
		blocks := AllOf(planned, unmailed, reachableBy(channel))
		if declared, exists := p.Schema.Channel(channel); !exists || !declared.ConsentOfContact {
			blocks = AnyOf("("+blocks+")", "("+AllOf(onChannel, "NOT "+reachableBy(channel))+")")
		}
		err = p.eachAddress(ctx, channel, blocks, func(_ string, address uint64) { delete(byAddress, address) })
	}
	if err == nil && len(byAddress) > 0 {
		err = p.eachSuppressed(ctx, channel, "DID "+PlanEvent+"["+mayGo+"]", func(address uint64) { delete(byAddress, address) })
	}
	return byAddress, err
}

// eachSuppressed calls use with those addresses of some contacts that are made of a value which an erasure has suppressed.
func (p *Plan) eachSuppressed(ctx context.Context, channel, where string, use func(address uint64)) error {
	suppressed := p.Node.Catalog().Suppressions(p.Schema.Base)
	q, err := p.withAddresses(p.Query, channel, where)
	if err != nil {
		return err
	}
	for _, read := range channelplan.Attributes(q.Items[1].X) {
		attr, _ := p.Schema.AttrByID(read.ID)
		if !suppressed.Covers(attr.Name) {
			continue
		}
		values, err := p.withAddresses(p.Query, channel, where, Name(attr.Name)+" AS stored")
		if err != nil {
			return err
		}
		isSuppressed := func(text string) bool { return suppressed.Has(attr.Name, []byte(text)) }
		err = p.each(ctx, values, func(row []schema.Value) error {
			if !row[2].Null() && slices.ContainsFunc(node.TextsOf(row[2]), isSuppressed) {
				use(p.asClaimed(channel, row[1].S))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) asClaimed(channel, address string) uint64 {
	return guard.ClaimOf(p.Campaign.ClaimsOn(channel), guard.AddressKey(address), guard.Key{}).Address()
}

// eachAddress calls use with the contacts who meet a condition, and their addresses as a guard.Claim has them.
func (p *Plan) eachAddress(ctx context.Context, channel, where string, use func(id string, address uint64)) error {
	q, err := p.withAddresses(p.Query, channel, where)
	if err != nil {
		return err
	}
	return p.each(ctx, q, func(row []schema.Value) error {
		use(row[0].S, p.asClaimed(channel, row[1].S))
		return nil
	})
}
