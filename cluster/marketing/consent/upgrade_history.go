package consent

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"strings"
	"unsafe"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/preset"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/storage/schema"
)

// history is the choices among the stored events of mail providers. Before data format 16 a table had only the latest choice of each
// address, so these events alone say whose it was, and what came before it. They have no address.
type history struct {
	entries  []historyEntry // by person, the latest first
	meanings []Report       // without times and contacts
}

// historyEntry is a person's latest event with one meaning.
type historyEntry struct {
	person  int64
	time    int64  // ms
	message uint32 // a hash of the event's id, which its copies for the other contacts at the address have too
	meaning int32  // index in history.meanings
}

// providerEvents returns the event types that mail providers write.
func (r Record) providerEvents() (all []*choiceEvents) {
	types := r.schema().Events
	for i := range types {
		events := r.choiceEventsOf(&types[i], loadedEvents)
		if kind, _ := types[i].Prop(providerKind); events != nil && events.providers != nil && kind.Type.Kind == schema.KindText {
			all = append(all, events)
		}
	}
	return all
}

// readHistory reads the events that meet a condition. memory may be nil.
func (r Record) readHistory(ctx context.Context, condition string, memory reserve.Account) (*history, error) {
	h := &history{}
	lease := reserve.Lease{Account: memory}
	for _, events := range r.providerEvents() {
		numbers := map[preset.Choice]int32{}
		statement := events.selectEvents(inTexts(providerKind, preset.KindsWithChoices) + " AND " + condition)
		err := r.selectRows(ctx, statement, func(row selectedRow) error {
			choice := choiceOfProvider(row.text)
			if choice.Reason == "" {
				return nil
			}
			if _, isKnown := numbers[choice]; !isKnown {
				choice.Reason = strings.Clone(choice.Reason)
				choice.Topic = strings.Clone(choice.Topic)
				numbers[choice] = int32(len(h.meanings))
				h.meanings = append(h.meanings, r.FromProvider(events.providers[0], choice))
			}
			id := row.text("contact")
			message := uint32(xxh3.HashString(cmp.Or(row.text("event_id"), id)))
			return h.add(historyEntry{personKey(id), row.time(), message, numbers[choice]}, &lease)
		})
		if err != nil {
			return nil, err
		}
	}
	h.compact()
	slices.SortFunc(h.entries, func(a, b historyEntry) int {
		return cmp.Or(cmp.Compare(a.person, b.person), cmp.Compare(b.time, a.time), cmp.Compare(h.choice(a).Kind, h.choice(b).Kind))
	})
	return h, nil
}

// add compacts the entries before they grow, because a provider repeats its block for every mail that it drops.
func (h *history) add(entry historyEntry, lease *reserve.Lease) error {
	if len(h.entries) == cap(h.entries) {
		h.compact()
		room := len(h.entries) / 2
		if err := lease.Cover(int64(len(h.entries)+room) * int64(unsafe.Sizeof(entry))); err != nil {
			return err
		}
		h.entries = slices.Grow(h.entries, room)
	}
	h.entries = append(h.entries, entry)
	return nil
}

// compact keeps the latest entry of each person and meaning.
func (h *history) compact() {
	slices.SortFunc(h.entries, func(a, b historyEntry) int {
		return cmp.Or(cmp.Compare(a.person, b.person), cmp.Compare(a.meaning, b.meaning), cmp.Compare(b.time, a.time))
	})
	h.entries = slices.CompactFunc(h.entries, func(a, b historyEntry) bool { return a.person == b.person && a.meaning == b.meaning })
}

// choice names no person, since a provider's event was stored for all who had its address.
func (h *history) choice(entry historyEntry) tables.Choice {
	c := h.meanings[entry.meaning].Choice
	c.Time = entry.time
	c.Origin = shortened(c.Origin)
	c.Topic = shortened(c.Topic)
	return c
}

// of returns the entries of a person that are for a table, the latest first.
func (h *history) of(person int64, table string) (entries []historyEntry) {
	i := sort.Search(len(h.entries), func(i int) bool { return h.entries[i].person >= person })
	for ; i < len(h.entries) && h.entries[i].person == person; i++ {
		if h.meanings[h.entries[i].meaning].isFor(table) {
			entries = append(entries, h.entries[i])
		}
	}
	return entries
}

// addTo gives a contact its choices. A block counts for the contact's present address, which may not be the one that has bounced. So
// withBlocks is only for a table that did not get the blocks when they came.
func (h *history) addTo(e *edit, c contact, withBlocks bool) {
	own := e.choices(c.Person)
	for _, entry := range h.of(c.Person, e.name) {
		choice := h.choice(entry)
		if choice.IsOfAddress() && !withBlocks || isOvertaken(choice, own, c) {
			continue
		}
		if choice.Covers(c.Address.Medium) {
			e.record(choice, c.Recipient)
		} else {
			e.add(c.Person, choice)
		}
	}
}

// isOvertaken says whether a write during the upgrade has dealt with a choice of the history. That has recorded it under the person's id,
// or under an address that the contact has left since, or has lifted it. own is the row of the person.
func isOvertaken(choice tables.Choice, own tables.Choices, c contact) bool {
	if _, isLifted := own.Lifter(choice, choice.Medium); isLifted && choice.Refuses() {
		return true
	}
	return slices.ContainsFunc(own.All, func(stored tables.Choice) bool {
		isElsewhere := stored.Address != 0 && stored.Address != c.Address.Key
		return stored.Time == choice.Time && stored.Kind == choice.Kind && (stored.Person != 0 || isElsewhere)
	})
}

// shareBlocks copies the providers' blocks from a channel's table into the common one, for later channels. Only the table has their
// addresses, and only the history says that they were for all channels.
func (r Record) shareBlocks(ctx context.Context, table string, h *history) error {
	var times []int64
	for _, entry := range h.entries {
		if meaning := &h.meanings[entry.meaning]; meaning.Kind == tables.Block && meaning.isFor(commonTable) {
			times = append(times, entry.time)
		}
	}
	if times == nil || table == commonTable {
		return nil
	}
	slices.Sort(times)
	blocksIn := func(choices tables.Choices) []tables.Choice {
		return slices.DeleteFunc(choices.StandingAnywhere(), func(c tables.Choice) bool {
			_, isReported := slices.BinarySearch(times, c.Time)
			return c.Kind != tables.Block || c.Origin != tables.UnknownOrigin || !isReported
		})
	}
	var keys []int64
	for key, choices := range r.table(table).AllChoices() {
		if len(blocksIn(choices)) > 0 {
			keys = append(keys, key)
		}
	}
	return r.editKeys(ctx, commonTable, keys, func(e *edit, key int64) { e.add(key, blocksIn(r.table(table).Choices(key))...) })
}
