package parse

import (
	"cmp"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The statements that ask: COUNT, SELECT, and COPY of a SELECT.

type countStmt struct {
	Where condHook `parser:"'COUNT' @@?"`
	AsOf  sumHook  `parser:"( 'AS' 'OF' @@ )?"`
}

func (s *countStmt) node() (ast.Stmt, error) {
	return &ast.Count{Where: s.Where.X, AsOf: s.AsOf.X}, nil
}

type selectStmt struct {
	Distinct distinctHook     `parser:"'SELECT' @@"`
	Items    itemsHook        `parser:"@@"`
	From     fromHook         `parser:"( 'FROM' @@ )?"`
	Where    needHook         `parser:"( 'WHERE' @@ )?"`
	Early    earlyHook        `parser:"( 'AS' 'OF' @@ )?"`
	Group    groupHook        `parser:"( 'GROUP' 'BY' @@ )?"`
	Having   needHook         `parser:"( 'HAVING' @@ )?"`
	Windows  namedWindowsHook `parser:"@@?"`
	Qualify  needHook         `parser:"( 'QUALIFY' @@ )?"`
	Order    orderHook        `parser:"( 'ORDER' 'BY' @@ )?"`
	Limit    limitHook        `parser:"( 'LIMIT' @@ )?"`
	Offset   offsetHook       `parser:"( 'OFFSET' @@ )?"`
	Fetch    fetchHook        `parser:"@@?"`
	AsOf     sumHook          `parser:"( 'AS' 'OF' @@ )?"`
}

// distinctHook is the DISTINCT of SELECT DISTINCT, if it is there.
type distinctHook struct {
	written bool
	on      []ast.Expr // of DISTINCT ON (…)
}

func (h *distinctHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, h, (*parser).distinct)
}

func (p *parser) distinct() (h distinctHook, err error) {
	if next := p.ahead(1); p.postgres() && p.word == lex.All_ && (startsOperand(next) || isPunct(next, "*") || isPunct(next, "+")) {
		p.advance()
		return h, nil
	}
	if p.word != lex.Distinct || p.wordAhead(1) != lex.On || !isPunct(p.ahead(2), "(") {
		return distinctHook{written: p.takeDistinct()}, nil
	}
	p.advance()
	p.advance()
	h.on, err = p.values()
	return h, err
}

// offsetHook is the number after OFFSET, with the word ROWS or without.
type offsetHook struct{ X *ast.Literal }

func (h *offsetHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).offset)
}

func (p *parser) offset() (*ast.Literal, error) { return p.numberOfRows("a whole number after OFFSET") }

func (p *parser) numberOfRows(what string) (l *ast.Literal, err error) {
	if p.tok.Type == tokParam {
		l = p.paramLiteral()
	} else if l, err = p.whole(what); err != nil {
		return nil, err
	}
	p.skipWholeCast()
	if p.is("ROWS") || p.is("ROW") {
		p.advance()
	}
	return l, nil
}

// fetchHook is a limit behind the offset: LIMIT n, or FETCH ( FIRST | NEXT ) n ROWS ONLY.
type fetchHook struct{ X *ast.Literal }

func (h *fetchHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, (*parser).fetchAhead, &h.X, (*parser).fetch)
}

func (p *parser) fetchAhead() bool {
	return p.is("FETCH") || p.word == lex.Limit && isWord(p.passed(2), "OFFSET")
}

func (p *parser) fetch() (*ast.Literal, error) {
	if p.take(lex.Limit) {
		return p.limit()
	}
	if !p.takeWords("FETCH", "FIRST") && !p.takeWords("FETCH", "NEXT") {
		return nil, p.expected("FETCH FIRST").hint("write LIMIT 10")
	}
	if at := spanOf(p.tok); p.takeWords("ROW", "ONLY") {
		return &ast.Literal{Kind: ast.LitInt, Text: "1", At: at}, nil
	}
	l, err := p.numberOfRows("a number of rows")
	if err == nil && !p.takeWords("ONLY") {
		err = p.expected("ONLY").hint("groups that tie are kept by QUALIFY rank() OVER (ORDER BY …) <= 10")
	}
	return l, err
}

// earlyHook is the instant of an AS OF that stands before GROUP BY, and not at the end.
type earlyHook struct{ sumHook }

func (s *selectStmt) query() (*ast.Select, error) {
	switch {
	case s.Early.X != nil && s.AsOf.X != nil:
		return nil, syntax(s.AsOf.X.Span(), "the statement has two AS OF").hint("write one of them")
	case s.Limit.X != nil && s.Fetch.X != nil:
		return nil, syntax(s.Fetch.X.At, "the statement has two limits").hint("write one of them")
	}
	q := &ast.Select{
		Distinct: s.Distinct.written, DistinctOn: s.Distinct.on, Items: s.Items.L, Where: s.Where.X, Group: s.Group.L, Having: s.Having.X, Qualify: s.Qualify.X,
		Order: s.Order.L, Limit: cmp.Or(s.Limit.X, s.Fetch.X), Offset: s.Offset.X, AsOf: cmp.Or(s.AsOf.X, s.Early.X),
	}
	q.SetInput(s.From.X)
	return q, nil
}

type copyToStmt struct {
	Query   queryHook         `parser:"'COPY' '(' @@ ')'"`
	File    fileHook          `parser:"'TO' @@"`
	Options exportOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *copyToStmt) node() (ast.Stmt, error) {
	return &ast.CopyTo{Query: s.Query.X, File: s.File.X, Options: s.Options.L}, nil
}

// queryHook is the query of COPY (…) TO.
type queryHook struct{ X *ast.Select }

func (h *queryHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (*ast.Select, error) {
		if p.word != lex.Select && !p.is("WITH") && !p.bracketsAroundQuery(0) {
			return nil, p.expected("SELECT after COPY (").suggest("SELECT").
				or(`the answer of another statement is saved by muster query --format csv -c "…" > file.csv`)
		}
		return p.query(copiedSelect)
	})
}
