//go:build !quick

package vector_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// block is events of a test: the contact and the integer, or the bits of the FLOAT, of each.
type block struct {
	rows   []uint16
	values []int64
}

const contacts = 20

// aggregate returns an aggregate of blocks, which it compares with engine/scalar; nil if it gives up.
func aggregate(t *testing.T, fn plan.AggFn, kind schema.Kind, blocks []block) *vector.Vector {
	t.Helper()
	return aggregateWithin(t, &plan.Agg{Fn: fn, Prop: &plan.Prop{T: plan.Of(kind)}}, blocks, math.MaxInt64)
}

// aggregateWithin is aggregate with a budget of bytes.
func aggregateWithin(t *testing.T, a *plan.Agg, blocks []block, budget int64) *vector.Vector {
	t.Helper()
	fn, kind, s := a.Fn, a.Prop.T.Kind, new(vector.Scratch)
	reserve := func(bytes int64) error {
		budget -= bytes
		if budget < 0 {
			return errors.New("over the budget")
		}
		return nil
	}
	byContact, most := make([][]schema.Value, contacts), 0
	for _, b := range blocks {
		for i, r := range b.rows {
			byContact[r] = append(byContact[r], schema.Value{Kind: kind, I: b.values[i], F: math.Float64frombits(uint64(b.values[i]))})
			most = max(most, len(byContact[r]))
		}
	}
	all := make([]uint64, 1)
	kernel.Fill(all, contacts)
	got, err := s.Aggregate(a, &vector.Events{
		Contacts: contacts, Most: uint64(most), Wanted: all, Reserve: reserve,
		Each: func(f func(*vector.Block) error) error {
			for _, b := range blocks {
				if err := f(&vector.Block{Rows: b.rows, Values: s.OfInts(kind, b.values, nil, slices.Min(b.values), slices.Max(b.values))}); err != nil {
					return err
				}
			}
			return nil
		},
	})
	if errors.Is(err, vector.ErrGaveUp) {
		return nil
	} else if err != nil {
		t.Fatal(err)
	}
	for r, values := range byContact {
		want, err := new(scalar.Aggregator).Of(a, len(values), func(i int) schema.Value { return values[i] })
		if v := got.Value(r); err != nil || v.Null() != want.Null() || scalar.Compare(v, want) != 0 {
			t.Fatalf("aggregate %d of %v: got %s, want %s (%v)", fn, values, v.Append(nil), want.Append(nil), err)
		}
	}
	return got
}

func randomBlocks(rng *rand.Rand, n int, value func(block int) int64) []block {
	blocks := make([]block, n)
	for k := range blocks {
		for range 1 + rng.IntN(30) {
			blocks[k].rows, blocks[k].values = append(blocks[k].rows, uint16(rng.IntN(contacts))), append(blocks[k].values, value(k))
		}
	}
	return blocks
}

// TestDistinctOfRisingValues has values that rise as days do, overlap from block to block, and at times fall back.
func TestDistinctOfRisingValues(t *testing.T) {
	rng := evaltest.Rand(t)
	for range 400 {
		start, step, width, falls := rng.Int64N(400)-200, rng.Int64N(40), 1+rng.Int64N(70), rng.IntN(4) == 0
		aggregate(t, plan.AggDistinct, schema.KindInt, randomBlocks(rng, 12, func(k int) int64 {
			if falls {
				k %= 7
			}
			return start + int64(k)*step + rng.Int64N(width)
		}))
	}
}

// TestGatheredValues has values that lie close together and far apart, in runs or not, and with memory only for a sort.
func TestGatheredValues(t *testing.T) {
	const bytesToSort = 18
	rng := evaltest.Rand(t)
	for range 60 {
		base, values, shift := []int64{0, -7, math.MaxInt64}[rng.IntN(3)], 1+rng.Int64N(1+rng.Int64N(200)), []int{0, 5, 40}[rng.IntN(3)]
		blocks := randomBlocks(rng, 1+rng.IntN(40), func(int) int64 { return base - rng.Int64N(values)<<shift })
		events, hasRuns := int64(0), rng.IntN(2) == 0
		for _, b := range blocks {
			events += int64(len(b.rows))
			for i := 1; hasRuns && i < len(b.rows); i++ {
				if rng.IntN(4) > 0 {
					b.rows[i], b.values[i] = b.rows[i-1], b.values[i-1]
				}
			}
		}
		budget := []int64{events * bytesToSort, math.MaxInt64}[rng.IntN(2)]
		for _, a := range []plan.Agg{{Fn: plan.AggDistinct}, {Fn: plan.AggMode}, {Fn: plan.AggMode, Strict: true}, {Fn: plan.AggMedian}, {Fn: plan.AggLargest, N: 3}} {
			a.Prop = &plan.Prop{T: plan.Of(schema.KindInt)}
			if aggregateWithin(t, &a, blocks, budget) == nil {
				t.Fatalf("aggregate %d gave up", a.Fn)
			}
		}
	}
}

