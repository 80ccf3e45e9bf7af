package node

import (
	"context"
	"fmt"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// eventsRequest asks for the events of a contact that have some ids. Its fields travel between nodes.
type eventsRequest struct {
	Contact string
	Event   schema.EventID
	IDs     []uint64
}

var eventsInspection = inspection[eventsRequest, eval.IdentifiedEvents]{"events-by-id", eventsHere}

func eventsHere(_ context.Context, in inspected, q eventsRequest) (found eval.IdentifiedEvents, err error) {
	if s := in.groups[0].sm.Shard(in.schema.Base); s != nil {
		err = s.Read(func(v *storage.View) (err error) {
			found, err = eval.ReadEvents(v, in.schema, []byte(q.Contact), q.Event, q.IDs)
			return err
		})
	}
	return found, err
}

// EventsByID returns those of a contact's events of a type that have one of some ids, the oldest first. It sees every write that was
// acknowledged before. The id 0 stands for all events without one.
func (n *Node) EventsByID(ctx context.Context, sch *schema.Schema, contact string, event schema.EventID, ids []uint64) (eval.IdentifiedEvents, error) {
	return n.readEvents(ctx, sch, eventsRequest{contact, event, ids})
}

func (n *Node) readEvents(ctx context.Context, sch *schema.Schema, q eventsRequest) (eval.IdentifiedEvents, error) {
	ctx, _ = consistency.With(ctx, consistency.Demand{})
	return eventsInspection.readContact(ctx, n, q.Contact, sch, q)
}

// MoveEvents gives another contact the events that EventsByID returns, as a merge gives it all, and returns how many there were. It
// creates that contact if need be. They fire no trigger again, and their waiting mails follow them. Where both contacts have an id, the
// event of the new owner stays.
//
// After an error both may have the events, and the same call finishes the move.
func (n *Node) MoveEvents(ctx context.Context, sch *schema.Schema, from, to string, event schema.EventID, ids []uint64) (moved int, err error) {
	if from == to {
		return 0, nil
	}
	found, err := n.readEvents(ctx, sch, eventsRequest{from, event, ids})
	if err != nil || len(found.Events) == 0 {
		return 0, err
	}
	// The operation keeps the new owner's mails waiting until their events are there. A repeated call continues it.
	op := live.Operation{ID: xxh3.Hash(fmt.Appendf(nil, "move %q %q %d %x", from, to, event, ids)) | 1, Cause: transition.Merge}
	ctx = WithOperation(ctx, op)
	owner := &change.Upsert{}
	owner.IDs.AppendString(to)
	if err := n.writeWhole(ctx, sch, owner); err != nil {
		return 0, err
	}
	var serials []uint64
	for _, e := range found.Events {
		if e.Serial != 0 {
			serials = append(serials, e.Serial)
		}
	}
	err = n.delivery.MoveMails(ctx, sch, from, to, event, serials, func() error {
		if err := n.copyLacking(ctx, sch, eventsRequest{to, event, ids}, found.Events); err != nil {
			return err
		}
		return n.writeWhole(ctx, sch, removalOf(from, found))
	})
	if err != nil {
		return 0, err
	}
	_, err = n.EndOperation(ctx, sch, op.ID, from, to)
	return len(found.Events), err
}

// copyLacking gives a contact those of some events whose ids it lacks. A type without an ID would store the others a second time.
func (n *Node) copyLacking(ctx context.Context, sch *schema.Schema, owner eventsRequest, events []eval.ContactEvent) error {
	has, err := n.readEvents(ctx, sch, owner)
	lacking := slices.DeleteFunc(slices.Clone(events), func(e eval.ContactEvent) bool {
		return slices.ContainsFunc(has.Events, func(other eval.ContactEvent) bool { return other.ID == e.ID })
	})
	if err != nil || len(lacking) == 0 {
		return err
	}
	typ, _ := sch.EventByID(owner.Event) // they were read under this schema
	return n.writeWhole(ctx, sch, CopyOfEvents(typ, owner.Contact, lacking))
}

// writeWhole writes a part of a move, and fails unless all its rows take effect.
func (n *Node) writeWhole(ctx context.Context, sch *schema.Schema, part change.Part) error {
	done, err := n.Write(ctx, sch, &change.Change{Parts: []change.Part{part}}, Batch{})
	switch {
	case err != nil:
		return err
	case len(done.Rejected) > 0:
		return diag.New(diag.Invalid, diag.Span{}, "the events cannot go to the other contact: %s", done.Rejected[0].Reason)
	case done.Missing > 0:
		return diag.New(diag.Conflict, diag.Span{}, "an event was changed while it went to another contact").WithHint("try again")
	}
	return nil
}

func removalOf(contact string, found eval.IdentifiedEvents) *change.DeleteEvents {
	removal := &change.DeleteEvents{Event: found.Events[0].Event, Codes: make([]uint32, len(found.Events)), Hashes: found.Hashes}
	removal.IDs.AppendString(contact)
	for i := range found.Events {
		removal.Times = append(removal.Times, found.Events[i].Time)
	}
	return removal
}

// CopyOfEvents returns the part that gives a contact some events or objects of one type, with their ids and serials.
func CopyOfEvents(typ *schema.EventType, contact string, events []eval.ContactEvent) change.Part {
	track := &change.Track{Event: typ.ID, Codes: make([]uint32, len(events))}
	track.IDs.AppendString(contact)
	var rows change.Rows
	var objects change.Strings
	for _, e := range events {
		if typ.Object {
			objects.AppendString(e.Props[0].Value.S)
			e.Props = e.Props[1:]
		}
		rows.Begin()
		for _, p := range e.Props {
			prop, _ := typ.Prop(p.Name)
			rows.Put(uint32(prop.ID), prop.Type, change.OpSet, p.Value)
		}
		if e.Serial != 0 {
			serial := schema.Value{Kind: schema.KindKey, I: int64(e.Serial)}
			rows.Put(uint32(schema.PropSerial), serial.Type(), change.OpSet, serial)
		}
		track.Times = append(track.Times, e.Time)
		track.EventIDs = append(track.EventIDs, e.ID)
	}
	if typ.Object {
		return &change.Objects{Event: typ.ID, IDs: track.IDs, Codes: track.Codes, Objects: objects, Props: rows.Columns()}
	}
	if slices.Max(track.EventIDs) == 0 {
		track.EventIDs = nil
	}
	track.Props = rows.Columns()
	return track
}
