package tables

import (
	"maps"
	"math"
	"slices"
)

// A restore undoes the merges since its backup. What the one person has refused meanwhile must then hold for each of their contacts.

// CommonRefusals names the table of the choices for all channels, which alone has mergers. No channel has a capital in its name.
const CommonRefusals = "All channels"

// WithoutMergers returns the choices that may be copied to another row or table.
func (cs Choices) WithoutMergers() Choices {
	left := Choices{OfPerson: cs.OfPerson}
	for _, c := range cs.All {
		if c.Kind != Merger && c.Kind != Separation {
			left.All = append(left.All, c)
		}
	}
	return left
}

// Mergers has the targets of each merged person. An id may be used and merged again, so there can be several, and cycles.
type Mergers map[int64][]mergeTarget

type mergeTarget struct {
	person int64
	until  int64 // when a restore has undone the merge, or stillMerged
}

const stillMerged = math.MaxInt64

// timeOf returns that of the latest choice of a kind that names a person, or 0.
func (cs Choices) timeOf(kind ChoiceKind, person int64) int64 {
	for _, c := range cs.All {
		if c.Kind == kind && c.Person == person {
			return c.Time
		}
	}
	return 0
}

// mergedUntil returns when the person of a row was separated from a target, or stillMerged, or 0 if they were never merged.
func (cs Choices) mergedUntil(target int64) int64 {
	merged, separated := cs.timeOf(Merger, target), cs.timeOf(Separation, target)
	if merged != 0 && merged >= separated {
		return stillMerged
	}
	return separated
}

// NewMerger returns one that overrules the row's separation from the target, whatever the clocks say.
func (cs Choices) NewMerger(target, clock int64) Choice {
	return Choice{Kind: Merger, Person: target, Time: max(clock, cs.timeOf(Separation, target))}
}

// RestoredMergers returns, by source, the choices that end the merges which a restore at some time has undone, and that renew those
// which it has brought back.
func RestoredMergers(backup, later *Table, restoredAt int64) map[int64][]Choice {
	changes := map[int64][]Choice{}
	for source, choices := range later.AllChoices() {
		for _, c := range choices.All {
			if c.Kind != Merger {
				continue
			}
			isMerged := backup.Choices(source).mergedUntil(c.Person) == stillMerged
			switch isRecorded := choices.mergedUntil(c.Person) == stillMerged; {
			case isMerged && !isRecorded:
				changes[source] = append(changes[source], choices.NewMerger(c.Person, restoredAt))
			case !isMerged && isRecorded && c.Time < restoredAt:
				changes[source] = append(changes[source], Choice{Kind: Separation, Person: c.Person, Time: restoredAt})
			}
		}
	}
	return changes
}

// MergersBetween returns those that a common table has got since a backup.
func MergersBetween(backup, later *Table) Mergers {
	mergers := Mergers{}
	for source, choices := range later.AllChoices() {
		for _, c := range choices.All {
			if c.Kind == Merger && !slices.Contains(backup.Choices(source).All, c) {
				mergers[source] = append(mergers[source], mergeTarget{c.Person, choices.mergedUntil(c.Person)})
			}
		}
	}
	return mergers
}

// targetsOf follows the chains of merges that were not undone before a time.
func (m Mergers) targetsOf(source, time int64) []int64 {
	found := []int64{source}
	isFound := map[int64]bool{source: true}
	for i := 0; i < len(found); i++ {
		for _, target := range m[found[i]] {
			if !isFound[target.person] && time <= target.until {
				isFound[target.person] = true
				found = append(found, target.person)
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
		for _, target := range m.targetsOf(source, 0) {
			for _, c := range newRefusals(backup.Choices(target), later.Choices(target)) {
				if slices.Contains(m.targetsOf(source, c.Time), target) {
					next = next.With(c)
				}
			}
		}
		if !slices.Equal(next.All, old.All) {
			rows = append(rows, next.Row(source))
		}
	}
	return rows
}

// newRefusals returns those of a person that stand and that a backup lacks, without their addresses.
func newRefusals(backup, later Choices) (refusals []Choice) {
	for _, c := range backup.With(later.All...).StandingAnywhere() {
		if !backup.Knows(c) && !c.IsDeclined() {
			c.Address = 0
			c.Stay = 0
			c.IsAdopted = false
			refusals = append(refusals, c)
		}
	}
	return refusals
}

// Knows says whether a row has a choice, under whatever id or address.
func (cs Choices) Knows(c Choice) bool {
	return slices.ContainsFunc(cs.All, func(old Choice) bool { return old.Kind == c.Kind && old.Time == c.Time })
}
