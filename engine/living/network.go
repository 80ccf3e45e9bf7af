package living

import (
	"maps"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// network is the conditions of all segments, with what they share standing once. It is immutable and knows no shard.
type network struct {
	vocabulary
	formulas []formula // by place of the segment in the rules
	branches []branch
	rungs    [][]rung // of each measure
	ladders  []ladder // of each measure
	gates    []*gate
	edges    []edge     // ascending
	contacts *sync.Pool // of *contact: shards take turns with the few that are in the processor's cache

	packed       packed
	counters     [][]counter     // by measure: those that are counted with it, nil if it is no plain count
	frequentSets []schema.AttrID // which have no gates

	// The terms that each attribute, selector and edge can change, with ^m in the place of all thresholds of measure m.
	byAttr, bySelector, byEdge [][]int32
}

// term is a condition without AND, OR and NOT around it.
type term struct {
	threshold
	test test  // where it is no threshold, or the measure does not fit
	gate *gate // that has it, if any
	// The segments that have it: their places, or where their bits begin in packed.
	users    []int32
	userBits int32
}

// rung is one of the thresholds of a measure.
type rung struct {
	threshold
	term int32
}

// ladder has, for each small value of a measure, the bits of the rungs that are true. Most counts are small and have few rungs.
type ladder struct {
	values uint16 // how many it knows: all or none
	truths [15]uint16
}

func newLadder(rungs []rung) (l ladder) {
	if len(rungs) > 16 || slices.ContainsFunc(rungs, func(r rung) bool { return r.clock != 0 }) {
		return l
	}
	for value := range l.truths {
		for i := range rungs {
			l.truths[value] |= uint16(oneIf(rungs[i].of(&measured{value: int64(value)}, 0) == truthOf(scalar.True))) << i
		}
	}
	l.values = uint16(len(l.truths))
	return l
}

func (l *ladder) knows(v *measured) bool {
	return v.state == fits && uint64(v.value) < uint64(l.values)
}

type test func(*contact) scalar.Tri

// formula is a segment as a walk through branches.
type formula struct {
	id    schema.SegmentID
	first int32
	rest  int32 // where the walk goes on for who has passed the gates
	// Most segments have one term beside their gates, and need no walk. accepts is 0 for the others.
	sole    int32
	accepts truth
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

	segment, term int32 // that are being linked
}

func link(r *Rules, conds []plan.Expr, clock int64) *network {
	n := &network{vocabulary: vocabularyFor(r.schema, conds, r.inherited), contacts: new(sync.Pool)}
	n.formulas, n.branches = make([]formula, 0, len(conds)), make([]branch, 0, len(n.termByNode)+spareTerms)
	l := &linker{network: n, schema: r.schema}
	var all []plan.Expr
	gates := make([][]*gate, len(conds)) // of each conjunct
	for i, s := range r.segments {
		l.segment, l.env = int32(i), scalar.Env{Clock: clock, Zone: s.Zone}
		all = conjuncts(all[:0], conds[i])
		for _, x := range all {
			gates[i] = append(gates[i], l.require(x))
		}
	}
	for i, s := range r.segments {
		l.segment, all = int32(i), conjuncts(all[:0], conds[i])
		n.formulas = append(n.formulas, l.formula(s.ID, all, gates[i]))
	}
	n.edges = slices.SortedFunc(maps.Keys(l.termsByEdge), compareEdges)
	for _, e := range n.edges {
		n.byEdge = append(n.byEdge, l.termsByEdge[e])
	}
	n.finishGates()
	n.packUsers()
	l.gatherRungs()
	l.gatherCounters()
	l.findFrequentSets()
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
	f := formula{id: id, first: chain(true, rest), rest: rest}
	if rest >= 0 && l.branches[rest].yes == member && l.branches[rest].no == notMember {
		f.sole, f.accepts = l.branches[rest].term, l.branches[rest].accepts
	}
	return f
}

func (l *linker) findFrequentSets() {
	for place, id := range l.attrs {
		if a, ok := l.schema.AttrByID(id); ok && a.Type.Kind == schema.KindSet && len(l.termsByAttr[place]) >= leastGated {
			l.frequentSets = append(l.frequentSets, id)
		}
	}
}

// gatherRungs lists the thresholds of each measure, and has the measure stand for them: if it stays, they all do.
func (l *linker) gatherRungs() {
	l.rungs = make([][]rung, len(l.measures))
	for i, t := range l.terms {
		if t.measure != noMeasure {
			l.rungs[t.measure] = append(l.rungs[t.measure], rung{t.threshold, int32(i)})
		}
	}
	l.packed.rungs = pack(l.rungs)
	for _, rungs := range l.rungs {
		l.ladders = append(l.ladders, newLadder(rungs))
	}
	gather := func(list []int32) []int32 {
		list = slices.Clone(list)
		for i, term := range list {
			if m := l.terms[term].measure; m != noMeasure {
				list[i] = ^m
			}
		}
		slices.Sort(list)
		return slices.Compact(list)
	}
	l.byAttr, l.bySelector = slices.Clone(l.termsByAttr), slices.Clone(l.termsBySelector)
	for _, lists := range [][][]int32{l.byAttr, l.bySelector, l.byEdge} {
		for i := range lists {
			lists[i] = gather(lists[i])
		}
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
		i, l.attrs, l.termsByAttr = len(l.attrs), append(l.attrs, id), append(l.termsByAttr, nil)
	}
	l.termsByAttr[i] = appendNew(l.termsByAttr[i], l.term)
	return i
}
