package relational

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// PlanSelect plans a SELECT as a tree of operators. Errors are *diag.Error without the statement's text, unless ctx has ended.
//
// The key of a look-up has the type of its property. Keys are stored as texts, and a statement
// may also treat them as such: one that is legal only with TEXT keys gets those, and so does one that compares a key with a text.
func PlanSelect(ctx context.Context, s *ast.Select, sch *schema.Schema, opt bind.Options) (*Plan, error) {
	var keys []string
	for i := range sch.Tables {
		if t := &sch.Tables[i]; bind.HasIntegerKey(t, sch, opt.Tables) {
			keys = append(keys, t.Key)
		}
	}
	integerKeys := keys != nil && !comparesWithText(s, withAliases(s, keys), opt.Params)
	p, err := newPlan(ctx, s, sch, opt, integerKeys)
	if err == nil || keys == nil || ctx.Err() != nil {
		return p, err
	}
	p, otherErr := newPlan(ctx, s, sch, opt, !integerKeys)
	if otherErr != nil {
		return nil, err
	}
	return p, nil
}

// withAliases returns the names of some columns, and those under which the statement may pass them on.
func withAliases(s *ast.Select, columns []string) map[string]bool {
	all := map[string]bool{}
	for _, name := range columns {
		all[name] = true
	}
	selects := ast.Selects(s)
	for range min(len(selects), maxRelations) { // each round follows the names through at least one SELECT
		before := len(all)
		for _, q := range selects {
			for _, item := range q.Items {
				if item.Alias != nil && passesOn(item.X, all) {
					all[item.Alias.Name] = true
				}
			}
			for _, named := range q.With {
				addColumnList(all, named.Columns, named.Query)
			}
			addColumnLists(all, q.Source)
		}
		if len(all) == before {
			break
		}
	}
	return all
}

// addColumnLists is addColumnList for each table of a FROM, which may be nil.
func addColumnLists(all map[string]bool, from *ast.Source) {
	switch {
	case from == nil:
	case from.Join != nil:
		addColumnLists(all, from.Join.Left)
		addColumnLists(all, from.Join.Right)
	case from.Table != nil || from.Query != nil:
		addColumnList(all, from.Columns, from.Query)
	}
}

// addColumnList adds those new names for the columns of a SELECT, or of a table if that is nil, that may stand for one of all.
func addColumnList(all map[string]bool, list []ast.Ident, of *ast.Select) {
	for i, name := range list {
		if of == nil || i >= len(of.Items) || of.Items[i].Star || passesOn(of.Items[i].X, all) {
			all[name.Name] = true
		}
	}
}

// passesOn says whether an expression is one of some columns, or picks one of its values.
func passesOn(x ast.Expr, columns map[string]bool) bool {
	switch x := ast.Bare(x).(type) {
	case *ast.Name:
		return columns[x.Parts[len(x.Parts)-1].Name]
	case *ast.Aggregate:
		return (x.Fn.Name == "min" || x.Fn.Name == "max") && passesOn(x.Argument(), columns)
	case *ast.Call:
		return x.Fn.Name == "coalesce" && slices.ContainsFunc(x.Args, func(arg ast.Expr) bool { return passesOn(arg, columns) })
	}
	return false
}

// comparesWithText says whether a column with one of some names stands opposite to a constant text. Beside an INT that text would be
// read as a number, which has another order.
func comparesWithText(s *ast.Select, columns map[string]bool, params map[string]schema.Value) (found bool) {
	isColumn := func(x ast.Expr) bool { return passesOn(x, columns) }
	isText := func(x ast.Expr) bool {
		switch x := ast.Bare(x).(type) {
		case *ast.Literal:
			return x.Kind == ast.LitText
		case *ast.Param:
			return params[x.Name].Kind == schema.KindText
		}
		return false
	}
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			switch x := x.(type) {
			case *ast.Binary:
				found = found || isColumn(x.X) && isText(x.Y) || isText(x.X) && isColumn(x.Y)
			case *ast.Between:
				found = found || isColumn(x.X) && isText(x.Lo)
			case *ast.In:
				found = found || isColumn(x.X) && slices.ContainsFunc(x.Values, isText)
			}
			return !found
		})
	}
	return found
}
