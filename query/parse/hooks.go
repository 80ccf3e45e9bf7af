package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2"
	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// The types in this file are the leaves of the grammar of statements: each reads itself with a parser of its
// own. A hook that fails moves on by a token, if there is one: participle, which runs with a
// look-ahead of 0, takes an error without progress for an absent optional part and would drop it.

// read runs a hook.
func read[T any](toks *lexer.PeekingLexer, into *T, f func(*parser) (T, error)) error {
	p := parserAt(toks)
	start := p.at
	v, err := f(p)
	if err != nil && p.at == start {
		p.at++
	}
	p.report()
	*toks = p.lexerHere()
	if err == nil {
		*into = v
	}
	return err
}

// readIf runs a hook that is one of several alternatives, if the next tokens are its own.
func readIf[T any](toks *lexer.PeekingLexer, ahead func(*parser) bool, into *T, f func(*parser) (T, error)) error {
	if !ahead(parserAt(toks)) {
		return participle.NextMatch
	}
	return read(toks, into, f)
}

// refuse runs a hook that reads nothing. Such hooks are named …Mistake and are the last of their alternatives: they say
// more about what stands there than the statement's form could.
func refuse(toks *lexer.PeekingLexer, why func(*parser) error) error {
	return read(toks, &struct{}{}, func(p *parser) (struct{}, error) { return struct{}{}, why(p) })
}

// condHook is an optional condition: none before AS OF and at the end.
type condHook struct{ X ast.Expr }

func (h *condHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, (*parser).conditionAhead, &h.X, (*parser).countCondition)
}

func (p *parser) conditionAhead() bool {
	return !p.end() && (p.word != lex.As || p.wordAhead(1) != lex.Of)
}

// needHook is a condition that must be there.
type needHook struct{ X ast.Expr }

func (h *needHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).condition)
}

// sumHook is a value.
type sumHook struct{ X ast.Expr }

func (h *sumHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).sum)
}

// keyHook is the id of a contact or an event: a text or a parameter.
type keyHook struct{ X ast.Expr }

func (h *keyHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).key)
}

func (p *parser) key() (ast.Expr, error) {
	if p.tok.Type != tokText && p.tok.Type != tokParam {
		f := p.expected("an id in single quotes")
		switch {
		case p.word == lex.For:
			f = f.hint("the id stands before FOR: UPSERT OBJECT pet 'p1' FOR 'c1'")
		case p.word == lex.Where:
			f = f.hint("one thing is named by its id; what fits a condition is deleted by DELETE FROM name WHERE …")
		case p.tok.Type == tokInt, p.nameHere():
			f = f.hint("write '%s'", shorten(strings.Trim(p.tok.Value, `"`), maxShown))
		case p.end():
			f = f.hint("write 'c1'; SELECT id FROM contacts LIMIT 10 shows some")
		}
		return nil, f
	}
	return p.factor()
}

// fileHook is the name of a file, or a parameter for it.
type fileHook struct{ X *ast.Literal }

func (h *fileHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).fileOrParam)
}

func (p *parser) fileOrParam() (*ast.Literal, error) {
	if p.tok.Type == tokParam {
		return p.paramLiteral(), nil
	}
	return p.file()
}

func (p *parser) file() (*ast.Literal, error) {
	if p.tok.Type != tokText {
		return nil, p.expected("the name of a file in single quotes").hint("put it into quotes, as in 'contacts.csv'")
	}
	t := p.advance()
	return &ast.Literal{Kind: ast.LitText, Text: lex.Unquote(t.Value), At: spanOf(t)}, nil
}

// limitHook is the number after LIMIT.
type limitHook struct{ X *ast.Literal }

func (h *limitHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, (*parser).limit)
}

func (p *parser) limit() (*ast.Literal, error) {
	if p.noLimit() {
		return nil, nil
	}
	defer p.skipWholeCast()
	if p.tok.Type == tokParam {
		return p.paramLiteral(), nil
	}
	return p.whole("a whole number after LIMIT")
}

// durationHook is a duration.
type durationHook struct{ X *ast.Literal }

func (h *durationHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.X, func(p *parser) (*ast.Literal, error) {
		return p.duration("a duration such as 400d")
	})
}

