package consent

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// The rows of data formats 16 to 18, read as facts. Each fact stays in the one row that had its copy, so a row converts by itself.

// oldTables has those of a base by the Channel of their facts.
type oldTables struct {
	channels []string
	tables   []*tables.Table
}

func oldTablesOf(sch *schema.Schema, rows catalog.Tables) (old oldTables) {
	for _, name := range oldTableNames(sch) {
		old.channels = append(old.channels, channelOf(name))
		old.tables = append(old.tables, rows.Table(sch.Refusals(name)))
	}
	return old
}

func (old oldTables) asFacts() storedFacts {
	has := func(key int64) bool {
		return slices.ContainsFunc(old.tables, func(t *tables.Table) bool { return t.HasChoices(key) })
	}
	row := func(key int64) (row tables.Facts) {
		for _, f := range old.factsOf(key) {
			row, _ = row.With(key, f)
		}
		return row
	}
	keys := func(yield func(int64) bool) {
		for i, t := range old.tables {
			for key := range t.RowKeys() {
				if !slices.ContainsFunc(old.tables[:i], func(earlier *tables.Table) bool { return earlier.HasChoices(key) }) && !yield(key) {
					return
				}
			}
		}
	}
	return storedFacts{row, keys, has}
}

// factsOf joins the copies that the channels have of a choice for all. Where a channel has none, it counts as taken back.
func (old oldTables) factsOf(key int64) (all []tables.Fact) {
	var general []tables.Fact
	for i, channel := range old.channels {
		facts := factsOfChoices(key, old.tables[i].Choices(key), old.tables[i].Choices)
		if channel == "" {
			general = slices.DeleteFunc(slices.Clone(facts), func(f tables.Fact) bool { return f.IsLink() || f.Is(tables.TakesBack) })
			all = facts
			continue
		}
		all = append(all, differencesOn(channel, general, facts)...)
	}
	return all
}

// factsOfOldDump reads a row as SHOW DEFINITIONS of data formats 16 to 18 has written it.
func factsOfOldDump(key int64, encoded string) (_ []tables.Fact, ok bool) {
	choices, ok := tables.DecodeChoices(encoded)
	if !ok || slices.ContainsFunc(choices, tables.Choice.Removes) {
		return nil, false
	}
	row := tables.Choices{OfPerson: key < 0}
	for _, c := range choices {
		row = row.With(c)
	}
	return factsOfChoices(key, row.WithoutMergers(), func(int64) tables.Choices { return tables.Choices{} }), true
}

// factsOfChoices returns facts without a channel. rowOf reads the other rows of the same table.
func factsOfChoices(key int64, row tables.Choices, rowOf func(key int64) tables.Choices) (all []tables.Fact) {
	for _, c := range row.Stored() {
		f := tables.Fact{
			Kind: c.Kind, Medium: c.Medium, Time: c.MadeAt(), Serial: c.Recorded * tables.SerialsPerMs, FoldedSince: c.FoldedSince * tables.SerialsPerMs,
			Reason: c.Reason, Origin: c.Origin, Topic: c.Topic,
			Traits: traitIf(c.IsRepeat, tables.Repeat) | traitIf(c.IsUndated, tables.Undated) | traitIf(c.IsTombstone, tables.TakesBack) |
				traitIf(c.Kind == tables.Subscribe, consenting) | traitIf(c.Kind == tables.Withdrawal && c.Reason == tables.ReasonMerged, tables.Dropped),
		}
		if c.Kind == tables.Consent {
			f.Traits, f.Topic, f.Serial = f.Traits|tables.Lasting, "", f.Serial+1
		}
		counts := c.Kind != tables.Departure
		if key < 0 {
			counts = counts && ofOldPerson(&f, key, c, row)
		} else {
			counts = counts && ofOldAddress(&f, key, c, row, rowOf)
		}
		if counts && !slices.Contains(all, f) {
			all = append(all, f)
		}
	}
	return all
}

// ofOldPerson completes the fact of a choice in the row of a person, and says whether it counts.
func ofOldPerson(f *tables.Fact, person int64, c tables.Choice, row tables.Choices) bool {
	f.Person, f.Address = person, c.Address
	if c.Kind == tables.Merger || c.Kind == tables.Separation {
		f.Other, f.Serial = c.Person, c.Time*tables.SerialsPerMs+int64(tables.Separation-c.Kind) // a merger wins at equal times
		return true
	}
	if c.Person != person {
		f.Other = c.Person
	}
	if c.Stay != 0 {
		if slices.ContainsFunc(row.All, func(other tables.Choice) bool { return other.Stay == 0 && other.IsCopyOf(c) }) {
			return false
		}
		f.Address = 0
	}
	// One that still lacks its address is completed like a new one.
	f.Traits |= traitIf(c.Address != 0, tables.OnlyPerson) | traitIf(c.IsAdopted, tables.Inherited)
	f.Traits |= traitIf(c.Person == 0 && c.Address != 0 && !c.IsOptIn(), tables.Guessed)
	lifter, isLifted := row.Lifter(c, c.Medium)
	switch {
	case c.IsDeclined():
		*f = tables.Fact{Kind: tables.Arrival, Traits: tables.OnlyPerson, Person: person, Address: c.Address, Medium: c.Medium, Time: c.MadeAt(), Serial: f.Serial}
		return !c.IsTombstone && (!isLifted || lifter.Kind != tables.Consent)
	case c.Kind == tables.Consent && c.Time == 0:
		f.Kind, f.Traits = tables.Lapse, 0
	case c.Kind == tables.Consent:
		return c.Topic == "" && c.Person == person
	case c.Kind == tables.Withdrawal:
		isAnswered := lifter.Topic == "" && lifter.Person == person && lifter.Recorded >= c.Recorded && !f.Is(tables.Dropped)
		return !isLifted || lifter.Kind != tables.Consent || isAnswered
	}
	return true
}

// ofOldAddress is ofOldPerson for the row of an address. It leaves out what today's rules compute from the rows of persons.
func ofOldAddress(f *tables.Fact, address int64, c tables.Choice, row tables.Choices, rowOf func(int64) tables.Choices) bool {
	f.Person, f.Address = c.Person, address
	f.Traits |= traitIf(c.Person != 0, tables.OnlyAddress)
	if c.Stay != 0 || c.IsDeclined() || c.Kind == tables.Consent || c.Kind == tables.Subscribe && c.Person != 0 {
		return false
	}
	lifter, isLifted := row.Lifter(c, 0)
	isKept := lifter.Stay == 0 && lifter.Kind != tables.Consent && (lifter.Kind != tables.Subscribe || lifter.Person == 0)
	if !c.Refuses() || !isLifted || isKept {
		return true
	}
	own, isLiftedByPerson := rowOf(c.Person).Lifter(c, lifter.Medium)
	return c.Person != 0 && isLiftedByPerson && own.Kind != tables.Consent
}
