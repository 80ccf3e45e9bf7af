package fields

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// OfEvents is Of for some events of a type. The select list is over that type. All values of an event come from one statement.
func OfEvents(ctx context.Context, list *plan.Query, of *schema.EventType, events []eventref.Owned, run Select) ([]Values, error) {
	b := &eventBatch{batch: batch{list: list, run: run, values: map[string]*Values{}}, of: of, events: map[string]eventref.Owned{}}
	all := make([]Values, len(events))
	var withSerials, withoutSerials []string
	for i, e := range events {
		all[i] = Values{Values: make([]schema.Value, len(list.Items)), Missing: true, Time: e.Ref.Time()}
		if e.Contact == "" {
			continue
		}
		id := strconv.Itoa(i)
		b.events[id] = e
		b.values[id] = &all[i]
		if e.Ref.Serial() != 0 {
			withSerials = append(withSerials, id)
		} else {
			withoutSerials = append(withoutSerials, id)
		}
	}
	if err := b.fillBySerials(ctx, withSerials); err != nil {
		return nil, err
	}
	if err := b.fillByContents(ctx, b.missing(withSerials), withoutSerials); err != nil {
		return nil, err
	}
	if slices.ContainsFunc(all, func(v Values) bool { return v.Errors != nil }) {
		return all, b.readAroundErrors(ctx, events, all)
	}
	return all, nil
}

// eventBatch is the events of one call. Their ids are their places in it.
type eventBatch struct {
	batch
	of     *schema.EventType
	events map[string]eventref.Owned
}

// missing returns those of some events for which no statement has answered or failed.
func (b *eventBatch) missing(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !b.values[id].Missing || b.values[id].Errors != nil })
}

// readAroundErrors reads the events again, each without the values that fail for it. The search for those has taken many statements,
// between which an event may have changed.
func (b *eventBatch) readAroundErrors(ctx context.Context, events []eventref.Owned, all []Values) error {
	alike := map[string][]int{}
	for i := range all {
		pattern := fmt.Sprint(all[i].sound())
		alike[pattern] = append(alike[pattern], i)
	}
	for _, group := range alike {
		sound := all[group[0]].sound()
		list := *b.list
		list.Items = pick(list.Items, sound)
		again, err := OfEvents(ctx, &list, b.of, pick(events, group), b.run)
		if err != nil {
			return err
		}
		for k, i := range group {
			all[i].replace(sound, &again[k])
		}
	}
	return nil
}

// sound returns the indexes of the values that have no error.
func (v *Values) sound() (fields []int) {
	for i := range v.Values {
		if v.Errors == nil || v.Errors[i] == "" {
			fields = append(fields, i)
		}
	}
	return fields
}

// replace takes some values from a later read, which has only those.
func (v *Values) replace(fields []int, later *Values) {
	v.Missing = later.Missing
	v.Time = later.Time
	for k, field := range fields {
		v.Values[field] = later.Values[k]
		if later.Errors != nil && later.Errors[k] != "" {
			v.fail(field, later.Errors[k])
		}
	}
}

func pick[T any](all []T, indexes []int) []T {
	some := make([]T, len(indexes))
	for k, i := range indexes {
		some[k] = all[i]
	}
	return some
}

// fillBySerials looks for each event at the time at which it fired, and follows those that a correction has given another.
func (b *eventBatch) fillBySerials(ctx context.Context, ids []string) (err error) {
	b.selectRows = func(ctx context.Context, ids []string, from, to int) error {
		return b.selectBySerials(ctx, b.atTimes(b.withFields(serialColumns, from, to), ids), ids, func(id string, time int64, fields []arrow.Array, row int) error {
			b.values[id].Missing = false
			b.values[id].Time = time
			return b.takeRow(b.values[id], fields, row, from)
		})
	}
	for len(ids) > 0 && err == nil {
		err = b.fill(ctx, ids, 0, len(b.list.Items))
		if err == nil {
			ids, err = b.findTimes(ctx, b.missing(ids))
		}
	}
	return err
}

// findTimes notes the times of those of some events that are stored at other ones than were expected, and returns these events.
func (b *eventBatch) findTimes(ctx context.Context, ids []string) (moved []string, err error) {
	if len(ids) == 0 {
		return nil, nil
	}
	q := b.withFields(serialColumns, 0, 0)
	q.Clock += schema.MaxAheadOfClock.Milliseconds()
	q.Where = &plan.And{Terms: []plan.Expr{b.ofTheirContacts(ids)}}
	err = b.selectBySerials(ctx, q, ids, func(id string, time int64, _ []arrow.Array, _ int) error {
		if b.values[id].Time != time {
			b.values[id].Time = time
			moved = append(moved, id)
		}
		return nil
	})
	return moved, err
}

