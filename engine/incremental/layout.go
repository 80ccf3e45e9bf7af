package incremental

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// layoutOf returns what conditions read of events, beside what an older layout has.
func layoutOf(sch *schema.Schema, conds []plan.Expr, older eventcache.Layout) eventcache.Layout {
	layout := slices.Clone(older)
	of := func(event schema.EventID) *eventcache.Type {
		slot, ok := layout.Slot(event)
		if !ok {
			layout = slices.Insert(layout, slot, eventcache.Type{Event: event, From: math.MaxInt64})
			if ev, ok := sch.EventByID(event); ok {
				layout[slot].Keep = ev.Keep.Milliseconds()
			}
		}
		return &layout[slot]
	}
	read := func(x plan.Expr) {
		if isHistory(x) {
			return
		}
		_, whole := x.(*plan.Nth)
		plan.Selections(x, func(s *plan.Selector, w *plan.Window) {
			for _, e := range s.Events {
				switch t := of(e); {
				case whole:
					t.From = 0
				case moving(w.From):
					t.Reach = max(t.Reach, origin-w.From)
				default:
					t.From = min(t.From, w.From)
				}
			}
		})
		if p, ok := x.(*plan.Prop); ok {
			for e, id := range p.ByEvent {
				t := of(e)
				if i, ok := slices.BinarySearch(t.Props, id); !ok && id != schema.PropTime && id != schema.PropContact {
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
