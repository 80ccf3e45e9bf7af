package campaign

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// storeRescheduled replaces the previous plan by a copy with other times.
func (w *worker) storeRescheduled(ctx context.Context) error {
	if err := w.dropReplacedTriggers(ctx); err != nil {
		return err
	}
	p, err := w.read(ctx)
	if err != nil {
		return err
	}
	if err := p.readZones(ctx); err != nil {
		return err
	}
	if err := w.moveRecipients(ctx, p); err != nil {
		return err
	}
	if err := w.moveDuplicates(ctx, p); err != nil {
		return err
	}
	defer w.Host.AfterTriggers(ctx, p.Schema)
	previous := Among("event_id", p.eventID(w.stage.plan-1), p.duplicateID(w.stage.plan-1))
	return w.Host.Exec(ctx, p.Schema, fmt.Sprintf("DELETE FROM %s WHERE %s", PlanEvent, previous))
}

// dropReplacedTriggers has the ledgers keep only the unanswered mails of earlier plans, once their senders have reported all they know.
func (w *worker) dropReplacedTriggers(ctx context.Context) error {
	sch, c, _, err := w.current()
	if err != nil {
		return err
	}
	if err := w.Node.AwaitSenders(ctx, c); err != nil {
		return err
	}
	return w.Node.SweepGuards(ctx, sch)
}

// moveRecipients copies the entries of the previous plan. That of a contact who is merged meanwhile is copied at the target, in a further
// round, because only there it names the id in the mail's key.
func (w *worker) moveRecipients(ctx context.Context, p *Plan) error {
	left := fmt.Sprintf("DID %s[%s AND time < %s] AND NOT %s",
		PlanEvent, p.inPlan(w.stage.plan-1), Instant(p.Campaign.PlanClock), hasEntry(p.eventID(w.stage.plan)))
	e, err := p.rescheduled()
	if err != nil {
		return err
	}
	var ids []string
	const rounds = 8 // after that the keeper backs off, and begins again
	for range rounds {
		send, err := p.bind(e, p.atClock())
		if err != nil {
			return err
		}
		if err := w.Host.TrackUnmerged(ctx, p.Schema, send); err != nil {
			return err
		}
		ids, err = p.someContacts(ctx, left)
		if err != nil || len(ids) == 0 {
			return err
		}
		e.where = AllOf(hasEntry(p.eventID(w.stage.plan-1)), Among("id", ids...))
	}
	return fmt.Errorf("merges have kept %s from getting the new time", phrase.Counted(uint64(len(ids)), "recipient"))
}

// someContacts returns as many ids of those who meet a condition as fit into a statement.
func (p *Plan) someContacts(ctx context.Context, condition string) (ids []string, _ error) {
	q, err := p.withAddresses(p.Query, p.Campaign.Channels[0], condition)
	if err != nil {
		return nil, err
	}
	size := 0
	err = p.each(ctx, q, func(row []schema.Value) error {
		size += len(row[0].S) + len("'', ")
		if size < idBytesPerSend {
			ids = append(ids, strings.Clone(row[0].S))
		}
		return nil
	})
	return ids, err
}

// hasMail returns the condition for those who have got a mail from some of the campaign's triggers, and are due no repeat of it.
func (p *Plan) hasMail(kinds ...string) string {
	recorded := "DID " + p.mails(kinds...)
	if len(p.unanswered) == 0 {
		return recorded
	}
	keys := make([]string, len(p.unanswered))
	for i, key := range p.unanswered {
		keys[i] = hex.EncodeToString(key[:])
	}
	return fmt.Sprintf("(%s AND NOT DID %s[%s]%s)", recorded, Name(p.Record()), Among("event_id", keys...), p.sinceSend(p.Record()))
}

// endEarlierPlans is for a campaign that sends no more first mails. It records the unanswered ones that no trigger has taken over, and
// deletes the replaced entries that a merge has copied late, or that CANCEL has left.
func (w *worker) endEarlierPlans(ctx context.Context) error {
	if w.stage.plan <= 1 {
		return nil
	}
	if err := w.dropReplacedTriggers(ctx); err != nil {
		return err
	}
	p, err := w.readUncounted(ctx)
	if err != nil {
		return err
	}
	if err := node.GiveUpUnanswered(ctx, w.Node, p.Campaign); err != nil {
		return err
	}
	present := Among("event_id", p.eventID(w.stage.plan), p.duplicateID(w.stage.plan))
	return w.Host.Exec(ctx, p.Schema, fmt.Sprintf("DELETE FROM %s WHERE campaign = %s AND NOT %s AND DID %[1]s[%[3]s]", PlanEvent, Text(p.Campaign.Name), present))
}
