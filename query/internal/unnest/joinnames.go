package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// The names of a statement over a join are resolved as SQL does it, and replaced by values of the base's row.

// statement rewrites a statement, which the caller owns, over the tables that are linked.
func (j *join) statement(q *ast.Select) {
	q.From = ast.Ident{Name: contactsTable, At: j.tables[0].from.At}
	if j.base != nil {
		q.From = j.base.from
	}
	q.Where = j.withoutUnmatchedEvents(q)
	q.Where = withoutImpliedRows(both(j.where, j.inRow(q.Where)), j.tables)
	q.Items = j.items(q.Items)
	for n, x := range q.Group {
		q.Group[n] = j.groupTerm(x)
	}
	q.Having = j.inRow(q.Having)
	q.Qualify = j.inRow(q.Qualify)
	for n, o := range q.Order {
		name, isName := o.X.(*ast.Name)
		namesAnswer := isName && len(name.Parts) == 1 && j.answered[name.Parts[0].Name] != nil
		if !namesAnswer && literalOf(o.X, ast.LitInt) == nil {
			q.Order[n].X = &ast.Paren{X: j.inRow(o.X), At: o.X.Span()} // which names no column of the answer
		}
	}
	q.As = j.rowName
}

// items returns the columns of the answer, each under the name that it has as it is written.
func (j *join) items(written []ast.Item) (out []ast.Item) {
	answered := map[string]ast.Expr{}
	add := func(i ast.Item, name *ast.Ident) {
		if name != nil && name.Name != cmp.Or(columnName(i), print.Expr(i.X)) {
			i.Alias = name
		}
		answered[columnName(i)] = i.X
		out = append(out, i)
	}
	for _, i := range written {
		if i.Star {
			for _, c := range j.listedBy(i) {
				x := j.valueOf(c)
				j.note(j.repeat(x))
				add(ast.Item{X: x, At: i.At}, &ast.Ident{Name: c.name, At: i.At})
			}
		} else {
			name := j.nameOf(i)
			add(ast.Item{X: j.inRow(i.X), At: i.At}, name)
		}
		if j.err != nil {
			return nil
		}
	}
	delete(answered, "")
	j.answered = answered
	return out
}

func (j *join) nameOf(i ast.Item) *ast.Ident {
	if i.Alias != nil {
		return i.Alias
	}
	if c := j.columnAt(i.X); c != nil {
		return &ast.Ident{Name: c.name, At: i.At}
	}
	return nameAsWritten(i)
}

// listedBy returns the columns of * or of table.*.
func (j *join) listedBy(star ast.Item) []*joinedColumn {
	if star.Of == nil {
		return j.visible
	}
	if t := j.table(star.Of.Name); t != nil {
		return t.columns
	}
	j.note(diag.New(diag.Name, star.Of.At, "the join has no table %s", print.Name(*star.Of)).WithHint("write the alias that FROM gives the table"))
	return nil
}

// groupTerm rewrites a term of GROUP BY. A name is a column of the tables before it is one of the answer.
func (j *join) groupTerm(term ast.Expr) ast.Expr {
	if j.err != nil || literalOf(ast.Bare(term), ast.LitInt) != nil {
		return term
	}
	x := j.answered[columnName(ast.Item{X: term})]
	if x == nil || j.columnAt(term) != nil {
		if namesColumns(term) && j.columnAt(term) == nil {
			return term
		}
		x = j.inRow(term)
	}
	// A constant of a subselect would be taken for the number of a column.
	if _, constant := ast.Bare(x).(*ast.Literal); constant {
		j.refuse(j.tables[len(j.tables)-1])
	}
	return x
}

