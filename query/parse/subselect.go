package parse

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// A subselect in FROM, or one that WITH names, is taken into the statement round it, so the tree has one SELECT over one table.
// That is done only where the one statement has the same answer as the two.

// selectStatement reads a SELECT by its production, or by hand if another stands in it: hooks know nothing of each other, and a
// subselect has to know the table and the names of WITH.
func selectStatement(alone func(*parser) (ast.Stmt, error)) func(*parser) (ast.Stmt, error) {
	return func(p *parser) (ast.Stmt, error) {
		if p.selectFollows() {
			return p.selects(true)
		}
		return alone(p)
	}
}

// selectFollows tells whether another SELECT begins anywhere behind the next token.
func (p *parser) selectFollows() bool {
	for n := 1; p.at+n < len(p.toks); n++ {
		if p.selectAhead(n) {
			return true
		}
	}
	return false
}

// selectAhead tells whether a SELECT begins after so many tokens. Without a column behind it the word is a name.
func (p *parser) selectAhead(n int) bool {
	if p.wordAhead(n) != lex.Select {
		return false
	}
	next := p.ahead(n + 1)
	if isPunct(next, "*") {
		return p.wordAhead(n+2) == lex.From || isPunct(p.ahead(n+2), ",")
	}
	return startsOperand(next) && !isPunct(next, "-") && !p.followsValue(n+1)
}

// subselect reads "(" SELECT … ")".
func (p *parser) subselect() (*ast.Select, error) {
	open := spanOf(p.advance())
	s, err := p.selects(false)
	if err != nil {
		return nil, err
	}
	return s, p.close(")", open)
}

// selects reads a SELECT, or several with set operators between them. Only the outermost has OFFSET and AS OF.
func (p *parser) selects(outermost bool) (*ast.Select, error) {
	defer func(rows *outerRows, inItem bool, depth, inArgument int) {
		p.rows, p.inItem, p.depth, p.inArgument = rows, inItem, depth, inArgument
	}(p.rows, p.inItem, p.depth, p.inArgument)
	if p.inArgument = 0; !outermost {
		if err := p.enter(); err != nil {
			return nil, err
		}
	}
	s, err := p.clauses(outermost)
	for first := p.tok; err == nil && isSetOperator(p.tok); {
		s, err = p.combined(s, first, outermost)
	}
	if err != nil {
		return nil, err
	}
	return s.query(p)
}

// clauses reads one SELECT as its production does. If the columns have subselects, which may name the table, that is read first.
func (p *parser) clauses(outermost bool) (s *selectStmt, err error) {
	start, end := p.at, 0
	s, p.rows = &selectStmt{}, nil
	if p.skipToFrom() {
		if s.From.source, err = p.from(); err != nil {
			return nil, err
		}
		end = p.at
	}
	p.back(start + 1)
	p.rows = p.rowsOf(s.From.source)
	waiting := len(p.waiting)
	if s.Distinct, err = p.distinct(); err == nil {
		s.Items.L, err = listOf((*parser).item)(p)
	}
	switch columns := (&ast.Select{Items: s.Items.L}); {
	case err != nil:
		return nil, err
	case end > 0 && p.word == lex.From:
		p.back(end)
	case p.take(lex.From):
		if s.From.source, err = p.from(); err != nil {
			return nil, err
		}
		p.rows = p.rowsOf(s.From.source)
	case end == 0 && len(p.waiting) > waiting && onlyTotals(columns) && !finds(columns, isTotal):
		s.From.table = ast.Ident{Name: contactsTable, At: spanOf(p.tok)}
		return s, p.endWithoutTable(s, outermost)
	case outermost:
		return nil, p.unexpected()
	default:
		return nil, p.expected("FROM after the columns").suggest("FROM")
	}
	if err = p.laterClauses(s, outermost); err == nil && outermost {
		err = p.lastClauses(s)
	}
	return s, err
}

// endWithoutTable ends a SELECT of nothing but the values of subselects.
func (p *parser) endWithoutTable(s *selectStmt, outermost bool) error {
	s.From.none, s.From.own = true, true
	if outermost {
		return p.lastClauses(s)
	}
	return nil
}

