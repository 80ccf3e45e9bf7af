package evaltest

import (
	"math"
	"math/rand/v2"
	"strconv"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Planner makes random plans.
type Planner struct{ Rand *rand.Rand }

// Attr returns an attribute of Schema with its type.
func Attr(id schema.AttrID) *plan.Attr {
	switch id {
	case schema.AttrIDOf:
		return &plan.Attr{ID: id, T: plan.Of(schema.KindText)}
	case schema.AttrCreatedAt:
		return &plan.Attr{ID: id, T: plan.Of(schema.KindTimestamp)}
	}
	return &plan.Attr{ID: id, T: plan.Type{Type: AttrTypes[id-schema.FirstAttrID]}}
}

// Const returns a value as an expression.
func Const(v schema.Value) *plan.Const { return &plan.Const{Value: v, T: plan.Type{Type: v.Type()}} }

// Prop returns a property of all event types that have it.
func Prop(name string) *plan.Prop {
	p := &plan.Prop{Name: name, ByEvent: map[schema.EventID]schema.PropID{}}
	for _, e := range Schema().Events {
		if q, ok := e.Prop(name); ok {
			p.ByEvent[e.ID], p.T = q.ID, plan.Type{Type: q.Type}
		}
		if name == "time" {
			p.ByEvent[e.ID], p.T = schema.PropTime, plan.Of(schema.KindTimestamp)
		}
		if name == "contact" {
			p.ByEvent[e.ID], p.T = schema.PropContact, plan.Of(schema.KindText)
		}
	}
	return p
}

// Number returns a constant that is comparable with any number, often of another form.
func (p Planner) Number() plan.Expr {
	switch p.Rand.IntN(5) {
	case 0:
		return Const(schema.Value{Kind: schema.KindDecimal, Scale: 3, I: p.Rand.Int64N(90_000)})
	case 1:
		return Const(schema.Value{Kind: schema.KindDecimal, Scale: 3, I: 1005})
	case 2:
		edges := []float64{0.1, 1.005, -1.5, 1e19, math.Inf(-1), 0}
		return Const(schema.Value{Kind: schema.KindFloat, F: edges[p.Rand.IntN(len(edges))]})
	case 3:
		third := plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 6}, Quotient: true}
		return &plan.Arith{Op: plan.Div, X: Const(IntValue(schema.KindInt, p.Rand.Int64N(300))), Y: Const(IntValue(schema.KindInt, 3)), T: third}
	}
	return Const(IntValue(schema.KindInt, p.Rand.Int64N(90)-2))
}

// Like returns a constant that can be compared with x.
func (p Planner) Like(x plan.Expr) plan.Expr {
	t := x.Type()
	if p.Rand.IntN(25) == 0 {
		return Const(schema.Value{})
	}
	if t.Numeric() {
		return p.Number()
	}
	if q, ok := x.(*plan.Prop); ok && q.Name == "contact" || plan.IsContactID(x) {
		return Const(TextValue("cABC"[p.Rand.IntN(4):][:1] + strconv.Itoa(p.Rand.IntN(200))))
	}
	return Const(p.sample(t.Type))
}

func (p Planner) sample(t schema.Type) schema.Value {
	for {
		var v schema.Value
		switch t.Kind {
		case schema.KindDuration:
			v = IntValue(schema.KindDuration, p.Rand.Int64N(100)*Day)
		case schema.KindTimestamp:
			v = IntValue(schema.KindTimestamp, RandomTime(p.Rand))
		default:
			for k, at := range AttrTypes {
				if at.Kind == t.Kind && schema.FirstAttrID+schema.AttrID(k) != AttrNever && p.Rand.IntN(2) == 0 {
					v = randomAttr(p.Rand, schema.FirstAttrID+schema.AttrID(k))
				}
			}
		}
		if !v.Null() {
			return v
		}
	}
}

// Op returns one of the six comparisons.
func (p Planner) Op() plan.CmpOp { return plan.CmpOp(p.Rand.IntN(6)) }

