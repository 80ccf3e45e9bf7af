package tables

import (
	"maps"
	"slices"
)

// A restore undoes the merges since its backup. What the one person has refused meanwhile must then hold for each of their contacts.

// CommonRefusals names the table of the choices for all channels, which alone has mergers. No channel has a capital in its name.
const CommonRefusals = "All channels"

// WithoutMergers returns the choices that may be copied to another row or table.
func (cs Choices) WithoutMergers() Choices {
	left := Choices{OfPerson: cs.OfPerson}
	for _, c := range cs.All {
		if c.Kind != Merger {
			left.All = append(left.All, c)
		}
	}
	return left
}

// Mergers has the targets of each merged person. An id may be used and merged again, so there can be several, and cycles.
type Mergers map[int64][]int64

// MergersBetween returns those that a common table has got since a backup.
func MergersBetween(backup, later *Table) Mergers {
	mergers := Mergers{}
	for source, choices := range later.AllChoices() {
		for _, c := range choices.All {
			if c.Kind == Merger && !slices.Contains(backup.Choices(source).All, c) {
				mergers[source] = append(mergers[source], c.Person)
			}
		}
	}
	return mergers
}

// targetsOf follows chains of merges.
func (m Mergers) targetsOf(source int64) []int64 {
	found := []int64{source}
	isFound := map[int64]bool{source: true}
	for i := 0; i < len(found); i++ {
		for _, target := range m[found[i]] {
			if !isFound[target] {
				isFound[target] = true
				found = append(found, target)
			}
		}
	}
	return found[1:]
}

// RefusalsOfSources returns the rows that give each source what its targets have refused since a backup. later needs only the rows
// that have changed.
func (m Mergers) RefusalsOfSources(backup, later *Table) (rows []Row) {
	for _, source := range slices.Sorted(maps.Keys(m)) {
		old := later.Choices(source)
		next := old
		for _, target := range m.targetsOf(source) {
			next = next.With(newRefusals(backup.Choices(target), later.Choices(target))...)
		}
		if !slices.Equal(next.All, old.All) {
			rows = append(rows, next.Row(source))
		}
	}
	return rows
}

// newRefusals returns those of a person that stand and that a backup lacks, without their addresses.
func newRefusals(backup, later Choices) (refusals []Choice) {
	for _, c := range backup.With(later.All...).standingAnywhere() {
		isOld := slices.ContainsFunc(backup.All, func(old Choice) bool { return old.Kind == c.Kind && old.Time == c.Time })
		if !isOld && !c.IsDeclined() {
			c.Address = 0
			c.Stay = 0
			refusals = append(refusals, c)
		}
	}
	return refusals
}
