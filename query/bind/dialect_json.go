package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// A json is a TEXT of the type plan.SQLJSON. PostgreSQL keeps it as a text too, and neither compares nor orders it.

// jsonBuildObject binds json_build_object(key, value, …), with the blanks that PostgreSQL writes.
func (b *binder) jsonBuildObject(x *ast.Call, args []operand) (plan.Expr, error) {
	if len(args)%2 != 0 {
		return nil, diag.New(diag.Invalid, x.At, "json_build_object takes a value after each key").WithHint("write json_build_object('id', id, 'plan', plan)")
	}
	out := callOf(plan.FnConcat, textType, plan.TextConst("{"))
	for i := 0; i < len(args); i += 2 {
		key := args[i]
		if !typing.IsText(key.E) {
			return nil, notInDialect(key.X.Span(), "keys of json_build_object that are no fixed texts")
		}
		value, err := b.jsonOf(args[i+1])
		if err != nil {
			return nil, err
		}
		if i > 0 {
			out.Args = append(out.Args, plan.TextConst(", "))
		}
		out.Args = append(out.Args, plan.NamedJSONString.Call(textType, key.E), plan.TextConst(" : "), value)
	}
	out.Args = append(out.Args, plan.TextConst("}"))
	b.noteType(out, plan.SQLJSON)
	return out, nil
}

// jsonOf returns the JSON text of a value. It is never SQL NULL.
func (b *binder) jsonOf(o operand) (plan.Expr, error) {
	null := plan.TextConst("null")
	if plan.Nothing(o.E) {
		return null, nil
	}
	text, err := b.postgresText(o)
	if err != nil {
		return nil, err
	}
	switch kind := o.E.Type().Kind; {
	case kind == schema.KindTimestamp:
		text = plan.NamedJSONInstant.Call(textType, text)
	case kind == schema.KindDate, kind == schema.KindText && b.sqlType(o.E) != plan.SQLJSON:
		text = plan.NamedJSONString.Call(textType, text)
	}
	return callOf(plan.FnCoalesce, textType, text, null), nil
}
