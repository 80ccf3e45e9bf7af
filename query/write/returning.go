package write

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// Shown returns the columns that the items of a RETURNING may read of their row, in the order of their names.
func (t *Target) Shown(items []ast.Item, opt bind.Options) (shown []CheckedColumn) {
	read := map[string]bool{}
	clause := &ast.Update{Table: t.name, As: t.alias}
	r := &columnReads{Target: t, increments: incrementsOf(clause, t.Schema, t.Key()), opt: opt}
	for _, item := range items {
		if !item.Star {
			maps.Copy(read, r.of(item.X))
			continue
		}
		for _, name := range t.columnNames() {
			read[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(read)) {
		if !t.stores(name) || t.isShadowed(name) {
			continue
		}
		if column, err := t.column(*nameAt(t.name.At, name)); err == nil {
			shown = append(shown, CheckedColumn{TargetColumn: column})
		}
	}
	return shown
}

// columnNames returns those of the stored columns, in the order of the table. They may include the Key.
func (t *Target) columnNames() (all []string) {
	switch {
	case t.Lookup != nil:
		for _, column := range t.Lookup.Columns {
			all = append(all, column.Name)
		}
	case t.Event != nil:
		for _, prop := range t.Event.Props {
			all = append(all, prop.Name)
		}
	default:
		all = append(all, "created_at")
		for _, attr := range t.Schema.Attrs {
			all = append(all, attr.Name)
		}
	}
	return all
}

// SelectOfValues returns a query for some items over one row that need not be stored. The row has only its key and the given columns.
// It adds their values to params.
func (t *Target) SelectOfValues(items []ast.Item, key []string, values map[string]schema.Value, params map[string]schema.Value) (*ast.Select, error) {
	at := t.name.At
	row := &ast.Source{Values: make([]ast.ValuesRow, 1), Alias: &ast.Ident{Name: t.rowName(), Quoted: true, At: at}, At: at}
	add := func(name string, value ast.Expr) {
		row.Columns = append(row.Columns, nameAt(at, name).Parts[0])
		row.Values[0].Values = append(row.Values[0].Values, value)
	}
	for i, name := range t.Key() {
		typ := schema.Type{Kind: schema.KindText}
		if t.integerKey {
			typ.Kind = schema.KindInt
		}
		add(name, castTo(typ, &ast.Literal{Kind: ast.LitText, Text: key[i], At: at}))
	}
	for _, name := range t.columnNames() {
		if v, isGiven := values[name]; isGiven && !slices.ContainsFunc(row.Columns, func(c ast.Ident) bool { return c.Name == name }) {
			column, err := t.column(*nameAt(at, name))
			if err != nil {
				return nil, err
			}
			add(name, t.asParameter(column, v, name+" of the row", params))
		}
	}
	q := &ast.Select{Items: items}
	q.SetInput(row)
	return q, nil
}

// asParameter returns a value as an expression of its column's type. Unless it is null, it is added to params under a name.
func (t *Target) asParameter(column TargetColumn, v schema.Value, name string, params map[string]schema.Value) ast.Expr {
	at := t.name.At
	var value ast.Expr = &ast.Literal{Kind: ast.LitNull, At: at}
	switch {
	case !v.Null():
		params[name] = v
		value = &ast.Param{Name: name, At: at}
	case column.Type.Kind == schema.KindSet: // no cast gives a null this type
		never := ast.When{Cond: t.Among(nil), Then: &ast.Call{Fn: ast.Ident{Name: "set", At: at}, At: at}}
		value = &ast.Case{Whens: []ast.When{never}, At: at}
	}
	return castTo(column.Type, value)
}
