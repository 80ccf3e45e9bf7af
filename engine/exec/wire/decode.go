package wire

import (
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/section"
)

// Decode returns a plan, with the look-ups and lists that it names taken from tables. It does not check types again:
// plans come from the binder of a node of the same cluster.
func Decode(encoded []byte, tables bind.Tables) (*plan.Query, Nodes, error) {
	return decode[plan.Query](encoded, nil, tables)
}

// DecodeAnswer reads what EncodeAnswer wrote, given the nodes of the plan that was encoded.
func DecodeAnswer[T any](encoded []byte, of Nodes, tables bind.Tables) (*T, error) {
	answer, _, err := decode[T](encoded, of, tables)
	return answer, err
}

func decode[T any](encoded []byte, known Nodes, tables bind.Tables) (out *T, _ Nodes, _ error) {
	d := &decoder{Decoder: section.NewDecoder(encoded), tables: tables, names: []string{""}, nodes: slices.Clip(known)}
	if d.value(reflect.ValueOf(&out).Elem()); out == nil {
		d.Fail("it is empty")
	}
	if d.refusal != nil {
		return nil, nil, d.refusal
	}
	if err := d.End(); err != nil {
		return nil, nil, fmt.Errorf("decode a plan: %w", err)
	}
	return out, d.nodes, nil
}

type decoder struct {
	*section.Decoder
	tables  bind.Tables
	names   []string
	nodes   Nodes
	depth   int
	refusal error // of bytes that are not damaged
}

func (d *decoder) refuse(why error, format string, args ...any) {
	if d.Err() == nil {
		d.refusal = fmt.Errorf("%w: %s", why, fmt.Sprintf(format, args...))
		d.Fail("refused")
	}
}

func (d *decoder) name() string {
	number := d.Count(len(d.names))
	if number == len(d.names) {
		d.names = append(d.names, string(d.Bytes(d.Left())))
	}
	return d.names[number]
}

func (d *decoder) value(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(d.Int())
	case v.CanUint():
		n := d.Uint()
		if last, enumerated := lastConstants[v.Type()]; enumerated && n > last || v.OverflowUint(n) {
			d.refuse(ErrUnknown, "%v %d", v.Type(), n)
		}
		v.SetUint(n)
	case v.CanFloat():
		v.SetFloat(math.Float64frombits(d.Fixed64()))
	case kind == reflect.Bool:
		v.SetBool(d.Bool())
	case kind == reflect.String:
		v.SetString(string(d.Bytes(d.Left())))
	case kind == reflect.Slice:
		d.slice(v)
	case kind == reflect.Map:
		d.entries(v)
	case kind == reflect.Struct:
		d.fields(v)
	case kind == reflect.Pointer:
		d.pointer(v, v.Type())
	case kind == reflect.Interface:
		d.node(v)
	default:
		d.Fail("a %v cannot be read", v.Type())
	}
}

// slice grows with what is read, so that a wrong length allocates nothing.
func (d *decoder) slice(v reflect.Value) {
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	for i, n := 0, d.Count(d.Left()); i < n && d.Err() == nil; i++ {
		v.Grow(1)
		v.SetLen(i + 1)
		d.value(v.Index(i))
	}
	v.SetCap(v.Len()) // shards share the plan, and may append to its slices
}

func (d *decoder) entries(v reflect.Value) {
	v.Set(reflect.MakeMap(v.Type()))
	for n := d.Count(d.Left()); n > 0 && d.Err() == nil; n-- {
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		d.value(key)
		d.value(value)
		v.SetMapIndex(key, value)
	}
}

func (d *decoder) fields(v reflect.Value) {
	for name := d.name(); name != "" && d.Err() == nil; name = d.name() {
		field := v.FieldByName(name)
		if !field.CanSet() {
			d.refuse(ErrUnknown, "the field %q of %v", name, v.Type())
			return
		}
		d.value(field)
	}
}

func (d *decoder) node(v reflect.Value) {
	name := d.name()
	if t := nodeTypes[name]; t != nil && t.AssignableTo(v.Type()) {
		d.pointer(v, t)
	} else if name != "" {
		d.refuse(ErrUnknown, "%q as a %v", name, v.Type())
	}
}

// pointer reads a pointer of a type into v.
func (d *decoder) pointer(v reflect.Value, t reflect.Type) {
	switch tag := d.Count(firstShared + len(d.nodes) - 1); {
	case tag == nilPointer:
	case tag >= firstShared && reflect.TypeOf(d.nodes[tag-firstShared]) == t:
		v.Set(reflect.ValueOf(d.nodes[tag-firstShared]))
	case tag >= firstShared:
		d.Fail("node %d is no %v", tag-firstShared, t)
	case d.depth == maxDepth:
		d.Fail("it is nested more than %d deep", maxDepth)
	default:
		node := reflect.New(t.Elem())
		d.depth++
		d.value(node.Elem())
		d.depth--
		d.table(node.Interface())
		d.nodes = append(d.nodes, node.Interface())
		v.Set(node)
	}
}

// table gives a node the rows that were sent as their version.
func (d *decoder) table(node any) {
	switch x := node.(type) {
	case *plan.Look:
		version := d.Uint()
		if x.Rows = d.tables.Lookup(x.Lookup); x.Rows == nil || x.Rows.Version() != version {
			d.refuse(ErrOtherTable, "version %d of look-up %d", version, x.Lookup)
		}
	case *plan.In:
		if byReference := d.Bool(); !byReference {
			return
		}
		rows := d.tables.List(x.List)
		if rows == nil || rows.Version() != x.Version || x.X == nil {
			d.refuse(ErrOtherTable, "version %d of list %d", x.Version, x.List)
			return
		}
		x.Values = rows.Values(x.X.Type().Type)
	}
}
