package delivery

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// senderHost is what the senders get of the node. It implements trigger.Host.
type senderHost struct{ d *Manager }

// Save writes progress to the catalog. It is not forwarded: a leader that was replaced would overwrite its successor's progress.
func (h senderHost) Save(ctx context.Context, base schema.BaseID, p *catalog.Progress) error {
	return h.d.SaveProgress(ctx, base, p)
}

// SaveProgress is how a sender saves its position. It fails on a node that does not lead the catalog.
func (d *Manager) SaveProgress(ctx context.Context, base schema.BaseID, p *catalog.Progress) error {
	cmd := &catalog.Command{Op: catalog.OpAdvanceTrigger, Base: base, Trigger: &catalog.TriggerChange{Progress: p}}
	return d.host.ProposeCatalogAsLeader(ctx, cmd)
}

// CheckRoom implements trigger.Host.
func (h senderHost) CheckRoom(ctx context.Context, base schema.BaseID) error {
	return h.d.host.CheckRoom(ctx, base)
}

// Open subscribes to a trigger's segment.
func (h senderHost) Open(ctx context.Context, t *catalog.Trigger) (trigger.Stream, error) {
	sch := h.d.cat.BaseByID(t.Base)
	if sch == nil {
		return nil, fsm.ErrBaseDropped
	}
	// The ledgers must not get the new names of the guards before their shards know them.
	if t.Rewrites > 0 && t.Guarding != nil {
		if err := h.d.host.CatchUpLive(ctx, sch); err != nil {
			return nil, err
		}
	}
	from, err := watch.ParsePosition(t.Position)
	if err != nil {
		return nil, err
	}
	sub, err := h.d.host.Subscribe(ctx, sch, watch.Options{Segments: []schema.SegmentID{t.Segment}, From: &from})
	if err != nil {
		return nil, err
	}
	return triggerStream{sub, h.d}, nil
}

// refuseRewritten is called after a schema was read, and before the texts of a trigger are bound under it. It returns catalog.ErrRevised if
// they may be older than a rename.
func (d *Manager) refuseRewritten(t *catalog.Trigger) error {
	if now := d.cat.Trigger(t.Base, t.Name); now != nil && now.ID == t.ID && now.Rewrites != t.Rewrites {
		return catalog.ErrRevised
	}
	return nil
}

// Producer returns a Kafka producer whose connections are checked against the allowed hosts.
func (h senderHost) Producer(t *catalog.Trigger) (trigger.Producer, error) {
	topic, err := broker.NewTopic(t.URL, t.Options, t.Secrets)
	if err != nil {
		return nil, err
	}
	return topic.NewProducer(h.d.cfg.AddressGuard), nil
}

// triggerStream is a subscription as a trigger.Stream.
type triggerStream struct {
	*watch.Subscription
	delivery *Manager
}

// Position returns the place after all that Poll has returned.
func (s triggerStream) Position() trigger.Position { return s.Subscription.Position() }

// Sleep keeps polling while an erasure waits for triggers to say that they have caught up.
func (s triggerStream) Sleep(ctx context.Context, until int64) error {
	if s.delivery.draining.Load() > 0 {
		return s.Wait(ctx)
	}
	return s.Subscription.Sleep(ctx, until)
}

// Poll returns the next transitions, without fields: those are read when a request is made, as for parked ones.
func (s triggerStream) Poll(ctx context.Context, limit int) ([]trigger.Transition, bool, error) {
	// An erasure waits for the trigger to catch up. That must be confirmed by the leaders, whose wake-ups may still be on their way.
	if s.delivery.draining.Load() > 0 {
		s.ConfirmNextPoll()
	}
	polled, err := s.Subscription.Poll(ctx, limit)
	out := make([]trigger.Transition, len(polled))
	for i := range polled {
		t := &polled[i]
		out[i] = trigger.Transition{
			Contact: t.Contact, Entered: t.Entered, Initial: t.Initial, At: t.At, Due: t.Due, Epoch: t.Epoch, KeyOffset: t.KeyOffset,
			Cause: t.Cause, Silent: t.Silent, Number: t.Number, Row: t.Row, After: t.Position, Event: t.Event,
		}
	}
	_, caughtUp := s.CaughtUp()
	return out, caughtUp, err
}

