package parse

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// A subselect in FROM, or one that WITH names, is taken into the statement round it, so the tree has one SELECT over one table.
// That is done only where the one statement has the same answer as the two.

// subselect reads "(" SELECT … ")".
func (p *parser) subselect() (*ast.Select, error) {
	open := spanOf(p.advance())
	s, err := p.innerSelect()
	if err != nil {
		return nil, err
	}
	if isSetOperator(p.tok) {
		return nil, p.expected(")").hint("%s", p.setOperatorHint())
	}
	return s, p.close(")", open)
}

// innerSelect reads a SELECT that stands in another statement. It has no OFFSET and no AS OF.
func (p *parser) innerSelect() (_ *ast.Select, err error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	defer func(outer *outerRows, inItem bool) { p.rows, p.inItem = outer, inItem }(p.rows, p.inItem)
	p.rows = nil
	p.advance()
	s := &ast.Select{Distinct: p.takeDistinct()}
	if s.Items, err = listOf((*parser).item)(p); err != nil {
		return nil, err
	}
	if err := p.need(lex.From, " after the columns"); err != nil {
		return nil, err
	}
	from, err := p.from()
	if err == nil && p.take(lex.Where) {
		p.rows, p.inItem = p.rowsBeforeWhere(), false
		s.Where, err = p.condition()
		p.rows = nil
	}
	if err == nil {
		err = p.laterClauses(s)
	}
	if err != nil {
		return nil, err
	}
	return from.into(s, p)
}

func (p *parser) laterClauses(s *ast.Select) (err error) {
	if p.takeWords("GROUP", "BY") {
		s.Group, err = listOf((*parser).groupTerm)(p)
	}
	if err == nil && p.takeWords("HAVING") {
		s.Having, err = p.condition()
	}
	if err == nil && p.takeWords("QUALIFY") {
		s.Qualify, err = p.condition()
	}
	if err == nil && p.word == lex.Order {
		s.Order, err = p.orderBy()
	}
	if err == nil && p.take(lex.Limit) {
		s.Limit, err = p.limit()
	}
	return err
}

// withStatement reads WITH name AS "(" SELECT … ")" { "," … } and the SELECT behind it.
func withStatement(readSelect func(*parser) (*selectStmt, error)) func(*parser) (ast.Stmt, error) {
	return func(p *parser) (ast.Stmt, error) {
		p.advance()
		p.named = map[string]*ast.Select{}
		if _, err := listOf((*parser).namedSelect)(p); err != nil {
			return nil, err
		}
		if p.word != lex.Select {
			return nil, p.expected("SELECT after the subselects of WITH")
		}
		start := p.at
		s, err := readSelect(p)
		if err == nil {
			err = p.noFurtherSelect(start)
		}
		if err != nil {
			return nil, err
		}
		return s.query(p)
	}
}

func (p *parser) namedSelect() (name ast.Ident, err error) {
	if p.is("RECURSIVE") && p.wordAhead(1) != lex.As {
		return name, syntax(spanOf(p.tok), "there is no WITH RECURSIVE").hint("this cannot be asked; steps that follow each other are DID SEQUENCE (a THEN b) or a FUNNEL")
	}
	if name, err = p.ident("a name after WITH"); err == nil {
		err = p.need(lex.As, " after the name")
	}
	if err == nil && (!p.punct("(") || p.wordAhead(1) != lex.Select) {
		err = p.expected("(SELECT …) after AS").hint("a condition is given a name by CREATE SEGMENT name AS condition")
	}
	if err != nil {
		return name, err
	}
	p.named[name.Name], err = p.subselect()
	return name, err
}

// noFurtherSelect refuses a subselect in the statement behind WITH, which begins at start: its hooks did not know the names.
func (p *parser) noFurtherSelect(start int) error {
	for i := start + 1; i < p.at; i++ {
		if wordOf(&p.toks[i]) == lex.Select {
			return syntax(spanOf(&p.toks[i]), "the statement behind WITH cannot have a subselect of its own").hint("move it into a further part of WITH")
		}
	}
	return nil
}

// isPlain tells whether a subselect only chooses columns and rows.
func isPlain(s *ast.Select) bool { return !makesGroups(s) && !hasWindows(s) && s.Limit == nil }

