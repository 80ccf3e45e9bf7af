package bind

import (
	"fmt"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// AmbiguousDivision returns the refusal of a division in a text, with a spelling for each meaning. Both spellings mean the same in both
// dialects, even if the divisor is zero.
func AmbiguousDivision(text string, division *ast.Binary) *diag.Error {
	written := func(x ast.Expr) string { return text[min(x.Span().Start, len(text)):min(x.Span().End, len(text))] }
	dividend, divisor := written(division.X), written(division.Y)
	if _, isLiteral := ast.Bare(division.Y).(*ast.Literal); !isLiteral {
		divisor = fmt.Sprintf("nullif(%s, 0)", divisor)
	}
	return diag.New(diag.Invalid, division.Span(), "a division of integers drops its fraction in PostgreSQL and keeps it in Muster: "+
		"write %[1]s * 1.0 / %[2]s to keep it, or div(%[1]s, %[2]s) to drop it", dividend, divisor).
		WithHint("or choose for the whole connection: SET muster.dialect = 'muster' keeps the fraction, and 'postgresql' drops it")
}

// RefuseDivisionOfCells refuses a division in a mapping that a caller in the dialect postgresql has written, unless it cannot be one of
// integers. A mapping has Muster's dialect, and its types are known only when its rows arrive.
func RefuseDivisionOfCells(text string, mapping ...ast.Expr) (refusal error) {
	for _, root := range mapping {
		ast.Walk(root, func(x ast.Expr) bool {
			if b, ok := x.(*ast.Binary); ok && refusal == nil && b.Op == ast.OpDiv && !hasFraction(b) {
				refusal = AmbiguousDivision(text, b).WithHint("after SET muster.dialect = 'muster' it is accepted as it is, and keeps its fraction")
			}
			return refusal == nil
		})
	}
	return refusal
}

// hasFraction says whether an expression is no integer, whatever a row holds.
func hasFraction(x ast.Expr) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		return x.Kind == ast.LitDecimal || x.Kind == ast.LitFloat || x.Kind == ast.LitDuration
	case *ast.TryCast:
		return x.Type.Name == "DECIMAL" || x.Type.Name == "FLOAT"
	case *ast.Binary:
		return hasFraction(x.X) || hasFraction(x.Y)
	}
	return false
}
