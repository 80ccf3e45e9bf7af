package consent

import (
	"context"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog/tables"
	records "github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A true consent lifts its contact's withdrawal. A person who has come back looks the same as the row of a stale file, so the writer is
// told how many there were.

// Lifts counts the contacts whose withdrawn consent some writes have lifted, on any channel. It is safe for concurrent use.
type Lifts struct {
	mu      sync.Mutex
	persons map[int64]struct{}
}

type liftsKey struct{}

// CountLifts returns a context whose writes are counted, as are those that ForeseeLifts is told of.
func CountLifts(ctx context.Context) (context.Context, *Lifts) {
	l := &Lifts{}
	return context.WithValue(ctx, liftsKey{}, l), l
}

func liftsOf(ctx context.Context) *Lifts {
	l, _ := ctx.Value(liftsKey{}).(*Lifts)
	return l
}

// Contacts returns the count so far.
func (l *Lifts) Contacts() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return uint64(len(l.persons))
}

// add does nothing if l is nil.
func (l *Lifts) add(persons []int64) {
	if l == nil || len(persons) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.persons == nil {
		l.persons = map[int64]struct{}{}
	}
	for _, person := range persons {
		l.persons[person] = struct{}{}
	}
}

// consentAndCount is edit.consent, and notes the person if that has lifted a withdrawal.
func (w *consentWrite) consentAndCount(e *edit, c contact, isNew bool) {
	before := e.standingWithdrawals(c)
	e.consent(c.Recipient, isNew)
	if before > 0 && e.standingWithdrawals(c) < before {
		w.lifted = append(w.lifted, c.Person)
	}
}

// standingWithdrawals counts the stored copies of the noes that have followed a yes.
func (e *edit) standingWithdrawals(c contact) int {
	return len(slices.DeleteFunc(e.standing(c.Recipient).Refusals(), func(c tables.Choice) bool {
		return c.Kind != tables.Withdrawal || c.IsDeclined() || c.IsUnconfirmed()
	}))
}

// MayLift says whether a write of contacts could lift anything.
func (r Record) MayLift() bool {
	return slices.ContainsFunc(r.base.Channels, func(ch schema.Segment) bool { return r.table(ch.Name).Len() > 0 })
}

// ForeseeLifts counts what a write would lift, for a dry run. It changes nothing, and does nothing without CountLifts.
func (r Record) ForeseeLifts(ctx context.Context, parts []change.Part) error {
	if liftsOf(ctx) == nil || !r.MayLift() {
		return nil
	}
	channels, err := r.channels()
	if err != nil {
		return err
	}
	for _, ch := range channels {
		w := &consentWrite{channel: ch, rows: rowsThatWrite(parts, ch.consentAttributes())}
		if err := w.foresee(ctx); err != nil {
			return err
		}
		liftsOf(ctx).add(w.lifted)
	}
	return nil
}

// foresee follows each row with the contact that the shard would make of it.
func (w *consentWrite) foresee(ctx context.Context) error {
	reader, err := w.newRowReader()
	if err != nil {
		return err
	}
	isRecorded := w.table(w.definition.Name).KeyTest(len(w.rows))
	rows := slices.DeleteFunc(w.rows, func(row writtenRow) bool {
		written := reader.read(row)
		return !isRecorded(written.Person) && !isRecorded(written.Address.Key)
	})
	if len(rows) == 0 {
		return nil
	}
	stored, err := w.readValues(ctx, idsOf(rows), w.attributes())
	if err != nil {
		return err
	}
	e := w.newEdit(w.definition.Name)
	for _, row := range rows {
		values, exists := stored[row.id]
		if exists && row.part.OnlyNew || !exists && row.part.Existing {
			continue
		}
		var was contact
		reader.stored = map[schema.AttrID]schema.Value{}
		if exists {
			reader.stored = values
			was = reader.read(writtenRow{part: &change.Upsert{}, id: row.id})
		}
		w.follow(e, was, reader.read(row), true, true)
	}
	return nil
}

// readValues returns some attributes of those of some contacts that exist.
func (ch *channel) readValues(ctx context.Context, ids []string, attrs []plan.Attr) (map[string]map[schema.AttrID]schema.Value, error) {
	q, err := bind.Rows(bind.ContactsTable, nil, ch.boundTo, bind.Options{Clock: ch.address.Env.Clock})
	if err != nil {
		return nil, err
	}
	for _, a := range attrs {
		q.Items = append(q.Items, plan.Item{X: &a})
	}
	q.Visible = len(q.Items)
	q.Where = amongIDs(ids)
	byID := map[string]map[schema.AttrID]schema.Value{}
	return byID, ch.node.Select(linearizable(ctx), q, ch.boundTo, func(rec arrow.Record) error {
		for row := range int(rec.NumRows()) {
			values := map[schema.AttrID]schema.Value{}
			for i, item := range q.Items {
				v, err := records.ValueAt(rec.Column(i), row, item.X.Type().Type)
				if err != nil {
					return err
				}
				values[item.X.(*plan.Attr).ID] = v.Clone()
			}
			byID[values[schema.AttrIDOf].S] = values
		}
		return nil
	})
}
