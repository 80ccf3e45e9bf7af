package bind

import (
	"errors"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/storage/schema"
)

// Flatten returns a statement as Query binds it: over one table, with Muster's own conditions and aggregates in the place of WITH,
// subselects, joins and set operators. It returns stmt itself if that has none of them. Whatever binds a statement calls it, so a
// program needs it only to look at the result.
func Flatten(stmt ast.Stmt, sch *schema.Schema) (ast.Stmt, error) { return unnest.Statement(stmt, sch) }

// NeedsGeneralLayer tells whether binding has failed only because shards cannot answer a statement as one plan.
func NeedsGeneralLayer(err error) bool {
	refusal, ok := errors.AsType[*diag.Error](err)
	return ok && refusal.Reason == diag.NotOnePlan
}

// misplacedSubquery is the error of a subquery that Flatten has left, since its expression is about no row of a table.
func misplacedSubquery(x ast.Expr) error {
	return diag.New(diag.Syntax, x.Span(), "a subselect cannot stand here").WithHint("ask it by itself, and put in its answer")
}
