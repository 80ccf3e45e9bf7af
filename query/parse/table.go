package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// The statements about objects, look-ups and lists.

type (
	objectName struct{ ast.Ident }
	lookupName struct{ ast.Ident }
	listName   struct{ ast.Ident }
)

func (n *objectName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of an object")
}
func (n *lookupName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a look-up")
}
func (n *listName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a list")
}

type createObjectStmt struct {
	If      ifNotExistsHook  `parser:"'CREATE' 'OBJECT' @@"`
	Name    objectName       `parser:"@@"`
	Fields  *fieldsHook      `parser:"( '(' ( ')' | @@ ')' ) )?"`
	Options eventOptionsHook `parser:"( 'WITH' @@ )?"`
}

func (s *createObjectStmt) node() (ast.Stmt, error) {
	return &ast.CreateObject{Name: s.Name.Ident, IfNotExists: s.If.written(), Fields: s.Fields.list(), Options: s.Options.L}, nil
}

type createLookupStmt struct {
	Replace  bool              `parser:"'CREATE' @( 'OR' 'REPLACE' )?"`
	If       ifNotExistsHook   `parser:"'LOOKUP' @@"`
	Name     lookupName        `parser:"@@"`
	Fields   *fieldsHook       `parser:"( '(' ( ')' | @@ ')' ) )?"`
	Key      propertyName      `parser:"'KEY' @@"`
	Affinity *affinityStmt     `parser:"( 'AS' @@"`
	Options  lookupOptionsHook `parser:"| 'WITH' @@ )?"`
}

func (s *createLookupStmt) node() (ast.Stmt, error) {
	if s.Replace && s.Affinity == nil {
		return nil, syntax(s.Name.At, "OR REPLACE is for a look-up that is made AS AFFINITY").
			hint("what the look-up holds would be lost: DROP it and CREATE it anew")
	}
	return &ast.CreateLookup{Name: s.Name.Ident, IfNotExists: s.If.written(), Fields: s.Fields.list(), Key: s.Key.Ident,
		Replace: s.Replace, Affinity: s.Affinity.affinity(), Options: s.Options.L}, s.If.conflict(s.Replace)
}

func lookupForm(words string) *form {
	return &form{"CREATE LOOKUP name (column type, …) KEY property, or CREATE [OR REPLACE] LOOKUP name KEY property AS AFFINITY …",
		append([]clause{{words: words}, {words: "("}, {words: "KEY", need: true}, {words: "AS AFFINITY"}}, affinityClauses[1:]...),
		production[createLookupStmt](), nil}
}

type upsertObjectStmt struct {
	Object  objectName   `parser:"'UPSERT' 'OBJECT' @@"`
	ID      keyHook      `parser:"@@"`
	Contact keyHook      `parser:"'FOR' @@"`
	Set     *assignsHook `parser:"( '(' ( ')' | @@ ')' ) )?"`
}

func (s *upsertObjectStmt) node() (ast.Stmt, error) {
	return &ast.UpsertObject{Object: s.Object.Ident, ID: s.ID.X, Contact: s.Contact.X, Set: s.Set.list()}, nil
}

type upsertLookupStmt struct {
	Lookup lookupName   `parser:"'UPSERT' 'LOOKUP' @@"`
	Key    keyHook      `parser:"@@"`
	Set    *assignsHook `parser:"( '(' ( ')' | @@ ')' ) )?"`
}

func (s *upsertLookupStmt) node() (ast.Stmt, error) {
	return &ast.UpsertLookup{Lookup: s.Lookup.Ident, Key: s.Key.X, Set: s.Set.list()}, nil
}

type deleteObjectStmt struct {
	Object  objectName `parser:"'DELETE' 'OBJECT' @@"`
	ID      keyHook    `parser:"@@"`
	Contact keyHook    `parser:"'FOR' @@"`
}

func (s *deleteObjectStmt) node() (ast.Stmt, error) {
	return &ast.DeleteObject{Object: s.Object.Ident, ID: s.ID.X, Contact: s.Contact.X}, nil
}

type deleteLookupStmt struct {
	Lookup lookupName `parser:"'DELETE' 'LOOKUP' @@"`
	Key    keyHook    `parser:"@@"`
}

func (s *deleteLookupStmt) node() (ast.Stmt, error) {
	return &ast.DeleteLookup{Lookup: s.Lookup.Ident, Key: s.Key.X}, nil
}

type createListStmt struct {
	Replace bool                  `parser:"'CREATE' ( @'OR' 'REPLACE' )?"`
	If      ifNotExistsHook       `parser:"'LIST' @@"`
	Name    listName              `parser:"@@"`
	Values  listedHook            `parser:"( @@"`
	Options definitionOptionsHook `parser:"( 'WITH' @@ )?"`
	From    sourceClause          `parser:"| 'FROM' @@"`
	Neither listMistake           `parser:"| @@ )"`
}

