package ast

// Walk calls visit for an expression and for all that stands in it, what contains before what is contained
// and in the order of the text. It does not look into an expression for which visit returns false.
func Walk(x Expr, visit func(Expr) bool) {
	if x == nil || !visit(x) {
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
	case *Case:
		for _, w := range x.Whens {
			each(w.Cond, w.Then)
		}
		each(x.Else)
	case *TryCast:
		each(x.X)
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
			each(x.Sel.Filter)
		}
		each(x.Arg)
		partsOfWindow(x.Window, each)
		each(x.Options...)
	case *Did:
		each(x.Sel.Filter)
		partsOfWindow(x.Window, each)
		if x.Without != nil {
			each(x.Without.Sel.Filter)
			partsOfWindow(x.Without.Window, each)
		}
	case *Nth:
		each(x.Sel.Filter)
		partsOfWindow(x.Window, each)
	default:
		partsOfRelation(x, each)
	}
}

func partsOfRelation(x Expr, each func(...Expr)) {
	switch x := x.(type) {
	case *Sequence:
		for _, s := range x.Steps {
			each(s.Sel.Filter)
			partsOfWindow(s.Window, each)
		}
		each(ifParam(x.Spanning))
		partsOfWindow(x.Window, each)
	case *LastOf:
		each(x.Sel.Filter, x.Of.Filter)
	case *InTop:
		each(x.By, x.Among)
	case *Ntile:
		each(x.X, x.Among)
	case *Population:
		each(x.X, x.Among)
	case *Same:
		each(x.Cond)
	case *HasObject:
		each(x.Sel.Filter)
	case *Transition:
		partsOfWindow(x.Window, each)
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

// Expressions returns the expressions of a statement in the order of the text; absent ones are left out.
func Expressions(s Stmt) []Expr {
	var out expressions
	switch s := s.(type) {
	case *Select:
		return s.expressions()
	case *CopyTo:
		return s.Query.expressions()
	case *Explain:
		return Expressions(s.Stmt)
	case *Count:
		out.add(s.Where, s.AsOf)
	case *Upsert:
		out.add(s.ID)
		out.assigns(s.Set)
	case *Track:
		out.add(s.Contact, s.Time, s.EventID)
		out.assigns(s.Props)
	case *Update:
		out.assigns(s.Set)
		out.add(s.Where)
	case *CopyFrom:
		out.assigns(s.Map)
	case *DeleteContact:
		out.add(s.ID)
	case *MergeContact:
		out.add(s.From, s.Into)
	case *DeleteEvents:
		out.add(s.Where)
	case *CreateSegment:
		out.add(s.Where)
		out.add(s.IDs...)
		out.assigns(s.Map)
	case *AlterSegment:
		out.add(s.IDs...)
	case *ShowContact:
		out.add(s.ID, ifParam(s.Limit))
	case *ShowAudit:
		out.add(ifParam(s.Limit))
	case *ShowHistory:
		out.add(ifParam(s.Limit))
	case *ShowSegmentsOf:
		out.add(s.ID)
		out.add(s.IDs...)
	default:
		return moreExpressions(s)
	}
	return out
}

func (s *Select) expressions() []Expr {
	var out []Expr
	for _, i := range s.Items {
		if i.X != nil {
			out = append(out, i.X)
		}
	}
	if s.Where != nil {
		out = append(out, s.Where)
	}
	out = append(out, s.Group...)
	if s.Having != nil {
		out = append(out, s.Having)
	}
	for _, o := range s.Order {
		out = append(out, o.X)
	}
	if limit := ifParam(s.Limit); limit != nil {
		out = append(out, limit)
	}
	if s.AsOf != nil {
		out = append(out, s.AsOf)
	}
	return out
}

// moreExpressions is Expressions of the statements about relations: objects, look-ups, lists, waterfalls.
func moreExpressions(s Stmt) []Expr {
	var out expressions
	switch s := s.(type) {
	case *CreateWaterfall:
		for _, p := range s.Parts {
			out.add(p.Where)
		}
	case *Overlap:
		out.add(s.AsOf)
	case *ExplainContact:
		out.add(s.ID, s.Where, s.AsOf)
	case *CreateTrigger:
		out.add(s.URL, s.Secret)
	case *CreatePrincipal:
		out.add(s.Password)
	case *AlterPrincipal:
		out.add(s.Password)
	case *ControlTrigger:
		out.add(s.From)
	case *CreateList:
		out.add(s.Values...)
		out.assigns(s.Map)
	case *AlterList:
		out.add(s.Values...)
	case *UpsertObject:
		out.add(s.ID, s.Contact)
		out.assigns(s.Set)
	case *DeleteObject:
		out.add(s.ID, s.Contact)
	case *UpsertLookup:
		out.add(s.Key)
		out.assigns(s.Set)
	case *DeleteLookup:
		out.add(s.Key)
	}
	return out
}