// skipToFrom passes over the columns of a SELECT and over its FROM, and tells whether there is one, with a subselect before it.
func (p *parser) skipToFrom() (nests bool) {
	p.advance()
	for depth := 0; !p.end() && depth >= 0 && (depth > 0 || !p.selectAhead(0)); p.advance() {
		nests = nests || p.selectAhead(0)
		depth += p.depthAhead(0)
		if before := p.prev(); depth == 0 && p.word == lex.From && wordOf(before) != lex.Distinct && wordOf(before) != lex.As && !isPunct(before, ".") {
			p.advance()
			return nests
		}
	}
	return false
}

func (p *parser) laterClauses(s *selectStmt, outermost bool) (err error) {
	if p.inItem = false; p.take(lex.Where) {
		s.Where.X, err = p.condition()
	}
	if err == nil && outermost && p.takeWords("AS", "OF") {
		s.Early.X, err = p.clock()
	}
	if err == nil && p.takeWords("GROUP", "BY") {
		s.Group.L, err = listOf((*parser).groupTerm)(p)
	}
	if p.inItem = false; err == nil && p.takeWords("HAVING") {
		s.Having.X, err = p.condition()
	}
	if err == nil && p.takeWords("QUALIFY") {
		s.Qualify.X, err = p.condition()
	}
	if err == nil && p.word == lex.Order {
		s.Order.L, err = p.orderBy()
	}
	if err == nil && p.take(lex.Limit) {
		s.Limit.X, err = p.limit()
	}
	return err
}

func (p *parser) lastClauses(s *selectStmt) (err error) {
	if p.takeWords("OFFSET") {
		s.Offset.X, err = p.offset()
	}
	if err == nil && p.fetchAhead() {
		s.Fetch.X, err = p.fetch()
	}
	if p.inItem = false; err == nil && p.takeWords("AS", "OF") {
		s.AsOf.X, err = p.clock()
	}
	return err
}

// clock reads the instant of AS OF, where no subselect may stand.
func (p *parser) clock() (ast.Expr, error) {
	defer func(rows *outerRows) { p.rows = rows }(p.rows)
	p.rows = nil
	return p.sum()
}

