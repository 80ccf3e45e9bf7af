package bind

import (
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// The value of a list parameter is a SET, which has each element as its ValueText. An element must mean what a single parameter does, so
// a protocol that sends typed arrays also tells the kind of the elements. A SET has no use for the field I, which holds it.

// WithElementKind returns the value of a list parameter whose elements were sent as values of a kind.
func WithElementKind(list schema.Value, kind schema.Kind) schema.Value {
	list.I = int64(kind)
	return list
}

// ElementKind returns the kind that WithElementKind has given a list, or KindNull.
func ElementKind(list schema.Value) schema.Kind { return schema.Kind(list.I) }

// CastAsElement returns an element of a list parameter with the cast that the statement gives the list, if there is one.
func CastAsElement(list *ast.Param, element ast.Expr) ast.Expr {
	if list.Elements == nil {
		return element
	}
	return &ast.TryCast{Strict: true, X: element, Type: *list.Elements, At: list.At}
}

// keepsOwnType says whether the elements of a list are read as they were sent or cast, and not by the type that they are compared with.
func keepsOwnType(list *ast.Param, sent schema.Kind, of schema.Type) bool {
	measuresTime := func(k schema.Kind) bool { return isTimeType(schema.Type{Kind: k}) || k == schema.KindDuration }
	if list.Elements == nil {
		return measuresTime(sent) && measuresTime(of.Kind) || sent == schema.KindBool && of.Kind == schema.KindBool
	}
	name := list.Elements.Name
	return sent != schema.KindInt || name != "INT" && name != ast.TypeInt4 && name != ast.TypeInt2 // long lists of ids are spared idle casts
}

// listedValue returns an element of a list parameter as a constant.
func listedValue(list *ast.Param, text string, sent schema.Kind, of plan.Type) ast.Expr {
	literal := &ast.Literal{Kind: ast.LitText, Text: text, At: list.At}
	ownType := keepsOwnType(list, sent, of.Type)
	isNumber := of.Numeric()
	if ownType {
		isNumber = schema.Type{Kind: sent}.Numeric()
	}
	if isNumber && typing.IsNumber(text) {
		literal.Kind = numberKind(text)
		literal.Text = lexableNumber(text)
	}
	element := signed(literal)
	if !ownType {
		return element
	}
	switch sent {
	case schema.KindDate, schema.KindTimestamp, schema.KindFloat: // to PostgreSQL, a literal with an exponent is a numeric
		element = castSyntax(element, sent.String())
	case schema.KindDuration:
		element = signed(&ast.Literal{Kind: ast.LitDuration, Text: text, At: list.At})
	case schema.KindBool:
		element = &ast.Literal{Kind: ast.LitBool, Text: strings.ToUpper(text), At: list.At}
	}
	return CastAsElement(list, element)
}
