package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The opt-outs in events and objects that are not stored, and from which a consent is computed.
//
//   - An object gets the cells that say no, as a contact does.
//   - An event cannot be stored in part, because its corrected row would then be a second one. It becomes an unsubscribe at its time, with a
//     topic that stands for its type. A later event that makes the consent true lifts that one topic.

func topicOfType(typ schema.EventID) string { return "type " + strconv.Itoa(int(typ)) }

// termsOfChannel is a channel whose consent reads a type.
type termsOfChannel struct {
	*channel
	*channelplan.RowTerms
}

// IsReadByConsent says whether a channel reads a type of events or objects.
func (r Record) IsReadByConsent(typ schema.EventID) bool {
	for i := range r.base.Channels {
		if slices.Contains(r.eventsOf(&r.base.Channels[i]), typ) {
			return true
		}
	}
	return false
}

func (r Record) termsOver(event schema.EventID) (all []termsOfChannel, _ error) {
	if !r.IsReadByConsent(event) || r.node.Catalog().ClusterVersion() < catalog.VersionOfSafeDefaults {
		return nil, nil
	}
	channels, err := r.channels()
	if err != nil {
		return nil, err
	}
	for _, ch := range channels {
		typ, exists := ch.boundTo.EventByID(event)
		if !exists {
			continue
		}
		opt := bind.Options{Clock: ch.address.Env.Clock, Tables: r.node.Tables(ch.boundTo)}
		terms, err := channelplan.BindRowTerms(ch.definition, typ, ch.address.Env, ch.boundTo, opt)
		if err != nil {
			return nil, err
		}
		if terms.Holds != nil {
			all = append(all, termsOfChannel{ch, terms})
		}
	}
	return all, nil
}

// ConsentProperties returns the properties of a type that StoreComputedOptOuts reads. canOptOut is false if no row is an opt-out.
func (r Record) ConsentProperties(typ *schema.EventType) (props []schema.Property, canOptOut bool, _ error) {
	channels, err := r.termsOver(typ.ID)
	for _, p := range typ.Props {
		if slices.ContainsFunc(channels, func(ch termsOfChannel) bool { return slices.Contains(ch.Props, p.ID) }) {
			props = append(props, p)
		}
	}
	return props, channels != nil, err
}

func typeOf(rows change.Part) schema.EventID {
	if objects, isObjects := rows.(*change.Objects); isObjects {
		return objects.Event
	}
	return rows.(*change.Track).Event
}

// answerOf returns what one of some events or objects says.
func (ch termsOfChannel) answerOf(rows change.Part, row int) channelplan.RowAnswer {
	typ, _ := ch.boundTo.EventByID(typeOf(rows))
	return ch.Answer(func(id schema.PropID) schema.Value {
		p, _ := typ.PropByID(id)
		switch rows := rows.(type) {
		case *change.Track:
			if id == schema.PropTime {
				return schema.Value{Kind: schema.KindTimestamp, I: rows.Times[row]}
			}
		case *change.Objects:
			if p.Name == schema.ObjectID {
				return schema.Value{Kind: schema.KindText, S: string(rows.Objects.At(row))}
			}
		}
		for _, c := range change.Columns(rows) {
			if c.ID == uint32(id) && c.Type == p.Type {
				return c.Stored(row)
			}
		}
		return schema.Value{}
	})
}

