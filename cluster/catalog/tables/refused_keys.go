package tables

import (
	"strings"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/storage/schema"
)

// What statements derive from all refusals: the set of their keys, and their number. Each opt-out makes a new state of the table. That
// takes these from the last state that had them, and reads only the rows in which the two differ.

// refusalSummaries is shared by all states of a table.
type refusalSummaries struct {
	keys, keysInContactScope atomic.Pointer[summary[*lookup.KeySet]]
	count                    atomic.Pointer[summary[int64]]
}

type summary[T any] struct {
	of    *Rows
	value T
}

// rowsPerDifference is how many rows can be read in order for the cost of finding one that differs.
const rowsPerDifference = 16

// isNear says whether to follow the changes from the summary's state costs less than to read all rows of another.
func (s *summary[T]) isNear(r *Rows) bool {
	return s != nil && s.of.base == r.base && max(r.changes-s.of.changes, s.of.changes-r.changes)*rowsPerDifference <= r.n
}

// rowTest says whether a row counts for a summary. The row must exist.
type rowTest func(r *Rows, e entry) bool

// eachFlip calls f with the key of each row that passes a test in only one of two states, and whether that is the newer.
func (r *Rows) eachFlip(older *Rows, passes rowTest, f func(key string, passesNow bool)) {
	r.eachDifference(older, func(was, is row) {
		passesNow := is != "" && passes(r, entry{changed: is})
		if passesNow != (was != "" && passes(older, entry{changed: was})) {
			f(max(was, is).key(), passesNow)
		}
	})
}

func isRefused(r *Rows, e entry) bool { return r.cell(e, schema.RefusedColumn).I != 0 }

func isRefusedInContactScope(r *Rows, e entry) bool {
	if !isRefused(r, e) {
		return false
	}
	key := keyOfRefusals(r.key(e))
	cell := func(column int) schema.Value { return r.cell(e, column) }
	isFreeAddress := key > 0 && len(readChoices(key, cell).inContactScope().StandingAnywhere()) == 0
	return !isFreeAddress
}

func isRefusedAddress(r *Rows, e entry) bool {
	if strings.HasPrefix(r.key(e), "-") || !isRefused(r, e) {
		return false
	}
	cell := func(column int) schema.Value { return r.cell(e, column) }
	return Standing{Address: readChoices(0, cell).Choices}.Deciding(false).Refuses()
}

// RefusedKeys returns the keys of the rows in which a refusal stands. It is nil in the same cases as lookup.Table.Index.
func (t *Table) RefusedKeys(d lookup.Demand) *lookup.KeySet {
	return t.keySet(t.columnar, &t.summaries.keys, isRefused, d)
}

// KeysRefusedBy is RefusedKeys in the scope of a computed column. It may have further persons, but no further address.
func (t *Table) KeysRefusedBy(column int, d lookup.Demand) *lookup.KeySet {
	if column != schema.ContactRefusedColumn {
		return t.RefusedKeys(d)
	}
	return t.keySet(t.inContactScope, &t.summaries.keysInContactScope, isRefusedInContactScope, d)
}

func (t *Table) keySet(keeper *lookup.Table, last *atomic.Pointer[summary[*lookup.KeySet]], passes rowTest, d lookup.Demand) *lookup.KeySet {
	r := t.rows()
	derive := func() *lookup.KeySet {
		older := last.Load()
		if !older.isNear(r) {
			return nil
		}
		var flipped []int64
		r.eachFlip(older.of, passes, func(key string, _ bool) { flipped = append(flipped, keyOfRefusals(key)) })
		return older.value.Flipped(flipped)
	}
	set, isNew := keeper.KeySet(d, derive, func(yield func(int64) bool) {
		r.all(func(e entry) bool { return !passes(r, e) || yield(keyOfRefusals(r.key(e))) })
	})
	if isNew {
		last.Store(&summary[*lookup.KeySet]{r, set})
	}
	return set
}

// CountRefused returns how many addresses refuse mail, other than by the consent of their contacts.
func (t *Table) CountRefused() int64 {
	t.refusedCounted.Do(func() {
		r := t.rows()
		if older := t.summaries.count.Load(); older.isNear(r) {
			t.refused = older.value
			r.eachFlip(older.of, isRefusedAddress, func(_ string, refusesNow bool) {
				if refusesNow {
					t.refused++
				} else {
					t.refused--
				}
			})
		} else {
			for e := range r.all {
				if isRefusedAddress(r, e) {
					t.refused++
				}
			}
		}
		t.summaries.count.Store(&summary[int64]{r, t.refused})
	})
	return t.refused
}
