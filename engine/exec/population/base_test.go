package population

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// The tests hold what Resolve finds against plain contacts that are sorted and gone through one by one.

const testClock = int64(1795305600123)

const (
	aSmall schema.AttrID = schema.FirstAttrID + iota
	aWide
	aDec
	aFloat
	aText
	aDate
	aOK
	aAccount
	aKey
	aAt
)

const (
	eBuy    schema.EventID = 1
	pAmount                = schema.FirstPropID
)

func typ(k schema.Kind) schema.Type { return schema.Type{Kind: k} }

var (
	decimal2  = schema.Type{Kind: schema.KindDecimal, Scale: 2}
	attrTypes = map[schema.AttrID]schema.Type{
		aSmall: typ(schema.KindInt), aWide: typ(schema.KindInt), aDec: decimal2, aFloat: typ(schema.KindFloat), aText: typ(schema.KindText),
		aDate: typ(schema.KindDate), aOK: typ(schema.KindBool), aAccount: typ(schema.KindText), aKey: typ(schema.KindKey), aAt: typ(schema.KindTimestamp),
	}
)

func testSchema() *schema.Schema {
	s := schema.New(1, "test", schema.BaseOptions{TimeZone: "Europe/Warsaw"})
	for id := aSmall; id <= aAt; id++ {
		s.Attrs = append(s.Attrs, schema.Attribute{ID: id, Name: fmt.Sprint("a", id), Type: attrTypes[id]})
	}
	amount := []schema.Property{{ID: pAmount, Name: "amount", Type: decimal2}}
	s.Events = []schema.EventType{{ID: eBuy, Name: "buy", Props: amount}}
	s.NextAttr, s.NextEvent, s.NextProp = aAt+1, eBuy+1, pAmount+1
	return s
}

// contact is one contact of the model.
type contact struct {
	id      string
	attrs   map[schema.AttrID]schema.Value
	amounts []schema.Value
}

// world is contacts, and the shards that hold them.
type world struct {
	oneShare bool // resolve does not take turns with several nodes
	contacts []*contact
	schema   *schema.Schema
	shards   []*storage.Shard
	of       map[string]int // shards by id
	calls    int            // of resolve
}

func value(k schema.Kind, i int64) schema.Value { return schema.Value{Kind: k, I: i} }

// randomAttr returns values with many ties.
func randomAttr(rng *rand.Rand, id schema.AttrID) schema.Value {
	if rng.IntN(7) == 0 {
		return schema.Value{}
	}
	switch id {
	case aSmall:
		return value(schema.KindInt, rng.Int64N(9)-2)
	case aWide:
		edges := []int64{math.MinInt64, -1, 0, 1, 70_000, math.MaxInt64}
		if rng.IntN(2) == 0 {
			return value(schema.KindInt, rng.Int64()>>rng.IntN(60))
		}
		return value(schema.KindInt, edges[rng.IntN(len(edges))])
	case aDec:
		return schema.Value{Kind: schema.KindDecimal, Scale: 2, I: rng.Int64N(100_000) - 20_000}
	case aFloat:
		edges := []float64{-1.5, 0, math.Copysign(0, -1), 0.1, 1.005, 7, 1e300, -5e-324}
		if rng.IntN(2) == 0 {
			return schema.Value{Kind: schema.KindFloat, F: rng.NormFloat64()}
		}
		return schema.Value{Kind: schema.KindFloat, F: edges[rng.IntN(len(edges))]}
	case aText:
		texts := []string{"", "a", "a\x00", "abcdefg", "abcdefgh", "abcdefg\x00", "abcdefghijklmno", "żółw", "b"}
		return schema.Value{Kind: schema.KindText, S: texts[rng.IntN(len(texts))]}
	case aDate:
		return value(schema.KindDate, 18_000+rng.Int64N(3000))
	case aOK:
		return value(schema.KindBool, rng.Int64N(2))
	case aAccount:
		return schema.Value{Kind: schema.KindText, S: fmt.Sprint("account ", rng.IntN(200))}
	case aKey:
		return value(schema.KindKey, int64(xxh3.HashString(strconv.Itoa(rng.IntN(20)))))
	}
	return value(schema.KindTimestamp, testClock-rng.Int64N(1e10))
}

