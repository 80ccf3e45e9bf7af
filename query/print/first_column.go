package print

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
)

// guardSelected quotes the attribute in SELECT distinct NOT IN (…), which would be read as SELECT DISTINCT.
func (p *printer) guardSelected(items []ast.Item) {
	name, beforeNot := openingName(items, lex.Distinct)
	if beforeNot {
		p.quoted = name
	}
}

// withoutOpeningDistinct returns the columns of a SELECT, with parentheses around a first one that begins with the aggregate distinct.
func withoutOpeningDistinct(s *ast.Select) []ast.Item {
	if s.Distinct || len(s.DistinctOn) > 0 || len(s.Items) == 0 {
		return s.Items
	}
	for x := s.Items[0].X; x != nil; x, _ = leftOperand(x) {
		if a, ok := x.(*ast.Aggregate); ok && a.Fn.Name == "distinct" {
			items := slices.Clone(s.Items)
			items[0].X = &ast.Paren{X: items[0].X}
			return items
		}
	}
	return s.Items
}

// guardReturned quotes the column in WHERE first RETURNING since, which would be read as the first event called returning, and its window.
// It is called before RETURNING is written.
func (p *printer) guardReturned(items []ast.Item) {
	written := p.String()
	lastWord := lex.Lookup(written[strings.LastIndexAny(written, " -")+1:])
	if lastWord == lex.First || lastWord == lex.Last {
		p.quoted, _ = openingName(items, lex.Within, lex.Since, lex.Before, lex.During)
	}
}

// openingName returns the name with which some columns begin, if it is spelt like one of the words, and whether NOT follows it.
func openingName(items []ast.Item, words ...lex.Word) (name *ast.Name, beforeNot bool) {
	if len(items) == 0 {
		return nil, false
	}
	for x := items[0].X; x != nil; x, beforeNot = leftOperand(x) {
		if n, ok := x.(*ast.Name); ok && slices.Contains(words, lex.Lookup(n.Parts[0].Name)) {
			return n, beforeNot && len(n.Parts) == 1
		}
	}
	return nil, false
}

// leftOperand returns what stands before the operator of an expression, or nil, and whether the operator begins with NOT.
func leftOperand(x ast.Expr) (operand ast.Expr, negated bool) {
	switch x := x.(type) {
	case *ast.Binary:
		return x.X, x.Not
	case *ast.Between:
		return x.X, x.Not
	case *ast.In:
		return x.X, x.Not
	case *ast.InSubquery:
		return x.X, x.Not
	case *ast.IsNull:
		return x.X, false
	case *ast.IsDistinct:
		return x.X, false
	case *ast.Has:
		return x.X, false
	case *ast.SubsetOf:
		return x.X, false
	case *ast.InWindow:
		return x.X, false
	}
	return nil, false
}
