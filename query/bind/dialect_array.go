package bind

import (
	"cmp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// Plans have no arrays. The result of array_agg is a TEXT with the type plan.SQLArray, which can only be output. It may be a
// whole column of a select list, through any number of subqueries, but cannot be computed with or sorted.

// elementTypes has PostgreSQL's default type name for each kind.
var elementTypes = map[schema.Kind]string{
	schema.KindBool: "bool", schema.KindInt: "int8", schema.KindDecimal: "numeric", schema.KindFloat: "float8", schema.KindText: "text",
	schema.KindDate: "date", schema.KindTimestamp: "timestamptz",
}

// arrayAgg binds array_agg([DISTINCT] x [ORDER BY …]). Its X, which is the text of an element, has the type of the array.
func (b *binder) arrayAgg(x *ast.Call) (t plan.OrderedTotal, _ error) {
	if len(x.Args) != 1 {
		return t, diag.New(diag.Invalid, x.At, "array_agg takes one value").WithHint("write array_agg(x ORDER BY time)")
	}
	value, err := b.operand(x.Args[0])
	if err != nil {
		return t, err
	}
	b.toDayCount(&value)
	kind := value.E.Type().Kind
	if elementTypes[kind] == "" {
		return t, notInDialect(x.At, "arrays of this type: %s", value.Describe())
	}
	text, err := b.postgresText(value)
	if err != nil {
		return t, err
	}
	if kind == schema.KindBool { // t and f
		text = callOf(plan.FnSubstring, textType, text, intConst(1), intConst(1))
	}
	t, err = b.withAggregateOrder(x, plan.OrderedTotal{Fn: plan.ArrayAgg, X: b.held(value.E), Argument: intConst(0), Distinct: x.Distinct})
	element := cmp.Or(string(b.column("", b.withoutOwnType(value.E)).SQLType), elementTypes[kind])
	t.X = b.typed(text, plan.SQLArray(element))
	return t, err
}

// arrayToString binds array_to_string(array_agg(text …), separator) as string_agg, but is the empty text if all elements are null.
func (b *binder) arrayToString(x *ast.Call) (plan.Expr, error) {
	refusal := notInDialect(x.At, "array_to_string, except of array_agg of texts and with a fixed separator").WithHint("write string_agg(x::text, ', ' ORDER BY x)")
	if len(x.Args) != 2 {
		return nil, refusal
	}
	array := ast.Bare(x.Args[0])
	withFilter := func(total ast.Expr) ast.Expr { return total }
	if filtered, ok := array.(*ast.Filtered); ok {
		array = filtered.X
		withFilter = func(total ast.Expr) ast.Expr { return &ast.Filtered{X: total, Where: filtered.Where, At: filtered.At} }
	}
	elements := ast.CallOf(array, "array_agg")
	separator, written := ast.Bare(x.Args[1]).(*ast.Literal)
	if elements == nil || len(elements.Args) != 1 || !written || separator.Kind != ast.LitText {
		return nil, refusal
	}
	joined := renamed(elements, "string_agg")
	joined.Args = []ast.Expr{elements.Args[0], separator}
	rows := withFilter(&ast.Aggregate{Fn: ast.Ident{Name: "count", At: x.At}, Star: true, At: x.At})
	hasRows := &ast.Binary{Op: ast.OpGt, X: rows, Y: &ast.Literal{Kind: ast.LitInt, Text: "0", At: x.At}, OpAt: x.At}
	empty := &ast.Case{Whens: []ast.When{{Cond: hasRows, Then: &ast.Literal{Kind: ast.LitText, At: x.At}}}, At: x.At}
	return b.expr(&ast.Call{Fn: ast.Ident{Name: "coalesce", At: x.At}, Args: []ast.Expr{withFilter(joined), empty}, At: x.At})
}

// isWholeColumn reports whether an expression is all of the item that is being bound, except for parentheses and FILTER.
func (b *binder) isWholeColumn(x ast.Expr) bool {
	whole := ast.Bare(b.wholeColumn)
	if filtered, ok := whole.(*ast.Filtered); ok {
		whole = filtered.X
	}
	return whole == x
}

func (b *binder) isArray(e plan.Expr) bool {
	_, isArray := b.sqlType(e).Element()
	return isArray
}

// refuseArrays fails if one of the given values is an array.
func (b *binder) refuseArrays(values ...typing.Operand) error {
	for _, o := range values {
		if b.isArray(o.E) {
			return misplacedArray(o.X.Span())
		}
	}
	return nil
}

func misplacedArray(at ast.Span) error {
	return notInDialect(at, "arrays that are compared, ordered or computed with").
		WithHint("array_agg can be a whole column; else take one element, as in (array_agg(x ORDER BY time))[1], or write string_agg(x, ', ' ORDER BY x)")
}
