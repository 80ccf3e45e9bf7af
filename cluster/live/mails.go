package live

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/guardrules"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// A trigger with the option record stores each mail as an event. The event is written by the same command of the log that ends the
// mail in the ledger. So a crash leaves both or neither, and a cap finds the mail either in the ledger or among the events.

// keyProperty gets the mail's key, if it is a TEXT or a KEY.
const keyProperty = "key"

// Record implements guard.Shard. The event is stored when the ledger has finished its command.
func (s guardedShard) Record(mail guard.Mail) {
	// A write would create a contact who is gone.
	if row, exists := s.Row(mail.Contact); exists && row == mail.Row {
		s.mails = append(s.mails, mail)
	}
}

// EventTimes implements guard.Shard.
func (s guardedShard) EventTimes(dst []int64, row uint32, event, owner string, from int64) []int64 {
	if !hasCapChannels(s.Definitions()) {
		owner = ""
	}
	dst = AppendCountedTimes(dst, s.data.OwnView(), row, event, owner, from)
	for i := range s.mails {
		if mail := &s.mails[i]; mail.Row == row && mail.RecordAs == event && mail.SentAt >= from && guardrules.CountsTowards(mail.CapChannel, owner) {
			dst = append(dst, mail.SentAt)
		}
	}
	return dst
}

// hasCapChannels says whether guardrules.CapChannelProperty has its meaning. Under older rules it is a property like any other.
func hasCapChannels(d *Definitions) bool { return d.Derivation() >= DerivationOfSafeDefaults }

// AppendCountedTimes appends the times of a row's stored events of a type, from an instant on, that count towards the cap of an owner
// (guardrules.CountsTowards).
func AppendCountedTimes(dst []int64, view *storage.View, row uint32, event, owner string, from int64) []int64 {
	ev, ok := view.Schema().Event(event)
	if !ok {
		return dst
	}
	prop, isMarked := ev.Prop(guardrules.CapChannelProperty)
	isMarked = isMarked && prop.Type.Kind == schema.KindText
	var reader tile.PropReader
	for found := range view.Events.EventsOf(ev.ID, row, from, math.MaxInt64) {
		capChannel := ""
		if isMarked {
			if values, position := reader.At(found.Block, prop.ID, found.Index); values != nil {
				capChannel = values.Value(position).S
			}
		}
		if guardrules.CountsTowards(capChannel, owner) {
			dst = append(dst, found.Time)
		}
	}
	return dst
}

// storeMails stores the mails that a command of the ledger has ended. They are all of one trigger, unless they come of a merge.
func (s *Shard) storeMails(stamp int64) {
	if len(s.mails) == 0 {
		return
	}
	// The ledger may have walked a map, and all replicas must store the events in one order.
	slices.SortFunc(s.mails, func(a, b guard.Mail) int {
		return cmp.Or(cmp.Compare(a.RecordAs, b.RecordAs), cmp.Compare(a.SentAt, b.SentAt), bytes.Compare(a.Key[:], b.Key[:]))
	})
	var ch change.Change
	for rest := s.mails; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].RecordAs == rest[0].RecordAs {
			n++
		}
		if track := trackOf(s.data.OwnView(), s.Definitions(), rest[:n]); track != nil {
			track.Urgent = s.Definitions().Derivation() >= derivationOfSerials
			ch.Parts = append(ch.Parts, track)
		}
		rest = rest[n:]
	}
	s.mails = nil
	s.events.ofMails = true
	_, err := s.data.Apply(&ch, stamp)
	s.events.ofMails = false
	// The change fits the shard's schema, so only a limit can refuse it. The mails are sent, and the command must not fail for that.
	if err != nil && s.cfg.Feed.Logger != nil {
		s.cfg.Feed.Logger.Error("mails of a trigger could not be recorded as events", "err", err)
	}
}

