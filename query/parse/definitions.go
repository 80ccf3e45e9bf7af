package parse

import (
	"strings"

	"github.com/alecthomas/participle/v2/lexer"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
)

// The statements and options that describe definitions, and those about the versions of segments.

const changeParts = "its parts are changed by CREATE OR REPLACE WATERFALL name AS …"

type alterWaterfallStmt struct {
	Name    waterfallName          `parser:"'ALTER' 'WATERFALL' @@"`
	Options descriptionOptionsHook `parser:"'WITH' @@"`
}

func (s *alterWaterfallStmt) node() (ast.Stmt, error) {
	return &ast.AlterOptions{Kind: ast.KindWaterfall, Name: s.Name.Ident, Options: s.Options.L}, nil
}

type versionsStmt struct {
	Verb string      `parser:"@( 'SHOW' | 'DROP' )"`
	Kind string      `parser:"'VERSIONS' 'OF' @( 'SEGMENT' | 'WATERFALL' )"`
	Name segmentName `parser:"@@"`
}

func (s *versionsStmt) node() (ast.Stmt, error) {
	kind := objectKinds[strings.ToUpper(s.Kind)]
	if strings.EqualFold(s.Verb, "DROP") {
		return &ast.DropVersions{Kind: kind, Name: s.Name.Ident}, nil
	}
	return &ast.ShowVersions{Kind: kind, Name: s.Name.Ident}, nil
}

func versionsForm(verb string) *form {
	return &form{verb + " VERSIONS OF SEGMENT | WATERFALL name", []clause{{words: verb + " VERSIONS OF SEGMENT"}}, production[versionsStmt](), nil}
}

// The options of what is named, with their brackets.
type (
	descriptionOptionsHook struct{ L []ast.Option }
	attributeOptionsHook   struct{ L []ast.Option }
	lookupOptionsHook      struct{ L []ast.Option }
	valueOptionsHook       struct{ L []ast.Option }
	eventOptionsHook       struct{ L []ast.Option }
)

func (h *descriptionOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.DescriptionOptions) })
}

func (h *attributeOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.AttributeOptions) })
}

func (h *lookupOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.LookupOptions) })
}

func (h *valueOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.ValueOptions) })
}

func (h *eventOptionsHook) Parse(toks *lexer.PeekingLexer) error {
	return read(toks, &h.L, func(p *parser) ([]ast.Option, error) { return p.bracketedOptions(ast.EventOptions) })
}

// optionOrParameter reads key = value or key = $parameter.
func (p *parser) optionOrParameter() (o ast.Option, err error) {
	if !isPunct(p.ahead(1), "=") || p.ahead(2).Type != tokParam {
		return p.option()
	}
	o.Key, err = p.ident("the name of an option")
	if err != nil {
		return o, err
	}
	p.advance()
	o.Param, err = p.key()
	o.At = p.spanSince(o.Key.At)
	return o, err
}

// labels reads labels = ( [ value { , value } ] ).
func (p *parser) labels() (ast.Option, error) {
	count := 0
	label := func(p *parser) (ast.Expr, error) {
		count++
		if count > schema.MaxLabels {
			return nil, syntax(spanOf(p.tok), "a segment has at most %d labels", schema.MaxLabels).hint("leave some out")
		}
		return p.textOrParameter("a label in single quotes", "write labels = ('sales', 'weekly'), or labels = () for none")
	}
	return p.listOption(label)
}

// listOption reads name = ( [ element { , element } ] ). One element needs no parentheses.
func (p *parser) listOption(element func(*parser) (ast.Expr, error)) (o ast.Option, err error) {
	o.Key = identOf(p.advance())
	_, err = p.afterOptionName(o.Key)
	if err != nil {
		return o, err
	}
	o.List = &ast.OptionList{}
	open := spanOf(p.tok)
	switch {
	case !p.takePunct("("):
		var only ast.Expr
		only, err = element(p)
		o.List.Values = []ast.Expr{only}
	case !p.takePunct(")"):
		o.List.Values, err = listOf(element)(p)
		if err == nil {
			err = p.close(")", open)
		}
	}
	o.At = p.spanSince(o.Key.At)
	return o, err
}
