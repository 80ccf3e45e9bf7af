package reach

import (
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
)

// A merge links two ids, and a restore or a new use of the source's id separates them again. Links hold for all channels.

// Kin returns all ids that have ever been one person with an id, which comes first.
func (rec Record) Kin(person int64) []int64 {
	return rec.linked(person, func([]*tables.Fact) bool { return true })
}

// KinSince returns the ids that a fact with some serial crosses to: those of which nothing had separated the person by then.
func (rec Record) KinSince(person, serial int64) []int64 {
	return rec.linked(person, func(links []*tables.Fact) bool {
		last := links[len(links)-1]
		return last.Kind == tables.Merger || serial < last.Serial
	})
}

// PresentKin returns the ids that are one person now.
func (rec Record) PresentKin(person int64) []int64 { return rec.KinSince(person, always) }

// SeparatedSince returns the ids that have been one person with an id since some time and no longer are, and the time of the last separation.
func (rec Record) SeparatedSince(person, time int64) (others []int64, last int64) {
	if rec(person) == nil {
		return nil, 0
	}
	present := rec.PresentKin(person)
	for _, id := range rec.KinSince(person, time*tables.SerialsPerMs) {
		if !slices.Contains(present, id) {
			others = append(others, id)
		}
		for _, f := range rec(id) {
			if f.Kind == tables.Separation {
				last = max(last, f.Time)
			}
		}
	}
	return others, last
}

// kinAt returns the ids that were one person when a fact was recorded.
func (rec Record) kinAt(person, serial int64) []int64 {
	return rec.linked(person, func(links []*tables.Fact) (wasMerged bool) {
		for _, link := range links {
			if link.Serial < serial {
				wasMerged = link.Kind == tables.Merger
			}
		}
		return wasMerged
	})
}

// linked follows the pairs of ids whose links, in the order of recording, pass a test.
func (rec Record) linked(person int64, holds func(links []*tables.Fact) bool) []int64 {
	found := []int64{person}
	for next := 0; next < len(found); next++ {
		row := rec(found[next])
		for i := range row {
			link := &row[i]
			other := link.Person + link.Other - found[next]
			if link.IsLink() && !slices.Contains(found, other) && holds(linksTo(row, other)) {
				found = append(found, other)
			}
		}
	}
	return found
}

func linksTo(row tables.Facts, other int64) (links []*tables.Fact) {
	for i := range row {
		if f := &row[i]; f.IsLink() && (f.Person == other || f.Other == other) {
			links = append(links, f)
		}
	}
	return links
}

// Targets returns the ids into which one is merged now.
func (rec Record) Targets(source int64) (targets []int64) {
	row := rec(source)
	for i := range row {
		if f := &row[i]; f.Kind == tables.Merger && f.Person == source {
			if links := linksTo(row, f.Other); links[len(links)-1] == f {
				targets = append(targets, f.Other)
			}
		}
	}
	return targets
}

// DeletedSince returns the serial of a person's Deletion, or 0 if there is none or the id is in use again.
func (rec Record) DeletedSince(person int64) (serial int64) {
	for _, f := range rec(person) {
		if f.Kind == tables.Recreation {
			serial = 0
		} else if f.Kind == tables.Deletion && serial == 0 {
			serial = f.Serial
		}
	}
	return serial
}

// IsGone says whether all of a person was deleted before a fact was recorded.
func (rec Record) IsGone(person, serial int64) bool {
	return !slices.ContainsFunc(rec.PresentKin(person), func(id int64) bool {
		deleted := rec.DeletedSince(id)
		return (deleted == 0 || deleted > serial) && rec.Targets(id) == nil
	})
}
