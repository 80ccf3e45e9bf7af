package parse

import (
	"slices"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

type updateStmt struct {
	Table     updateTable  `parser:"'UPDATE' @@"`
	Set       *assignsHook `parser:"'SET' @@"`
	From      fromHook     `parser:"( 'FROM' @@ )?"`
	Where     *needHook    `parser:"( 'WHERE' @@ )?"`
	Returning itemsHook    `parser:"( 'RETURNING' @@ )?"`
}

func (s *updateStmt) node() (ast.Stmt, error) {
	return &ast.Update{Base: s.Table.base, Table: s.Table.Ident, As: s.Table.alias, Set: s.Set.list(), From: s.From.X, Where: s.Where.value(), Returning: returningOf(s.Returning)}, nil
}

// writtenTable is the table that a statement changes.
type writtenTable struct {
	ast.Ident
	base, alias *ast.Ident
}

// writtenTable reads table [ [ AS ] alias ]. A word is an alias only before the next clause, so that a mistyped one is still
// told as such.
func (p *parser) writtenTable(what string, nextClauses ...string) (t writtenTable, err error) {
	t.base, t.Ident, err = p.writtenTableName(what)
	if err != nil {
		return t, err
	}
	clauseAfter := func(n int) bool {
		return slices.ContainsFunc(nextClauses, func(word string) bool { return isWord(p.ahead(n), word) })
	}
	if p.word == lex.As && clauseAfter(2) {
		p.advance()
	}
	usesTableWhere := p.is("USING") && p.wordAhead(1) == lex.Where && p.wordAhead(2) == lex.Where
	if p.nameHere() && !p.is(nextClauses[0]) && clauseAfter(1) && !usesTableWhere {
		t.alias = new(identOf(p.advance()))
	}
	return t, nil
}

// updateTable is the table of UPDATE, which people leave out.
type updateTable struct{ writtenTable }

func (n *updateTable) Parse(t *lexer.PeekingLexer) error {
	return read(t, &n.writtenTable, func(p *parser) (writtenTable, error) {
		if p.is("SET") && !isWord(p.ahead(1), "SET") {
			return writtenTable{}, p.expected("contacts after UPDATE").hint("write UPDATE contacts SET …")
		}
		return p.writtenTable("contacts", "SET")
	})
}

// writtenTableHook is the table of DELETE FROM.
type writtenTableHook struct{ writtenTable }

func (h *writtenTableHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.writtenTable, func(p *parser) (writtenTable, error) {
		return p.writtenTable("contacts or the name of an event", "WHERE", "USING")
	})
}

type deleteEventsStmt struct {
	From      writtenTableHook `parser:"'DELETE' 'FROM' @@"`
	Using     fromHook         `parser:"( 'USING' @@ )?"`
	Where     *needHook        `parser:"( 'WHERE' @@ )?"`
	Returning itemsHook        `parser:"( 'RETURNING' @@ )?"`
	Effects   effectsHook      `parser:"( 'WITH' '(' @@ ')' )?"`

	Now      bool            `parser:"( @'NOW'"`
	Suppress *suppressedHook `parser:"( 'SUPPRESS' '(' @@ ')' )? )?"`
}

func (s *deleteEventsStmt) node() (ast.Stmt, error) {
	if s.Effects.dryRun && s.From.Name != "channel_choices" {
		return nil, syntax(s.From.At, "only DELETE FROM channel_choices has a dry run").hint("count the rows by a SELECT with the same condition")
	}
	if s.Effects.silent && s.From.Name != "channel_choices" {
		return nil, syntax(s.From.At, "only DELETE FROM channel_choices takes triggers = false").hint("pause the triggers, and resume them with SKIP BEFORE or FROM NOW")
	}
	if s.Now {
		return s.erasure()
	}
	if s.From.Name == "contacts" {
		return &ast.DeleteContacts{Base: s.From.base, Where: s.Where.value(), At: s.From.At, As: s.From.alias, Using: s.Using.X, Returning: returningOf(s.Returning)}, nil
	}
	return &ast.DeleteEvents{
		Base: s.From.base, From: s.From.Ident, As: s.From.alias, Using: s.Using.X, Where: s.Where.value(), Returning: returningOf(s.Returning),
		DryRun: s.Effects.dryRun, Silent: s.Effects.silent,
	}, nil
}

// erasure is node for a statement with NOW.
func (s *deleteEventsStmt) erasure() (ast.Stmt, error) {
	if s.From.Name != "contacts" || s.Using.X != nil || returningOf(s.Returning) != nil {
		return nil, syntax(s.From.At, "NOW erases whole contacts, and takes neither USING nor RETURNING").hint("leave NOW out, or write DELETE FROM contacts WHERE … NOW")
	}
	return &ast.DeleteContacts{Base: s.From.base, Where: s.Where.value(), At: s.From.At, As: s.From.alias, Now: true, Suppress: s.Suppress.list()}, nil
}

// value returns the hook's condition, or nil.
func (h *needHook) value() ast.Expr {
	if h == nil {
		return nil
	}
	return h.X
}

// bounded refuses a whole statement that changes everything because its WHERE was left out.
func bounded(s ast.Stmt) error {
	switch s := s.(type) {
	case *ast.Update:
		if s.Where == nil {
			return syntax(s.Table.At, "UPDATE without WHERE would change every contact").hint("add WHERE and a condition; WHERE TRUE if all are meant")
		}
	case *ast.DeleteContacts:
		if s.Where == nil {
			return syntax(s.At, "DELETE FROM contacts without WHERE would delete every contact").hint("add WHERE and a condition; WHERE TRUE if all are meant")
		}
	case *ast.DeleteEvents:
		if s.Where == nil {
			return syntax(s.From.At, "DELETE FROM %s without WHERE would delete every %[1]s", print.Name(s.From)).
				hint("add WHERE and a condition; WHERE TRUE if all are meant")
		}
	}
	return nil
}

const joinedTexts = "write string_agg(x, ', ' ORDER BY x)"

// strangeFunctions are the functions of other databases whose brackets hold no list of values; the binder
// knows the others.
var strangeFunctions = map[string]string{
	"exists":  "what a contact did is asked by DID purchase[amount > 50], and what not by DID NOT purchase",
	"row":     "compare or select the values one by one; the different pairs are count(DISTINCT (a, b))",
	"listagg": joinedTexts, "group_concat": joinedTexts,
}

// strangeFunction reports a function that is written differently here.
func (p *parser) strangeFunction(fn ast.Ident) error {
	hint := strangeFunctions[fn.Name]
	if hint == "" {
		return nil
	}
	return syntax(fn.At, "there is no function %s", p.tok.Value).hint("%s", hint)
}

// selectTop reports SELECT TOP 10.
func (p *parser) selectTop() error {
	if n := p.ahead(1); p.word == lex.Top && n.Type == tokInt {
		return syntax(spanOf(p.tok).To(spanOf(n)), "there is no SELECT TOP").hint("write LIMIT %s after the other clauses", shorten(n.Value, maxShown))
	}
	return nil
}
