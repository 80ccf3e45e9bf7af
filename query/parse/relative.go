package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// The conditions and values that compare a contact with others: TOP and BOTTOM, ntile, POPULATION, OF SAME.

// topAhead tells whether TOP or BOTTOM stands behind the IN that comes next.
func (p *parser) topAhead() bool {
	w := p.wordAhead(1)
	return w == lex.Top || w == lex.Bottom
}

// inTop reads IN ( TOP | BOTTOM ) number [ PERCENT ] BY sum [ AMONG not ].
func (p *parser) inTop() (ast.Expr, error) {
	if err := p.enter(); err != nil { // AMONG nests without brackets
		return nil, err
	}
	defer p.leave()
	x := &ast.InTop{At: spanOf(p.advance())}
	x.Bottom = wordOf(p.advance()) == lex.Bottom
	if err := p.topNumber(x); err != nil {
		return nil, err
	}
	if !p.is("BY") {
		return nil, p.noBy(x)
	}
	p.advance()
	var err error
	if x.By, err = p.rankedBy(); err != nil {
		return nil, err
	}
	if p.take(lex.Among) {
		x.Among, err = p.term()
	}
	x.At = p.spanSince(x.At)
	return x, err
}

// topNumber reads number [ PERCENT ].
func (p *parser) topNumber(x *ast.InTop) error {
	t := p.tok
	if t.Type != tokInt && t.Type != tokDecimal && t.Type != tokFloat {
		f := p.expected("a number after TOP or BOTTOM")
		if p.punct("-") || p.is("BY") {
			return f.hint("say how many, as in IN TOP 1000 BY … or IN TOP 5 PERCENT BY …")
		}
		return f.hint("say how many, as in IN TOP 5 PERCENT BY …")
	}
	p.advance()
	x.N = &ast.Literal{Kind: numberKinds[t.Type], Text: t.Value, At: spanOf(t)}
	x.Percent = p.take(lex.Percent) || p.takePunct("%")
	return nil
}

// noBy reports what stands where BY should.
func (p *parser) noBy(x *ast.InTop) error {
	f := p.expected("BY and what the contacts are ranked by")
	if !x.Percent && p.tok.Type == tokIdent {
		f = f.suggest("BY", "PERCENT")
	}
	part := "IN " + map[bool]string{true: "BOTTOM ", false: "TOP "}[x.Bottom] + shorten(x.N.Text, maxShown)
	if x.Percent {
		part += " PERCENT"
	}
	switch {
	case f.err.Hint != "":
		return f
	case p.word == lex.Among:
		return f.hint("AMONG stands behind BY and its value: %s BY … AMONG …", part)
	}
	by := p.valueMeant()
	switch {
	case p.is("BY"):
		return f.hint("BY and a value follow the number: %s BY …; the contacts that are ranked stand behind it, AMONG …", part)
	case !x.Percent:
		return f.hint("write %s BY %s, or %[1]s PERCENT BY %[2]s", part, by)
	}
	return f.hint("write %s BY %s", part, by)
}

// valueMeant reads the value that stands where BY should, behind OF or by itself, for a hint.
func (p *parser) valueMeant() string {
	p.take(lex.Of)
	by, err := p.sum()
	if err != nil {
		return "…"
	}
	return shorten(print.Expr(by), maxHint)
}

// rankedBy reads the value after BY, behind which people write a direction.
func (p *parser) rankedBy() (ast.Expr, error) {
	by, err := p.sum()
	if err == nil && !p.inItem && (p.is("DESC") || p.is("ASC")) {
		err = p.expected("AMONG, AND, OR or the end").hint("TOP ranks from the largest value down, BOTTOM from the smallest up")
	}
	return by, err
}

// ntile reads "(" int "," sum [ ASC | DESC ] [ AMONG condition ] ")" after the function's name.
func (p *parser) ntile(fn ast.Ident) (ast.Expr, error) {
	x := &ast.Ntile{At: fn.At}
	open := spanOf(p.advance())
	var err error
	if x.N, err = p.tiles(); err != nil {
		return nil, err
	}
	if x.X, err = p.sum(); err != nil {
		return nil, err
	}
	if x.Desc = p.is("DESC"); x.Desc || p.is("ASC") {
		p.advance()
	}
	if x.Among, err = p.among(); err != nil {
		return nil, err
	}
	if err = p.close(")", open); err != nil {
		return nil, err
	}
	x.At = p.spanSince(fn.At)
	return x, nil
}

