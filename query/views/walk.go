package views

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// walker visits the tables of a statement that are in the schema public, and so may be views.
type walker struct {
	visit   func(*ast.Source)
	changes bool        // visit may change its table
	dialect ast.Dialect // at the place of the visit
	with    []string    // the names of WITH that are in scope there
}

func (w *walker) statement(stmt ast.Stmt) {
	if insert, ok := stmt.(*ast.Insert); ok && insert.Query != nil {
		w.query(insert.Query)
		rest := *insert
		rest.Query = nil
		stmt = &rest
	}
	w.source(ast.JoinedTo(stmt))
	eachOutermost(stmt, w.dialect, w.queryIn)
}

// eachOutermost calls f for the SELECTs of a statement that stand in no other, each with the dialect of its place.
func eachOutermost(stmt ast.Stmt, dialect ast.Dialect, f func(*ast.Select, ast.Dialect)) {
	switch s := stmt.(type) {
	case *ast.Explain:
		eachOutermost(s.Stmt, dialect, f)
	case *ast.Select:
		f(s, dialect)
	case *ast.CopyTo:
		f(s.Query, dialect)
	case *ast.CreateView:
		f(s.Query, dialect)
	default:
		for _, x := range ast.Expressions(stmt) {
			eachSubquery(x, dialect, f)
		}
	}
}

func eachSubquery(x ast.Expr, dialect ast.Dialect, f func(*ast.Select, ast.Dialect)) {
	ast.WalkOwn(x, func(x ast.Expr) bool {
		if call, ok := x.(*ast.Call); ok && call.Fn.Name == ast.InPostgreSQL && len(call.Args) > 0 {
			eachSubquery(call.Args[0], ast.PostgreSQL, f)
			return false
		}
		if q := ast.QueryOf(x); q != nil {
			f(q, dialect)
		}
		return true
	})
}

func (w *walker) queryIn(q *ast.Select, dialect ast.Dialect) {
	outer := w.dialect
	w.dialect = dialect
	w.query(q)
	w.dialect = outer
}

func (w *walker) query(q *ast.Select) {
	outer := len(w.with)
	for _, named := range q.With {
		if named.Recursive {
			w.with = append(w.with, named.Name.Name)
		}
		w.query(named.Query)
		w.with = append(w.with, named.Name.Name)
	}
	if q.Compound != nil {
		w.query(q.Compound.Left)
		w.query(q.Compound.Right)
	}
	from := q.Input()
	w.source(from)
	if w.changes {
		q.SetInput(from)
	}
	w.expressions(q.Clauses()...)
	w.with = w.with[:outer]
}

func (w *walker) source(s *ast.Source) {
	switch {
	case s == nil, s.Members() != nil:
	case s.Join != nil:
		w.source(s.Join.Left)
		w.source(s.Join.Right)
		w.expressions(s.Join.On)
	case s.Query != nil:
		w.query(s.Query)
	case s.Table == nil:
		w.expressions(s.Operands()...)
	case s.Schema != nil || !slices.Contains(w.with, s.Table.Name):
		w.visit(s)
	}
}

func (w *walker) expressions(all ...ast.Expr) {
	for _, x := range all {
		eachSubquery(x, w.dialect, w.queryIn)
	}
}