// makesGroups tells whether a statement may answer other rows than those that it reads. Without a schema sum(a.b) may.
func makesGroups(s *ast.Select) bool {
	return s.Distinct || len(s.Group) > 0 || s.Having != nil || finds(s, func(x ast.Expr) bool {
		c, isCall := x.(*ast.Call)
		return isTotal(x) || isCall && c.Fn.Name == "unnest"
	})
}

func isTotal(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Aggregate:
		return x.Star || x.Argument() != nil && len(x.Pick) == 0
	case *ast.Call:
		return ast.IsRowsFunction(x.Fn.Name)
	case *ast.Filtered:
		return true
	}
	return false
}

func hasWindows(s *ast.Select) bool {
	return s.Qualify != nil || finds(s, func(x ast.Expr) bool {
		_, ok := x.(*ast.Over)
		return ok
	})
}

// finds tells whether a part of the columns or of the order of a statement passes a test.
func finds(s *ast.Select, test func(ast.Expr) bool) (found bool) {
	for _, x := range ast.Expressions(&ast.Select{Items: s.Items, Order: s.Order}) {
		ast.Walk(x, func(x ast.Expr) bool {
			found = found || test(x)
			return !found
		})
	}
	return found
}

// fitted returns a subselect in the form in which a statement takes it in. It is plain, or the statement only chooses among its rows.
func (p *parser) fitted(inner, outer *ast.Select, at ast.Span) (*ast.Select, error) {
	if isPlain(inner) && len(inner.Order) == 0 {
		return inner, nil
	}
	inner, err := p.withoutAliases(inner)
	if err != nil {
		return nil, err
	}
	refuse := func(why, hint string) (*ast.Select, error) { return nil, syntax(at, "%s", why).hint("%s", hint) }
	switch groups := len(inner.Group) > 0; {
	case inner.Limit != nil && (makesGroups(outer) || hasWindows(outer) || outer.Where != nil || len(outer.Order) > 0 || outer.Limit != nil || outer.Offset != nil):
		return refuse("of a subselect with LIMIT only columns can be chosen", "the best contacts are IN TOP 100 BY x; else this takes two statements")
	case inner.Distinct:
		return refuse("a subselect cannot have DISTINCT beside * or aggregates", "write GROUP BY with the columns whose values are to differ")
	case slices.ContainsFunc(inner.Group, namesColumns):
		return refuse("a subselect cannot group by ALL, by a constant or by a column that it lacks", "name the columns behind GROUP BY")
	case !groups && (makesGroups(inner) || hasWindows(inner)):
		return refuse("a subselect with aggregates or window functions needs GROUP BY", ungroupedHint)
	case !groups:
		return inner, nil
	case !makesGroups(outer) && (!hasWindows(outer) || !hasWindows(inner)):
		return inner, nil
	}
	if contacts := p.overContacts(inner); contacts != nil {
		return contacts, nil
	}
	return refuse("the groups of a subselect can be aggregated again only if it is GROUP BY contact, with count, sum, avg, min, max and ntile", regroupedHint)
}

const (
	ungroupedHint = "a contact's aggregates nest, as in SELECT avg(sum(purchase.amount)) FROM contacts; first(purchase) and last(purchase) pick one of its events; " +
		"contacts are ranked by ntile(10, x) and IN TOP 10 BY x"
	regroupedHint = "an aggregate over all groups is a window function: SELECT avg(sum(amount)) OVER () FROM purchase GROUP BY order_id LIMIT 1; " +
		"other groups of groups cannot be asked"
)

