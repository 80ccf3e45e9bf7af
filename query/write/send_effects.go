package write

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Interdependent says whether what one contact gets of a send may depend on what others have got, as with a rank or row_number(). In any
// other send, a contact's own event changes only the outcome for that contact, who needs no second one.
func (p *SendPlan) Interdependent() bool {
	return len(p.Rows.Relatives) > 0 || len(p.Numbered) > 0
}

// HideEffects keeps a send from reading what an earlier or a concurrent run of it has caused: its events, the transitions of live
// segments, and the mails that triggers record as events of some types. None of these is earlier than the send's clock, so the plan
// stops reading directly before that. The caller must have chosen a clock that is later than every earlier write.
func (p *SendPlan) HideEffects(recorded []schema.EventID) {
	var readFurther []*plan.Selector
	plan.Visit(p.Rows, func(x plan.Expr) {
		further := p.endHistory(x)
		plan.Selections(x, func(sel *plan.Selector, w *plan.Window) {
			if w.To == p.Time {
				w.To--
			}
			if (further || w.To > p.Time) && !slices.Contains(readFurther, sel) {
				readFurther = append(readFurther, sel)
			}
		})
	})
	// Under AS OF a later instant, other events of the future must still count. So these selectors leave out only what the send causes.
	for _, sel := range readFurther {
		p.filterByTime(sel, []schema.EventID{p.Event.ID}, plan.Ne)
		p.filterByTime(sel, recorded, plan.Lt)
	}
	for _, r := range p.Rows.Relatives {
		if h, ok := r.(*plan.History); ok {
			h.From = min(h.From, p.Time)
			h.To = min(h.To, p.Time-1)
		}
	}
}

// endHistory ends before the send's clock what an expression reads beyond its window. It returns true where that is not possible.
func (p *SendPlan) endHistory(x plan.Expr) (readsFurther bool) {
	switch x := x.(type) {
	case *plan.Nth: // it counts up to the clock of the plan
		return true
	case *plan.Sequence:
		if x.Clock == p.Time {
			x.Clock--
		}
		return x.Clock > p.Time
	}
	return false
}

// filterByTime lets a selector take events of some types only if their time compares so with the send's clock.
func (p *SendPlan) filterByTime(sel *plan.Selector, types []schema.EventID, op plan.CmpOp) {
	if per, ok := sel.Filter.(*plan.Leads); ok { // it must remain the whole filter
		sel = per.Sel
	}
	at := &plan.Prop{Name: "time", ByEvent: map[schema.EventID]schema.PropID{}, T: plan.Of(schema.KindTimestamp)}
	for _, event := range sel.Events {
		if slices.Contains(types, event) {
			at.ByEvent[event] = schema.PropTime
		}
	}
	if len(at.ByEvent) == 0 {
		return
	}
	otherType := &plan.IsNull{X: at}
	inTime := &plan.Cmp{Op: op, X: at, Y: plan.IntConst(schema.KindTimestamp, p.Time)}
	terms := []plan.Expr{&plan.Or{Terms: []plan.Expr{otherType, inTime}}}
	if sel.Filter != nil {
		terms = append(terms, sel.Filter)
	}
	sel.Filter = plan.Conjunction(terms)
}
