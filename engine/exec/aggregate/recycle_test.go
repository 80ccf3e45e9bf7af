package aggregate

import (
	"cmp"
	"slices"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestRecycledArraysHoldNothing: tables that grow into the arrays of earlier ones, also of other types, count from zero.
func TestRecycledArraysHoldNothing(t *testing.T) {
	n := plan.Of(schema.KindInt)
	x := &plan.Attr{ID: schema.FirstAttrID, T: n}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{x}, Totals: []plan.Total{{Fn: plan.TotalRows, T: n}, {Fn: plan.TotalSum, X: x, T: n}}}
	words, slots, rows := make([]int64, ProbeBatch), make([]int32, ProbeBatch), FirstRows(ProbeBatch)
	ones := slices.Repeat([]int64{1}, ProbeBatch)
	for _, groups := range []int{40_000, 10_000, 70_000, 40_000} {
		table := New(q, 1<<26)
		for table.Len() < groups {
			for i := range words {
				words[i] = int64(table.Len() + i)
			}
			err := table.InternWords(0, slots, words, rows)
			if err = cmp.Or(err, table.AddWords(0, slots, words, rows), table.AddWords(1, slots, words, rows)); err != nil {
				t.Fatal(err)
			}
			var counts, sums Column
			table.ResultWords(0, slots, &counts)
			table.ResultWords(1, slots, &sums)
			if !slices.Equal(counts.Words, ones) || !slices.Equal(sums.Words, words) {
				t.Fatalf("the groups from %d on have the counts %d and the sums %d", words[0], counts.Words, sums.Words)
			}
		}
		table.Recycle()
	}
}
