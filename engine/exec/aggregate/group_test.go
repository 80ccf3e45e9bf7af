package aggregate

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func decimalOf(scale uint8) plan.Type {
	return plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: scale}}
}

func ratio(t *testing.T, n, d int64) scalar.Value {
	t.Helper()
	x, err := exact.Ratio(exact.Int(n), exact.Int(d), 0)
	if err != nil {
		t.Fatal(err)
	}
	return scalar.Number(x)
}

// TestKeys: values that = calls equal have one key, others have not, and keys are read back.
func TestKeys(t *testing.T) {
	quotient := plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 6}, Quotient: true}
	float := plan.Of(schema.KindFloat)
	number := func(n int64, scale uint8) scalar.Value { return scalar.Number(exact.Decimal(exact.Int(n), scale)) }
	wide := scalar.Number(exact.Decimal(exact.Int128{Hi: 5, Lo: 7}, 2))
	for _, c := range []struct {
		name string
		typ  plan.Type
		x, y scalar.Value
		same bool
	}{
		{"1.0 and 1.00", decimalOf(2), number(10, 1), number(100, 2), true},
		{"1.01 and 1.0", decimalOf(2), number(101, 2), number(10, 1), false},
		{"-0.0 and 0.0", float, scalar.Number(exact.FromFloat(math.Copysign(0, -1))), scalar.Number(exact.FromFloat(0)), true},
		{"2/6 and 1/3", quotient, ratio(t, 2, 6), ratio(t, 1, 3), true},
		{"1/2 and 0.5", quotient, ratio(t, 1, 2), number(5, 1), true},
		{"1/3 and 0.333333", quotient, ratio(t, 1, 3), number(333333, 6), false},
		{"wide and wide", decimalOf(2), wide, wide, true},
		{"null and empty", plan.Of(schema.KindText), scalar.Value{}, scalar.Text(""), false},
		{"sets", plan.Of(schema.KindSet), scalar.NewSet([]string{"ab", "c"}), scalar.NewSet([]string{"a", "bc"}), false},
		{"bools", plan.Of(schema.KindBool), scalar.Bool(scalar.False), scalar.Bool(scalar.True), false},
	} {
		a, b := AppendValue(nil, c.x, c.typ), AppendValue(nil, c.y, c.typ)
		if (string(a) == string(b)) != c.same {
			t.Errorf("%s: keys %x and %x", c.name, a, b)
		}
		back, rest, err := ReadValue(a, c.typ)
		if err != nil || len(rest) > 0 || back.Null() != c.x.Null() || !back.Null() && scalar.Compare(back, c.x) != 0 {
			t.Errorf("%s: read back as %v (%v)", c.name, back, err)
		}
	}
}

// TestFind: keys are numbered once, also when the table grows under them.
func TestFind(t *testing.T) {
	var k textTable
	for round := range 2 {
		for i := range 10_000 {
			n, fresh := k.internOne([]byte(strconv.Itoa(i)))
			if int(n) != i || fresh != (round == 0) {
				t.Fatalf("key %d is %d, new: %v", i, n, fresh)
			}
		}
	}
}

// everyTotal is a query with each kind of state.
func everyTotal() *plan.Query {
	n, d, f, s := plan.Of(schema.KindInt), decimalOf(2), plan.Of(schema.KindFloat), plan.Of(schema.KindText)
	attr := func(t plan.Type) plan.Expr { return &plan.Attr{ID: schema.FirstAttrID, T: t} }
	return &plan.Query{Grouped: true, Group: []plan.Expr{attr(s)}, Totals: []plan.Total{
		{Fn: plan.TotalRows, T: n}, {Fn: plan.TotalCount, X: attr(d), T: n}, {Fn: plan.TotalSum, X: attr(d), T: d},
		{Fn: plan.TotalAvg, X: attr(f), T: f}, {Fn: plan.TotalMin, X: attr(d), T: d}, {Fn: plan.TotalMax, X: attr(s), T: s},
		{Fn: plan.TotalDistinct, X: attr(s), T: n}, {Fn: plan.TotalMedian, Percent: 50, X: attr(d), T: d},
		{Fn: plan.TotalMedian, Percent: 50, X: attr(f), T: f}, {Fn: plan.TotalMedian, Percent: 50, X: attr(s), T: s},
	}}
}

