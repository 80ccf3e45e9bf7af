package tree

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
)

// maxDepth bounds how deep a JSON tree may nest. The language's own limit is lower and holds when the printed
// text is parsed.
const maxDepth = 2_000

// Decode reads an expression. Errors are *diag.Error without a place in the text; they name the place in the tree,
// such as terms[1].selector. What is decoded can be printed; print and parse it before anything else looks at it.
func Decode(text []byte) (ast.Expr, error) {
	v, err := parse(text)
	if err != nil {
		return nil, err
	}
	return (&decoder{}).expr(v)
}

// DecodeStmt reads a statement, as Decode does.
func DecodeStmt(text []byte) (ast.Stmt, error) {
	v, err := parse(text)
	if err != nil {
		return nil, err
	}
	d := &decoder{}
	x, err := d.kind(v, stmtByName, "statement")
	if err != nil {
		return nil, err
	}
	return x.Interface().(ast.Stmt), nil
}

func parse(text []byte) (any, error) {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, diag.New(diag.Syntax, diag.Span{}, "the JSON tree is empty")
		}
		return nil, diag.New(diag.Syntax, diag.Span{}, "the JSON tree is not JSON: %v", err)
	}
	if dec.More() {
		return nil, diag.New(diag.Syntax, diag.Span{}, "after the JSON tree stands something else")
	}
	return v, nil
}

// decoder knows where in the tree it is.
type decoder struct{ path []string }

func (d *decoder) fail(format string, args ...any) *diag.Error {
	where := "the tree"
	if len(d.path) > 0 {
		where = strings.TrimPrefix(strings.Join(d.path, ""), ".")
	}
	const most = 200
	if len(where) > most {
		where = "…" + where[len(where)-most:]
	}
	return diag.New(diag.Invalid, diag.Span{}, "JSON tree: %s %s", where, fmt.Sprintf(format, args...))
}

// at decodes a part.
func (d *decoder) at(step string, f func() error) error {
	if len(d.path) >= maxDepth {
		return d.fail("nests deeper than %d levels", maxDepth)
	}
	d.path = append(d.path, step)
	defer func() { d.path = d.path[:len(d.path)-1] }()
	return f()
}

func (d *decoder) object(v any) (map[string]any, error) {
	o, ok := v.(map[string]any)
	if !ok {
		return nil, d.fail("must be an object")
	}
	return o, nil
}

// expr reads an expression: a JSON value is a literal, an object tells by its members what it is.
func (d *decoder) expr(v any) (ast.Expr, error) {
	if digits, isNegative := strings.CutPrefix(numberText(v), "-"); isNegative {
		number, err := d.number(digits)
		return &ast.Unary{Op: ast.OpNeg, X: number}, err
	}
	o, ok := v.(map[string]any)
	if !ok {
		return d.literal(v)
	}
	if _, ok := o["type"]; !ok {
		return d.untyped(o)
	}
	switch o["type"] {
	case typeAnd, typeOr:
		return d.junction(o)
	case typeNot, typeNeg:
		return d.unary(o)
	case typeCompare, typeArith:
		return d.binary(o)
	}
	x, err := d.kind(v, exprByName, "expression")
	if err != nil {
		return nil, err
	}
	return withWritableList(x.Interface().(ast.Expr)), nil
}

// numberText returns the text of 5 or {"number": "5"}, and "" for anything else.
func numberText(v any) string {
	if o, ok := v.(map[string]any); ok && len(o) == 1 {
		text, _ := o["number"].(string)
		return text
	}
	number, _ := v.(json.Number)
	return number.String()
}

// withWritableList gives IN and HAS the form that a text has for their number of values.
func withWritableList(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.In:
		if len(x.Values) == 0 && x.List == nil {
			return ast.InNothing(x)
		}
	case *ast.Has:
		if len(x.Values) == 0 {
			return ast.HasNothing(x)
		}
		x.Bracketed = x.Bracketed || len(x.Values) > 1
	}
	return x
}

