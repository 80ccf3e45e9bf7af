package bind

import (
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// inliner replaces parameters by literals.
type inliner struct {
	params      map[string]schema.Value
	listTypes   map[ast.Expr]plan.Type    // see rewrites
	cells       map[ast.Expr]schema.Value // likewise
	castsTimes  bool                      // a DATE or TIMESTAMP is written with its type
	castsFloats bool                      // so is a FLOAT, whose literal PostgreSQL takes for a numeric

	hasTimes bool
	bytes    int // of the values so far: a long one may be named very often
	err      error
}

func (in *inliner) replace(x ast.Expr) ast.Expr {
	if in.err != nil {
		return x
	}
	switch x := x.(type) {
	case *ast.Literal:
		in.bytes += len(x.Text) + 1
		if in.bytes > schema.MaxSegmentText {
			in.err = diag.New(diag.Limit, x.At, "with its values the condition of a segment is at most %d bytes long", schema.MaxSegmentText).
				WithHint("keep many values in a list, CREATE LIST name ($values), and write IN LIST name")
		}
	case *ast.Param:
		return in.value(x)
	case *ast.Call:
		if x.Fn.Name == ast.InPostgreSQL && !in.castsFloats {
			in.castsFloats = true
			defer func() { in.castsFloats = false }()
			return ast.Rewrite[ast.Expr](x, in.replace)
		}
	case *ast.In:
		if x.List != nil {
			return nil
		}
		values := in.list(x.Values)
		if len(values) == 0 {
			return ast.InNothing(x)
		}
		return &ast.In{X: ast.Rewrite(x.X, in.replace), Values: values, Not: x.Not, At: x.At}
	case *ast.Has:
		if _, param := x.Values[0].(*ast.Param); x.Bracketed || param && x.Mode != ast.HasOne {
			return in.has(x)
		}
	}
	return nil
}

func (in *inliner) valueOf(p *ast.Param) schema.Value {
	if cell, ok := in.cells[p]; ok {
		return cell
	}
	return in.params[p.Name]
}

func (in *inliner) value(p *ast.Param) ast.Expr {
	v := in.valueOf(p)
	literal := ast.Rewrite(literalOf(v, p.At), in.replace)
	isTime := isTimeType(v.Type())
	in.hasTimes = in.hasTimes || isTime
	if isTime && in.castsTimes || v.Kind == schema.KindFloat && in.castsFloats {
		return castSyntax(literal, v.Kind.String())
	}
	return literal
}

func (in *inliner) has(x *ast.Has) ast.Expr {
	out := &ast.Has{X: ast.Rewrite(x.X, in.replace), Mode: x.Mode, Values: in.listed(x.Values, plan.Type{}), Bracketed: true, At: x.At}
	if len(out.Values) == 0 {
		return ast.HasNothing(out)
	}
	return out
}

// list returns the values of IN. A parameter that is compared with a SET is one of them, and no list.
func (in *inliner) list(values []ast.Expr) []ast.Expr {
	for _, x := range values {
		if of, isList := in.listTypes[ast.Bare(x)]; isList {
			return in.listed(values, of)
		}
	}
	return ast.Rewrite(values, in.replace)
}

func (in *inliner) listed(values []ast.Expr, of plan.Type) []ast.Expr {
	lists := map[string]schema.Value{}
	for _, x := range values {
		if p, ok := ast.Bare(x).(*ast.Param); ok {
			lists[p.Name] = in.valueOf(p)
		}
	}
	all, err := Listed(values, of, lists)
	if err != nil {
		in.err = err
	}
	return ast.Rewrite(all, in.replace)
}

// literalOf returns the syntax for a value. Dates and timestamps become texts, which are coerced back where needed.
func literalOf(v schema.Value, at ast.Span) ast.Expr {
	literal := func(kind ast.LitKind, text string) ast.Expr {
		return signed(&ast.Literal{Kind: kind, Text: text, At: at})
	}
	switch v.Kind {
	case schema.KindNull:
		return literal(ast.LitNull, "")
	case schema.KindBool:
		return literal(ast.LitBool, strings.ToUpper(ValueText(v)))
	case schema.KindInt, schema.KindDecimal, schema.KindFloat:
		return literal(numberKind(ValueText(v)), ValueText(v))
	case schema.KindDuration:
		return literal(ast.LitDuration, ValueText(v))
	case schema.KindSet:
		set := &ast.Call{Fn: ast.Ident{Name: "set", At: at}, At: at}
		for _, s := range v.Set {
			set.Args = append(set.Args, literal(ast.LitText, s))
		}
		return set
	}
	return literal(ast.LitText, ValueText(v))
}

// ValueText returns a single value as a statement writes it, without quotes. A list parameter holds its values in this form.
func ValueText(v schema.Value) string {
	switch v.Kind {
	case schema.KindBool:
		return strconv.FormatBool(v.I != 0)
	case schema.KindInt:
		return strconv.FormatInt(v.I, 10)
	case schema.KindDecimal:
		unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(v.Scale)), nil)
		return new(big.Rat).SetFrac(big.NewInt(v.I), unit).FloatString(int(v.Scale))
	case schema.KindFloat:
		return strconv.FormatFloat(v.F, 'e', -1, 64)
	case schema.KindDuration:
		return strconv.FormatInt(v.I, 10) + "ms"
	case schema.KindDate:
		return time.Unix(v.I*86_400, 0).UTC().Format(time.DateOnly)
	case schema.KindTimestamp:
		return time.UnixMilli(v.I).UTC().Format("2006-01-02 15:04:05.000Z")
	case schema.KindSet: // which is no single value
		return ""
	}
	return v.S
}
