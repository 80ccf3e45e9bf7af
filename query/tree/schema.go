package tree

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/musterdb/muster/query/ast"
)

// object is a JSON object of a schema; encoding/json writes its members in alphabetical order.
type object = map[string]any

// Schema returns the JSON Schema (draft 2020-12) of what Decode reads, with that of DecodeStmt as its definition
// "statement".
func Schema() ([]byte, error) {
	defs := object{
		"expression": object{"anyOf": []any{ref("literal"), closed(object{"name": ref("name")}, "name"), byType(expressionKinds())}},
		"statement":  byType(kindNames(stmts)),
		"literal":    object{"anyOf": literalForms()},
		"name":       object{"anyOf": []any{plainName(), object{"type": "array", "minItems": 1, "items": plainName()}}},
	}
	for _, k := range append(append([]kind(nil), exprs...), stmts...) {
		defs[k.name] = nodeSchema(k.name, k.typ, defs)
	}
	for name, s := range ownForms() {
		defs[name] = s
	}
	out, err := json.MarshalIndent(object{
		"$schema": "https://json-schema.org/draft/2020-12/schema",
		"title":   "The JSON tree of a Muster condition",
		"$ref":    "#/$defs/expression",
		"$defs":   defs,
	}, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("write the JSON Schema: %w", err)
	}
	return append(out, '\n'), nil
}

func ref(name string) object { return object{"$ref": "#/$defs/" + name} }

func plainName() object { return object{"type": "string", "minLength": 1} }

// byType is an object that fits the schema of the kind that its type names. The kinds are told apart by if and
// then, for a validator may go through all of anyOf, in trees as often as the product of the levels.
func byType(names []string) object {
	var rules []any
	for _, name := range names {
		rules = append(rules, object{"if": object{"properties": object{"type": constant(name)}}, "then": ref(name)})
	}
	return object{"type": "object", "required": []string{"type"}, "properties": object{"type": object{"enum": names}}, "allOf": rules}
}

func kindNames(kinds []kind) (out []string) {
	for _, k := range kinds {
		out = append(out, k.name)
	}
	return out
}

func expressionKinds() []string {
	return append([]string{typeAnd, typeOr, typeNot, typeNeg, typeCompare, typeArith}, kindNames(exprs)...)
}

func literalForms() []any {
	return []any{
		object{"type": []any{"null", "boolean", "string"}}, object{"type": "number"},
		closed(object{"duration": object{"type": "string"}}, "duration"),
		closed(object{"interval": object{"type": "string"}}, "interval"),
		closed(object{"percent": object{"type": "string"}}, "percent"),
		closed(object{"number": object{"type": "string"}}, "number"),
		ref("param"),
	}
}

// closed is an object with those members and no others.
func closed(members object, required ...string) object {
	return object{"type": "object", "properties": members, "required": required, "additionalProperties": false}
}

// ownForms are the schemas of the nodes whose form is not told by their Go type.
func ownForms() object {
	x := ref("expression")
	junction := func(name string) object {
		return closed(object{"type": constant(name), "terms": object{"type": "array", "items": x}}, "type", "terms")
	}
	unary := func(name string) object { return closed(object{"type": constant(name), "x": x}, "type", "x") }
	return object{
		typeAnd: junction(typeAnd), typeOr: junction(typeOr), typeNot: unary(typeNot), typeNeg: unary(typeNeg),
		typeCompare: closed(object{
			"type": constant(typeCompare), "op": ops(ast.OpEq, ast.OpContains), "not": object{"type": "boolean"}, "x": x, "y": x,
		}, "type", "op", "x", "y"),
		typeArith: closed(object{"type": constant(typeArith), "op": ops(ast.OpAdd, ast.OpDiv), "x": x, "y": x}, "type", "op", "x", "y"),
	}
}

func constant(s string) object { return object{"const": s} }

func ops(from, to ast.Op) object {
	var out []string
	for op := from; op <= to; op++ {
		out = append(out, op.String())
	}
	return object{"enum": out}
}

// nodeSchema is the schema of a node, or with no name of a struct that is a part of nodes.
func nodeSchema(name string, t reflect.Type, defs object) object {
	members, required := object{}, []string{}
	if name != "" {
		members["type"] = constant(name)
		required = append(required, "type")
	}
	for i := range t.NumField() {
		f := t.Field(i)
		if skipped(f) {
			continue
		}
		members[nameOf(f)] = valueSchema(f.Type, defs)
		if needed(f.Type) && !optional(f) {
			required = append(required, nameOf(f))
		}
	}
	return closed(members, required...)
}

func valueSchema(t reflect.Type, defs object) object {
	switch {
	case t == exprType:
		return ref("expression")
	case t == stmtType:
		return ref("statement")
	case t == identType:
		return plainName()
	case t == nameType:
		return ref("name")
	case t == literalType:
		return ref("literal")
	case words[t] != nil:
		return object{"enum": words[t]}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return valueSchema(t.Elem(), defs)
	case reflect.Slice:
		items := object{"type": "array", "items": valueSchema(t.Elem(), defs)}
		if t.Elem() == identType {
			return object{"anyOf": []any{plainName(), items}}
		}
		return items
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.String:
		return object{"type": "string"}
	case reflect.Struct:
		return partSchema(t, defs)
	}
	return object{"type": []any{"integer", "string"}, "minimum": 0, "pattern": "^(0|[1-9][0-9]*)$"}
}

// partSchema defines a struct that is a part of nodes once, under its own name.
func partSchema(t reflect.Type, defs object) object {
	if name, ok := nameByType[t]; ok {
		return ref(name)
	}
	name := nameOf(reflect.StructField{Name: t.Name()})
	if _, ok := defs[name]; !ok {
		defs[name] = true // a part may hold itself
		defs[name] = nodeSchema("", t, defs)
	}
	return ref(name)
}
