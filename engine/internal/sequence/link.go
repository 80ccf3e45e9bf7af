package sequence

import (
	"maps"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Link is the part of a filter that depends on events chosen before.
type Link struct {
	Steps uint32    // that it looks at, by bits; 0 if there is no such part
	Cond  plan.Expr // nil if there is none
	Same  *Same     // if Cond is one equality whose values keys can tell apart
}

// Same is the equality of a property of the event at hand and one of the event of a step.
type Same struct {
	Prop  *plan.Prop
	Step  int
	Other *plan.Prop
}

// Split cuts a filter in what an event alone decides, nil for nothing, and what looks at earlier steps.
func Split(filter plan.Expr) (alone plan.Expr, l Link) {
	var own, linked []plan.Expr
	for _, t := range flat(filter, nil) {
		if steps := stepsIn(t); steps != 0 {
			linked, l.Steps = append(linked, t), l.Steps|steps
		} else {
			own = append(own, t)
		}
	}
	l.Cond = plan.Conjunction(linked)
	l.Same = sameOf(l.Cond)
	return plan.Conjunction(own), l
}

// LinkOn returns the link that ON is in FOR … OF LAST, where one of the last events is step 0.
func LinkOn(x *plan.LastOf) Link {
	_, l := Split(&plan.Cmp{Op: plan.Eq, X: x.SelOn, Y: &plan.StepProp{Prop: x.OfOn}})
	return l
}

// flat appends the terms of nested conjunctions.
func flat(x plan.Expr, to []plan.Expr) []plan.Expr {
	and, ok := x.(*plan.And)
	switch {
	case x == nil:
		return to
	case !ok:
		return append(to, x)
	}
	for _, t := range and.Terms {
		to = flat(t, to)
	}
	return to
}

// stepsIn returns the steps that an expression looks at, by bits.
func stepsIn(x plan.Expr) (steps uint32) {
	switch x := x.(type) {
	case *plan.StepProp:
		return 1 << x.Step
	case *plan.Sequence, *plan.Did: // their steps are their own
		return 0
	}
	plan.Parts(x, func(part *plan.Expr) { steps |= stepsIn(*part) })
	return steps
}

func sameOf(x plan.Expr) *Same {
	cmp, ok := x.(*plan.Cmp)
	if !ok || cmp.Op != plan.Eq || cmp.Version {
		return nil
	}
	p, ok := cmp.X.(*plan.Prop)
	s, ok2 := cmp.Y.(*plan.StepProp)
	if !ok {
		p, ok = cmp.Y.(*plan.Prop)
		s, ok2 = cmp.X.(*plan.StepProp)
	}
	if !ok || !ok2 || !haveKeys(p.T.Type, s.Prop.T.Type) {
		return nil
	}
	return &Same{p, s.Step, s.Prop}
}

// haveKeys says whether values of two types are equal where their keys are, but for texts of one hash.
func haveKeys(a, b schema.Type) bool {
	switch a.Kind {
	case schema.KindText, schema.KindKey:
		return b.Kind == schema.KindText || b.Kind == schema.KindKey
	case schema.KindNull, schema.KindFloat, schema.KindSet:
		return false
	}
	return a == b
}

// Chain returns how the steps depend on each other, given the link of each. Where all links are equalities of one property of
// each step, so that the events of a choice have one key, keys are these properties.
func Chain(links []Link) (out *Links, keys [MaxSteps]*plan.Prop) {
	out = &Links{}
	for i, l := range links {
		out.Uses[i] = l.Steps
	}
	bits := uint32(0)
	for i, l := range links {
		if l.Steps == 0 {
			continue
		}
		// The step looked at is the first of the chain, or is in it already.
		s := l.Same
		if s == nil || bits != 0 && bits>>s.Step&1 == 0 || keys[s.Step] != nil && !maps.Equal(keys[s.Step].ByEvent, s.Other.ByEvent) {
			return out, keys
		}
		keys[s.Step], keys[i] = s.Other, s.Prop
		bits |= 1<<i | 1<<s.Step
	}
	out.ByKey = bits
	return out, keys
}

// LastHolds says what follows for FOR … OF LAST from how many of the last events there are, and how many of them have a match.
func LastHolds(x *plan.LastOf, n, met uint64) bool {
	if n == 0 {
		return false
	}
	if x.All {
		return (met == n) != x.Not
	}
	return (x.Min <= met && met <= x.Max) != x.Not
}
