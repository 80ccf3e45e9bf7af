package parse

import (
	"cmp"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The trees of the productions in grammar_event.go. An optional production that is absent has a nil tree.

func (r *didRule) tree() ast.Expr {
	did := r.head()
	did.At = r.span()
	switch {
	case r.Sequence != nil:
		sequence := r.Sequence.tree()
		sequence.Not = did.Not
		sequence.Never = did.Never
		sequence.At = did.At
		return sequence
	case r.LastOf != nil:
		return r.LastOf.tree(did)
	}
	for _, modifier := range r.Modifiers {
		modifier.addTo(did)
	}
	did.Without = r.Without.tree()
	return did
}

// head returns the clause up to the end of its selector.
func (r *didRule) head() *ast.Did {
	did := &ast.Did{Not: r.Verb == "DID NOT", Never: r.Verb == "NEVER DID"}
	if r.Sequence == nil {
		did.Sel = r.Events.tree()
	}
	return did
}

func (r *modifierRule) addTo(did *ast.Did) {
	switch {
	case r.Window != nil:
		did.Window = r.Window.tree()
	case r.Frequency != nil:
		did.Freq = r.Frequency.tree()
	default:
		did.As = r.Alias.tree()
	}
}

func (r *aliasRule) tree() *ast.Ident {
	if r == nil {
		return nil
	}
	return new(identOf(r.Name))
}

func (r *withoutRule) tree() *ast.Without {
	if r == nil {
		return nil
	}
	return &ast.Without{Sel: r.Events.tree(), Window: r.Window.tree(), At: r.span()}
}

var (
	bounds = map[keywords]ast.Bound{
		"AT LEAST": ast.BoundAtLeast, "AT MOST": ast.BoundAtMost, "EXACTLY": ast.BoundExactly,
		"MORE THAN": ast.BoundMoreThan, "FEWER THAN": ast.BoundFewerThan,
	}
	timesInWords = map[keywords]uint64{"ONCE": 1, "TWICE": 2}
)

func (r *frequencyRule) tree() *ast.Frequency {
	frequency := r.meaning()
	frequency.At = r.span()
	return frequency
}

// meaning is the tree without its position, for which the last word may still be missing.
func (r *frequencyRule) meaning() *ast.Frequency {
	switch {
	case r.Exactly != "":
		return &ast.Frequency{Bound: ast.BoundExactly, N: timesInWords[r.Exactly]}
	case r.Between:
		return &ast.Frequency{Bound: ast.BoundBetween, N: countOf(r.Low), M: countOf(r.High)}
	case r.OnDays:
		return &ast.Frequency{Bound: bounds[r.DaysBound.Words], N: countOf(r.Days), Days: true}
	case r.Word != "":
		return &ast.Frequency{Bound: bounds[r.Bound.Words], N: timesInWords[r.Word]}
	}
	return &ast.Frequency{Bound: bounds[r.Bound.Words], N: countOf(r.Times)}
}

// countOf returns the number that checker.count has accepted, or 0 if it is absent.
func countOf(t *token) uint64 {
	if t == nil {
		return 0
	}
	n, _ := strconv.ParseUint(t.Value, 10, 64)
	return n
}

var lastModes = map[keywords]ast.LastMode{"ANY": ast.LastAny, "NONE": ast.LastNone, "ALL": ast.LastAll, "AT LEAST": ast.LastAtLeast}

func (r *lastOfRule) tree(did *ast.Did) *ast.LastOf {
	return &ast.LastOf{
		Not: did.Not, Never: did.Never, Sel: did.Sel, At: did.At,
		Mode: lastModes[r.Quantifier], N: countOf(r.AtLeast), Last: countOf(r.Last), Of: r.Events.tree(), On: identOf(r.On),
	}
}

func (r *stepsRule) tree() *ast.Sequence {
	sequence := &ast.Sequence{Steps: []ast.Step{r.First.tree()}, Window: r.Window.tree(), At: r.span()}
	for i := range r.Later {
		sequence.Steps = append(sequence.Steps, r.Later[i].tree())
	}
	if r.Spanning != nil {
		sequence.Spanning = r.Spanning.value
	}
	return sequence
}

func (r *laterStepRule) tree() ast.Step {
	step := r.Step.tree()
	step.Not = r.Not
	step.Next = r.Next
	step.At = spanOf(&r.Tokens[1]).To(step.At) // with NOT or NEXT, without THEN
	return step
}

func (r *stepRule) tree() ast.Step {
	return ast.Step{Sel: r.Events.tree(), Window: cmp.Or(r.Window, r.WindowAfterAlias).tree(), As: r.Alias.tree(), At: r.span()}
}

func (r *nthRule) tree() ast.Expr {
	nth := &ast.Nth{Sel: r.Events.tree(), Window: r.Window.tree(), At: r.span()}
	switch wordOf(r.Which) {
	case lex.First:
		nth.N = 1
	case lex.Last:
		nth.N = 0
	default:
		nth.N, _, _ = ordinal(r.Which.Value)
	}
	return nth
}

func (r *objectRule) tree() ast.Expr {
	return &ast.HasObject{No: r.No, Sel: r.Objects.tree(), At: r.span()}
}

func (r *selectorRule) tree() *ast.Selector {
	selector := &ast.Selector{Any: r.Any, Filter: r.Filter.tree(), At: r.span()}
	switch {
	case r.Name != nil:
		selector.Events = []ast.Ident{identOf(r.Name)}
	case r.Names != nil:
		selector.Events = r.Names.value
	}
	if r.Per != nil {
		selector.Per = &ast.Per{Key: identOf(r.Per.Key), Filter: r.Per.Filter.tree(), At: r.Per.span()}
	}
	return selector
}

func (r *eventFilterRule) tree() ast.Expr {
	if r == nil {
		return nil
	}
	return r.Condition.value
}
