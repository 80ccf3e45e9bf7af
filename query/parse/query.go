package parse

import (
	"cmp"
	"strings"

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
	Distinct distinctHook `parser:"'SELECT' @@"`
	Items    itemsHook    `parser:"@@"`
	From     fromHook     `parser:"'FROM' @@"`
	Where    needHook     `parser:"( 'WHERE' @@ )?"`
	Early    earlyHook    `parser:"( 'AS' 'OF' @@ )?"`
	Group    groupHook    `parser:"( 'GROUP' 'BY' @@ )?"`
	Having   needHook     `parser:"( 'HAVING' @@ )?"`
	Qualify  needHook     `parser:"( 'QUALIFY' @@ )?"`
	Order    orderHook    `parser:"( 'ORDER' 'BY' @@ )?"`
	Limit    limitHook    `parser:"( 'LIMIT' @@ )?"`
	Offset   offsetHook   `parser:"( 'OFFSET' @@ )?"`
	Fetch    fetchHook    `parser:"@@?"`
	AsOf     sumHook      `parser:"( 'AS' 'OF' @@ )?"`
}

// distinctHook is the DISTINCT of SELECT DISTINCT, if it is there.
type distinctHook struct {
	written bool
	on      ast.Expr // of DISTINCT ON (…)
}

func (h *distinctHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, h, (*parser).distinct)
}

func (p *parser) distinct() (h distinctHook, err error) {
	if p.word != lex.Distinct || p.wordAhead(1) != lex.On || !isPunct(p.ahead(2), "(") {
		return distinctHook{written: p.takeDistinct()}, nil
	}
	start := spanOf(p.advance())
	p.advance()
	keys, err := p.values()
	if err != nil {
		return h, err
	}
	if len(keys) > 1 {
		return h, noDistinctOn(p.spanSince(start))
	}
	return distinctHook{on: keys[0]}, nil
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
	l, err := p.numberOfRows("a number of rows")
	if err == nil && !p.takeWords("ONLY") {
		err = p.expected("ONLY").hint("groups that tie are kept by QUALIFY rank() OVER (ORDER BY …) <= 10")
	}
	return l, err
}

// earlyHook is the instant of an AS OF that stands before GROUP BY, and not at the end.
type earlyHook struct{ sumHook }

func (s *selectStmt) node() (ast.Stmt, error) { return s.query(&parser{}) }

func (s *selectStmt) query(p *parser) (*ast.Select, error) {
	switch {
	case s.Early.X != nil && s.AsOf.X != nil:
		return nil, syntax(s.AsOf.X.Span(), "the statement has two AS OF").hint("write one of them")
	case s.Limit.X != nil && s.Fetch.X != nil:
		return nil, syntax(s.Fetch.X.At, "the statement has two limits").hint("write one of them")
	}
	q := &ast.Select{
		Distinct: s.Distinct.written, Items: s.Items.L, Where: s.Where.X, Group: s.Group.L, Having: s.Having.X, Qualify: s.Qualify.X,
		Order: s.Order.L, Limit: cmp.Or(s.Limit.X, s.Fetch.X), Offset: s.Offset.X, AsOf: cmp.Or(s.AsOf.X, s.Early.X),
	}
	if key := s.Distinct.on; key != nil { // as a term of the order, its names are replaced like all others
		q.Order = append([]ast.OrderItem{{X: key}}, q.Order...)
	}
	var written []ast.Expr
	if len(p.around) > 0 {
		written = ast.Expressions(q)
	}
	q, err := s.From.into(q, p)
	if err == nil && written != nil {
		err = p.unreachedRow(written, s.From.source, q.From)
	}
	if err == nil && s.Distinct.on != nil {
		q, err = p.distinctOn(q, s.Distinct.on.Span())
	}
	if err != nil {
		return nil, err
	}
	if s.From.none {
		return p.sideBySide(q)
	}
	return p.withAnswers(q)
}

type copyToStmt struct {
	With    withHook          `parser:"'COPY' '(' ( @@"`
	Query   selectStmt        `parser:"| @@ ) ')'"`
	File    fileHook          `parser:"'TO' @@"`
	Options exportOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *copyToStmt) node() (_ ast.Stmt, err error) {
	query, withNames := s.With.S.(*ast.Select)
	if !withNames {
		query, err = s.Query.query(&parser{})
	}
	return &ast.CopyTo{Query: query, File: s.File.X, Options: s.Options.L}, err
}

// withHook is a SELECT that has other ones in it, or WITH before it. Its mistakes are told by its own form.
type withHook struct{ S ast.Stmt }

func (h *withHook) Parse(toks *lexer.PeekingLexer) error {
	ahead := func(p *parser) bool { return p.is("WITH") || p.word == lex.Select && p.selectFollows() }
	return readIf(toks, ahead, &h.S, func(p *parser) (ast.Stmt, error) {
		return forms[strings.ToUpper(p.tok.Value)].read(p, func(*parser) bool { return true }) // COPY asks for its bracket
	})
}
