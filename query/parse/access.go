package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// The statements about tokens, users and their roles.

const principalOptionsShape = "WITH (expires = 90d, minimum = 10, rate = 100, memory = 256MB, time = 30s)"

type principalName struct{ ast.Ident }

func (n *principalName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a token or user")
}

type createPrincipalStmt struct {
	Token    *principalName       `parser:"'CREATE' ( 'TOKEN' @@"`
	User     *principalName       `parser:"| 'USER' @@"`
	Password passwordHook         `parser:"'PASSWORD' @@ )"`
	Scope    scopeHook            `parser:"( 'ROLES' @@ )?"`
	Options  principalOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *createPrincipalStmt) node() (ast.Stmt, error) {
	kind, name := tokenOrUser(s.Token, s.User)
	return &ast.CreatePrincipal{Kind: kind, Name: name, Password: s.Password.X, Scope: s.Scope.n, Options: s.Options.L}, nil
}

func tokenOrUser(token, user *principalName) (ast.PrincipalKind, ast.Ident) {
	if token != nil {
		return ast.Token, token.Ident
	}
	return ast.User, user.Ident
}

type alterPrincipalStmt struct {
	Token    *principalName       `parser:"'ALTER' ( 'TOKEN' @@"`
	User     *principalName       `parser:"| 'USER' @@"`
	Password passwordHook         `parser:"( 'PASSWORD' @@ )? )"`
	Options  principalOptionsHook `parser:"( 'WITH' '(' @@ ')' )?"`
}

func (s *alterPrincipalStmt) node() (ast.Stmt, error) {
	kind, name := tokenOrUser(s.Token, s.User)
	if s.Password.X == nil && s.Options.L == nil {
		return nil, syntax(name.At, "the statement changes nothing").hint("add WITH (expires = 90d), or PASSWORD '…' for a user; GRANT and REVOKE change roles")
	}
	return &ast.AlterPrincipal{Kind: kind, Name: name, Password: s.Password.X, Options: s.Options.L}, nil
}

type dropPrincipalStmt struct {
	User bool          `parser:"'DROP' ( 'TOKEN' | @'USER' )"`
	If   ifExistsHook  `parser:"@@"`
	Name principalName `parser:"@@"`
}

func (s *dropPrincipalStmt) node() (ast.Stmt, error) {
	n := &ast.DropPrincipal{Kind: ast.Token, Name: s.Name.Ident, IfExists: s.If.written}
	if s.User {
		n.Kind = ast.User
	}
	return n, nil
}

type grantStmt struct {
	Scope scopeHook     `parser:"'GRANT' @@"`
	Name  principalName `parser:"'TO' @@"`
}

func (s *grantStmt) node() (ast.Stmt, error) {
	return &ast.Grant{Scope: *s.Scope.n, Name: s.Name.Ident}, nil
}

type revokeStmt struct {
	Scope scopeHook     `parser:"'REVOKE' @@"`
	Name  principalName `parser:"'FROM' @@"`
}

func (s *revokeStmt) node() (ast.Stmt, error) {
	return &ast.Grant{Revoke: true, Scope: *s.Scope.n, Name: s.Name.Ident}, nil
}

type showAuditStmt struct {
	Of    *principalName `parser:"'SHOW' 'AUDIT' ( 'OF' @@ )?"`
	Limit *limitHook     `parser:"( 'LIMIT' @@ )?"`
}

func (s *showAuditStmt) node() (ast.Stmt, error) {
	n := &ast.ShowAudit{}
	if s.Of != nil {
		n.Of = &s.Of.Ident
	}
	if s.Limit != nil {
		n.Limit = s.Limit.X
	}
	return n, nil
}

// passwordHook is a password.
type passwordHook struct{ X ast.Expr }

func (h *passwordHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (ast.Expr, error) {
		return p.textOrParameter("the password in single quotes", "write PASSWORD '…', or PASSWORD $name with a parameter")
	})
}

// scopeHook is roles and the bases for which they hold.
type scopeHook struct{ n *ast.Scope }

func (h *scopeHook) Parse(toks *lexer.PeekingLexer) error { return read(toks, &h.n, (*parser).scope) }

func (p *parser) scope() (n *ast.Scope, err error) {
	n = &ast.Scope{}
	if p.is("TOKEN") || p.is("USER") {
		return nil, p.expected("a role").hint("DROP TOKEN name and DROP USER name end all access")
	}
	if n.Roles, err = listOf(func(p *parser) (ast.Ident, error) { return p.wordAmong("a role", ast.Roles) })(p); err != nil {
		return nil, err
	}
	if !p.take(lex.On) {
		return nil, p.expected("a comma or ON").hint("name the bases: ON shop, or ON * for all")
	}
	if !p.takePunct("*") {
		n.Bases, err = listOf(func(p *parser) (ast.Ident, error) { return p.ident("the name of a base, or *") })(p)
	}
	return n, err
}

// wordAmong reads one of some words, and returns it in lower case.
func (p *parser) wordAmong(what string, words []string) (ast.Ident, error) {
	word := strings.ToLower(p.tok.Value)
	if p.tok.Type != tokIdent || !contains(words, word) {
		return ast.Ident{}, p.expected(what + " (" + oneOf(words) + ")").suggest(words...)
	}
	return ast.Ident{Name: word, At: spanOf(p.advance())}, nil
}

// principalOptionsHook is the WITH list of a token or user.
type principalOptionsHook struct{ L []ast.Option }

func (h *principalOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, listOf((*parser).principalOption))
}

func (p *parser) principalOption() (o ast.Option, err error) {
	if o.Key, err = p.wordAmong("an option", ast.PrincipalOptions); err != nil {
		return o, err
	}
	_, err = p.afterOptionName(o.Key)
	if err != nil {
		return o, err
	}
	switch p.tok.Type {
	case tokText:
		o.Value = lex.Unquote(p.tok.Value)
	case tokIdent, tokInt, tokMeasure:
		o.Value = p.tok.Value
	default:
		return o, p.expected("a value or none").hint("write for example %s", principalOptionsShape)
	}
	p.advance()
	o.At = p.spanSince(o.Key.At)
	return o, nil
}
