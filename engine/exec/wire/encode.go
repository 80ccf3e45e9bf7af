package wire

import (
	"fmt"
	"math"
	"reflect"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// Encoded is a plan as it is sent.
type Encoded struct {
	Bytes   []byte
	Nodes   Nodes
	Lookups map[schema.TableID]plan.LookupRows // that the receiver must have
}

// Encode encodes a plan. With wholeLists the receiver needs none of its lists.
func Encode(q *plan.Query, wholeLists bool) (Encoded, error) {
	e := newEncoder(nil, wholeLists)
	e.value(reflect.ValueOf(q))
	return Encoded{e.B, e.nodes, e.lookups}, e.err
}

// EncodeAnswer encodes the exported fields of a struct that refers to the nodes of a decoded plan.
func EncodeAnswer[T any](answer *T, of Nodes) ([]byte, error) {
	e := newEncoder(of, true)
	e.value(reflect.ValueOf(answer))
	return e.B, e.err
}

type encoder struct {
	section.Encoder
	wholeLists bool
	names      map[string]uint64
	numbers    map[any]int // of nodes
	nodes      Nodes
	lookups    map[schema.TableID]plan.LookupRows
	err        error
}

func newEncoder(known Nodes, wholeLists bool) *encoder {
	e := &encoder{wholeLists: wholeLists, names: map[string]uint64{"": 0}, numbers: map[any]int{}, lookups: map[schema.TableID]plan.LookupRows{}}
	for _, node := range known {
		e.number(node)
	}
	return e
}

func (e *encoder) number(node any) {
	e.numbers[node] = len(e.nodes)
	e.nodes = append(e.nodes, node)
}

// name writes the number of a name, and at its first use its text. The empty name ends a struct or is a nil interface.
func (e *encoder) name(name string) {
	number, used := e.names[name]
	if used {
		e.Uint(number)
		return
	}
	number = uint64(len(e.names))
	e.names[name] = number
	e.Uint(number)
	e.Bytes([]byte(name))
}

func (e *encoder) value(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.CanInt():
		e.Int(v.Int())
	case v.CanUint():
		e.Uint(v.Uint())
	case v.CanFloat():
		e.Fixed64(math.Float64bits(v.Float()))
	case kind == reflect.Bool:
		e.Bool(v.Bool())
	case kind == reflect.String:
		e.Bytes([]byte(v.String()))
	case kind == reflect.Slice:
		e.Uint(uint64(v.Len()))
		for i := range v.Len() {
			e.value(v.Index(i))
		}
	case kind == reflect.Map:
		e.Uint(uint64(v.Len()))
		for key, value := range v.Seq2() {
			e.value(key)
			e.value(value)
		}
	case kind == reflect.Struct:
		e.fields(v)
	case kind == reflect.Pointer:
		e.pointer(v)
	case kind == reflect.Interface && v.IsNil():
		e.name("")
	case kind == reflect.Interface && v.Elem().Kind() == reflect.Pointer:
		e.name(v.Elem().Type().Elem().Name())
		e.pointer(v.Elem())
	default:
		e.err = fmt.Errorf("a %v cannot be sent in a plan", v.Type())
	}
}

func (e *encoder) fields(v reflect.Value) {
	for i := range v.NumField() {
		field := v.Field(i)
		negativeZero := field.CanFloat() && math.Signbit(field.Float())
		if field.CanInterface() && (!field.IsZero() || negativeZero) {
			e.name(v.Type().Field(i).Name)
			e.value(field)
		}
	}
	e.name("")
}

func (e *encoder) pointer(v reflect.Value) {
	if v.IsNil() {
		e.Uint(nilPointer)
		return
	}
	node := v.Interface()
	if number, sent := e.numbers[node]; sent {
		e.Uint(firstShared + uint64(number))
		return
	}
	e.Uint(newPointer)
	switch x := node.(type) {
	case *plan.Look:
		e.look(*x)
	case *plan.In:
		e.in(*x)
	default:
		e.value(v.Elem())
	}
	e.number(node) // after its parts, so that no bytes can describe a cycle
}

func (e *encoder) look(x plan.Look) {
	rows := x.Rows
	if rows == nil {
		e.err = fmt.Errorf("the plan was bound without the rows of look-up %d", x.Lookup)
		return
	}
	x.Rows, e.lookups[x.Lookup] = nil, rows
	e.fields(reflect.ValueOf(x))
	e.Uint(rows.Version())
}

func (e *encoder) in(x plan.In) {
	byReference := x.List != 0 && len(x.Values) > shortList && !e.wholeLists
	if byReference {
		x.Values = nil
	}
	e.fields(reflect.ValueOf(x))
	e.Bool(byReference)
}
