package catalog

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// calculatesWithEvents says whether a canonical condition has PER, the n-th mode, HAS with a computed text, or a calculation or the
// column of a look-up inside an aggregate.
func calculatesWithEvents(text string, hasTables bool) (found bool) {
	cond, err := parse.Condition(text)
	if err != nil {
		return false
	}
	ast.Walk(cond, func(x ast.Expr) bool {
		switch x := x.(type) {
		case *ast.Aggregate:
			found = found || x.Arg != nil || hasTables && len(x.Prop) > 1 || x.Fn.Name == "mode" && len(x.Options) > 0 && isLiteral(x.Options[0])
		case *ast.Has:
			for _, v := range x.Values {
				found = found || (x.Bracketed || x.Mode == ast.HasOne) && !isLiteral(v)
			}
		}
		for _, s := range ast.Selectors(x) {
			found = found || s.Per != nil
		}
		return !found
	})
	return found
}

// isLiteral says whether an expression is one.
func isLiteral(x ast.Expr) bool {
	_, literal := ast.Bare(x).(*ast.Literal)
	return literal
}
