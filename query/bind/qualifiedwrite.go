package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/storage/schema"
)

// unqualifiedWrite removes the table name or alias from the columns of an UPDATE or DELETE FROM. It returns stmt itself if
// there is none.
func unqualifiedWrite(stmt ast.Stmt, sch *schema.Schema) (ast.Stmt, error) {
	if ast.TraitsOf(stmt).Query {
		return stmt, nil
	}
	stmt, err := names.ResolveQualified(stmt, sch)
	if err != nil {
		return nil, err
	}
	from := ast.Select{From: ast.Ident{Name: ContactsTable}}
	switch s := stmt.(type) {
	case *ast.Update:
		if s.Table.Name != ContactsTable {
			return stmt, nil
		}
		from.As = s.As
	case *ast.DeleteContacts:
		from.As = s.As
	case *ast.DeleteEvents:
		if s.As == nil { // the binder knows the row of an event by its type
			return stmt, nil
		}
		from = ast.Select{From: s.From, As: s.As}
	default:
		return stmt, nil
	}
	changed := map[ast.Expr]ast.Expr{}
	for _, x := range ast.Expressions(stmt) {
		plain, err := unqualifiedIn(from, x, sch)
		if err != nil {
			return nil, err
		}
		if plain != x {
			changed[x] = plain
		}
	}
	if len(changed) == 0 {
		return stmt, nil
	}
	out := ast.Rewrite(stmt, func(x ast.Expr) ast.Expr { return changed[x] })
	switch s := out.(type) {
	case *ast.Update:
		s.As = nil
	case *ast.DeleteContacts:
		s.As = nil
	case *ast.DeleteEvents:
		s.As = nil
	}
	return out, nil
}

// AsMissingTable marks the error of a table that does not exist. Muster's dialect keeps its released SQLSTATE.
func AsMissingTable(e *diag.Error, dialect ast.Dialect) *diag.Error {
	if dialect == ast.PostgreSQL {
		return e.Because(diag.NoTable)
	}
	return e
}

// unqualifiedIn resolves the names of an expression as those of the WHERE of a SELECT.
func unqualifiedIn(s ast.Select, x ast.Expr, sch *schema.Schema) (ast.Expr, error) {
	s.Where = x
	flat, err := unnest.Statement(&s, sch)
	if err != nil {
		return nil, err
	}
	query := flat.(*ast.Select)
	if s.From.Name != ContactsTable {
		if query.MixesEvents(s.As.Name) {
			return nil, diag.New(diag.Invalid, s.As.At, "DELETE FROM takes no alias beside an aggregate of other events").WithHint("leave the alias out")
		}
		return query.Where, nil
	}
	b, err := newBinder(sch, Options{}, names.Scope{})
	if err != nil {
		return nil, err
	}
	query, err = b.desugar(query)
	if err != nil {
		return nil, err
	}
	return query.Where, nil
}
