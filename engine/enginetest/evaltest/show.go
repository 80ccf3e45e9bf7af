package evaltest

import (
	"fmt"

	"github.com/musterdb/muster/query/plan"
)

// Show prints a plan for a failed test.
func Show(x any) string {
	switch x := x.(type) {
	case *plan.And:
		return "AND" + showAll(x.Terms)
	case *plan.Or:
		return "OR" + showAll(x.Terms)
	case *plan.Not:
		return "NOT(" + Show(x.X) + ")"
	case *plan.IsTrue:
		return "TRUE(" + Show(x.X) + ")"
	case *plan.Cmp:
		return fmt.Sprintf("(%s op%d %s)", Show(x.X), x.Op, Show(x.Y))
	case *plan.Attr:
		return fmt.Sprintf("a%d:%s", x.ID, x.T.Type)
	case *plan.Const:
		return fmt.Sprintf("%+v", x.Value)
	case *plan.In:
		return fmt.Sprintf("(%s IN %+v null=%v)", Show(x.X), x.Values, x.HasNull)
	case *plan.IsNull:
		return fmt.Sprintf("(%s IS NULL)", Show(x.X))
	case *plan.IsDistinct:
		return fmt.Sprintf("(%s DISTINCT %s)", Show(x.X), Show(x.Y))
	case *plan.Did:
		s := ""
		if x.Without != nil {
			s = " WITHOUT " + Show(x.Without.Sel) + " in " + Show(x.Without.Window)
		}
		return fmt.Sprintf("DID(%s %s min=%d max=%d days=%v %s%s)", Show(x.Sel), Show(x.Window), x.Min, x.Max, x.Days, x.Zone, s)
	case *plan.Nth:
		return fmt.Sprintf("NTH(%s %v %d)", Show(x.Sel), Show(x.Window), x.N)
	case *plan.Agg:
		return fmt.Sprintf("AGG%d(%s . %s %v)", x.Fn, Show(x.Sel), Show(x.Prop), Show(x.Window))
	case *plan.Selector:
		if x.Filter == nil {
			return fmt.Sprint(x.Events)
		}
		return fmt.Sprintf("%v[%s]", x.Events, Show(x.Filter))
	case *plan.Sequence:
		s := fmt.Sprintf("SEQUENCE(spanning %v in %s", x.Spanning, Show(x.Window))
		for _, st := range x.Steps {
			s += fmt.Sprintf("\n  not=%v next=%v within=%v %s", st.Not, st.Next, st.Within, Show(st.Sel))
		}
		return s + ")"
	case *plan.Match:
		return fmt.Sprintf("(%s match%d %q)", Show(x.X), x.Op, x.Pattern)
	case *plan.LastOf:
		return fmt.Sprintf("LASTOF(%s . %s = last %d %s . %s, %d..%d all=%v not=%v)", Show(x.Sel), Show(x.SelOn), x.N, Show(x.Of), Show(x.OfOn), x.Min, x.Max, x.All, x.Not)
	case plan.Window:
		if x.Own == nil {
			return fmt.Sprint(x.From, "..", x.To)
		}
		return fmt.Sprint(x.From, "..", x.To, " own ", Show(x.Own.From), " to ", Show(x.Own.To))
	case *plan.StepProp:
		return fmt.Sprintf("step%d%s", x.Step, Show(x.Prop))
	case *plan.Prop:
		if x == nil {
			return "-"
		}
		return "." + x.Name
	}
	return fmt.Sprintf("%+v", x)
}

func showAll(xs []plan.Expr) string {
	s := "("
	for _, x := range xs {
		s += Show(x) + " , "
	}
	return s + ")"
}
