package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// In Muster's dialect, a cast to NUMERIC without a precision leaves a number as it is. Elsewhere it makes an exact number, whose halves
// are rounded away from zero, and to which round gives decimals. The binder follows such a number to the two casts where that shows.

// castNumeric is the SQL type of an INT or a FLOAT that was cast so, or is computed from such and from exact numbers.
const castNumeric plan.SQLType = "cast numeric"

// asCastNumeric gives a number that type.
func (b *binder) asCastNumeric(e plan.Expr) plan.Expr {
	if b.postgres() || e.Type().Kind == schema.KindDecimal {
		return e
	}
	return b.typed(e, castNumeric)
}

// followCastNumeric passes the type on to an expression that has just been bound.
func followCastNumeric(b *binder, e plan.Expr) {
	if len(b.sqlTypes) == 0 || b.postgres() || e == nil || !e.Type().Numeric() || e.Type().Kind == schema.KindDecimal {
		return
	}
	switch e.(type) {
	case *plan.Arith, *plan.Case, *plan.Call:
	default:
		return
	}
	if _, isTyped := b.sqlTypes[e]; isTyped {
		return
	}
	found := false
	for _, operand := range plan.Operands(e) {
		isNumeric := b.sqlType(operand) == castNumeric
		if !isNumeric && operand.Type().Kind == schema.KindFloat {
			return
		}
		found = found || isNumeric
	}
	if found {
		b.noteType(e, castNumeric)
	}
}

// RoundedCast returns the cast of round(CAST(x AS DECIMAL), n), which is how SQL makes a number with n decimals of any other. That
// result is exact, so that arithmetic on it is too. It returns nil for any other expression.
func RoundedCast(x ast.Expr) *ast.TryCast {
	call := ast.CallOf(x, "round")
	if call == nil || len(call.Args) != 2 {
		return nil
	}
	cast, ok := ast.Bare(call.Args[0]).(*ast.TryCast)
	if !ok || !cast.Strict || cast.Type.Name != "DECIMAL" || len(cast.Type.Args) > 0 {
		return nil
	}
	return cast
}

// roundedCast binds a call that has a RoundedCast.
func (b *binder) roundedCast(x *ast.Call, args []operand) (plan.Expr, error) {
	if args[0].E.Type().Kind == schema.KindFloat {
		args[0].E = asNumeric(args[0].E)
	}
	rounded, err := b.musterCall(x, args)
	if err != nil || rounded.Type().Kind != schema.KindInt {
		return rounded, err
	}
	return withDecimalsOfRound(rounded, args[1].E), nil
}

func withDecimalsOfRound(rounded, decimals plan.Expr) plan.Expr {
	scale := max(decimals.(*plan.Const).Value.I, 0)
	return &plan.Cast{X: rounded, T: plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: uint8(scale)}}, Strict: true}
}

// withRoundedDecimals returns round(x::numeric, n) as a DECIMAL with n decimals, and any other value as it is.
func (b *binder) withRoundedDecimals(e plan.Expr) plan.Expr {
	call, ok := e.(*plan.Call)
	if !ok || call.Fn != plan.FnRound || len(call.Args) != 2 || b.sqlType(e) != castNumeric {
		return e
	}
	return withDecimalsOfRound(e, call.Args[1])
}
