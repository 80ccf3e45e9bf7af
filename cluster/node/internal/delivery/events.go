package delivery

import (
	"cmp"
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// maxDelay keeps the instants of a trigger on events far from an overflow.
const maxDelay = 1000 * 365 * calendar.Day

// triggerEvents implements trigger.Events by statements over the event type of a trigger.
type triggerEvents struct {
	d       *Manager
	trigger *catalog.Trigger
}

// Events returns what evaluates the expressions of a trigger on events.
func (h senderHost) Events(t *catalog.Trigger) trigger.Events { return triggerEvents{h.d, t} }

// compute evaluates a select list for some events.
func (e triggerEvents) compute(ctx context.Context, events []eventref.Owned, list func(*schema.Schema, bind.Options) (*plan.Query, error)) ([]fields.Values, error) {
	return e.d.host.ComputeEventFields(ctx, e.trigger.Base, events, func(sch *schema.Schema) (*plan.Query, error) {
		if err := e.d.refuseRewritten(e.trigger); err != nil {
			return nil, err
		}
		q, err := list(sch, bind.Options{Clock: e.d.host.Clock(sch), Tables: e.d.cat.Tables(sch)})
		if known, ok := errors.AsType[*diag.Error](err); ok && known.Code != diag.Unavailable {
			return nil, errors.New("the trigger's expressions no longer fit the base, and CREATE OR REPLACE TRIGGER can give others: " + known.Msg)
		}
		return q, err
	})
}

// Dues implements trigger.Events. A delay that is null is none.
func (e triggerEvents) Dues(ctx context.Context, events []eventref.Owned) ([]trigger.Due, error) {
	if e.trigger.Campaign != nil {
		return e.campaignDues(ctx, events)
	}
	dues := make([]trigger.Due, len(events))
	if delay, fixed := e.trigger.OnEvent.FixedDelay(); fixed {
		for i, event := range events {
			dues[i].At = event.Ref.Time() + min(delay, maxDelay)
		}
		return dues, nil
	}
	all, err := e.compute(ctx, events, e.trigger.OnEvent.Due)
	if err != nil {
		return nil, err
	}
	for i, v := range all {
		dues[i] = dueOf(v)
	}
	return dues, nil
}

func dueOf(v fields.Values) trigger.Due {
	return trigger.Due{At: min(max(v.Values[0].I, v.Time), v.Time+maxDelay), Error: cmp.Or(v.Errors...)}
}

// maxRecordedBytes bounds the values that several mails are recorded with, so that they fit into one command.
const maxRecordedBytes = 512 << 10

// Read implements trigger.Events.
func (e triggerEvents) Read(ctx context.Context, events []eventref.Owned) ([]trigger.Mail, error) {
	list := mailList{trigger: e.trigger}
	all, err := e.compute(ctx, events, list.bind)
	if errors.Is(err, fields.ErrTooLarge) {
		return nil, trigger.ErrTooLarge
	}
	if err != nil {
		return nil, err
	}
	mails := make([]trigger.Mail, len(all))
	recordedBytes := 0
	for i := range all {
		mails[i] = list.mailOf(all[i])
		recordedBytes += len(mails[i].Values)
	}
	if recordedBytes > maxRecordedBytes && len(mails) > 1 {
		return nil, trigger.ErrTooLarge
	}
	return mails, nil
}

// mailList is the select list of a trigger's mails: the fields, the condition, and the properties that the recorded event has too.
type mailList struct {
	trigger  *catalog.Trigger
	names    []string // of the fields
	recorded []schema.Property
}

func (l *mailList) bind(sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
	var text string
	if l.trigger.Select != nil {
		text = l.trigger.Select.Text
	}
	q, err := l.trigger.OnEvent.FieldsAndCondition(text, sch, opt)
	if err != nil {
		return nil, err
	}
	*l = mailList{trigger: l.trigger}
	for _, item := range q.Items[:len(q.Items)-1] {
		l.names = append(l.names, item.Name)
	}
	record, records := sch.Event(l.trigger.Rules().Record)
	if !records {
		return q, nil
	}
	fired, _ := sch.EventByID(q.From)
	for _, p := range fired.Props {
		if _, shared := record.Prop(p.Name); shared {
			l.recorded = append(l.recorded, p)
			q.Items = append(q.Items, fields.Property(fired, p.ID))
		}
	}
	return q, nil
}

func (l *mailList) mailOf(v fields.Values) trigger.Mail {
	condition := len(l.names)
	mail := trigger.Mail{Missing: v.Missing, Holds: v.Values[condition].I != 0, Time: v.Time}
	if l.trigger.Rules().Record != "" {
		mail.Values = eventref.EncodeValues(l.recorded, v.Values[condition+1:])
	}
	sent := fields.Values{Values: v.Values[:condition]}
	if v.Errors != nil {
		mail.Error = v.Errors[condition]
		if cmp.Or(v.Errors[:condition]...) != "" {
			sent.Errors = v.Errors[:condition]
		}
	}
	if len(l.names) > 0 {
		mail.Fields = sent.AppendJSON(nil, l.names)
	}
	return mail
}

// Latest implements trigger.Events.
func (e triggerEvents) Latest(ctx context.Context, contact string) (eventref.Ref, error) {
	return e.d.host.LatestEvent(ctx, e.trigger.Base, contact, func(sch *schema.Schema) (*plan.Query, error) {
		return e.trigger.OnEvent.Fields("", sch, bind.Options{Clock: e.d.host.Clock(sch)})
	})
}
