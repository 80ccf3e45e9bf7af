package parse

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
)

// WITH may precede INSERT, UPDATE and DELETE FROM. The tree of a write has no WITH of its own: each of its SELECTs that reads one of the
// names gets the clause, and a name that is joined to the table becomes such a SELECT.

// maxCopiesOfWith keeps the tree from growing with the square of the text.
const maxCopiesOfWith = 32

// The write after a WITH is found in forms, so the row of WITH cannot name its reader.
func init() { forms["WITH"].parse = (*parser).withStatement }

// withStatement reads a statement that begins with WITH.
func (p *parser) withStatement() (ast.Stmt, error) {
	if !p.writeFollowsWith() {
		return p.selectStatement()
	}
	start := spanOf(p.tok)
	with, err := p.withClause()
	if err != nil {
		return nil, err
	}
	if !p.writeAhead(0) {
		return nil, p.expected("SELECT, INSERT, UPDATE or DELETE FROM after the subselects of WITH")
	}
	stmt, err := p.statement()
	if err != nil {
		return nil, err
	}
	giver := &withGiver{with: with}
	giver.write(stmt)
	if giver.copies > maxCopiesOfWith {
		return nil, syntax(start, "a write reads the names of its WITH in at most %d places", maxCopiesOfWith).hint("join them once, in FROM")
	}
	return stmt, nil
}

// writeFollowsWith says whether a write begins after one of the outermost brackets, before any SELECT does.
func (p *parser) writeFollowsWith() bool {
	for n := 1; !p.ahead(n).EOF(); n++ {
		if !isPunct(p.ahead(n), "(") {
			continue
		}
		n = p.afterBrackets(n)
		if p.writeAhead(n) || isSelectWord(*p.ahead(n)) {
			return p.writeAhead(n)
		}
		n--
	}
	return false
}

func (p *parser) writeAhead(n int) bool {
	word := p.ahead(n)
	return isWord(word, "UPDATE") || isWord(word, "INSERT") || isWord(word, "DELETE") && isWord(p.ahead(n+1), "FROM")
}

// withGiver gives a WITH to the parts of a write.
type withGiver struct {
	with   []ast.NamedSelect
	copies int
}

func (g *withGiver) write(stmt ast.Stmt) {
	switch s := stmt.(type) {
	case *ast.Insert:
		g.query(s.Query)
		for _, row := range s.Rows {
			g.expressions(row.Values...)
		}
		if s.OnConflict != nil {
			g.assignments(s.OnConflict.Set)
			g.expressions(s.OnConflict.Where)
		}
	case *ast.Update:
		g.assignments(s.Set)
		g.expressions(s.Where)
	case *ast.DeleteEvents:
		g.expressions(s.Where)
	case *ast.DeleteContacts:
		g.expressions(s.Where)
	}
	g.source(ast.JoinedTo(stmt))
	if returning := ast.ReturningOf(stmt); returning != nil {
		for _, item := range returning.Items {
			g.expressions(item.X)
		}
	}
}

func (g *withGiver) assignments(all []ast.Assign) {
	for _, a := range all {
		g.expressions(a.X)
	}
}

func (g *withGiver) expressions(all ...ast.Expr) {
	for _, root := range all {
		ast.WalkOwn(root, func(x ast.Expr) bool {
			g.query(ast.QueryOf(x))
			return true
		})
	}
}

func (g *withGiver) source(s *ast.Source) {
	switch {
	case s == nil:
	case s.Join != nil:
		g.source(s.Join.Left)
		g.source(s.Join.Right)
		g.expressions(s.Join.On)
	case s.Table != nil && s.Schema == nil && g.defines(*s.Table):
		s.Query = &ast.Select{Items: []ast.Item{{Star: true, At: s.Table.At}}, From: *s.Table}
		if s.Alias == nil {
			s.Alias = s.Table
		}
		s.Table = nil
		g.query(s.Query)
	default:
		g.query(s.Query)
		g.expressions(s.Operands()...)
	}
}

func (g *withGiver) defines(table ast.Ident) bool {
	return slices.ContainsFunc(g.with, func(named ast.NamedSelect) bool { return named.Name.Name == table.Name })
}

// query does nothing if q is nil.
func (g *withGiver) query(q *ast.Select) {
	if q == nil {
		return
	}
	readsName := false
	for _, part := range ast.Selects(q) {
		eachTable(part.Input(), func(table ast.Ident) { readsName = readsName || g.defines(table) })
	}
	if !readsName {
		return
	}
	g.copies++
	if g.copies <= maxCopiesOfWith {
		q.With = append(ast.Rewrite(g.with, func(ast.Expr) ast.Expr { return nil }), q.With...)
	}
}
