package fields

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file finds events that have no serial: those that have fired before version 10 of the cluster, and those that have never fired.

// LatestEvent returns the event of a contact that has the latest time, among those of the type that a select list is over. The Ref
// is empty if there is none.
func LatestEvent(ctx context.Context, list *plan.Query, of *schema.EventType, contact string, run Select) (ref eventref.Ref, err error) {
	b := &eventBatch{batch: batch{list: list}, of: of}
	q := b.withFields(b.hashedColumns(), 0, 0)
	q.Where = ofContacts([]string{contact}, nil)
	q.Order = []plan.Order{{Item: timeColumn, Desc: true}}
	q.Limit = 1
	err = run(ctx, q, func(rec arrow.Record) error {
		if rec.NumRows() == 0 {
			return nil
		}
		_, event, err := b.eventAt(q, rec, 0)
		ref = eventref.Ref(event.AppendHashed(nil, of.Props))
		return err
	})
	return ref, err
}

func (b *eventBatch) hashedColumns() []schema.PropID {
	columns := []schema.PropID{schema.PropContact, schema.PropTime, schema.PropEventID}
	for _, p := range b.of.Props {
		columns = append(columns, p.ID)
	}
	return columns
}

// eventAt returns the event in a row that begins with the hashedColumns.
func (b *eventBatch) eventAt(q *plan.Query, rec arrow.Record, row int) (contact string, _ *eventref.Event, _ error) {
	head := make([]schema.Value, keyColumn+1+len(b.of.Props))
	err := readRow(head, q, rec, row)
	return head[contactColumn].S, &eventref.Event{Time: head[timeColumn].I, ID: uint64(head[keyColumn].I), Values: head[keyColumn+1:]}, err
}

// fillByContents looks for the events whose serials are not stored, and for those whose references have none.
func (b *eventBatch) fillByContents(ctx context.Context, lost, withoutSerials []string) error {
	lost = slices.DeleteFunc(lost, func(id string) bool {
		_, unique := b.events[id].Ref.UniqueID()
		return !unique && !b.events[id].Ref.HasHashes()
	})
	b.selectRows = b.selectByContents
	if err := b.fill(ctx, lost, 0, len(b.list.Items)); err != nil {
		return err
	}
	return b.fill(ctx, withoutSerials, 0, len(b.list.Items))
}

// likeness says how well a stored event fits a reference. One with a serial takes only what is certainly its event: one that was
// deleted and loaded again under its id, or that a merge has copied before the migration.
func (b *eventBatch) likeness(ref eventref.Ref, event *eventref.Event) eventref.Likeness {
	switch id, unique := ref.UniqueID(); {
	case ref.Serial() == 0:
		return ref.Likeness(event, b.of)
	case unique && id == event.ID && ref.Time() == event.Time, ref.HasHashes() && ref.Likeness(event, b.of) == eventref.Equal:
		return eventref.Equal
	}
	return eventref.Unlike
}

// selectByContents gives each event the row that fits it best. Either all references have serials, or none.
func (b *eventBatch) selectByContents(ctx context.Context, ids []string, from, to int) error {
	byContact := map[string][]string{}
	best := map[string]eventref.Likeness{}
	for _, id := range ids {
		e := b.events[id]
		byContact[e.Contact] = append(byContact[e.Contact], id)
	}
	columns := b.hashedColumns()
	q := b.atTimes(b.withFields(columns, from, to), ids)
	if b.events[ids[0]].Ref.Serial() != 0 { // an event with another serial has a mail of its own
		where := q.Where.(*plan.And)
		where.Terms = append(where.Terms, &plan.IsNull{X: Property(b.of, schema.PropSerial).X})
	}
	return b.run(ctx, q, func(rec arrow.Record) error {
		for row := range int(rec.NumRows()) {
			contact, event, err := b.eventAt(q, rec, row)
			if err != nil {
				return err
			}
			for _, id := range byContact[contact] {
				likeness := b.likeness(b.events[id].Ref, event)
				if likeness <= best[id] {
					continue
				}
				best[id] = likeness
				b.values[id].Missing = false
				if err := b.takeRow(b.values[id], rec.Columns()[len(columns):], row, from); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
