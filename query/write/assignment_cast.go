package write

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Muster's dialect neither rounds nor parses a value that is assigned. The dialect postgresql has PostgreSQL's assignment casts.

// operandFor binds a value that is assigned to a column of a type. The DEFAULT of a column that isStamp is now, and else null.
func (b *binder) operandFor(to schema.Type, isStamp bool, x ast.Expr) (typing.Operand, error) {
	switch {
	case b.dialect != ast.PostgreSQL:
		return b.Operand(x)
	case isDefault(x):
		return typing.Operand{X: x, E: b.defaultValue(isStamp)}, nil
	case to.Kind == schema.KindSet:
		return b.Operand(arraysAsSets(x))
	}
	x = bind.FitLongNumbers(x, to)
	o, err := b.Operand(x)
	if err != nil || !needsCast(o.E, to) {
		return o, err
	}
	return b.Operand(castTo(to, x))
}

func (b *binder) defaultValue(isStamp bool) plan.Expr {
	if isStamp {
		return plan.IntConst(schema.KindTimestamp, b.clock)
	}
	return &plan.Const{}
}

// selectedFor is operandFor for a value that a query computes.
func (b *binder) selectedFor(to schema.Type, x ast.Expr) ast.Expr {
	switch {
	case b.dialect != ast.PostgreSQL:
		return x
	case to.Kind == schema.KindSet:
		return arraysAsSets(x)
	}
	return castTo(to, x)
}

func needsCast(value plan.Expr, to schema.Type) bool {
	from := value.Type()
	switch {
	case plan.Nothing(value):
		return false
	case from.Numeric() && to.Numeric():
		return to.Kind != schema.KindFloat && (from.Kind == schema.KindFloat || from.Quotient || from.Scale > to.Scale)
	case typing.IsText(value):
		return to.Numeric() || to.Kind == schema.KindBool
	}
	return to.Kind == schema.KindText && from.Kind != schema.KindText || to.Kind == schema.KindDate && from.Kind == schema.KindTimestamp
}

// castTo returns CAST(x AS type), or x for the types to which there is no cast.
func castTo(t schema.Type, x ast.Expr) ast.Expr {
	name := ast.TypeName{Name: t.Kind.String(), At: x.Span()}
	switch t.Kind {
	case schema.KindNull, schema.KindSet, schema.KindKey:
		return x
	case schema.KindDecimal:
		name.Args = []int{int(t.Scale)}
	}
	return &ast.TryCast{Strict: true, X: x, Type: name, At: x.Span()}
}

func isDefault(x ast.Expr) bool {
	n, ok := x.(*ast.Name)
	return ok && len(n.Parts) == 1 && !n.Parts[0].Quoted && strings.EqualFold(n.Parts[0].Name, "default")
}

// arraysAsSets writes the arrays that an expression may yield as sets.
func arraysAsSets(x ast.Expr) ast.Expr {
	switch x := ast.Bare(x).(type) {
	case *ast.Literal:
		elements, isArray := parse.TextArray(x.Text)
		if x.Kind != ast.LitText || !isArray {
			return x
		}
		set := &ast.Call{Fn: ast.Ident{Name: "set", At: x.At}, At: x.At}
		for _, element := range elements {
			set.Args = append(set.Args, &ast.Literal{Kind: ast.LitText, Text: element, At: x.At})
		}
		return set
	case *ast.Case:
		out := *x
		out.Whens = slices.Clone(x.Whens)
		for i := range out.Whens {
			out.Whens[i].Then = arraysAsSets(x.Whens[i].Then)
		}
		out.Else = arraysAsSets(x.Else)
		return &out
	case *ast.Call:
		out := *x
		switch x.Fn.Name {
		case "array":
			out.Fn.Name = "set"
		case "coalesce":
			out.Args = nil
			for _, arg := range x.Args {
				out.Args = append(out.Args, arraysAsSets(arg))
			}
		}
		return &out
	}
	return x
}
