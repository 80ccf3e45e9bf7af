package order_test

import (
	"cmp"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/order"
)

// The runs take many rounds. They tie across the ends of rounds and of records, overlap or do not, and end at different times.
func TestMergeKeepsTiesInTheOrderOfRuns(t *testing.T) {
	rng := evaltest.Rand(t)
	type row struct{ key, number int64 }
	byKey := func(a, b row) int { return cmp.Compare(a.key, b.key) }
	fields := arrow.NewSchema([]arrow.Field{{Type: arrow.PrimitiveTypes.Int64}, {Type: arrow.PrimitiveTypes.Int64}}, nil)
	for range 30 {
		var want []row
		runs := make([][]arrow.Record, 1+rng.IntN(16))
		keys, apart := int64(1)<<rng.IntN(14), rng.Int64N(2)
		for r := range runs {
			rows, least := make([]row, rng.IntN(3000)), apart*rng.Int64N(4*keys)
			for i := range rows {
				rows[i] = row{least + rng.Int64N(keys), int64(len(want) + i)}
			}
			slices.SortStableFunc(rows, byKey)
			want = append(want, rows...)
			for some := range slices.Chunk(rows, 20+rng.IntN(2000)) {
				b := gather.New(fields, len(some), 1<<20)
				for _, row := range some {
					b.Words(0, []int64{row.key}, nil)
					b.Words(1, []int64{row.number}, nil)
					b.End(1)
				}
				runs[r] = append(runs[r], b.Take())
			}
		}
		slices.SortStableFunc(want, byKey)
		limit := []int64{-1, rng.Int64N(int64(len(want) + 1))}[rng.IntN(2)]
		if limit >= 0 {
			want = want[:limit]
		}
		var got []row
		err := order.Merge(runs, []order.Term{{Column: 0}}, limit, answer.OutputOf(fields, func(rec arrow.Record) error {
			for i := range int(rec.NumRows()) {
				got = append(got, row{rec.Column(0).(*array.Int64).Value(i), rec.Column(1).(*array.Int64).Value(i)})
			}
			return nil
		}))
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%d runs of %d keys up to %d: %d rows that are not the %d wanted: %v", len(runs), keys, limit, len(got), len(want), err)
		}
	}
}
