package plan

// Size returns how many nodes a query has, but stops counting at limit. A node that stands in two places counts twice, because
// every evaluator walks it twice: few nodes may be a large plan.
func (q *Query) Size(limit int) int {
	c := counter{limit: limit}
	q.roots(c.add)
	return c.nodes
}

// Size is Query.Size of one expression, which may be nil.
func Size(x Expr, limit int) int {
	c := counter{limit: limit}
	c.add(x)
	return c.nodes
}

type counter struct{ nodes, limit int }

// add counts an expression and its parts. It does not use VisitExpr, which cannot stop early.
func (c *counter) add(x Expr) {
	if x == nil || c.nodes >= c.limit {
		return
	}
	c.nodes++
	Parts(x, func(part *Expr) { c.add(*part) })
}