// The names, by what they name.
type (
	baseName      struct{ ast.Ident }
	attributeName struct{ ast.Ident }
	eventName     struct{ ast.Ident }
	propertyName  struct{ ast.Ident }
	segmentName   struct{ ast.Ident }
	anyName       struct{ ast.Ident }
	tableName     struct{ ast.Ident }
)

func (n *baseName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a base")
}
func (n *attributeName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of an attribute")
}
func (n *eventName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of an event")
}
func (n *propertyName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "the name of a property")
}
func (n *segmentName) Parse(t *lexer.PeekingLexer) error {
	return read(t, &n.Ident, func(p *parser) (ast.Ident, error) { return p.wholeSegment("the name of a segment") })
}
func (n *anyName) Parse(t *lexer.PeekingLexer) error {
	return read(t, &n.Ident, func(p *parser) (ast.Ident, error) {
		if isWord(p.passed(1), "SEGMENT") || isWord(p.passed(1), "EXISTS") && isWord(p.passed(3), "SEGMENT") {
			return p.wholeSegment("a name")
		}
		return p.ident("a name")
	})
}
func (n *tableName) Parse(t *lexer.PeekingLexer) error {
	return named(t, &n.Ident, "contacts or the name of an event")
}

func named(toks *lexer.PeekingLexer, into *ast.Ident, what string) error {
	return read(toks, into, func(p *parser) (ast.Ident, error) { return p.ident(what) })
}

// typeHook is a type.
type typeHook struct{ T ast.TypeName }

func (h *typeHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.T, (*parser).typeName)
}

// typeGuess maps the types of other databases to ours.
var typeGuess = map[string]string{
	"VARCHAR": "TEXT", "CHAR": "TEXT", "STRING": "TEXT", "UUID": "TEXT", "JSON": "TEXT", "NUMERIC": "DECIMAL(2)",
	"NUMBER": "DECIMAL(2)", "MONEY": "DECIMAL(2)", "DOUBLE": "FLOAT", "REAL": "FLOAT", "INTEGER": "INT",
	"BIGINT": "INT", "SMALLINT": "INT", "BOOLEAN": "BOOL", "DATETIME": "TIMESTAMP", "TIMESTAMPTZ": "TIMESTAMP",
	"TIME": "TIMESTAMP", "ARRAY": "SET", "LIST": "SET",
}

var typeNames = []string{"BOOL", "INT", "FLOAT", "DECIMAL", "TEXT", "DATE", "TIMESTAMP", "SET", "KEY"}

// typeName reads name [ "(" int { "," int } ")" ]. Whether the numbers fit the type is not its matter.
func (p *parser) typeName() (ast.TypeName, error) {
	upper := strings.ToUpper(p.tok.Value)
	if p.tok.Type != tokIdent || !contains(typeNames, upper) {
		f := p.expected("a type: " + oneOf(typeNames))
		if guess, ok := typeGuess[upper]; ok {
			return ast.TypeName{}, f.hint("write %s", guess)
		}
		return ast.TypeName{}, f.suggest(typeNames...)
	}
	t := ast.TypeName{Name: upper, At: spanOf(p.advance())}
	err := p.typeArguments(&t)
	if t.Name == "DECIMAL" && len(t.Args) == 2 && t.Args[1] <= t.Args[0] && t.Args[0] < schema.MaxScale {
		t.Args = t.Args[1:] // a DECIMAL holds 18 digits, and so also fewer
	}
	return t, err
}

// typeArguments reads [ "(" int { "," int } ")" ].
func (p *parser) typeArguments(t *ast.TypeName) error {
	if !p.punct("(") {
		return nil
	}
	open := spanOf(p.advance())
	for {
		n, err := p.count("a number of digits")
		if err != nil {
			return err
		}
		t.Args = append(t.Args, int(min(n, schema.MaxTextBytes))) // far over any scale; the binder refuses it
		if !p.takePunct(",") {
			break
		}
	}
	err := p.close(")", open)
	t.At = p.spanSince(t.At)
	return err
}

func contains(words []string, w string) bool {
	for _, x := range words {
		if x == w {
			return true
		}
	}
	return false
}

