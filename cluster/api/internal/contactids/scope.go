package contactids

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// Scope guesses, without binding it, which contacts a read-only statement reads: the whole base, those of some ids, or none. A wrong
// guess changes no answer.
func Scope(stmt ast.Stmt, sch *schema.Schema, params map[string]schema.Value) (whole bool, ids []string) {
	f := finder{sch: sch}
	switch s := stmt.(type) {
	case *ast.ShowContact, *ast.ShowSegmentsOf, *ast.ShowChannels, *ast.ExplainContact:
		f.statement(stmt)
	case *ast.Count:
		if !hasSubquery(stmt) {
			f.required(s.Where, table{column: "id"})
		}
	case *ast.Select:
		if s.Source != nil || s.Compound != nil || s.With != nil || hasSubquery(stmt) {
			break
		}
		from := f.table(s.From, s.As)
		if from.column == "" { // a look-up, or no table at all
			return false, nil
		}
		f.required(s.Where, from)
	case *ast.Show:
		return false, nil
	}
	ids, _ = All(f.places, params)
	return len(ids) == 0, ids
}

// required takes the ids to which a condition confines the rows of a table. These are the forms that plan.Query.Asks knows.
func (f *finder) required(x ast.Expr, from table) {
	tables := []table{from}
	switch x := ast.Bare(x).(type) {
	case *ast.Binary:
		switch x.Op {
		case ast.OpAnd:
			f.required(x.X, from)
			f.required(x.Y, from)
		case ast.OpEq:
			f.compared(x.X, tables, x.Y)
			f.compared(x.Y, tables, x.X)
		}
	case *ast.In:
		if !x.Not && from.column == "contact" {
			f.compared(x.X, tables, x.Values...)
		}
	}
}

func hasSubquery(stmt ast.Stmt) (found bool) {
	for _, x := range ast.Expressions(stmt) {
		ast.Walk(x, func(x ast.Expr) bool {
			found = found || ast.QueryOf(x) != nil
			return !found
		})
	}
	return found
}
