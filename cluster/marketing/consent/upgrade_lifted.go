package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
)

// Before data format 16 a SUBSCRIBE replaced the refusal in the row of its address, and left the provider's event as it was. So an event
// still counts only if some row has its time. Many people unsubscribe in the same second, so it must be a row that can be the event's:
// that of a contact with the same message, or one that no contact accounts for, and which may be a former address.
//
// If such a row could be that of several people who have all moved, nothing says whose it is. They all keep their refusals.

// survivors says which refusals of a history a table still has. All lists are sorted.
type survivors struct {
	messages       []uint64 // the fingerprints of those that were found at the address of a contact
	unclaimedTimes []int64  // of the refusals at all other addresses
	newBlockTimes  []int64  // of the blocks that providers have reported during the upgrade
}

// fingerprint is the same for all copies of a provider's message.
func (entry historyEntry) fingerprint() uint64 { return uint64(entry.time)<<32 | uint64(entry.message) }

// findSurvivors has the same result before, during and after the upgrade of the table.
func (ch *channel) findSurvivors(ctx context.Context, h *history) (s survivors, _ error) {
	if len(h.entries) == 0 {
		return s, nil
	}
	name := ch.definition.Name
	var claimed []int64
	err := ch.scan(ctx, nil, func(_ string, c contact) {
		for _, entry := range h.of(c.Person, name) {
			for _, address := range addressesRefusedAt(ch.refusals(), c, entry.time) {
				claimed = append(claimed, address)
				s.messages = append(s.messages, entry.fingerprint())
			}
		}
	})
	if err != nil {
		return s, err
	}
	slices.Sort(claimed)
	for key, choices := range ch.refusals().AllChoices() {
		for _, c := range choices.All {
			if c.Kind == tables.Block && c.IsFromProvider() {
				s.newBlockTimes = append(s.newBlockTimes, c.Time)
			}
		}
		if _, isClaimed := slices.BinarySearch(claimed, key); isClaimed || choices.OfPerson {
			continue
		}
		for _, refusal := range choices.StandingAnywhere() {
			s.unclaimedTimes = append(s.unclaimedTimes, refusal.Time)
		}
	}
	slices.Sort(s.messages)
	slices.Sort(s.unclaimedTimes)
	slices.Sort(s.newBlockTimes)
	return s, nil
}

// addressesRefusedAt returns the keys of a contact's addresses that have a refusal with a time. The contact may have left one during
// the upgrade.
func addressesRefusedAt(table *tables.Table, c contact, time int64) (keys []int64) {
	matches := func(choice tables.Choice) bool { return choice.Refuses() && choice.Time == time }
	if slices.ContainsFunc(table.Choices(c.Address.Key).All, matches) {
		keys = append(keys, c.Address.Key)
	}
	for _, choice := range table.Choices(c.Person).All {
		if matches(choice) && choice.Address != 0 && choice.Address != c.Address.Key {
			keys = append(keys, choice.Address)
		}
	}
	return keys
}

func (s survivors) has(entry historyEntry) bool {
	_, isAtAddress := slices.BinarySearch(s.messages, entry.fingerprint())
	_, mayBeAtFormerAddress := slices.BinarySearch(s.unclaimedTimes, entry.time)
	return isAtAddress || mayBeAtFormerAddress
}

// hasSubscribed says whether the last wish of a person is a refusal that the table has lost, and not to a block. Then none of their
// events count.
func (s survivors) hasSubscribed(h *history, person int64, table string) bool {
	for _, entry := range h.of(person, table) {
		if choice := h.choice(entry); choice.Kind != tables.Block {
			return choice.Refuses() && !s.has(entry)
		}
		// An old block may have taken the row of the refusal before it. A new one has replaced nothing.
		if _, isNew := slices.BinarySearch(s.newBlockTimes, entry.time); !isNew && s.has(entry) {
			return false
		}
	}
	return false
}
