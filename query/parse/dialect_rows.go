package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// Several values in brackets: in comparisons, and in the grouping sets of GROUP BY.

// maxRowValues bounds the values of a row, each of which nests a comparison one level more.
const maxRowValues = 32

func callAt(name string, args []ast.Expr, at ast.Span) *ast.Call {
	return &ast.Call{Fn: ast.Ident{Name: name, At: at}, Args: args, At: at}
}

// rowComparison reads the rest of a row after its first value, and then what the row is compared with. A row is no value by itself.
func (p *parser) rowComparison(first ast.Expr, open ast.Span) (ast.Expr, error) {
	rest, err := p.valuesOr((*parser).argumentValue, (*parser).argumentValue) // it takes the comma for its bracket
	if err != nil {
		return nil, err
	}
	row := callAt(ast.RowConstructor, append([]ast.Expr{bracketed(first)}, rest...), p.spanSince(open))
	if len(row.Args) > maxRowValues {
		return nil, syntax(row.At, "a row has at most %d values", maxRowValues).hint("compare them in several rows")
	}
	var test ast.Expr
	switch op, compares := p.relation(); {
	case compares:
		p.advance()
		test, err = p.comparedWithRow(row, op)
	case p.takeWords("IN"):
		test, err = p.rowIn(row, false)
	case p.takeWords("NOT", "IN"):
		test, err = p.rowIn(row, true)
	default:
		return nil, syntax(row.At, "several values in brackets are no value").hint("compare them with another row, as in (a, b) = (1, 2) or (a, b) IN (SELECT …)")
	}
	return &ast.Paren{X: test, At: p.spanSince(open)}, err
}

// rowIn reads a subselect or a list of rows after IN.
func (p *parser) rowIn(row *ast.Call, not bool) (ast.Expr, error) {
	if p.queryAhead(0) {
		return p.inSubquery(row, not)
	}
	if !p.punct("(") {
		return nil, p.expected("rows in brackets after IN").hint("write (a, b) IN ((1, 2), (3, 4))")
	}
	equal := func(p *parser) (ast.Expr, error) { return p.comparedWithRow(row, ast.OpEq) }
	tests, err := p.valuesOr(equal, equal)
	if err != nil {
		return nil, err
	}
	if not {
		return &ast.Unary{Op: ast.OpNot, X: balanced(ast.OpOr, tests), At: row.At}, nil
	}
	return balanced(ast.OpOr, tests), nil
}

// comparedWithRow reads a row, and returns its comparison with another as comparisons of their values.
func (p *parser) comparedWithRow(row *ast.Call, op ast.Op) (ast.Expr, error) {
	start := spanOf(p.tok)
	if !p.punct("(") || p.queryAhead(0) {
		return nil, p.expected("a row of values in brackets").hint("write (a, b) = (1, 2); the rows of a subselect stand after IN")
	}
	other, err := p.valuesOr((*parser).argumentValue, (*parser).argumentValue)
	if err != nil {
		return nil, err
	}
	at := p.spanSince(start)
	if len(other) != len(row.Args) {
		return nil, syntax(at, "a row of %d values is compared with one of %d", len(row.Args), len(other)).hint("write as many on both sides")
	}
	if err := p.repeat(row); err != nil {
		return nil, err
	}
	pair := func(op ast.Op, i int) ast.Expr {
		return bracketed(&ast.Binary{Op: op, X: row.Args[i], Y: other[i], OpAt: at})
	}
	if op == ast.OpEq || op == ast.OpNe {
		tests := make([]ast.Expr, len(other))
		for i := range tests {
			tests[i] = pair(op, i)
		}
		if op == ast.OpNe {
			return balanced(ast.OpOr, tests), nil
		}
		return balanced(ast.OpAnd, tests), nil
	}
	// The first pair that differs decides.
	strictly := map[ast.Op]ast.Op{ast.OpLt: ast.OpLt, ast.OpLe: ast.OpLt, ast.OpGt: ast.OpGt, ast.OpGe: ast.OpGt}[op]
	decision := pair(op, len(other)-1)
	for i := len(other) - 2; i >= 0; i-- {
		if err := p.repeat(pair(op, i)); err != nil {
			return nil, err
		}
		byLaterPairs := balanced(ast.OpAnd, []ast.Expr{pair(ast.OpEq, i), decision})
		decision = balanced(ast.OpOr, []ast.Expr{pair(strictly, i), byLaterPairs})
	}
	return decision, nil
}

