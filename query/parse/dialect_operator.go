package parse

import (
	"cmp"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// PostgreSQL's own operators and spellings, which both dialects read. PostgreSQL writes most of them itself when it prints an expression,
// as postgres_fdw does with each that it sends.

// postgresComparisonAhead says whether such an operator goes on with a comparison.
func (p *parser) postgresComparisonAhead() bool {
	if p.is("ISNULL") || p.is("NOTNULL") {
		isAlias := !p.postgres() && p.inItem && (isPunct(p.ahead(1), ",") || p.wordAhead(1) == lex.From)
		return !isAlias
	}
	return p.punct("@>") || p.punct("<@") || p.punct("&&") || p.tok.Type == tokPunct && strings.Contains(p.tok.Value, "~~")
}

// hasElements returns the test of a SET for all or any of the elements of an array, or of another SET.
func hasElements(set ast.Expr, mode ast.HasMode, of ast.Expr, at ast.Span) (ast.Expr, error) {
	if !isWrittenArray(of) {
		return &ast.Has{X: set, Mode: mode, Values: []ast.Expr{ast.Bare(of)}, At: at}, nil
	}
	elements, err := elementsOf(of)
	return &ast.Has{X: set, Mode: mode, Values: elements, Bracketed: true, At: at}, err
}

func isWrittenArray(x ast.Expr) bool {
	call, ok := ast.Bare(x).(*ast.Call)
	return ok && call.Fn.Name == "array" || textLiteral(x) != nil
}

// elementsOf returns those of ARRAY[…] or '{…}', which must be some texts.
func elementsOf(array ast.Expr) ([]ast.Expr, error) {
	var elements []ast.Expr
	ok := true
	if l := textLiteral(array); l != nil {
		elements, ok = arrayElements(l.Text, l.At)
	} else {
		elements = ast.Bare(array).(*ast.Call).Args
	}
	for i, element := range elements {
		if l := textLiteral(element); l != nil {
			elements[i] = l
		}
		ok = ok && literalOf(element, ast.LitNull) == nil
	}
	if !ok || len(elements) == 0 {
		return nil, syntax(array.Span(), "a SET is compared with an array of some texts, none of which is null").hint("write tags @> '{a,b}'")
	}
	return elements, nil
}

// textLiteral returns a text in quotes, which may be cast to text; nil for anything else.
func textLiteral(x ast.Expr) *ast.Literal {
	if cast, ok := ast.Bare(x).(*ast.TryCast); ok && cast.Type.Name == "TEXT" {
		x = cast.X
	}
	return literalOf(x, ast.LitText)
}

// arrayCast reads the [] after the type of a cast. An array of texts is left as it is. The elements of another are cast one by one,
// and those of a parameter once they are known.
func (p *parser) arrayCast(x *ast.TryCast) (ast.Expr, error) {
	open := spanOf(p.advance())
	if err := p.close("]", open); err != nil {
		return nil, err
	}
	ofTexts := x.Type.Name == "TEXT" || x.Type.Name == ast.TypeVarchar
	array := writtenArray(x.X)
	if ofTexts && (array == nil || p.postgres()) {
		return x.X, nil
	}
	if !p.postgres() { // there the types have other names
		name, _, _ := strings.Cut(x.Type.Name, " ")
		x.Type.Name = cmp.Or(sqlTypes[name], name)
	}
	if param, ok := ast.Bare(x.X).(*ast.Param); ok {
		if param.Elements != nil {
			return nil, syntax(p.spanFrom(x.X), "an array parameter takes one cast").hint("leave one out")
		}
		param.Elements = &x.Type
		return x.X, nil
	}
	if array == nil {
		return nil, syntax(p.spanFrom(x.X), "only ARRAY[…] and '{…}' can be cast to an array of this type").hint("leave the cast out")
	}
	if !p.postgres() { // there '{a,b}' alone is one text
		array.Fn.Name = "set"
	}
	if ofTexts {
		return array, nil
	}
	for i, element := range array.Args {
		array.Args[i] = &ast.TryCast{Strict: true, X: element, Type: x.Type, At: element.Span()}
	}
	return array, nil
}

// skipWholeCast passes over a cast of a number of rows to an integer type, as in LIMIT 10::bigint.
func (p *parser) skipWholeCast() {
	if !p.punct("::") {
		return
	}
	if name := postgresTypes[strings.ToLower(p.ahead(1).Value)].tree; name == "INT" || name == ast.TypeInt4 {
		p.back(p.at + 2)
	}
}

// skipCatalogSchema passes over pg_catalog. before the name of a function.
func (p *parser) skipCatalogSchema() {
	if p.is("pg_catalog") && isPunct(p.ahead(1), ".") && isPunct(p.ahead(3), "(") {
		p.back(p.at + 2)
	}
}

// noLimit reads the ALL or NULL of a LIMIT that is none.
func (p *parser) noLimit() bool { return p.take(lex.All_) || p.take(lex.Null) }
