package node

import (
	"context"
	"encoding/json"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/trigger"
	"github.com/musterdb/muster/engine/rowtext"
	"github.com/musterdb/muster/storage/schema"
)

// triggerHost is the node as a trigger.Host.
type triggerHost struct{ n *Node }

// Save writes progress to the catalog.
func (h triggerHost) Save(ctx context.Context, base schema.BaseID, p *catalog.Progress) error {
	_, err := h.n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpAdvanceTrigger, Base: base, Trigger: &catalog.TriggerChange{Progress: p}})
	return err
}

// Open subscribes to a trigger's segment.
func (h triggerHost) Open(ctx context.Context, t *catalog.Trigger) (trigger.Stream, error) {
	sch := h.n.cat.BaseByID(t.Base)
	if sch == nil {
		return nil, errBaseDropped
	}
	from, err := ParsePosition(t.Position)
	if err != nil {
		return nil, err
	}
	sub, err := h.n.Subscribe(ctx, sch, SubscribeOptions{Segments: []schema.SegmentID{t.Segment}, From: &from})
	if err != nil {
		return nil, err
	}
	return triggerStream{sub}, nil
}

// triggerStream is a subscription as a trigger.Stream.
type triggerStream struct{ *Subscription }

type triggerPosition struct{ Position }

// Listing says that the position lies among the members of FROM START.
func (p triggerPosition) Listing() bool { return p.listing != 0 }

// Position returns the place after all that Poll has returned.
func (s triggerStream) Position() trigger.Position { return triggerPosition{s.Subscription.Position()} }

// Poll returns the next transitions, without fields: those are read when a request is made, as for parked ones.
func (s triggerStream) Poll(ctx context.Context, most int) ([]trigger.Transition, bool, error) {
	polled, err := s.Subscription.Poll(ctx, most)
	out := make([]trigger.Transition, len(polled))
	for i := range polled {
		t := &polled[i]
		out[i] = trigger.Transition{Contact: t.Contact, Entered: t.Entered, Initial: t.Initial, At: t.At, Number: t.Number, After: triggerPosition{t.Position}}
	}
	_, caughtUp := s.CaughtUp()
	return out, caughtUp, err
}

// Names returns what the base and the segment are called.
func (h triggerHost) Names(t *catalog.Trigger) (base, segment string) {
	if sch := h.n.cat.BaseByID(t.Base); sch != nil {
		return sch.Name, t.SegmentName(sch)
	}
	return "", ""
}

// Fields returns the trigger's attributes of a contact as a JSON object.
func (h triggerHost) Fields(t *catalog.Trigger, contact string) (json.RawMessage, error) {
	names := t.Fields
	if len(names) == 0 {
		return nil, nil
	}
	sch, attrs := h.n.cat.BaseByID(t.Base), make([]schema.AttrID, len(names))
	if sch == nil {
		return nil, errBaseDropped
	}
	for i, name := range names {
		a, ok := sch.Attr(name)
		if !ok {
			return nil, catalog.ErrRevised
		}
		attrs[i] = a.ID
	}
	id := []byte(contact)
	values, err := attributesOf(h.n.groupOf(id, sch).sm.shard(sch.Base), id, attrs)
	if err != nil {
		return nil, err
	}
	var object []byte
	for i, name := range names {
		object = rowtext.AppendJSONText(append(object, ','), name)
		object = rowtext.AppendJSONValue(append(object, ':'), values[i])
	}
	object[0] = '{'
	return append(object, '}'), nil
}
