package consent

import (
	"context"
	"math"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/catalog/tables"
	records "github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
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

// addSince counts the contacts of a write that have got such a yes between two states of the record. l may be nil.
func (l *Lifts) addSince(before, after *tables.Table, parts []change.Part) {
	if l == nil || before.Version() == after.Version() {
		return
	}
	var persons []int64
	for _, part := range parts {
		upsert, isUpsert := part.(*change.Upsert)
		if !isUpsert {
			continue
		}
		hasFacts := after.KeyTest(upsert.Rows())
		for _, id := range change.Contacts(upsert) {
			person := scalar.PersonKey(id)
			isNew := func(f tables.Fact) bool { return f.Is(tables.Lifting) && !slices.Contains(before.Facts(person), f) }
			if hasFacts(person) && slices.ContainsFunc(after.Facts(person), isNew) {
				persons = append(persons, person)
			}
		}
	}
	l.add(persons)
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
		if err := ch.foreseeLifts(ctx, rowsThatWrite(parts, ch.consentAttributes())); err != nil {
			return err
		}
	}
	return nil
}

// foreseeLifts reads each row as the contact that the shard would make of it.
func (ch *channel) foreseeLifts(ctx context.Context, rows []writtenRow) error {
	reader, err := ch.newRowReader()
	if err != nil {
		return err
	}
	isRefused := ch.refusals().KeyTest(len(rows))
	rows = slices.DeleteFunc(rows, func(row writtenRow) bool {
		written := reader.read(row)
		return !isRefused(written.Person) && !isRefused(written.Address.Key)
	})
	if len(rows) == 0 {
		return nil
	}
	stored, err := ch.readValues(ctx, idsOf(rows), ch.attributes())
	if err != nil {
		return err
	}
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
		if is := reader.read(row); is.answer == yes && ch.wouldLift(was, is) {
			liftsOf(ctx).add([]int64{is.Person})
		}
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

// wouldLift says whether a yes would lift a withdrawal. That outlasts the attribute's no, even through a deletion of the contact.
func (ch *channel) wouldLift(was, is contact) bool {
	rules := ch.facts().On(ch.definition.Name)
	isOwn := func(f tables.Fact) bool { return f.Kind == tables.Withdrawal && f.Person == is.Person }
	if was.answer == yes && !slices.ContainsFunc(rules.Against(is.Person, is.Address.Medium), isOwn) {
		return false
	}
	return rules.WouldLift(tables.Fact{
		Kind: tables.Consent, Channel: ch.definition.Name, Person: is.Person, Address: is.Address.Key, Medium: is.Address.Medium, Serial: math.MaxInt64,
	})
}
