package parse

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

func valueForm(words string) *form {
	return &form{"CREATE [OR REPLACE] ATTRIBUTE name AS expression [WITH (dry_run = true, triggers = false)]",
		[]clause{{words: words}, {words: "AS", need: true, joins: "AND OR"}, definitionOptions},
		production[createValueStmt](),
		map[string]string{"PERSONAL": "a named value is PERSONAL if an attribute that it reads is; leave the word out"}}
}

type createValueStmt struct {
	Replace bool             `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If      ifNotExistsHook  `parser:"'ATTRIBUTE' @@"`
	Name    attributeName    `parser:"@@"`
	X       needHook         `parser:"'AS' @@"`
	Options valueOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *createValueStmt) node() (ast.Stmt, error) {
	n := &ast.CreateValue{Name: s.Name.Ident, IfNotExists: s.If.written(), Replace: s.Replace, X: s.X.X, Options: s.Options.L}
	return n, s.If.conflict(s.Replace)
}

// valueAhead tells whether [IF NOT EXISTS] name AS begins n tokens ahead: what follows ATTRIBUTE is a named value.
func (p *parser) valueAhead(n int) bool {
	if isWord(p.ahead(n), "IF") && p.wordAhead(n+1) == lex.Not {
		n += 3
	}
	for isPunct(p.ahead(n+1), ".") {
		n += 2
	}
	return p.wordAhead(n+1) == lex.As
}

// lookupValue reads "[" condition "]" "." name { "." name } behind the name of a look-up.
func (p *parser) lookupValue(lookup ast.Ident) (ast.Expr, error) {
	if err := p.enter(); err != nil {
		return nil, err
	}
	defer p.leave()
	key, err := build[eventFilterRule, ast.Expr](p)
	if err != nil {
		return nil, err
	}
	column, err := p.suffixes()
	return &ast.LookupValue{Lookup: lookup, Key: key, Column: column, At: p.spanSince(lookup.At)}, err
}

// columnAhead tells whether a point follows the square brackets that open here.
func (p *parser) columnAhead() bool {
	defer p.back(p.at)
	for depth := 0; !p.end(); {
		switch {
		case p.punct("["):
			depth++
		case p.punct("]"):
			depth--
		}
		p.advance()
		if depth == 0 {
			return p.punct(".")
		}
	}
	return false
}
