// Package mention finds the values of people who are being erased in texts, and in the literals of statements.
package mention

import (
	"strings"

	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/pattern"
)

// Placeholder takes the place of a value.
const Placeholder = "erased"

// Values is a set of texts. They are matched as suppressions are, ignoring case and surrounding whitespace.
type Values map[string]bool

// Of returns the set of some texts.
func Of(texts []string) Values {
	v := make(Values, len(texts))
	for _, text := range texts {
		v[normal(text)] = true
	}
	delete(v, "")
	return v
}

func normal(text string) string { return strings.ToLower(strings.TrimSpace(text)) }

// mailAddress matches an address within a longer text, such as a pattern of LIKE or "Ann <ann@example.com>".
var mailAddress = pattern.Lazy(`[\pL\pN_.+-]+@[\pL\pN.-]*[\pL\pN]`)

// Without returns a text with Placeholder for the values in it, and whether there were any. A value counts if it is the whole text. A
// mail address also counts as a part of it.
func (v Values) Without(text string) (_ string, found bool) {
	if v[normal(text)] {
		return Placeholder, true
	}
	if !strings.Contains(text, "@") {
		return text, false
	}
	text = mailAddress().ReplaceAllStringFunc(text, func(address string) string {
		if !v[normal(address)] {
			return address
		}
		found = true
		return Placeholder
	})
	return text, found
}

// WithoutInLiterals is Without for each text literal of a statement or an expression.
func (v Values) WithoutInLiterals(statement string) (_ string, found bool) {
	if !strings.Contains(statement, "'") {
		return statement, false
	}
	var out strings.Builder
	copied := 0
	for _, token := range lex.Tolerant(statement) {
		if token.Kind != lex.Text {
			continue
		}
		if text, has := v.Without(lex.Unquote(statement[token.Start:token.End])); has {
			out.WriteString(statement[copied:token.Start])
			out.WriteString(lex.Quote(text, '\''))
			copied = token.End
		}
	}
	return out.String() + statement[copied:], copied > 0
}
