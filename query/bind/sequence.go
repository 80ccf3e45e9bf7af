package bind

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// sequence binds DID SEQUENCE (…).
func (b *binder) sequence(x *ast.Sequence) (plan.Expr, error) {
	if n := len(x.Steps); n == 0 || n > schema.MaxSteps {
		return nil, diag.New(diag.Limit, x.At, "a sequence has 1 to %d steps, not %d", schema.MaxSteps, n)
	}
	if err := checkWindowOfSequence(x); err != nil {
		return nil, err
	}
	steps, all, err := b.stepNames(x)
	if err != nil {
		return nil, err
	}
	out := &plan.Sequence{Clock: b.clock}
	for i := range x.Steps {
		step, err := b.step(x, i, steps)
		if err != nil {
			return nil, err
		}
		out.Steps = append(out.Steps, step)
	}
	for _, ev := range all {
		out.Events = append(out.Events, ev.ID)
	}
	if x.Spanning != nil {
		d, err := typing.Duration(x.Spanning)
		if err != nil {
			return nil, err
		}
		out.Spanning = &d
	}
	if x.Window != nil && x.Window.Kind == ast.WinEachOf {
		return nil, eachOfError(x.Window, "a sequence has one window").
			WithHint("join one DID SEQUENCE (…) for each window with AND")
	}
	out.Window, err = b.eventWindow(x.Window, all)
	if err != nil {
		return nil, err
	}
	return negated(x.Not || x.Never, out), nil
}

// stepNames returns the steps, all still marked as not yet visible, and their event types in creation order.
func (b *binder) stepNames(x *ast.Sequence) (steps []names.Step, all []*schema.EventType, err error) {
	for i := range x.Steps {
		s := &x.Steps[i]
		events, err := b.scope.Select(s.Sel)
		if err != nil {
			return nil, nil, err
		}
		if err := checkStep(s, i, steps); err != nil {
			return nil, nil, err
		}
		step := stepOf(i, s.Sel, s.As, events)
		step.Kind = names.StepLater
		steps = append(steps, step)
		all = append(all, events...)
	}
	slices.SortFunc(all, func(a, c *schema.EventType) int { return int(a.ID) - int(c.ID) })
	return steps, slices.Compact(all), nil
}

// stepOf describes a step for the filters of later steps. Its name is its alias, or its only event type.
func stepOf(i int, sel *ast.Selector, as *ast.Ident, events []*schema.EventType) names.Step {
	out := names.Step{Index: i, Events: events, Per: sel.Per}
	switch {
	case as != nil:
		out.Name = as.Name
		out.As = true
	case len(sel.Events) == 1:
		out.Name = sel.Events[0].Name
	}
	return out
}

// checkStep validates a step's NOT, NEXT, window and alias.
func checkStep(s *ast.Step, i int, earlier []names.Step) error {
	switch {
	case i == 0 && (s.Not || s.Next):
		return diag.New(diag.Invalid, s.At, "a sequence begins with an event that happened").WithHint("write NOT and NEXT after THEN: (view THEN NOT purchase)")
	case i == 0 && s.Window != nil:
		return diag.New(diag.Invalid, s.Window.At, "the window of a step counts from the step before it, and this is the first").
			WithHint("write the window of the whole sequence after its brackets")
	case s.Next && (s.Sel.Per != nil || slices.ContainsFunc(earlier, func(st names.Step) bool { return st.Per != nil })):
		return diag.New(diag.Invalid, s.At, "NEXT goes by single events, and PER has made one of several").WithHint("leave NEXT out")
	case s.Not && s.As != nil:
		return diag.New(diag.Invalid, s.As.At, "a step with NOT has no event to name").WithHint("leave AS %s out", phrase.Name(s.As.Name))
	case s.Window != nil && (s.Window.Kind != ast.WinWithin || s.Window.Zone != nil):
		return diag.New(diag.Invalid, s.Window.At, "the window of a step says how long after the step before it the event comes").
			WithHint("write WITHIN 1h; a window of another form stands after the brackets, for the whole sequence")
	}
	return checkAlias(s.As, earlier)
}