// Window returns a random period.
func (p Planner) Window() plan.Window {
	w := plan.Window{From: plan.MinTime, To: Clock}
	switch p.Rand.IntN(4) {
	case 0:
		w.From = Clock - p.Rand.Int64N(60)*Day + 1
	case 1:
		w.From = RandomTime(p.Rand)
	case 2:
		w.From, w.To = RandomTime(p.Rand), RandomTime(p.Rand)
	}
	w.To = min(w.To, Clock)
	return w
}

// Selector returns event types, at times with a filter.
func (p Planner) Selector(depth int) *plan.Selector {
	events := [][]schema.EventID{{EventBuy}, {EventView}, {EventRare}, {EventBuy, EventView}, {EventBuy, EventView, EventRare}}
	s := &plan.Selector{Events: events[p.Rand.IntN(len(events))]}
	if p.Rand.IntN(2) == 0 {
		s.Filter = p.Condition(depth-1, p.propLeaf)
	}
	for _, e := range s.Events {
		if p.Rand.IntN(4) == 0 {
			if s.Keep == nil {
				s.Keep = map[schema.EventID]int64{}
			}
			s.Keep[e] = RandomTime(p.Rand)
		}
	}
	return s
}

// PropNames are the names that Prop knows.
var PropNames = []string{"amount", "qty", "cat", "price", "tags", "ok", "at", "ref", "time", "contact"}

func (p Planner) propLeaf(depth int) plan.Expr {
	switch p.Rand.IntN(14) {
	case 13:
		return p.lookLeaf()
	case 12:
		return p.set(depth)
	case 0, 1:
		return p.AttrLeaf(depth)
	case 2:
		return &plan.Cmp{Op: p.Op(), X: Prop("qty"), Y: Attr(AttrSmall)}
	case 3:
		return &plan.Cmp{Op: p.Op(), X: Prop("at"), Y: Attr(AttrTime)}
	}
	return p.Column(Prop(PropNames[p.Rand.IntN(len(PropNames))]))
}

// EventLeaf is for statements over events, which may ask what the event's contact did.
func (p Planner) EventLeaf(depth int) plan.Expr {
	switch p.Rand.IntN(8) {
	case 0:
		return p.Did(depth)
	case 1:
		count := &plan.Agg{Fn: plan.AggCount, Sel: p.Selector(depth), Window: p.Window(), T: plan.Of(schema.KindInt)}
		return &plan.Cmp{Op: p.Op(), X: Prop("qty"), Y: count}
	}
	return p.propLeaf(depth)
}

// Narrowed adds terms that say where to look: times, and contacts by id.
func (p Planner) Narrowed(x plan.Expr) plan.Expr {
	terms := []plan.Expr{}
	if x != nil {
		terms = append(terms, x)
	}
	for range 1 + p.Rand.IntN(2) {
		terms = append(terms, &plan.Cmp{Op: p.Op(), X: Prop("time"), Y: p.Like(Prop("time"))})
	}
	if p.Rand.IntN(3) == 0 {
		terms = append(terms, p.in(Prop("contact")))
	}
	if p.Rand.IntN(3) == 0 {
		terms = append(terms, &plan.Cmp{Op: plan.Eq, X: p.Like(Prop("contact")), Y: Prop("contact")})
	}
	p.Rand.Shuffle(len(terms), func(i, j int) { terms[i], terms[j] = terms[j], terms[i] })
	if len(terms) == 1 {
		return terms[0]
	}
	return &plan.And{Terms: terms}
}

// AttrLeaf makes a condition over an attribute.
func (p Planner) AttrLeaf(int) plan.Expr {
	ids := []schema.AttrID{schema.AttrIDOf, schema.AttrCreatedAt}
	if p.Rand.IntN(12) > 0 {
		return p.Column(Attr(schema.FirstAttrID + schema.AttrID(p.Rand.IntN(len(AttrTypes)))))
	}
	return p.Column(Attr(ids[p.Rand.IntN(2)]))
}

