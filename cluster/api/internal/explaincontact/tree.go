package explaincontact

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// junction says how a node's truth follows from those of its parts.
type junction uint8

const (
	leaf    junction = iota // a predicate, which the engine evaluates
	all                     // AND
	some                    // OR
	not                     // NOT
	segment                 // a reference to a plain segment: true or false, whatever its condition is
)

// node is a part of a condition.
type node struct {
	kind  junction
	text  string
	expr  ast.Expr // of a leaf
	parts []*node
	depth int

	value    string     // what the leaf's operand is; "" where there is none to show
	cutoff   string     // of IN TOP and IN BOTTOM: see Line
	now      scalar.Tri // truth under the statement's clock
	then     scalar.Tri // truth under the clock that is tried
	flip     *Flip      // nil if the search has found no change by time alone
	relative bool       // the leaf depends on other contacts, so it is not evaluated under other clocks
}

// Limits of what is shown and looked at.
const (
	maxNodes = 500 // parts of a condition, those of its segments included
	maxDepth = 60  // of parts within each other
)

// treeBuilder builds the tree of a condition.
type treeBuilder struct {
	sch   *schema.Schema
	opt   bind.Options
	clock int64 // ms: the instant for which the condition is explained
	nodes int
	path  []schema.SegmentID // the segments that are being expanded, against cycles
}

// build returns the tree of a condition. A part beyond the limits stays a leaf, which is less detailed and just as correct.
func (g *treeBuilder) build(x ast.Expr, depth int) *node {
	g.nodes++
	x = ast.Bare(x)
	n := &node{text: print.Expr(x), expr: x, depth: depth}
	if depth >= maxDepth || g.nodes > maxNodes {
		return n
	}
	switch x := x.(type) {
	case *ast.Binary:
		switch x.Op {
		case ast.OpAnd:
			n.kind = all
			n.text = "all of"
		case ast.OpOr:
			n.kind = some
			n.text = "any of"
		default:
			return n
		}
		for _, term := range terms(x) {
			n.parts = append(n.parts, g.build(term, depth+1))
		}
	case *ast.Unary:
		if x.Op == ast.OpNot {
			n.kind = not
			n.text = "not"
			n.parts = []*node{g.build(x.X, depth+1)}
		}
	case *ast.InSegment:
		g.expandSegment(n, x, depth)
	}
	return n
}

// terms returns the terms of a chain of one operator, in order.
func terms(x *ast.Binary) []ast.Expr {
	// The parser nests a chain to the left, so its terms are found from the last to the first.
	var back []ast.Expr
	var left ast.Expr = x
	for {
		b, ok := ast.Bare(left).(*ast.Binary)
		if !ok || b.Op != x.Op {
			break
		}
		back = append(back, b.Y)
		left = b.X
	}
	out := []ast.Expr{left}
	for i := len(back) - 1; i >= 0; i-- {
		out = append(out, back[i])
	}
	return out
}

// expandSegment gives a reference to a segment that segment's condition as its child, so that one sees why the contact is in it. Static
// segments, parts of waterfalls, and references with AS OF or FOR stay leaves.
func (g *treeBuilder) expandSegment(n *node, x *ast.InSegment, depth int) {
	if x.Any || x.AsOf != nil || x.For != nil || x.Names[0].Part != nil {
		return
	}
	seg, ok := g.sch.Segment(x.Names[0].Name.Name)
	if !ok || seg.Static() || seg.Waterfall() {
		return
	}
	if seg.Live() && seg.LiveSince <= g.clock && g.clock < g.opt.Clock { // its transitions decide
		return
	}
	for _, id := range g.path {
		if id == seg.ID {
			return
		}
	}
	cond, err := parse.Condition(seg.Text)
	// The leaves are evaluated as a query, where times have their present meaning.
	if err != nil || bind.HasOlderTimes(seg, g.sch) || g.wouldReadPast(cond) {
		return
	}
	g.path = append(g.path, seg.ID)
	n.kind = segment
	n.parts = []*node{g.build(cond, depth+1)}
	g.path = g.path[:len(g.path)-1]
}

// wouldReadPast says whether a stored condition has an AS OF that could mean something else in a query (bind.Options.ReadsPast).
func (g *treeBuilder) wouldReadPast(cond ast.Expr) (hasAsOf bool) {
	ast.Walk(cond, func(x ast.Expr) bool {
		reference, ok := x.(*ast.InSegment)
		hasAsOf = hasAsOf || ok && reference.AsOf != nil
		return !hasAsOf
	})
	return hasAsOf && (g.sch.HasHistories() || slices.ContainsFunc(g.sch.Segments, func(seg schema.Segment) bool { return seg.Live() }))
}

// leaves returns the leaves, from left to right.
func (n *node) leaves() []*node {
	if n.kind == leaf {
		return []*node{n}
	}
	var out []*node
	for _, p := range n.parts {
		out = append(out, p.leaves()...)
	}
	return out
}

// each calls f with every node, a node before its parts.
func (n *node) each(f func(*node)) {
	f(n)
	for _, p := range n.parts {
		p.each(f)
	}
}

// truth returns the truth of a node in SQL's three-valued logic. of returns that of a leaf.
func (n *node) truth(of func(*node) scalar.Tri) scalar.Tri {
	switch n.kind {
	case leaf:
		return of(n)
	case not:
		return n.parts[0].truth(of).Not()
	case segment:
		// A contact is in a segment or not: an unknown condition counts as false.
		return scalar.Truth(n.parts[0].truth(of) == scalar.True)
	}
	// One false term decides an AND, and one true term an OR. Otherwise an unknown term makes the result unknown.
	decides := scalar.False
	if n.kind == some {
		decides = scalar.True
	}
	out := decides.Not()
	for _, p := range n.parts {
		switch t := p.truth(of); t {
		case decides:
			return decides
		case scalar.Unknown:
			out = t
		}
	}
	return out
}
