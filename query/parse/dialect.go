package parse

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
)

// The dialect postgresql, as far as it needs no schema: the case of names, the names of columns and types, the place of nulls, and what
// binds more tightly. The tree says these in Muster's words. Functions stay calls under PostgreSQL's names, for the binder.

// StatementIn is Statement for a caller who writes a dialect. It also returns the dialect that the statement has, in which it must be
// bound. Only queries, their COPY, INSERT, UPDATE, DELETE FROM and views can have PostgreSQL's, since a stored text says its own dialect
// (ast.InPostgreSQL).
func StatementIn(text string, d ast.Dialect) (ast.Stmt, ast.Dialect, error) {
	return WithTrees(text, d, nil)
}

// WithTrees is StatementIn that reads JSON $name as if trees[name] stood there in quotes.
func WithTrees(text string, d ast.Dialect, trees map[string]string) (ast.Stmt, ast.Dialect, error) {
	asked := d
	s, err := scanText(text)
	if err == nil && d == ast.PostgreSQL && !s.takesDialect() {
		d = ast.Muster
	}
	if err != nil {
		return nil, d, err
	}
	if s.isAboutView() {
		d = s.dialectOfView(asked)
		asked = d
	}
	s.asked = asked
	s.trees = trees
	if !s.isQuery() || trees != nil {
		stmt, err := s.statement(d)
		if err != nil && asked != d {
			if definition := s.definitionInPostgreSQL(); definition != nil {
				return definition, d, nil
			}
		}
		return stmt, d, err
	}
	s.terms = termShapes
	stmt, err := cached(shapes, s, startRule{statement: true, dialect: d}, func() (ast.Stmt, error) { return s.statement(d) })
	return stmt, d, err
}

// AsPostgreSQL is WithTrees that reads a statement of any kind in the dialect postgresql. The result must not be run: it only tells what
// the expressions of a definition would be in a query.
func AsPostgreSQL(text string, trees map[string]string) (ast.Stmt, error) {
	s, err := scanText(text)
	if err != nil {
		return nil, err
	}
	s.trees = trees
	return s.statement(ast.PostgreSQL)
}

// ConditionAt is Condition for a text that replaces a part of a statement. Each node gets the span of that part.
func ConditionAt(text string, at ast.Span) (ast.Expr, error) {
	return ConditionAtIn(text, at, ast.Muster)
}

// ConditionAtIn is ConditionAt in a dialect.
func ConditionAtIn(text string, at ast.Span, d ast.Dialect) (ast.Expr, error) {
	s, err := scanText(text)
	if err != nil {
		return nil, err
	}
	x, err := s.condition(d)
	if err == nil {
		setSpans(reflect.ValueOf(x), at)
	}
	return x, err
}

func scanText(text string) (scannedText, error) {
	tokens, err := scan(text)
	return scannedText{text: text, tokens: tokens}, err
}

// statement parses the text, without the cache of whole texts.
func (s scannedText) statement(d ast.Dialect) (ast.Stmt, error) {
	buf := bufferOf(s.text, s.tokens)
	defer buf.release()
	buf.source = s
	if d == ast.PostgreSQL {
		markPostgreSQL(buf.tokens())
	}
	stmt, err := parserAt(&buf.start).statement()
	if err != nil {
		return nil, located(err, s.text)
	}
	return stmt, nil
}

// definitionInPostgreSQL parses a statement without a dialect whose expressions have syntax that only the dialect postgresql has. Each
// becomes an ast.InPostgreSQL. It returns nil for any other text.
func (s scannedText) definitionInPostgreSQL() ast.Stmt {
	buf := bufferOf(s.text, s.tokens)
	defer buf.release()
	buf.source = s
	toks := buf.tokens()
	toks[len(toks)-1].Pos.Filename = ast.PostgreSQL.String() // what is defined keeps its capitals
	stmt, err := parserAt(&buf.start).statement()
	if err != nil {
		return nil
	}
	wrapped := map[ast.Expr]ast.Expr{}
	for _, root := range ast.MeantAsInQueries(stmt) {
		at := root.Span()
		wrapped[root] = &ast.Call{Fn: ast.Ident{Name: ast.InPostgreSQL, At: at}, Args: []ast.Expr{root}, At: at}
	}
	if len(wrapped) == 0 {
		return nil
	}
	return ast.Rewrite(stmt, func(root ast.Expr) ast.Expr { return wrapped[root] })
}

// takesDialect says whether the first words are those of a statement that has a dialect. EXPLAIN JSON and EXPLAIN ENGLISH have none,
// since they translate a text for use elsewhere.
func (s scannedText) takesDialect() bool {
	first := 0
	begins := func(word string) bool { return strings.EqualFold(s.spelling(first), word) }
	for begins("EXPLAIN") || begins("ANALYZE") { // the last token is no word
		first++
	}
	return begins("(") || begins("DELETE") && strings.EqualFold(s.spelling(first+1), "FROM") || begins("COPY") && s.spelling(first+1) == "(" ||
		slices.ContainsFunc([]string{"SELECT", "WITH", "COUNT", "OVERLAP", "FUNNEL", "AFFINITY", "INSERT", "UPDATE"}, begins)
}

