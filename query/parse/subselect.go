package parse

import (
	"slices"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// A query is WITH and its names, if there are any, and then SELECTs with set operators between them. Each SELECT is read by the
// production selectStmt, however deeply it is nested.

var readSelect = reader[selectStmt]()

// selectStatement reads a query that is the whole statement.
func (p *parser) selectStatement() (ast.Stmt, error) { return p.query(outermostSelect) }

// query reads [ WITH … ] SELECT … { operator SELECT … }. The form says what ends it, and tells its mistakes.
func (p *parser) query(f *form) (*ast.Select, error) {
	defer func(depth int) { p.depth = depth }(p.depth)
	var with []ast.NamedSelect
	if p.is("WITH") {
		var err error
		with, err = p.withClause()
		if err != nil {
			return nil, err
		}
		if p.word != lex.Select && !p.punct("(") {
			return nil, p.expected("SELECT after the subselects of WITH")
		}
	}
	q, err := p.compound(f)
	if err != nil {
		return nil, err
	}
	if q.AsOf != nil && f == nestedSelect {
		return nil, misplacedClock(q)
	}
	q.With = append(with, q.With...)
	return q, nil
}

// withClause reads WITH [ RECURSIVE ] and its names.
func (p *parser) withClause() ([]ast.NamedSelect, error) {
	p.advance()
	recursive := p.wordAhead(1) != lex.As && p.takeWords("RECURSIVE")
	with, err := listOf((*parser).namedSelect)(p)
	if err == nil && recursive {
		err = markRecursive(with)
	}
	return with, err
}

// markRecursive marks those names of WITH RECURSIVE that read themselves.
func markRecursive(with []ast.NamedSelect) (err error) {
	places := map[string]int{}
	for i, named := range with {
		places[named.Name.Name] = i
	}
	for i := range with {
		for _, q := range ast.Selects(with[i].Query) {
			eachTable(q.Input(), func(table ast.Ident) {
				place, isNamed := places[table.Name]
				with[i].Recursive = with[i].Recursive || isNamed && place == i
				if place > i {
					err = syntax(table.At, "this name of WITH is read before it is defined").hint("put its definition first")
				}
			})
		}
	}
	return err
}

// eachTable calls f for the tables of a FROM, which may be nil, that are one name.
func eachTable(s *ast.Source, f func(ast.Ident)) {
	switch {
	case s == nil:
	case s.Join != nil:
		eachTable(s.Join.Left, f)
		eachTable(s.Join.Right, f)
	case s.Table != nil && s.Schema == nil:
		f(*s.Table)
	}
}

func misplacedClock(q *ast.Select) error {
	return syntax(q.AsOf.Span(), "a statement has one clock for all its SELECTs").hint("write AS OF at the end of the whole statement")
}

// namedSelect reads name [ "(" columns ")" ] AS "(" query ")".
func (p *parser) namedSelect() (named ast.NamedSelect, err error) {
	named.Name, err = p.ident("a name after WITH")
	if err == nil && p.punct("(") && !p.queryAhead(0) {
		named.Columns, err = p.columnNames()
	}
	if err == nil {
		err = p.need(lex.As, " after the name")
	}
	if err != nil {
		return named, err
	}
	// These words advise PostgreSQL's planner, and do not change the answer.
	const advice = "MATERIALIZED" //nolint:misspell // SQL's keyword
	if !p.takeWords(advice) {
		p.takeWords("NOT", advice)
	}
	if p.valuesAhead(0) { // the tree has rows of VALUES only as a table
		rows := &ast.Source{At: spanOf(p.tok)}
		rows.Values, err = p.valuesRows()
		named.Query = &ast.Select{Items: []ast.Item{{Star: true, At: rows.At}}, Source: rows}
		return named, err
	}
	if !p.bracketsAroundQuery(0) {
		return named, p.expected("(SELECT …) after AS").hint("a condition is given a name by CREATE SEGMENT name AS condition")
	}
	named.Query, err = p.subselect()
	return named, err
}

// columnNames reads "(" name { "," name } ")".
func (p *parser) columnNames() ([]ast.Ident, error) {
	open := spanOf(p.tok)
	if err := p.needPunct("(", " and the names of columns"); err != nil {
		return nil, err
	}
	names, err := listOf(func(p *parser) (ast.Ident, error) { return p.ident("the name of a column") })(p)
	if err != nil {
		return nil, err
	}
	return names, p.close(")", open)
}

// subselect reads "(" query ")".
func (p *parser) subselect() (*ast.Select, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	open := spanOf(p.advance())
	q, err := p.query(nestedSelect)
	if err != nil {
		return nil, err
	}
	return q, p.close(")", open)
}

// oneSelect reads a SELECT by its production. What follows it must be a set operator, or end the query.
func (p *parser) oneSelect(f *form) (*ast.Select, error) {
	start := p.at
	s, err := readSelect(p)
	var q *ast.Select
	if err == nil {
		q, err = s.query()
	}
	if err == nil && !p.endsSelect(f) {
		err = p.unexpected()
	}
	if err == nil && q.Input() == nil && p.depth == 0 && !isSetOperator(p.tok) && len(ast.Selects(q)) == 1 && !isOfConstants(q) {
		// A lone SELECT that reads rows and no table has lost its FROM.
		p.backTo(q.Items[len(q.Items)-1].At.End)
		err = p.unexpected()
	}
	if err != nil {
		p.back(start)
		return nil, f.explain(err, p)
	}
	return withDistinctKeywords(withSelectDistinct(q)), nil
}

// isOfConstants says whether a SELECT computes with nothing but constants, parameters and the clock.
func isOfConstants(q *ast.Select) bool {
	constant := !slices.ContainsFunc(q.Items, func(i ast.Item) bool { return i.Star })
	for _, x := range ast.Expressions(q) {
		ast.Walk(x, func(x ast.Expr) bool {
			switch x := x.(type) {
			case *ast.Name:
				constant = constant && ast.ClockFunction(x) != ""
			case *ast.Literal, *ast.Param, *ast.Paren, *ast.Unary, *ast.Binary, *ast.Call, *ast.Case, *ast.TryCast,
				*ast.Between, *ast.In, *ast.IsNull, *ast.IsDistinct, *ast.Has, *ast.SubsetOf, *ast.InWindow:
			default:
				constant = false
			}
			return constant
		})
	}
	return constant
}

// backTo returns to the first token that begins at an offset of the text, or after it.
func (p *parser) backTo(offset int) {
	for p.at > 0 && p.prev().Pos.Offset >= offset {
		p.back(p.at - 1)
	}
}

func (p *parser) endsSelect(f *form) bool {
	return p.end() || isSetOperator(p.tok) || f != outermostSelect && p.punct(")") || f == insertedSelect && (p.is("ON") || p.is("RETURNING"))
}

// bracketsAroundQuery tells whether one or more brackets open after so many tokens, with SELECT or WITH in them.
func (p *parser) bracketsAroundQuery(n int) bool {
	first := n
	for isPunct(p.ahead(n), "(") {
		n++
	}
	return n > first && (p.wordAhead(n) == lex.Select || p.wordAhead(n) == lex.With)
}

// queryAhead tells whether a query in brackets begins after so many tokens, at a place where the brackets could hold something else.
func (p *parser) queryAhead(n int) bool {
	switch {
	case !p.bracketsAroundQuery(n):
		return false
	case isPunct(p.ahead(n+1), "("): // ((SELECT …) UNION …), but not ((SELECT …) + 1)
		return isSetOperator(p.ahead(p.afterBrackets(n + 1)))
	case p.wordAhead(n+1) == lex.With:
		name, next := p.ahead(n+2), p.ahead(n+3)
		if name.Type == tokPunct { // WITH is the name of a column
			return false
		}
		return wordOf(next) == lex.As || isWord(name, "RECURSIVE") || isPunct(next, "(") && wordOf(p.ahead(p.afterBrackets(n+3))) == lex.As
	}
	return p.selectAhead(n + 1)
}

// afterBrackets returns how far ahead the token after the bracket is that closes the one after n tokens.
func (p *parser) afterBrackets(n int) int {
	depth := 1
	for n++; depth > 0 && !p.ahead(n).EOF(); n++ {
		depth += p.depthAhead(n)
	}
	return n
}

// selectAhead tells whether the word SELECT after so many tokens begins one. Without a column or a FROM after it, it is a name.
func (p *parser) selectAhead(n int) bool {
	next := p.ahead(n + 1)
	if startsOperand(next) && !isPunct(next, "-") && !p.followsValue(n+1) {
		return true
	}
	for depth := 0; depth >= 0 && !p.ahead(n).EOF(); n++ {
		depth += p.depthAhead(n)
		if depth == 0 && p.wordAhead(n+1) == lex.From && p.wordAhead(n) != lex.Distinct && !isPunct(p.ahead(n), ".") {
			return true
		}
	}
	return false
}

// subquery reads a query that stands for one value.
func (p *parser) subquery() (ast.Expr, error) {
	start := spanOf(p.tok)
	q, err := p.subselect()
	return &ast.Subquery{Query: q, At: p.spanSince(start)}, err
}

// exists reads EXISTS "(" query ")".
func (p *parser) exists() (ast.Expr, error) {
	start := spanOf(p.advance())
	q, err := p.subselect()
	return &ast.Exists{Query: q, At: p.spanSince(start)}, err
}

// inSubquery reads the query of x IN (SELECT …).
func (p *parser) inSubquery(x ast.Expr, not bool) (ast.Expr, error) {
	q, err := p.subselect()
	return &ast.InSubquery{X: x, Query: q, Not: not, At: p.spanFrom(x)}, err
}

// refuseSubselects refuses the subselects of a statement whose expressions are about no table of the base.
func (p *parser) refuseSubselects(s ast.Stmt) (err error) {
	switch s := s.(type) {
	case *ast.Select, *ast.CopyTo, *ast.Count, *ast.Insert, *ast.Update, *ast.DeleteContacts, *ast.DeleteEvents, *ast.CreateSegment, *ast.CreateWaterfall,
		*ast.CreateValue, *ast.TrackContacts, *ast.Explain, *ast.ExplainContact, *ast.CreateCampaign, *ast.AlterCampaign, *ast.CreateChannel, *ast.AlterChannel,
		*ast.CreateView:
		return nil
	case *ast.CreateTrigger:
		if s.Event == nil {
			return nil
		}
	}
	if !slices.ContainsFunc(p.toks, isSelectWord) {
		return nil
	}
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			if err == nil && ast.QueryOf(x) != nil {
				err = noSubselectHere(x.Span())
			}
			return err == nil
		})
	}
	return err
}

func isSelectWord(t lexer.Token) bool { return wordOf(&t) == lex.Select }

func noSubselectHere(at ast.Span) error {
	return syntax(at, "a subselect cannot stand here").
		hint("it stands in brackets, in SELECT, COUNT, UPDATE, DELETE FROM or the condition of a segment")
}