// trackOf returns the events of some mails that are recorded as one type, or nil if there are none to store.
func trackOf(view *storage.View, d *Definitions, mails []guard.Mail) *change.Track {
	ev, ok := view.Schema().Event(mails[0].RecordAs)
	if !ok {
		return nil
	}
	idProp, _ := ev.PropByID(ev.IDProp)
	track := &change.Track{Event: ev.ID}
	var rows change.Rows
	for i := range mails {
		mail := &mails[i]
		key := hex.EncodeToString(mail.Key[:])
		id := xxh3.HashString(key)
		if idProp.Type.Kind == schema.KindInt { // an id must equal its property, which cannot hold a key
			id = 0
		}
		// RESUME … FROM sends a mail again under its key. A type with an ID drops that repetition by itself.
		if !ev.HasID && hasEvent(view, ev.ID, mail.Row, mail.Since, id) {
			continue
		}
		track.IDs.AppendString(mail.Contact)
		track.Times = append(track.Times, mail.SentAt)
		track.EventIDs = append(track.EventIDs, id)
		rows.Begin()
		inherited := inheritedValues(view, mail)
		for _, p := range ev.Props {
			value := inherited[p.Name]
			switch {
			case p.ID == ev.IDProp, p.Name == keyProperty:
				value = textAs(key, p.Type)
			case p.Name == names.MailStep && mail.IsOfFlow:
				value = schema.Value{Kind: schema.KindInt, I: int64(mail.Step) + 1}
			case p.Name == names.MailTrigger:
				value = textAs(mail.Trigger, p.Type)
			case p.Name == guardrules.CapChannelProperty && hasCapChannels(d):
				if mail.CapChannel == "" {
					continue
				}
				value = textAs(mail.CapChannel, p.Type)
			case p.Name != names.MailChannel || !ownsChannel(d, mail):
			case mail.Channel != "":
				value = textAs(mail.Channel, p.Type)
			default:
				continue
			}
			if !value.Null() && value.Type() == p.Type {
				rows.Put(uint32(p.ID), p.Type, change.OpSet, value)
			}
		}
	}
	if track.Rows() == 0 {
		return nil
	}
	track.Props = rows.Columns()
	return track
}

// ownsChannel says that the event which has caused a mail must not fill its property channel: that of an order is a shop. The campaign, the
// variant and the step are copied, since conditions rely on them to mail once, and reports go by the trigger.
func ownsChannel(d *Definitions, mail *guard.Mail) bool {
	if d.Derivation() < DerivationOfMails {
		return false
	}
	event, isOnEvent := mail.Segment.Event()
	if cause, ok := d.names().EventByID(event); ok && isOnEvent && cause.Name == names.OwnPlanEvent {
		return false
	}
	record, exists := d.names().Event(mail.RecordAs)
	if !exists {
		return false
	}
	p, _ := record.Prop(names.MailChannel)
	return p.Inferred || mail.Channel != ""
}

// hasEvent says whether a row has an event with an id, from an instant on.
func hasEvent(view *storage.View, event schema.EventID, row uint32, from int64, id uint64) bool {
	for found := range view.Events.EventsOf(event, row, from, math.MaxInt64) {
		if ids := found.Block.IDs(); ids != nil && ids[found.Index] == id {
			return true
		}
	}
	return false
}

// textAs returns a text as a value of a type, null if that cannot hold it.
func textAs(text string, t schema.Type) schema.Value {
	switch t.Kind {
	case schema.KindText:
		return schema.Value{Kind: schema.KindText, S: text}
	case schema.KindKey:
		return schema.Value{Kind: schema.KindKey, I: int64(xxh3.HashString(text))}
	}
	return schema.Value{}
}

// inheritedValues returns the properties of the event that has caused a mail, by their names. It is nil if the trigger is on a segment.
func inheritedValues(view *storage.View, mail *guard.Mail) map[string]schema.Value {
	if mail.Values != "" {
		return eventref.DecodeValues(mail.Values)
	}
	// An attempt from before data format 14 has no values.
	event, _ := mail.Segment.Event()
	ev, ok := view.Schema().EventByID(event)
	if !ok {
		return nil
	}
	ref := eventref.Ref(mail.Event)
	var stored []schema.Value
	if ref.HasHashes() {
		stored = valuesByHashes(view, ev, mail.Row, ref)
	} else if at, found := findEvent(view, event, mail.Row, ref); found {
		stored = storedEvent(at, ev).Values
	}
	values := make(map[string]schema.Value, len(stored))
	for i, v := range stored {
		values[ev.Props[i].Name] = v
	}
	return values
}

func storedEvent(at tile.Ref, ev *schema.EventType) eventref.Event {
	stored := eventref.Event{Time: at.Time, Serial: at.Block.Serial(at.Index), Values: make([]schema.Value, len(ev.Props))}
	if ids := at.Block.IDs(); ids != nil {
		stored.ID = ids[at.Index]
	}
	var reader tile.PropReader
	for i, p := range ev.Props {
		if values, position := reader.At(at.Block, p.ID, at.Index); values != nil {
			stored.Values[i] = values.Value(position).Clone()
			slices.Sort(stored.Values[i].Set)
		}
	}
	return stored
}