func fill(t testing.TB, table *Table, rng *rand.Rand, rows, groups int) {
	t.Helper()
	for range rows {
		slot, err := table.Slot(AppendText(nil, strconv.Itoa(rng.IntN(groups))))
		if err != nil {
			t.Fatal(err)
		}
		table.AddCount(0, slot, 1)
		cents := scalar.Number(exact.Decimal(exact.Int(rng.Int64N(1000)-500), 2))
		float := scalar.Number(exact.FromFloat(rng.NormFloat64()))
		text := scalar.Text(strconv.Itoa(rng.IntN(9000)))
		for i, v := range []scalar.Value{cents, cents, float, cents, text, text, cents, float, text} {
			if err := table.Add(i+1, slot, v); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func rowsOf(t testing.TB, table *Table) map[string]string {
	t.Helper()
	out := map[string]string{}
	for slot := range int32(table.Len()) {
		text := ""
		for i := range table.aggregators {
			v, err := table.Result(i, slot)
			if err != nil {
				t.Fatal(err)
			}
			text += string(v.Append(nil)) + "|"
		}
		name, _ := table.ValueText(0, slot)
		out[string(name)] = text
	}
	return out
}

// TestMerge: a table that is joined, or sent and merged in pieces, is the table that added all rows; a
// list of values longer than a piece travels in several rows.
func TestMerge(t *testing.T) {
	seed := testseed.Draw(t)
	q := everyTotal()
	const budget = 64 << 20
	all, merged, joined := New(q, budget), New(q, budget), New(q, budget)
	for part := range 3 {
		fill(t, all, rand.New(rand.NewPCG(seed, uint64(part))), 30_000, 3)
		one := New(q, budget)
		fill(t, one, rand.New(rand.NewPCG(seed, uint64(part))), 30_000, 3)
		if err := joined.MergeTable(one); err != nil {
			t.Fatal(err)
		}
		one = New(q, budget)
		fill(t, one, rand.New(rand.NewPCG(seed, uint64(part))), 30_000, 3)
		rows := int64(0)
		err := one.Send(func(r arrow.Record) error {
			rows += r.NumRows()
			return merged.Merge(r)
		})
		if err != nil || rows <= 3 {
			t.Fatalf("%d rows, want more than the 3 groups (%v)", rows, err)
		}
	}
	for _, table := range []*Table{merged, joined} {
		if got, want := rowsOf(t, table), rowsOf(t, all); !maps.Equal(got, want) {
			t.Errorf("the groups are %v, want %v", got, want)
		}
	}
}

// FuzzMerge: records of states from elsewhere are merged or refused.
func FuzzMerge(f *testing.F) {
	q := everyTotal()
	table := New(q, 1<<20)
	fill(f, table, rand.New(rand.NewPCG(1, 1)), 4, 2)
	_ = table.Send(func(r arrow.Record) error {
		f.Add(r.Column(0).(*array.Binary).Value(0), r.Column(3).(*array.Binary).Value(0), r.Column(4).(*array.Binary).Value(0),
			r.Column(5).(*array.Binary).Value(0), r.Column(6).(*array.Binary).Value(0), AppendText(nil, "9"))
		return nil
	})
	f.Fuzz(func(t *testing.T, key, sum, float, least, most, median []byte) {
		b := array.NewRecordBuilder(memory.DefaultAllocator, Schema(q))
		defer b.Release()
		for i, state := range [][]byte{key, nil, nil, sum, float, least, most, nil, median, median, median} {
			switch b := b.Field(i).(type) {
			case *array.BinaryBuilder:
				b.Append(state)
			case *array.Uint64Builder:
				b.Append(1)
			case *array.StructBuilder:
				if b.NumField() == 3 {
					appendMedian(b, nil, median, []uint64{uint64(len(median))})
				} else {
					b.AppendNull()
				}
			default:
				b.AppendNull()
			}
		}
		rec := b.NewRecord()
		defer rec.Release()
		table := New(q, 1<<20)
		first, second := table.Merge(rec), table.Merge(rec)
		if first == nil && second == nil && table.Len() != 1 {
			t.Fatal("one key has made more groups than one")
		}
		for slot := range int32(table.Len()) {
			table.Value(0, slot)
			table.ValueText(0, slot)
			for i := range q.Totals {
				table.Result(i, slot)
			}
		}
	})
}

// appendMedian appends a state of words, a key and how often they are there.
func appendMedian(b *array.StructBuilder, words []int64, key []byte, n []uint64) {
	b.Append(true)
	var lists [3]*array.ListBuilder
	for i := range lists {
		lists[i] = b.FieldBuilder(i).(*array.ListBuilder)
		lists[i].Append(true)
	}
	lists[0].ValueBuilder().(*array.Int64Builder).AppendValues(words, nil)
	lists[1].ValueBuilder().(*array.BinaryBuilder).Append(key)
	lists[2].ValueBuilder().(*array.Uint64Builder).AppendValues(n, nil)
}

// TestCodes holds the loops over codes against one row at a time.
func TestCodes(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 3))
	for _, n := range []int{0, 1, 63, 64, 65, 1023, 1024, 1025, 65535, 65536, 65537} {
		small, large, values := make([]uint8, n), make([]uint16, n), make([]uint16, n)
		mask, most := make([]uint64, (n+63)/64), make([]uint64, (n+63)/64)
		for i := range n {
			if rng.IntN(10) > 0 {
				most[i>>6] |= 1 << (i & 63)
			}
			large[i] = uint16(rng.IntN(200))
			small[i], values[i] = uint8(large[i]), uint16(rng.Uint32())
			if rng.IntN(3) > 0 || i < 128 {
				mask[i>>6] |= 1 << (i & 63)
			}
		}
		for _, mask := range [][]uint64{nil, mask, most} {
			checkCodes(t, small, values, mask)
			checkCodes(t, large, values, mask)
		}
	}
}

// TestSumCodesAtTheirBound adds values that all have the greatest magnitude to one code, so that the sums of the lanes reach up to their counts.
func TestSumCodesAtTheirBound(t *testing.T) {
	const n = 1 << 16
	codes, mask := make([]uint8, n), slices.Repeat([]uint64{^uint64(1)}, n/64)
	for size := range 47 {
		for _, value := range []int64{1<<size - 1, 1 - 1<<size} {
			values := slices.Repeat([]int64{value}, n)
			for i := 0; i < n; i += 64 { // rows that do not count may hold anything
				codes[i], values[i] = 200, math.MaxInt64
			}
			var sums [1]CountSum
			SumCodes(sums[:], codes, values, 0, mask, 1<<size-1)
			if want := (CountSum{n - n/64, (n - n/64) * value}); sums[0] != want {
				t.Errorf("of %d: %v, want %v", value, sums[0], want)
			}
		}
	}
}

func checkCodes[C Code](t *testing.T, codes []C, values []uint16, mask []uint64) {
	t.Helper()
	const base = -7
	var n, count, counted, extremes [256]uint64
	var sum, best, wantSum, wantBest [256]int64
	total, rows := int64(0), uint64(0)
	for i, c := range codes {
		if mask != nil && mask[i>>6]>>(i&63)&1 == 0 {
			continue
		}
		v := base + int64(values[i])
		if n[c] == 0 || v > wantBest[c] {
			wantBest[c] = v
		}
		n[c]++
		wantSum[c] += v
		total += v
		rows++
	}
	CountCodes(count[:], codes, mask)
	var sums [256]CountSum
	SumCodes(sums[:], codes, values, base, mask, 1<<16)
	for c, s := range sums {
		counted[c], sum[c] = s.N, s.Sum
	}
	ExtremeCodes(extremes[:], best[:], 1, codes, values, base, mask)
	gotRows, gotTotal := Sum(values, base, mask)
	checkPairs(t, codes, mask)
	if count != n || counted != n || extremes != n || sum != wantSum || best != wantBest || gotRows != rows || gotTotal != total {
		t.Fatalf("%d rows of %T differ", len(codes), codes)
	}
}

// checkPairs holds CountPairs against one row at a time.
func checkPairs[C Code](t *testing.T, codes []C, mask []uint64) {
	t.Helper()
	const span = 7
	var got, want [256 * span]uint64
	values := make([]uint16, len(codes))
	for i, c := range codes {
		if values[i] = uint16(i % span); mask == nil || mask[i>>6]>>(i&63)&1 != 0 {
			want[int(c)*span+i%span]++
		}
	}
	if CountPairs(got[:], span, codes, values, mask); got != want {
		t.Fatalf("%d rows of %T are counted wrongly", len(codes), codes)
	}
}