// inRow returns an expression of the statement in the words of the row.
func (j *join) inRow(x ast.Expr) ast.Expr {
	events := j.optionalEvents()
	return ast.RewriteOwn(x, func(x ast.Expr) ast.Expr {
		if j.err != nil {
			return x
		}
		if events != nil && isTotal(x) {
			return j.totalWithEvents(events, x)
		}
		switch x := x.(type) {
		case *ast.Name:
			return j.value(x)
		case *ast.Aggregate:
			if n, ok := x.Argument().(*ast.Name); ok {
				return x.WithArgument(j.value(n))
			}
		}
		return nil
	})
}

// value returns what a name stands for.
func (j *join) value(n *ast.Name) ast.Expr {
	if c := j.columnAt(n); c != nil {
		return placed(j.valueOf(c), n.Span())
	}
	name := ast.Dotted(n.Parts)
	if column := j.answered[name]; column != nil {
		j.note(j.repeat(column))
		return bracketed(column)
	}
	if ast.ClockFunction(n) == "" && !j.namesRowAround(n) {
		// It may be a name that only Muster has, or one of a row around.
		j.note(diag.New(diag.Name, n.Span(), "no table of the join has a column %s", print.Expr(n)).WithSQLState(diag.UndefinedColumn).
			WithHint("DESCRIBE shows the columns of a table; a subselect has only those that it lists").Because(diag.NotOnePlan))
	}
	return n
}

// placed returns a stored column at the place of the name that stands for it, to which its mistakes and its type belong.
func placed(x ast.Expr, at ast.Span) ast.Expr {
	n, ok := x.(*ast.Name)
	if !ok {
		return x
	}
	parts := slices.Clone(n.Parts)
	for i := range parts {
		parts[i].At = at
	}
	return &ast.Name{Parts: parts}
}

// columnAt returns the column of a table in scope that an expression is the name of, or nil.
func (j *join) columnAt(x ast.Expr) *joinedColumn {
	n, ok := ast.Bare(x).(*ast.Name)
	if !ok {
		return nil
	}
	parts := n.Parts
	if t := j.table(parts[0].Name); t != nil && t.joined && len(parts) > 1 {
		return t.byName[ast.Dotted(parts[1:])]
	}
	return j.unqualified(ast.Dotted(n.Parts), n.Span())
}

// unqualified returns the one visible column of a name, or nil.
func (j *join) unqualified(name string, at ast.Span) (found *joinedColumn) {
	for _, t := range j.tables {
		c := t.byName[name]
		if c == nil || !t.joined || c.merged {
			continue
		}
		if found != nil {
			j.note(diag.New(diag.Invalid, at, "two tables of the join have a column %s", print.Name(ast.Ident{Name: name})).
				WithSQLState(diag.AmbiguousColumn).
				WithHint("write the name of its table before it"))
		}
		found = c
	}
	return found
}

// withoutImpliedRows takes out of a WHERE the tests that a look-up has a row, where it compares one of its columns anyway.
func withoutImpliedRows(where ast.Expr, tables []*joinedTable) ast.Expr {
	for _, t := range tables {
		if t.kind != ofLookup || !comparesColumnOf(t, where) {
			continue
		}
		hasRow := print.Expr(t.hasRow())
		terms := termsOf(where, nil)
		where = nil
		for _, term := range terms {
			if _, isTest := term.(*ast.IsNull); !isTest || print.Expr(term) != hasRow {
				where = both(where, term)
			}
		}
	}
	return where
}

func comparesColumnOf(t *joinedTable, where ast.Expr) bool {
	return slices.ContainsFunc(termsOf(where, nil), func(term ast.Expr) bool {
		comparison, ok := term.(*ast.Binary)
		if !ok || comparison.Op < ast.OpEq || comparison.Op > ast.OpGe {
			return false
		}
		n, ok := comparison.X.(*ast.Name)
		return ok && len(n.Parts) > 1 && n.Parts[0].Name == t.lookup.Name && slices.ContainsFunc(t.lookup.Columns, func(c schema.Column) bool { return c.Name == ast.Dotted(n.Parts[1:]) })
	})
}
