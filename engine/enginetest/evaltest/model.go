package evaltest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// Day is 24 hours in ms.
const Day = int64(24 * 3600 * 1000)

// Clock is 2026-11-22T00:00:00.123Z.
const Clock = 1795305600123

// The attributes of Schema.
const (
	AttrBool schema.AttrID = schema.FirstAttrID + iota
	AttrSmall
	AttrWide
	AttrDec
	AttrFloat
	AttrText
	AttrUnique
	AttrDate
	AttrTime
	AttrSecs
	AttrSet
	AttrKey
	AttrConst
	AttrNever
	AttrJoined // hidden, of static segments: added at many instants,
	AttrFew    // few, at one instant,
	AttrNobody // never
)

// The event types of Schema.
const (
	EventBuy schema.EventID = 1 + iota
	EventView
	EventRare
)

// The properties of Schema.
const (
	PropAmount schema.PropID = schema.FirstPropID + iota
	PropQty
	PropCat
	PropPrice
	PropTags
	PropOK
	PropAt
	PropRef
	PropViewCat
	PropViewQty
)

// Type returns the type of a kind that has no scale.
func Type(k schema.Kind) schema.Type { return schema.Type{Kind: k} }

// Decimal2 is the type of amounts.
var Decimal2 = schema.Type{Kind: schema.KindDecimal, Scale: 2}

// Schema returns the schema of every model.
func Schema() *schema.Schema {
	s := schema.New(1, "test", schema.BaseOptions{TimeZone: "Europe/Warsaw"})
	add := func(id schema.AttrID, t schema.Type) {
		s.Attrs = append(s.Attrs, schema.Attribute{ID: id, Name: fmt.Sprint("a", id), Type: t})
	}
	for id, t := range AttrTypes {
		add(schema.FirstAttrID+schema.AttrID(id), t)
	}
	prop := func(id schema.PropID, name string, t schema.Type) schema.Property {
		return schema.Property{ID: id, Name: name, Type: t}
	}
	s.Events = []schema.EventType{
		{ID: EventBuy, Name: "buy", HasID: true, Props: []schema.Property{
			prop(PropAmount, "amount", Decimal2), prop(PropQty, "qty", Type(schema.KindInt)), prop(PropCat, "cat", Type(schema.KindText)),
			prop(PropPrice, "price", Type(schema.KindFloat)), prop(PropTags, "tags", Type(schema.KindSet)), prop(PropOK, "ok", Type(schema.KindBool)),
			prop(PropAt, "at", Type(schema.KindTimestamp)), prop(PropRef, "ref", Type(schema.KindKey)),
		}},
		{ID: EventView, Name: "view", Props: []schema.Property{
			prop(PropViewCat, "cat", Type(schema.KindText)), prop(PropViewQty, "qty", Type(schema.KindInt)),
		}},
		{ID: EventRare, Name: "rare"},
	}
	for i, attr := range []schema.AttrID{AttrJoined, AttrFew, AttrNobody} {
		s.Segments = append(s.Segments, schema.Segment{ID: schema.SegmentID(i + 1), Name: fmt.Sprint("s", i), Attr: attr})
	}
	s.NextAttr, s.NextEvent, s.NextProp = AttrNobody+1, EventRare+1, PropViewQty+1
	return s
}

// AttrTypes are the types of the attributes that are not hidden, in the order of their ids.
var AttrTypes = []schema.Type{
	Type(schema.KindBool), Type(schema.KindInt), Type(schema.KindInt), Decimal2, Type(schema.KindFloat), Type(schema.KindText),
	Type(schema.KindText), Type(schema.KindDate), Type(schema.KindTimestamp), Type(schema.KindTimestamp), Type(schema.KindSet),
	Type(schema.KindKey), Type(schema.KindInt), Type(schema.KindText),
}

// listed is when those in few were added.
const listed = Clock - 30*Day

// event is one event of the model.
type event struct {
	Type  schema.EventID
	Time  int64
	seq   int // arrival
	props map[schema.PropID]schema.Value
}

// contact is one contact of the model.
type contact struct {
	ID     string
	Attrs  map[schema.AttrID]schema.Value
	Events []event // in total order
}

// Model holds what its shard holds, as plain values.
type Model struct {
	prefix   string
	arrived  int // events so far
	Contacts []*contact
	ByID     map[string]*contact
	Env      scalar.Env
	exprs    map[plan.Expr]*scalar.Expr
}

// IntValue returns a value of a kind that is stored as an integer.
func IntValue(k schema.Kind, i int64) schema.Value { return schema.Value{Kind: k, I: i} }

// DecValue returns so many hundredths as a Decimal2.
func DecValue(i int64) schema.Value { return schema.Value{Kind: schema.KindDecimal, Scale: 2, I: i} }

// TextValue returns a TEXT.
func TextValue(s string) schema.Value { return schema.Value{Kind: schema.KindText, S: s} }

var categories = []string{"", "books", "Books", "shoes", "żółw", "toys", "a%b", "x_y"}