// The lists. Their elements are read by hand, commas included: participle would copy its state for each.
type (
	itemsHook   struct{ L []ast.Item }
	groupHook   struct{ L []ast.Expr }
	orderHook   struct{ L []ast.OrderItem }
	fieldsHook  struct{ L []ast.Field }
	assignsHook struct{ L []ast.Assign }
	optionsHook struct{ L []ast.Option }
)

func (h *itemsHook) Parse(t *lexer.PeekingLexer) error { return read(t, &h.L, listOf((*parser).item)) }
func (h *groupHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.L, listOf((*parser).groupTerm))
}
func (h *orderHook) Parse(t *lexer.PeekingLexer) error { return read(t, &h.L, listOf((*parser).order)) }
func (h *fieldsHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.L, listOf((*parser).field))
}
func (h *assignsHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.L, listOf((*parser).assign))
}
func (h *optionsHook) Parse(t *lexer.PeekingLexer) error {
	return read(t, &h.L, listOf((*parser).optionOrParameter))
}

// listOf reads x { , x }.
func listOf[T any](one func(*parser) (T, error)) func(*parser) ([]T, error) {
	return func(p *parser) (out []T, err error) {
		for {
			x, err := one(p)
			if err != nil {
				return nil, err
			}
			if out = append(out, x); !p.takePunct(",") {
				return out, nil
			}
		}
	}
}

// assign reads name { "." name } = sum.
func (p *parser) assign() (a ast.Assign, err error) {
	first, err := p.ident("a name and = with its value")
	if err != nil {
		return a, err
	}
	rest, err := p.suffixes()
	if err != nil {
		return a, err
	}
	a.Name.Parts = append([]ast.Ident{first}, rest...)
	if err = p.needPunct("=", " after the name"); err != nil {
		return a, err
	}
	a.X, err = p.assigned()
	return a, err
}

// assigned reads a value, or the values of a set: ('x', 'y'), tags + ('x', 'y').
func (p *parser) assigned() (ast.Expr, error) {
	if p.listAhead(0) {
		return p.setOf()
	}
	if p.nameHere() && (isPunct(p.ahead(1), "+") || isPunct(p.ahead(1), "-")) && p.listAhead(2) {
		name, err := p.ident("a name")
		if err != nil {
			return nil, err
		}
		x := &ast.Binary{Op: ast.OpAdd, X: &ast.Name{Parts: []ast.Ident{name}}, OpAt: spanOf(p.tok)}
		if p.punct("-") {
			x.Op = ast.OpSub
		}
		p.advance()
		x.Y, err = p.setOf()
		return x, err
	}
	return p.argumentValue()
}

// listAhead tells whether a bracket with several values or none stands n tokens ahead.
func (p *parser) listAhead(n int) bool {
	return isPunct(p.ahead(n), "(") && (isPunct(p.ahead(n+1), ")") || isPunct(p.ahead(n+2), ","))
}

// setOf reads the values of a set in brackets, as the function of that name has them.
func (p *parser) setOf() (ast.Expr, error) {
	x := &ast.Call{Fn: ast.Ident{Name: "set", At: spanOf(p.tok)}, At: spanOf(p.tok)}
	if isPunct(p.ahead(1), ")") {
		p.advance()
		p.advance()
		return x, nil
	}
	var err error
	x.Args, err = p.values()
	x.At = p.spanSince(x.At)
	return x, err
}

// field reads name type.
func (p *parser) field() (f ast.Field, err error) {
	if f.Name, err = p.ident("the name of a property"); err != nil {
		return f, err
	}
	f.Type, err = p.typeName()
	return f, err
}

// order reads sum [ ASC | DESC ] [ NULLS ( FIRST | LAST ) ].
func (p *parser) order() (o ast.OrderItem, err error) {
	p.inItem = true
	if o.X, err = p.condition(); err != nil {
		return o, err
	}
	if o.Desc = p.is("DESC"); o.Desc || p.is("ASC") {
		p.advance()
	}
	at := spanOf(p.tok)
	switch {
	case p.takeWords("NULLS", "FIRST"):
		o.NullsFirst, o.NullsAt = true, at
	case p.takeWords("NULLS", "LAST"):
		o.NullsAt = at
	default:
		o.NullsFirst = o.Desc && p.postgres()
	}
	return o, nil
}

