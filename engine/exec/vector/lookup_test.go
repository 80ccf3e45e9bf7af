package vector

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/lookup"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

var catalogueColumns = []schema.Column{
	{Name: "kind", Type: schema.Type{Kind: schema.KindText}},
	{Name: "name", Type: schema.Type{Kind: schema.KindText}},
	{Name: "price", Type: schema.Type{Kind: schema.KindDecimal, Scale: 2}},
	{Name: "partner", Type: schema.Type{Kind: schema.KindInt}},
	{Name: "weight", Type: schema.Type{Kind: schema.KindFloat}},
	{Name: "sold", Type: schema.Type{Kind: schema.KindBool}},
	{Name: "tags", Type: schema.Type{Kind: schema.KindSet}},
	{Name: "unset", Type: schema.Type{Kind: schema.KindDate}},
}

// catalogue is the look-up p. It counts how often it is searched.
type catalogue struct {
	plan.LookupRows
	ids      []int64 // every fifth has no row
	keys     []string
	rows     map[uint64][]schema.Value
	texts    *column.Dict // of the ids, in their order
	columnar *lookup.Table
	types    []schema.Type
	searches int
}

func newCatalogue(t *testing.T, rng *rand.Rand, n int, first, step int64) *catalogue {
	c := &catalogue{rows: map[uint64][]schema.Value{}, texts: column.NewPackedDict(slab.NewArena(slab.New()))}
	t.Cleanup(c.texts.Free)
	for i := range n {
		c.ids = append(c.ids, first+int64(i)*step)
		key := fmt.Sprint(c.ids[i])
		c.texts.Add([]byte(key))
		if i%5 == 4 {
			key = "0" + key
		}
		row := []schema.Value{
			{S: fmt.Sprint("k", i%7)}, {S: fmt.Sprint("Name ", i)}, {I: rng.Int64N(90_000) - 50}, {I: c.ids[rng.IntN(i+1)]},
			{F: rng.NormFloat64()}, {I: rng.Int64N(2)}, {Set: []string{"a", "b"}[:rng.IntN(3)]}, {},
		}
		for k, col := range catalogueColumns {
			row[k].Kind, row[k].Scale = col.Type.Kind, col.Type.Scale
			if col.Name == "unset" || rng.IntN(9) == 0 {
				row[k] = schema.Value{}
			}
		}
		c.keys = append(c.keys, key)
		c.rows[xxh3.HashString(key)] = row
	}
	for _, col := range catalogueColumns {
		c.types = append(c.types, col.Type)
	}
	c.columnar = lookup.New(c, c.types)
	return c
}

func (c *catalogue) Lookup(schema.TableID) plan.LookupRows { return c }
func (c *catalogue) List(schema.TableID) bind.ListRows     { return nil }
func (c *catalogue) Len() int                              { return len(c.keys) }
func (c *catalogue) Columnar() *lookup.Table               { return c.columnar }

func (c *catalogue) Value(key string, column int) schema.Value {
	return c.ValueByHash(xxh3.HashString(key), column)
}

func (c *catalogue) ValueByHash(hash uint64, column int) schema.Value {
	c.searches++
	if row := c.rows[hash]; row != nil {
		return row[column]
	}
	return schema.Value{}
}

func (c *catalogue) Settle(memory *lookup.Budget) *lookup.Columns {
	cells := func(i, column int) schema.Value { return c.rows[xxh3.HashString(c.keys[i])][column] }
	return lookup.Empty(c.types).WithKeys(c.keys, make([]uint32, len(c.keys)), cells, memory)
}

// bind returns an expression over the attribute k of a kind.
func (c *catalogue) bind(t *testing.T, text string, kind schema.Kind) plan.Expr {
	sch := &schema.Schema{
		Attrs:  []schema.Attribute{{ID: schema.FirstAttrID, Name: "k", Type: schema.Type{Kind: kind}}},
		Tables: []schema.Table{{ID: 1, Name: "p", Key: "k", Columns: catalogueColumns}},
	}
	stmt, err := parse.Statement("SELECT " + text + " FROM contacts")
	if err != nil {
		t.Fatal(err)
	}
	q, err := bind.Query(stmt, sch, bind.Options{Tables: c})
	if err != nil {
		t.Fatal(err)
	}
	return q.Items[0].X
}

// randomKeys returns n keys, and those that are wanted. The nulls among them have arbitrary words.
func (c *catalogue) randomKeys(s *Scratch, rng *rand.Rand, kind schema.Kind, n int) (*Vector, []uint64) {
	words, valid, wanted := make([]int64, n), make([]uint64, kernel.Words(n)), make([]uint64, kernel.Words(n))
	ninths := []int{3, 8}[rng.IntN(2)]
	for i := range words {
		at := rng.IntN(len(c.ids))
		switch kind {
		case schema.KindText:
			words[i] = int64(at)
		case schema.KindKey:
			words[i] = int64(xxh3.HashString(fmt.Sprint(c.ids[at])))
		default:
			words[i] = c.ids[at] + int64(kernel.Bit(n%2 == 1 && i%3 == 0))<<32 // only its low bits are those of a key
		}
		if i == 0 || rng.IntN(9) > 0 {
			valid[i>>6] |= 1 << (i & 63)
		} else if i%2 == 0 {
			words[i] = int64(rng.Uint64())
		}
		wanted[i>>6] |= kernel.Bit(i == 0 || rng.IntN(9) < ninths) << (i & 63)
	}
	lo, hi := Bounds(words, valid)
	keys := s.OfInts(kind, words, valid, lo, hi)
	if kind == schema.KindText {
		keys.Dict = (*storedTexts)(c.texts)
	}
	if rng.IntN(2) == 0 {
		keys = s.asTable(keys)
	}
	return keys, wanted
}

