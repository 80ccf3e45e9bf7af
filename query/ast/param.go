package ast

import "reflect"

// ParamName returns the name, without $, of a Param or of a literal of the kind LitParam.
func ParamName(x Expr) (name string, ok bool) {
	switch x := x.(type) {
	case *Param:
		return x.Name, true
	case *Literal:
		if x.Kind == LitParam {
			return x.Text[1:], true
		}
	}
	return "", false
}

// TreeOfParam is the name of the call that JSON $name is until its tree is known. It cannot be written as a call.
const TreeOfParam = "tree of"

// TreeParam returns the parameter of JSON $name, and nil for any other expression.
func TreeParam(x Expr) *Param {
	call := CallOf(x, TreeOfParam)
	if call == nil || len(call.Args) != 1 {
		return nil
	}
	param, _ := call.Args[0].(*Param)
	return param
}

// TreeParams returns the parameter of each JSON $name in a statement.
func TreeParams(stmt Stmt) (all []*Param) {
	for _, root := range Expressions(stmt) {
		Walk(root, func(x Expr) bool {
			if param := TreeParam(x); param != nil {
				all = append(all, param)
			}
			return true
		})
	}
	return all
}

// ifParam returns a duration, a limit or the name of a file if a parameter gives it, and nil otherwise. Walk visits only those.
func ifParam(l *Literal) Expr {
	if l == nil || l.Kind != LitParam {
		return nil
	}
	return l
}

// Rewrite returns a copy of a statement or an expression. It calls replace for each expression from the outside in, also for
// durations and limits. A result other than nil takes the expression's place as it is. A *Literal may only be replaced by a *Literal.
func Rewrite[T any](tree T, replace func(Expr) Expr) T {
	rewrite(reflect.ValueOf(&tree).Elem(), replace)
	return tree
}

// rewrite puts copies in the place of all that the settable v refers to.
func rewrite(v reflect.Value, replace func(Expr) Expr) {
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if v.IsNil() {
			return
		}
		node := v.Interface()
		if x, ok := node.(Expr); ok {
			if other := replace(x); other != nil {
				v.Set(reflect.ValueOf(other))
				return
			}
		}
		copied := reflect.New(reflect.TypeOf(node).Elem())
		copied.Elem().Set(reflect.ValueOf(node).Elem())
		rewrite(copied.Elem(), replace)
		v.Set(copied)
	case reflect.Slice:
		v.Set(reflect.AppendSlice(v.Slice3(0, 0, 0), v))
		for i := range v.Len() {
			rewrite(v.Index(i), replace)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			rewrite(v.Field(i), replace)
		}
	}
}
