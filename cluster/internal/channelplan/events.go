package channelplan

import (
	"slices"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// EventAnswer is what the terms of a consent such as last(consent).given say. Unlike an attribute, they have a date.
type EventAnswer struct {
	Holds  plan.Expr   // null if the contact was never asked
	Times  []plan.Expr // of the events that it reads
	Events []schema.EventID
	// Definition is the same for the same terms, at any clock. It is empty if there are none.
	Definition string
}

// BindEventAnswer binds the terms that read the last events of a contact, and that no clock, list or other event changes.
func BindEventAnswer(ch *schema.Segment, sch *schema.Schema, opt bind.Options) (answer EventAnswer, _ error) {
	// A node must not stand twice in a plan, and withoutClock changes its argument. So each use has its own binding.
	var now, later [3][]plan.Expr
	for i := range now {
		var err error
		now[i], later[i], err = bindTerms(ch, sch, opt)
		if err != nil {
			return answer, err
		}
	}
	var terms []plan.Expr
	for i, term := range now[0] {
		picks := lastEventsIn(now[1][i], sch)
		definition := withoutClock(now[2][i])
		if picks == nil || !slices.ContainsFunc(later[2], func(other plan.Expr) bool { return withoutClock(other) == definition }) {
			continue
		}
		terms = append(terms, term)
		answer.Definition += definition
		for _, pick := range picks {
			answer.Times = append(answer.Times, pick.LastTime())
			answer.Events = append(answer.Events, pick.Sel.Events...)
		}
	}
	answer.Holds = orNull(allOf(terms...))
	return answer, nil
}

// lastEventsIn returns nil if a term reads anything but attributes and the last events of a contact's whole history.
func lastEventsIn(term plan.Expr, sch *schema.Schema) (picks []*plan.Agg) {
	readsMore := false
	plan.Walk(term, func(part plan.Expr) {
		switch part := part.(type) {
		case *plan.Prop:
		case *plan.Agg:
			ev, exists := sch.EventByID(part.Sel.Events[0])
			readsMore = readsMore || part.Fn != plan.AggLast || !part.Window.Whole() || !exists || ev.Object
			picks = append(picks, part)
		default:
			readsMore = readsMore || !isOfAttributes(part)
		}
	})
	if readsMore {
		return nil
	}
	return picks
}

// withoutClock removes the ends that the clock gives to the histories of a term, and returns its text.
func withoutClock(term plan.Expr) string {
	plan.Walk(term, func(part plan.Expr) {
		plan.Selections(part, func(s *plan.Selector, w *plan.Window) {
			s.Keep = nil
			w.To = 0
		})
	})
	return plan.String(term)
}
