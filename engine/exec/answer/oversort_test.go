package answer

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestSortRowsAsComparer(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	draw := func(kind schema.Kind) scalar.Value {
		v := schema.Value{Kind: kind}
		switch kind {
		case schema.KindText:
			v.S = []string{"", "\x00", "a", "a longer text than two digits", "a longer text than two"}[rng.IntN(5)]
		case schema.KindFloat:
			v.F = float64(rng.IntN(5)-2) / 3
		case schema.KindDecimal:
			v.I, v.Scale = 5*rng.Int64N(5), uint8(rng.IntN(2))
		default:
			v.I = []int64{math.MinInt64, -1, 0, 7, math.MaxInt64}[rng.IntN(5)]
		}
		return scalar.Of(v)
	}
	kinds := []schema.Kind{schema.KindNull, schema.KindText, schema.KindFloat, schema.KindDecimal, schema.KindInt, schema.KindKey, schema.KindTimestamp}
	for range 300 {
		var rows []int32
		for _, row := range rng.Perm(rng.IntN(400)) {
			rows = append(rows, int32(row))
		}
		keys := make([]sortKey, rng.IntN(4))
		for k := range keys {
			keys[k] = sortKey{values: make([]scalar.Value, len(rows)), desc: rng.IntN(2) == 0}
			kind := kinds[rng.IntN(len(kinds))]
			for row := range rows {
				if rng.IntN(6) > 0 {
					keys[k].values[row] = draw(kind)
				}
			}
		}
		want := slices.Clone(rows)
		slices.SortStableFunc(want, comparer(keys))
		if err := sortRows(t.Context(), rows, keys); err != nil || !slices.Equal(rows, want) {
			t.Fatalf("%v (%v), want %v", rows, err, want)
		}
	}
}
