package lint

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// firstAttemptOnly warns of a funnel in which a contact can fail with their first event and succeed with a later one.
func (c *checker) firstAttemptOnly(s *ast.Funnel) {
	if s.Furthest || s.Sequence == nil || len(s.Sequence.Steps) < 2 {
		return
	}
	canFail := func(step ast.Step) bool {
		return step.Window != nil || step.Not || step.Next || namesAnotherEvent(step.Sel)
	}
	if s.Sequence.Spanning == nil && !slices.ContainsFunc(s.Sequence.Steps[1:], canFail) {
		return
	}
	c.warn(s.Sequence.At, "this funnel follows only each contact's earliest event of the first step, so it misses those who come further at a later attempt",
		"FUNNEL FURTHEST (…) counts the attempt that came furthest")
}

// namesAnotherEvent says whether a filter may refer to an earlier step. A column of a look-up has the same form.
func namesAnotherEvent(sel *ast.Selector) bool {
	if sel == nil || sel.Filter == nil {
		return false
	}
	found := false
	ast.Walk(sel.Filter, func(x ast.Expr) bool {
		if name, ok := x.(*ast.Name); ok && len(name.Parts) > 1 && name.Parts[0].Name != "contact" {
			found = true
		}
		return !found
	})
	return found
}
