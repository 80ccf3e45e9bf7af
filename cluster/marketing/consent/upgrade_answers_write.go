package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/internal/channelplan"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// answersWrite finds the addresses of a channel whose holders or answers one write may change. A merge consists of such writes.
type answersWrite struct {
	*channel
	ids       []string
	addresses []int64
}

// beginAnswersWrites returns nil if a write concerns no channel with answers in events.
func (r Record) beginAnswersWrites(ctx context.Context, parts []change.Part) (writes []*answersWrite, _ error) {
	for i := range r.base.Channels {
		definition := &r.base.Channels[i]
		if definition.ConsentOfContact || !mayChangeAnswers(parts, r.eventsOf(definition)) {
			continue
		}
		ch, err := r.declared(definition.Name)
		if err != nil {
			return nil, err
		}
		if ch == nil || !ch.sharesAnswers() {
			continue
		}
		w := &answersWrite{channel: ch}
		if err := w.begin(ctx, parts); err != nil {
			return nil, err
		}
		if len(w.ids) > 0 {
			writes = append(writes, w)
		}
	}
	return writes, nil
}

// completeOldAnswers does what follows a write of some events, for those that are stored already. Their write may have been cut off
// before its end, and a load that repeats it leaves them out.
func (r Record) completeOldAnswers(ctx context.Context, events []change.Part) error {
	writes, err := r.beginAnswersWrites(ctx, events)
	if err != nil {
		return err
	}
	for _, w := range writes {
		if err := w.end(ctx); err != nil {
			return err
		}
	}
	return nil
}

// mayChangeAnswers spares most writes the binding of a consent that reads some event types.
func mayChangeAnswers(parts []change.Part, events []schema.EventID) bool {
	return events != nil && slices.ContainsFunc(parts, func(part change.Part) bool {
		upsert, isUpsert := part.(*change.Upsert)
		_, isDeletion := part.(*change.Delete)
		return isUpsert && len(upsert.Cols) > 0 || isDeletion || contactsOfEvents(part, events) != nil
	})
}

// contactsOfEvents returns nil unless a part adds or removes events of some types.
func contactsOfEvents(part change.Part, events []schema.EventID) *change.Strings {
	if track, ok := part.(*change.Track); ok && slices.Contains(events, track.Event) {
		return &track.IDs
	}
	if removal, ok := part.(*change.DeleteEvents); ok && slices.Contains(events, removal.Event) {
		return &removal.IDs
	}
	return nil
}

// begin reads the addresses that contacts may leave.
func (w *answersWrite) begin(ctx context.Context, parts []change.Part) error {
	answer, err := w.bindAnswer(w.boundTo)
	if err != nil || answer.Definition == "" {
		return err
	}
	movers := idsOf(rowsThatWrite(parts, slices.Concat(w.attributes(), channelplan.Attributes(answer.Holds))))
	movers = append(movers, deletedIDs(parts)...)
	for _, part := range parts {
		if ids := contactsOfEvents(part, answer.Events); ids != nil {
			w.ids = append(w.ids, identity.ListOf(ids)...)
		}
	}
	w.ids = append(w.ids, movers...)
	before, err := w.read(ctx, movers)
	if err != nil {
		return err
	}
	w.addAddresses(movers, before)
	return w.noteLeavers(ctx, parts, movers, before)
}

// noteLeavers stores an intent for each contact that may change the deciding answer at its address by leaving it.
func (w *answersWrite) noteLeavers(ctx context.Context, parts []change.Part, ids []string, before []contact) error {
	reader, err := w.newRowReader()
	if err != nil {
		return err
	}
	destinations := map[string]int64{} // by id; 0 after a deletion
	for _, row := range rowsThatWrite(parts, w.addressAttributes()) {
		destinations[row.id] = reader.read(row).Address.Key
	}
	for _, id := range deletedIDs(parts) {
		destinations[id] = 0
	}
	var leavers []contact
	var left []int64
	for i, c := range before {
		if to, isWritten := destinations[ids[i]]; isWritten && c.Address.Key != 0 && c.Address.Key != to {
			leavers = append(leavers, c)
			left = append(left, c.Address.Key)
		}
	}
	// An address that is not blocked may become so only if it stays shared.
	crowded, _, err := w.readHolders(ctx, left, 3)
	if err != nil {
		return err
	}
	return w.edit(ctx, w.definition.Name, func(e *edit) error {
		for _, c := range leavers {
			if crowded[c.Address.Key] != nil || slices.ContainsFunc(e.choices(c.Address.Key).All, isNoInEvent) {
				e.intendToLeave(c.Person, c.Address)
			}
		}
		return nil
	})
}

func deletedIDs(parts []change.Part) (ids []string) {
	for _, part := range parts {
		if deletion, ok := part.(*change.Delete); ok {
			ids = append(ids, identity.ListOf(&deletion.IDs)...)
		}
	}
	return ids
}

func (w *answersWrite) end(ctx context.Context) error {
	after, err := w.read(ctx, w.ids)
	if err != nil {
		return err
	}
	w.addAddresses(w.ids, after)
	return w.settleAnswers(ctx, w.addresses)
}

// addAddresses adds those of some contacts, and those that an interrupted write may have made them leave.
func (w *answersWrite) addAddresses(ids []string, contacts []contact) {
	e := w.newEdit(w.definition.Name)
	for i, c := range contacts {
		c.Person = personKey(ids[i]) // also if it is deleted
		w.addresses = append(w.addresses, e.addressesOf(c)...)
	}
}
