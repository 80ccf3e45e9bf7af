package trigger

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/engine/incremental/transition"
)

// A flow or a trigger on a declared channel checks each recipient before each offer, since an offer counts as a mail if its sender dies.
// The offer takes a write to the log, so the channel can still veto it directly before the request. The refusals are read last of all,
// from the catalog in memory. Its leader runs the senders, so it has every refusal that was acknowledged.

func (s *sender) checksRecipients() bool {
	return s.trigger.OnDeclaredChannel() || s.trigger.Guards.IsFlow()
}

func (s *sender) checksSkipped() bool { return s.checksRecipients() && s.trigger.Skip.Before != 0 }

// addVerdicts adds to some steps which recipients are barred, and returns the mails that cannot be judged yet.
func (g *gate) addVerdicts(ctx context.Context, steps shardSteps, part []catalog.Transition) (undecided map[offerID]bool, _ error) {
	takesVerdicts := g.checksRecipients()
	if !takesVerdicts && g.trigger.Campaign == nil {
		return nil, nil
	}
	part = slices.DeleteFunc(slices.Clone(part), func(tr catalog.Transition) bool {
		mail := g.mails[mailIDOf(&tr)]
		return !tr.Guarded || mail != nil && (mail.Missing || !mail.Holds)
	})
	if len(part) == 0 {
		return nil, nil
	}
	recipients, err := g.host.Recipients(ctx, g.trigger, part)
	if err != nil {
		return nil, err
	}
	ofCampaign := part[:0]
	for i, r := range recipients {
		g.noteUnchecked(r)
		switch why := g.whyBarred(r); {
		case why != 0 && takesVerdicts:
			step := steps.of(g.ledgers.ShardOf(part[i].Contact))
			step.Verdicts = append(step.Verdicts, guard.Barred{Key: ledgerKey(&part[i]), Reason: why})
		case why == 0 && g.trigger.Campaign != nil:
			g.checked[part[i].Contact] = guard.AddressKey(r.Address)
			ofCampaign = append(ofCampaign, part[i])
		}
	}
	ofCampaign, err = g.barOpened(ctx, steps, ofCampaign)
	if err != nil {
		return nil, err
	}
	return g.judgeAddresses(ctx, steps, ofCampaign)
}

// prepareAfresh is prepare for a trigger whose attempts each have a message of their own. A retry must not go to an address of an hour ago.
func (g *gate) prepareAfresh(ctx context.Context, b *batch, r *request) error {
	if err := g.awaitTurn(ctx); err != nil {
		return err
	}
	// The fields of contacts take time, so they are read before the guards decide. Those of events come with their offers.
	fieldsOf, err := g.fieldsByContact(ctx, r.transitions)
	if err != nil {
		return err
	}
	if !g.rules.OnEvent {
		g.deletedUnguarded, err = g.deletedWithoutGuards(ctx, r.transitions)
		if err != nil {
			return err
		}
	}
	cleared, err := g.recheck(ctx, b, r.transitions)
	if err != nil {
		return err
	}
	cleared, err = g.checkRecipients(ctx, b, cleared)
	for err == nil && g.hasMovedSinceOffer(cleared) {
		cleared, err = g.renewOffers(ctx, b, cleared)
		if err == nil {
			cleared, err = g.checkRecipients(ctx, b, cleared)
		}
	}
	*r = request{transitions: cleared}
	if err == nil && len(cleared) > 0 {
		objects := make([]json.RawMessage, len(cleared))
		for i := range cleared {
			objects[i] = fieldsOf[cleared[i].Contact]
			if g.rules.OnEvent {
				objects[i] = g.mails[mailIDOf(&cleared[i])].Fields
			}
		}
		err = g.clearFields(ctx, objects, func(i int) bool { return g.lostContact(&cleared[i]) })
		if err == nil {
			r.message, err = g.messageWith(b.from, cleared, objects)
		}
	}
	if err != nil && b.resent { // parking settles an offer, but these are parked already
		return cmp.Or(g.settle(ctx, cleared, errNotPosted), err)
	}
	return err
}

// lostContact says whether the contact of a segment's transition is known to be deleted. Its id may be another person's by now.
func (g *gate) lostContact(tr *catalog.Transition) bool {
	return !g.rules.OnEvent && (g.deleted[ledgerKey(tr)] || g.deletedUnguarded[tr.Key])
}

// fieldsByContact returns the fields of a trigger on a segment, and none of one on events.
func (g *gate) fieldsByContact(ctx context.Context, part []catalog.Transition) (map[string]json.RawMessage, error) {
	if g.rules.OnEvent {
		return nil, nil
	}
	objects, err := g.host.Fields(ctx, g.trigger, contactsInOrder(part))
	byContact := make(map[string]json.RawMessage, len(objects))
	for i, object := range objects {
		byContact[part[i].Contact] = object
	}
	return byContact, err
}