// RandomTime returns an instant of the last two years, often on or beside the edge of a window.
func RandomTime(rng *rand.Rand) int64 {
	t := Clock - rng.Int64N(120*Day)
	switch rng.IntN(8) {
	case 0:
		t = Clock - rng.Int64N(5)*Day
	case 1:
		t = Clock - rng.Int64N(40)*Day + rng.Int64N(3) - 1
	case 2:
		t = Clock - rng.Int64N(2*365*Day)
	case 3:
		t -= t % 1000
	}
	return t
}

func randomAttr(rng *rand.Rand, id schema.AttrID) schema.Value {
	if id == AttrNever || id == AttrNobody || id == AttrFew && rng.IntN(50) > 0 || rng.IntN(6) == 0 {
		return schema.Value{}
	}
	switch id {
	case AttrFew:
		return IntValue(schema.KindTimestamp, listed)
	case AttrJoined:
		return IntValue(schema.KindTimestamp, RandomTime(rng))
	case AttrBool:
		return IntValue(schema.KindBool, rng.Int64N(2))
	case AttrSmall:
		return IntValue(schema.KindInt, 18+rng.Int64N(70))
	case AttrWide:
		edges := []int64{math.MinInt64, -1, 0, 1, 70_000, math.MaxInt64}
		return IntValue(schema.KindInt, edges[rng.IntN(len(edges))])
	case AttrDec:
		return DecValue(rng.Int64N(100_000) - 20_000)
	case AttrFloat:
		edges := []float64{math.Inf(-1), -1.5, 0, 0.1, 1.005, 7, 1e300, math.Inf(1)}
		return schema.Value{Kind: schema.KindFloat, F: edges[rng.IntN(len(edges))]}
	case AttrText:
		return TextValue(categories[rng.IntN(len(categories))])
	case AttrUnique:
		return TextValue(fmt.Sprintf("user%d@example%d.com", rng.IntN(1<<30), rng.IntN(3)))
	case AttrDate:
		return IntValue(schema.KindDate, 18_000+rng.Int64N(3000))
	case AttrTime:
		return IntValue(schema.KindTimestamp, RandomTime(rng))
	case AttrSecs:
		return IntValue(schema.KindTimestamp, RandomTime(rng)/1000*1000)
	case AttrSet:
		return setValue(rng)
	case AttrKey:
		return IntValue(schema.KindKey, int64(xxh3.HashString(strconv.Itoa(rng.IntN(20)))))
	}
	return IntValue(schema.KindInt, 5)
}

func setValue(rng *rand.Rand) schema.Value {
	set := []string{}
	for range rng.IntN(4) {
		set = append(set, categories[rng.IntN(len(categories))])
	}
	return scalar.NewSet(set).Value
}

func randomProp(rng *rand.Rand, id schema.PropID) schema.Value {
	if rng.IntN(8) == 0 {
		return schema.Value{}
	}
	switch id {
	case PropAmount:
		return DecValue(rng.Int64N(20_000) - 2_000)
	case PropQty, PropViewQty:
		return IntValue(schema.KindInt, rng.Int64N(9))
	case PropCat, PropViewCat:
		return TextValue(categories[rng.IntN(len(categories))])
	case PropPrice:
		return schema.Value{Kind: schema.KindFloat, F: float64(rng.IntN(1000)) / 7}
	case PropTags:
		return setValue(rng)
	case PropOK:
		return IntValue(schema.KindBool, rng.Int64N(2))
	case PropAt:
		return IntValue(schema.KindTimestamp, RandomTime(rng))
	}
	return IntValue(schema.KindKey, int64(xxh3.HashString(strconv.Itoa(rng.IntN(5)))))
}

// NewColumn puts values into a column of a change.
func NewColumn(id uint32, t schema.Type, values []schema.Value) change.Column {
	c := change.Column{ID: id, Type: t, Ops: make([]change.Op, len(values))}
	switch t.Kind {
	case schema.KindFloat:
		c.Floats = make([]float64, len(values))
	case schema.KindText:
	case schema.KindSet:
		c.SetOff = []uint32{0}
	default:
		c.Ints = make([]int64, len(values))
	}
	for i, v := range values {
		c.Ops[i] = change.OpSet
		if v.Null() {
			c.Ops[i] = change.OpNull
		}
		switch t.Kind {
		case schema.KindFloat:
			c.Floats[i] = v.F
		case schema.KindText:
			c.Texts.AppendString(v.S)
		case schema.KindSet:
			for _, s := range v.Set {
				c.Texts.AppendString(s)
			}
			c.SetOff = append(c.SetOff, uint32(c.Texts.Len()))
		default:
			c.Ints[i] = v.I
		}
	}
	return c
}

// Apply commits a change and fails the test if a row is rejected.
func Apply(t testing.TB, s *storage.Shard, parts ...change.Part) change.Result {
	t.Helper()
	p, err := s.Prepare(&change.Change{Parts: parts})
	if err != nil {
		t.Fatal(err)
	}
	r := p.Commit()
	if len(r.Rejected) > 0 {
		t.Fatalf("rejected: %v", r.Rejected)
	}
	return r
}

