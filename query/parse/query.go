package parse

import "github.com/musterdb/muster/query/ast"

// The statements that ask: COUNT, SELECT, and COPY of a SELECT.

type countStmt struct {
	Where condHook `parser:"'COUNT' @@?"`
	AsOf  sumHook  `parser:"( 'AS' 'OF' @@ )?"`
}

func (s *countStmt) node() (ast.Stmt, error) {
	return &ast.Count{Where: s.Where.X, AsOf: s.AsOf.X}, nil
}

type selectStmt struct {
	Items  itemsHook `parser:"'SELECT' @@"`
	From   tableName `parser:"'FROM' @@"`
	Where  needHook  `parser:"( 'WHERE' @@ )?"`
	Early  earlyHook `parser:"( 'AS' 'OF' @@ )?"`
	Group  groupHook `parser:"( 'GROUP' 'BY' @@ )?"`
	Having needHook  `parser:"( 'HAVING' @@ )?"`
	Order  orderHook `parser:"( 'ORDER' 'BY' @@ )?"`
	Limit  limitHook `parser:"( 'LIMIT' @@ )?"`
	AsOf   sumHook   `parser:"( 'AS' 'OF' @@ )?"`
}

// earlyHook is the instant of an AS OF that stands before GROUP BY, and not at the end.
type earlyHook struct{ sumHook }

func (s *selectStmt) node() (ast.Stmt, error) { return s.query() }

func (s *selectStmt) query() (*ast.Select, error) {
	n := &ast.Select{Items: s.Items.L, From: s.From.Ident, Where: s.Where.X, Group: s.Group.L, Having: s.Having.X,
		Order: s.Order.L, Limit: s.Limit.X, AsOf: s.AsOf.X}
	if s.Early.X == nil {
		return n, nil
	}
	if n.AsOf != nil {
		return nil, syntax(n.AsOf.Span(), "the statement has two AS OF").hint("write one of them")
	}
	n.AsOf = s.Early.X
	return n, nil
}

type copyToStmt struct {
	Query   selectStmt        `parser:"'COPY' '(' @@ ')'"`
	File    fileHook          `parser:"'TO' @@"`
	Options exportOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *copyToStmt) node() (ast.Stmt, error) {
	query, err := s.Query.query()
	return &ast.CopyTo{Query: query, File: s.File.X, Options: s.Options.L}, err
}
