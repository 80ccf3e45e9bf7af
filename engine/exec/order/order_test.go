package order_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/exec/gather"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// kinds are those of the columns of a test's rows. A last column numbers the rows.
var kinds = []schema.Kind{
	schema.KindNull, schema.KindBool, schema.KindInt, schema.KindDecimal, schema.KindFloat, schema.KindText, schema.KindDate,
	schema.KindTimestamp, schema.KindSet, schema.KindKey, schema.KindDuration,
}

var rowSchema = func() *arrow.Schema {
	var fields []arrow.Field
	for _, kind := range append(kinds, schema.KindInt) {
		fields = append(fields, arrow.Field{Type: answer.ArrowType(plan.Of(kind)), Nullable: true})
	}
	return arrow.NewSchema(fields, nil)
}()

// randomWord lies at the border between two lengths of packed integers more often than not.
func randomWord(rng *rand.Rand) int64 {
	w := int64(1)<<rng.IntN(64) - rng.Int64N(3)
	return []int64{w, -w, int64(rng.Uint64()), rng.Int64N(5) - 2, math.MaxInt64}[rng.IntN(5)]
}

// randomText has long beginnings in common with others, and the bytes that keys escape or begin with.
func randomText(rng *rand.Rand) string {
	text := strings.Repeat("abcdefg", rng.IntN(4)*rng.IntN(3))
	for range rng.IntN(4) {
		text += []string{"\x00", "\x01", "\x02", "a", "\xfe", "\xff"}[rng.IntN(6)]
	}
	return text
}

func randomCell(rng *rand.Rand, kind schema.Kind) scalar.Value {
	whole := func(i int64) scalar.Value { return scalar.Value{Value: schema.Value{Kind: kind, I: i}} }
	switch {
	case kind == schema.KindNull || rng.IntN(7) == 0:
		return scalar.Value{}
	case kind == schema.KindBool:
		return whole(rng.Int64N(2))
	case kind == schema.KindDecimal && rng.IntN(3) == 0:
		return scalar.Number(exact.Decimal(exact.Int128{Hi: rng.Int64N(5) - 2, Lo: uint64(randomWord(rng))}, 0))
	case kind == schema.KindInt || kind == schema.KindDecimal:
		return scalar.Number(exact.FromInt(randomWord(rng)))
	case kind == schema.KindFloat:
		return scalar.Number(exact.FromFloat([]float64{rng.NormFloat64(), 0, math.Copysign(0, -1), math.Inf(1), math.Inf(-1)}[rng.IntN(5)]))
	case kind == schema.KindText:
		return scalar.Text(randomText(rng))
	case kind == schema.KindSet:
		return scalar.NewSet([]string{randomText(rng), randomText(rng), randomText(rng)}[:rng.IntN(4)])
	case kind == schema.KindDate:
		return whole(rng.Int64N(70_000) - 35_000)
	}
	return whole(randomWord(rng))
}

// randomRows returns rows that may lack nulls, bytes to be escaped, or numbers beyond 64 bits: such columns are read by other loops.
// Nearly all of their texts may begin alike.
func randomRows(rng *rand.Rand, n int) [][]scalar.Value {
	rows := make([][]scalar.Value, n)
	hasNulls, hasEscapes := rng.IntN(2) == 0, rng.IntN(2) == 0
	isNarrow, beginning := rng.IntN(2) == 0, "1000000000"[:rng.IntN(2)*rng.IntN(11)]
	for i := range rows {
		for _, kind := range kinds {
			drawn := kind
			if kind == schema.KindDecimal && isNarrow {
				drawn = schema.KindInt
			}
			cell := randomCell(rng, drawn)
			for !hasNulls && cell.Null() && kind != schema.KindNull || !hasEscapes && strings.ContainsAny(cell.S, "\x00\x01") {
				cell = randomCell(rng, drawn)
			}
			if cell.Kind == schema.KindText && rng.IntN(n) > 0 {
				cell.S = beginning + cell.S
			}
			rows[i] = append(rows[i], cell)
		}
		rows[i] = append(rows[i], scalar.Number(exact.FromInt(int64(i))))
	}
	return rows
}