// Column makes a condition over one column.
func (p Planner) Column(x plan.Expr) plan.Expr {
	k := x.Type().Kind
	switch {
	case p.Rand.IntN(8) == 0:
		return &plan.IsNull{X: x}
	case k == schema.KindSet:
		return p.setHas(x)
	case k == schema.KindBool && p.Rand.IntN(2) == 0:
		return x
	case k == schema.KindText && p.Rand.IntN(3) == 0:
		return p.match(x)
	case p.Rand.IntN(8) == 0:
		return &plan.IsDistinct{X: x, Y: p.Like(x)}
	case p.Rand.IntN(4) == 0:
		return p.in(x)
	}
	op := p.Op()
	if k == schema.KindKey || k == schema.KindBool {
		op = plan.CmpOp(p.Rand.IntN(2))
	}
	if p.Rand.IntN(4) == 0 {
		return &plan.Cmp{Op: op, X: p.Like(x), Y: x}
	}
	return &plan.Cmp{Op: op, X: x, Y: p.Like(x)}
}

func (p Planner) in(x plan.Expr) plan.Expr {
	in := &plan.In{X: x, HasNull: p.Rand.IntN(6) == 0}
	for range 1 + p.Rand.IntN(12) {
		if c, ok := p.Like(x).(*plan.Const); ok && !c.Value.Null() {
			in.Values = append(in.Values, c.Value)
		}
	}
	return in
}

func (p Planner) match(x plan.Expr) plan.Expr {
	m := &plan.Match{Op: plan.MatchOp(p.Rand.IntN(6)), X: x}
	patterns := []string{"b%", "%o%", "books", "_ooks", "%1.com", "ŻÓŁW", "%"}
	switch m.Op {
	case plan.Like, plan.ILike:
		m.Pattern = patterns[p.Rand.IntN(len(patterns))]
	case plan.Matches:
		m.Pattern = "^b|[0-9]@"
	default:
		m.Pattern = []string{"b", "s", "user1", "", "0.com"}[p.Rand.IntN(5)]
	}
	return m
}

func (p Planner) setHas(x plan.Expr) plan.Expr {
	h := &plan.SetHas{X: x, Mode: plan.SetMode(p.Rand.IntN(3))}
	for range 1 + p.Rand.IntN(3) {
		h.Values = append(h.Values, append(categories, "nowhere")[p.Rand.IntN(len(categories)+1)])
	}
	return h
}

// Did makes a condition over the number of events.
func (p Planner) Did(depth int) plan.Expr {
	d := &plan.Did{Sel: p.Selector(depth), Window: p.Window(), Min: 1, Max: math.MaxUint64, Days: p.Rand.IntN(6) == 0}
	switch p.Rand.IntN(5) {
	case 0:
		d.Min, d.Max = 0, 0
	case 1:
		d.Min = p.Rand.Uint64N(5)
	case 2:
		d.Min = p.Rand.Uint64N(3)
		d.Max = d.Min + p.Rand.Uint64N(3)
	}
	return d
}

// Agg makes an aggregate over a contact's events.
func (p Planner) Agg(depth int) *plan.Agg {
	a := &plan.Agg{Fn: plan.AggFn(p.Rand.IntN(16)), Sel: p.Selector(depth), Window: p.Window()}
	if p.Rand.IntN(6) == 0 {
		a.Window = p.own(a.Window, depth-1)
	}
	names := PropNames
	switch a.Fn {
	case plan.AggCount, plan.AggDays:
		a.T = plan.Of(schema.KindInt)
		if p.Rand.IntN(3) == 0 {
			a.Zone = "America/New_York"
		}
		return a
	case plan.AggShare:
		a.T = plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: 6}, Quotient: true}
		return a
	case plan.AggGap:
		a.T = plan.Type{Type: schema.Type{Kind: schema.KindDuration}, Quotient: true}
		return a
	case plan.AggMedian, plan.AggMode, plan.AggLargest, plan.AggSmallest:
		a.N, a.Strict = 1+p.Rand.Uint64N(4), p.Rand.IntN(2) == 0
		if a.Fn <= plan.AggMode {
			a.N = 0
		}
		names = []string{"amount", "qty", "price", "cat", "at", "time"}
	case plan.AggRecency:
		a.T = plan.Of(schema.KindDuration)
		return a
	case plan.AggSum, plan.AggAvg:
		names = []string{"amount", "qty", "price"}
	case plan.AggMin, plan.AggMax:
		names = []string{"amount", "qty", "price", "cat", "at", "time"}
	case plan.AggFirst, plan.AggLast:
		names = []string{"amount", "qty", "price", "cat", "at", "time", "time", "ref"}
	}
	a.Prop = Prop(names[p.Rand.IntN(len(names))])
	a.T = a.Prop.T
	if a.Fn == plan.AggDistinct {
		a.T = plan.Of(schema.KindInt)
	}
	return a
}

