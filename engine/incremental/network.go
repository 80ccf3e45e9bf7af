package incremental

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
	formulas          []formula // by place of the segment in the rules
	clauses           []clause
	users, userStarts []int32    // see usersOf
	edges             []edge     // ascending
	crossings         []crossing // by edge
	keeps             bool       // a contact for whom a term fails stays what it was
	batches           *sync.Pool // of *batch: shards take turns with the few that are in the processor's cache

	// An input is what can change terms: an attribute or a selector. They are numbered in this order.
	inputs  []int32   // 0, 1, 2 …
	readers [][]int32 // the terms of each
}

func (n *network) attrInput(place int) int32         { return int32(place) }
func (n *network) selectorInput(sel *selector) int32 { return int32(len(n.attrs) + sel.number) }

// term is a condition without AND, OR and NOT around it.
type term struct {
	threshold
	textTest
	decide   decide // where it is neither of them, or the measure does not fit
	attr     int32  // the place of the one that its threshold or text test reads, or noAttr
	frequent bool   // that attribute is: the term is then evaluated for the whole batch
}

// decide evaluates a term for some contacts of a batch.
type decide func(b *batch, contacts mask, v *verdict)

const noAttr = -1

type test func(*contact) scalar.Tri

// linker makes a network.
type linker struct {
	*network
	schema *schema.Schema
	env    scalar.Env
	exact  bool // the segment at hand has no edges

	term      int32 // that is being linked
	conjuncts []plan.Expr
}

func link(r *Rules, conds []plan.Expr, clock int64) *network {
	n := &network{vocabulary: vocabularyFor(r.schema, conds, r.inherited), batches: new(sync.Pool), keeps: r.derivation >= DerivationOfCauses}
	n.formulas, n.clauses = make([]formula, 0, len(conds)), make([]clause, 0, len(n.termByNode)+spareTerms)
	l := &linker{network: n, schema: r.schema}
	for i, s := range r.segments {
		l.env, l.exact = scalar.Env{Clock: clock, Zone: s.Zone}, s.Refresh == Exact
		n.formulas = append(n.formulas, l.formula(s.ID, conds[i]))
	}
	n.edges = slices.SortedFunc(maps.Keys(l.termsByEdge), compareEdges)
	n.readers = slices.Concat(n.termsByAttr, n.termsBySelector)
	for i := range n.readers {
		n.inputs = append(n.inputs, int32(i))
	}
	n.findUsers()
	n.findFrequent()
	n.findCrossings()
	return n
}

// leastFrequent is how many segments make an attribute frequent. A write has a few in a hundred segments tested, so from here on a
// batch is likely to need it for most of its contacts.
const leastFrequent = 16

func (n *network) findFrequent() {
	uses := make([]int, len(n.attrs))
	for i := range n.terms {
		if t := &n.terms[i]; t.attr != noAttr {
			uses[t.attr] += len(n.usersOf(int32(i)))
		}
	}
	for i := range n.terms {
		t := &n.terms[i]
		t.frequent = t.attr != noAttr && uses[t.attr] >= leastFrequent
	}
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
	if x == unbindable {
		key = "\x00unbindable"
	}
	if t, ok := l.termByKey[key]; ok {
		l.termByNode[x] = t
		return t
	}
	l.term = int32(len(l.terms))
	l.termByKey[key], l.termByNode[x] = l.term, l.term
	plan.Walk(x, l.prepare)
	if !l.exact {
		edgesOf(x, func(e edge) { l.termsByEdge[e] = appendNew(l.termsByEdge[e], l.term) })
	}
	l.terms = append(l.terms, l.compile(x))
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
