// Package unnest owns the rewriting of SQL's nested forms into statements over one table, which shards answer as one plan. Derived
// tables and the names of WITH are merged into the statement around them. Subqueries, set operators and joins become the conditions
// and aggregates of a contact that they are.
//
// A form is rewritten only where the result has the same answer. Any other is refused with the reason diag.NotOnePlan, and with a
// hint at a form that is one plan. The work goes from the inside out: a subselect is flat before the statement around it looks at it.
// No tree that was passed in is changed.
package unnest

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// Statement returns a statement without WITH, derived tables, joins, set operators, subqueries and the aliases of tables before
// columns. It returns stmt itself if that has none. Errors are *diag.Error.
func Statement(stmt ast.Stmt, sch *schema.Schema) (ast.Stmt, error) {
	stmt, err := names.ResolveQualified(Lookups(stmt, sch), sch)
	if err != nil {
		return nil, err
	}
	if !isNested(stmt) {
		return stmt, nil
	}
	f := &flattener{sch: sch}
	flat, err := f.statement(withPlainAggregates(stmt))
	if err == nil {
		err = checkSelectors(stmt, flat, sch)
	}
	if err != nil {
		return nil, err
	}
	return flat, nil
}

// Condition returns a condition on the rows of a table without its subqueries. It returns cond itself if that has none.
func Condition(table string, cond ast.Expr, sch *schema.Schema) (ast.Expr, error) {
	if !hasSubquery(cond) {
		return LookupsIn(cond, sch), nil
	}
	resolved, err := names.ResolveQualified(&ast.Count{Where: cond}, sch)
	if err != nil {
		return nil, err
	}
	cond = resolved.Where
	if hasPlainAggregate(cond) {
		cond = ast.Rewrite(cond, plainAggregate)
	}
	f := &flattener{sch: sch}
	return f.valueOfRow(table, LookupsIn(cond, sch))
}

// isNested tells whether there is anything to rewrite. Most statements have nothing, and are not copied.
func isNested(stmt ast.Stmt) bool {
	switch s := stmt.(type) {
	case *ast.Explain:
		return isNested(s.Stmt)
	case *ast.CopyTo:
		return isNested(s.Query)
	case *ast.Select:
		if s.From.Name == "" || s.As != nil || len(s.With) > 0 || len(s.DistinctOn) > 0 {
			return true
		}
	}
	return slices.ContainsFunc(ast.Expressions(stmt), func(x ast.Expr) bool {
		return contains(x, func(x ast.Expr) bool { return ast.QueryOf(x) != nil || ast.GeneralForm(x) != "" })
	})
}

// refuseGeneralForms refuses a SELECT that has a form of the general layer in its own clauses, or after an ON. The rewritings would
// take it for the plain form that it looks like.
func refuseGeneralForms(s *ast.Select) (err error) {
	for _, x := range append(s.Clauses(), joinConditions(s.Source)...) {
		contains(x, func(x ast.Expr) bool {
			if form := ast.GeneralForm(x); form != "" && err == nil {
				hint := "ask it in a SELECT of its own"
				if ast.CallOf(x, ast.RowConstructor) != nil {
					hint += ", and list its rows here: (a, b) IN ((1, 2), (3, 4)); for a KEY list the original text, not its hash"
				}
				err = notOnePlan(x.Span(), "only a SELECT can have %s", form).WithHint("%s", hint)
			}
			return err != nil
		})
	}
	return err
}

func joinConditions(s *ast.Source) []ast.Expr {
	if s == nil || s.Join == nil {
		return nil
	}
	return slices.Concat(joinConditions(s.Join.Left), joinConditions(s.Join.Right), []ast.Expr{s.Join.On})
}

func hasSubquery(x ast.Expr) bool {
	return contains(x, func(x ast.Expr) bool { return ast.QueryOf(x) != nil })
}

// flattener rewrites one statement.
type flattener struct {
	sch    *schema.Schema
	with   *namedSelect // the last name of WITH that is in scope
	rows   *outerRows   // of the statement whose subqueries are being rewritten
	around []*outerRows // of the statements in whose conditions and values the SELECT at hand stands, the nearest last

	names    int // of WITH, so far; see maxNames
	repeated int // nodes that stand in the tree once more; see maxRepeated
}

func (f *flattener) statement(stmt ast.Stmt) (_ ast.Stmt, err error) {
	switch s := stmt.(type) {
	case *ast.Select:
		return f.flatSelect(s)
	case *ast.Explain:
		out := *s
		out.Stmt, err = f.statement(s.Stmt)
		return &out, err
	case *ast.CopyTo:
		out := *s
		out.Query, err = f.flatSelect(s.Query)
		return &out, err
	case *ast.DeleteEvents:
		out := *s
		out.Where, err = f.valueOfRow(s.From.Name, s.Where)
		return &out, err
	case *ast.Count:
		out := *s
		out.Where, err = f.valueOfRow(contactsTable, s.Where)
		return &out, err
	case *ast.ExplainContact:
		out := *s
		out.Where, err = f.valueOfRow(contactsTable, s.Where)
		return &out, err
	case *ast.Update, *ast.DeleteContacts, *ast.CreateSegment, *ast.CreateWaterfall, *ast.CreateValue, *ast.TrackContacts:
		// Each expression of these is about one contact.
		roots := map[ast.Expr]ast.Expr{}
		for _, x := range ast.Expressions(stmt) {
			roots[x], err = f.valueOfRow(contactsTable, x)
			if err != nil {
				return nil, err
			}
		}
		return ast.Rewrite(stmt, func(x ast.Expr) ast.Expr { return roots[x] }), nil
	}
	return stmt, nil // the binder refuses its subqueries
}

// valueOfRow rewrites the subqueries of a condition or a value that is asked of each row of a table.
func (f *flattener) valueOfRow(table string, x ast.Expr) (ast.Expr, error) {
	if !hasSubquery(x) {
		return x, nil
	}
	flat, err := f.flatSelect(&ast.Select{From: ast.Ident{Name: table, At: x.Span()}, Where: x})
	if err != nil {
		return nil, err
	}
	return flat.Where, nil
}

// notOnePlan is the error of a form that has no rewriting. Programs know its code from when the parser refused these forms.
func notOnePlan(at ast.Span, format string, args ...any) *diag.Error {
	return diag.New(diag.Syntax, at, format, args...).Because(diag.NotOnePlan)
}

// maxRepeated bounds the nodes that stand in a statement once more than they were written. Without it a tree could double with each level.
const maxRepeated = 20_000

// repeat notes that an expression stands in the tree once more.
func (f *flattener) repeat(x ast.Expr) error {
	f.repeated += ast.Size(x, maxRepeated)
	return f.tooLarge(x.Span())
}

func (f *flattener) tooLarge(at ast.Span) error {
	if f.repeated >= maxRepeated {
		return diag.New(diag.Limit, at, "expanding aliases and functions makes the statement too large (%d nodes)", maxRepeated).
			WithHint("store the value with UPDATE, or split the statement")
	}
	return nil
}
