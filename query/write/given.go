package write

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// GivenTo returns what an assignment of a constant to a column of a target brings, with the type that open schema would give it; false
// if it brings no value, or one that differs from row to row. Of x = x + 1 it is the 1. A word for no value brings no type. A parameter
// is read as a cell of the column.
func GivenTo(target string, a ast.Assign, sch *schema.Schema, opt bind.Options) (Field, bool) {
	f := Field{Name: ast.Dotted(a.Name.Parts)}
	b, err := constants(sch, opt)
	if err != nil {
		return f, false
	}
	x := a.X
	if v, _, ok := selfReference(a); ok {
		x = v
	}
	o, err := b.Operand(x)
	if err != nil {
		return f, false
	}
	have, inferred := columnOf(sch, target, f.Name)
	o = b.Cell(o, have, inferred)
	if c, ok := plan.AsConst(o.E); ok && (typing.MeansNoValue(c.Value.S) || c.Value.Kind == schema.KindSet && len(c.Value.Set) == 0) {
		return f, false
	}
	t, ok := typing.InferExpr(o.E)
	f.Type = t
	if c, isConst := plan.AsConst(o.E); isConst {
		f.Codes = len(c.Value.S) > 1 && c.Value.S[0] == '0' && strings.Trim(c.Value.S, "0123456789") == ""
	}
	return f, ok
}
