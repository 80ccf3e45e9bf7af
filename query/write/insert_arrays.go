package write

import (
	"encoding/json"
	"maps"
	"strconv"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// SELECT * FROM unnest($1, $2) is parsed as the single row (unnest($1), unnest($2)). Once the arrays are known, it becomes the rows of
// VALUES that it stands for, with a parameter for each element.

// unnestedArrays returns the arrays of such a statement, and nil for any other.
func unnestedArrays(s *ast.Insert) (arrays []ast.Expr) {
	if len(s.Rows) != 1 {
		return nil
	}
	for _, x := range s.Rows[0].Values {
		call := ast.CallOf(x, "unnest")
		if call == nil || len(call.Args) != 1 {
			return nil
		}
		arrays = append(arrays, call.Args[0])
	}
	return arrays
}

// withUnnestedRows returns a statement with a row for each position of its arrays, and the options for that.
func withUnnestedRows(s *ast.Insert, opt bind.Options) (*ast.Insert, bind.Options, error) {
	opt.Params = maps.Clone(opt.Params)
	out := *s
	for i, array := range unnestedArrays(s) {
		column, err := elementsOf(array, opt)
		if err != nil {
			return nil, opt, err
		}
		if i == 0 {
			out.Rows = make([]ast.ValuesRow, len(column))
		}
		if len(column) != len(out.Rows) {
			return nil, opt, diag.New(diag.Invalid, array.Span(), "UNNEST takes arrays of equal length; the first has %s, and this one %d",
				phrase.Counted(uint64(len(out.Rows)), "element"), len(column)).WithHint("send one element for each row")
		}
		for row, x := range column {
			out.Rows[row].Values = append(out.Rows[row].Values, x)
		}
	}
	return &out, opt, nil
}

// elementsOf returns the elements of an array in their order. It adds those of a parameter to opt.Params.
func elementsOf(array ast.Expr, opt bind.Options) ([]ast.Expr, error) {
	if written := ast.CallOf(array, "array", "set"); written != nil {
		return written.Args, nil
	}
	p, isParam := array.(*ast.Param)
	if !isParam {
		return nil, diag.New(diag.Invalid, array.Span(), "UNNEST takes parameters, and arrays that are written out").WithHint("write VALUES (…), (…)")
	}
	v, given := opt.Params[p.Name]
	switch {
	case !given:
		return nil, phrase.NoValue(p.At, p.Name)
	case v.Null():
		return nil, nil
	}
	// The Set of a list is sorted and has no repetitions, so only its JSON tells the rows.
	var elements []any
	decoder := json.NewDecoder(strings.NewReader(v.S))
	decoder.UseNumber()
	if v.Kind != schema.KindSet || decoder.Decode(&elements) != nil {
		return nil, diag.New(diag.Type, p.At, "UNNEST takes an array, and the value of $%s is none", phrase.Short(p.Name)).
			WithHint("send an array over HTTP or PostgreSQL's protocol; there, write its type as in $1::text[]")
	}
	if opt.Budget != nil {
		if err := opt.Budget.Grow(len(elements)); err != nil {
			return nil, err
		}
	}
	out := make([]ast.Expr, len(elements))
	for i, element := range elements {
		name := p.Name + "[" + strconv.Itoa(i+1) + "]"
		value, err := elementValue(element, bind.ElementKind(v), p.At)
		if number, isNumber := element.(json.Number); isNumber && err != nil { // as a literal, it may still be rounded for its column
			out[i] = bind.CastAsElement(p, numberSyntax(number.String(), p.At))
			continue
		}
		opt.Params[name] = value
		out[i] = bind.CastAsElement(p, &ast.Param{Name: name, At: p.At})
	}
	return out, nil
}

// elementValue reads an element of a list's JSON. There, one that was sent as a time or a duration is its count of days or ms.
func elementValue(element any, sent schema.Kind, at ast.Span) (schema.Value, error) {
	switch element := element.(type) {
	case string:
		return schema.Value{Kind: schema.KindText, S: element}, nil
	case bool:
		if element {
			return schema.Value{Kind: schema.KindBool, I: 1}, nil
		}
		return schema.Value{Kind: schema.KindBool}, nil
	case json.Number:
		v, err := numberValue(element.String(), at)
		if sent == schema.KindDate || sent == schema.KindTimestamp || sent == schema.KindDuration {
			v.Kind = sent
		}
		return v, err
	}
	return schema.Value{}, nil
}

func numberSyntax(text string, at ast.Span) ast.Expr {
	digits, negative := strings.CutPrefix(text, "-")
	if negative {
		return &ast.Unary{Op: ast.OpNeg, X: numberLiteral(digits, at), At: at}
	}
	return numberLiteral(digits, at)
}

func numberLiteral(digits string, at ast.Span) *ast.Literal {
	literal := &ast.Literal{Kind: ast.LitInt, Text: digits, At: at}
	if strings.ContainsAny(digits, "eE") {
		literal.Kind = ast.LitFloat
	} else if strings.Contains(digits, ".") {
		literal.Kind = ast.LitDecimal
	}
	return literal
}

func numberValue(text string, at ast.Span) (schema.Value, error) {
	digits := strings.TrimPrefix(text, "-")
	e, err := typing.Literal(numberLiteral(digits, at), strings.TrimSuffix(text, digits))
	if err != nil {
		return schema.Value{}, err
	}
	c, _ := plan.AsConst(e) // as every literal is
	return c.Value, nil
}
