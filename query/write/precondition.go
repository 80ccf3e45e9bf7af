package write

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A statement decides on each row by some of its cells. These travel with the write as its precondition, and the row is evaluated again if one
// has changed. A column too many only causes a needless retry, so a name counts wherever it may mean one.

// CheckedColumn is a column of the changed table on which a statement decides.
type CheckedColumn struct {
	TargetColumn
	OnlyNull bool // it matters only whether the cell is null
}

// ShardEdits has the columns whose new values the shard computes from the stored ones, as for n = n + 1. It says of each whether the
// statement treats a null otherwise than the shard does.
type ShardEdits map[string]bool

// ShardEdits returns those of the plan.
func (p *UpdatePlan) ShardEdits() ShardEdits {
	edits := ShardEdits{}
	for _, set := range p.Sets {
		if set.Op == OpAdd || set.Op == OpRemove {
			edits[set.Attr.Name] = false
		}
	}
	for _, set := range p.RowSets {
		if set.Increments {
			edits[set.Attr.Name] = true
		}
	}
	return edits
}

// ShardEdits returns those of the update.
func (u *KeyedUpdate) ShardEdits() ShardEdits {
	edits := ShardEdits{}
	for _, set := range u.Sets {
		if set.Adds || set.Edit != OpSet {
			edits[set.Column.Name] = true
		}
	}
	return edits
}

// Checked returns the columns on which an UPDATE decides, in the order of their names. A DELETE FROM is given as one without assignments.
func (t *Target) Checked(s *ast.Update, edits ShardEdits, opt bind.Options) (checked []CheckedColumn) {
	r := &columnReads{Target: t, increments: incrementsOf(s, t.Schema, t.Key()), opt: opt}
	read := r.of(ast.Expressions(&ast.Update{From: s.From, Where: s.Where})...)
	for _, a := range s.Set {
		name := ast.Dotted(a.Name.Parts)
		own := r.of(a.X)
		if _, isEdited := edits[name]; isEdited && !t.dependsOnSnapshot(a, r.increments) {
			delete(own, name)
		}
		maps.Copy(read, own)
	}
	for name, dependsOnNull := range edits {
		if dependsOnNull && !read[name] {
			read[name] = false
		}
	}
	for _, name := range slices.Sorted(maps.Keys(read)) {
		if !t.stores(name) || t.isShadowed(name) && !namesUnqualified(s, name) {
			continue
		}
		if column, err := t.column(*nameAt(t.name.At, name)); err == nil {
			checked = append(checked, CheckedColumn{column, !read[name]})
		}
	}
	return checked
}

// SelectChecked adds some columns to the end of a query of SelectKeys.
func (t *Target) SelectChecked(rows *ast.Select, checked []CheckedColumn) {
	for _, column := range checked {
		name := nameAt(column.At, t.rowName(), column.Name)
		if t.isShadowed(column.Name) {
			name = nameAt(column.At, column.Name)
		}
		addItem(rows, name)
	}
}

// isShadowed says whether the qualified name of a column is that of another, as with name and "plan.name" in the table plan.
func (t *Target) isShadowed(column string) bool { return t.stores(t.rowName() + "." + column) }

func namesUnqualified(s *ast.Update, column string) (found bool) {
	for _, x := range ast.Expressions(s) {
		ast.Walk(x, func(x ast.Expr) bool {
			n, isName := x.(*ast.Name)
			found = found || isName && ast.Dotted(n.Parts) == column
			return !found
		})
	}
	return found
}

// Restricted returns an UPDATE or a DELETE FROM for only those of its rows that are Among some keys.
func (t *Target) Restricted(stmt ast.Stmt, keys []string) ast.Stmt {
	where := both(t.Among(keys), ChangedRows(stmt).Where)
	switch s := stmt.(type) {
	case *ast.Update:
		restricted := *s
		restricted.Where = where
		return &restricted
	case *ast.DeleteEvents:
		restricted := *s
		restricted.Where = where
		return &restricted
	case *ast.DeleteContacts:
		restricted := *s
		restricted.Where = where
		return &restricted
	}
	return stmt
}

// both returns the conjunction of two conditions, of which the second may be nil.
func both(x, y ast.Expr) ast.Expr {
	if y == nil {
		return x
	}
	return &ast.Binary{Op: ast.OpAnd, X: x, Y: &ast.Paren{X: y, At: y.Span()}, OpAt: y.Span()}
}

// stores says whether the table has a column beside its key.
func (t *Target) stores(name string) (ok bool) {
	switch {
	case slices.Contains(t.Key(), name):
	case t.Lookup != nil:
		for _, column := range t.Lookup.Columns {
			ok = ok || column.Name == name
		}
	case t.Event != nil:
		_, ok = t.Event.Prop(name)
	default:
		_, ok = t.Schema.Attr(name)
	}
	return ok
}

// columnReads collects the names that expressions may read of the changed row. Not all are columns.
type columnReads struct {
	*Target
	*increments
	opt   bind.Options
	names map[string]bool
}

func (r *columnReads) of(exprs ...ast.Expr) map[string]bool {
	r.names = map[string]bool{}
	for _, x := range exprs {
		r.eachRead(x, func(name string) { r.names[name] = true }, r.addDefinition)
	}
	return r.names
}

// addDefinition adds what stands behind a segment, a named value or the like.
func (r *columnReads) addDefinition(x ast.Expr) {
	maps.Copy(r.names, r.increments.assigned) // in case it cannot be bound outside its subquery
	if !r.IsContacts() {
		return
	}
	opt := r.opt
	opt.Differs = nil // the statement has warned already
	if _, isValue := x.(*ast.Name); isValue {
		x = &ast.IsNull{X: x, At: x.Span()}
	}
	q, err := bind.Rows(bind.ContactsTable, x, r.Schema, opt)
	if err != nil {
		return
	}
	plan.Visit(q, func(x plan.Expr) {
		if read, ok := x.(*plan.Attr); ok {
			attr, _ := r.Schema.AttrByID(read.ID)
			r.names[attr.Name] = true
		}
	})
}

// ReadsItself says whether an UPDATE has its own table in FROM or in a subquery.
func ReadsItself(s *ast.Update) bool {
	return slices.ContainsFunc(sourcesOf(s), func(from *ast.Source) bool { return from.Table != nil && from.Table.Name == s.Table.Name })
}

// ReadsWhatItSets says whether an UPDATE may read a column that it sets, other than for a change that the shard makes by itself.
func (t *Target) ReadsWhatItSets(s *ast.Update) bool {
	adding := incrementsOf(s, t.Schema, t.Key())
	return adding.guarded || slices.ContainsFunc(s.Set, func(a ast.Assign) bool { return t.dependsOnSnapshot(a, adding) })
}

// dependsOnSnapshot says whether an assignment reads an assigned column, other than for a change that the shard makes by itself.
func (t *Target) dependsOnSnapshot(a ast.Assign, adding *increments) bool {
	if !adding.mayReadAssigned(a.X) {
		return false
	}
	column, err := t.column(a.Name)
	if err != nil { // the statement may create it
		return true
	}
	isAssigned := func(x ast.Expr) bool { return t.isColumn(column.Name, x) }
	if edit, ok := t.binder.setEditOf(column.Type, a.X, isAssigned); ok {
		return adding.mayReadAssigned(edit.elements)
	}
	if elements, _, ok := selfReference(a); ok && column.Type.Kind == schema.KindSet {
		return readsRows(elements)
	}
	return adding.of(column.Type, a.X, isAssigned) == nil
}
