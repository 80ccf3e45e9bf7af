package relational

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
)

// valueAsOf makes attribute AS OF column a column of the table that has the latter.
func (sc *scope) valueAsOf(x *ast.Call) (plan.Expr, error) {
	attribute, isName := ast.Bare(x.Args[0]).(*ast.Name)
	column, isColumn := ast.Bare(x.Args[1]).(*ast.Name)
	var t *baseTable
	if isName && isColumn {
		t = sc.tableOfColumn(column)
	}
	isOfEvents := t != nil && t.scan.Query.From != 0
	if t == nil || isOfEvents && attribute.Parts[0].Name != names.Contact || !isOfEvents && sc.hasTableOtherThan(t, attribute) {
		return nil, diag.New(diag.Invalid, x.At, "in %s, the column must be stored in a table of this SELECT, and the attribute must be of that row's contact", phrase.Expr(x)).
			WithHint("write contact.plan AS OF p.time, where p is a table of events")
	}
	own := *x
	own.Args = []ast.Expr{attribute, t.unqualified(column)}
	if !isOfEvents {
		own.Args[0] = t.unqualified(attribute)
	}
	ref, err := sc.p.addColumn(t, &own)
	if err != nil {
		return nil, err
	}
	return sc.valueOf(ref), nil
}

// tableOfColumn returns the one table of contacts or events that has a column, or nil.
func (sc *scope) tableOfColumn(column *ast.Name) *baseTable {
	holders := slices.DeleteFunc(slices.Clone(sc.tables), func(t *baseTable) bool {
		name := ast.Dotted(t.unqualified(column).Parts)
		return !slices.ContainsFunc(t.bound.Query.Items, func(item plan.Item) bool { return item.Name == name })
	})
	if len(holders) != 1 {
		return nil
	}
	return holders[0]
}

// hasTableOtherThan says whether a name is qualified by another table than t.
func (sc *scope) hasTableOtherThan(t *baseTable, n *ast.Name) bool {
	return slices.ContainsFunc(sc.tables, func(other *baseTable) bool { return other != t && other.unqualified(n) != n })
}

// unqualified returns a name without that of the table before it.
func (t *baseTable) unqualified(n *ast.Name) *ast.Name {
	if len(n.Parts) > 1 && n.Parts[0].Name == t.name {
		return &ast.Name{Parts: n.Parts[1:]}
	}
	return n
}
