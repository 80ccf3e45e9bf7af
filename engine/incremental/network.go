package incremental

import (
	"maps"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// network holds the compiled conditions of all segments, with shared terms stored once. It is immutable and independent of
// any shard.
type network struct {
	vocabulary
	formulas          []formula // by segment index in the rules
	clauses           []clause
	users, userStarts []int32          // see usersOf
	edges             []edge           // ascending
	edgeDeps          []edgeDependents // by edge
	holdsOnError      bool             // a contact keeps its membership if a term fails
	batches           *sync.Pool       // of *batch; shards share the few that are in the CPU cache

	// An input is something that terms read: an attribute or a selector. Attributes are numbered first.
	inputs  []int32   // 0, 1, 2 …
	readers [][]int32 // by input: the terms that read it
}

func (n *network) attrInput(pos int) int32           { return int32(pos) }
func (n *network) selectorInput(sel *selector) int32 { return int32(len(n.attrs) + sel.number) }

// term is a condition without AND, OR and NOT around it.
type term struct {
	threshold
	textTest
	decide   decide // the general path, also for a measure that overflows
	attr     int32  // the index of the attribute that its threshold or text test reads, or noAttr
	frequent bool   // many segments read that attribute, so the term is evaluated for the whole batch
}

// decide evaluates a term for the given contacts of a batch.
type decide func(b *batch, contacts mask, v *verdict)

const noAttr = -1

// test evaluates a condition for one contact.
type test func(*contact) scalar.Tri

// linker compiles templates into a network.
type linker struct {
	*network
	schema *schema.Schema
	env    scalar.Env
	exact  bool // the current segment has no edges

	term      int32 // the term being compiled
	conjuncts []plan.Expr
}

// link builds the network for the rules' conditions, and its dependency indexes.
func link(r *Rules, conds []plan.Expr, clock int64) *network {
	n := &network{vocabulary: vocabularyFor(r.schema, conds, r.inherited), batches: new(sync.Pool), holdsOnError: r.derivation >= DerivationOfCauses}
	n.formulas = make([]formula, 0, len(conds))
	n.clauses = make([]clause, 0, len(n.termByNode)+spareTerms)
	l := &linker{network: n, schema: r.schema}
	for i, s := range r.segments {
		l.env = scalar.Env{Clock: clock, Zone: s.Zone}
		l.exact = s.Refresh == Exact
		n.formulas = append(n.formulas, l.formula(s.ID, conds[i]))
	}
	n.edges = slices.SortedFunc(maps.Keys(l.termsByEdge), compareEdges)
	n.readers = slices.Concat(n.termsByAttr, n.termsBySelector)
	for i := range n.readers {
		n.inputs = append(n.inputs, int32(i))
	}
	n.findUsers()
	n.findFrequent()
	n.findEdgeDependents()
	return n
}

// leastFrequent is the number of uses that makes an attribute frequent. A write tests a few percent of the segments, so a
// batch then probably needs the attribute for most contacts.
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

// appendNew appends v to an ascending list, unless it is already the last element.
func appendNew(list []int32, v int32) []int32 {
	if len(list) > 0 && list[len(list)-1] == v {
		return list
	}
	return append(list, v)
}

// termOf returns the index of a term. A new term is compiled, and registered with the inputs and edges that it depends on.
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
	l.termByKey[key] = l.term
	l.termByNode[x] = l.term
	plan.Walk(x, l.prepare)
	if !l.exact {
		edgesOf(x, func(e edge) { l.termsByEdge[e] = appendNew(l.termsByEdge[e], l.term) })
	}
	l.terms = append(l.terms, l.compile(x))
	return l.term
}

// prepare compiles the callback that package scalar will need for a node.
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

// attr registers the current term as a reader of an attribute, and returns the attribute's index.
func (l *linker) attr(id schema.AttrID) int {
	i := slices.Index(l.attrs, id)
	if i < 0 {
		i = len(l.attrs)
		l.attrs = append(l.attrs, id)
		l.termsByAttr = append(l.termsByAttr, nil)
	}
	l.termsByAttr[i] = appendNew(l.termsByAttr[i], l.term)
	return i
}
