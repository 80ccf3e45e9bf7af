package eval

import "github.com/musterdb/muster/query/plan"

// nodeOrigins maps each node to the parts of the statement that it was compiled from. Only EXPLAIN keeps it.
type nodeOrigins map[node][]Part

// add records the origin of a node. If nested expressions compile to the same node, the outermost wins.
func (t nodeOrigins) add(n node, x plan.Expr, negated bool) {
	if _, ok := n.(constNode); !ok {
		t[n] = []Part{{X: x, Not: negated}}
	}
}

// addJunction updates the origins after andOf or orOf has flattened nested terms and merged ranges.
func (t nodeOrigins) addJunction(whole node, parts []node) {
	for _, p := range parts {
		for _, term := range termsOf(p) {
			origins := t[term]
			if term != p && len(origins) > 0 && len(t[p]) > 0 && origins[0].Of == nil {
				origins[0].Of = t[p][0].X
			}
		}
	}

	// A merged range is a new node, which represents all ranges of its attribute.
	for _, term := range termsOf(whole) {
		l, ok := term.(*spanLeaf)
		if _, known := t[term]; !ok || known {
			continue
		}
		for _, p := range parts {
			if o, ok := p.(*spanLeaf); ok && o.Props == nil && o.Attr == l.Attr {
				t[term] = append(t[term], t[p]...)
			}
		}
	}
}

// termsOf returns the terms of AND and OR, else the node itself.
func termsOf(n node) []node {
	switch x := n.(type) {
	case *andNode:
		return x.terms
	case *orNode:
		return x.terms
	}
	return []node{n}
}
