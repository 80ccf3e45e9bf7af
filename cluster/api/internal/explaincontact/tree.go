package explaincontact

import (
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// junction says how a node's truth follows from those of its parts.
type junction uint8

const (
	leaf    junction = iota // asked of the engine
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

	value  string     // what the leaf's operand is; "" where there is none to show
	cutoff string     // of IN TOP and IN BOTTOM: see Line
	now    scalar.Tri // truth under the statement's clock
	then   scalar.Tri // truth under the clock that is tried
	flip   *Flip      // nil: time alone does not change it, as far as was looked
	still  bool       // the leaf depends on other contacts: it is not asked under other clocks
}

// Limits of what is shown and looked at.
const (
	maxNodes = 500 // parts of a condition, those of its segments included
	maxDepth = 60  // of parts within each other
)

// grower makes the tree of a condition.
type grower struct {
	sch   *schema.Schema
	nodes int
	path  []schema.SegmentID
}

// grow returns the tree of a condition. What is too deep or too much stays a leaf, which is right as well.
func (g *grower) grow(x ast.Expr, depth int) *node {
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
			n.parts = append(n.parts, g.grow(term, depth+1))
		}
	case *ast.Unary:
		if x.Op == ast.OpNot {
			n.kind = not
			n.text = "not"
			n.parts = []*node{g.grow(x.X, depth+1)}
		}
	case *ast.InSegment:
		g.reference(n, x, depth)
	}
	return n
}

// terms returns the terms of a chain of one operator, in order.
func terms(x *ast.Binary) []ast.Expr {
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

// reference opens a reference to a plain segment, so that one sees why the contact is in it. Static segments,
// parts of waterfalls and references with a clock of their own are leaves.
func (g *grower) reference(n *node, x *ast.InSegment, depth int) {
	if x.Any || x.AsOf != nil || x.For != nil || x.Names[0].Part != nil {
		return
	}
	seg, ok := g.sch.Segment(x.Names[0].Name.Name)
	if !ok || seg.Static() || seg.Waterfall() {
		return
	}
	for _, id := range g.path {
		if id == seg.ID {
			return
		}
	}
	cond, err := parse.Condition(seg.Text)
	if err != nil {
		return
	}
	g.path = append(g.path, seg.ID)
	n.kind = segment
	n.parts = []*node{g.grow(cond, depth+1)}
	g.path = g.path[:len(g.path)-1]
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

// truth returns the truth of a node from those of the leaves, read by of: Kleene's three values.
func (n *node) truth(of func(*node) scalar.Tri) scalar.Tri {
	switch n.kind {
	case leaf:
		return of(n)
	case not:
		return n.parts[0].truth(of).Not()
	case segment:
		return scalar.Truth(n.parts[0].truth(of) == scalar.True)
	}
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
