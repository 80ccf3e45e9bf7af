package typing

import (
	"github.com/musterdb/muster/query/ast"

	"github.com/musterdb/muster/query/plan"
)

// AsksContact reports whether a node other than an aggregate is about a contact without naming a table, as DID and IN SEGMENT are.
func AsksContact(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Call:
		return x.Fn.Name == ast.WaterfallFn || x.Fn.Name == ast.ValueAsOf || Functions[x.Fn.Name].Takes == plan.ASalt
	case *ast.Did, *ast.Nth, *ast.KnownFor, *ast.Sequence, *ast.LastOf, *ast.HasObject, *ast.InSegment, *ast.Reachable,
		*ast.InTop, *ast.Ntile, *ast.Population, *ast.Same, *ast.Transition:
		return true
	}
	return false
}
