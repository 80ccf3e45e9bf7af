package diff

import (
	"github.com/musterdb/muster/engine/exec/match"
	"github.com/musterdb/muster/engine/reserve"
)

// evidence holds statistics on the pairs of a pass.
type evidence struct {
	identified int64 // pairs by an id or a key, which nothing below counts

	pairs int64

	equal int64 // pairs with the same instant and the same values

	equalRounded occurrences // pairs with the same values, and a time that one of the two has rounded
	delays       match.Span  // the range of row time minus event time over equalRounded

	patterns map[pattern]*occurrences // pairs with other values, which are called conflicts
	// rivalRows are the unpaired rows at the instant of a conflict whose row is left out. Either may be the new one.
	rivalRows rowSample
	// rowsWithRivalEvents are the rows of conflicts, outside a range, at whose instant an event stays unpaired. They may belong to it.
	rowsWithRivalEvents rowSample
	// contradicting are the rows that give way to another row with their id or key, and have other values.
	contradicting rowSample
}

// pattern is how a row and its stored event differ.
type pattern struct {
	differing match.ColumnSet
	flags     entryFlags
}

func patternOf(pair *entry) pattern { return pattern{pair.differing, pair.flags} }

func (p pattern) isConflict() bool { return p.differing != 0 || p.flags.has(loose) }

// occurrences counts some pairs, and keeps the first in the file as an example.
type occurrences struct {
	count int64
	first entry
}

func (o *occurrences) add(count int64, first *entry) {
	if count > 0 && (o.count == 0 || first.position < o.first.position) {
		o.first = *first
	}
	o.count += count
}

// recordPair adds a pair to the statistics. pair.time is the stored event's time.
func (v *evidence) recordPair(pair *entry, rowTime int64, memory *reserve.Budget) error {
	if pair.kind == rowByID {
		v.identified++
		return nil
	}
	v.pairs++
	switch how := patternOf(pair); {
	case how.isConflict():
		if v.patterns[how] == nil {
			if err := memory.Take(2 * entryMemory); err != nil {
				return err
			}
			v.patterns[how] = &occurrences{}
		}
		v.patterns[how].add(1, pair)
	case how.flags.has(rounded):
		v.equalRounded.add(1, pair)
		v.delays = v.delays.Union(match.Span{From: rowTime - pair.time, To: rowTime - pair.time + 1})
	default:
		v.equal++
	}
	return nil
}

// conflicts returns the conflicts whose pattern satisfies wanted.
func (v *evidence) conflicts(wanted func(pattern) bool) (found occurrences) {
	for how, some := range v.patterns {
		if wanted(how) {
			found.add(some.count, &some.first)
		}
	}
	return found
}

// sameValues returns the number of pairs with equal values.
func (v *evidence) sameValues() int64 { return v.equal + v.equalRounded.count }

func nearlyAll(part, whole int64) bool { return part > 0 && 10*part >= 9*whole }
