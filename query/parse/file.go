package parse

import (
	"slices"
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/print"
)

// What stands behind FROM 'file': what becomes of the columns, how the file is written, and what to do with bad rows.

// mapping is the list of COPY.
type mapping struct {
	star bool // * comes first: the columns that the list does not mention, each to its own name
	list []ast.Assign

	by   *ast.Name // the attribute behind BY, or nil
	byAt int       // the place in the list that has it
}

// mappingHook reads * { , name = sum } | name = sum { , name = sum }, where one name may have BY attribute behind it.
type mappingHook struct{ mapping }

func (h *mappingHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.mapping, (*parser).mapping)
}

func (p *parser) mapping() (m mapping, err error) {
	if m.star = p.takePunct("*"); m.star && !p.takePunct(",") {
		return m, nil
	}
	at := -1
	m.list, err = listOf(func(p *parser) (ast.Assign, error) {
		if p.punct("*") {
			return ast.Assign{}, p.expected("a name and = with its value").hint("* comes first: (*, id = customer_id)")
		}
		if at++; isWord(p.ahead(1), "BY") {
			m.byAt = at
			return p.assignBy(&m)
		}
		return p.assign()
	})(p)
	return m, err
}

// assignBy reads name BY attribute = sum.
func (p *parser) assignBy(m *mapping) (a ast.Assign, err error) {
	if m.by != nil {
		return a, syntax(spanOf(p.ahead(1)), "BY is there twice").hint("rows find their contact by one attribute")
	}
	who, err := p.ident("contact or id")
	if err != nil {
		return a, err
	}
	if p.advance(); p.punct("=") {
		return a, p.expected("an attribute after BY").hint("write %s BY email = …", print.Name(who))
	}
	a, err = p.assign()
	m.by, a.Name = &ast.Name{Parts: a.Name.Parts}, ast.Name{Parts: []ast.Ident{who}}
	return a, err
}

// fileOptionsHook reads option { , option }.
type fileOptionsHook struct{ L []ast.Option }

func (h *fileOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.fileOptions(ast.FileOptions) })
}

// exportOptionsHook reads the options of a file that is written, with their brackets.
type exportOptionsHook struct{ L []ast.Option }

func (h *exportOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.ExportOptions) })
}

// sourceOptionsHook reads the options of the file of a segment or a list, with their brackets.
type sourceOptionsHook struct{ L []ast.Option }

func (h *sourceOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.FileOptions) })
}

// definitionOptionsHook reads the options of a list without a file, with their brackets.
type definitionOptionsHook struct{ L []ast.Option }

func (h *definitionOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.DefinitionOptions) })
}

// segmentOptionsHook reads the options of a waterfall, or of a segment without a file, with their brackets.
type segmentOptionsHook struct{ L []ast.Option }

func (h *segmentOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.SegmentOptions) })
}

// list returns the options, or none.
func (h *fileOptionsHook) list() []ast.Option {
	if h == nil {
		return nil
	}
	return h.L
}

// fileOptions reads options of which the names are known.
func (p *parser) fileOptions(known []string) (out []ast.Option, err error) {
	return listOf(func(p *parser) (ast.Option, error) {
		o, err := p.fileOption(known)
		if err != nil {
			return o, err
		}
		twice := slices.ContainsFunc(out, func(was ast.Option) bool { return was.Key.Name == o.Key.Name && optionColumn(was) == optionColumn(o) })
		mayRepeat := slices.Contains([]string{ast.OptionNull, ast.OptionAccept, ast.OptionKeepOptOuts}, o.Key.Name)
		if twice && !mayRepeat {
			return o, fail(diag.Invalid, o.At, "the option %s is there twice", o.Key.Name).WithHint("leave one of them out").failure()
		}
		out = append(out, o)
		return o, nil
	})(p)
}

// optionColumn returns the column for which one of ast.CellOptions is given, or "" if the option holds for the whole file.
func optionColumn(o ast.Option) string {
	if !slices.Contains(ast.CellOptions, o.Key.Name) {
		return ""
	}
	return o.Value[:max(0, strings.LastIndexByte(o.Value, '='))]
}

// fileOption reads name = value, or the name alone of one that is true or false.
func (p *parser) fileOption(known []string) (ast.Option, error) {
	word := p.tok
	if word.Type == tokIdent || word.Type == tokQuoted {
		if err := knownOption(identOf(word), known); err != nil {
			p.advance()
			return ast.Option{}, err
		}
	}
	readOption := p.option
	switch name := strings.ToLower(identOf(word).Name); {
	case name == ast.OptionLabels && word.Type != tokText:
		readOption = p.labels
	case ast.ListsProperties(name) && word.Type != tokText:
		readOption = p.propertiesOption
	case name == ast.OptionReplaceSince, name == ast.OptionReplaceBefore:
		readOption = p.optionOrExpression
	case ast.TakesParameter(name):
		readOption = p.optionOrParameter
	}
	o, err := readOption()
	o.Key = ast.Ident{Name: strings.ToLower(o.Key.Name), At: o.Key.At}
	return o, err
}

