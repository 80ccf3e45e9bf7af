package parse

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// afterOptionName reads the = of an option of any statement. A boolean option may stand alone instead, and then means TRUE.
// The error does not repeat what follows, which may be a secret.
func (p *parser) afterOptionName(name ast.Ident) (alone bool, _ error) {
	if p.takePunct("=") {
		return false, nil
	}
	if ast.IsSwitch(strings.ToLower(name.Name)) {
		return true, nil
	}
	return false, syntax(spanOf(p.tok), "expected = after the option's name").hint("an option needs a value unless it is TRUE or FALSE")
}

// switchValue reads the TRUE or FALSE of a boolean option, unless that stands alone.
func (p *parser) switchValue(name ast.Ident, alone bool) (*ast.Literal, error) {
	if alone {
		return &ast.Literal{Kind: ast.LitBool, Text: "TRUE", At: name.At}, nil
	}
	switch {
	case p.word == lex.True, p.word == lex.False:
		return p.constant(ast.LitBool).(*ast.Literal), nil
	case name.Name == "once":
		return nil, p.expected("TRUE or FALSE").hint("write once = TRUE, or every = 7d for once in a period")
	}
	return nil, p.expected("TRUE or FALSE").hint("write %s alone, or %[1]s = FALSE", name.Name)
}

// switchIsOn is switchValue for an option whose tree has a bool.
func (p *parser) switchIsOn(name ast.Ident, alone bool) (bool, error) {
	value, err := p.switchValue(name, alone)
	return err == nil && value.Text == "TRUE", err
}
