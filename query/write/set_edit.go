package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// setEdit is an assignment that adds elements to a SET or removes some, written with PostgreSQL's functions of arrays.
type setEdit struct {
	op       SetOp    // OpAdd or OpRemove
	elements ast.Expr // a SET; null changes nothing
}

// setEditOf recognises a || b, array_cat, array_append, array_prepend and array_remove of the assigned column, which has the type t.
func (b *binder) setEditOf(t schema.Type, x ast.Expr, isColumn func(ast.Expr) bool) (_ setEdit, ok bool) {
	call, isCall := ast.Bare(x).(*ast.Call)
	if t.Kind != schema.KindSet || !isCall || len(call.Args) != 2 {
		return setEdit{}, false
	}
	name := call.Fn.Name
	old, given := call.Args[0], call.Args[1]
	concatenates := name == "textcat" || name == "array_cat"
	if name == "array_prepend" || concatenates && !isColumn(withoutEmptyDefault(old)) {
		old, given = given, old
	}
	edit := setEdit{op: OpAdd, elements: &ast.Call{Fn: ast.Ident{Name: "set", At: call.Fn.At}, Args: []ast.Expr{given}, At: given.Span()}}
	// The tree has no casts to arrays of texts, so a cast is that of one element.
	_, isElement := ast.Bare(given).(*ast.TryCast)
	switch {
	case concatenates && !isElement:
		edit.elements = arraysAsSets(given)
	case name == "array_remove":
		edit.op = OpRemove
	case !concatenates && name != "array_append" && name != "array_prepend":
		return setEdit{}, false
	}
	return edit, isColumn(withoutEmptyDefault(old))
}

// withoutEmptyDefault returns the x of coalesce(x, '{}'). An edit takes a null for an empty SET anyway.
func withoutEmptyDefault(x ast.Expr) ast.Expr {
	call := ast.CallOf(ast.Bare(x), "coalesce")
	if call == nil || len(call.Args) != 2 {
		return x
	}
	if set := ast.CallOf(arraysAsSets(call.Args[1]), "set"); set != nil && len(set.Args) == 0 {
		return call.Args[0]
	}
	return x
}

// editSet binds an edit in a plain UPDATE. The shard makes it, so concurrent statements lose nothing.
func (u *updater) editSet(attr schema.Attribute, edit setEdit) error {
	o, err := u.Operand(edit.elements)
	if err != nil {
		return err
	}
	if readsRows(edit.elements) {
		return diag.New(diag.NotYet, edit.elements.Span(), "only constants and parameters are added to a SET here, or removed from it").
			WithHint("write one UPDATE for each value")
	}
	if plan.Nothing(o.E) {
		o.E = constOf(schema.Value{Kind: schema.KindSet})
	}
	return u.constant(func(up *UpsertPlan) error { return u.upsertValue(up, attr, edit.op, o) })
}
