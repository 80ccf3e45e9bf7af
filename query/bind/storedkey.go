package bind

import (
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
)

// A caller that can choose keys can read a whole look-up or list, row by row. With Options.StoredKeysOnly a statement
// reaches only the rows that contacts and events refer to.

// The functions that may be applied to a stored key. A part of a value, such as its first digit, could reach unrelated rows,
// so it is allowed only for lists, which reveal nothing but membership.
var (
	keyFunctions       = []plan.Fn{plan.FnLower, plan.FnUpper, plan.FnTrim, plan.FnDomain}
	listValueFunctions = slices.Concat(keyFunctions, []plan.Fn{plan.FnSubstring, plan.FnSplitPart, plan.FnDateTrunc, plan.FnSHA256, plan.FnMD5})
)

// pickingAggregates give one of the values that they read.
var pickingAggregates = []plan.AggFn{
	plan.AggFirst, plan.AggLast, plan.AggMin, plan.AggMax, plan.AggMedian, plan.AggMode, plan.AggLargest, plan.AggSmallest, plan.AggValues,
}

// checkStoredKey enforces Options.StoredKeysOnly. A stored definition is exempt: its author has chosen its keys.
func (b *binder) checkStoredKey(key plan.Expr, through []plan.Fn, at diag.Span) error {
	if !b.storedKeysOnly || len(b.refs.path) > 0 || b.relation == nil && b.isStored(key, through) {
		return nil
	}
	return diag.New(diag.Forbidden, at, "asking a look-up or a list with a constant or a computed value needs the role read").
		WithHint("ask with an attribute or a property, or use a segment or a named value that somebody with the role has defined")
}

// isStored reports whether an expression is a value of a contact or an event, at most passed through some functions.
func (b *binder) isStored(x plan.Expr, through []plan.Fn) bool {
	switch x := x.(type) {
	case *plan.Attr, *plan.Prop, *plan.StepProp:
		return true
	case *plan.Look:
		return b.isStored(x.Key, through)
	case *plan.Cast:
		return b.isStored(x.X, through)
	case *plan.GroupRef:
		return b.scope.group != nil && b.isStored(b.scope.group.q.Group[x.Index], through)
	case *plan.Unnest:
		return b.isStored(x.X, through)
	case *plan.Agg:
		return slices.Contains(pickingAggregates, x.Fn) && (x.Prop != nil || b.isStored(x.Arg, through))
	case *plan.Call:
		if x.Fn == plan.FnCoalesce {
			return !slices.ContainsFunc(x.Args, func(arg plan.Expr) bool { return !b.isStored(arg, through) })
		}
		if !slices.Contains(through, x.Fn) {
			return false
		}
		if x.Fn == plan.FnDateTrunc { // its unit comes first
			return b.isStored(x.Args[1], through)
		}
		return b.isStored(x.Args[0], through)
	}
	return false
}