// optionOrExpression reads name = sum. A text or a number alone is the option's Value.
func (p *parser) optionOrExpression() (o ast.Option, err error) {
	value, after := p.ahead(2), p.ahead(3)
	isLiteral := value.Type == tokText || value.Type == tokQuoted || value.Type == tokInt
	if !isPunct(p.ahead(1), "=") || isLiteral && (isPunct(after, ",") || isPunct(after, ")")) {
		return p.option()
	}
	o.Key, err = p.ident("the name of an option")
	if err != nil {
		return o, err
	}
	p.advance()
	o.X, err = p.sum()
	o.At = p.spanSince(o.Key.At)
	return o, err
}

// propertiesOption reads option = ( [ name { , name } ] ). A name may be written as a text.
func (p *parser) propertiesOption() (ast.Option, error) {
	return p.listOption(func(p *parser) (ast.Expr, error) {
		if p.tok.Type == tokText {
			return p.file()
		}
		name, err := p.ident("the name of a property")
		return &ast.Literal{Kind: ast.LitText, Text: name.Name, At: name.At}, err
	})
}

func knownOption(key ast.Ident, known []string) error {
	if slices.Contains(known, strings.ToLower(key.Name)) {
		return nil
	}
	f := syntax(key.At, "there is no option %s", shorten(key.Name, maxShown))
	if near, ok := diag.Suggest(strings.ToLower(key.Name), known); ok {
		return f.hint("did you mean %s? The options are %s", near, oneOf(known))
	}
	return f.hint("the options are %s", oneOf(known))
}

// bracketedOptions reads ( options ) after WITH.
func (p *parser) bracketedOptions(known []string) (options []ast.Option, err error) {
	open := spanOf(p.tok)
	if err = p.needPunct("(", " and options after WITH"); err != nil {
		return nil, err
	}
	if options, err = p.fileOptions(known); err != nil {
		return nil, err
	}
	return options, p.close(")", open)
}

// sourceClause is a file of which a segment or a list is made.
type sourceClause struct {
	File    fileHook          `parser:"@@"`
	Column  columnHook        `parser:"@@?"`
	Options sourceOptionsHook `parser:"( 'WITH' @@ )?"`
	Skip    bool              `parser:"( @'ON'"`
	NoWord  onErrorMistake    `parser:"( 'ERROR' | @@ ) ( 'SKIP' | @@ ) ( 'REJECTS' ( 'TO' | @@ )"`
	Rejects fileHook          `parser:"@@ )? )?"`
	Rest    restHook          `parser:"@@"`
}

// parts returns what the statement's node has of it.
func (s *sourceClause) parts() (*ast.Literal, []ast.Assign, []ast.Option, bool, *ast.Literal) {
	return s.File.X, s.Column.L, s.Options.L, s.Skip, s.Rejects.X
}

// ended refuses what follows the source, if the statement has one: nothing may.
func (s *sourceClause) ended() error {
	if s.File.X == nil || s.Rest.p.end() {
		return nil
	}
	want := []string{"(column = …)", "WITH (…)", "ON ERROR SKIP", "the end of the statement"}
	switch {
	case s.Skip:
		want = want[3:]
	case len(s.Options.L) > 0:
		want = want[2:]
	case len(s.Column.L) > 0:
		want = want[1:]
	}
	return s.Rest.p.expected(oneOf(want)).suggest("WITH", "ON")
}

// restHook passes over all that is left, and keeps a parser that stands before it.
type restHook struct{ p *parser }

func (h *restHook) Parse(toks *lexer.PeekingLexer) error {
	h.p = parserAt(toks)
	for !toks.Peek().EOF() {
		toks.Next()
	}
	return nil
}

// columnHook reads ( name = sum ), which says where the members are.
type columnHook struct{ L []ast.Assign }

func (h *columnHook) Parse(toks *lexer.PeekingLexer) error {
	return readIf(toks, (*parser).openAhead, &h.L, func(p *parser) ([]ast.Assign, error) {
		open := spanOf(p.advance())
		a, err := p.assign()
		if err != nil {
			return nil, err
		}
		if p.punct(",") {
			return nil, p.expected(")").hint("one column says who or what is in it: (%s = …)", print.Name(a.Name.Parts[0]))
		}
		return []ast.Assign{a}, p.close(")", open)
	})
}

// onErrorMistake names the word of ON ERROR SKIP REJECTS TO that is missing.
type onErrorMistake struct{}

func (*onErrorMistake) Parse(toks *lexer.PeekingLexer) error {
	return refuse(toks, func(p *parser) error {
		switch {
		case isWord(p.prev(), "ON"):
			return p.expected("ERROR").suggest("ERROR")
		case isWord(p.prev(), "ERROR"):
			return p.expected("SKIP").suggest("SKIP")
		}
		return p.expected("TO and the name of a file").suggest("TO")
	})
}
