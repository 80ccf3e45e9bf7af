package aggregate

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// distinctQuery groups by an INT, and counts the different values of a stored and of a computed one.
func distinctQuery() *plan.Query {
	integer := plan.Of(schema.KindInt)
	x := &plan.Attr{ID: schema.FirstAttrID, T: integer}
	return &plan.Query{Grouped: true, Group: []plan.Expr{x}, Totals: []plan.Total{
		{Fn: plan.TotalDistinct, X: x, T: integer},
		{Fn: plan.TotalDistinct, X: &plan.Arith{Op: plan.Add, X: x, Y: x, T: integer}, T: integer},
	}}
}

func addDistinct(table *Table, keys, words []int64) error {
	slots, rows := make([]int32, len(keys)), firstRows[:len(keys)]
	err := table.InternWords(0, slots, keys, rows)
	for i := 0; i < len(table.aggregators) && err == nil; i++ {
		err = table.AddWords(i, slots, words, rows)
	}
	return err
}

// tableOfDistinct adds rows in runs to a new table and to a set of pairs. A few groups are large, and most are small.
func tableOfDistinct(t *testing.T, rng *rand.Rand, groups float64, draw func(batch int) int64, pairs map[[2]int64]bool) *Table {
	table := New(distinctQuery(), 64<<20)
	var key, word int64
	for batch := range 300 {
		var keys, words []int64
		for range 1 + rng.IntN(ProbeBatch) {
			if rng.IntN(1+batch%5) == 0 {
				key = int64(math.Pow(groups, rng.Float64()))
			}
			if rng.IntN(1+batch%7) == 0 {
				word = draw(batch)
			}
			keys, words = append(keys, key), append(words, word)
			pairs[[2]int64{key, word}] = true
		}
		err := addDistinct(table, keys, words)
		if err == nil && rng.IntN(60) == 0 {
			err = table.Complete()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return table
}

// TestDistinctWords compares with a map, while lists become sets, bits become tables, and tables are joined and sent.
func TestDistinctWords(t *testing.T) {
	rng := seeded(t)
	for name, draw := range testseed.InOrder(map[string]func(batch int) int64{
		"unique":      func(int) int64 { return int64(rng.Uint64()) },
		"few":         func(int) int64 { return rng.Int64N(40) },
		"around zero": func(int) int64 { return rng.Int64N(3000) - 1500 },
		"rising":      func(batch int) int64 { return rng.Int64N(500) << (batch / 20) },
	}) {
		for _, groups := range []float64{1, 9, 20_000} {
			pairs := map[[2]int64]bool{}
			all := tableOfDistinct(t, rng, groups, draw, pairs)
			if err := all.MergeTable(tableOfDistinct(t, rng, groups, draw, pairs)); err != nil {
				t.Fatal(err)
			}
			if err := tableOfDistinct(t, rng, groups, draw, pairs).Send(all.Merge); err != nil {
				t.Fatal(err)
			}
			want := map[int64]int64{}
			for pair := range pairs {
				want[pair[0]]++
			}
			var got Column
			for slot, key := range all.terms[0].words.Column(0) {
				for total := range all.aggregators {
					if !all.ResultWords(total, []int32{int32(slot)}, &got) || got.Words[0] != want[key] {
						t.Fatalf("%s, %v groups: total %d of group %d is %v, want %d", name, groups, total, key, got.Words, want[key])
					}
				}
			}
		}
	}
}

// TestDistinctWordsKeepTheBudget: different values count against it, in lists and in sets, and their repeats do not.
func TestDistinctWordsKeepTheBudget(t *testing.T) {
	rng := seeded(t)
	for _, groups := range []int64{1, 1000} {
		for values, fits := range testseed.InOrder(map[int64]bool{10: true, math.MaxInt64: false}) {
			table := New(distinctQuery(), 2<<20)
			var keys, words [ProbeBatch]int64
			var err error
			for batch := 0; batch < 1000 && err == nil; batch++ {
				for i := range keys {
					keys[i], words[i] = rng.Int64N(groups), rng.Int64N(values)
				}
				err = addDistinct(table, keys[:], words[:])
			}
			if (err == nil) != fits || err != nil && !strings.Contains(err.Error(), "count(DISTINCT") {
				t.Errorf("%d groups of %d values: %v", groups, values, err)
			}
		}
	}
}

// TestSmallWordsTakeBits has many groups of 60 small values, whose lists would not fit.
func TestSmallWordsTakeBits(t *testing.T) {
	table := New(distinctQuery(), 4<<20)
	var keys, words [60]int64
	for key := range int64(8000) {
		for i := range keys {
			keys[i], words[i] = key, int64(i)
		}
		if err := addDistinct(table, keys[:], words[:]); err != nil {
			t.Fatal(err)
		}
	}
}
