package scalar

import (
	"errors"
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Events are some events of one contact.
type Events interface {
	Len() int
	// Row returns the row of an event, which lasts until the next call.
	Row(i int) Row
}

// RelatedRow is the Row of an event that answers for the other events of its contact.
type RelatedRow interface {
	Row
	Related(x *plan.Related) (Value, error)
}

var errNotRelated = errors.New("the other events of a contact are not at hand here")

func related(x *plan.Related) eval {
	return func(r Row) (Value, error) {
		if r, ok := r.(RelatedRow); ok {
			return r.Related(x)
		}
		return Value{}, errNotRelated
	}
}

func (c *compiler) setHolds(x *plan.SetHolds) (test, error) {
	set, value, err := c.pair(x.Set, x.Value)
	if err != nil {
		return nil, err
	}
	return func(r Row) (Tri, error) {
		s, v, err := both(set, value, r)
		if err != nil || s.Null() || v.Null() {
			return Unknown, err
		}
		_, found := slices.BinarySearch(s.Set, v.S)
		return Truth(found), nil
	}, nil
}

// EventValue is what an aggregate takes of each event.
type EventValue struct {
	expr *Expr
	typ  plan.Type
}

// CompileEventValue prepares an expression of an event. Its errors are those of Compile.
func CompileEventValue(x plan.Expr, env Env) (*EventValue, error) {
	e, err := Compile(x, env)
	return &EventValue{e, x.Type()}, err
}

// Of returns the value of an event as a property of its type would hold it.
func (e *EventValue) Of(r Row) (schema.Value, error) {
	v, err := e.expr.Value(r)
	if err != nil {
		return schema.Value{}, err
	}
	return Output(v, e.typ)
}

// Exact is Of that leaves a quotient as it is.
func (e *EventValue) Exact(r Row) (Value, error) {
	if e.typ.IsFraction() {
		return e.expr.Value(r)
	}
	v, err := e.Of(r)
	return Of(v), err
}

// aggregate returns an aggregate of the values of some events. A count is that of the values that are not null.
func (e *EventValue) aggregate(g *Aggregator, a *plan.Agg, events Events) (_ Value, err error) {
	if e.typ.IsFraction() {
		g.sorted, err = appendKnown(g, g.sorted[:0], events, e.Exact)
		if err != nil {
			return Value{}, err
		}
		return g.ofQuotients(a)
	}
	g.values, err = appendKnown(g, g.values[:0], events, e.Of)
	switch {
	case err != nil:
		return Value{}, err
	case a.Fn == plan.AggCount:
		return intValue(int64(len(g.values))), nil
	}
	return g.Of(a, len(g.values), func(i int) schema.Value { return g.values[i] })
}

// appendKnown appends the value of each event that has one.
func appendKnown[V interface{ Null() bool }](g *Aggregator, dst []V, events Events, valueOf func(Row) (V, error)) ([]V, error) {
	dst = slices.Grow(dst, events.Len())
	for i := range events.Len() {
		if g.ended() {
			return dst, g.err
		}
		v, err := valueOf(events.Row(i))
		if err != nil {
			return dst, err
		}
		if !v.Null() {
			dst = append(dst, v)
		}
	}
	return dst, nil
}

// Computed is an aggregate of a contact that needs more of each event than a property: one with an Arg or a Rank.
type Computed struct {
	agg   *plan.Agg
	value *EventValue
	by    *Summary // of the Rank
}

// CompileComputed prepares an aggregate; nil if Aggregator.Of suffices for it. Its errors are those of Compile.
func CompileComputed(a *plan.Agg, env Env) (c *Computed, err error) {
	switch c = (&Computed{agg: a}); {
	case a.Rank != nil:
		c.by, err = CompileSummary(a.Value(), a.Rank.By, env)
	case a.Arg != nil:
		c.value, err = CompileEventValue(a.Arg, env)
	default:
		return nil, nil
	}
	return c, err
}

// Of returns the aggregate of some events.
func (c *Computed) Of(g *Aggregator, events Events) (Value, error) {
	if c.by != nil {
		return c.ranked(g, events)
	}
	return c.value.aggregate(g, c.agg, events)
}

func (c *Computed) ranked(g *Aggregator, events Events) (Value, error) {
	bundles, err := c.by.Of(g, events)
	if err != nil || c.agg.Rank.N > uint64(len(bundles)) {
		return Value{}, err
	}
	slices.SortStableFunc(bundles, func(a, b Bundle) int {
		if g.ended() {
			return 0
		}
		if a.Value.Null() || b.Value.Null() {
			return int(Truth(a.Value.Null())) - int(Truth(b.Value.Null()))
		}
		return Compare(b.Value, a.Value)
	})
	return bundles[c.agg.Rank.N-1].Key, g.err
}

// Summary is a compiled plan.Summary with the key by which events belong together.
type Summary struct {
	key    *EventValue
	totals []*plan.Agg
	values []*EventValue // of each total; nil for count(*)
	expr   *Expr         // nil: there is none
}

// CompileSummary prepares a summary. Its errors are those of Compile.
func CompileSummary(key plan.Expr, x plan.Summary, env Env) (s *Summary, err error) {
	s = &Summary{values: make([]*EventValue, len(x.Totals))}
	s.key, err = CompileEventValue(key, env)
	for i, t := range x.Totals {
		if s.totals = append(s.totals, t.AsAgg()); t.X != nil && err == nil {
			s.values[i], err = CompileEventValue(t.X, env)
		}
	}
	if x.X != nil && err == nil {
		s.expr, err = Compile(x.X, env)
	}
	return s, err
}

// Bundle is the events of a contact that have one key.
type Bundle struct {
	First int // the first of them
	Key   Value
	Value Value // of the summary; true if that has no expression
}

// Of returns the bundles of some events in the order of their keys. Events whose key is null are in none.
func (s *Summary) Of(g *Aggregator, events Events) (bundles []Bundle, err error) {
	keys, order := make([]Value, events.Len()), make([]int, 0, events.Len())
	for i := range keys {
		if g.ended() {
			return nil, g.err
		}
		key, err := s.key.Exact(events.Row(i))
		if err != nil {
			return nil, err
		}
		if keys[i] = key; !key.Null() {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return g.compare(&keys[a], &keys[b]) })
	row, some := &SummaryRow{Totals: make([]Value, len(s.totals))}, &someEvents{Events: events}
	for len(order) > 0 {
		if g.ended() {
			return nil, g.err
		}
		n := 1
		for n < len(order) && Compare(keys[order[n]], keys[order[0]]) == 0 {
			n++
		}
		b := Bundle{First: order[0], Key: keys[order[0]]}
		row.Key, some.places, order = b.Key, order[:n], order[n:]
		if b.Value, err = s.value(g, some, row); err != nil {
			return nil, err
		}
		bundles = append(bundles, b)
	}
	return bundles, nil
}

func (s *Summary) value(g *Aggregator, events Events, row *SummaryRow) (_ Value, err error) {
	if s.expr == nil {
		return Bool(True), nil
	}
	for i := range s.totals {
		if row.Totals[i], err = s.total(g, i, events); err != nil {
			return Value{}, err
		}
	}
	row.Row = events.Row(0)
	return s.expr.Value(row)
}

func (s *Summary) total(g *Aggregator, i int, events Events) (Value, error) {
	if s.values[i] == nil {
		return intValue(int64(events.Len())), nil
	}
	return s.values[i].aggregate(g, s.totals[i], events)
}

type someEvents struct {
	Events
	places []int
}

func (e *someEvents) Len() int      { return len(e.places) }
func (e *someEvents) Row(i int) Row { return e.Events.Row(e.places[i]) }

// SummaryRow is the GroupRow that the expression of a plan.Summary is asked of. Row is its contact.
type SummaryRow struct {
	Row
	Key    Value
	Totals []Value
}

// Stopped asks the contact's row.
func (r *SummaryRow) Stopped() error { return stopped(r.Row) }

// Group returns the key.
func (r *SummaryRow) Group(int) Value { return r.Key }

// Total returns a total.
func (r *SummaryRow) Total(i int) Value { return r.Totals[i] }
