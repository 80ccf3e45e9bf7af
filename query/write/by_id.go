package write

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
)

// WithoutContacts returns the query of an UPDATE contacts … FROM (SELECT …) without the table contacts, if WHERE equates their id with
// a column of the subselect. rows is the query with that table, and ends with the checked cells. The result has the same items, and
// binds only if nothing else reads the contacts. It is nil for any other form.
//
// areStored says that the ids are read from the contacts. Otherwise the caller must leave out those that no contact has.
func (t *Target) WithoutContacts(stmt *ast.Update, rows *ast.Select, checked []CheckedColumn) (_ *ast.Select, areStored bool) {
	if !t.IsContacts() || stmt.From == nil || stmt.From.Query == nil || stmt.From.Lateral {
		return nil, false
	}
	id, rest := t.takeEqualityOfID(stmt.Where)
	if id == nil {
		return nil, false
	}
	out := &ast.Select{Items: slices.Clone(rows.Items), Where: rest}
	out.Items[0].X = id
	source := *stmt.From
	own := ownRowsOf(&source, id.Parts[len(id.Parts)-1].Name)
	if own == nil && len(checked) > 0 {
		return nil, false
	}
	// The subselect reads the checked cells together with the values that it computes from them.
	for i, column := range checked {
		alias := ast.Ident{Name: "checked column " + strconv.Itoa(i+1), Quoted: true, At: column.At}
		own.Items = append(own.Items, ast.Item{X: nameAt(column.At, cmp.Or(own.As, &own.From).Name, column.Name), Alias: &alias, At: column.At})
		out.Items[len(out.Items)-len(checked)+i].X = nameAt(column.At, alias.Name)
		source.Query = own
	}
	out.SetInput(&source)
	return out, own != nil
}

// ownRowsOf returns a copy of a subselect if it reads the contacts alone, and one of its columns is their id. Otherwise it returns nil.
func ownRowsOf(source *ast.Source, column string) *ast.Select {
	q := withoutNaming(source.Query)
	isRenamed := func(named ast.NamedSelect) bool { return named.Name.Name == bind.ContactsTable }
	if source.Columns != nil || q.Source != nil || q.Compound != nil || q.From.Name != bind.ContactsTable || slices.ContainsFunc(q.With, isRenamed) {
		return nil
	}
	isID := func(item ast.Item) bool {
		n, isName := item.X.(*ast.Name)
		if !isName || cmp.Or(item.Alias, &n.Parts[len(n.Parts)-1]).Name != column {
			return false
		}
		return ast.Dotted(n.Parts) == "id" || ast.Dotted(n.Parts) == cmp.Or(q.As, &q.From).Name+".id"
	}
	if !slices.ContainsFunc(q.Items, isID) {
		return nil
	}
	own := *q
	own.Items = slices.Clone(q.Items)
	return &own
}

// withoutNaming returns the query that WITH name AS (query) SELECT * FROM name stands for, and any other as it is.
func withoutNaming(q *ast.Select) *ast.Select {
	i := slices.IndexFunc(q.With, func(named ast.NamedSelect) bool { return named.Name.Name == q.From.Name })
	bare := ast.Select{With: q.With, Items: q.Items, From: q.From}
	if i < 0 || len(q.Items) != 1 || !q.Items[0].Star || !reflect.DeepEqual(*q, bare) || q.With[i].Recursive || q.With[i].Columns != nil {
		return q
	}
	named := *q.With[i].Query
	named.With = slices.Concat(q.With[:i], named.With)
	return &named
}

// takeEqualityOfID returns the column that one of the ANDs of a condition equates with the id, and the other ANDs. Either may be nil.
func (t *Target) takeEqualityOfID(condition ast.Expr) (id *ast.Name, rest ast.Expr) {
	both, isBinary := ast.Bare(condition).(*ast.Binary)
	if !isBinary || both.Op != ast.OpEq && both.Op != ast.OpAnd {
		return nil, condition
	}
	for _, sides := range [][2]ast.Expr{{both.X, both.Y}, {both.Y, both.X}} {
		one, other := sides[0], sides[1]
		if name, isName := ast.Bare(other).(*ast.Name); both.Op == ast.OpEq && isName && t.isColumn("id", one) && !t.isColumn("id", other) {
			return name, nil
		}
		if both.Op == ast.OpEq {
			continue
		}
		switch id, rest := t.takeEqualityOfID(one); {
		case id != nil && rest == nil:
			return id, other
		case id != nil:
			return id, &ast.Binary{Op: ast.OpAnd, X: rest, Y: other, OpAt: both.OpAt}
		}
	}
	return nil, condition
}
