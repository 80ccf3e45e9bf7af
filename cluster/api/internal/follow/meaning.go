package follow

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// columns returns the names of the answer's columns.
func (b bound) columns() (names []string) {
	var items []plan.Item
	if q := b.plan.Query; b.plan.Tree != nil {
		items = b.plan.Tree.Answer
	} else {
		items = q.Items[:min(q.Visible, len(q.Items))]
	}
	for _, item := range items {
		names = append(names, item.Name)
	}
	return names
}

// meaning returns a text that two bound queries share if they have the same answer. Its only names are those of the answer's columns.
func (b bound) meaning() string {
	d := describer{seen: map[any]int{}}
	fmt.Fprintf(&d, "%q ", b.columns())
	if tree := b.plan.Tree; tree != nil {
		for _, part := range []any{tree.Root, tree.Answer, tree.Columns} {
			d.describe(reflect.ValueOf(part))
		}
	} else {
		d.describe(reflect.ValueOf(b.plan.Query))
	}
	return d.String()
}

// describer writes a plan without names. It goes by reflection, so that a new operator cannot be forgotten here.
type describer struct {
	strings.Builder
	seen map[any]int // numbers the pointers, since a recursive query refers to itself
}

func (d *describer) describe(v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface:
		d.describe(v.Elem())
	case reflect.Pointer:
		if !v.IsNil() {
			d.pointer(v)
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			d.describe(v.Index(i))
		}
	case reflect.Struct:
		if constant, ok := reflect.TypeAssert[schema.Value](v); ok {
			fmt.Fprintf(d, "%+v", constant)
			break
		}
		d.WriteString(v.Type().Name())
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() && field.Type != reflect.TypeFor[plan.LookupRows]() {
				d.describe(v.Field(i))
			}
		}
	case reflect.Invalid, reflect.String, reflect.Map, reflect.Func, reflect.Chan: // names, and what follows from the rest
	default:
		fmt.Fprint(d, v.Interface())
	}
	d.WriteByte(';')
}

func (d *describer) pointer(v reflect.Value) {
	switch x := v.Interface().(type) {
	case plan.Expr:
		d.WriteString(x.Type().String() + plan.String(x))
	case *plan.Query:
		nameless := *x
		nameless.Items = slices.Clone(x.Items)
		for i := range nameless.Items {
			nameless.Items[i].Name = ""
		}
		d.WriteString(nameless.String())
	case *schema.Table:
		fmt.Fprint(d, "table", x.ID)
	default:
		if number, known := d.seen[x]; known {
			fmt.Fprint(d, "#", number)
			return
		}
		d.seen[x] = len(d.seen)
		d.describe(v.Elem())
	}
}