// The columns of a statement before the fields.
const (
	contactColumn = iota
	timeColumn
	keyColumn // the serial, or the id
)

var serialColumns = []schema.PropID{schema.PropContact, schema.PropTime, schema.PropSerial}

// selectBySerials narrows a statement to some events, and calls use with the row of each. Its condition must be a plan.And.
func (b *eventBatch) selectBySerials(ctx context.Context, q *plan.Query, ids []string, use func(id string, time int64, fields []arrow.Array, row int) error) error {
	type event struct {
		contact string
		serial  int64
	}
	wanted := make(map[event][]string, len(ids))
	serials := make([]int64, len(ids))
	for i, id := range ids {
		serials[i] = int64(b.events[id].Ref.Serial())
		e := event{b.events[id].Contact, serials[i]}
		wanted[e] = append(wanted[e], id)
	}
	// A value that fails for another event of the same contact and time must not fail the statement.
	where := q.Where.(*plan.And)
	where.Terms = append(where.Terms, among(q.Items[keyColumn].X, serials))
	return b.run(ctx, q, func(rec arrow.Record) error {
		head := make([]schema.Value, len(serialColumns))
		for row := range int(rec.NumRows()) {
			if err := readRow(head, q, rec, row); err != nil {
				return err
			}
			for _, id := range wanted[event{head[contactColumn].S, head[keyColumn].I}] {
				if err := use(id, head[timeColumn].I, rec.Columns()[len(head):], row); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// readRow reads the first values of a row. They alias the record.
func readRow(dst []schema.Value, q *plan.Query, rec arrow.Record, row int) (err error) {
	for i := 0; i < len(dst) && err == nil; i++ {
		dst[i], err = answer.ValueAt(rec.Column(i), row, q.Items[i].X.Type().Type)
	}
	return err
}

// Property returns a property of an event type as an item of a select list.
func Property(of *schema.EventType, id schema.PropID) plan.Item {
	p, _ := of.PropByID(id)
	return plan.Item{X: &plan.Prop{Name: p.Name, T: plan.Type{Type: p.Type}, ByEvent: map[schema.EventID]schema.PropID{of.ID: id}}}
}

// withFields returns the plan of some properties and then some fields, for all events of the type.
func (b *eventBatch) withFields(props []schema.PropID, from, to int) *plan.Query {
	q := *b.list
	q.Items = nil
	for _, id := range props {
		q.Items = append(q.Items, Property(b.of, id))
	}
	q.Items = append(q.Items, b.list.Items[from:to]...)
	q.Visible = len(q.Items)
	return &q
}

func (b *eventBatch) ofTheirContacts(ids []string) plan.Expr {
	var contacts []string
	var rows []uint32
	for _, id := range ids {
		contacts = append(contacts, b.events[id].Contact)
		rows = append(rows, b.events[id].Row)
	}
	return ofContacts(contacts, rows)
}

// among returns the condition that a value is one of some numbers.
func among(x plan.Expr, numbers []int64) plan.Expr {
	in := &plan.In{X: x}
	for _, n := range slices.Compact(slices.Sorted(slices.Values(numbers))) {
		in.Values = append(in.Values, schema.Value{Kind: x.Type().Kind, I: n})
	}
	return in
}

func ofContacts(contacts []string, rows []uint32) plan.Expr {
	in := &plan.In{X: &plan.Attr{ID: schema.AttrIDOf, T: plan.Of(schema.KindText)}, Rows: rows}
	for _, contact := range contacts {
		in.Values = append(in.Values, schema.Value{Kind: schema.KindText, S: contact})
	}
	return in
}

// timeMargin widens the range of times in which events are looked for, in ms. Blocks keep coarse times, so an event at an end of the
// range costs a second look, and all events of a send have one time. It is no round span, at which another send would lie.
const timeMargin = 53 * 60 * 1000

// atTimes narrows a plan of withFields to the events that have one of the contacts and one of the times of some of the batch's.
func (b *eventBatch) atTimes(q *plan.Query, ids []string) *plan.Query {
	instants := make([]int64, len(ids))
	for i, id := range ids {
		instants[i] = b.values[id].Time
	}
	// A statement sees no event after its clock, and an event's time may lie ahead of the base's.
	q.Clock = max(q.Clock, slices.Max(instants))
	time := q.Items[timeColumn].X
	// The range tells the shards which blocks to read.
	q.Where = &plan.And{Terms: []plan.Expr{
		&plan.Cmp{Op: plan.Ge, X: time, Y: plan.IntConst(schema.KindTimestamp, slices.Min(instants)-timeMargin)},
		&plan.Cmp{Op: plan.Le, X: time, Y: plan.IntConst(schema.KindTimestamp, slices.Max(instants)+timeMargin)},
		b.ofTheirContacts(ids), among(time, instants),
	}}
	return q
}
