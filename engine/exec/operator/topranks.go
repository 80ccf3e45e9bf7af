package operator

import (
	"math"

	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// "The three best of each contact" is a filter on row_number or rank. Only the rows that may pass it are sorted. The others get arbitrary
// higher numbers, which the filter drops before anything else reads them.

// maxTopRanks bounds the ranks that are selected by insertion.
const maxTopRanks = 16

// topRanksOf returns the window below a filter and its highest rank that can pass, or nil if all must be computed.
func topRanksOf(filter *relational.Filter) (_ *relational.Window, ranks int) {
	window, ok := filter.Input.(*relational.Window)
	if !ok || len(window.Functions) != 1 || len(filter.Conditions) == 0 {
		return nil, 0
	}
	over := &window.Functions[0]
	c, ok := filter.Conditions[0].(*plan.Cmp)
	if !ok || over.Fn != plan.OverRowNumber && over.Fn != plan.OverRank || len(over.Order) == 0 {
		return nil, 0
	}
	id, isColumn := relational.ColumnOf(c.X)
	most, isConstant := c.Y.(*plan.Const)
	if !isColumn || id != window.Results[0] || !isConstant || c.Op != plan.Eq && c.Op != plan.Le && c.Op != plan.Lt {
		return nil, 0
	}
	if v := most.Value; v.Kind != schema.KindInt || v.I < 1 || v.I > maxTopRanks || !fastpath.On(fastpath.TopRanks) {
		return nil, 0
	}
	return window, int(most.Value.I)
}

// selectTop keeps the entries that are among so many least, or tie with one of these. It puts the rows of the others at the end of rows.
func selectTop(entries []sortEntry, rows []uint32, top int) []sortEntry {
	var room [maxTopRanks]uint64
	least := room[:top]
	for i := range least {
		least[i] = math.MaxUint64
	}
	for _, entry := range entries {
		if at := top - 1; entry.rank < least[at] {
			for ; at > 0 && entry.rank < least[at-1]; at-- {
				least[at] = least[at-1]
			}
			least[at] = entry.rank
		}
	}
	kept, end := entries[:0], len(rows)
	for _, entry := range entries {
		if entry.rank <= least[top-1] {
			kept = append(kept, entry)
		} else {
			end--
			rows[end] = entry.row
		}
	}
	return kept
}