// item reads one column of a select list.
func (p *parser) item() (i ast.Item, err error) {
	start := spanOf(p.tok)
	for _, part := range p.tableStar() {
		i = ast.Item{Star: true, OfBase: i.OfSchema, OfSchema: i.Of, Of: &part, At: p.spanSince(start)}
	}
	if i.Star {
		return i, nil
	}
	if p.punct("*") {
		p.advance()
		return ast.Item{Star: true, At: start}, nil
	}
	if p.word == lex.Did || p.word == lex.Never {
		return i, syntax(start, "in a select list a DID clause stands in brackets").hint("write (%s …)", p.word)
	}
	if err := p.selectTop(); err != nil {
		return i, err
	}
	p.inItem = true
	if i.X, err = p.condition(); err != nil {
		return i, err
	}
	bare := p.nameHere() && !p.word.Reserved() && (isPunct(p.ahead(1), ",") || p.wordAhead(1) == lex.From)
	if sum, ok := i.X.(*ast.Binary); bare && (!ok || sum.Op < ast.OpAdd) {
		i.X = bracketed(i.X) // else AS behind DID would name the event
	}
	clock := p.wordAhead(1) == lex.Of && p.wordAhead(2) != lex.From && startsOperand(p.ahead(2)) // AS OF behind a SELECT without a table
	if bare || !clock && p.take(lex.As) {
		alias, err := p.ident("a name after AS")
		if err != nil {
			return i, err
		}
		i.Alias = &alias
		// The clause has left this AS alone, as it does AS OF. Once printed, the alias would name its event.
		if print.EndsInDid(i.X) {
			i.X = bracketed(i.X)
		}
	} else if p.postgres() {
		i.Alias = p.postgresAlias(i.X, p.spanSince(start))
	}
	i.At = p.spanSince(start)
	return i, nil
}

// option reads key = value of a WITH list.
func (p *parser) option() (o ast.Option, err error) {
	start := spanOf(p.tok)
	if o.Key, err = p.ident("the name of an option"); err != nil {
		return o, err
	}
	alone, err := p.afterOptionName(o.Key)
	if err != nil {
		return o, err
	}
	if alone {
		return ast.Option{Key: o.Key, Value: "true", At: o.Key.At}, nil
	}
	switch kind := p.tok.Type; {
	case kind == tokText, kind == tokQuoted:
		o.Value = lex.Unquote(p.tok.Value)
	case kind == tokIdent, kind == tokInt, kind == tokMeasure && contains([]string{"quota", "changes", ast.OptionHistory}, strings.ToLower(o.Key.Name)):
		o.Value = p.tok.Value
	default:
		return o, p.expected("a text, a number or a word")
	}
	p.advance()
	o.At = p.spanSince(start)
	return o, nil
}

// whereMeant tells whether a token after the name of a table is WHERE, or what a typing mistake made of it:
// the words that may follow an attribute are left alone.
func whereMeant(t *lexer.Token) bool {
	if t.Type != tokIdent || wordOf(t) != lex.None {
		return wordOf(t) == lex.Where
	}
	_, ok := diag.Suggest(t.Value, []string{"WHERE"})
	return ok
}

// countCondition is the condition of COUNT, where people write a table first.
func (p *parser) countCondition() (ast.Expr, error) {
	switch {
	case p.word == lex.Where:
		if startsOperand(p.ahead(1)) {
			return nil, p.expected("a condition").hint("COUNT takes the condition without WHERE: COUNT country = 'PL'")
		}
	case p.tok.Type == tokIdent && !p.word.Reserved() && whereMeant(p.ahead(1)) && !p.nthAhead():
		return nil, p.expected("a condition").hint("COUNT takes the condition directly: COUNT country = 'PL'; or write SELECT count(*) FROM %s WHERE …", p.tok.Value)
	case p.word == lex.Of && p.wordAhead(1) == lex.Same:
		return nil, p.expected("a condition").hint("the statement COUNT stands before the condition COUNT OF SAME: COUNT COUNT OF SAME account_id (DID visit) >= 3")
	case p.punct("(") && isPunct(p.ahead(1), "*"):
		return nil, p.expected("a condition").hint("write SELECT count(*) FROM contacts")
	}
	return p.condition()
}