// balanced joins some conditions by AND or OR, in a tree that is only as deep as it must be.
func balanced(op ast.Op, tests []ast.Expr) ast.Expr {
	if len(tests) == 1 {
		return tests[0]
	}
	left, right := tests[:len(tests)/2], tests[len(tests)/2:]
	return bracketed(&ast.Binary{Op: op, X: balanced(op, left), Y: balanced(op, right), OpAt: right[0].Span()})
}

// groupingSetsAhead says whether ROLLUP, CUBE, GROUPING SETS or a list of terms in brackets comes next.
func (p *parser) groupingSetsAhead() bool {
	next := p.ahead(1)
	return (p.is("ROLLUP") || p.is("CUBE")) && isPunct(next, "(") || p.is("GROUPING") && isWord(next, "SETS") || p.termListAhead()
}

// termListAhead tells () and (a, b) from one term that begins with a bracket.
func (p *parser) termListAhead() bool {
	if !p.punct("(") || p.queryAhead(0) {
		return false
	}
	end, depth := p.afterBrackets(0), 0
	if _, compares := p.relationAhead(end); compares || p.wordAhead(end) == lex.In || p.wordAhead(end) == lex.Not {
		return false
	}
	for n := 1; n < end; n++ {
		if depth == 0 && isPunct(p.ahead(n), ",") {
			return true
		}
		depth += p.depthAhead(n)
	}
	return isPunct(p.ahead(1), ")")
}

// relationAhead is relation for the token after so many.
func (p *parser) relationAhead(n int) (ast.Op, bool) {
	defer p.back(p.at)
	p.back(min(p.at+n, len(p.toks)-1))
	return p.relation()
}

// groupingSets reads what groupingSetsAhead has seen.
func (p *parser) groupingSets() (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	start, name := spanOf(p.tok), ast.RowConstructor
	if p.takeWords("GROUPING", "SETS") {
		name = ast.GroupingSets
	} else if !p.punct("(") {
		name = strings.ToLower(p.advance().Value)
	}
	open := spanOf(p.tok)
	if err := p.needPunct("(", " after GROUPING SETS"); err != nil {
		return nil, err
	}
	var terms []ast.Expr
	for more := name != ast.RowConstructor || !p.punct(")"); more; more = p.takePunct(",") {
		term, err := p.groupTerm()
		if err != nil {
			return nil, err
		}
		if _, ofSegments := term.(*ast.GroupSets); ofSegments {
			return nil, syntax(term.Span(), "segments cannot stand in a grouping set").hint("group by them in a subselect")
		}
		terms = append(terms, term)
	}
	err := p.close(")", open)
	return callAt(name, terms, p.spanSince(start)), err
}

// arrayAggregate returns the call of array_agg that an expression is, with FILTER or without; else nil.
func arrayAggregate(x ast.Expr) *ast.Call {
	x = ast.Bare(x)
	if filtered, ok := x.(*ast.Filtered); ok {
		x = filtered.X
	}
	if c := ast.CallOf(x, "array_agg"); c != nil && len(c.Args) == 1 {
		return c
	}
	return nil
}

// arrayElement reads "[" n "]" after (array_agg(…)), which becomes an aggregate of its own.
func (p *parser) arrayElement(array ast.Expr) (ast.Expr, error) {
	open := spanOf(p.advance())
	place, err := p.sum()
	if err != nil {
		return nil, err
	}
	c := arrayAggregate(array)
	c.Fn.Name = ast.ArrayElement
	c.Args = append(c.Args, place)
	err = p.close("]", open)
	return &ast.Paren{X: ast.Bare(array), At: p.spanFrom(array)}, err
}