// markPostgreSQL puts names without quotes into lower case, and notes the dialect in the last token, which every hook's parser can see.
func markPostgreSQL(toks []lexer.Token) {
	for i := range toks {
		if toks[i].Type == tokIdent {
			toks[i].Value = strings.Map(lowerASCII, toks[i].Value)
		}
	}
	toks[len(toks)-1].Pos.Filename = ast.PostgreSQL.String()
}

func lowerASCII(c rune) rune {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// postgres says whether the text is in the dialect postgresql.
func (p *parser) postgres() bool { return len(p.toks) > 0 && p.toks[len(p.toks)-1].Pos.Filename != "" }

// inPostgreSQL reads "(" condition [ "," sum ] ")" in that dialect. Names are in lower case only if those around them are.
func (p *parser) inPostgreSQL(fn ast.Ident) (ast.Expr, error) {
	mark := &p.toks[len(p.toks)-1].Pos.Filename
	defer func(outer string) { *mark = outer }(*mark)
	*mark = ast.PostgreSQL.String()

	open := spanOf(p.advance())
	x, err := p.condition()
	args := []ast.Expr{x}
	if err == nil && p.takePunct(",") {
		x, err = p.sum()
		args = append(args, x)
	}
	if err == nil {
		err = p.close(")", open)
	}
	if err != nil {
		return nil, err
	}
	return &ast.Call{Fn: fn, Args: args, At: p.spanSince(fn.At)}, nil
}

// postgresNames take precedence over otherNames in the dialect.
var postgresNames = map[string]string{"strpos": "strpos", "regexp_like": "regexp_like"}

// postgresType is one of PostgreSQL's types: its name in the tree, and in pg_type.
type postgresType struct{ tree, catalog string }

var postgresTypes = map[string]postgresType{
	"smallint": {ast.TypeInt2, "int2"}, "int2": {ast.TypeInt2, "int2"},
	"int": {ast.TypeInt4, "int4"}, "integer": {ast.TypeInt4, "int4"}, "int4": {ast.TypeInt4, "int4"},
	"bigint": {"INT", "int8"}, "int8": {"INT", "int8"}, "numeric": {"DECIMAL", "numeric"}, "decimal": {"DECIMAL", "numeric"},
	"real": {ast.TypeReal, "float4"}, "float4": {ast.TypeReal, "float4"},
	"float": {"FLOAT", "float8"}, "float8": {"FLOAT", "float8"}, "double precision": {"FLOAT", "float8"},
	"text": {"TEXT", "text"}, "varchar": {ast.TypeVarchar, "varchar"}, "character varying": {ast.TypeVarchar, "varchar"},
	"bool": {"BOOL", "bool"}, "boolean": {"BOOL", "bool"}, "date": {"DATE", "date"}, "interval": {ast.TypeInterval, "interval"},
	"timestamptz": {"TIMESTAMP", "timestamptz"}, "timestamp with time zone": {"TIMESTAMP", "timestamptz"},
	"timestamp": {ast.TypeLocalTimestamp, "timestamp"}, "timestamp without time zone": {ast.TypeLocalTimestamp, "timestamp"},
	"uuid": {ast.TypeUUID, "uuid"}, "json": {ast.TypeJSON, "json"}, "jsonb": {ast.TypeJSONB, "jsonb"},
}

// postgresTypeAhead returns the type that the next tokens name, and how many they are; 0 if they name none.
func (p *parser) postgresTypeAhead() (t postgresType, tokens int) {
	const maxWords = 4
	name := ""
	for n := 0; n < maxWords && p.ahead(n).Type == tokIdent; n++ {
		name += strings.ToLower(p.ahead(n).Value)
		if found, ok := postgresTypes[name]; ok {
			t, tokens = found, n+1
		}
		name += " "
	}
	return t, tokens
}

// postgresCast is castTo in the dialect.
func (p *parser) postgresCast(x *ast.TryCast) (ast.Expr, error) {
	t, tokens := p.postgresTypeAhead()
	if tokens == 0 {
		return nil, p.expected("a type").
			hint("the types are smallint, integer, bigint, numeric, real, double precision, text, varchar, boolean, date, timestamp, timestamptz and interval")
	}
	x.Type = ast.TypeName{Name: t.tree, At: spanOf(p.tok)}
	p.back(p.at + tokens)
	if p.punct("[") {
		return p.arrayCast(x)
	}
	if t.tree != "DECIMAL" && t.tree != ast.TypeVarchar {
		return x, nil
	}
	err := p.typeArguments(&x.Type)
	if args := x.Type.Args; t.tree == "DECIMAL" && len(args) > 0 { // the first counts digits, and the tree has only the decimals
		x.Type.Args = append(args, 0)[1:max(2, len(args))]
	}
	if err == nil && p.punct("[") {
		return p.arrayCast(x)
	}
	return x, err
}

func isJSONB(x ast.Expr) bool {
	cast, ok := ast.Bare(x).(*ast.TryCast)
	return ok && cast.Type.Name == ast.TypeJSONB
}

// postgresConstant reads a type before a text, as in DATE '2026-04-01' and INTERVAL '30' DAY; nil if something else comes next.
func (p *parser) postgresConstant() (ast.Expr, error) {
	t, tokens := p.postgresTypeAhead()
	if tokens == 0 || p.ahead(tokens).Type != tokText {
		return nil, nil
	}
	start := spanOf(p.tok)
	p.back(p.at + tokens)
	text := &ast.Literal{Kind: ast.LitText, Text: lex.Unquote(p.tok.Value), At: spanOf(p.advance())}
	if t.tree == ast.TypeInterval && slices.ContainsFunc([]string{"year", "month", "day", "hour", "minute", "second"}, p.is) {
		if _, err := strconv.Atoi(text.Text); err != nil { // PostgreSQL would cut off what is finer than the unit
			return nil, syntax(text.At, "a whole number stands before the unit of an interval").hint("put the unit into the quotes")
		}
		text.Text += " " + p.advance().Value
	}
	return &ast.TryCast{Strict: true, X: text, Type: ast.TypeName{Name: t.tree, At: start}, At: p.spanSince(start)}, nil
}

// trimmed reads the brackets of trim([BOTH | LEADING | TRAILING] [characters] FROM x); nil if they have a list of arguments.
func (p *parser) trimmed(fn ast.Ident) (ast.Expr, error) {
	name := map[string]string{"both": "trim", "leading": "ltrim", "trailing": "rtrim"}[strings.ToLower(p.ahead(1).Value)]
	isColumn := p.wordAhead(2) != lex.From && !startsOperand(p.ahead(2)) || isPunct(p.ahead(2), "-")
	if name == "" || isColumn {
		return nil, nil
	}
	open := spanOf(p.advance())
	p.advance()
	p.take(lex.From)
	x, err := p.sum()
	args := []ast.Expr{x}
	if err == nil && p.take(lex.From) {
		x, err = p.sum()
		args = []ast.Expr{x, args[0]}
	}
	if err == nil {
		err = p.close(")", open)
	}
	return &ast.Call{Fn: ast.Ident{Name: name, At: fn.At}, Args: args, At: p.spanSince(fn.At)}, err
}

// noteFunction remembers the name under which a function was written, since its tree may no longer tell.
func (p *parser) noteFunction(x ast.Expr, name string) {
	if !p.postgres() {
		return
	}
	if c, ok := x.(*ast.Call); ok && name == "trim" {
		name = c.Fn.Name
	}
	if name == "trim" {
		name = "btrim"
	}
	if p.functionNames == nil {
		p.functionNames = map[ast.Expr]string{}
	}
	p.functionNames[x] = name
}

// postgresAlias returns PostgreSQL's name for a column without an alias, or nil if that is the name of the column that it shows.
func (p *parser) postgresAlias(x ast.Expr, at diag.Span) *ast.Ident {
	if n, ok := ast.Bare(x).(*ast.Name); ok && len(n.Parts) == 1 {
		return nil
	}
	name, _ := p.columnName(x)
	return &ast.Ident{Name: name, At: at}
}

// nameOfItem returns the name of a column that has been read in the dialect.
func nameOfItem(i ast.Item) string {
	if n, ok := ast.Bare(i.X).(*ast.Name); ok && i.Alias == nil {
		return n.Parts[len(n.Parts)-1].Name
	}
	if i.Alias == nil {
		return "?column?"
	}
	return i.Alias.Name
}

// columnName returns the name of a column. That of a column or a function is firm: it outlasts a cast or a CASE around it.
func (p *parser) columnName(x ast.Expr) (name string, firm bool) {
	if name, ok := p.functionNames[x]; ok {
		return name, true
	}
	switch x := x.(type) {
	case *ast.Paren:
		return p.columnName(x.X)
	case *ast.Name:
		return x.Parts[len(x.Parts)-1].Name, true
	case *ast.Exists:
		return "exists", true
	case *ast.Subquery:
		first := x.Query
		for first.Compound != nil {
			first = first.Compound.Left
		}
		return nameOfItem(first.Items[0]), true
	case *ast.Call:
		if x.Fn.Name == "timezone" {
			return x.Fn.Name, true
		}
	case *ast.TryCast:
		if name, firm := p.columnName(x.X); firm {
			return name, true
		}
		for _, t := range postgresTypes {
			if t.tree == x.Type.Name {
				return t.catalog, false
			}
		}
	case *ast.Case:
		if name, firm := p.columnName(x.Else); firm {
			return name, true
		}
		return "case", false
	}
	return "?column?", false
}
