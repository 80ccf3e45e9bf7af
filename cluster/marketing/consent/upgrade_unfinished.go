package consent

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/change"
)

// unfinishedOld returns those of some rows that would change the record, although their contacts have these values already. An earlier
// write of them was cut off, and only its repetition completes it. So a load must not leave these rows out as unchanged.
//
// What a write has left to do for a person shows in their row. What it has left at a shared address takes a search of the shards, which
// is made only if the previous load is known to have been cut off.
func (r Record) unfinishedOld(ctx context.Context, upsert *change.Upsert, unchanged []int, followsCutOff bool) (unfinished []int, _ error) {
	channels, err := r.channels()
	if err != nil || channels == nil {
		return nil, err
	}
	ids := change.ContactIDs(upsert)
	for _, ch := range channels {
		var rows []writtenRow
		isRecorded := ch.refusals().KeyTest(len(unchanged))
		for _, row := range unchanged {
			if followsCutOff || isRecorded(scalar.PersonKey(ids.At(row))) {
				rows = append(rows, writtenRow{part: upsert, row: row, id: string(ids.At(row))})
			}
		}
		some, err := ch.unfinished(ctx, ch.ownRows(rows), followsCutOff)
		if err != nil {
			return nil, err
		}
		unfinished = append(unfinished, some...)
	}
	return unfinished, nil
}

// unfinished takes the steps that end a write, on edits that it does not store.
func (ch *channel) unfinished(ctx context.Context, rows []writtenRow, followsCutOff bool) (unfinished []int, _ error) {
	rows, err := ch.suspects(ctx, rows, followsCutOff)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	contacts, err := ch.read(ctx, idsOf(rows))
	if err != nil {
		return nil, err
	}
	ofAddresses, err := ch.tryAddresses(ctx, contacts)
	if err != nil {
		return nil, err
	}
	w := &consentWrite{channel: ch}
	e := ch.newEdit(ch.definition.Name)
	for i, c := range contacts {
		// Writing a consent that a restore has brought back would lift its withdrawal.
		isRestored := c.answer == yes && e.recordedAnswer(c.Person, c.Person) == no && !e.hasIntendedToConsent(c.Person)
		if !c.exists() || isRestored {
			continue
		}
		clear(e.changed)
		w.follow(e, c, c, rows[i].writesAny(ch.consentAttributes()), true)
		isOutdated := func(key int64) bool { _, changed := ofAddresses[key]; return changed }
		if len(e.changed) > 0 || slices.ContainsFunc(e.addressesOf(c), isOutdated) {
			unfinished = append(unfinished, rows[i].row)
		}
	}
	return unfinished, nil
}

// suspects leaves out the rows that agree with the record. It reads no contacts, and overwrites rows.
func (ch *channel) suspects(ctx context.Context, rows []writtenRow, followsCutOff bool) (_ []writtenRow, err error) {
	if len(rows) == 0 {
		return nil, nil
	}
	reader, err := ch.newRowReader()
	if err != nil {
		return nil, err
	}
	var shared map[int]bool
	if followsCutOff {
		shared, err = ch.mayShareAddress(ctx, reader, rows)
	}
	e := ch.newEdit(ch.definition.Name)
	return slices.DeleteFunc(rows, func(row writtenRow) bool { return !shared[row.row] && e.agreesWith(reader, row) }), err
}

// agreesWith says whether the choices of a person show no sign that the write of their unchanged row was cut off.
func (e *edit) agreesWith(reader *rowReader, row writtenRow) bool {
	person := personKey(row.id)
	choices := e.choices(person)
	if choices.All == nil {
		return true
	}
	written := reader.read(row)
	if slices.ContainsFunc(choices.All, tables.Choice.IsIntent) || written.answer != yes && e.recordedAnswer(person, person) == yes {
		return false
	}
	if !row.writesAny(reader.ofAddress) {
		return true
	}
	// Each standing refusal must have come to the present address.
	standing := choices.Standing(written.Address.Medium)
	return !slices.ContainsFunc(standing, func(c tables.Choice) bool {
		return !slices.ContainsFunc(standing, func(other tables.Choice) bool { return other.Address == written.Address.Key && other.Time == c.Time })
	})
}

// mayShareAddress returns, by their places in the write, the unchanged rows that may block the other holders of their address, or be
// blocked by them. It takes a row without an address for shared if that row says no.
func (ch *channel) mayShareAddress(ctx context.Context, reader *rowReader, rows []writtenRow) (map[int]bool, error) {
	if !ch.isIndexed() || !ch.hasDeclines() && !ch.readsAnswers() {
		return nil, nil
	}
	places := map[int]bool{}
	keys := make([]int64, len(rows))
	for i, row := range rows {
		keys[i] = scalar.AddressOf(text.Bytes(reader.readAddress(row))).Key
		if keys[i] == 0 && !row.writesAny(reader.ofAddress) && reader.holds(reader.isNo) {
			places[row.row] = true
		}
	}
	shared, err := ch.maybeShared(ctx, keys)
	for i, key := range keys {
		if shared[key] && key != 0 {
			places[rows[i].row] = true
		}
	}
	return places, err
}

// tryAddresses returns the rows that would change if the present and former addresses of some contacts were brought up to date.
func (ch *channel) tryAddresses(ctx context.Context, contacts []contact) (map[int64]tables.Choices, error) {
	e := ch.newEdit(ch.definition.Name)
	var keys []int64
	for _, c := range contacts {
		keys = append(keys, e.addressesOf(c)...)
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	if _, err := ch.withdrawAt(ctx, e, slices.Clone(keys), 2); err != nil || !ch.readsAnswers() {
		return e.changed, err
	}
	return e.changed, ch.correctAnswers(ctx, e, keys)
}

// addressesOf returns the keys of a contact's address, and of those that it has meant to leave.
func (e *edit) addressesOf(c contact) (keys []int64) {
	if c.Address.Key != 0 {
		keys = append(keys, c.Address.Key)
	}
	for _, former := range e.formerAddresses(c.Person, c.Address.Key) {
		keys = append(keys, former.Key)
	}
	return keys
}
