package plan

// Parts calls f with a pointer to each child of x, including selector filters and window bounds. f may replace the child. Nodes
// may be shared within a plan.
func Parts(x Expr, f func(*Expr)) {
	if v := visitor(f); !v.operands(x) {
		v.behaviour(x)
		v.eventArguments(x)
	}
}

// Operands returns the children of x that are evaluated on the same row as x. Unlike Parts, it omits those over events.
func Operands(x Expr) (out []Expr) {
	visitor(func(part *Expr) { out = append(out, *part) }).operands(x)
	return out
}

// Walk calls f for x and its descendants in pre-order.
func Walk(x Expr, f func(Expr)) {
	f(x)
	Parts(x, func(part *Expr) { Walk(*part, f) })
}

// Rewrite replaces each expression with the result of f, bottom-up and in place. Nodes may be shared, so f must be idempotent.
func Rewrite(x *Expr, f func(Expr) Expr) {
	Parts(*x, func(part *Expr) { Rewrite(part, f) })
	*x = f(*x)
}

// operands visits the operands of an expression, and says whether it is of a kind that has some.
func (v visitor) operands(x Expr) bool {
	switch x := x.(type) {
	case *Arith:
		v.each(&x.X, &x.Y)
	case *AddCalendar:
		v.each(&x.X)
	case *Neg:
		v.each(&x.X)
	case *Call:
		v.list(x.Args)
	case *Case:
		for i := range x.Whens {
			v.each(&x.Whens[i].Cond, &x.Whens[i].Then)
		}
		v.each(&x.Else)
	case *Cast:
		v.each(&x.X)
	case *And:
		v.list(x.Terms)
	case *Or:
		v.list(x.Terms)
	case *Not:
		v.each(&x.X)
	case *IsTrue:
		v.each(&x.X)
	case *Cmp:
		v.each(&x.X, &x.Y)
	case *In:
		v.each(&x.X)
	case *IsNull:
		v.each(&x.X)
	case *IsDistinct:
		v.each(&x.X, &x.Y)
	case *Match:
		v.each(&x.X)
	case *SetHas:
		v.each(&x.X)
	case *SetCmp:
		v.each(&x.X, &x.Y)
	case *SetHolds:
		v.each(&x.Set, &x.Value)
	case *Look:
		v.each(&x.Key)
	case *Unnest:
		v.each(&x.X)
	case *InSets:
		v.list(x.Conds)
	default:
		return false
	}
	return true
}

// RelativeParts is Parts of a relative.
func RelativeParts(r Relative, f func(*Expr)) {
	v := visitor(f)
	switch r := r.(type) {
	case *Top:
		v.each(&r.By, &r.Among)
	case *Ntile:
		v.each(&r.By, &r.Among)
	case *Overall:
		v.each(&r.By, &r.Among)
	case *Same:
		v.each(&r.Cond)
	}
}

// Selections calls f with each selector of x and its window. It does not descend into children.
func Selections(x Expr, f func(*Selector, *Window)) {
	switch x := x.(type) {
	case *Did:
		f(x.Sel, &x.Window)
		if x.Without != nil {
			f(x.Without.Sel, &x.Without.Window)
		}
	case *Nth:
		f(x.Sel, &x.Window)
	case *Agg:
		f(x.Sel, &x.Window)
	case *Sequence:
		for _, s := range x.Steps {
			f(s.Sel, &x.Window)
		}
	case *FunnelStep:
		Selections(x.Of, f)
	case *LastOf:
		f(x.Sel, &x.Window)
		f(x.Of, &x.Window)
	case *Leads:
		f(x.Sel, &x.Window)
	}
}

type visitor func(*Expr)

func (v visitor) each(places ...*Expr) {
	for _, p := range places {
		if *p != nil {
			v(p)
		}
	}
}

func (v visitor) list(xs []Expr) {
	for i := range xs {
		v.each(&xs[i])
	}
}

func (v visitor) behaviour(x Expr) {
	var last *Window // the steps of a sequence share theirs
	Selections(x, func(s *Selector, w *Window) {
		v.each(&s.Filter)
		if w != last && w.Own != nil {
			v.each(&w.Own.From, &w.Own.To)
		}
		last = w
	})
}
