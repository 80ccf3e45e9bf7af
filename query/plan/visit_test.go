package plan

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// nodeKinds has a nil pointer to each type of Expr and Relative.
var nodeKinds = []any{
	(*Const)(nil), (*Attr)(nil), (*Prop)(nil), (*Arith)(nil), (*AddCalendar)(nil), (*Neg)(nil), (*Call)(nil), (*Case)(nil),
	(*Cast)(nil), (*And)(nil), (*Or)(nil), (*Not)(nil), (*Cmp)(nil), (*In)(nil), (*IsNull)(nil), (*IsDistinct)(nil), (*Match)(nil),
	(*SetHas)(nil), (*SetCmp)(nil), (*Did)(nil), (*Nth)(nil), (*Agg)(nil), (*IsTrue)(nil), (*Member)(nil), (*GroupRef)(nil),
	(*TotalRef)(nil), (*Sequence)(nil), (*StepProp)(nil), (*LastOf)(nil), (*Look)(nil), (*RelRef)(nil), (*InSets)(nil),
	(*Related)(nil), (*Leads)(nil), (*SetHolds)(nil), (*OverRef)(nil), (*Statistic)(nil), (*Unnest)(nil), (*FunnelStep)(nil),
	(*Top)(nil), (*Ntile)(nil), (*Overall)(nil), (*Same)(nil), (*History)(nil),
}

// Reflection cannot list the types of a package, so this test reads the source.
func TestNodeKindsAreComplete(t *testing.T) {
	entries, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), ".go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), entry.Name(), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			method, ok := decl.(*ast.FuncDecl)
			if !ok || method.Recv == nil || method.Type.Params.NumFields() > 0 {
				continue
			}
			if method.Name.Name != "Type" && method.Name.Name != "relative" {
				continue
			}
			receiver := method.Recv.List[0].Type
			if pointer, ok := receiver.(*ast.StarExpr); ok {
				receiver = pointer.X
			}
			name := receiver.(*ast.Ident).Name
			found++
			if !slices.ContainsFunc(nodeKinds, func(kind any) bool { return reflect.TypeOf(kind).Elem().Name() == name }) {
				t.Errorf("add %s to nodeKinds", name)
			}
		}
	}
	if found != len(nodeKinds) {
		t.Errorf("the source declares %d kinds of nodes, nodeKinds has %d", found, len(nodeKinds))
	}
}

func TestVisitReportsEveryExpressionField(t *testing.T) {
	for _, kind := range nodeKinds {
		var fields filler
		q := new(Query)
		fields.fill(reflect.ValueOf(q).Elem(), "Query")

		node := reflect.New(reflect.TypeOf(kind).Elem())
		fields.fill(node.Elem(), node.Type().Elem().Name())
		switch node := node.Interface().(type) {
		case Expr:
			q.Group = append(q.Group, node)
		case Relative:
			q.Relatives = append(q.Relatives, node)
		}

		visits := map[Expr]int{}
		Visit(q, func(x Expr) { visits[x]++ })
		for _, field := range fields {
			if visits[field.value] != 1 {
				t.Fatalf("Visit reports %s %d times, want once", field.path, visits[field.value])
			}
		}
	}
}

// filler puts a distinct expression into every field that can hold one, and remembers them.
type filler []filledField

type filledField struct {
	path  string
	value Expr
}

func (f *filler) fill(v reflect.Value, path string) {
	switch v.Kind() {
	case reflect.Interface:
		if v.Type() == reflect.TypeFor[Expr]() {
			x := new(Attr)
			v.Set(reflect.ValueOf(x))
			*f = append(*f, filledField{path, x})
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem(), path)
	case reflect.Struct:
		if v.Type().PkgPath() != reflect.TypeFor[Query]().PkgPath() {
			return // the packages below this one cannot name Expr
		}
		for i := range v.NumField() {
			f.fill(v.Field(i), path+"."+v.Type().Field(i).Name)
		}
		if x, ok := v.Addr().Interface().(Expr); ok {
			*f = append(*f, filledField{path, x})
		}
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem() != reflect.TypeFor[Relative]() {
			v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		}
		for i := range v.Len() {
			f.fill(v.Index(i), path+"[]")
		}
	case reflect.Map:
		element := reflect.New(v.Type().Elem()).Elem()
		f.fill(element, path+"[]")
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), element)
	}
}
