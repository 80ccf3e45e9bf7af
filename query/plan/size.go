package plan

// Size returns how many nodes a query has, each counted as often as it stands there, and stops at most: one that
// stands in two places is walked twice by all that evaluate the plan, so that few nodes may be a large plan.
func (q *Query) Size(most int) int {
	c := counter{most: most}
	c.add(q.Where)
	c.add(q.Affinity.Reads()...)
	for _, r := range q.Relatives {
		RelativeParts(r, func(part *Expr) { c.add(*part) })
	}
	c.add(q.Group...)
	for _, t := range q.Totals {
		c.add(t.X)
	}
	c.add(q.Having, q.Qualify)
	for i := range q.Overs {
		c.add(q.Overs[i].Exprs()...)
	}
	for _, i := range q.Items {
		c.add(i.X)
	}
	return c.n
}

// Size is Query.Size of one expression.
func Size(x Expr, most int) int {
	c := counter{most: most}
	c.add(x)
	return c.n
}

type counter struct{ n, most int }

// add counts expressions and what stands in them; absent ones are left out.
func (c *counter) add(xs ...Expr) {
	for _, x := range xs {
		if x == nil || c.n >= c.most {
			continue
		}
		c.n++
		Parts(x, func(part *Expr) { c.add(*part) })
	}
}