// sortedRun sorts rows, and returns them in small records that are slices of larger ones.
func sortedRun(t *testing.T, rows [][]scalar.Value, terms []order.Term, limit int64, bound *order.Bound) (run []arrow.Record) {
	t.Helper()
	s := order.NewSorter(rowSchema, terms, limit, bound)
	defer s.Close()
	for _, row := range rows {
		for k := range row {
			if _, err := s.Rows().Cell(k, &row[k]); err != nil {
				t.Fatal(err)
			}
		}
		s.Rows().End(1)
		if err := s.Trim(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	out := answer.OutputOf(rowSchema, func(rec arrow.Record) error {
		third := rec.NumRows() / 3
		run = append(run, rec.NewSlice(0, third), rec.NewSlice(third, rec.NumRows()))
		return nil
	})
	out.Batch = gather.New(rowSchema, 100, 10_000)
	if err := s.Send(t.Context(), out); err != nil {
		t.Fatal(err)
	}
	return run
}

// TestOrder deals random rows to sorters that share a bound, merges what they send, and holds that against a stable sort that compares cells.
func TestOrder(t *testing.T) {
	rng := evaltest.Rand(t)
	for round := range 200 {
		rows := randomRows(rng, []int{0, 1, 24, 25, 300, 1500}[round%6])
		var terms []order.Term
		var by []plan.Order
		for range 1 + rng.IntN(4) {
			o := plan.Order{Item: rng.IntN(len(kinds)), Desc: rng.IntN(2) == 0}
			terms, by = order.Then(terms, order.Term{Column: o.Item, Desc: o.Desc}), append(by, o)
		}
		limit := []int64{-1, 1, 7, 200}[rng.IntN(4)]
		var runs [][]arrow.Record
		bound := &order.Bound{}
		for part := range slices.Chunk(rows, 1+rng.IntN(len(rows)+1)/(1+rng.IntN(4))) {
			runs = append(runs, sortedRun(t, part, terms, limit, bound))
		}
		var got evaltest.Collector
		out := answer.OutputOf(rowSchema, got.Take)
		out.Batch, out.Lends = gather.New(rowSchema, 100, 10_000), rng.IntN(2) == 0
		if err := order.Merge(runs, terms, limit, out); err != nil {
			t.Fatal(err)
		}
		slices.SortStableFunc(rows, func(a, b []scalar.Value) int {
			return answer.CompareCellsBy(by, func(k int) scalar.Value { return a[k] }, func(k int) scalar.Value { return b[k] })
		})
		var want []string
		for i := 0; i < len(rows) && int64(i) != limit; i++ {
			want = append(want, evaltest.CellsText(rows[i]))
		}
		if !slices.Equal(got.Rows, want) {
			t.Fatalf("%d rows by %v up to %d:\ngot  %.900q\nwant %.900q", len(rows), terms, limit, got.Rows, want)
		}
	}
}

// TestBound: the bound is the last row of the answer so far, whichever sorters have its rows, and its terms can be read back.
func TestBound(t *testing.T) {
	rng := evaltest.Rand(t)
	text, number := slices.Index(kinds, schema.KindText), slices.Index(kinds, schema.KindTimestamp)
	for round := range testseed.Rounds(100) {
		const limit = 10
		desc := round%2 == 0
		rows, bound := randomRows(rng, 3*(limit-1)), &order.Bound{}
		for part := range slices.Chunk(rows, limit-1) { // none has enough rows for a bound of its own
			sortedRun(t, part, []order.Term{{Column: text, Desc: desc}, {Column: number, Desc: desc}}, limit, bound)
		}
		slices.SortFunc(rows, func(a, b []scalar.Value) int {
			by := []plan.Order{{Item: text, Desc: desc}, {Item: number, Desc: desc}}
			return answer.CompareCellsBy(by, func(k int) scalar.Value { return a[k] }, func(k int) scalar.Value { return b[k] })
		})
		last := rows[limit-1]
		s, rest := bound.Last().Text(desc)
		if string(s) != last[text].S {
			t.Fatalf("the bound begins with %q, want %q", s, last[text].S)
		}
		if _, null := rest.Null(); null != last[number].Null() {
			t.Fatalf("the bound's second term is null: %v", null)
		} else if null {
			continue
		}
		if v, rest, ok := rest.Int(desc); !ok || v != last[number].I || len(rest) > 0 {
			t.Fatalf("the bound ends with %d (%v, %x), want %d", v, ok, rest, last[number].I)
		}
	}
}

// prices fills a sorter with prices, of which many tie, and ids.
func prices(n int) *order.Sorter {
	s := order.NewSorter(priceSchema, []order.Term{{Column: 0, Desc: true}, {Column: 1}}, -1, nil)
	rng := rand.New(rand.NewPCG(1, uint64(n)))
	for range n {
		s.Rows().Words(0, []int64{max(0, rng.Int64N(100_000)-40_000)}, nil)
		s.Rows().End(s.Rows().Texts(1, 1, func(int) ([]byte, bool) { return fmt.Append(nil, 1e10+rng.Int64N(3e7)), true }))
	}
	return s
}

var priceSchema = arrow.NewSchema([]arrow.Field{{Type: arrow.PrimitiveTypes.Int64}, {Type: arrow.BinaryTypes.String}}, nil)

// TestCanceled: a sort of many rows ends with its context.
func TestCanceled(t *testing.T) {
	s := prices(70_000)
	defer s.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := s.Send(ctx, answer.OutputOf(priceSchema, func(arrow.Record) error { return errors.New("rows were sent") }))
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the error is %v", err)
	}
}

// BenchmarkSort sorts 16 runs of 32,768 rows, and merges them.
func BenchmarkSort(b *testing.B) {
	const runs, rows = 16, 1 << 15
	var sorters []*order.Sorter
	for i := range runs {
		sorters = append(sorters, prices(rows+i))
	}
	for b.Loop() {
		sorted := make([][]arrow.Record, runs)
		for i, s := range sorters {
			s.Send(b.Context(), answer.OutputOf(priceSchema, func(rec arrow.Record) error {
				rec.Retain()
				sorted[i] = append(sorted[i], rec)
				return nil
			}))
		}
		order.Merge(sorted, []order.Term{{Column: 0, Desc: true}, {Column: 1}}, -1, answer.OutputOf(priceSchema, func(arrow.Record) error { return nil }))
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*runs*rows), "ns/row")
}
