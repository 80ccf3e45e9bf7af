package boundary

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// The time since an instant grows for all contacts alike. Against a fixed length, contacts would age across the boundary and come
// back at each renewal. They are therefore compared by the instant itself.

// steady returns a rank by the time since an instant as the opposite rank by the instant, and any other relative as it is.
func steady(r plan.Relative) plan.Relative {
	switch r := r.(type) {
	case *plan.Top:
		if at := origin(r.By); at != nil {
			turned := *r
			turned.By, turned.Bottom = at, !r.Bottom
			return &turned
		}
	case *plan.Ntile:
		if at := origin(r.By); at != nil {
			turned := *r
			turned.By, turned.Desc = at, !r.Desc
			return &turned
		}
	}
	return r
}

// origin returns the instant or day from which x is the time up to a constant one; nil if x is something else.
func origin(x plan.Expr) plan.Expr {
	difference, ok := x.(*plan.Arith)
	if !ok || difference.Op != plan.Sub {
		return lastTime(x)
	}
	if c, ok := plan.AsConst(difference.Y); ok && c.Value.Kind == schema.KindDuration { // as recency is bound under AS OF
		return lastTime(difference.X)
	}
	if c, ok := plan.AsConst(difference.X); ok && isTime(c.Value.Kind) && isTime(difference.Y.Type().Kind) {
		return difference.Y
	}
	return nil
}

func isTime(k schema.Kind) bool { return k == schema.KindTimestamp || k == schema.KindDate }

// lastTime returns last(…).time for recency(…), else nil.
func lastTime(x plan.Expr) plan.Expr {
	recency, ok := x.(*plan.Agg)
	if !ok || recency.Fn != plan.AggRecency {
		return nil
	}
	return recency.LastTime()
}

// isTypicalRecency says whether a relative is a value of the population that grows as each recency does.
func isTypicalRecency(r plan.Relative) bool {
	o, ok := r.(*plan.Overall)
	return ok && o.T.Kind == schema.KindDuration && o.Fn != plan.OverallSum && lastTime(o.By) != nil
}
