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

// moving says whether an instant of a template follows the clock.
func moving(v int64) bool { return uint64(v-(origin-maxOffset)) <= 2*maxOffset }

// at returns an instant of a template under a clock.
func at(v, clock int64) int64 {
	if moving(v) {
		return v - origin + clock
	}
	return v
}

func isTime(k schema.Kind) bool { return k == schema.KindTimestamp || k == schema.KindDuration }

func movingConst(x plan.Expr) (*plan.Const, bool) {
	c, ok := x.(*plan.Const)
	return c, ok && isTime(c.Value.Kind) && moving(c.Value.I)
}

// mapInstants replaces each instant and duration that the clock may have had a part in, always in the same order.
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
