package living

import (
	"maps"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/past"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// network is the conditions of all segments, with what they share standing once. It is immutable and knows no shard.
type network struct {
	layout   past.Layout
	formulas []formula // by place of the segment in the rules
	branches []branch
	terms    []term
	users    [][]int32 // of each term: the places of the segments that have it
	measures []*measure

	attrs  []schema.AttrID // that terms read
	byAttr [][]int32       // the terms that read each
	common []int           // the places of those that a write is likely to need
	byType [][]*selector   // by slot: the selectors that take such events
	edges  []edge          // ascending
	byEdge [][]int32       // the terms of each

	// What engine/scalar asks a contact for, by the node that it asks with.
	tests  map[plan.Expr]test
	values map[*plan.Agg]aggregate
	props  map[*plan.Prop]property

	selectors, tables int // how many there are of what a contact remembers
}

// term is a condition without AND, OR and NOT around it.
type term struct {
	threshold
	test test // where it is no threshold, or the measure does not fit
}

type test func(*contact) scalar.Tri

// formula is a segment as a walk through branches.
type formula struct {
	id    schema.SegmentID
	first int32
}

// branch goes on by the truth value of a term: to another branch, or to an end.
type branch struct {
	term    int32
	accepts truth
	yes, no int32
}

// The ends of a formula.
const (
	member    = -1
	notMember = -2
)

// truth is a set of truth values.
type truth uint8

const anyTruth truth = 1<<scalar.False | 1<<scalar.True | 1<<scalar.Unknown

func truthOf(t scalar.Tri) truth { return 1 << t }

// tri returns the value of a set that has one.
func (t truth) tri() scalar.Tri { return scalar.Tri(t >> 1) }

// linker makes a network.
type linker struct {
	*network
	schema *schema.Schema
	env    scalar.Env

	segment, term int32 // that are being linked
	termByKey     map[string]int32
	selectorByKey map[string]*selector
	measureByKey  map[string]*measure
	termsByEdge   map[edge][]int32
}

func link(r *Rules, conds []plan.Expr, clock int64) *network {
	n := &network{
		layout: layoutOf(r.schema, conds),
		tests:  map[plan.Expr]test{}, values: map[*plan.Agg]aggregate{}, props: map[*plan.Prop]property{},
	}
	n.byType = make([][]*selector, len(n.layout))
	l := &linker{
		network: n, schema: r.schema, termByKey: map[string]int32{}, selectorByKey: map[string]*selector{}, measureByKey: map[string]*measure{},
		termsByEdge: map[edge][]int32{},
	}
	for i, s := range r.segments {
		l.segment, l.env = int32(i), scalar.Env{Clock: clock, Zone: s.Zone}
		n.formulas = append(n.formulas, formula{s.ID, l.branch(conds[i], scalar.True, member, notMember)})
	}
	n.edges = slices.SortedFunc(maps.Keys(l.termsByEdge), compareEdges)
	for _, e := range n.edges {
		n.byEdge = append(n.byEdge, l.termsByEdge[e])
	}
	for place, terms := range n.byAttr {
		users := 0
		for _, t := range terms {
			users += len(n.users[t])
		}
		if users >= commonUsers {
			n.common = append(n.common, place)
		}
	}
	return n
}

// commonUsers is how many segments make an attribute a common one: a write has a few in a hundred tested.
const commonUsers = 16

// branch returns where a walk begins that ends at yes if x has the value want, which is true or false, and else at no.
func (l *linker) branch(x plan.Expr, want scalar.Tri, yes, no int32) int32 {
	switch x := x.(type) {
	case *plan.Not:
		return l.branch(x.X, want.Not(), yes, no)
	case *plan.IsTrue:
		if want == scalar.False {
			yes, no = no, yes
		}
		return l.branch(x.X, scalar.True, yes, no)
	case *plan.And:
		return l.junction(x.Terms, want, want == scalar.True, yes, no)
	case *plan.Or:
		return l.junction(x.Terms, want, want == scalar.False, yes, no)
	}
	t := l.termOf(x)
	l.users[t] = appendNew(l.users[t], l.segment)
	l.branches = append(l.branches, branch{t, truthOf(want), yes, no})
	return int32(len(l.branches) - 1)
}

// junction is branch where all terms must have the value, or one of them.
func (l *linker) junction(terms []plan.Expr, want scalar.Tri, all bool, yes, no int32) (first int32) {
	for _, x := range slices.Backward(terms) {
		if first = l.branch(x, want, yes, no); all {
			yes = first
		} else {
			no = first
		}
	}
	return first
}

// appendNew appends a number to ascending ones, unless it is the last of them.
func appendNew(list []int32, v int32) []int32 {
	if len(list) > 0 && list[len(list)-1] == v {
		return list
	}
	return append(list, v)
}

// termOf returns the number of a term, which is compiled and listed under all that it depends on if it is new.
func (l *linker) termOf(x plan.Expr) int32 {
	key := plan.String(x)
	if t, ok := l.termByKey[key]; ok {
		return t
	}
	l.term = int32(len(l.terms))
	l.termByKey[key] = l.term
	walk(x, l.prepare)
	edgesOf(x, func(e edge) { l.termsByEdge[e] = appendNew(l.termsByEdge[e], l.term) })
	l.terms, l.users = append(l.terms, term{l.threshold(x), l.compile(x)}), append(l.users, nil)
	return l.term
}

// prepare compiles what engine/scalar will ask a contact for at a node.
func (l *linker) prepare(x plan.Expr) {
	switch x := x.(type) {
	case *plan.Attr:
		l.attr(x.ID)
	case *plan.Member:
		l.attr(x.Attr)
	case *plan.Prop:
		l.props[x] = l.property(x)
	case *plan.StepProp:
		l.props[x.Prop] = l.property(x.Prop)
	case *plan.Agg:
		l.values[x] = l.aggregate(x)
	case *plan.Did:
		l.tests[x] = l.did(x)
	case *plan.Nth:
		l.tests[x] = l.nth(x)
	case *plan.Sequence:
		l.tests[x] = l.sequence(x)
	case *plan.LastOf:
		l.tests[x] = l.lastOf(x)
	}
}

// attr notes that the term reads an attribute, and returns its place.
func (l *linker) attr(id schema.AttrID) int {
	i := slices.Index(l.attrs, id)
	if i < 0 {
		i, l.attrs, l.byAttr = len(l.attrs), append(l.attrs, id), append(l.byAttr, nil)
	}
	l.byAttr[i] = appendNew(l.byAttr[i], l.term)
	return i
}

// layoutOf returns what conditions read of events.
func layoutOf(sch *schema.Schema, conds []plan.Expr) (layout past.Layout) {
	of := func(event schema.EventID) *past.Type {
		slot, ok := layout.Slot(event)
		if !ok {
			layout = slices.Insert(layout, slot, past.Type{Event: event, From: math.MaxInt64})
			if ev, ok := sch.EventByID(event); ok {
				layout[slot].Keep = ev.Keep.Milliseconds()
			}
		}
		return &layout[slot]
	}
	read := func(x plan.Expr) {
		_, whole := x.(*plan.Nth)
		plan.Selections(x, func(s *plan.Selector, w *plan.Window) {
			for _, e := range s.Events {
				switch t := of(e); {
				case whole:
					t.From = 0
				case moving(w.From):
					t.Reach = max(t.Reach, origin-w.From)
				default:
					t.From = min(t.From, w.From)
				}
			}
		})
		for _, p := range propsOf(x) {
			for e, id := range p.ByEvent {
				t := of(e)
				if i, ok := slices.BinarySearch(t.Props, id); !ok && id != schema.PropTime && id != schema.PropContact {
					t.Props = slices.Insert(t.Props, i, id)
				}
			}
		}
	}
	for _, x := range conds {
		walk(x, read)
	}
	return layout
}

// propsOf returns the properties that a node itself reads.
func propsOf(x plan.Expr) []*plan.Prop {
	switch x := x.(type) {
	case *plan.Prop:
		return []*plan.Prop{x}
	case *plan.StepProp:
		return []*plan.Prop{x.Prop}
	case *plan.LastOf:
		return []*plan.Prop{x.SelOn, x.OfOn}
	case *plan.Agg:
		if x.Prop != nil {
			return []*plan.Prop{x.Prop}
		}
	}
	return nil
}
