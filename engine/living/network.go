package living

import (
	"maps"
	"slices"
	"sync"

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
	measures []*measure
	rungs    [][]rung // of each measure
	gates    []*gate
	contacts sync.Pool // of *contact: shards take turns with the few that are in the processor's cache

	// The lists of terms here and in selectors have ^m in the place of all thresholds of measure m.
	attrs  []schema.AttrID // that terms read
	byAttr [][]int32       // the terms that read each
	byType [][]*selector   // by slot: the selectors that take such events
	edges  []edge          // ascending
	byEdge [][]int32       // the terms of each

	// What engine/scalar asks a contact for, by the node that it asks with.
	tests  map[plan.Expr]test
	values map[*plan.Agg]aggregate
	props  map[*plan.Prop]property

	selectors int   // how many there are
	widths    []int // of each sheet: its tables
}

// term is a condition without AND, OR and NOT around it.
type term struct {
	threshold
	test  test    // where it is no threshold, or the measure does not fit
	gate  *gate   // that has it, if any
	users []int32 // the places of the segments that have it
}

// rung is one of the thresholds of a measure.
type rung struct {
	threshold
	term int32
}

type test func(*contact) scalar.Tri

// formula is a segment as a walk through branches.
type formula struct {
	id    schema.SegmentID
	first int32
	rest  int32 // where the walk goes on for who has passed the gates
}

// branch goes on by the truth value of a term: to another branch, or to an end.
type branch struct {
	term    int32
	accepts truth
	yes, no int32
}

func (b *branch) after(t truth) int32 {
	if t&b.accepts != 0 {
		return b.yes
	}
	return b.no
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

	segment, term int32    // that are being linked
	texts         []source // of each sheet
	termByNode    map[plan.Expr]int32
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
		termsByEdge: map[edge][]int32{}, termByNode: map[plan.Expr]int32{},
	}
	gates := make([][]*gate, len(conds)) // of each conjunct
	for i, s := range r.segments {
		l.segment, l.env = int32(i), scalar.Env{Clock: clock, Zone: s.Zone}
		for _, x := range conjuncts(nil, conds[i]) {
			gates[i] = append(gates[i], l.require(x))
		}
	}
	for i, s := range r.segments {
		l.segment = int32(i)
		n.formulas = append(n.formulas, l.formula(s.ID, conjuncts(nil, conds[i]), gates[i]))
	}
	n.edges = slices.SortedFunc(maps.Keys(l.termsByEdge), compareEdges)
	for _, e := range n.edges {
		n.byEdge = append(n.byEdge, l.termsByEdge[e])
	}
	n.finishGates()
	l.gatherRungs()
	return n
}

// formula links the conjuncts of a segment, first those that gates have.
func (l *linker) formula(id schema.SegmentID, all []plan.Expr, gates []*gate) formula {
	chain := func(gated bool, next int32) int32 {
		for i, x := range slices.Backward(all) {
			if gates[i].needless() != gated {
				next = l.branch(x, scalar.True, next, notMember)
			}
		}
		return next
	}
	rest := chain(false, member)
	return formula{id, chain(true, rest), rest}
}

// gatherRungs lists the thresholds of each measure, and has the measure stand for them: if it stays, they all do.
func (l *linker) gatherRungs() {
	l.rungs = make([][]rung, len(l.measures))
	for i, t := range l.terms {
		if t.measure != noMeasure {
			l.rungs[t.measure] = append(l.rungs[t.measure], rung{t.threshold, int32(i)})
		}
	}
	gather := func(list []int32) []int32 {
		for i, term := range list {
			if m := l.terms[term].measure; m != noMeasure {
				list[i] = ^m
			}
		}
		slices.Sort(list)
		return slices.Compact(list)
	}
	for _, lists := range [][][]int32{l.byAttr, l.byEdge} {
		for i := range lists {
			lists[i] = gather(lists[i])
		}
	}
	for _, s := range l.selectorByKey {
		s.terms = gather(s.terms)
	}
}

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
	l.terms[t].users = appendNew(l.terms[t].users, l.segment)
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
	if t, ok := l.termByNode[x]; ok {
		return t
	}
	key := plan.String(x)
	if t, ok := l.termByKey[key]; ok {
		l.termByNode[x] = t
		return t
	}
	l.term = int32(len(l.terms))
	l.termByKey[key], l.termByNode[x] = l.term, l.term
	walk(x, l.prepare)
	edgesOf(x, func(e edge) { l.termsByEdge[e] = appendNew(l.termsByEdge[e], l.term) })
	l.terms = append(l.terms, term{threshold: l.threshold(x), test: l.compile(x)})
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
