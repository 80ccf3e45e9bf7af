package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

type createViewStmt struct {
	Replace bool            `parser:"'CREATE' ( @'OR' 'REPLACE' )? 'VIEW'"`
	If      ifNotExistsHook `parser:"@@"`
	Name    viewName        `parser:"@@"`
	Columns viewColumnsHook `parser:"@@?"`
	Options viewOptionsHook `parser:"( 'WITH' @@ )?"`
	Query   viewQueryHook   `parser:"'AS' @@"`
}

func (s *createViewStmt) node() (ast.Stmt, error) {
	return &ast.CreateView{
		Base: s.Name.base, Name: s.Name.name, Columns: s.Columns.L, Options: s.Options.L, Query: s.Query.X, QueryAt: s.Query.at,
		Replace: s.Replace, IfNotExists: s.If.written(),
	}, s.If.conflict(s.Replace)
}

type dropViewStmt struct {
	If      ifExistsHook `parser:"'DROP' 'VIEW' @@"`
	Name    viewName     `parser:"@@"`
	Cascade bool         `parser:"( @'CASCADE' | 'RESTRICT' )?"`
}

func (s *dropViewStmt) node() (ast.Stmt, error) {
	return &ast.DropView{Base: s.Name.base, Name: s.Name.name, IfExists: s.If.written, Cascade: s.Cascade}, nil
}

type renameViewStmt struct {
	Name viewName `parser:"'RENAME' 'VIEW' @@"`
	To   anyName  `parser:"'TO' @@"`
}

func (s *renameViewStmt) node() (ast.Stmt, error) {
	return &ast.RenameView{Base: s.Name.base, Name: s.Name.name, To: s.To.Ident}, nil
}

// alterViewStmt is how PostgreSQL's tools rename a view.
type alterViewStmt struct {
	Name viewName `parser:"'ALTER' ( 'VIEW' | 'TABLE' ) @@"`
	To   anyName  `parser:"'RENAME' 'TO' @@"`
}

func (s *alterViewStmt) node() (ast.Stmt, error) {
	return &ast.RenameView{Base: s.Name.base, Name: s.Name.name, To: s.To.Ident}, nil
}

func createViewForm(words string) *form {
	return &form{"CREATE [OR REPLACE] VIEW name [(column, …)] AS SELECT …",
		[]clause{{words: words}, {words: "(", silent: true}, {words: "WITH (", silent: true}, {words: "AS", need: true}}, production[createViewStmt](), nil}
}

// renamesTable says whether an ALTER TABLE goes on with a name and RENAME TO. No other form of it exists.
func (p *parser) renamesTable() bool {
	n := 3
	for isPunct(p.ahead(n), ".") {
		n += 2
	}
	return isWord(p.ahead(n), "RENAME") && isWord(p.ahead(n+1), "TO")
}

// viewName is [ [ base "." ] "public" "." ] name.
type viewName struct {
	base *ast.Ident
	name ast.Ident
}

func (n *viewName) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, n, func(p *parser) (viewName, error) {
		s, err := p.tableName("the name of a view")
		if err != nil {
			return viewName{}, err
		}
		if s.Members() != nil {
			return viewName{}, syntax(s.Schema.At, "the schema segments has only the segments").hint("a view is in the schema public")
		}
		return viewName{s.Base, *s.Table}, nil
	})
}

type viewColumnsHook struct{ L []ast.Ident }

func (h *viewColumnsHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, func(p *parser) bool { return p.punct("(") }, &h.L, (*parser).columnNames)
}

type viewOptionsHook struct{ L []ast.Option }

func (h *viewOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) {
		options, err := p.bracketedOptions(append([]string{ast.OptionDialect}, ast.DefinitionOptions...))
		for _, o := range options {
			if _, isKnown := ast.DialectNamed(o.Value); o.Key.Name == ast.OptionDialect && !isKnown {
				return nil, syntax(o.At, "there is no such dialect").hint("write dialect = postgresql or dialect = muster")
			}
		}
		return options, err
	})
}

type viewQueryHook struct {
	X  *ast.Select
	at diag.Span
}

func (h *viewQueryHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, h, func(p *parser) (viewQueryHook, error) {
		if p.word != lex.Select && !p.is("WITH") && !p.bracketsAroundQuery(0) {
			return viewQueryHook{}, p.expected("SELECT after AS").suggest("SELECT").or("a condition is given a name by CREATE SEGMENT name AS condition")
		}
		start := spanOf(p.tok)
		q, err := p.query(outermostSelect)
		if err == nil && q.AsOf != nil {
			err = syntax(q.AsOf.Span(), "a view has the clock of the statement that reads it").hint("write AS OF at the end of that statement")
		}
		return viewQueryHook{q, p.spanSince(start)}, err
	})
}

// has says whether a token exists and is a word.
func (s scannedText) has(token int, word string) bool {
	return token < len(s.tokens) && strings.EqualFold(s.spelling(token), word)
}

// isAboutView says whether the first words are those of a statement that changes a view.
func (s scannedText) isAboutView() bool {
	is := s.has
	switch {
	case is(0, "CREATE"):
		return is(1, "VIEW") || is(1, "OR") && is(2, "REPLACE") && is(3, "VIEW")
	case is(0, "ALTER"):
		return is(1, "VIEW") || is(1, "TABLE")
	}
	return (is(0, "DROP") || is(0, "RENAME")) && is(1, "VIEW")
}

// dialectOfView returns the dialect that a CREATE VIEW names in its options, and otherwise that of its request.
func (s scannedText) dialectOfView(asked ast.Dialect) ast.Dialect {
	is := s.has
	for i := 0; i+2 < len(s.tokens) && !is(i, "AS"); i++ {
		if is(i, ast.OptionDialect) && is(i+1, "=") {
			named, _ := ast.DialectNamed(strings.Trim(s.spelling(i+2), `'"`))
			return named
		}
	}
	return asked
}