// TestFloatTotalsAreRoundedOnce has prices, terms that cancel, and terms too far apart for two float64.
func TestFloatTotalsAreRoundedOnce(t *testing.T) {
	rng := evaltest.Rand(t)
	for range 300 {
		spread := []int{1, 60, 200, 2000}[rng.IntN(4)]
		blocks := randomBlocks(rng, 1+rng.IntN(6), func(int) int64 {
			f := math.Ldexp(float64(rng.IntN(20_000)-5_000)/100, rng.IntN(spread)-spread/2-40)
			return int64(math.Float64bits(f))
		})
		for _, fn := range []plan.AggFn{plan.AggSum, plan.AggAvg} {
			if aggregate(t, fn, schema.KindFloat, blocks) == nil {
				t.Fatal("gave up")
			}
		}
	}
}

func TestSumGivesUpBeyond64Bits(t *testing.T) {
	for _, sign := range []int64{1, -1} {
		for _, fn := range []plan.AggFn{plan.AggSum, plan.AggAvg} {
			twice := func(v int64) []block { return []block{{[]uint16{3, 3}, []int64{sign * v, sign * v}}} }
			if aggregate(t, fn, schema.KindInt, twice(math.MaxInt64/2)) == nil || aggregate(t, fn, schema.KindInt, twice(math.MaxInt64/2+2)) != nil {
				t.Errorf("aggregate %d does not give up at the edge, with the sign %d", fn, sign)
			}
		}
	}
}

type letters string

func (l letters) Len() int                                   { return len(l) }
func (l letters) Lasting() bool                              { return true }
func (l letters) Text(code int, _ *column.TextBuffer) []byte { return []byte(l[code : code+1]) }

// TestModeOfFewTexts has so many events of few texts that their codes are counted. The codes are not in the order of the texts.
func TestModeOfFewTexts(t *testing.T) {
	const dict = letters("dbeac")
	rng, s := evaltest.Rand(t), new(vector.Scratch)
	a := &plan.Agg{Fn: plan.AggMode, Prop: &plan.Prop{T: plan.Of(schema.KindText)}}
	for range 50 {
		blocks := randomBlocks(rng, 20, func(int) int64 { return rng.Int64N(int64(len(dict))) })
		byContact := make([][]schema.Value, contacts)
		each := func(f func(*vector.Block) error) error {
			clear(byContact)
			for _, b := range blocks {
				for i, r := range b.rows {
					byContact[r] = append(byContact[r], evaltest.TextValue(string(dict[b.values[i]])))
				}
				values := s.OfInts(schema.KindText, b.values, nil, 0, int64(len(dict))-1)
				values.Dict = dict
				if err := f(&vector.Block{Rows: b.rows, Values: values}); err != nil {
					return err
				}
			}
			return nil
		}
		all := []uint64{1<<contacts - 1}
		got, err := s.Aggregate(a, &vector.Events{Contacts: contacts, Most: 600, Wanted: all, Each: each, Reserve: func(int64) error { return nil }})
		if err != nil {
			t.Fatal(err)
		}
		for r, values := range byContact {
			want, err := new(scalar.Aggregator).Of(a, len(values), func(i int) schema.Value { return values[i] })
			if v := got.Value(r); err != nil || v.Null() != want.Null() || v.S != want.S {
				t.Fatalf("mode of %v: got %s, want %s (%v)", values, v.Append(nil), want.Append(nil), err)
			}
		}
		s.Reset()
	}
}

// TestSumsBecomeWide: sums that begin in 32 bits reach their end, pass it by one, or meet a negative value in a later block.
func TestSumsBecomeWide(t *testing.T) {
	const third = math.MaxUint32 / 3
	first := block{[]uint16{0, 1, 0}, []int64{third, 0, third}}
	for _, value := range []int64{third, third + 1, -1, -3 * third, 1 << 40} {
		for _, fn := range []plan.AggFn{plan.AggSum, plan.AggAvg} {
			if aggregate(t, fn, schema.KindInt, []block{first, {[]uint16{0, 2}, []int64{value, value}}}) == nil {
				t.Errorf("aggregate %d gives up at %d", fn, value)
			}
		}
	}
}