func (p Planner) aggLeaf(depth int) plan.Expr {
	a := p.Agg(depth)
	op := p.Op()
	if a.T.Kind == schema.KindKey {
		op = plan.CmpOp(p.Rand.IntN(2))
	}
	if a.T.Kind == schema.KindSet {
		return &plan.IsNull{X: a}
	}
	switch {
	case p.Rand.IntN(10) == 0:
		return &plan.IsNull{X: a}
	case p.Rand.IntN(4) == 0:
		return &plan.Cmp{Op: op, X: a, Y: p.comparable(a, depth)}
	}
	return &plan.Cmp{Op: op, X: a, Y: p.Like(a)}
}

// comparable returns an aggregate or attribute that can be compared with one, or a constant if none is found soon.
func (p Planner) comparable(a *plan.Agg, depth int) plan.Expr {
	for range 20 {
		var b plan.Expr = p.Agg(depth)
		if p.Rand.IntN(4) == 0 {
			b = Attr(schema.FirstAttrID + schema.AttrID(p.Rand.IntN(len(AttrTypes))))
		}
		if s, t := a.T, b.Type(); s.Numeric() && t.Numeric() || s.Kind == t.Kind && s.Kind != schema.KindSet {
			return b
		}
	}
	return p.Like(a)
}

// set makes a set of contacts, as a reference to a segment is.
func (p Planner) set(depth int) plan.Expr {
	if p.Rand.IntN(2) == 0 {
		m := &plan.Member{Attr: []schema.AttrID{AttrJoined, AttrFew, AttrNobody}[p.Rand.IntN(3)]}
		if p.Rand.IntN(3) == 0 {
			m.Until = []int64{listed, listed - 1, Clock - 3*Day, RandomTime(p.Rand)}[p.Rand.IntN(4)]
		}
		return m
	}
	return &plan.IsTrue{X: p.Condition(depth-1, p.ContactLeaf)}
}

// ContactLeaf makes a term of a condition over contacts.
func (p Planner) ContactLeaf(depth int) plan.Expr {
	switch p.Rand.IntN(7) {
	case 6:
		return p.set(depth)
	case 0:
		return p.Did(depth)
	case 1:
		return p.aggLeaf(depth)
	case 2:
		return &plan.Nth{Sel: p.Selector(depth), N: p.Rand.Uint64N(4), Window: p.Window()}
	case 3:
		if p.Rand.IntN(4) == 0 {
			return &plan.Cmp{Op: p.Op(), X: Attr(AttrSmall), Y: Attr(AttrDec)}
		}
	}
	return p.AttrLeaf(depth)
}

// Condition makes a random tree over leaves.
func (p Planner) Condition(depth int, leaf func(int) plan.Expr) plan.Expr {
	if depth <= 0 || p.Rand.IntN(3) == 0 {
		return leaf(depth)
	}
	switch p.Rand.IntN(4) {
	case 0:
		return &plan.Not{X: p.Condition(depth-1, leaf)}
	case 1:
		return &plan.Or{Terms: []plan.Expr{p.Condition(depth-1, leaf), p.Condition(depth-1, leaf)}}
	}
	terms := []plan.Expr{p.Condition(depth-1, leaf), p.Condition(depth-1, leaf)}
	if p.Rand.IntN(3) == 0 {
		terms = append(terms, p.Condition(depth-1, leaf))
	}
	return &plan.And{Terms: terms}
}

// CountOf returns the plan that counts the contacts that satisfy x.
func CountOf(x plan.Expr) *plan.Query {
	return &plan.Query{Clock: Clock, Zone: "Europe/Warsaw", Where: x, Count: true, Limit: -1}
}

// Within returns the window of so many days before Clock.
func Within(days int64) plan.Window {
	return plan.Window{From: Clock - days*Day + 1, To: Clock}
}
