package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// groupTerm reads an expression, an alias or the number of a column.
func (p *parser) groupTerm() (ast.Expr, error) {
	next := p.ahead(1)
	// In GROUP BY waterfall NOT IN (…), the word is an attribute.
	negatesOperator := wordOf(next) == lex.Not && p.ahead(2).Type == tokIdent && !p.followsValue(2) && p.wordAhead(2) != lex.As
	named := next.Type == tokQuoted || next.Type == tokIdent && startsOperand(next) && !negatesOperator
	switch {
	case p.groupingSetsAhead():
		return p.groupingSets()
	case p.word == lex.Segment && isPunct(next, "("):
		return p.groupSegments()
	case p.word == lex.Segment && named:
		p.advance()
		return nil, p.expected("( after SEGMENT").hint("write GROUP BY SEGMENT (%s)", p.namesAhead())
	case p.is("WATERFALL") && named:
		return p.groupWaterfall()
	case p.is("WATERFALL") && isPunct(next, "("):
		p.advance()
		return nil, p.expected("the name of a waterfall").hint("write GROUP BY WATERFALL rfm; several segments are GROUP BY SEGMENT (a, b)")
	case p.punct("*"):
		return nil, p.expected("a column after GROUP BY").hint("write the columns one by one, or their numbers: GROUP BY 1, 2")
	}
	p.inItem = true
	return p.condition()
}

// namesAhead returns the names that come next, with commas between them, as a hint shows them.
func (p *parser) namesAhead() string {
	out := shorten(p.advance().Value, maxShown)
	for p.takePunct(",") && p.nameHere() && len(out) < maxHint {
		out += ", " + shorten(p.advance().Value, maxShown)
	}
	return out
}

// groupSegments reads SEGMENT "(" name [ . part ] { "," … } ")".
func (p *parser) groupSegments() (ast.Expr, error) {
	x := &ast.GroupSets{At: spanOf(p.advance())}
	open := spanOf(p.advance())
	var err error
	if x.Segments, err = listOf((*parser).segmentName)(p); err == nil {
		err = p.close(")", open)
	}
	if err != nil {
		return nil, err
	}
	return p.groupAlias(x)
}

// groupWaterfall reads WATERFALL name.
func (p *parser) groupWaterfall() (ast.Expr, error) {
	x := &ast.GroupSets{At: spanOf(p.advance())}
	n, err := p.ident("the name of a waterfall")
	if err != nil {
		return nil, err
	}
	x.Waterfall = &n
	return p.groupAlias(x)
}

// groupAlias reads [ AS name ], which ends the term.
func (p *parser) groupAlias(x *ast.GroupSets) (_ ast.Expr, err error) {
	if p.aliasAhead() {
		x.Alias, err = p.alias()
	}
	x.At = p.spanSince(x.At)
	return x, err
}

// distinctAhead tells SELECT DISTINCT x from an attribute of that name; distinct(open.url) is an aggregate.
func (p *parser) distinctAhead() bool {
	next := p.ahead(1)
	if isPunct(next, "*") {
		next = p.ahead(2)
		return p.word == lex.Distinct && (next.EOF() || wordOf(next) == lex.From || isPunct(next, ","))
	}
	return p.word == lex.Distinct && startsOperand(next) && next.Type != tokPunct
}

// takeDistinct passes over the DISTINCT of SELECT DISTINCT. Before a bracket it is DISTINCTROW, since distinct(x) counts.
func (p *parser) takeDistinct() bool {
	next := p.ahead(1)
	taken := p.distinctAhead() && (wordOf(next) != lex.On || !isPunct(p.ahead(2), "(")) || p.is("DISTINCTROW") && isPunct(next, "(")
	taken = taken || p.word == lex.Distinct && (p.queryAhead(1) || p.postgres() && next.Type == tokPunct)
	if at := p.at; !taken && p.word == lex.Distinct && isPunct(next, "(") && p.depth == 0 { // not in subselects, each of which would double the work
		_, err := p.item()
		taken = err != nil && p.columnBehind(at)
		p.back(at)
	}
	if taken {
		p.advance()
	}
	return taken
}

// columnBehind tells whether DISTINCT, which stands at a token and has not been read as a function, has a column behind it.
func (p *parser) columnBehind(at int) bool {
	p.back(at + 1)
	_, err := p.item()
	return err == nil
}