// idOf returns ids that are whole numbers of all lengths, texts, or both.
func idOf(i, kind int) string {
	switch {
	case kind == 0 || kind == 2 && i%3 > 0:
		return strconv.Itoa(i * i % 7919 * 1_000_003 * (i%5 + 1) / (i%11 + 1) * 13 % 1_000_000_007)
	case i%2 == 0:
		return fmt.Sprint("contact-", i)
	}
	return strconv.Itoa(i) + "x"
}

// newWorld makes n contacts in so many shards, in a random order.
func newWorld(t testing.TB, rng *rand.Rand, n, spread int) *world {
	t.Helper()
	w := &world{schema: testSchema(), of: map[string]int{}}
	kind := rng.IntN(3)
	for i := range n {
		c := &contact{id: idOf(i, kind), attrs: map[schema.AttrID]schema.Value{}}
		if _, twice := w.of[c.id]; twice {
			c.id = fmt.Sprint(c.id, "00", i)
		}
		for id := range testseed.InOrder(attrTypes) {
			c.attrs[id] = randomAttr(rng, id)
		}
		for range rng.IntN(4) {
			c.amounts = append(c.amounts, schema.Value{Kind: schema.KindDecimal, Scale: 2, I: rng.Int64N(300)})
		}
		w.of[c.id] = int(xxh3.HashString(c.id) % uint64(spread))
		w.contacts = append(w.contacts, c)
	}
	w.spread(t, rng, spread)
	return w
}

// spread puts the contacts in shards.
func (w *world) spread(t testing.TB, rng *rand.Rand, spread int) {
	t.Helper()
	alloc := slab.New()
	w.shards = nil
	parts := make([][]*contact, spread)
	for _, i := range rng.Perm(len(w.contacts)) {
		c := w.contacts[i]
		w.of[c.id] = int(xxh3.HashString(c.id) % uint64(spread))
		parts[w.of[c.id]] = append(parts[w.of[c.id]], c)
	}
	for _, part := range parts {
		s := storage.New(alloc, w.schema)
		t.Cleanup(s.Free)
		w.shards = append(w.shards, s)
		if len(part) > 0 {
			fill(t, rng, s, part)
		}
	}
}

// fill stores contacts, and some more that are deleted.
func fill(t testing.TB, rng *rand.Rand, s *storage.Shard, part []*contact) {
	t.Helper()
	up := &change.Upsert{Stamp: testClock - 1e9}
	del := &change.Delete{}
	track := &change.Track{Stamp: testClock, Event: eBuy}
	var amounts []schema.Value
	values := map[schema.AttrID][]schema.Value{}
	add := func(c *contact) {
		up.IDs.AppendString(c.id)
		for id := range attrTypes {
			values[id] = append(values[id], c.attrs[id])
		}
		for _, a := range c.amounts {
			track.IDs.AppendString(c.id)
			track.Times = append(track.Times, testClock-rng.Int64N(1e10))
			amounts = append(amounts, a)
		}
	}
	for i, c := range part {
		if rng.IntN(20) == 0 {
			gone := &contact{id: fmt.Sprint("gone", i), attrs: c.attrs, amounts: c.amounts}
			add(gone)
			del.IDs.AppendString(gone.id)
		}
		add(c)
	}
	for id := aSmall; id <= aAt; id++ {
		up.Cols = append(up.Cols, newColumn(uint32(id), attrTypes[id], values[id]))
	}
	apply(t, s, up)
	if len(amounts) > 0 {
		track.Props = []change.Column{newColumn(uint32(pAmount), decimal2, amounts)}
		apply(t, s, track)
	}
	if del.IDs.Len() > 0 {
		apply(t, s, del)
	}
}

func apply(t testing.TB, s *storage.Shard, p change.Part) {
	t.Helper()
	prepared, err := s.Prepare(&change.Change{Parts: []change.Part{p}})
	if err != nil {
		t.Fatal(err)
	}
	if r := prepared.Commit(); len(r.Rejected) > 0 {
		t.Fatalf("rejected: %v", r.Rejected)
	}
}

