package bind

import (
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/internal/unnest"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Inline prepares a condition for being stored as text. It replaces parameters by literals, unnests subqueries, and rewrites
// names that a future attribute could shadow.
func Inline(cond ast.Expr, sch *schema.Schema, opt Options) (ast.Expr, error) {
	cond, err := unnest.Condition(ContactsTable, cond, sch)
	if err != nil {
		return nil, err
	}
	if len(Parameters(&ast.Count{Where: cond})) == 0 {
		return explicitCalls(cond, sch, opt), nil
	}
	cond, err = Durations(cond, opt.Params)
	if err != nil {
		return nil, err
	}
	opt.Types = map[ast.Span]plan.Type{}
	if _, err := bindQuery(&ast.Count{Where: cond}, sch, opt); err != nil {
		return nil, err
	}
	in := &inliner{params: opt.Params, types: opt.Types}
	cond = ast.Rewrite(cond, in.replace)
	if in.err != nil {
		return cond, in.err
	}
	return explicitCalls(cond, sch, opt), nil
}

// explicitCalls replaces the bare names w and current_date by waterfall(w) and today(), because a column added later could
// shadow them.
func explicitCalls(cond ast.Expr, sch *schema.Schema, opt Options) ast.Expr {
	possible := slices.ContainsFunc(sch.Segments, func(s schema.Segment) bool { return s.Waterfall() })
	ast.Walk(cond, func(x ast.Expr) bool {
		n, ok := x.(*ast.Name)
		possible = possible || ok && ast.ClockFunction(n) != ""
		return !possible
	})
	if !possible {
		return cond
	}
	opt.Params = nil
	opt.Types = nil
	opt.Sources = nil
	opt.calls = map[*ast.Name]*ast.Call{}
	if _, err := bindQuery(&ast.Count{Where: cond}, sch, opt); err != nil || len(opt.calls) == 0 {
		return cond // the error is reported when the condition is bound for storing
	}
	return ast.Rewrite(cond, func(x ast.Expr) ast.Expr {
		if n, ok := x.(*ast.Name); ok && opt.calls[n] != nil {
			return opt.calls[n]
		}
		return nil
	})
}

// recordImplicitCall records, for explicitCalls, that a name was bound as a call.
func (b *binder) recordImplicitCall(n *ast.Name, call *ast.Call) {
	if b.calls != nil {
		b.calls[n] = call
	}
}

// inliner replaces parameters by literals.
type inliner struct {
	params map[string]schema.Value
	types  map[ast.Span]plan.Type
	bytes  int // of the values so far: a long one may be named very often
	err    error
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
		return ast.Rewrite(literalOf(in.params[x.Name], x.At), in.replace)
	case *ast.In:
		if t := in.types[x.X.Span()]; x.List == nil && t.Kind != schema.KindSet {
			return &ast.In{X: ast.Rewrite(x.X, in.replace), Values: in.list(x.Values, t), Not: x.Not, At: x.At}
		}
	case *ast.Has:
		if _, param := x.Values[0].(*ast.Param); x.Bracketed || param && x.Mode != ast.HasOne {
			return &ast.Has{
				X:         ast.Rewrite(x.X, in.replace),
				Mode:      x.Mode,
				Values:    in.list(x.Values, plan.Type{}),
				Bracketed: true,
				At:        x.At,
			}
		}
	}
	return nil
}

func (in *inliner) list(values []ast.Expr, of plan.Type) []ast.Expr {
	all, err := Listed(values, of, in.params)
	if err == nil && len(all) == 0 {
		err = diag.New(diag.Invalid, values[0].Span(), "the list is empty, and a stored condition cannot hold an empty list").
			WithHint("leave the comparison out, or write IN LIST name: such a list may be empty and change later")
	}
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
	}
	return v.S
}
