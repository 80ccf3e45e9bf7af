package plan

// Parts calls f with the place of each expression that stands directly in x, the filters of its selectors and the ends of
// its windows included. f may put another expression there. One node may stand in several places of a plan.
func Parts(x Expr, f func(*Expr)) {
	if v := visitor(f); !v.operands(x) {
		v.behaviour(x)
		v.ofEvents(x)
	}
}

// Operands returns the expressions that x is computed from for the same row: its Parts, but not those over events.
func Operands(x Expr) (out []Expr) {
	visitor(func(part *Expr) { out = append(out, *part) }).operands(x)
	return out
}

// Walk calls f with an expression and with all that stands in it.
func Walk(x Expr, f func(Expr)) {
	f(x)
	Parts(x, func(part *Expr) { Walk(*part, f) })
}

// Rewrite puts what f returns in the place of each expression, the innermost first. A node may stand in several places, so f
// must leave as it is what it has made.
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

// Selections calls f with each selector of x itself and the window in which its events count. An expression that does not
// ask for events has none.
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
