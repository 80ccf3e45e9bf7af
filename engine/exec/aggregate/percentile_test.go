package aggregate

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestBag holds a bag against a sorted slice, at sizes round those at which it is put in order.
func TestBag(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 5))
	var scratch []valueCount
	for _, n := range []int{1, 2, 63, 64, 65, 255, 256, 257, 512, 1023, 1024, 1025, 65535, 65536, 65537} {
		for _, different := range []int64{1, 3, 300, 3000, 1 << 40, math.MaxInt64} {
			var b multiset
			var all []int64
			for len(all) < n {
				w, k := rng.Int64N(different)-different/2, 1+rng.IntN(2)
				b.add(w, uint64(k), &scratch)
				all = append(all, slices.Repeat([]int64{w}, k)...)
				if len(all)%9000 == 7 { // in the midst of it
					b.sort(&scratch)
				}
			}
			for _, w := range []int64{math.MinInt64, math.MaxInt64} {
				b.add(w, 1, &scratch)
				all = append(all, w)
			}
			b.sort(&scratch)
			slices.Sort(all)
			if got, want := b.at(nearestRank(uint64(len(all)), 50)), all[(len(all)-1)/2]; got != want {
				t.Fatalf("the middle of %d of %d is %d, want %d", n, different, got, want)
			}
			if got, want := len(b.entries), len(slices.Compact(all)); got != want {
				t.Fatalf("%d different numbers, want %d", got, want)
			}
		}
	}
}

// medianCase is a type of values and what makes them.
type medianCase struct {
	of    plan.Type
	value func(*rand.Rand) scalar.Value
}

func medianCases(t *testing.T) map[string]medianCase {
	cents := func(n exact.Int128) scalar.Value { return scalar.Number(exact.Decimal(n, 2)) }
	return map[string]medianCase{
		"few":  {decimalOf(2), func(r *rand.Rand) scalar.Value { return cents(exact.Int(r.Int64N(9) - 4)) }},
		"many": {decimalOf(2), func(r *rand.Rand) scalar.Value { return cents(exact.Int(r.Int64())) }},
		"wide": {decimalOf(2), func(r *rand.Rand) scalar.Value {
			return cents(exact.Int128{Hi: r.Int64N(5) - 2, Lo: r.Uint64()})
		}},
		"all wide": {decimalOf(2), func(r *rand.Rand) scalar.Value { return cents(exact.Int128{Hi: 1 + r.Int64N(5), Lo: 1}) }},
		"quotients": {plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 6}, Quotient: true}, func(r *rand.Rand) scalar.Value {
			return ratio(t, r.Int64N(900)-300, 1+r.Int64N(40))
		}},
		"floats": {plan.Of(schema.KindFloat), func(r *rand.Rand) scalar.Value {
			return scalar.Number(exact.FromFloat([]float64{r.NormFloat64(), 0, math.Copysign(0, -1), math.Inf(1), math.Inf(-1), 5}[r.IntN(6)]))
		}},
		"texts": {plan.Of(schema.KindText), func(r *rand.Rand) scalar.Value {
			return scalar.Text(strings.Repeat("ab", r.IntN(90)) + fmt.Sprint(r.IntN(9)))
		}},
		"bools": {plan.Of(schema.KindBool), func(r *rand.Rand) scalar.Value {
			return scalar.Value{Value: schema.Value{Kind: schema.KindBool, I: r.Int64N(2)}}
		}},
	}
}

