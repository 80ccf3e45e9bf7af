package bind

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/typing"
	"github.com/musterdb/muster/storage/schema"
)

// roundBesideSubselect rounds a quotient that is compared with a column of a subselect, as that column is rounded. Otherwise a third would
// not equal a third, and x = (SELECT max(x) …) would find no row. rows may be nil.
func roundBesideSubselect(operands []operand, rows Resolver) {
	scans, ok := rows.(ScanResolver)
	if !ok {
		return
	}
	for i := range 2 {
		quotient, other := operands[i].E, operands[1-i].E
		if !quotient.Type().Quotient || quotient.Type().Kind != schema.KindDecimal || floatOfNumeric(quotient) != nil {
			continue
		}
		switch t := other.Type(); {
		case scans.MayBeRounded(floatOfNumeric(other)): // the dialect postgresql passes 15 digits on
			operands[i].E = asNumeric(asFloat(quotient))
		case t.Kind == schema.KindDecimal && !t.Quotient && t.Scale >= typing.QuotientDecimals && scans.MayBeRounded(other):
			operands[i].E = callOf(plan.FnRound, t, quotient, plan.IntConst(schema.KindInt, int64(t.Scale)))
		}
	}
}

// floatOfNumeric returns the argument of asNumeric, or nil for any other expression.
func floatOfNumeric(e plan.Expr) plan.Expr {
	if call, ok := e.(*plan.Call); ok {
		if name, args := call.Named(); name == plan.NamedNumeric {
			return args[0]
		}
	}
	return nil
}
