package ast

import "slices"

// Walk calls visit for an expression and for all that stands in it, what contains before what is contained
// and in the order of the text, also in subqueries. It does not look into an expression for which visit returns false.
func Walk(x Expr, visit func(Expr) bool) {
	if x == nil || !visit(x) {
		return
	}
	if _, isLiteral := x.(*Literal); isLiteral { // a list may have a hundred thousand
		return
	}
	eachPart(x, func(part Expr) { Walk(part, visit) })
}

// eachPart calls f for what stands directly in an expression; f is not called for what is absent.
func eachPart(x Expr, f func(Expr)) {
	each := func(parts ...Expr) {
		for _, p := range parts {
			if p != nil {
				f(p)
			}
		}
	}
	switch x := x.(type) {
	case *Unary:
		each(x.X)
	case *Binary:
		each(x.X, x.Y)
	case *Paren:
		each(x.X)
	case *Call:
		each(x.Args...)
		for _, o := range x.Order {
			each(o.X)
		}
	case *Case:
		for _, w := range x.Whens {
			each(w.Cond, w.Then)
		}
		each(x.Else)
	case *Filtered:
		each(x.X, x.Where)
	case *Over:
		each(x.Args...)
		each(x.Partition...)
		for _, o := range x.Order {
			each(o.X)
		}
		each(x.Range.Offsets()...)
	case *TryCast:
		each(x.X)
	case *LookupValue:
		each(x.Key)
	case *InSegment:
		each(x.AsOf, ifParam(x.For))
	case *KnownFor:
		each(ifParam(x.Duration))
	default:
		partsOfTest(x, each)
	}
}

func partsOfTest(x Expr, each func(...Expr)) {
	switch x := x.(type) {
	case *Between:
		each(x.X, x.Lo, x.Hi)
	case *In:
		each(x.X)
		each(x.Values...)
	case *IsNull:
		each(x.X)
	case *IsDistinct:
		each(x.X, x.Y)
	case *Has:
		each(x.X)
		each(x.Values...)
	case *SubsetOf:
		each(x.X, x.Y)
	case *InWindow:
		each(x.X)
		partsOfWindow(x.Window, each)
	default:
		partsOfBehaviour(x, each)
	}
}

func partsOfBehaviour(x Expr, each func(...Expr)) {
	switch x := x.(type) {
	case *Aggregate:
		if x.Sel != nil {
			each(x.Sel.Conditions()...)
		}
		each(x.Arg)
		partsOfWindow(x.Window, each)
		each(x.Options...)
		each(x.By)
	case *EventProp:
		each(x.Sel.Conditions()...)
	case *Did:
		each(x.Sel.Conditions()...)
		partsOfWindow(x.Window, each)
		if x.Without != nil {
			each(x.Without.Sel.Conditions()...)
			partsOfWindow(x.Without.Window, each)
		}
	case *Nth:
		each(x.Sel.Conditions()...)
		partsOfWindow(x.Window, each)
	default:
		partsOfRelation(x, each)
	}
}

func partsOfRelation(x Expr, each func(...Expr)) {
	switch x := x.(type) {
	case *Sequence:
		for _, s := range x.Steps {
			each(s.Sel.Conditions()...)
			partsOfWindow(s.Window, each)
		}
		each(ifParam(x.Spanning))
		partsOfWindow(x.Window, each)
	case *LastOf:
		each(x.Sel.Conditions()...)
		each(x.Of.Conditions()...)
	case *InTop:
		each(x.By, x.Among)
	case *Ntile:
		each(x.X, x.Among)
	case *Population:
		each(x.X, x.Among)
	case *Same:
		each(x.Cond)
	case *HasObject:
		each(x.Sel.Conditions()...)
	case *Transition:
		partsOfWindow(x.Window, each)
	case *InSubquery:
		each(x.X)
		each(Expressions(x.Query)...)
	case *Subquery, *Exists:
		each(Expressions(QueryOf(x))...)
	}
}

func partsOfWindow(w *Window, each func(...Expr)) {
	if w == nil {
		return
	}
	each(ifParam(w.D), ifParam(w.D2), w.X)
	if w.Each != nil {
		each(ifParam(w.Each.D))
	}
	if w.Period != nil {
		each(w.Period.X, w.Period.Y)
	}
}

// expressions gathers expressions, leaving out those that are not there.
type expressions []Expr

func (e *expressions) add(xs ...Expr) {
	*e = slices.Grow(*e, len(xs))
	for _, x := range xs {
		if x != nil {
			*e = append(*e, x)
		}
	}
}

func (e *expressions) assigns(as []Assign) {
	for _, a := range as {
		e.add(a.X)
	}
}

func (e *expressions) parts(parts []WaterfallPart) {
	for _, p := range parts {
		e.add(p.Where)
	}
}

func (e *expressions) query(s *Select) {
	for _, named := range s.With {
		e.query(named.Query)
	}
	if s.Compound != nil {
		e.query(s.Compound.Left)
		e.query(s.Compound.Right)
	}
	e.add(s.DistinctOn...)
	e.items(s.Items)
	e.source(s.Source)
	e.afterFrom(s)
}

func (e *expressions) source(s *Source) {
	switch {
	case s == nil:
	case s.Members() != nil:
		e.add(s.Members())
	case s.Query != nil:
		e.query(s.Query)
	case s.Join != nil:
		e.source(s.Join.Left)
		e.source(s.Join.Right)
		e.add(s.Join.On)
	default:
		e.add(s.Operands()...)
	}
}

func (e *expressions) afterFrom(s *Select) {
	e.add(s.Where)
	e.add(s.Group...)
	e.add(s.Having, s.Qualify)
	for _, o := range s.Order {
		e.add(o.X)
	}
	e.add(ifParam(s.Limit), ifParam(s.Offset), s.AsOf)
}

// Expressions returns the expressions of a statement in the order of the text; absent ones are left out. Those of WITH, derived tables,
// joins and set operators are among them, and so is the IN SEGMENT that a table segments.name stands for.
func Expressions(s Stmt) []Expr {
	var out expressions
	if r := rowOf(s); r.gather != nil {
		r.gather(s, &out)
	}
	return out
}
