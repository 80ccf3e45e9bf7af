package plan

// Size counts the query's nodes, up to limit. A shared node counts once per occurrence, because evaluators walk it that often: a
// small DAG can expand to a huge tree.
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