func (s *createListStmt) node() (ast.Stmt, error) {
	n := &ast.CreateList{Name: s.Name.Ident, IfNotExists: s.If.written(), Replace: s.Replace, Values: s.Values.L}
	if err := s.From.ended(); err != nil {
		return nil, err
	}
	n.File, n.Map, n.Options, n.SkipBad, n.RejectsTo = s.From.parts()
	if n.File == nil {
		n.Options = s.Options.L
	}
	return n, s.If.conflict(s.Replace)
}

type alterLookupStmt struct {
	Name    lookupName        `parser:"'ALTER' 'LOOKUP' @@"`
	Add     *fieldsHook       `parser:"( 'ADD' '(' @@ ')'"`
	Rename  *renameClause     `parser:"| @@"`
	Column  *propertyName     `parser:"| @@"`
	Options lookupOptionsHook `parser:"'WITH' @@ )"`
}

func (s *alterLookupStmt) node() (ast.Stmt, error) {
	switch {
	case s.Rename != nil:
		return s.Rename.of(ast.KindLookup, s.Name.Ident), nil
	case s.Column != nil:
		return &ast.AlterOptions{Kind: ast.KindLookup, Name: s.Name.Ident, Property: &s.Column.Ident, Options: s.Options.L}, nil
	}
	return &ast.AlterLookup{Name: s.Name.Ident, Add: s.Add.list()}, nil
}

type alterListStmt struct {
	Name   listName       `parser:"'ALTER' 'LIST' @@"`
	Change string         `parser:"@( 'ADD' | 'REMOVE' )"`
	Values listValuesHook `parser:"@@"`
}

func (s *alterListStmt) node() (ast.Stmt, error) {
	return &ast.AlterList{Name: s.Name.Ident, Add: strings.EqualFold(s.Change, "ADD"), Values: s.Values.L}, nil
}

// listedHook reads "(" [ value { "," value } ] ")".
type listedHook struct{ L []ast.Expr }

func (h *listedHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, (*parser).openAhead, &h.L, (*parser).listed)
}

func (p *parser) listed() ([]ast.Expr, error) {
	open := spanOf(p.advance())
	if p.takePunct(")") {
		return []ast.Expr{}, nil
	}
	values, err := p.listValues()
	if err != nil {
		return nil, err
	}
	if p.tok.Type == tokText || p.tok.Type == tokInt || p.tok.Type == tokDecimal {
		return nil, p.expected("a comma or )").hint("commas stand between the values of a list")
	}
	return values, p.close(")", open)
}

type listMistake struct{}

func (*listMistake) Parse(toks *lexer.PeekingLexer) error {
	return refuse(toks, func(p *parser) error {
		f := p.expected("( and the values, or FROM 'file'")
		if p.is("AS") || p.punct("=") {
			return f.hint("a list holds values: CREATE LIST eu ('AT', 'BE'); a condition is kept as a segment")
		}
		return f.hint("write CREATE LIST eu ('AT', 'BE'), or CREATE LIST eu FROM 'eu.csv'")
	})
}

// listValuesHook is a list of values without brackets.
type listValuesHook struct{ L []ast.Expr }

func (h *listValuesHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Expr, error) {
		if p.punct("(") {
			return nil, p.expected("a value").hint("write the values without brackets: ADD 'AT', 'BE'")
		}
		return p.listValues()
	})
}

// listValues reads value { "," value }.
func (p *parser) listValues() ([]ast.Expr, error) {
	n := 0
	return listOf(func(p *parser) (ast.Expr, error) {
		if n++; n > schema.MaxListValues {
			return nil, fail(diag.Limit, spanOf(p.tok), "the statement has more than %d values", schema.MaxListValues).
				WithHint("put them into a file: CREATE LIST name FROM 'values.csv'").failure()
		}
		return p.listValue()
	})(p)
}

// listValue reads a text, a parameter or a number, which may have a minus.
func (p *parser) listValue() (ast.Expr, error) {
	first := p.tok
	if p.punct("-") {
		first = p.ahead(1)
	}
	number := numberKinds[first.Type] != 0
	if number || p.tok.Type == tokText || p.tok.Type == tokParam {
		return p.factor()
	}
	f := p.expected("a text in single quotes or a number")
	if p.nameHere() {
		return nil, f.hint("write '%s'", shorten(strings.Trim(p.tok.Value, `"`), maxShown))
	}
	return nil, f
}

const listShape = "CREATE [OR REPLACE] LIST name (value, …), or CREATE LIST name FROM 'file'"

// What people write in these statements.
var (
	setHints    = map[string]string{"SET": "the properties stand in brackets, as in TRACK: (species = 'cat')"}
	deleteHints = map[string]string{"WHERE": "one thing is deleted by its id; what fits a condition by DELETE FROM name WHERE …"}
	objectHints = map[string]string{"KEY": "an object has an id of its own, its property id", "ID": "an object has an id of its own, its property id",
		"KEEP": "objects are kept until they are deleted"}
)
