package bind

import (
	"math/big"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// toTimestamp binds to_timestamp(seconds). A constant is folded, so that it can be a window bound or the time of AS OF.
func (b *binder) toTimestamp(o *operand) (plan.Expr, error) {
	b.coerceToNumber(o)
	if t := o.E.Type(); !t.Numeric() && t.Kind != schema.KindNull {
		return nil, secondsTypeError(o)
	}
	if c, ok := plan.AsConst(o.E); ok {
		if ms, ok := instantOfSeconds(c.Value); ok {
			return plan.IntConst(schema.KindTimestamp, ms), nil
		}
		if !c.Value.Null() {
			return nil, diag.New(diag.Invalid, o.X.Span(), "so many seconds since 1970 are not in the years 1 to 9999").
				WithHint("if they are milliseconds, write to_timestamp(%s / 1000)", phrase.Expr(o.X))
		}
	}
	out := &plan.Call{Fn: plan.FnToTimestamp, Args: []plan.Expr{o.E}, T: plan.Of(schema.KindTimestamp)}
	if b.scope.Kind == names.OfFile {
		out.Args = append(out.Args, plan.IntConst(schema.KindBool, 1))
	}
	return out, nil
}

func secondsTypeError(o *operand) error {
	e := diag.New(diag.Type, o.X.Span(), "to_timestamp takes a number of seconds since 1970; %s", o.Describe())
	switch {
	case typing.IsText(o.E) && !typing.IsNumber(o.E.(*plan.Const).Value.S):
		return e.WithHint("dates are plain texts: write %s", phrase.Expr(o.X))
	case o.E.Type().Kind == schema.KindText:
		return e.WithHint("write parse_date(%s, 'seconds'), or TRY_CAST(%[1]s AS TIMESTAMP) if it holds dates", phrase.Expr(o.X))
	}
	return e
}

// instantOfSeconds returns the ms of a number of seconds, rounded half away from zero, if they are in the years 1 to 9999.
func instantOfSeconds(v schema.Value) (ms int64, ok bool) {
	var seconds *big.Rat
	switch v.Kind {
	case schema.KindInt, schema.KindDecimal:
		seconds = exactValue(v)
	case schema.KindFloat:
		seconds = new(big.Rat).SetFloat64(v.F)
	}
	if seconds == nil {
		return 0, false
	}
	x := seconds.Mul(seconds, big.NewRat(calendar.Second, 1))
	x.Add(x, big.NewRat(int64(x.Sign()), 2))
	whole := new(big.Int).Quo(x.Num(), x.Denom())
	ms = whole.Int64()
	return ms, whole.IsInt64() && ms >= calendar.FirstInstant && ms <= calendar.LastInstant
}