// TestMedian holds medians of every kind of values, added to one table and merged from several in any order,
// against a sorted slice.
func TestMedian(t *testing.T) {
	seed := testseed.Draw(t)
	for name, c := range medianCases(t) {
		for _, n := range []int{0, 1, 2, 63, 64, 65, 1023, 1024, 1025, 9000} {
			t.Run(fmt.Sprint(name, n), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(seed, uint64(n)))
				q := &plan.Query{Grouped: true, Totals: []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: &plan.Attr{ID: schema.FirstAttrID, T: c.of}, T: c.of}}}
				const budget = 64 << 20
				tables := []*Table{New(q, budget), New(q, budget), New(q, budget), New(q, budget)}
				var all []scalar.Value
				for _, table := range tables {
					if err := table.Seed(); err != nil {
						t.Fatal(err)
					}
				}
				for range n {
					v := c.value(rng)
					all = append(all, v)
					for _, table := range []*Table{tables[0], tables[1+rng.IntN(3)]} {
						if err := table.Add(0, 0, v); err != nil {
							t.Fatal(err)
						}
					}
				}
				merged := New(q, budget)
				for _, i := range rng.Perm(3) {
					if err := tables[1+i].Send(func(r arrow.Record) error { return merged.Merge(r) }); err != nil {
						t.Fatal(err)
					}
				}
				want := scalar.Value{}
				if n > 0 {
					slices.SortFunc(all, scalar.Compare)
					want = all[(n-1)/2]
				}
				for _, table := range []*Table{tables[0], merged} {
					got := medianOf(t, table)
					if got.Null() != want.Null() || n > 0 && scalar.Compare(got, want) != 0 {
						t.Fatalf("the median is %v, want %v", got, want)
					}
				}
			})
		}
	}
}

func medianOf(t *testing.T, table *Table) scalar.Value {
	t.Helper()
	v, err := table.Result(0, 0)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// TestMedianMemory: values count against the budget, those that are the same but once.
func TestMedianMemory(t *testing.T) {
	of := plan.Of(schema.KindInt)
	q := &plan.Query{Grouped: true, Totals: []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: &plan.Attr{ID: schema.FirstAttrID, T: of}, T: of}}}
	fill := func(different int64) error {
		table := New(q, 100_000)
		if err := table.Seed(); err != nil {
			return err
		}
		for i := range int64(50_000) {
			if err := table.AddWord(0, 0, i%different); err != nil {
				return err
			}
		}
		return nil
	}
	if err := fill(500); err != nil {
		t.Error(err)
	}
	var limit *diag.Error
	if err := fill(50_000); !errors.As(err, &limit) || limit.Code != diag.Limit || !strings.HasPrefix(err.Error(), "median(…) over too many values") {
		t.Errorf("the error is %v", err)
	}
}

// TestMedianDamaged: states from elsewhere that are none are refused, again and again.
func TestMedianDamaged(t *testing.T) {
	text, number := plan.Of(schema.KindText), decimalOf(2)
	for name, c := range map[string]struct {
		of    plan.Type
		words []int64
		key   []byte
		n     []uint64
		good  bool
	}{
		"text":           {text, nil, AppendText(nil, "a"), []uint64{3}, true},
		"word and wide":  {number, []int64{4}, AppendValue(nil, scalar.Number(exact.Decimal(exact.Int128{Hi: 1}, 2)), number), []uint64{3, 1}, true},
		"never":          {text, nil, AppendText(nil, "a"), []uint64{0}, false},
		"word of text":   {text, []int64{4}, AppendText(nil, "a"), []uint64{1, 1}, false},
		"too few counts": {number, []int64{4, 5}, AppendWord(nil, 1), []uint64{1, 2}, false},
		"no key":         {text, nil, nil, []uint64{1}, false},
		"null":           {text, nil, AppendNull(nil), []uint64{1}, false},
		"text of number": {number, nil, AppendText(nil, "a"), []uint64{1}, false},
		"number of text": {text, nil, AppendWord(nil, -1), []uint64{1}, false},
		"more than one":  {text, nil, AppendText(AppendText(nil, "a"), "b"), []uint64{1}, false},
		"a set":          {number, nil, AppendValue(nil, scalar.NewSet([]string{"a"}), plan.Of(schema.KindSet)), []uint64{1}, false},
	} {
		q := &plan.Query{Grouped: true, Totals: []plan.Total{{Fn: plan.TotalMedian, Percent: 50, X: &plan.Attr{ID: schema.FirstAttrID, T: c.of}, T: c.of}}}
		b := array.NewRecordBuilder(memory.DefaultAllocator, Schema(q))
		b.Field(0).(*array.BinaryBuilder).Append(nil)
		appendMedian(b.Field(1).(*array.StructBuilder), c.words, c.key, c.n)
		rec := b.NewRecord()
		table := New(q, 1<<20)
		for range 2 {
			if err := table.Merge(rec); (err == nil) != c.good {
				t.Errorf("%s: %v", name, err)
			}
			medianOf(t, table)
		}
		rec.Release()
		b.Release()
	}
}
