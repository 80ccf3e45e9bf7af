package boundary

import (
	"math/big"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// value is an exact value. A quotient or a number beyond 64 bits, which a schema.Value cannot hold, is num / den.
type value struct {
	schema.Value
	wide     bool
	num, den exact.Int128
}

// approximateMark is the I of a wide value that is an approximate quotient. That of any other wide value is 0.
const approximateMark = 1

// valueOf returns a value of an expression of a type. A number has the same form whether it was evaluated in a vector or alone.
func valueOf(v scalar.Value, t plan.Type) value {
	if !v.IsNumber() && !v.Num.Quotient() {
		return value{Value: v.Value}
	}
	if v.Num.Float() {
		return value{Value: schema.Value{Kind: schema.KindFloat, F: v.Num.Float64()}}
	}
	num, den := v.Num.Fraction()
	if v.IsNumber() && v.Num.IsApproximate() {
		return value{Value: schema.Value{Kind: schema.KindDecimal, I: approximateMark}, wide: true, num: num, den: den}
	}
	if v.Num.Quotient() { // a vector and a single row may leave other common factors in it
		reduced := new(big.Rat).SetFrac(num.Big(), den.Big())
		num, _ = exact.FromBig(reduced.Num())
		if den, _ = exact.FromBig(reduced.Denom()); reduced.IsInt() {
			v.Num = exact.Decimal(num, 0)
		}
		if v.IsNumber() { // a duration keeps its kind
			v = scalar.Number(v.Num)
		}
	}
	if (t.Kind == schema.KindInt || t.Kind == schema.KindDecimal) && !t.Quotient && !v.Num.Quotient() {
		if i, ok := v.Num.Fits(t.Scale); ok {
			return value{Value: schema.Value{Kind: t.Kind, Scale: t.Scale, I: i}}
		}
	}
	out := value{Value: schema.Value{Kind: v.Kind, Scale: uint8(v.Num.Scale())}}
	if i, ok := num.Int64(); ok && !v.Num.Quotient() {
		out.I = i
	} else {
		out.wide, out.num, out.den = true, num, den
	}
	return out
}

// expr returns a constant, or a calculation of constants, that has the value.
func (v value) expr(t plan.Type) plan.Expr {
	if !v.wide {
		return &plan.Const{Value: v.Value, T: t}
	}
	num := scalar.IntegerExpr(v.num.Big())
	if v.Scale > 0 || v.den == exact.Int(1) { // a decimal stays one
		unit := schema.Value{Kind: schema.KindDecimal, Scale: v.Scale, I: 1}
		return &plan.Arith{Op: plan.Mul, X: num, Y: &plan.Const{Value: unit, T: plan.Type{Type: unit.Type()}}, T: t}
	}
	quotient := &plan.Arith{Op: plan.Div, X: num, Y: scalar.IntegerExpr(v.den.Big()), T: t}
	if v.I == approximateMark {
		return plan.NamedApproximate.Call(t, quotient)
	}
	if v.Kind != schema.KindDuration {
		return quotient
	}
	quotient.T.Kind, t.Quotient = schema.KindDecimal, true
	return &plan.Arith{Op: plan.Mul, X: plan.IntConst(schema.KindDuration, 1), Y: quotient, T: t}
}