// StoreComputedOptOuts records the opt-outs in events or objects that are not stored. It returns the cells that it has written into
// objects, with the ids of their properties.
func (r Record) StoreComputedOptOuts(ctx context.Context, rows change.Part) (written []Cell, _ error) {
	channels, err := r.termsOver(typeOf(rows))
	if err != nil || channels == nil {
		return nil, err
	}
	var ids []string
	for _, id := range change.Contacts(rows) {
		ids = append(ids, string(id))
	}
	ids, err = identity.Of(r.node, r.schema()).Current(linearizable(ctx), ids)
	if err != nil {
		return nil, err
	}
	objects, isObjects := rows.(*change.Objects)
	for _, ch := range channels {
		var unwritable []int
		for row := range ids {
			isYes := func(other termsOfChannel) bool { return other.answerOf(rows, row).IsYes }
			switch answer := ch.answerOf(rows, row); {
			case !answer.IsNo:
			case !isObjects || slices.ContainsFunc(channels, isYes): // the same cells must not opt in to another channel
				unwritable = append(unwritable, row)
			default:
				cells, err := ch.writeIntoObject(ctx, objects, row, ids[row], answer.ByExisting)
				if err != nil {
					return nil, err
				}
				written = append(written, cells...)
			}
		}
		if err := ch.unsubscribe(ctx, rows, unwritable, ids); err != nil {
			return nil, err
		}
	}
	return written, nil
}

// writeIntoObject writes the cells of a row that the terms read. It creates no contact, and the object only if told to.
func (ch termsOfChannel) writeIntoObject(ctx context.Context, rows *change.Objects, row int, contact string, creates bool) (cells []Cell, _ error) {
	known, err := ch.node.Known(linearizable(ctx), ch.schema(), []string{contact})
	if err != nil {
		return nil, err
	}
	object := &change.Objects{Event: rows.Event}
	object.IDs.AppendString(contact)
	object.Objects.Append(rows.Objects.At(row))
	if !creates {
		object.If = change.MustExist
	}
	if rows.Messages.Times != nil {
		object.Messages.Times = rows.Messages.Times[row : row+1]
	}
	var values change.Rows
	values.Begin()
	for i := range rows.Props {
		if c := &rows.Props[i]; slices.Contains(ch.Props, schema.PropID(c.ID)) && c.Op(row) == change.OpSet {
			values.Put(c.ID, c.Type, change.OpSet, c.Value(row))
			cells = append(cells, Cell{row, schema.AttrID(c.ID)})
		}
	}
	object.Props = values.Columns()
	if known[0] {
		_, err = ch.node.Write(ctx, ch.schema(), &change.Change{Parts: []change.Part{object}}, node.Batch{})
	}
	return cells, err
}

// unsubscribe records some of the rows, unless the stored ones have a later answer or the same. ids has the contact of each row.
func (ch termsOfChannel) unsubscribe(ctx context.Context, rows change.Part, noes []int, ids []string) error {
	rowsOf, err := ch.rowsByContact(ctx, noes, ids)
	if err != nil {
		return err
	}
	contacts := slices.Sorted(maps.Keys(rowsOf))
	stored, err := ch.storedAnswers(ctx, contacts)
	if err != nil {
		return err
	}
	var reports []Report
	for _, contact := range contacts {
		time := ch.address.Env.Clock
		if events, isEvents := rows.(*change.Track); isEvents {
			latest := slices.MaxFunc(rowsOf[contact], func(a, b int) int { return cmp.Compare(events.Times[a], events.Times[b]) })
			time = min(time, events.Times[latest])
		}
		was := stored[contact]
		if was.time > time || was.answer == no && (was.time == time || ch.Times == nil) {
			continue
		}
		refusal := tables.Choice{Kind: tables.Unsubscribe, Reason: tables.ReasonRejectedRow, Topic: topicOfType(typeOf(rows)), Time: time}
		reports = append(reports, Report{Choice: refusal, Channels: []string{ch.definition.Name}, Contact: contact})
	}
	_, err = ch.Store(ctx, reports)
	return err
}

// rowsByContact groups some rows. One that has found several contacts by their address is that of each.
func (ch *channel) rowsByContact(ctx context.Context, rows []int, ids []string) (map[string][]int, error) {
	var keys []int64
	for _, row := range rows {
		if address, _ := soughtAddress(ids[row]); address != "" {
			keys = append(keys, scalar.AddressOf([]byte(address)).Key)
		}
	}
	holders, err := ch.holders(ctx, keys)
	rowsOf := map[string][]int{}
	for _, row := range rows {
		contacts := ids[row : row+1]
		if address, namesNobody := soughtAddress(ids[row]); namesNobody {
			contacts = holders[scalar.AddressOf([]byte(address)).Key]
		}
		for _, contact := range contacts {
			rowsOf[contact] = append(rowsOf[contact], row)
		}
	}
	return rowsOf, err
}

