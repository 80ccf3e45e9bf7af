package write

import (
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// Footprint bounds the cells that an update can change, as far as its text tells. Only an update that may read a column which it sets
// has one. Two such updates must not run at once if their footprints overlap.
type Footprint struct {
	base     schema.BaseID
	table    string
	assigned map[string]bool
	confined map[string]map[string]bool // by a column that is not assigned: the only values that the changed rows have in it
}

// Overlaps says whether two updates may set the same column of the same row.
func (f *Footprint) Overlaps(other *Footprint) bool {
	if f.base != other.base || f.table != other.table || !intersect(f.assigned, other.assigned) {
		return false
	}
	for column, values := range f.confined {
		if others, ok := other.confined[column]; ok && !intersect(values, others) {
			return false
		}
	}
	return true
}

func intersect(a, b map[string]bool) bool {
	if len(b) < len(a) {
		a, b = b, a
	}
	for member, isIn := range a {
		if isIn && b[member] {
			return true
		}
	}
	return false
}

// Footprint returns that of an UPDATE of the table, or nil.
func (t *Target) Footprint(s *ast.Update, params map[string]schema.Value) *Footprint {
	adding := incrementsOf(s, t.Schema, t.Key())
	if !adding.guarded && !slices.ContainsFunc(s.Set, func(a ast.Assign) bool { return t.dependsOnSnapshot(a, adding) }) {
		return nil
	}
	f := &Footprint{base: t.Schema.Base, table: t.name.Name, assigned: adding.assigned, confined: map[string]map[string]bool{}}
	t.confine(f, s.Where, params)
	return f
}

// ConflictFootprint returns the Footprint of DO UPDATE for some inserted rows, or nil.
func (p *InsertPlan) ConflictFootprint(rows [][]schema.Value) *Footprint {
	excluded := &ast.Source{Table: &ast.Ident{Name: excludedTable}}
	f := p.Footprint(&ast.Update{Table: p.name, As: p.alias, Set: p.conflictSets(), From: excluded, Where: p.stmt.OnConflict.Where}, nil)
	if f == nil {
		return nil
	}
	for _, column := range p.Key() {
		position := p.Position(column)
		f.confined[column] = map[string]bool{}
		for _, row := range rows {
			key, _ := canonicalInteger(row[position].S)
			f.confined[column][key] = true
		}
	}
	return f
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

// confine notes the terms of a condition that have the form column = constant or column IN (constants).
func (t *Target) confine(f *Footprint, condition ast.Expr, params map[string]schema.Value) {
	switch x := ast.Bare(condition).(type) {
	case *ast.Binary:
		if x.Op == ast.OpAnd {
			t.confine(f, x.X, params)
			t.confine(f, x.Y, params)
		}
		if x.Op == ast.OpEq {
			t.confineColumn(f, x.X, []ast.Expr{x.Y}, params)
		}
	case *ast.In:
		if !x.Not && x.List == nil {
			t.confineColumn(f, x.X, x.Values, params)
		}
	}
}

func (t *Target) confineColumn(f *Footprint, x ast.Expr, among []ast.Expr, params map[string]schema.Value) {
	name, isName := ast.Bare(x).(*ast.Name)
	if !isName {
		return
	}
	column, err := t.column(*t.unqualified(name))
	needsInteger := column.Type.Kind == schema.KindInt || t.integerKey && t.isLookupKey(column)
	if err != nil || f.assigned[column.Name] || !needsInteger && column.Type.Kind != schema.KindText {
		return
	}
	values := map[string]bool{}
	for _, constant := range among {
		texts := textsOfConstant(constant, params)
		if texts == nil {
			return
		}
		for _, text := range texts {
			value, isInteger := canonicalInteger(text)
			if needsInteger && !isInteger {
				return
			}
			values[value] = true
		}
	}
	f.confined[column.Name] = values
}

// textsOfConstant returns all that a text, an integer or a parameter may stand for, and nil for any other expression.
func textsOfConstant(x ast.Expr, params map[string]schema.Value) []string {
	switch x := ast.Bare(x).(type) {
	case *ast.TryCast: // drivers add these to parameters
		if len(x.Type.Args) == 0 && (x.Type.Name == schema.KindText.String() || x.Type.Name == ast.TypeVarchar) {
			return textsOfConstant(x.X, params)
		}
	case *ast.Literal:
		if _, isInteger := canonicalInteger(x.Text); x.Kind == ast.LitText || x.Kind == ast.LitInt && isInteger {
			return []string{x.Text}
		}
	case *ast.Param:
		switch v := params[x.Name]; v.Kind {
		case schema.KindInt:
			return []string{strconv.FormatInt(v.I, 10)}
		case schema.KindSet:
			return v.Set
		case schema.KindText:
			elements, _ := parse.TextArray(v.S)
			return append(elements, v.S)
		}
	}
	return nil
}

// canonicalInteger gives all ways to write an integer the same text, and leaves any other text as it is.
func canonicalInteger(text string) (_ string, isInteger bool) {
	match := quotedInteger.FindStringSubmatch(text)
	if match == nil {
		return text, false
	}
	n, err := strconv.ParseInt(match[1], 10, 64)
	if err != nil {
		return text, false
	}
	return strconv.FormatInt(n, 10), true
}
