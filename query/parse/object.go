package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// hasObject reads HAS [ NO ] selector.
func (p *parser) hasObject() (ast.Expr, error) {
	x := &ast.HasObject{At: spanOf(p.advance())}
	if err := p.beforeObject(); err != nil {
		return nil, err
	}
	x.No = p.noAhead() && p.take(lex.No)
	var err error
	if x.Sel, err = p.selector(); err != nil {
		return nil, err
	}
	x.At = p.spanSince(x.At)
	return x, p.afterObject(x.Sel)
}

// noAhead tells HAS NO pet from an object called no.
func (p *parser) noAhead() bool {
	next := p.ahead(1)
	switch {
	case p.word != lex.No:
		return false
	case next.Type == tokIdent && wordOf(next).Reserved():
		return wordOf(next).Soft() && !startsOperand(p.ahead(2))
	}
	return next.Type == tokIdent || next.Type == tokQuoted || isPunct(next, "(")
}

// orderAhead tells ORDER BY HAS a DESC, of an object called a, from HAS a pet.
func (p *parser) orderAhead() bool {
	return contains([]string{"ASC", "DESC", "NULLS"}, strings.ToUpper(p.ahead(1).Value)) || endsTable(p.ahead(1))
}

// beforeObject reports what people write where the name of an object should stand.
func (p *parser) beforeObject() error {
	const what = "the name of an object after HAS"
	switch {
	case p.tok.Type == tokText, p.punct("(") && p.ahead(1).Type == tokText:
		return p.expected(what).hint("a set stands before HAS: tags HAS 'vip', tags HAS ANY ('a', 'b')")
	case (p.is("A") || p.is("AN")) && p.ahead(1).Type == tokIdent && wordOf(p.ahead(1)) == lex.None && !p.orderAhead():
		return p.expected(what).hint("write HAS %s", shorten(p.ahead(1).Value, maxShown))
	case p.word == lex.Not:
		return p.expected(what).hint("write HAS NO pet")
	case p.word == lex.Any && p.wordAhead(1) == lex.Event:
		return p.expected(what).hint("events are asked by DID: DID ANY EVENT")
	case p.tok.Type == tokInt, p.word == lex.At && p.wordAhead(1) == lex.Least:
		return p.expected(what).hint("objects are counted and compared, as in count(pet[species = 'cat']) >= 2")
	}
	return nil
}

// afterObject reports what people write behind HAS object.
func (p *parser) afterObject(s *ast.Selector) error {
	const what = "AND, OR or the end after this condition"
	name := shorten(print.Selector(s), maxHint)
	switch {
	case p.word == lex.Where && s.Filter == nil, p.punct("("):
		return p.expected(what).hint("conditions on the object stand in square brackets: %s[species = 'cat']", name)
	case p.punct("="), p.word == lex.Like, p.word == lex.In:
		return p.expected(what).hint("a property of the object is tested in square brackets: HAS %s[species = 'cat']", shownEvent(s))
	case p.frequencyAhead():
		return p.expected(what).hint("objects are counted and compared: count(%s) >= …", name)
	case p.windowAhead():
		return p.expected(what).hint("an object has no time; test a date of it in brackets: %s[born WITHIN 1y]", shownEvent(s))
	}
	return nil
}