// Names returns what the base and the segment are called.
func (h senderHost) Names(t *catalog.Trigger) (base, segment string) {
	if sch := h.d.cat.BaseByID(t.Base); sch != nil {
		return sch.Name, t.SegmentName(sch)
	}
	return "", ""
}

// Fields returns the trigger's fields of some contacts as JSON objects.
func (h senderHost) Fields(ctx context.Context, t *catalog.Trigger, contacts []string) ([]json.RawMessage, error) {
	if t.Select != nil {
		return h.computedFields(ctx, t, contacts)
	}
	objects := make([]json.RawMessage, len(contacts))
	if len(t.Fields) == 0 {
		return objects, nil
	}
	sch := h.d.cat.BaseByID(t.Base)
	attrs := make([]schema.AttrID, len(t.Fields))
	if sch == nil {
		return nil, fsm.ErrBaseDropped
	}
	for i, name := range t.Fields {
		a, ok := sch.Attr(name)
		if !ok {
			return nil, catalog.ErrRevised
		}
		attrs[i] = a.ID
	}
	places := placesByGroup(sch, contacts)
	return objects, rpc.ForGroups(slices.Collect(maps.Keys(places)), func(_ int, id groupID) error {
		q := fieldsRequest{Base: sch.Base, Names: t.Fields, Attrs: attrs}
		for _, i := range places[id] {
			q.Contacts = append(q.Contacts, contacts[i])
		}
		found, err := fieldsCall.Call(ctx, h.d.router, id, q)
		if err == nil && len(found) < len(q.Contacts) {
			return trigger.ErrTooLarge
		}
		for i, object := range found {
			objects[places[id][i]] = object
		}
		return err
	})
}

const fieldsCall rpc.GroupCall[fieldsRequest, []json.RawMessage] = "trigger-fields"

type fieldsRequest struct {
	Base     schema.BaseID
	Names    []string
	Attrs    []schema.AttrID
	Contacts []string
}

// fieldsHere reads the fields of contacts of one group. It stops after the contact that makes them too large for one request.
func (d *Manager) fieldsHere(ctx context.Context, g fsm.Replica, q fieldsRequest) (objects []json.RawMessage, _ error) {
	if d.cfg.Marker.InCluster() { // the values must not be older than the transition, which another leader may have given
		if err := g.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
	for size := 0; len(objects) < len(q.Contacts) && size <= trigger.MaxFieldBytes; {
		values, err := watch.AttributesOf(g.State.Shard(q.Base), []byte(q.Contacts[len(objects)]), q.Attrs)
		if err != nil {
			return nil, err
		}
		object := fields.Values{Values: values}.AppendJSON(nil, q.Names)
		objects = append(objects, object)
		size += len(object)
	}
	return objects, nil
}

// computedFields is Fields of a trigger that has a select list.
func (h senderHost) computedFields(ctx context.Context, t *catalog.Trigger, contacts []string) ([]json.RawMessage, error) {
	items, err := bind.ParseFields(t.Select.Text)
	if err != nil {
		return nil, err
	}
	all, err := h.d.host.ComputeFields(ctx, t.Base, contacts, nil, func(sch *schema.Schema) (*plan.Query, error) {
		if err := h.d.refuseRewritten(t); err != nil {
			return nil, err
		}
		q, err := bind.Fields(items, sch, bind.Options{Clock: h.d.host.Clock(sch), Tables: h.d.cat.Tables(sch)})
		if known, ok := errors.AsType[*diag.Error](err); ok && known.Code != diag.Unavailable {
			return nil, errors.New("the fields no longer fit the base, and CREATE OR REPLACE TRIGGER can give others: " + known.Msg)
		}
		return q, err
	})
	if errors.Is(err, fields.ErrTooLarge) {
		return nil, trigger.ErrTooLarge
	}
	names := bind.FieldNames(items)
	objects := make([]json.RawMessage, len(all))
	for i, values := range all {
		objects[i] = values.AppendJSON(nil, names)
	}
	return objects, err
}