// untyped reads {"name": …} and the literals that JSON has no value for.
func (d *decoder) untyped(o map[string]any) (ast.Expr, error) {
	if len(o) == 1 {
		if n, ok := o["name"]; ok {
			parts, err := d.idents(n)
			return &ast.Name{Parts: parts}, err
		}
		return d.literal(o)
	}
	return nil, d.fail(`needs a member "type"`)
}

func (d *decoder) literal(v any) (*ast.Literal, error) {
	switch v := v.(type) {
	case nil:
		return &ast.Literal{Kind: ast.LitNull}, nil
	case bool:
		return &ast.Literal{Kind: ast.LitBool, Text: map[bool]string{true: "TRUE", false: "FALSE"}[v]}, nil
	case string:
		return &ast.Literal{Kind: ast.LitText, Text: v}, nil
	case json.Number:
		return d.number(v.String())
	case map[string]any:
		return d.wrapped(v)
	}
	return nil, d.fail("must be a value or an object")
}

// wrapped reads {"duration": "30d"}, {"percent": "40"}, {"number": "007"}, and a parameter in the place of a literal.
func (d *decoder) wrapped(o map[string]any) (*ast.Literal, error) {
	if name, ok := o["name"].(string); ok && o["type"] == "param" && len(o) == 2 {
		return &ast.Literal{Kind: ast.LitParam, Text: "$" + name}, nil
	}
	for kind, name := range literals {
		if text, ok := o[name].(string); ok && len(o) == 1 {
			return &ast.Literal{Kind: kind, Text: text}, nil
		}
	}
	if text, ok := o["interval"].(string); ok && len(o) == 1 {
		return &ast.Literal{Kind: ast.LitDuration, Interval: true, Text: text}, nil
	}
	if text, ok := o["number"].(string); ok && len(o) == 1 {
		return d.number(text)
	}
	return nil, d.fail(`must be a value, or {"duration": "30d"}, {"percent": "40"} or {"number": "1"}`)
}

// number reads a number without a sign; a negative one is the negative of a number.
func (d *decoder) number(text string) (*ast.Literal, error) {
	if strings.HasPrefix(text, "-") {
		return nil, d.fail("must not be negative")
	}
	if strings.Trim(text, "0123456789.eE+-") != "" || text == "" {
		return nil, d.fail("must be a number")
	}
	return &ast.Literal{Kind: numberKind(text), Text: text}, nil
}

// numberKind is the kind of literal that a number's text makes.
func numberKind(text string) ast.LitKind {
	switch {
	case strings.ContainsAny(text, "eE"):
		return ast.LitFloat
	case strings.Contains(text, "."):
		return ast.LitDecimal
	}
	return ast.LitInt
}

// idents reads a name: a text, or an array of the parts of a dotted one.
func (d *decoder) idents(v any) ([]ast.Ident, error) {
	list, ok := v.([]any)
	if !ok {
		list = []any{v}
	}
	var out []ast.Ident
	for _, part := range list {
		s, ok := part.(string)
		if !ok || s == "" {
			return nil, d.fail("must be a name, or an array of names")
		}
		out = append(out, ast.Ident{Name: s, Quoted: true}) // a name, whatever words it looks like
	}
	if len(out) == 0 {
		return nil, d.fail("must not be empty")
	}
	return out, nil
}

// operand reads a member of an object as an expression.
func (d *decoder) operand(o map[string]any, name string) (x ast.Expr, err error) {
	v, ok := o[name]
	if !ok {
		return nil, d.fail("needs a member %q", name)
	}
	err = d.at("."+name, func() error { x, err = d.expr(v); return err })
	return x, err
}

// only refuses members that are not among the known ones.
func (d *decoder) only(o map[string]any, known ...string) error {
	for _, name := range slices.Sorted(maps.Keys(o)) {
		if name == "type" || slices.Contains(known, name) {
			continue
		}
		e := d.fail("has no member %q", clip(name))
		if near, ok := diag.Suggest(name, known); ok {
			return e.WithHint("did you mean %q?", near)
		}
		return e.WithHint("the members are %s", strings.Join(known, ", "))
	}
	return nil
}

func clip(s string) string {
	const most = 60
	if len(s) > most {
		return strings.ToValidUTF8(s[:most], "") + "…"
	}
	return s
}