// withoutAliases returns a subselect whose clauses do not refer to its columns, since the statement round it has other ones.
func (p *parser) withoutAliases(s *ast.Select) (_ *ast.Select, err error) {
	out, aliases := *s, map[string]ast.Expr{}
	resolved := func(x ast.Expr) ast.Expr {
		return outsideTotals(x, func(n *ast.Name) ast.Expr {
			column := aliases[ast.Dotted(n.Parts)]
			if column == nil || err != nil {
				return nil
			}
			err = p.repeat(column)
			return bracketed(column)
		})
	}
	term := func(x ast.Expr) ast.Expr {
		if place, ok := placeOf(x, s.Items); ok {
			return out.Items[place].X
		}
		return resolved(x)
	}
	out.Items, out.Group, out.Order = slices.Clone(s.Items), slices.Clone(s.Group), slices.Clone(s.Order)
	for n, i := range s.Items {
		if i.Star {
			continue
		}
		if out.Items[n].X = resolved(i.X); i.Alias != nil && !namesOutsideTotals(i.X, i.Alias.Name) {
			aliases[i.Alias.Name] = out.Items[n].X
		}
	}
	for n, x := range s.Group {
		out.Group[n] = term(x)
	}
	for n, o := range s.Order { // here an alias goes before a column of the same name
		at := slices.IndexFunc(s.Items, func(i ast.Item) bool { return i.Alias != nil && i.Alias.Name == columnName(ast.Item{X: o.X}) })
		if out.Order[n].X = term(o.X); at >= 0 {
			out.Order[n].X = out.Items[at].X
		}
	}
	out.Having, out.Qualify = resolved(s.Having), resolved(s.Qualify)
	return groupedForDistinct(&out), err
}

// groupedForDistinct writes the DISTINCT of a statement without other groups as GROUP BY.
func groupedForDistinct(s *ast.Select) *ast.Select {
	out := *s
	if out.Distinct = false; !s.Distinct || makesGroups(&out) || hasWindows(s) || slices.ContainsFunc(s.Items, isStar) {
		return s
	}
	for _, i := range s.Items {
		out.Group = append(out.Group, i.X)
	}
	return &out
}

// namesColumns tells whether a term of GROUP BY would be taken for columns of the statement that it stands in.
func namesColumns(term ast.Expr) bool {
	return literalOf(ast.Bare(term), ast.LitInt) != nil || strings.EqualFold(columnName(ast.Item{X: term}), "all")
}

func isStar(i ast.Item) bool { return i.Star }

// placeOf returns the column whose number a term of GROUP BY or ORDER BY is.
func placeOf(x ast.Expr, items []ast.Item) (int, bool) {
	l := literalOf(x, ast.LitInt)
	if l == nil || slices.ContainsFunc(items, isStar) {
		return 0, false
	}
	n, err := strconv.Atoi(l.Text)
	return n - 1, err == nil && n >= 1 && n <= len(items)
}

// outsideTotals replaces the names that stand outside of aggregates and of questions about events.
func outsideTotals(x ast.Expr, replace func(*ast.Name) ast.Expr) ast.Expr {
	return ast.Rewrite(x, func(x ast.Expr) ast.Expr {
		if n, ok := x.(*ast.Name); ok {
			return replace(n)
		}
		if isTotal(x) || len(ast.Selectors(x)) > 0 {
			return x
		}
		return nil
	})
}

func namesOutsideTotals(x ast.Expr, name string) (names bool) {
	outsideTotals(x, func(n *ast.Name) ast.Expr {
		names = names || ast.Dotted(n.Parts) == name
		return nil
	})
	return names
}

// takeClauses gives a statement, whose names are replaced already, the clauses of its subselect.
func takeClauses(q, inner *ast.Select) {
	keepsOrder := len(q.Order) == 0 && (len(inner.Group) > 0 || !makesGroups(q))
	switch {
	case len(inner.Group) == 0:
		q.Where = both(inner.Where, q.Where)
	case hasWindows(inner):
		q.Where, q.Group, q.Having, q.Qualify = inner.Where, inner.Group, inner.Having, both(inner.Qualify, q.Where)
	default:
		q.Where, q.Group, q.Having = inner.Where, inner.Group, both(inner.Having, q.Where)
	}
	for i := 0; keepsOrder && i < len(inner.Order); i++ {
		o := inner.Order[i]
		o.X = &ast.Paren{X: o.X, At: o.X.Span()} // which names no column of the answer
		q.Order = append(q.Order, o)
	}
	q.Limit = cmp.Or(q.Limit, inner.Limit)
}

// both joins two conditions, either of which may be missing.
func both(x, y ast.Expr) ast.Expr {
	if x == nil || y == nil {
		return cmp.Or(x, y)
	}
	return &ast.Binary{Op: ast.OpAnd, X: bracketed(x), Y: bracketed(y), OpAt: y.Span()}
}