// newColumn puts values into a column of a change.
func newColumn(id uint32, t schema.Type, values []schema.Value) change.Column {
	c := change.Column{ID: id, Type: t}
	for _, v := range values {
		op := change.OpSet
		if v.Null() {
			op = change.OpNull
		}
		c.Ops = append(c.Ops, op)
		switch t.Kind {
		case schema.KindFloat:
			c.Floats = append(c.Floats, v.F)
		case schema.KindText:
			c.Texts.AppendString(v.S)
		default:
			c.Ints = append(c.Ints, v.I)
		}
	}
	return c
}

func (w *world) views() []*storage.View {
	out := make([]*storage.View, len(w.shards))
	for i, s := range w.shards {
		out[i] = &s.View
	}
	return out
}

// crew is a Pool of goroutines.
type crew struct{}

func (crew) Each(ctx context.Context, tasks int, run func(context.Context, int) error) error {
	errs := make([]error, tasks)
	var wg sync.WaitGroup
	for i := range tasks {
		wg.Go(func() { errs[i] = run(ctx, i) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// resolve finds relatives. Three of five calls split the shards into shares.
func (w *world) resolve(l limits, budget int64, relatives ...plan.Relative) ([]eval.Known, error) {
	w.calls++
	known := make([][]eval.Known, []int{1, 2, 1, 3, 5}[w.calls%5])
	if w.oneShare {
		known = known[:1]
	}
	_, err := w.inShares(len(known), func(ctx context.Context, i int, base Base) error {
		r := newRun(ctx, base, queryOf(relatives...))
		r.limits, r.budget, known[i] = l, budget, r.known
		return r.all()
	})
	return slices.Concat(known...), err
}

func queryOf(relatives ...plan.Relative) *plan.Query {
	return &plan.Query{Clock: testClock, Zone: "Europe/Warsaw", Relatives: relatives, Limit: -1}
}

func attr(id schema.AttrID) *plan.Attr { return &plan.Attr{ID: id, T: plan.Type{Type: attrTypes[id]}} }

func agg(fn plan.AggFn, t plan.Type) *plan.Agg {
	a := &plan.Agg{Fn: fn, Sel: &plan.Selector{Events: []schema.EventID{eBuy}}, Window: plan.Window{From: plan.MinTime, To: testClock}, T: t}
	if fn != plan.AggCount {
		a.Prop = &plan.Prop{ByEvent: map[schema.EventID]schema.PropID{eBuy: pAmount}, T: plan.Type{Type: decimal2}}
	}
	return a
}

var quotient = plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 8}, Quotient: true}

// row is a contact as package scalar sees it.
type row struct{ c *contact }

func (r row) Attr(id schema.AttrID) schema.Value {
	if id == schema.AttrIDOf {
		return schema.Value{Kind: schema.KindText, S: r.c.id}
	}
	return r.c.attrs[id]
}
func (r row) Prop(*plan.Prop) schema.Value { return schema.Value{} }
func (r row) ID() []byte                   { return []byte(r.c.id) }
func (r row) Did(d *plan.Did) (bool, error) {
	n := uint64(len(r.c.amounts))
	return d.Min <= n && n <= d.Max, nil
}
func (r row) Nth(*plan.Nth) (bool, error) { return false, nil }
func (r row) Agg(a *plan.Agg) (scalar.Value, error) {
	n := uint64(len(r.c.amounts))
	if a.Fn == plan.AggCount {
		return scalar.Number(exact.FromUint(n)), nil
	}
	if n == 0 {
		return scalar.Value{}, nil
	}
	sum := int64(0)
	for _, v := range r.c.amounts {
		sum += v.I
	}
	if a.Fn == plan.AggSum {
		return scalar.Number(exact.Decimal(exact.Int(sum), 2)), nil
	}
	x, err := exact.Ratio(exact.Int(sum), exact.Uint(n), 2)
	return scalar.Number(x), err
}

// ask evaluates an expression of a contact.
func ask(t testing.TB, x plan.Expr, c *contact) scalar.Value {
	t.Helper()
	e, err := scalar.Compile(x, scalar.Env{Clock: testClock})
	if err != nil {
		t.Fatal(err)
	}
	v, err := e.Value(row{c})
	if err != nil {
		t.Fatal(err)
	}
	return v
}