func (d *decoder) junction(o map[string]any) (ast.Expr, error) {
	if err := d.only(o, "terms"); err != nil {
		return nil, err
	}
	terms, ok := o["terms"].([]any)
	if !ok {
		return nil, d.fail("needs an array of terms")
	}
	if len(terms) == 0 {
		return d.literal(o["type"] == typeAnd)
	}
	op := ast.OpAnd
	if o["type"] == typeOr {
		op = ast.OpOr
	}
	var out ast.Expr
	for i, t := range terms {
		err := d.at(fmt.Sprintf(".terms[%d]", i), func() error {
			x, err := d.expr(t)
			if i == 0 {
				out = x
			} else {
				out = &ast.Binary{Op: op, X: out, Y: x}
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (d *decoder) unary(o map[string]any) (ast.Expr, error) {
	if err := d.only(o, "x"); err != nil {
		return nil, err
	}
	x, err := d.operand(o, "x")
	op := ast.OpNot
	if o["type"] == typeNeg {
		op = ast.OpNeg
	}
	return &ast.Unary{Op: op, X: x}, err
}

func (d *decoder) binary(o map[string]any) (ast.Expr, error) {
	if err := d.only(o, "op", "not", "x", "y"); err != nil {
		return nil, err
	}
	op, err := d.op(o)
	if err != nil {
		return nil, err
	}
	not, _ := o["not"].(bool)
	if not && (op < ast.OpLike || op >= ast.OpAdd) {
		return nil, d.fail(`%q takes no "not"`, op)
	}
	x, err := d.operand(o, "x")
	if err != nil {
		return nil, err
	}
	y, err := d.operand(o, "y")
	return &ast.Binary{Op: op, Not: not, X: x, Y: y}, err
}

// otherNotEqual is read as <>, as it is in a statement. The schema has only the canonical spelling.
const otherNotEqual = "!="

func (d *decoder) op(o map[string]any) (ast.Op, error) {
	first, last := ast.OpEq, ast.OpContains
	if o["type"] == typeArith {
		first, last = ast.OpAdd, ast.OpDiv
	}
	if o["op"] == otherNotEqual && first == ast.OpEq {
		return ast.OpNe, nil
	}
	var known []string
	for op := first; op <= last; op++ {
		if o["op"] == op.String() {
			return op, nil
		}
		known = append(known, op.String())
	}
	return 0, d.fail("needs an op: one of %s", strings.Join(known, " "))
}

// kind reads a node whose type says what it is, as a pointer to it.
func (d *decoder) kind(v any, known map[string]reflect.Type, what string) (reflect.Value, error) {
	o, err := d.object(v)
	if err != nil {
		return reflect.Value{}, err
	}
	name, _ := o["type"].(string)
	t, ok := known[name]
	if !ok {
		return reflect.Value{}, d.unknownKind(name, known, what)
	}
	out := reflect.New(t)
	return out, d.members(out.Elem(), o)
}

// unknownKind is the error of a type that is none, or that of a whole statement where a condition should stand.
func (d *decoder) unknownKind(name string, known map[string]reflect.Type, what string) error {
	e := d.fail("has the type %q, which is no %s", clip(name), what)
	if _, ok := stmtByName[name]; ok {
		return e.WithHint("that is a whole statement, as EXPLAIN FORMAT JSON shows it; give its condition alone, which stands under \"where\"")
	}
	types := append(slices.Sorted(maps.Keys(known)), ownTypes...)
	if near, ok := diag.Suggest(name, types); ok {
		return e.WithHint("did you mean %q?", near)
	}
	return e.WithHint("the types are listed in the JSON Schema of trees, docs/reference/tree.schema.json")
}

// members reads the parts of a node and checks that it is whole.
func (d *decoder) members(v reflect.Value, o map[string]any) error {
	var known []string
	for i := range v.NumField() {
		f := v.Type().Field(i)
		if skipped(f) {
			continue
		}
		name := nameOf(f)
		known = append(known, name)
		part, ok := o[name]
		if !ok {
			continue
		}
		if err := d.at("."+name, func() error { return d.value(v.Field(i), part) }); err != nil {
			return err
		}
		if f.Name == "Fn" {
			v.Field(i).FieldByName("Quoted").SetBool(false) // the language's own word
		}
	}
	if err := d.only(o, known...); err != nil {
		return err
	}
	if missing := missing(v); missing != "" {
		return d.fail("needs %s", missing)
	}
	return nil
}

// value reads a part of a node.
func (d *decoder) value(to reflect.Value, v any) error {
	t := to.Type()
	switch {
	case t == exprType:
		x, err := d.expr(v)
		if err == nil {
			to.Set(reflect.ValueOf(x))
		}
		return err
	case t == stmtType:
		x, err := d.kind(v, stmtByName, "statement")
		if err == nil {
			to.Set(x)
		}
		return err
	case t == identType, t == nameType:
		parts, err := d.idents(v)
		switch {
		case err != nil:
			return err
		case t == nameType:
			to.Set(reflect.ValueOf(ast.Name{Parts: parts}))
		case len(parts) > 1:
			return d.fail("must be one name")
		default:
			to.Set(reflect.ValueOf(parts[0]))
		}
		return nil
	case t == literalType:
		l, err := d.literal(v)
		if err == nil {
			to.Set(reflect.ValueOf(*l))
		}
		return err
	case words[t] != nil:
		return d.word(to, v)
	}
	return d.general(to, v)
}

func (d *decoder) word(to reflect.Value, v any) error {
	known := words[to.Type()]
	for i, w := range known {
		if v == w {
			to.SetUint(uint64(i))
			return nil
		}
	}
	return d.fail("must be one of %s", strings.Join(known, ", "))
}

func (d *decoder) general(to reflect.Value, v any) error {
	switch to.Kind() {
	case reflect.Pointer:
		return d.pointer(to, v)
	case reflect.Slice:
		return d.slice(to, v)
	case reflect.Struct:
		o, err := d.object(v)
		if err != nil {
			return err
		}
		return d.members(to, o)
	case reflect.Bool:
		b, ok := v.(bool)
		if !ok {
			return d.fail("must be true or false")
		}
		to.SetBool(b)
	case reflect.String:
		s, ok := v.(string)
		if !ok {
			return d.fail("must be a text")
		}
		to.SetString(s)
	default:
		return d.whole(to, v)
	}
	return nil
}

func (d *decoder) pointer(to reflect.Value, v any) error {
	t := to.Type().Elem()
	if name, ok := nameByType[t]; ok {
		x, err := d.kind(v, map[string]reflect.Type{name: t}, name)
		if err == nil {
			to.Set(x)
		}
		return err
	}
	p := reflect.New(t)
	if err := d.value(p.Elem(), v); err != nil {
		return err
	}
	to.Set(p)
	return nil
}

func (d *decoder) slice(to reflect.Value, v any) error {
	list, ok := v.([]any)
	if !ok {
		if to.Type().Elem() != identType {
			return d.fail("must be an array")
		}
		list = []any{v}
	}
	out := reflect.MakeSlice(to.Type(), len(list), len(list))
	for i, x := range list {
		if err := d.at(fmt.Sprintf("[%d]", i), func() error { return d.value(out.Index(i), x) }); err != nil {
			return err
		}
	}
	to.Set(out)
	return nil
}

// whole reads a count, which a form may send as a text.
func (d *decoder) whole(to reflect.Value, v any) error {
	if text, ok := v.(string); ok {
		v = json.Number(text)
	}
	n, ok := v.(json.Number)
	if !ok {
		return d.fail("must be a whole number")
	}
	var i uint64
	if _, err := fmt.Sscanf(n.String(), "%d", &i); err != nil || fmt.Sprint(i) != n.String() {
		return d.fail("must be a whole number from 0 on")
	}
	if to.Kind() == reflect.Uint64 {
		to.SetUint(i)
		return nil
	}
	const most = 1 << 20
	if i > most {
		return d.fail("must be at most %d", most)
	}
	to.SetInt(int64(i))
	return nil
}
