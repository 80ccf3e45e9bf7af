package bind

import (
	"regexp"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// This file binds regexp_replace and regexp_extract by the rules of RE2. Flags other than 'g' are PostgreSQL's (dialect_text.go).

// LacksFlags reports whether an expression is a call of regexp_replace that does not say which matches it replaces.
func LacksFlags(x ast.Expr) bool {
	call := ast.CallOf(x, "regexp_replace")
	return call != nil && len(call.Args) == 3
}

// MissingFlagsError refuses such a call where its result would be stored. Databases disagree on whether it replaces one match or all.
func MissingFlagsError(x ast.Expr) error {
	return diag.New(diag.Invalid, x.Span(), "in a write or a mapping, regexp_replace must say which matches it replaces").
		WithHint("add a fourth argument: 'g' for every match, or '' for the first")
}

func replacesAll(x *ast.Call) bool {
	flags, ok := x.Args[len(x.Args)-1].(*ast.Literal)
	return len(x.Args) == 4 && ok && flags.Kind == ast.LitText && flags.Text == "g"
}

// regexpReplace binds regexp_replace without flags, or with 'g'.
func (b *binder) regexpReplace(x *ast.Call, args []operand) (plan.Expr, error) {
	e, err := b.musterCall(x, args[:3])
	switch {
	case err != nil:
		return nil, err
	case replacesAll(x):
		return asTrim(e.(*plan.Call)), nil
	case b.scope.Kind == names.OfFile:
		return nil, MissingFlagsError(x)
	}
	return plan.NamedRegexpReplaceFirst.Call(textType, e.(*plan.Call).Args...), nil
}

// regexpExtract binds regexp_extract(text, pattern [, group]).
func (b *binder) regexpExtract(x *ast.Call) (plan.Expr, error) {
	const usage = "regexp_extract(url, 'id=([0-9]+)', 1)"
	const lastGroup = 9 // as in a replacement
	if n := len(x.Args); n < 2 || n > 3 {
		return nil, diag.New(diag.Invalid, x.At, "regexp_extract takes 2 or 3 arguments, not %d", n).WithHint("write %s", usage)
	}
	args, err := b.operands(x.Args)
	for i := 0; i < len(args) && err == nil; i++ {
		err = b.textOrIntArgument(x, &args[i], i == 2)
	}
	if err != nil {
		return nil, err
	}
	if !typing.IsText(args[1].E) {
		return nil, diag.New(diag.Type, args[1].X.Span(), "regexp_extract takes a fixed text here").WithHint("write %s", usage)
	}
	pattern := args[1].E.(*plan.Const).Value.S
	if err := checkPattern(args[1].X.Span(), pattern); err != nil {
		return nil, err
	}
	group := int64(0)
	if len(args) == 3 {
		groups := min(int64(regexp.MustCompile(pattern).NumSubexp()), lastGroup)
		c, ok := plan.AsConst(args[2].E)
		if !ok || c.Value.Kind != schema.KindInt || c.Value.I < 0 || c.Value.I > groups {
			return nil, diag.New(diag.Invalid, args[2].X.Span(), "the group is a fixed number from 0 to %d here", groups).
				WithHint("0 is the whole match, and 1 the first part of the expression in parentheses: %s", usage)
		}
		group = c.Value.I
	}
	return plan.NamedRegexpExtract.Call(textType, args[0].E, args[1].E, intConst(group)), nil
}