// storedAnswer is what the stored rows of a contact say to some terms.
type storedAnswer struct {
	answer answer
	time   int64 // of the oldest of the last events that they read, ms; 0 if one of them is missing
}

func (ch termsOfChannel) storedAnswers(ctx context.Context, ids []string) (map[string]storedAnswer, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	q, err := bind.Rows(bind.ContactsTable, nil, ch.boundTo, bind.Options{Clock: ch.address.Env.Clock})
	if err != nil {
		return nil, err
	}
	for _, x := range append([]plan.Expr{ch.Holds}, ch.Times...) {
		q.Items = append(q.Items, plan.Item{X: x})
	}
	q.Visible = len(q.Items)
	q.Where = amongIDs(slices.Compact(slices.Sorted(slices.Values(ids))))
	answers := map[string]storedAnswer{}
	return answers, ch.node.Select(linearizable(ctx), q, ch.boundTo, func(rec arrow.Record) error {
		contacts, holds := rec.Column(0).(*array.String), rec.Column(1).(*array.Boolean)
		for i := range contacts.Len() {
			a := storedAnswer{answer: channelplan.AnswerOf(holds.IsValid(i) && holds.Value(i), holds.IsValid(i) && !holds.Value(i))}
			for k, times := range rec.Columns()[2:] {
				var time int64
				if times.IsValid(i) {
					time = int64(times.(*array.Timestamp).Value(i))
				}
				if k == 0 || time < a.time {
					a.time = time
				}
			}
			answers[strings.Clone(contacts.Value(i))] = a
		}
		return nil
	})
}

// liftsByEvents returns the parts of a write that may end such an unsubscribe.
func (r Record) liftsByEvents(parts []change.Part) (lifts []*change.Track) {
	for _, part := range parts {
		if events, isEvents := part.(*change.Track); isEvents && r.IsReadByConsent(events.Event) {
			lifts = append(lifts, events)
		}
	}
	return lifts
}

// liftByEvents runs after their write. It goes by what is stored, since a row may have been rejected or be older than another.
func (r Record) liftByEvents(ctx context.Context, events *change.Track) error {
	topic := topicOfType(events.Event)
	refused := map[string][]string{} // by channel
	for i := range r.base.Channels {
		name := r.base.Channels[i].Name
		table := r.table(name)
		for _, id := range identity.ListOf(&events.IDs) {
			if slices.ContainsFunc(table.Choices(personKey(id)).StandingAnywhere(), func(c tables.Choice) bool { return c.Topic == topic }) {
				refused[name] = append(refused[name], id)
			}
		}
	}
	if len(refused) == 0 {
		return nil
	}
	channels, err := r.termsOver(events.Event)
	var reports []Report
	for _, ch := range channels {
		stored, failure := ch.storedAnswers(ctx, refused[ch.definition.Name])
		err = cmp.Or(err, failure)
		for _, id := range refused[ch.definition.Name] {
			if a := stored[id]; a.answer == yes && a.time != 0 {
				reports = append(reports, Report{Choice: tables.Choice{Kind: tables.Return, Topic: topic, Time: a.time}, Channels: []string{ch.definition.Name}, Contact: id})
			}
		}
	}
	if err != nil {
		return err
	}
	_, err = r.Store(ctx, reports)
	return err
}

// AnswersYes returns the test whether one of some events has a value that is an opt-in, and none that is an opt-out.
func (r Record) AnswersYes(events *change.Track) (func(row int) bool, error) {
	channels, err := r.termsOver(events.Event)
	return func(row int) (isYes bool) {
		for _, ch := range channels {
			answer := ch.answerOf(events, row)
			if answer.IsNo {
				return false
			}
			isYes = isYes || answer.IsYes && answer.IsValue
		}
		return isYes
	}, err
}
