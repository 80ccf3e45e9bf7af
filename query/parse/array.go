package parse

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/storage/schema"
)

// quotedArray reads "(" '{a,b}' [ "::" type "[" "]" ] ")" after = ANY or <> ALL. The elements are texts, which take the type of the left
// side. They get the array's cast where that would not give the same value.
func (p *parser) quotedArray() ([]ast.Expr, error) {
	open := spanOf(p.advance())
	array := p.advance()
	var elementType postgresType
	if p.takePunct("::") {
		elementType, _ = p.postgresTypeAhead()
		for p.tok.Type == tokIdent {
			p.advance()
		}
		if !p.takePunct("[") || !p.takePunct("]") {
			return nil, p.expected("the type of an array").hint("write '{a,b}'::text[], or '{a,b}' alone")
		}
	}
	if err := p.close(")", open); err != nil {
		return nil, err
	}
	values, ok := arrayElements(lex.Unquote(array.Value), spanOf(array))
	switch {
	case !ok:
		return nil, syntax(spanOf(array), "%s is no array of one dimension", shorten(array.Value, maxShown)).hint(`write '{a,"b c"}', or IN ('a', 'b c')`)
	case len(values) > schema.MaxListValues:
		return nil, tooManyValues(spanOf(array))
	}
	name := elementType.tree
	if name == ast.TypeUUID || p.postgres() && slices.Contains([]string{"DATE", "TIMESTAMP", ast.TypeLocalTimestamp, ast.TypeReal}, name) {
		for i, x := range values {
			values[i] = &ast.TryCast{Strict: true, X: x, Type: ast.TypeName{Name: name, At: x.Span()}, At: x.Span()}
		}
	}
	return values, nil
}

const arrayBlanks = " \t\n\r\v\f"

// TextArray reads an array of one dimension as PostgreSQL writes it: {a,"b c"}. ok is false for any other text, and if an element is null.
func TextArray(text string) (elements []string, ok bool) {
	values, ok := arrayElements(text, ast.Span{})
	for _, v := range values {
		l := literalOf(v, ast.LitText)
		if l == nil {
			return nil, false
		}
		elements = append(elements, l.Text)
	}
	return elements, ok && len(values) <= schema.MaxListValues
}

// arrayElements reads the text of an array. It stops after more elements than a list may have.
func arrayElements(text string, at ast.Span) (values []ast.Expr, ok bool) {
	rest, opens := strings.CutPrefix(strings.Trim(text, arrayBlanks), "{")
	if !opens {
		return nil, false
	}
	if strings.TrimLeft(rest, arrayBlanks) == "}" {
		return nil, true
	}
	for len(values) <= schema.MaxListValues {
		element := &ast.Literal{Kind: ast.LitText, At: at}
		rest, ok = readElement(strings.TrimLeft(rest, arrayBlanks), element)
		values = append(values, element)
		if !ok || !strings.HasPrefix(rest, ",") {
			return values, ok && rest == "}"
		}
		rest = rest[1:]
	}
	return values, true
}

// readElement reads one element of an array into a literal, and returns what follows it and its blanks.
func readElement(text string, into *ast.Literal) (rest string, ok bool) {
	text, quoted := strings.CutPrefix(text, `"`)
	var value []byte
	kept, escaped := 0, false // kept is the length of value without the blanks that end it
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			i++
			value = append(value, text[i])
			kept, escaped = len(value), true
		case quoted && c == '"':
			into.Text = string(value)
			return strings.TrimLeft(text[i+1:], arrayBlanks), true
		case !quoted && strings.IndexByte(`,{}"`, c) >= 0:
			into.Text = string(value[:kept])
			if !escaped && strings.EqualFold(into.Text, "NULL") {
				into.Kind, into.Text = ast.LitNull, ""
			}
			return text[i:], kept > 0
		default:
			value = append(value, c)
			if strings.IndexByte(arrayBlanks, c) < 0 {
				kept = len(value)
			}
		}
	}
	return "", false
}