// withStatement reads WITH name AS "(" SELECT … ")" { "," … } and the SELECT behind it.
func (p *parser) withStatement() (ast.Stmt, error) {
	p.advance()
	p.named = map[string]*ast.Select{}
	if _, err := listOf((*parser).namedSelect)(p); err != nil {
		return nil, err
	}
	if p.word != lex.Select {
		return nil, p.expected("SELECT after the subselects of WITH")
	}
	return p.selects(true)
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

// isPlain tells whether a subselect only chooses columns and rows.
func isPlain(s *ast.Select) bool { return !makesGroups(s) && !hasWindows(s) && s.Limit == nil }

// makesGroups tells whether a statement may answer other rows than those that it reads. Without a schema sum(a.b) may.
func makesGroups(s *ast.Select) bool {
	return s.Distinct || len(s.Group) > 0 || s.Having != nil || finds(s, isTotal) || finds(s, isUnnest)
}

func isUnnest(x ast.Expr) bool {
	c, isCall := x.(*ast.Call)
	return isCall && c.Fn.Name == "unnest"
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
func (p *parser) fitted(from source, outer *ast.Select) (*ast.Select, error) {
	inner, at := from.inner, from.at
	if isPlain(inner) && len(inner.Order) == 0 {
		return inner, nil
	}
	inner, err := p.withoutAliases(inner)
	if err != nil {
		return nil, err
	}
	if len(inner.Group) == 0 && inner.Limit == nil && !inner.Distinct && hasWindows(inner) {
		written := inner
		if inner = p.ranked(written, outer); inner == nil {
			return nil, p.noRanks(written, at)
		}
	}
	refuse := func(why, hint string) (*ast.Select, error) { return nil, syntax(at, "%s", why).hint("%s", hint) }
	switch groups := len(inner.Group) > 0; {
	case inner.Limit != nil && (makesGroups(outer) || hasWindows(outer) || outer.Where != nil || len(outer.Order) > 0 || outer.Limit != nil || outer.Offset != nil):
		return refuse("of a subselect with LIMIT only columns can be chosen", "the best contacts are IN TOP 100 BY x; else this takes two statements")
	case inner.Distinct:
		return refuse("a subselect cannot have DISTINCT beside * or aggregates", "write GROUP BY with the columns whose values are to differ")
	case slices.ContainsFunc(inner.Group, namesColumns):
		return refuse("a subselect cannot group by ALL, by a constant or by a column that it lacks", "name the columns behind GROUP BY")
	case !groups && finds(inner, isUnnest):
		return refuse("a subselect with unnest needs GROUP BY", unnestHint(print.Name(inner.From))+", without a subselect")
	case !groups && (makesGroups(inner) || hasWindows(inner)):
		return refuse("a subselect with aggregates needs GROUP BY", ungroupedHint)
	case !groups:
		return inner, nil
	}
	chooses := !makesGroups(outer) && (!hasWindows(outer) || !hasWindows(inner))
	if chooses && (len(inner.Order) > 0 || hasWindows(inner) || !p.waitsIn(outer)) { // contacts can be asked more than groups can
		return inner, nil
	}
	if contacts := p.overContacts(inner); contacts != nil {
		return contacts, nil
	} else if chooses {
		return inner, nil
	}
	if hasWindows(inner) && len(inner.Group) == 1 && columnOf(inner.Group[0], inner.From) == contactColumn {
		return refuse("the contacts of a subselect can be aggregated again only if its window functions are ntile of a value that each of them has",
			"leave out those without a value, as in HAVING sum(amount) IS NOT NULL, or order by coalesce(sum(amount), 0)")
	}
	return refuse("the groups of a subselect can be aggregated again only if it is GROUP BY contact, with count, sum, avg, min, max and ntile", p.regroupedHint(source{inner: inner, prefixes: from.prefixes}, outer))
}

const ungroupedHint = "a contact's aggregates nest, as in SELECT avg(sum(purchase.amount)) FROM contacts; " +
	"single values stand side by side, as in SELECT (SELECT count(*) FROM open) / (SELECT count(*) FROM sent)"

// regroupedHint says how the aggregates of a statement over the groups of a subselect are asked. That is not run in its place,
// since it answers no row where SQL answers one with a count of 0.
func (p *parser) regroupedHint(from source, outer *ast.Select) string {
	inner := from.inner
	const general = "an aggregate over all groups is a window function: SELECT avg(sum(amount)) OVER () FROM purchase GROUP BY order_id LIMIT 1; " +
		"contacts that have such a group are counted by COUNT DID purchase PER category [count(*) > 1]; other groups of groups cannot be asked"
	if hasWindows(inner) || hasWindows(outer) || outer.Having != nil || len(outer.Group) > 0 || !onlyTotals(outer) {
		return general
	}
	fits := true
	q := &ast.Select{Where: outer.Where, Limit: &ast.Literal{Kind: ast.LitInt, Text: "1"}}
	q.Items = ast.Rewrite(outer.Items, func(x ast.Expr) ast.Expr {
		if !isTotal(x) {
			return nil
		}
		over := overAll(x)
		fits = fits && over != nil
		return cmp.Or(over, x)
	})
	c := columns{source: from, parser: p}
	if c.choose(); fits {
		c.statement(q)
	}
	q.From, q.As = inner.From, inner.As
	if text := print.Stmt(q); fits && c.err == nil && len(text) <= 2*maxHint {
		return "write " + text + ", which has no row if there are no groups"
	}
	return general
}

// overAll returns a total as the window function of that name over all groups; nil if there is none.
func overAll(x ast.Expr) ast.Expr {
	a, ok := x.(*ast.Aggregate)
	if !ok || a.Distinct || len(a.Options) > 0 || !slices.Contains(simpleTotals, a.Fn.Name) {
		return nil
	}
	if a.Star {
		return &ast.Over{Fn: a.Fn, At: a.At}
	}
	return &ast.Over{Fn: a.Fn, Args: []ast.Expr{a.Argument()}, At: a.At}
}

// simpleTotals are those that a contact's events, all contacts and all groups have alike.
var simpleTotals = []string{"count", "sum", "avg", "min", "max"}

// onlyTotals tells whether the columns of a statement name nothing outside of aggregates.
func onlyTotals(s *ast.Select) bool {
	only := !slices.ContainsFunc(s.Items, isStar)
	for _, i := range s.Items {
		ast.Walk(i.X, func(x ast.Expr) bool {
			n, isName := x.(*ast.Name)
			only = only && (isTotal(x) || (!isName || ast.ClockFunction(n) != "") && len(ast.Selectors(x)) == 0)
			return only && !isTotal(x)
		})
	}
	return only
}

// withoutAliases returns a subselect whose clauses do not refer to its columns, since the statement round it has other ones.
func (p *parser) withoutAliases(s *ast.Select) (_ *ast.Select, err error) {
	out, aliases, places := *s, map[string]ast.Expr{}, placesOf(s.Items)
	unsure := mayBeColumns(s, places)
	resolved := func(x ast.Expr) ast.Expr {
		return outsideTotals(x, func(n *ast.Name) ast.Expr {
			name := ast.Dotted(n.Parts)
			switch {
			case aliases[name] == nil || err != nil:
				return nil
			case unsure[name]:
				err = syntax(n.Span(), "%s may be a column of the table, or the one that is called so before it", print.Expr(n)).
					hint("write out what the name stands for, or give the column before it another name")
			default:
				err = p.repeat(aliases[name])
			}
			return bracketed(aliases[name])
		})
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
	for _, i := range s.Items { // from here on, the name of a window function means that
		if i.Alias != nil && hasWindows(&ast.Select{Items: []ast.Item{i}}) {
			delete(unsure, i.Alias.Name)
		}
	}
	term := func(x ast.Expr, aliasFirst bool) ast.Expr {
		if at, ok := places[termKey(x)]; ok && (aliasFirst || literalOf(x, ast.LitInt) != nil) {
			err = cmp.Or(err, p.repeat(out.Items[at].X))
			return out.Items[at].X
		}
		return resolved(x)
	}
	for n, x := range s.Group {
		out.Group[n] = term(x, false)
	}
	for n, o := range s.Order {
		out.Order[n].X = term(o.X, true)
	}
	out.Having, out.Qualify = resolved(s.Having), resolved(s.Qualify)
	return groupedForDistinct(&out), err
}

// mayBeColumns returns the aliases that may also be columns of the table, which SQL would take. Only the schema could tell.
// Of groups, a column would have to be among the terms.
func mayBeColumns(s *ast.Select, places map[string]int) map[string]bool {
	unsure, grouped := map[string]bool{}, map[string]bool{}
	note := func(x ast.Expr, in map[string]bool) {
		outsideTotals(x, func(n *ast.Name) ast.Expr {
			in[ast.Dotted(n.Parts)] = true
			return nil
		})
	}
	for _, i := range s.Items {
		if i.Alias != nil && len(s.Group) == 0 {
			unsure[i.Alias.Name] = true
		}
	}
	byNumber, byAlias := map[int]bool{}, map[int]bool{}
	for _, x := range s.Group {
		switch at, ok := places[termKey(x)]; {
		case !ok:
			note(x, grouped)
		case literalOf(x, ast.LitInt) != nil:
			byNumber[at] = true
		default:
			byAlias[at] = true
		}
	}
	for at := range byNumber {
		note(s.Items[at].X, grouped)
	}
	maps.Copy(unsure, grouped)
	for at := range byAlias { // the term may be a column if the other terms have all that the alias stands for
		needs := map[string]bool{}
		note(s.Items[at].X, needs)
		maps.Copy(unsure, needs)
		if maps.DeleteFunc(needs, func(name string, _ bool) bool { return grouped[name] }); len(needs) == 0 {
			unsure[s.Items[at].Alias.Name] = true
		}
	}
	return unsure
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

// placesOf returns the columns by the termKey of their numbers and of their aliases.
func placesOf(items []ast.Item) map[string]int {
	places, numbered := map[string]int{}, !slices.ContainsFunc(items, isStar)
	for n, i := range slices.Backward(items) {
		if numbered {
			places[strconv.Itoa(n+1)] = n
		}
		if i.Alias != nil {
			places["."+i.Alias.Name] = n
		}
	}
	return places
}

// termKey tells apart the terms of GROUP BY and ORDER BY that are a number or a name. It is empty for all others.
func termKey(x ast.Expr) string {
	if n, ok := x.(*ast.Name); ok {
		return "." + ast.Dotted(n.Parts)
	}
	if l := literalOf(x, ast.LitInt); l != nil {
		return l.Text
	}
	return ""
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