// check evaluates an expression for batches of some sizes, and compares it with package scalar. It returns how often the vectors
// have searched the look-up's rows.
func (c *catalogue) check(ctx context.Context, t *testing.T, rng *rand.Rand, x plan.Expr, kind schema.Kind, sizes ...int) (searches int) {
	e, s := Compile(x, scalar.Env{}), new(Scratch)
	slow, err := scalar.Compile(x, scalar.Env{})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range sizes {
		keys, wanted := c.randomKeys(s, rng, kind, n)
		c.searches = 0
		got := e.Eval(ctx, s, []*Vector{keys}, n, wanted)
		searches += c.searches
		for _, want := range []bool{false, true} {
			passed := make([]uint64, len(wanted))
			if x.Type().Kind != schema.KindBool {
				break
			}
			e.Test(ctx, s, []*Vector{keys}, n, wanted, want, passed)
			if !slices.Equal(passed, (&batch{Scratch: s, n: n, wanted: wanted}).rowsWhere(got, want)) {
				t.Fatalf("%s, in %d rows: Test and Eval differ in where it is %v", plan.String(x), n, want)
			}
		}
		for row := range scan.RowsOf(wanted) {
			key, _ := scalar.Output(keys.Value(row), plan.Of(kind))
			value, err := slow.Value(textRow{value: scalar.Value{Value: key}})
			want, _ := scalar.Output(value, x.Type())
			have, _ := scalar.Output(got.Value(row), x.Type())
			if err != nil || !reflect.DeepEqual(have, want) {
				t.Fatalf("%s of the key %v, in %d rows: %v, want %v (%v)", plan.String(x), key, n, have, want, err)
			}
		}
	}
	return searches
}

var keyKinds = []schema.Kind{schema.KindInt, schema.KindText, schema.KindKey}

// TestLookups asks before the columns are built, before an expression is evaluated for all rows, and afterwards.
func TestLookups(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, shape := range []struct {
		rows        int
		first, step int64
	}{{1, 0, 1}, {63, -9, 2}, {2100, -700, 3}, {1500, math.MinInt64, 1 << 53}, {1100, math.MaxInt64, -200}} {
		for _, kind := range keyKinds {
			c := newCatalogue(t, rng, shape.rows, shape.first, shape.step)
			for _, text := range []string{
				"p[k].kind", "p[k].name", "p[k].price", "p[k].partner", "p[k].weight", "p[k].sold", "p[k].unset",
				"p[k].kind = 'k3' OR p[k].price > 500", "p[k].name IS NULL", "coalesce(p[k].kind, 'none')", "lower(p[k].name)",
				"p[k].price / 3", "p[k].weight < 0.5", "p[k].unset IS NULL", "p[k].partner::TEXT", "p[k].tags HAS 'b' AND p[k].sold",
				"p[p[k].partner].name", "p[p[k].partner].kind = p[k].kind", "size(p[p[k].partner].tags)",
				"CASE WHEN p[k].sold THEN k END", "p[k].kind = p[0].kind", "p[k].price > 840", "coalesce(p[k].price, length(p[k].name), 0) <> 0",
			} {
				c.check(&SharedLookups{Context: t.Context()}, t, rng, c.bind(t, text, kind), kind, 2, 130, 2500, 65)
			}
		}
	}
}

// budget is a reserve.Account with so many bytes left.
type budget int64

func (b *budget) Release(bytes int64) { *b += budget(bytes) }
func (b *budget) Reserve(bytes int64) error {
	if budget(bytes) > *b {
		return errors.New("no memory")
	}
	*b -= budget(bytes)
	return nil
}

func TestLookupIsBuiltWhenItPaysAndFits(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for _, kind := range keyKinds {
		c := newCatalogue(t, rng, 10_000, 1, 100)
		x := c.bind(t, "p[k].price * 2", kind)
		c.check(t.Context(), t, rng, x, kind, 3)
		c.check(reserve.With(t.Context(), new(budget)), t, rng, x, kind, 3000)
		if c.columnar.Index(lookup.Demand{}) != nil {
			t.Errorf("%v: the columns were built for three keys, or without memory", kind)
		}
		c.check(t.Context(), t, rng, x, kind, 40_000)

		// None of these shards has keys enough to pay for all rows by itself.
		const granted = 64 << 20
		left := budget(granted)
		shared := &SharedLookups{Context: reserve.With(t.Context(), &left)}
		for range 16 {
			if searches := c.check(shared, t, rng, x, kind, 500); searches != 0 {
				t.Fatalf("%v: a later statement has searched %d keys", kind, searches)
			}
		}
		if len(shared.functions) != 1 || left == granted {
			t.Errorf("%v: the shards have %d functions, whose results count as %d bytes", kind, len(shared.functions), granted-left)
		}
		shared.Release()
		if left != granted {
			t.Errorf("%v: %d bytes were not given back", kind, granted-left)
		}
	}
}
