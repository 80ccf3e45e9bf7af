package scalar

import (
	"math/big"

	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// QuotientExpr returns a calculation of constants whose value is a number, under the type of a quotient. A plan.Const would round it.
func QuotientExpr(x exact.Number, t plan.Type) plan.Expr {
	num, den := x.Fraction()
	quotient := &plan.Arith{Op: plan.Div, X: IntegerExpr(num.Big()), Y: IntegerExpr(den.Big()), T: t}
	if x.IsApproximate() {
		return plan.NamedApproximate.Call(t, quotient)
	}
	return quotient
}

// IntegerExpr writes a whole number of any size by constants of 64 bits.
func IntegerExpr(n *big.Int) plan.Expr {
	if n.IsInt64() {
		return plan.IntConst(schema.KindInt, n.Int64())
	}
	t, radix := plan.Of(schema.KindInt), big.NewInt(1e18)
	high, low := new(big.Int).QuoRem(n, radix, new(big.Int))
	shifted := &plan.Arith{Op: plan.Mul, X: IntegerExpr(high), Y: IntegerExpr(radix), T: t}
	return &plan.Arith{Op: plan.Add, X: shifted, Y: IntegerExpr(low), T: t}
}
