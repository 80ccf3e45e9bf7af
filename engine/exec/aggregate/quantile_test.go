package aggregate

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// The groups are small enough for the log, outgrow it midway, or are too large from the start.
func TestQuantilesOfMergedGroups(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	integer := plan.Of(schema.KindInt)
	x := &plan.Attr{ID: schema.FirstAttrID, T: integer}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{&plan.Attr{ID: schema.FirstAttrID + 1, T: integer}}, Totals: []plan.Total{
		{Fn: plan.TotalQuantile, X: x, T: plan.Of(schema.KindFloat), Quantile: plan.Quantile{Fraction: 0.25, Interpolates: true}},
		{Fn: plan.TotalQuantile, X: x, T: integer, Quantile: plan.Quantile{Fraction: 0.5, Desc: true}},
	}}
	for _, groups := range []int64{1, 10, 700} {
		values := map[int64][]int64{}
		tables := []*Table{New(q, 64<<20), New(q, 64<<20)}
		for batch := range 40 {
			keys, words, slots := make([]int64, ProbeBatch), make([]int64, ProbeBatch), make([]int32, ProbeBatch)
			for i := range keys {
				keys[i], words[i] = rng.Int64N(groups), rng.Int64N(1<<rng.IntN(30))-5
				values[keys[i]] = append(values[keys[i]], words[i])
			}
			table := tables[batch%2]
			if err := cmp.Or(table.InternWords(0, slots, keys, firstRows[:]), table.AddWords(0, slots, words, firstRows[:])); err != nil {
				t.Fatal(err)
			}
		}
		all := tables[0]
		if err := all.MergeTable(tables[1]); err != nil {
			t.Fatal(err)
		}
		for slot := range int32(all.Len()) {
			var key Column
			all.ValueWords(0, []int32{slot}, &key)
			sorted := slices.Sorted(slices.Values(values[key.Words[0]]))
			last := len(sorted) - 1
			low, high := sorted[last/4], sorted[min(last/4+1, last)]
			for i, want := range []float64{float64(low) + float64(last%4)*float64(high-low)/4, float64(sorted[len(sorted)/2])} {
				if got, err := all.Result(i, slot); err != nil || got.Num.Float64() != want {
					t.Fatalf("quantile %d of %v is %v, %v; want %v", i, sorted, got, err, want)
				}
			}
		}
	}
}
