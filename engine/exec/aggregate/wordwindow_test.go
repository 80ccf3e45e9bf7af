package aggregate

import (
	"math"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

func tableOfOneInteger(budget int64) *Table {
	x := &plan.Attr{ID: schema.FirstAttrID, T: plan.Of(schema.KindInt)}
	return New(&plan.Query{Grouped: true, Group: []plan.Expr{x}}, budget)
}

// TestWordWindow holds the numbers of words in a window, at its ends and outside it against a map. Null and some words come before it.
func TestWordWindow(t *testing.T) {
	rng := seeded(t)
	for _, lo := range []int64{-500, 0, math.MinInt64 + 200, math.MaxInt64 - 1000} {
		table := tableOfOneInteger(64 << 20)
		want := map[int64]int32{}
		if _, err := table.Intern(0, AppendNull(nil)); err != nil {
			t.Fatal(err)
		}
		for round := range 40 {
			if round == 2 {
				if err := table.ExpectWords(0, lo, lo+1000, 1000); err != nil || table.terms[0].words.window == nil {
					t.Fatalf("there is no window from %d on (%v)", lo, err)
				}
			}
			words, numbers := make([]int64, ProbeBatch), make([]int32, ProbeBatch)
			for i := range words {
				words[i] = []int64{0, int64(rng.Uint64()), lo - 200 + rng.Int64N(1400), lo + rng.Int64N(20)}[rng.IntN(4)]
			}
			if err := table.InternWords(0, numbers, words, firstRows[1:]); err != nil {
				t.Fatal(err)
			}
			var err error
			if numbers[0], err = table.Intern(0, AppendWord(nil, words[0])); err != nil {
				t.Fatal(err)
			}
			for i, w := range words {
				if _, known := want[w]; !known {
					want[w] = numbers[i]
				}
				if numbers[i] != want[w] || numbers[i] == table.terms[0].null || table.terms[0].words.Word(numbers[i]) != w {
					t.Fatalf("word %d has the number %d, want %d", w, numbers[i], want[w])
				}
			}
		}
		if table.Len() != len(want)+1 {
			t.Errorf("%d groups, want %d", table.Len(), len(want)+1)
		}
	}
}

// TestWindowMustPay: none is opened for few rows, for words that lie far apart, or in much of the budget.
func TestWindowMustPay(t *testing.T) {
	for _, c := range []struct {
		budget, hi int64
		rows       int
	}{{64 << 20, 100_000, 100}, {64 << 20, maxSpanForWindow + 1, 1 << 30}, {1 << 20, 100_000, 1 << 30}} {
		table := tableOfOneInteger(c.budget)
		if err := table.ExpectWords(0, 0, c.hi, c.rows); err != nil || table.terms[0].words.window != nil {
			t.Errorf("%+v: a window is opened (%v)", c, err)
		}
	}
}
