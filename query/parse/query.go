package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// COUNT and SELECT are asked far more often than anything else and are read by hand. A token that cannot stand
// where it does is left to the statement's form, as participle leaves it.

// countStatement reads COUNT [ condition ] [ AS OF sum ].
func (p *parser) countStatement() (_ ast.Stmt, err error) {
	p.advance()
	n := &ast.Count{}
	if !p.end() && !p.asOfAhead() {
		if n.Where, err = p.countCondition(); err != nil {
			return nil, err
		}
	}
	n.AsOf, err = p.asOf()
	return n, err
}

// asOfAhead tells whether AS OF comes next.
func (p *parser) asOfAhead() bool { return p.word == lex.As && p.wordAhead(1) == lex.Of }

// asOf reads [ AS OF sum ].
func (p *parser) asOf() (ast.Expr, error) {
	if !p.take(lex.As) {
		return nil, nil
	}
	if !p.take(lex.Of) {
		return nil, p.unexpected()
	}
	return p.sum()
}

func (p *parser) selectStatement() (ast.Stmt, error) {
	q, err := p.query()
	if err != nil {
		return nil, err
	}
	return q, nil
}

// copyToStatement reads COPY "(" SELECT … ")" TO 'file' [ WITH "(" options ")" ].
func (p *parser) copyToStatement() (_ ast.Stmt, err error) {
	p.advance()
	p.advance()
	if p.word != lex.Select {
		return nil, p.unexpected()
	}
	n := &ast.CopyTo{}
	if n.Query, err = p.query(); err != nil {
		return nil, err
	}
	if !p.takePunct(")") {
		return nil, p.unexpected()
	}
	if !p.is("TO") {
		return nil, p.unexpected()
	}
	p.advance()
	if n.File, err = p.file(); err != nil {
		return nil, err
	}
	n.Options, err = p.withOptions(ast.ExportOptions)
	return n, err
}

// query reads SELECT items FROM table and the clauses after it; AS OF may stand before GROUP BY as well.
func (p *parser) query() (n *ast.Select, err error) {
	p.advance()
	n = &ast.Select{}
	if n.Items, err = listOf((*parser).item)(p); err != nil {
		return nil, err
	}
	p.inItem = false
	if !p.take(lex.From) {
		return nil, p.unexpected()
	}
	if n.From, err = p.ident("contacts or the name of an event"); err != nil {
		return nil, err
	}
	if n.Where, err = p.optional(lex.Where); err != nil {
		return nil, err
	}
	early, err := p.asOf()
	if err != nil {
		return nil, err
	}
	if err = p.grouping(n); err != nil {
		return nil, err
	}
	if n.AsOf, err = p.asOf(); err != nil || early == nil {
		return n, err
	}
	if n.AsOf != nil {
		return nil, syntax(n.AsOf.Span(), "the statement has two AS OF").hint("write one of them")
	}
	n.AsOf = early
	return n, nil
}

// grouping reads [ GROUP BY … ] [ HAVING … ] [ ORDER BY … ] [ LIMIT n ].
func (p *parser) grouping(n *ast.Select) (err error) {
	if n.Group, err = byList(p, lex.Group, (*parser).groupTerm); err != nil {
		return err
	}
	if n.Having, err = p.optional(lex.Having); err != nil {
		return err
	}
	if n.Order, err = byList(p, lex.Order, (*parser).order); err != nil {
		return err
	}
	if p.take(lex.Limit) {
		n.Limit, err = p.limit()
	}
	return err
}

// limit reads what follows LIMIT.
func (p *parser) limit() (*ast.Literal, error) {
	if p.tok.Type == tokParam {
		return p.paramLiteral(), nil
	}
	return p.whole("a whole number after LIMIT")
}

// optional reads a condition if the word that begins its clause comes next.
func (p *parser) optional(w lex.Word) (ast.Expr, error) {
	if !p.take(w) {
		return nil, nil
	}
	return p.condition()
}

// byList reads x { , x } after GROUP BY or ORDER BY, if that comes next.
func byList[T any](p *parser, w lex.Word, one func(*parser) (T, error)) ([]T, error) {
	if !p.take(w) {
		return nil, nil
	}
	if !p.is("BY") {
		return nil, p.unexpected()
	}
	p.advance()
	out, err := listOf(one)(p)
	p.inItem = false
	return out, err
}
