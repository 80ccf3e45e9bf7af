package entity

import (
	"context"
	"fmt"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Touch returns a part that changes nothing of the contacts that Prepare will write to, or nil if there are none. Written under an
// operation, it holds back their transitions.
func (b *Batch) Touch() change.Part {
	var contacts []string
	for _, s := range b.states {
		for _, e := range s.events {
			if e.holder != "" && !e.removed && (e.holder != s.entry.Owner || e.ID != e.stored.id) {
				contacts = append(contacts, e.holder, s.entry.Owner)
			}
		}
	}
	if contacts == nil {
		return nil
	}
	part := &change.Upsert{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(contacts))) {
		part.IDs.AppendString(id)
	}
	return part
}

// Prepare brings the stored events to their owners, and returns the parts that add, correct and remove events there.
func (b *Batch) Prepare(ctx context.Context) (parts []change.Part, _ error) {
	for target, t := range b.Preset.Targets {
		if t.Kind == preset.Objects {
			parts = append(parts, b.leaveFormerOwners(target)...)
			continue
		}
		for _, s := range b.states {
			if err := b.gather(ctx, s, target); err != nil {
				return nil, err
			}
		}
		parts = slices.Concat(parts, b.removals(target), b.corrections(target))
	}
	return parts, nil
}

// gather gives the owner of an entity its events in a target. Loaded ones first get their ids, by which they are moved and corrected.
func (b *Batch) gather(ctx context.Context, s *state, target int) error {
	elsewhere := map[string][]uint64{}
	for i, e := range s.events {
		if e.target != target || e.holder == "" || e.removed {
			continue
		}
		if e.ID == 0 && e.holder != s.entry.Owner {
			e.ID = (e.stored.hash + 2*uint64(i)) | 1
		}
		if e.ID != e.stored.id {
			if err := b.replace(ctx, e); err != nil {
				return err
			}
		}
		if e.holder != s.entry.Owner {
			elsewhere[e.holder] = append(elsewhere[e.holder], e.ID)
		}
	}
	for holder, ids := range elsewhere {
		if _, err := b.Node.MoveEvents(ctx, b.Schema, holder, s.entry.Owner, b.typeOf(target).ID, ids); err != nil {
			return err
		}
	}
	return nil
}

// replace writes an event in the place of its stored form, which fires nothing.
func (b *Batch) replace(ctx context.Context, e *event) error {
	parts := []change.Part{removalOf(e), node.CopyOfEvents(b.typeOf(e.target), e.holder, []eval.ContactEvent{e.ContactEvent})}
	change.MessagesOf(parts[1]).Earliest = []int64{e.Time}
	_, err := b.Node.Write(ctx, b.Schema, &change.Change{Parts: parts}, node.Batch{Whole: true})
	return err
}

func removalOf(events ...*event) change.Part {
	part := &change.DeleteEvents{Event: events[0].Event}
	for _, e := range events {
		part.IDs.AppendString(e.holder)
		part.Times = append(part.Times, e.stored.time)
		part.Hashes = append(part.Hashes, e.stored.hash)
	}
	return part
}

func (b *Batch) removals(target int) []change.Part {
	var removed []*event
	for _, s := range b.states {
		for _, e := range s.events {
			if e.target == target && e.removed && e.holder != "" {
				removed = append(removed, e)
			}
		}
	}
	if removed == nil {
		return nil
	}
	return []change.Part{removalOf(removed...)}
}

// corrections returns the part with the new and the changed events of a target, if there are any.
func (b *Batch) corrections(target int) []change.Part {
	var events []eval.ContactEvent
	var owners []string
	for _, s := range b.states {
		for _, e := range s.events {
			if e.target == target && e.changed && !e.removed {
				events = append(events, eval.ContactEvent{Event: e.Event, Time: e.Time, ID: e.ID, Props: e.Props})
				owners = append(owners, s.entry.Owner)
			}
		}
	}
	if events == nil {
		return nil
	}
	part := node.CopyOfEvents(b.typeOf(target), owners[0], events).(*change.Track)
	change.Reassign(part, func(row int, _ []byte) []byte { return []byte(owners[row]) })
	part.Corrects = true
	part.Messages.Earliest = part.Times
	return []change.Part{part}
}

// leaveFormerOwners returns the part that deletes the objects of a target that go to another contact, if there are any.
func (b *Batch) leaveFormerOwners(target int) []change.Part {
	part := &change.Objects{Event: b.typeOf(target).ID, Delete: true}
	for _, s := range b.states {
		if s.Target == target && s.formerOwner != s.entry.Owner {
			part.IDs.AppendString(s.formerOwner)
			part.Objects.AppendString(s.ID)
			part.Messages.Earliest = append(part.Messages.Earliest, s.entry.Time) // as a statement, it would keep the object from returning
		}
	}
	if part.Rows() == 0 {
		return nil
	}
	return []change.Part{part}
}

// MoveAll gives another contact the events with ids that a contact has in the preset's targets. It needs no lock, and may be repeated.
func (b *Batch) MoveAll(ctx context.Context, from, to string) error {
	for target, t := range b.Preset.Targets {
		if t.Kind != preset.Events || b.typeOf(target) == nil {
			continue
		}
		text := fmt.Sprintf("SELECT event_id FROM %s WHERE contact = $1 AND event_id IS NOT NULL", lex.Quote(b.Names[target], '"'))
		rows, err := b.Query(ctx, b.Schema, text, schema.Value{Kind: schema.KindText, S: from})
		if err != nil {
			return err
		}
		ids := make([]uint64, len(rows))
		for i, r := range rows {
			ids[i] = uint64(r[0].I)
		}
		if _, err := b.Node.MoveEvents(ctx, b.Schema, from, to, b.typeOf(target).ID, ids); err != nil {
			return err
		}
	}
	return nil
}
