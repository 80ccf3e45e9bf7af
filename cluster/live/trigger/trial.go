package trigger

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/phrase"
)

// madeUpContact is the id in a test that names no contact.
const madeUpContact = "test"

// TestMessage is the request of TEST TRIGGER.
type TestMessage struct {
	Post    webhook.Message
	Path    string          // what the option path has added to the trigger's URL
	Records []broker.Record // instead of Post

	message *message
}

// UnfitError says why a test's transition cannot be put into a request.
type UnfitError struct{ error }

// TestMessage builds the request that a trigger would make if a contact entered or left now, marked as a test. Without a contact it
// is about a made-up one, whose fields are null. It touches neither the trigger's sender nor its ledgers.
func (d *Dispatcher) TestMessage(ctx context.Context, t *catalog.Trigger, contact string, entered bool, now int64) (*TestMessage, error) {
	s := &sender{Dispatcher: d, trigger: t, testing: true}
	if err := s.parseForm(); err != nil {
		return nil, err
	}
	// The key is random, so the receiver neither skips the test nor a real transition after it.
	tr := catalog.Transition{Key: digest([]byte(rand.Text())), Contact: cmp.Or(contact, madeUpContact), Entered: entered, At: now, Due: now, Cause: transition.Write}
	if err := s.readTestedMail(ctx, &tr, contact); err != nil {
		return nil, err
	}
	if err := s.checkTested(ctx, contact); err != nil {
		return nil, err
	}
	m, err := s.message(ctx, "", []catalog.Transition{tr}, []string{contact})
	if _, unfit := errors.AsType[*unfitError](err); unfit || errors.Is(err, ErrTooLarge) {
		return nil, UnfitError{err}
	}
	if err != nil {
		return nil, err
	}
	m.post.Test = true
	return &TestMessage{Post: m.post, Path: m.path, Records: m.records, message: m}, nil
}

// readTestedMail gives the test of a trigger on events its event and its mail. A draft has no plan yet, so the event is made up, and the
// trigger's fields are over the contact.
func (s *sender) readTestedMail(ctx context.Context, tr *catalog.Transition, contact string) error {
	switch t := s.trigger; {
	case t.OnEvent == nil:
		return nil
	case t.Campaign != nil && t.ID == 0:
		fields, err := s.host.Fields(ctx, t, []string{contact})
		if err != nil {
			return err
		}
		tr.Event = catalog.EventRef(madeUpEvent(tr.At))
		s.mails = map[mailID]*Mail{mailIDOf(tr): {Time: tr.At, Fields: fields[0]}}
		return nil
	}
	event, err := s.testedEvent(ctx, contact, tr.At)
	if err != nil {
		return err
	}
	tr.Event = catalog.EventRef(event)
	return s.readMails(ctx, []catalog.Transition{*tr}, []string{contact})
}

func madeUpEvent(now int64) eventref.Ref {
	event := eventref.Event{Time: now}
	return eventref.Ref(event.Append(nil))
}

// checkTested refuses a contact whom the trigger's channel must not reach. The receiver may take a test for a real mail.
func (s *sender) checkTested(ctx context.Context, contact string) error {
	if contact == "" || !s.trigger.OnDeclaredChannel() {
		return nil
	}
	found, err := s.readRecipients(ctx, []catalog.Transition{{Contact: contact}})
	if err != nil {
		return err
	}
	if why := s.whyBarred(found[0]); why != 0 {
		return UnfitError{errors.New("its channel holds this contact back, for the reason " + why.String())}
	}
	return nil
}

// testedEvent returns the latest event of a contact, or a made-up one if there is no contact.
func (s *sender) testedEvent(ctx context.Context, contact string, now int64) (eventref.Ref, error) {
	if contact == "" {
		return madeUpEvent(now), nil
	}
	event, err := s.host.Events(s.trigger).Latest(ctx, contact)
	if err == nil && event == "" {
		err = UnfitError{errors.New("the contact has no event " + phrase.Name(s.trigger.OnEvent.Event))}
	}
	return event, err
}

// Outcome returns nil if the trigger would take the result of posting the message for a delivery.
func (m *TestMessage) Outcome(failure error) error { return m.message.outcome(failure) }
