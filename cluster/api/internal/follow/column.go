package follow

import (
	"reflect"

	"github.com/musterdb/muster/query/ast"
)

// A column without an alias is called by its text. So one whose text is edited gets its old name as an alias.

// column is an item of a select list.
type column struct {
	ast.Item
	name string // that it must keep; empty if nothing knows it
}

// items returns the columns in a text. Those of the answer have their names, and so have the plain names in the list of a subquery. What
// reads the subquery then stays as it is.
func (b bound) items() (all []column) {
	outermost, _ := b.tree.(*ast.Select)
	for outermost != nil && outermost.Compound != nil {
		outermost = outermost.Compound.Left
	}
	names := map[ast.Span]string{}
	if answer := b.columns(); outermost != nil && len(answer) == len(outermost.Items) {
		for i, item := range outermost.Items {
			names[item.At] = answer[i]
		}
	}
	visitFields(reflect.ValueOf(b.tree), func(node any) bool {
		if item, isItem := node.(ast.Item); isItem && !item.Star && b.isInText(item.At) {
			name := names[item.At]
			if plain, isName := ast.Bare(item.X).(*ast.Name); isName && name == "" {
				name = plain.Parts[len(plain.Parts)-1].Name
			}
			all = append(all, column{item, name})
		}
		return true
	})
	return all
}

// hasAlias is false for an alias that the parser has made up.
func hasAlias(item ast.Item) bool {
	return item.Alias != nil && item.X != nil && item.Alias.At.Start >= item.X.Span().End
}

// keepName returns the edit that adds the alias.
func (c column) keepName(d ast.Dialect) edit {
	return edit{ast.Span{Start: c.At.End, End: c.At.End}, " AS " + spelled(c.name, d)}
}