// checkAlias checks a name after AS.
func checkAlias(as *ast.Ident, earlier []names.Step) error {
	if as == nil {
		return nil
	}
	if as.Name == names.Contact {
		return diag.New(diag.Invalid, as.At, "contact stands for the contact and is no name for an event").WithHint("choose another name")
	}
	for _, st := range earlier {
		if st.As && st.Name == as.Name {
			return diag.New(diag.Invalid, as.At, "two steps are called %s", phrase.Name(as.Name)).WithHint("give one of them another name")
		}
	}
	return nil
}

// step binds step i, whose filter sees the earlier steps, and then makes it visible to later ones.
func (b *binder) step(x *ast.Sequence, i int, steps []names.Step) (out plan.Step, err error) {
	s := &x.Steps[i]
	out.Not = s.Not
	out.Next = s.Next
	out.Sel, err = b.selectorOfTypes(s.Sel, steps[i].Events, steps)
	if err != nil {
		return out, err
	}
	steps[i].Kind = names.StepChosen
	if s.Not {
		steps[i].Kind = names.StepAbsent
	}
	if s.Window != nil {
		var d calendar.Duration
		d, err = typing.Duration(s.Window.D)
		if err == nil {
			out.Within = &d
		}
	}
	return out, err
}

// lastOf binds DID x FOR … OF LAST n y ON property.
func (b *binder) lastOf(x *ast.LastOf) (plan.Expr, error) {
	out := &plan.LastOf{N: x.Last, Not: x.Not || x.Never, Window: plan.Window{From: plan.MinTime, To: b.clock}}
	if err := lastBounds(x, out); err != nil {
		return nil, err
	}
	var events, of []*schema.EventType
	var err error
	out.Sel, events, err = b.selector(x.Sel)
	if err != nil {
		return nil, err
	}
	out.Of, of, err = b.selector(x.Of)
	if err != nil {
		return nil, err
	}
	out.SelOn, err = b.propertyOn(x.On, events)
	if err != nil {
		return nil, err
	}
	out.OfOn, err = b.propertyOn(x.On, of)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(names.PerHas(x.Sel.Per, out.SelOn, x.On.At), names.PerHas(x.Of.Per, out.OfOn, x.On.At)); err != nil {
		return nil, err
	}
	a := out.SelOn.T
	c := out.OfOn.T
	if a != c {
		return nil, diag.New(diag.Type, x.On.At, "%s is %s in %s but %s in %s", phrase.Name(x.On.Name), a, phrase.Selector(x.Sel), c, phrase.Selector(x.Of)).
			WithHint("ON takes a property that has one type in both")
	}
	return out, nil
}

func (b *binder) propertyOn(on ast.Ident, events []*schema.EventType) (*plan.Prop, error) {
	p, err := b.scope.Property(events, on.Name, on.At)
	if err == nil && p == nil {
		err = names.NoProperty(on.At, events, on.Name)
	}
	return p, err
}

// lastBounds sets how many of the last n must have a match.
func lastBounds(x *ast.LastOf, out *plan.LastOf) error {
	out.Max = unbounded
	switch x.Mode {
	case ast.LastAny:
		out.Min = 1
	case ast.LastNone:
		out.Max = 0
	case ast.LastAll:
		out.All = true
	case ast.LastAtLeast:
		out.Min = x.N
		if x.N == 0 {
			return diag.New(diag.Invalid, x.At, "at least 0 of them always have").WithHint("write FOR ANY, FOR NONE, FOR ALL, or FOR AT LEAST 1")
		}
		if x.N > x.Last && x.Last > 0 {
			return diag.New(diag.Invalid, x.At, "there are never %d among the last %d", x.N, x.Last).WithHint("write AT LEAST %d OF LAST %d", x.Last, x.N)
		}
	}
	if x.Last == 0 {
		return diag.New(diag.Invalid, x.At, "the last 0 are none").WithHint("write how many: OF LAST 5")
	}
	return nil
}
