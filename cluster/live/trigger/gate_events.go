package trigger

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/guard"
)

// A trigger on events always has a gate. Feeds and ledgers have only references to the events, so the gate has the trigger's
// expressions evaluated over the stored ones, a batch in one statement:
//
//   - the delay, when it reads an event from the feed;
//   - the condition, the fields and what is to be recorded, together before each offer. The ledgers nominate the events that are due,
//     and offer them only when they are named in a retry. So an event whose condition fails never counts as a mail.

// eventKey returns the idempotency key of an event. If its id identifies it, the key is made of that id alone. The event then has the
// same key when it is written once more to a restored backup, at another time and under another number. What a visitor
// has done has the same key whether it arrives before the login or after it.
func eventKey(t *catalog.Trigger, tr *Transition) string {
	if t.Campaign != nil {
		return campaignKey(t, cmp.Or(tr.PlannedFor, tr.Contact))
	}
	if id, unique := tr.Event.UniqueID(); unique {
		return digest(fmt.Appendf(keyPrefix(t, tr), "event %d %q %x %s", t.IDInKeys(), t.Name, id, cmp.Or(tr.Event.Origin(), tr.Contact)))
	}
	return digest(fmt.Appendf(keyPrefix(t, tr), "%d %d %d  %s", t.IDInKeys(), tr.numberInKey(), tr.At, tr.Contact))
}

// LedgerKeyOfEvent returns the key that a trigger gives an event of the feed when it reads it.
func LedgerKeyOfEvent(t *catalog.Trigger, event *guard.Transition, due Due) guard.Key {
	key := eventKey(t, &Transition{Contact: event.Contact, Number: event.Number, At: event.At, Event: eventref.Ref(event.Event), PlannedFor: due.PlannedFor})
	return ledgerKey(&catalog.Transition{Key: key})
}

// setDues sets when the events of a page are due. It does nothing for a trigger on a segment.
func (g *gate) setDues(ctx context.Context, page []Transition) error {
	if !g.rules.OnEvent {
		return nil
	}
	events := make([]eventref.Owned, len(page))
	for i := range page {
		events[i] = eventref.Owned{Contact: page[i].Contact, Ref: page[i].Event, Row: page[i].Row}
	}
	dues, err := g.host.Events(g.trigger).Dues(ctx, events)
	for i, due := range dues {
		page[i].Due = due.At
		page[i].PlannedFor = due.PlannedFor
		page[i].Foreign = due.Foreign
		page[i].NoDue = due.Error != ""
		if page[i].NoDue && g.wants(&page[i]) {
			g.noteHeldBack("an event", "AFTER could not be computed for it: "+due.Error)
		}
	}
	return err
}

// mailID tells the events of a batch apart. Their keys do not: the shards of a visitor and a user may each have one with the same.
type mailID struct {
	contact string
	event   catalog.EventRef
}

func mailIDOf(tr *catalog.Transition) mailID { return mailID{tr.Contact, tr.Event} }

// readMails replaces the sender's mails by those of some events. owners has the contact that each is looked for at.
func (s *sender) readMails(ctx context.Context, transitions []catalog.Transition, owners []string) error {
	events := make([]eventref.Owned, len(transitions))
	for i := range transitions {
		events[i] = eventref.Owned{Contact: owners[i], Ref: eventref.Ref(transitions[i].Event), Row: transitions[i].Row}
	}
	mails, err := s.host.Events(s.trigger).Read(ctx, events)
	s.mails = make(map[mailID]*Mail, len(mails))
	for i := range mails {
		s.mails[mailIDOf(&transitions[i])] = &mails[i]
	}
	return err
}

// offerNominated evaluates the condition for the events that the ledgers have nominated for some steps, and returns those that the
// ledgers then offer. decided says that there were any.
func (g *gate) offerNominated(ctx context.Context, took shardSteps) (offers []catalog.Transition, decided bool, err error) {
	var nominated []catalog.Transition
	for shard := range g.reports {
		if step := took[shard]; step != nil {
			all := g.reports[shard].Nominated
			for i := range all[:min(len(all), step.Take)] {
				nominated = append(nominated, fromLedger(&all[i]))
			}
		}
	}
	if len(nominated) == 0 {
		return nil, false, nil
	}
	offers, err = g.renewOffers(ctx, &batch{}, nominated)
	for errors.Is(err, ErrTooLarge) && len(nominated) > 1 { // the ledgers nominate the others again
		nominated = nominated[:len(nominated)/2]
		offers, err = g.renewOffers(ctx, &batch{}, nominated)
	}
	// What is still nominated waits for the request of another sender.
	if err == nil && len(offers) == 0 && g.isContested {
		err = wait.For(ctx, longestWait)
	}
	return offers, true, err
}

// retrySteps returns the steps that have some transitions examined again. Events whose condition does not hold are held back instead.
func (g *gate) retrySteps(ctx context.Context, part []catalog.Transition) (shardSteps, error) {
	if g.rules.OnEvent {
		contacts := make([]string, len(part))
		for i := range part {
			contacts[i] = part[i].Contact
		}
		if err := g.readMails(ctx, part, contacts); err != nil {
			return nil, err
		}
		if err := g.keepUnanswered(ctx, part); err != nil {
			return nil, err
		}
	}
	steps := shardSteps{}
	undecided, err := g.addVerdicts(ctx, steps, part)
	if err != nil {
		return nil, err
	}
	g.isContested = len(undecided) > 0
	for i := range part {
		if !part[i].Guarded {
			continue
		}
		step, key := steps.of(g.ledgers.ShardOf(part[i].Contact)), ledgerKey(&part[i])
		delete(g.offered, offerOf(&part[i]))
		switch mail := g.mails[mailIDOf(&part[i])]; {
		case undecided[offerOf(&part[i])]: // it stays nominated, without an earlier offer
			step.Settled = append(step.Settled, key)
			step.Outcome = guard.Refused
		case mail == nil:
			step.Retry = append(step.Retry, key)
		case mail.Missing:
			step.Missing = append(step.Missing, key)
		case mail.Holds:
			step.Retry = append(step.Retry, key)
			if g.rules.Record != "" {
				step.Values = append(step.Values, mail.Values)
			}
		default:
			step.Unmet = append(step.Unmet, key)
			if mail.Error != "" {
				g.noteHeldBack("an event", "the condition could not be computed for it: "+mail.Error)
			}
		}
	}
	return steps, nil
}

// noteHeldBack shows in the status that a value could not be computed. The trigger is not failing for that.
func (g *gate) noteHeldBack(what, why string) {
	g.noteFailure(errors.New(what + " was held back, since " + why))
	g.status.update(func(st *Status) { st.Failing = false })
}

// earlyEvents returns how many events are pending that have arrived ahead of their turn.
func earlyEvents(reports []guard.Report) (n int) {
	for i := range reports {
		n += reports[i].Early
	}
	return n
}