func contactsInOrder(part []catalog.Transition) []string {
	contacts := make([]string, len(part))
	for i := range part {
		contacts[i] = part[i].Contact
	}
	return contacts
}

// checkRecipients holds back the transitions that must not be handed over, and returns the others, also beside an error.
func (g *gate) checkRecipients(ctx context.Context, b *batch, part []catalog.Transition) ([]catalog.Transition, error) {
	if !g.checksRecipients() || len(part) == 0 {
		return part, nil
	}
	recipients, err := g.readRecipients(ctx, part)
	// Holding back takes a write to the log, during which another address may refuse.
	for before := -1; err == nil && len(part) != before; {
		before = len(part)
		part, recipients, err = g.holdBarred(ctx, b, part, recipients)
	}
	if err == nil && g.current(g.trigger) == nil { // PAUSE has answered meanwhile
		err = catalog.ErrRevised
	}
	return part, err
}

// readRecipients returns the recipient of each transition, and notes their addresses.
func (s *sender) readRecipients(ctx context.Context, part []catalog.Transition) ([]Recipient, error) {
	check := s.host.Reachable
	if s.gate != nil && !s.checksRecipients() {
		check = s.host.Recipients
	}
	recipients, err := check(ctx, s.trigger, part)
	s.addresses = make(map[string]string, len(recipients))
	for i := range recipients {
		s.addresses[part[i].Contact] = recipients[i].Address
	}
	return recipients, err
}

// whyBarred returns why a recipient must not get a mail now, or 0.
func (s *sender) whyBarred(r Recipient) guard.Reason {
	if r.Address != "" && s.catalog.Standing(s.trigger.Base, r.Channel, r.Contact, r.Address).Deciding(r.Barred != guard.NoConsent).Refuses() {
		return guard.Refusal
	}
	return r.Barred
}

// holdBarred has the ledgers hold back the transitions whose recipients are barred, and returns the others with their recipients.
func (g *gate) holdBarred(ctx context.Context, b *batch, part []catalog.Transition, recipients []Recipient) (free []catalog.Transition, theirs []Recipient, err error) {
	steps := shardSteps{}
	for i, tr := range part {
		why := g.whyBarred(recipients[i])
		if why == 0 && g.trigger.DeclaredChannelAt(tr.Step) != "" && g.lostContact(&tr) {
			why = guard.NoAddress
		}
		if why == 0 {
			free = append(free, tr)
			theirs = append(theirs, recipients[i])
			continue
		}
		g.noteUnchecked(recipients[i])
		b.withdrawn = append(b.withdrawn, tr.Key)
		if !tr.Guarded { // it was parked before the trigger had guards
			g.unsaved.Skipped++
			continue
		}
		step := steps.of(g.ledgers.ShardOf(tr.Contact))
		step.Barred = append(step.Barred, guard.Barred{Key: ledgerKey(&tr), Reason: why})
		delete(g.offered, offerOf(&tr))
	}
	_, err = g.exchange(ctx, steps)
	return free, theirs, err
}

// explainLeaving marks the arrivals of those who have left the segment and whom the channel does not reach. With REACHABLE BY in a segment,
// an opt-out ends a flow that way. The marks change only the reason of what is held back, so a failed check leaves them out.
func (g *gate) explainLeaving(ctx context.Context, arrivals []guard.Arrival) {
	t := g.trigger
	mayOvertake := g.waiting() > 0 || slices.ContainsFunc(arrivals, func(a guard.Arrival) bool { return a.Kind == guard.Wanted })
	if !mayOvertake || t.Left || !g.rules.Checks() || !t.OnDeclaredChannel() || g.catalog.ClusterVersion() < catalog.VersionOfSafeDefaults {
		return
	}
	var leavers []*guard.Arrival
	var part []catalog.Transition
	for i := range arrivals {
		if a := &arrivals[i]; !a.Entered && a.Cause != transition.Delete && a.Cause != transition.Merge {
			leavers = append(leavers, a)
			part = append(part, fromLedger(&a.Transition))
		}
	}
	if len(part) == 0 {
		return
	}
	recipients, err := g.host.Reachable(ctx, t, part)
	for i := 0; err == nil && i < len(recipients); i++ {
		leavers[i].Kind = guard.KindOfLeaving(g.whyBarred(recipients[i]))
	}
}

func (g *gate) noteUnchecked(r Recipient) {
	if r.Barred == guard.Failed {
		g.noteHeldBack("a mail", "its recipient could not be checked: "+r.Error)
	}
}
