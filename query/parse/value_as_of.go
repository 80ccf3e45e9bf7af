package parse

import "github.com/musterdb/muster/query/ast"

// withAsOf reads the AS OF column that may follow a name. Any other AS OF is left to the statement, whose instant cannot be a column.
func (p *parser) withAsOf(name *ast.Name) (ast.Expr, error) {
	if !p.is("AS") || !isWord(p.ahead(1), "OF") || !p.columnAfterAsOf() {
		return name, nil
	}
	at := spanOf(p.advance())
	p.advance()
	first := identOf(p.advance())
	rest, err := p.suffixes()
	column := &ast.Name{Parts: append([]ast.Ident{first}, rest...)}
	return &ast.Call{Fn: ast.Ident{Name: ast.ValueAsOf, At: at}, Args: []ast.Expr{name, column}, At: p.spanFrom(name)}, err
}

// columnAfterAsOf says whether the next two tokens are followed by a name.
func (p *parser) columnAfterAsOf() bool {
	first, next := p.ahead(2), p.ahead(3)
	if isPunct(next, "(") || isPunct(next, "[") || isWord(next, "OF") { // a call, a row of a look-up, or COUNT OF SAME
		return false
	}
	if first.Type != tokIdent {
		return first.Type == tokQuoted
	}
	isTypedText := next.Type == tokText || isWord(p.ahead(4), "TIME") && isWord(p.ahead(5), "ZONE") && isWord(first, "TIMESTAMP")
	return !isTypedText && !wordOf(first).Reserved() && !ast.BeginsInstant(first.Value)
}
