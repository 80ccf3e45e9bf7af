package plan

// Visit calls f for every expression of a query in pre-order, and for a shared node once per occurrence. f must not change the
// plan.
//
// Unlike Walk, it also reports the fields of a concrete type, such as Agg.Prop and Same.Attr. Access control depends on this:
// a column that Visit does not report is read unmasked. TestVisitReportsEveryExpressionField fails for a field that it misses.
func Visit(q *Query, f func(Expr)) {
	for _, r := range q.Relatives {
		if same, ok := r.(*Same); ok {
			f(same.Attr)
		}
	}
	q.roots(func(x Expr) { VisitExpr(x, f) })
}

// VisitExpr is Visit for one expression.
func VisitExpr(x Expr, f func(Expr)) {
	f(x)
	// Parts yields only fields of type Expr, so it cannot report these.
	switch x := x.(type) {
	case *Agg:
		if x.Prop != nil {
			f(x.Prop)
		}
	case *StepProp:
		f(x.Prop)
	case *Leads:
		f(x.Key)
	case *LastOf:
		f(x.SelOn)
		f(x.OfOn)
	case *FunnelStep:
		f(x.Of) // the parts of the sequence are those of the step
		if x.Prop != nil {
			f(x.Prop)
		}
	}
	Parts(x, func(part *Expr) { VisitExpr(*part, f) })
}

// roots calls f with each expression that a clause of the query holds directly. It skips absent ones.
func (q *Query) roots(f func(Expr)) {
	v := visitor(func(x *Expr) { f(*x) })
	v.each(&q.Where)
	v.list(q.Affinity.Reads())
	for _, r := range q.Relatives {
		RelativeParts(r, v)
	}
	v.list(q.Group)
	for i := range q.Totals {
		v.each(&q.Totals[i].X)
	}
	v.each(&q.Having)
	for i := range q.Overs {
		v.list(q.Overs[i].Exprs())
	}
	v.each(&q.Qualify)
	for i := range q.Items {
		v.each(&q.Items[i].X)
	}
}