// NewModel makes a shard of n contacts and its model.
func NewModel(t testing.TB, rng *rand.Rand, n int) (*Model, *storage.Shard) {
	t.Helper()
	return NewModelOf(t, rng, n, "c")
}

// NewModelOf is NewModel with a prefix for ids, so that the shards of one test have different contacts.
func NewModelOf(t testing.TB, rng *rand.Rand, n int, prefix string) (*Model, *storage.Shard) {
	t.Helper()
	sch := Schema()
	zone, err := calendar.Load(sch.Options.TimeZone)
	if err != nil {
		t.Fatal(err)
	}
	m := &Model{prefix: prefix, ByID: map[string]*contact{}, Env: scalar.Env{Clock: Clock, Zone: zone}}
	s := storage.New(slab.New(), sch)
	t.Cleanup(s.Free)
	m.Upsert(t, rng, s, n)
	for _, e := range []schema.EventID{EventBuy, EventView, EventRare, EventBuy} {
		events := len(m.Contacts)
		if e == EventRare {
			events /= 50
		}
		m.Track(t, rng, s, e, events*rng.IntN(3), nil)
	}
	if rng.IntN(3) > 0 {
		Apply(t, s, &change.Maintain{Stamp: Clock + 3*Day, Settling: change.Settling{MergeBelow: 4096, MaxSpanLog2: 26, PackFrom: 1}})
	}
	m.delete(t, rng, s, n)
	return m, s
}

// sortEvents puts each contact's events in their total order.
func (m *Model) sortEvents() {
	for _, c := range m.Contacts {
		slices.SortStableFunc(c.Events, func(a, b event) int {
			if a.Time != b.Time {
				return int(min(1, max(-1, a.Time-b.Time)))
			}
			if a.Type != b.Type {
				return int(a.Type) - int(b.Type)
			}
			return a.seq - b.seq
		})
	}
}

// Upsert writes n contacts with random attributes to the shard and the model.
func (m *Model) Upsert(t testing.TB, rng *rand.Rand, s *storage.Shard, n int) {
	t.Helper()
	if n == 0 {
		return
	}
	up := &change.Upsert{Stamp: Clock - 100*Day}
	for i := range n {
		c := &contact{ID: fmt.Sprintf("%s%d", m.prefix, i*7%n*13+i), Attrs: map[schema.AttrID]schema.Value{}}
		c.Attrs[schema.AttrCreatedAt] = IntValue(schema.KindTimestamp, up.Stamp)
		up.IDs.AppendString(c.ID)
		m.Contacts = append(m.Contacts, c)
		m.ByID[c.ID] = c
	}
	for k, ty := range append(slices.Clone(AttrTypes), schema.MemberType, schema.MemberType, schema.MemberType) {
		id := schema.FirstAttrID + schema.AttrID(k)
		values := make([]schema.Value, n)
		for i := range values {
			values[i] = randomAttr(rng, id)
			m.Contacts[i].Attrs[id] = values[i]
		}
		up.Cols = append(up.Cols, NewColumn(uint32(id), ty, values))
	}
	Apply(t, s, up)
}

// Track writes n random events of a type to the shard and the model. text, unless it is nil, draws the TEXT properties that are not
// null.
func (m *Model) Track(t testing.TB, rng *rand.Rand, s *storage.Shard, e schema.EventID, n int, text func() string) {
	t.Helper()
	et, _ := s.Schema().EventByID(e)
	if n == 0 {
		return
	}
	tr := &change.Track{Stamp: Clock, Event: e}
	values := make([][]schema.Value, len(et.Props))
	for range n {
		c := m.Contacts[rng.IntN(len(m.Contacts))]
		if rng.IntN(3) > 0 {
			c = m.Contacts[rng.IntN(1+len(m.Contacts)/4)]
		}
		ev := event{Type: e, Time: RandomTime(rng), seq: m.arrived, props: map[schema.PropID]schema.Value{}}
		if rng.IntN(50) == 0 {
			ev.Time = Clock + rng.Int64N(Day/2)
		}
		for k, p := range et.Props {
			v := randomProp(rng, p.ID)
			if text != nil && v.Kind == schema.KindText {
				v.S = text()
			}
			ev.props[p.ID] = v
			values[k] = append(values[k], v)
		}
		m.arrived++
		c.Events = append(c.Events, ev)
		tr.IDs.AppendString(c.ID)
		tr.Times = append(tr.Times, ev.Time)
	}
	for k, p := range et.Props {
		tr.Props = append(tr.Props, NewColumn(uint32(p.ID), p.Type, values[k]))
	}
	Apply(t, s, tr)
	m.sortEvents()
}

func (m *Model) delete(t testing.TB, rng *rand.Rand, s *storage.Shard, n int) {
	t.Helper()
	del := &change.Delete{}
	for range n / 20 {
		k := rng.IntN(len(m.Contacts))
		c := m.Contacts[k]
		del.IDs.AppendString(c.ID)
		delete(m.ByID, c.ID)
		m.Contacts = slices.Delete(m.Contacts, k, k+1)
	}
	if n/20 > 0 {
		Apply(t, s, del)
	}
}
