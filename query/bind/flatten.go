package bind

import (
	"cmp"
	"errors"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/views"
	"github.com/musterdb/muster/storage/schema"
)

// Flatten rewrites views, WITH, subqueries, joins and set operators into a statement over one table, with Muster's own conditions
// and aggregates. It returns stmt itself if there are none. Binding calls it, so a program needs it only to inspect the
// result.
func Flatten(stmt ast.Stmt, sch *schema.Schema, dialect ast.Dialect) (ast.Stmt, error) {
	if joined := ast.JoinedTo(stmt); joined != nil {
		return nil, diag.New(diag.NotYet, joined.At, "a write with a join is no statement over one table").Because(diag.NotOnePlan)
	}
	stmt, err := views.Expand(stmt, sch, dialect)
	if err != nil {
		return nil, err
	}
	if err := checkStars(stmt); err != nil {
		return nil, err
	}
	stmt, err = unqualifiedWrite(stmt, sch)
	if err != nil {
		return nil, err
	}
	flat, err := unnest.Statement(stmt, sch)
	if err != nil || flat == stmt {
		return flat, err
	}
	flat = countingColumns(flat, stmt, sch)
	if checkStars(flat) == nil {
		return flat, nil
	}
	// Unnesting has removed the table aliases. Remove them from t.* too, in a copy, so that the result can be flattened
	// again.
	flat = ast.Rewrite(flat, func(ast.Expr) ast.Expr { return nil })
	for _, s := range ast.Selects(flat) {
		for i := range s.Items {
			s.Items[i].Of = nil
		}
	}
	return flat, nil
}

// countingColumns keeps count(x) of a subquery's column from being read as the count of an event type named x.
func countingColumns(flat, written ast.Stmt, sch *schema.Schema) ast.Stmt {
	columns := map[ast.Ident]bool{}
	for _, s := range ast.Selects(written) {
		for _, i := range s.Items {
			if n, ok := ast.Bare(i.X).(*ast.Name); ok {
				last := n.Parts[len(n.Parts)-1]
				if _, isEvent := sch.Event(last.Name); isEvent && sch.Readable(last.Name) {
					columns[last] = true
				}
			}
		}
	}
	if len(columns) == 0 {
		return flat
	}
	return ast.Rewrite(flat, func(x ast.Expr) ast.Expr {
		a, ok := x.(*ast.Aggregate)
		if !ok || a.Sel == nil || a.Argument() == nil || !columns[a.Sel.Events[0]] {
			return nil
		}
		out := *a
		out.Sel = nil
		out.Arg = &ast.Paren{X: a.Argument(), At: a.At}
		return &out
	})
}

// checkStars rejects a t.* whose table is not that of its own FROM. A join checks its stars as it lists their columns.
func checkStars(stmt ast.Stmt) error {
	for _, s := range ast.Selects(stmt) {
		table := cmp.Or(s.As, &s.From)
		if s.Source != nil {
			table = cmp.Or(s.Source.Alias, s.Source.Table)
		}
		for _, i := range s.Items {
			if i.Of != nil && table != nil && !strings.EqualFold(i.Of.Name, table.Name) && i.Of.Name != s.From.Name {
				return diag.New(diag.Name, i.Of.At, "there is no table %s after FROM", phrase.Name(i.Of.Name)).
					WithHint("write * for the columns of this SELECT's table, and name those of another one by one").Because(diag.NotOnePlan)
			}
		}
	}
	return nil
}

// NeedsGeneralLayer reports whether binding failed only because the statement needs more than one plan.
func NeedsGeneralLayer(err error) bool {
	refusal, ok := errors.AsType[*diag.Error](err)
	return ok && refusal.Reason == diag.NotOnePlan
}

// misplacedSubquery reports a subquery that Flatten left in place, because its expression belongs to no table row.
func misplacedSubquery(x ast.Expr) error {
	return diag.New(diag.Syntax, x.Span(), "a subselect cannot stand here").WithHint("ask it by itself, and put in its answer")
}