// tiles reads int "," of ntile.
func (p *parser) tiles() (uint64, error) {
	const form = "write ntile(4, ltv DESC), with the number of parts first"
	if p.tok.Type != tokInt {
		return 0, p.expected("the number of parts").hint(form)
	}
	n, err := p.count("the number of parts")
	if err == nil && !p.takePunct(",") {
		err = p.expected("a comma and what the contacts are ranked by").hint(form)
	}
	return n, err
}

// among reads [ AMONG condition ] inside brackets.
func (p *parser) among() (ast.Expr, error) {
	if p.take(lex.Among) {
		return p.condition()
	}
	if p.word == lex.Where {
		return nil, p.expected("AMONG or )").hint("the contacts that are compared are named by AMONG and a condition")
	}
	return nil, nil
}

// population reads "(" fn "," sum [ AMONG condition ] ")" after POPULATION.
func (p *parser) population(name ast.Ident) (ast.Expr, error) {
	x := &ast.Population{At: name.At}
	open := spanOf(p.advance())
	var err error
	if x.Fn, err = p.ident("avg, sum, median, p75, stddev, count, min or max"); err != nil {
		return nil, err
	}
	x.Fn.Name = strings.ToLower(x.Fn.Name)
	if !p.takePunct(",") {
		f := p.expected("a comma after " + shorten(x.Fn.Name, maxShown))
		if p.punct("(") {
			return nil, f.hint("write POPULATION(%s, x) with a comma", shorten(x.Fn.Name, maxShown))
		}
		return nil, f.hint("write POPULATION(avg, ltv)")
	}
	if x.X, err = p.sum(); err != nil {
		return nil, err
	}
	if x.Among, err = p.among(); err != nil {
		return nil, err
	}
	if err = p.close(")", open); err != nil {
		return nil, err
	}
	x.At = p.spanSince(name.At)
	return x, nil
}

var sameModes = map[lex.Word]ast.SameMode{lex.Any: ast.SameAny, lex.NoneOf: ast.SameNone, lex.All_: ast.SameAll}

// ofSame reads ( ANY | NONE | ALL ) OF SAME …. No value has OF behind it.
func (p *parser) ofSame() (ast.Expr, error) { return p.same(sameModes[p.word]) }

// countSame tells whether a token and the one behind it are COUNT OF.
func countSame(t, next *lexer.Token) bool { return isWord(t, "COUNT") && wordOf(next) == lex.Of }

// same reads OF SAME name "(" condition ")" after the mode.
func (p *parser) same(mode ast.SameMode) (ast.Expr, error) {
	x := &ast.Same{Mode: mode, At: spanOf(p.tok)}
	word := strings.ToUpper(p.advance().Value)
	p.advance()
	if !p.take(lex.Same) {
		return nil, p.expected("SAME after "+word+" OF").hint("write %s OF SAME account_id (DID visit WITHIN 21d)", word)
	}
	if p.punct("(") {
		return nil, p.expected("the attribute that the contacts share").hint("write %s OF SAME account_id (DID visit WITHIN 21d)", word)
	}
	first, err := p.ident("the attribute that the contacts share")
	if err != nil {
		return nil, err
	}
	rest, err := p.suffixes()
	if err != nil {
		return nil, err
	}
	x.Attr.Parts = append([]ast.Ident{first}, rest...)
	open := spanOf(p.tok)
	if !p.takePunct("(") {
		return nil, p.expected("( and a condition").hint("write %s OF SAME %s (DID visit WITHIN 21d)", word, shorten(ast.Dotted(x.Attr.Parts), maxShown))
	}
	if x.Cond, err = p.condition(); err != nil {
		return nil, err
	}
	err = p.close(")", open)
	x.At = p.spanSince(x.At)
	return x, err
}
