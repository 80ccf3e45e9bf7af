package api

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// A source computes its mapping in Muster's dialect, on records whose types are known only when they arrive. So a caller in the dialect
// postgresql may define only a mapping that means the same in both.

// mappingOf returns the expressions that a source computes for each record.
func mappingOf(stmt *ast.CreateSource) (roots []ast.Expr) {
	for _, assign := range stmt.Map {
		roots = append(roots, assign.X)
	}
	if stmt.Where != nil {
		roots = append(roots, stmt.Where)
	}
	return roots
}

// refuseMappingOfTwoMeanings returns the refusal of a mapping that may divide integers, or in which the binder has found differences.
func (x *execution) refuseMappingOfTwoMeanings(stmt *ast.CreateSource, differences []diag.Warning) error {
	if err := bind.RefuseDivisionOfCells(x.req.Text, mappingOf(stmt)...); err != nil || len(differences) == 0 {
		return err
	}
	first := differences[0]
	return diag.New(diag.Invalid, first.Span, "a source has Muster's dialect, in which %s", first.Msg).
		WithHint("%s", phrase.JoinHints(first.Hint, "SET muster.dialect = 'muster' accepts it as it is"))
}
