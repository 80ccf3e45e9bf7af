package incremental

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// A template is an ordinary plan in which an instant that follows the clock is written as origin + its offset. No date and no
// duration of the language comes near origin, so templates can be printed, compared and walked as plans are.
const (
	origin    = 1 << 61
	maxOffset = 1 << 52
)

// followsClock reports whether an instant of a template is relative to the clock.
func followsClock(v int64) bool { return uint64(v-(origin-maxOffset)) <= 2*maxOffset }

// resolve returns the value of a template's instant at a given clock.
func resolve(v, clock int64) int64 {
	if followsClock(v) {
		return v - origin + clock
	}
	return v
}

func isTime(k schema.Kind) bool { return k == schema.KindTimestamp || k == schema.KindDuration }

func movingConst(x plan.Expr) (*plan.Const, bool) {
	c, ok := x.(*plan.Const)
	return c, ok && isTime(c.Value.Kind) && followsClock(c.Value.I)
}

// mapInstants applies f to every instant and duration that may depend on the clock, in a deterministic order.
func mapInstants(x plan.Expr, f func(int64) int64) {
	value := func(v *schema.Value) {
		if isTime(v.Kind) {
			v.I = f(v.I)
		}
	}
	plan.Walk(x, func(x plan.Expr) {
		switch x := x.(type) {
		case *plan.Const:
			value(&x.Value)
		case *plan.In:
			for i := 0; x.List == 0 && i < len(x.Values); i++ {
				value(&x.Values[i])
			}
		case *plan.Member:
			x.Until = f(x.Until)
		case *plan.Sequence:
			x.Clock = f(x.Clock)
		}
		plan.Selections(x, func(s *plan.Selector, w *plan.Window) {
			w.From, w.To = f(w.From), f(w.To)
			for _, e := range s.Events {
				if from, ok := s.Keep[e]; ok {
					s.Keep[e] = f(from)
				}
			}
		})
	})
}

func instantsOf(x plan.Expr) (all []int64) {
	mapInstants(x, func(v int64) int64 {
		all = append(all, v)
		return v
	})
	return all
}
