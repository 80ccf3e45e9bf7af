package print

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

func (p *printer) sel(s *ast.Select) {
	for i, named := range s.With {
		if i == 0 {
			p.WriteString("WITH ")
			p.flag(slices.ContainsFunc(s.With, func(n ast.NamedSelect) bool { return n.Recursive }), "RECURSIVE ")
		}
		p.name(named.Name)
		p.columnNames(named.Columns)
		p.WriteString(" AS ")
		p.subselect(named.Query)
		p.flag(i < len(s.With)-1, ",")
		p.WriteByte(' ')
	}
	if s.Compound != nil {
		p.compound(s)
	} else {
		p.rowsAndGroups(s)
	}
	p.order(s)
	if s.Limit != nil {
		p.words(" LIMIT ", s.Limit.Text)
	}
	if s.Offset != nil {
		p.words(" OFFSET ", s.Offset.Text)
	}
	p.statementClock(s.AsOf)
}

// rowsAndGroups writes a SELECT up to its ORDER BY.
func (p *printer) rowsAndGroups(s *ast.Select) {
	p.WriteString("SELECT ")
	if len(s.DistinctOn) > 0 {
		p.WriteString("DISTINCT ON (")
		p.sums(s.DistinctOn)
		p.WriteString(") ")
	} else if s.Distinct {
		p.distinct(s.Items)
	} else {
		p.guardSelected(s.Items)
	}
	list(p, withoutOpeningDistinct(s), p.item)
	asOf := s.AsOf
	if s.Having != nil || len(s.Group) > 0 || len(s.Order) > 0 || s.Limit != nil {
		asOf = nil // it does not stand behind WHERE
	}
	if from := s.Input(); from != nil {
		p.WriteString(" FROM ")
		p.fromTable(from, s.AsOf)
	}
	p.beforeAsOf(" WHERE ", s.Where, asOf)
	p.group(s)
	p.beforeAsOf(" QUALIFY ", s.Qualify, s.AsOf)
}

func (p *printer) subselect(s *ast.Select) {
	p.WriteByte('(')
	p.sel(s)
	p.WriteByte(')')
}

// compound writes the two sides of a set operator. One is in brackets if it has clauses that would else be those of the whole, or an
// operator that would else bind otherwise.
func (p *printer) compound(s *ast.Select) {
	c := s.Compound
	side := func(q *ast.Select, inBrackets bool) {
		if inBrackets || len(q.With) > 0 || len(q.Order) > 0 || q.Limit != nil || q.Offset != nil {
			p.subselect(q)
		} else {
			p.sel(q)
		}
	}
	left, right := c.Left.Compound, c.Right.Compound
	side(c.Left, left != nil && c.Op == ast.Intersect && left.Op != ast.Intersect)
	p.words(" ", c.Op.String(), " ")
	p.flag(c.All, "ALL ")
	side(c.Right, right != nil && (c.Op == ast.Intersect || right.Op != ast.Intersect) || s.AsOf != nil && hasReference(c.Right))
}

// hasReference tells whether an expression of a SELECT ends in a reference to a segment, which an AS OF could go on with.
func hasReference(s *ast.Select) bool {
	return slices.ContainsFunc(ast.Expressions(s), endsInReference)
}

// fromTable writes a table of FROM. asOf is that of its statement.
func (p *printer) fromTable(s *ast.Source, asOf ast.Expr) {
	p.flag(s.Lateral, "LATERAL ")
	switch {
	case s.Join != nil:
		p.join(s.Join, asOf)
	case s.Function != nil:
		p.name(*s.Function)
		p.WriteByte('(')
		p.sums(s.Args)
		p.WriteByte(')')
	case len(s.Values) > 0:
		p.WriteString("(VALUES ")
		list(p, s.Values, p.valuesRow)
		p.WriteByte(')')
	case s.Query != nil:
		p.subselect(s.Query)
	case s.Schema != nil:
		p.base(s.Base)
		p.dotted([]ast.Ident{*s.Schema, *s.Table})
	case lex.Lookup(s.Table.Name) == lex.Select || lex.Lookup(s.Table.Name) == lex.With: // behind a bracket these would begin a query
		p.leading(*s.Table)
	default:
		p.name(*s.Table)
	}
	if s.Alias != nil {
		p.named(" AS ", quotedKeyword(*s.Alias))
		p.columnNames(s.Columns)
	}
}

func (p *printer) join(j *ast.Join, asOf ast.Expr) {
	p.fromTable(j.Left, nil)
	p.flag(j.Natural, " NATURAL")
	p.words(" ", j.Kind.String(), " ")
	p.flag(j.Right.Join != nil, "(")
	p.fromTable(j.Right, nil)
	p.flag(j.Right.Join != nil, ")")
	p.beforeAsOf(" ON ", j.On, asOf)
	p.flag(len(j.Using) > 0, " USING")
	p.columnNames(j.Using)
}

func (p *printer) columnNames(names []ast.Ident) {
	if len(names) > 0 {
		p.WriteString(" (")
		list(p, names, p.leading) // (select, from) would begin a query
		p.WriteByte(')')
	}
}

// subquery writes an expression that holds a SELECT.
func (p *printer) subquery(x ast.Expr) {
	switch x := x.(type) {
	case *ast.Exists:
		p.WriteString("EXISTS ")
	case *ast.InSubquery:
		p.expr(x.X, levelSum)
		if x.Compare != "" {
			p.words(" ", x.Compare, " ANY ")
			break
		}
		p.flag(x.Not, " NOT")
		p.WriteString(" IN ")
	}
	p.subselect(ast.QueryOf(x))
}

// base writes the base before a schema, unless it is nil.
func (p *printer) base(base *ast.Ident) {
	if base != nil {
		p.leading(*base)
		p.WriteByte('.')
	}
}
