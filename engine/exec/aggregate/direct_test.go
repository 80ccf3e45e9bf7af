package aggregate

import (
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// directQuery groups by three INTs, and has count(*), count(x) and sum(x).
func directQuery() *plan.Query {
	integer := plan.Of(schema.KindInt)
	x := &plan.Attr{ID: schema.FirstAttrID, T: integer}
	return &plan.Query{Grouped: true, Group: []plan.Expr{x, x, x}, Totals: []plan.Total{
		{Fn: plan.TotalRows, T: integer}, {Fn: plan.TotalCount, X: x, T: integer}, {Fn: plan.TotalSum, X: x, T: integer},
	}}
}

type directTotals struct {
	rows, values int64
	sum          big.Int
}

// addDirectRows adds random rows to a table and to a map, and says whether a Direct took them. Terms have so many values.
func addDirectRows(t *testing.T, rng *rand.Rand, table *Table, values int64, base int64, want map[[3]int64]*directTotals) bool {
	t.Helper()
	n := 1 + rng.IntN(3000)
	mask, known := make([]uint64, kernel.Words(n)), make([]uint64, kernel.Words(n))
	for w := range mask {
		mask[w] = []uint64{0, rng.Uint64(), 1<<64 - 1, 1<<64 - 1}[rng.IntN(4)]
		known[w] = mask[w] & []uint64{rng.Uint64(), 1<<64 - 1}[rng.IntN(2)]
	}
	kernel.Trim(mask, n)
	kernel.Trim(known, n)
	rows := kernel.AppendRowsFrom(nil, mask, 0)

	keys, numbers := make([][3]int64, n), make([][]int32, 3)
	for term := range numbers {
		words := make([]int64, n)
		numbers[term] = make([]int32, n)
		for row := range words {
			words[row] = rng.Int64N(values)
			keys[row][term] = words[row]
			numbers[term][row] = rng.Int32() // stays in the rows that are not taken
		}
		if err := table.NumberWords(term, numbers[term], words, rows); err != nil {
			t.Fatal(err)
		}
	}
	d, err := table.DirectFor(len(rows))
	if err != nil {
		t.Fatal(err)
	}
	if d == nil {
		return false
	}

	cells, words := make([]int32, n), make([]uint8, n)
	for _, row := range rows {
		words[row] = uint8(rng.Uint32())
		if want[keys[row]] == nil {
			want[keys[row]] = &directTotals{}
		}
		group := want[keys[row]]
		group.rows++
		if known[row>>6]>>(row&63)&1 != 0 {
			group.values++
			group.sum.Add(&group.sum, big.NewInt(base+int64(words[row])))
		}
	}
	if err := d.Place(cells, numbers, mask); err != nil {
		t.Fatal(err)
	}
	if err := d.AddRows(1, cells, known); err != nil {
		t.Fatal(err)
	}
	if err := AddToCells(d, 2, cells, words, base, known); err != nil {
		t.Fatal(err)
	}
	return true
}

// TestDirect compares with a map: while cells spill, terms outgrow their sizes, and tables with other numbers are joined.
func TestDirect(t *testing.T) {
	rng := seeded(t)
	for _, base := range []int64{0, -200, MaxDirectWord - 255, -MaxDirectWord} {
		want := map[[3]int64]*directTotals{}
		var all *Table
		for range 3 {
			table, taken := New(directQuery(), 64<<20), 0
			table.Defer()
			for _, values := range []int64{1, 1, 1, 2, 2, 3, 9, 10, 11, 1, 2, 25, 25} {
				taken += int(kernel.Bit(addDirectRows(t, rng, table, values, base, want)))
			}
			if taken < 6 {
				t.Fatalf("a Direct took only %d batches", taken)
			}
			if all == nil {
				all = table
			} else if err := all.Join(table); err != nil {
				t.Fatal(err)
			}
		}
		if all.Len() != len(want) {
			t.Fatalf("base %d: %d groups, want %d", base, all.Len(), len(want))
		}
		for slot := range int32(all.Len()) {
			var key [3]int64
			for term := range key {
				key[term] = all.terms[term].words.Word(all.numberAt(term, slot))
			}
			group, sums := want[key], all.tallies[2].(*sum)
			if int64(all.Counts(0)[slot]) != group.rows || int64(all.Counts(1)[slot]) != group.values ||
				int64(sums.states[slot].n) != group.values || all.ExactTotal(2, slot).Cmp(new(big.Rat).SetInt(&group.sum)) != 0 {
				t.Fatalf("base %d: group %v has %d rows and the sum %v, want %+v", base, key, all.Counts(0)[slot], all.ExactTotal(2, slot), group)
			}
		}
	}
}

// TestDirectStaysSmall: cells take at most an eighth of the budget, and are not made for few rows.
func TestDirectStaysSmall(t *testing.T) {
	const cells = 13 * 13 * 13 // for ten values of each term
	for _, c := range []struct {
		budget int64
		rows   int
		direct bool
	}{{8 * 10 * cells, cells, true}, {8*10*cells - 80, cells, false}, {64 << 20, cells/cellsPerRow - 1, false}} {
		table := New(directQuery(), c.budget)
		table.Defer()
		for term := range 3 {
			if err := table.NumberWords(term, make([]int32, 10), []int64{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}, firstRows[:10]); err != nil {
				t.Fatal(err)
			}
		}
		if d, err := table.DirectFor(c.rows); err != nil || (d != nil) != c.direct {
			t.Errorf("%+v: the other way is taken (%v)", c, err)
		}
	}
}
