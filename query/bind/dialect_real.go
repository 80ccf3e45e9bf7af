package bind

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// PostgreSQL's real is a FLOAT that 32 bits hold. Arithmetic of two reals gives a real, and with any other number a double precision.

func (b *binder) isReal(e plan.Expr) bool { return b.sqlType(e) == plan.SQLReal }

// asReal returns a number as the nearest real.
func (b *binder) asReal(e plan.Expr) plan.Expr {
	rounded := plan.NamedReal.Call(floatType, asFloat(e))
	b.noteType(rounded, plan.SQLReal)
	return rounded
}

func (b *binder) castToReal(x *ast.TryCast, o operand) (plan.Expr, error) {
	e, err := b.postgresCast(castAs(x, "FLOAT"), o)
	if err != nil {
		return nil, err
	}
	return b.asReal(e), nil
}

// coerceToReal converts integers and numerics to real, if that is the common type of the values.
func (b *binder) coerceToReal(values []operand) {
	hasReal := false
	for _, o := range values {
		if o.E.Type().Kind == schema.KindFloat && !b.isReal(o.E) && !b.isNumeric(o.E) {
			return
		}
		hasReal = hasReal || b.isReal(o.E)
	}
	for i, o := range values {
		if number := unquoted(o).E; hasReal && number.Type().Numeric() && !b.isReal(number) {
			values[i].E = b.asReal(number)
		}
	}
}
