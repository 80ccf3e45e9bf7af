package tree

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"

	"github.com/musterdb/muster/query/ast"
)

// Encode returns an expression as JSON, indented by two spaces unless it is both large and deep. Brackets, which other forms need, are left out.
// An error means that the tree is not one that the parser or Decode makes.
func Encode(x ast.Expr) ([]byte, error) {
	return encoded(func(e *encoder) { e.expr(x) })
}

// EncodeStmt returns a statement as JSON, as Encode does.
func EncodeStmt(s ast.Stmt) ([]byte, error) {
	return encoded(func(e *encoder) { e.node(reflect.ValueOf(s)) })
}

// freeLevels is the sum of the depths of all expressions up to which any tree is indented.
const freeLevels = 1 << 16

func encoded(write func(*encoder)) ([]byte, error) {
	var e encoder
	write(&e)
	if e.err != nil {
		return nil, e.err
	}
	if e.levels > freeLevels+e.Len() { // the blanks would grow as the square of the text
		return e.Bytes(), nil
	}
	var out bytes.Buffer
	if err := json.Indent(&out, e.Bytes(), "", "  "); err != nil {
		return nil, fmt.Errorf("indent a tree: %w", err)
	}
	return out.Bytes(), nil
}

// encoder writes JSON. The first error stays.
type encoder struct {
	bytes.Buffer
	depth  int
	levels int // the sum of the depths of all expressions
	err    error
}

func (e *encoder) fail(format string, args ...any) {
	if e.err == nil {
		e.err = fmt.Errorf(format, args...)
	}
}

func (e *encoder) text(s string) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(s); err != nil {
		e.fail("encode a text: %w", err)
		return
	}
	e.Write(bytes.TrimSuffix(b.Bytes(), []byte("\n")))
}

// key begins a member of an object.
func (e *encoder) key(name string) {
	if e.Bytes()[e.Len()-1] != '{' {
		e.WriteByte(',')
	}
	e.text(name)
	e.WriteByte(':')
}

// object writes an object of a kind; "" has no kind.
func (e *encoder) object(kind string, members func()) {
	e.WriteByte('{')
	if kind != "" {
		e.key("type")
		e.text(kind)
	}
	members()
	e.WriteByte('}')
}

func (e *encoder) array(n int, item func(int)) {
	e.WriteByte('[')
	for i := range n {
		if i > 0 {
			e.WriteByte(',')
		}
		item(i)
	}
	e.WriteByte(']')
}

// expr writes an expression. A tree that a program made may be deeper than JSON can be read again.
func (e *encoder) expr(x ast.Expr) {
	if e.depth++; e.depth > maxDepth {
		e.fail("the expression nests deeper than %d levels", maxDepth)
		return
	}
	e.levels += e.depth
	defer func() { e.depth-- }()
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		e.literal(x)
	case *ast.Name:
		e.object("", func() { e.key("name"); e.idents(x.Parts) })
	case *ast.Unary:
		e.unary(x)
	case *ast.Binary:
		e.binary(x)
	default:
		e.node(reflect.ValueOf(x))
	}
}

func (e *encoder) idents(parts []ast.Ident) {
	if len(parts) == 1 {
		e.text(parts[0].Name)
		return
	}
	e.array(len(parts), func(i int) { e.text(parts[i].Name) })
}

func (e *encoder) literal(l *ast.Literal) {
	switch {
	case l.Kind == ast.LitNull:
		e.WriteString("null")
	case l.Kind == ast.LitBool:
		e.WriteString(map[bool]string{true: "true", false: "false"}[l.Text == "TRUE"])
	case l.Kind == ast.LitText:
		e.text(l.Text)
	case l.Kind == ast.LitParam:
		e.expr(&ast.Param{Name: l.Text[1:]})
	case l.Interval:
		e.object("", func() { e.key("interval"); e.text(l.Text) })
	case literals[l.Kind] != "":
		e.object("", func() { e.key(literals[l.Kind]); e.text(l.Text) })
	case numberKind(l.Text) == l.Kind && json.Valid([]byte(l.Text)):
		e.WriteString(l.Text)
	default:
		e.object("", func() { e.key("number"); e.text(l.Text) })
	}
}

func (e *encoder) unary(x *ast.Unary) {
	kind := typeNot
	if x.Op == ast.OpNeg {
		kind = typeNeg
	}
	e.object(kind, func() { e.key("x"); e.expr(x.X) })
}

func (e *encoder) binary(x *ast.Binary) {
	switch x.Op {
	case ast.OpAnd:
		e.junction(typeAnd, x)
	case ast.OpOr:
		e.junction(typeOr, x)
	default:
		kind := typeCompare
		if x.Op >= ast.OpAdd {
			kind = typeArith
		}
		e.object(kind, func() {
			e.key("op")
			e.text(x.Op.String())
			if x.Not {
				e.key("not")
				e.WriteString("true")
			}
			e.key("x")
			e.expr(x.X)
			e.key("y")
			e.expr(x.Y)
		})
	}
}

// junction writes a AND b AND c, which is a tree to the left, as a list of terms.
func (e *encoder) junction(kind string, x *ast.Binary) {
	terms := []ast.Expr{x.Y}
	left := x.X
	for {
		b, ok := left.(*ast.Binary)
		if !ok || b.Op != x.Op {
			break
		}
		terms, left = append(terms, b.Y), b.X
	}
	terms = append(terms, left)
	e.object(kind, func() {
		e.key("terms")
		e.array(len(terms), func(i int) { e.expr(terms[len(terms)-1-i]) })
	})
}

// node writes what is told by its type: an object of its parts, those that say nothing left out.
func (e *encoder) node(v reflect.Value) {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() {
			e.fail("a part of the tree is missing")
			return
		}
		v = v.Elem()
	}
	kind, ok := nameByType[v.Type()]
	if !ok {
		e.fail("%s has no JSON form", v.Type())
		return
	}
	e.object(kind, func() { e.members(v) })
}

func (e *encoder) members(v reflect.Value) {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if skipped(f) || v.Field(i).IsZero() && words[f.Type] == nil {
			continue
		}
		e.key(nameOf(f))
		e.value(v.Field(i))
	}
}

// value writes a part of a node.
func (e *encoder) value(v reflect.Value) {
	t := v.Type()
	switch {
	case t == exprType:
		e.expr(v.Interface().(ast.Expr))
	case t == stmtType:
		e.node(v)
	case t == identType:
		e.text(v.Interface().(ast.Ident).Name)
	case t == nameType:
		e.idents(v.Interface().(ast.Name).Parts)
	case t == literalType:
		l := v.Interface().(ast.Literal)
		e.literal(&l)
	case words[t] != nil:
		e.text(words[t][v.Uint()])
	default:
		e.general(v)
	}
}

func (e *encoder) general(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if _, ok := nameByType[v.Type().Elem()]; ok {
			e.node(v)
			return
		}
		e.value(v.Elem())
	case reflect.Slice:
		e.array(v.Len(), func(i int) { e.value(v.Index(i)) })
	case reflect.Struct:
		e.object("", func() { e.members(v) })
	case reflect.Bool:
		e.WriteString(strconv.FormatBool(v.Bool()))
	case reflect.String:
		e.text(v.String())
	case reflect.Uint64:
		e.WriteString(strconv.FormatUint(v.Uint(), 10))
	case reflect.Int:
		e.WriteString(strconv.FormatInt(v.Int(), 10))
	default:
		e.fail("%s has no JSON form", v.Type())
	}
}
