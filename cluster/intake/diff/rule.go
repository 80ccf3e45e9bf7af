package diff

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/match"
)

// A rule says which rows and stored events of a group are paired.
type rule struct {
	values values
	// The times must be equal after that of the row, or of the stored event, has lost precision.
	row, stored precision
}

// values is how closely a rule requires values to match.
type values int

const (
	equalValues   values = iota
	nearestValues        // no other stored event is more similar to the row
	anyValues
)

// precision truncates a time to a multiple of unit after adding lead, both in ms. A lead of half a unit rounds instead.
type precision struct{ unit, lead int64 }

func (p precision) of(ms int64) int64 { return (ms + p.lead) / p.unit * p.unit }

const second = 1000

var (
	exact   = precision{unit: 1}
	anyTime = precision{unit: math.MaxInt64}
	// A spreadsheet may truncate or round times, and round half a second either way. Its file may be loaded before or after the
	// original.
	truncations = []precision{{second, 0}, {match.Minute, 0}}
	roundings   = []precision{{second, second / 2}, {second, second/2 - 1}, {match.Minute, match.Minute / 2}}
)

// The rules of a list are applied in its order. Each pairs what those before it have left.
var (
	exactRule   = rule{equalValues, exact, exact}
	anyTimeRule = rule{anyValues, anyTime, anyTime}

	rulesByInstant = []rule{exactRule, {nearestValues, exact, exact}, {anyValues, exact, exact}}
	rulesByMinute  = slices.Concat(rulesByInstant[:1], roundedRules(equalValues), rulesByInstant[1:], roundedRules(nearestValues), roundedRules(anyValues))
)

func roundedRules(v values) (rules []rule) {
	for _, coarse := range slices.Concat(truncations, roundings) {
		rules = append(rules, rule{v, exact, coarse}, rule{v, coarse, exact})
	}
	return rules
}

// flags returns what the rule says of the times of its pairs.
func (r rule) flags() entryFlags {
	switch r.row {
	case r.stored:
		return 0
	case exact:
		return rowRounded
	}
	return eventRounded
}

// precedence orders rows that compete for an event: the most similar wins, then the one from the event's folder, then the one that
// contradicts it in the fewest values, and then the first in the file.
type precedence struct {
	byFolder verdictTable // see folderPairs; may be nil
}

func (p precedence) compare(a, b *entry) int {
	return cmp.Or(
		cmp.Compare(a.distance, b.distance),
		cmp.Compare(p.folderRank(a), p.folderRank(b)),
		cmp.Compare(b.emptied, a.emptied),
		cmp.Compare(a.position, b.position),
	)
}

func (p precedence) folderRank(row *entry) int {
	if p.byFolder == nil {
		return 0
	}
	return slices.Index([]verdict{alreadyIn, differs, replaces, unpaired}, p.byFolder.of(row.position))
}

// apply is a one-to-one sort-merge join under the rule. It calls pair for each match and returns the unmatched entries.
func (r rule) apply(rows, stored []entry, rivals precedence, pair func(r rule, row, event *entry) error) (rowsLeft, storedLeft []entry, err error) {
	if len(rows) == 0 || len(stored) == 0 {
		return rows, stored, nil
	}
	compare := func(a *entry, ofA precision, b *entry, ofB precision) int {
		order := cmp.Compare(ofA.of(a.time), ofB.of(b.time))
		if order == 0 && r.values == equalValues {
			order = cmp.Compare(a.distance, b.distance) // stored events have distance 0
		}
		if order == 0 && r.values != anyValues {
			order = cmp.Compare(a.class, b.class)
		}
		return order
	}
	slices.SortFunc(rows, func(a, b entry) int {
		return cmp.Or(compare(&a, r.row, &b, r.row), rivals.compare(&a, &b))
	})
	slices.SortStableFunc(stored, func(a, b entry) int {
		return cmp.Or(compare(&a, r.stored, &b, r.stored), cmp.Compare(a.flags&unlabelled, b.flags&unlabelled))
	})

	// Compacting in place is safe because the outputs never overtake the inputs.
	rowsLeft = rows[:0]
	storedLeft = stored[:0]
	for len(rows) > 0 && len(stored) > 0 {
		switch order := compare(&rows[0], r.row, &stored[0], r.stored); {
		case order < 0:
			rowsLeft = append(rowsLeft, rows[0])
			rows = rows[1:]
		case order > 0:
			storedLeft = append(storedLeft, stored[0])
			stored = stored[1:]
		default:
			if err := pair(r, &rows[0], &stored[0]); err != nil {
				return nil, nil, err
			}
			rows = rows[1:]
			stored = stored[1:]
		}
	}
	return append(rowsLeft, rows...), append(storedLeft, stored...), nil
}
