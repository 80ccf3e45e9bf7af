package incremental

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// layoutOf extends an older layout by the event types, properties and time ranges that the conditions read. The event cache
// stores only those.
func layoutOf(sch *schema.Schema, conds []plan.Expr, older eventcache.Layout) eventcache.Layout {
	layout := slices.Clone(older)
	typeOf := func(event schema.EventID) *eventcache.Type {
		slot, ok := layout.Slot(event)
		if !ok {
			layout = slices.Insert(layout, slot, eventcache.Type{Event: event, From: math.MaxInt64})
			if ev, ok := sch.EventByID(event); ok {
				layout[slot].Keep = ev.Keep.Milliseconds()
			}
		}
		return &layout[slot]
	}

	// read extends the layout by the time ranges and properties that one expression needs.
	read := func(x plan.Expr) {
		if isHistory(x) {
			return
		}
		_, needsAllHistory := x.(*plan.Nth)
		plan.Selections(x, func(s *plan.Selector, w *plan.Window) {
			for _, e := range s.Events {
				switch t := typeOf(e); {
				case needsAllHistory:
					t.From = 0
				case followsClock(w.From):
					t.Reach = max(t.Reach, origin-w.From)
				default:
					t.From = min(t.From, w.From)
				}
			}
		})
		if p, ok := x.(*plan.Prop); ok {
			for e, id := range p.ByEvent {
				t := typeOf(e)
				i, ok := slices.BinarySearch(t.Props, id)
				if !ok && id != schema.PropTime && id != schema.PropContact {
					t.Props = slices.Insert(slices.Clip(t.Props), i, id)
				}
			}
		}
	}
	for _, x := range conds {
		plan.VisitExpr(x, read)
	}
	return layout
}
