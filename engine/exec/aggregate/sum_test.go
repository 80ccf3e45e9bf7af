package aggregate

import (
	"cmp"
	"math"
	"math/big"
	"testing"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TestSumsThatWrapRound holds sums of words that pass 64 bits in both directions, in tables that were joined or sent, against big integers.
func TestSumsThatWrapRound(t *testing.T) {
	const groups, rows = 40, 200
	rng := seeded(t)
	n := plan.Of(schema.KindInt)
	x := &plan.Attr{ID: schema.FirstAttrID, T: n}
	q := &plan.Query{Grouped: true, Group: []plan.Expr{x}, Totals: []plan.Total{{Fn: plan.TotalSum, X: x, T: n}}}
	var want [groups]big.Int
	filled := func(run, shift int) *Table {
		table := New(q, 1<<20)
		keys, words, slots := make([]int64, rows), make([]int64, rows), make([]int32, rows)
		for i := range keys {
			keys[i] = rng.Int64N(groups)
			if i%run > 0 {
				keys[i] = keys[i-1]
			}
			words[i] = []int64{math.MinInt64, math.MaxInt64, -1, 1, int64(rng.Uint64())}[rng.IntN(5)] >> shift
			want[keys[i]].Add(&want[keys[i]], big.NewInt(words[i]))
		}
		if err := cmp.Or(table.InternWords(0, slots, keys, FirstRows(rows)), table.AddWords(0, slots, words, FirstRows(rows))); err != nil {
			t.Fatal(err)
		}
		return table
	}
	all := filled(1, 0)
	if err := cmp.Or(all.MergeTable(filled(9, 0)), filled(9, 11).Send(all.Merge), all.MergeTable(filled(50, 2))); err != nil {
		t.Fatal(err)
	}
	for slot := range int32(all.Len()) {
		var key, total Column
		all.ValueWords(0, []int32{slot}, &key)
		sum := &want[key.Words[0]]
		var got exact.Unreduced
		if !all.ExactResult(0, slot, &got) || got.Sub(new(exact.Unreduced).SetRat(new(big.Rat).SetInt(sum))).Sign() != 0 {
			t.Errorf("group %d does not have the sum %s", key.Words[0], sum)
		}
		isWord := all.ResultWords(0, []int32{slot}, &total)
		if isWord != sum.IsInt64() || isWord && total.Words[0] != sum.Int64() {
			t.Errorf("group %d has the word %d (%t) for the sum %s", key.Words[0], total.Words, isWord, sum)
		}
	}
}
