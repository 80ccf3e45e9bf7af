package lint

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/internal/unnest"
)

// nested checks a statement in the form in which it is bound. Of one that is no single plan it checks each SELECT, so that the
// warnings do not depend on the plan.
func (c *checker) nested(stmt ast.Stmt) {
	if insert, ok := stmt.(*ast.Insert); ok && insert.Query != nil {
		stmt = insert.Query
	}
	flat, err := unnest.Statement(stmt, c.sch)
	if err == nil {
		if flat == stmt || !tooLarge(flat) {
			c.stmt(flat)
		}
		return
	}
	// What these checks know of SQL does not hold in the dialect postgresql.
	stmt = ast.Rewrite(stmt, func(x ast.Expr) ast.Expr {
		if call := ast.CallOf(x, ast.InPostgreSQL); call != nil {
			return &ast.Call{Fn: call.Fn, At: call.At}
		}
		return nil
	})
	selects, named := ast.Selects(stmt), map[string]bool{}
	for _, s := range selects {
		for _, w := range s.With {
			named[w.Name.Name] = true
		}
	}
	for _, s := range selects {
		piece := *s
		piece.AsOf = selects[0].AsOf
		if s.From.Name != "" && !named[s.From.Name] && len(ast.Selects(s)) == 1 {
			if flat, err := unnest.Statement(&piece, c.sch); err == nil {
				c.stmt(flat)
				continue
			}
		}
		c.own = clockOf(piece.AsOf)
		c.joined(s, named)
	}
	c.aroundSubqueries(stmt)
}

// aroundSubqueries checks the condition of a statement that is no SELECT itself.
func (c *checker) aroundSubqueries(stmt ast.Stmt) {
	switch s := stmt.(type) {
	case *ast.Select, *ast.CopyTo:
	case *ast.Explain:
		c.aroundSubqueries(s.Stmt)
	default:
		c.stmt(s)
	}
}

// joined checks a SELECT that has joins, subqueries or derived tables. named has the names of WITH.
func (c *checker) joined(s *ast.Select, named map[string]bool) {
	from := s.Source
	if from == nil {
		from = &ast.Source{Table: &s.From, Alias: s.As}
	}
	in := scope{behaviour: true, tables: &tables{}}
	conditions := append(c.addTables(in.tables, from, named), s.Where)
	for _, i := range s.Items {
		c.value(in, i.X)
	}
	for _, x := range conditions {
		c.where(in, x)
	}
	u, list := &unit{checker: c, scope: in}, listOf(s)
	for _, g := range s.Group {
		u.dividesWhole(list.column(g))
	}
	// Beside other terms, a time may only identify a row that was joined.
	if len(s.Group) == 1 {
		u.groupsByInstant(s.Group[0], list.column(s.Group[0]))
	}
	c.order(s)
	c.functions(s)
}

// tables are the tables of the base in a FROM.
type tables struct {
	names  []string // their aliases, or else their own names
	scopes []scope
	others bool // FROM has further tables, whose columns are not known
}

// addTables adds the tables of a source, and returns the conditions of its joins.
func (c *checker) addTables(to *tables, from *ast.Source, named map[string]bool) []ast.Expr {
	if j := from.Join; j != nil {
		left := c.addTables(to, j.Left, named)
		right := c.addTables(to, j.Right, named)
		return append(append(left, right...), j.On)
	}
	isSegment := from.Schema != nil && from.Schema.Name == ast.SegmentsSchema
	if from.Table == nil || named[from.Table.Name] || isSegment || len(from.Columns) > 0 {
		to.others = true
		return nil
	}
	in := c.scopeOf(from.Table.Name)
	if in.behaviour && in.event == nil {
		to.others = true
		return nil
	}
	name := from.Table.Name
	if from.Alias != nil {
		name = from.Alias.Name
	}
	to.names = append(to.names, name)
	to.scopes = append(to.scopes, in)
	return nil
}

// inTable returns a column of a join as its own table names it, with a unit in that table's scope. Anything else is returned as it is.
func (u *unit) inTable(x ast.Expr) (*unit, ast.Expr) {
	n, ok := ast.Bare(x).(*ast.Name)
	if !ok || u.scope.tables == nil {
		return u, x
	}
	for i, name := range u.scope.tables.names {
		own := &unit{checker: u.checker, scope: u.scope.tables.scopes[i]}
		if len(n.Parts) > 1 && n.Parts[0].Name == name {
			return own, &ast.Name{Parts: n.Parts[1:]}
		}
		if _, has := own.typeOf(n); has && !u.scope.tables.others {
			return own, n
		}
	}
	return u, x
}
