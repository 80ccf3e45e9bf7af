package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// keyRange is a min/max filter for an equality of two stored properties. An event whose key lies outside the bounds of the keys
// that ask for it cannot match. Ids of messages, sessions and orders rise with time, as do their dictionary codes, so a short
// window on one side leaves out most events of the other.
type keyRange struct {
	asking, asked map[schema.EventID]schema.PropID
}

// narrow returns a selector that leaves out events whose keys cannot be those of the asking events: those of some types in a
// window. It returns sel itself if that would not pay, or the stored integers of the two properties cannot be compared.
func (k keyRange) narrow(w *Worker, sel *selector, chunk int, events []schema.EventID, win plan.Window) *selector {
	asking := &selector{events: events}
	always := plan.Window{From: plan.MinTime, To: math.MaxInt64}
	if asking.about(w, win, chunk) > sel.about(w, always, chunk) || !k.comparable(w, sel.events, events) {
		return sel
	}
	span := scan.Span{Lo: math.MaxInt64, Hi: math.MinInt64}
	for c := w.cursor(asking, win, chunk); c.advance(); {
		span = k.widen(span, &c)
	}
	narrowed := *sel
	narrowed.filter = &spanLeaf{Column: Column{Props: k.asked}, Span: span}
	if sel.filter != nil {
		narrowed.filter = &andNode{terms: []node{narrowed.filter, sel.filter}}
	}
	return &narrowed
}

// widen returns a span that also holds the keys of a block's events in the window. The bounds that the block keeps are too wide
// for this: those of texts begin at code 0.
func (k keyRange) widen(span scan.Span, c *cursor) scan.Span {
	w, n := c.w, c.block.Len()
	defer w.Release(w.Mark())
	keys := w.OfColumn(w.prop(c, &Column{Props: k.asking}), n)
	within := w.Words(n)
	EventsWithin(w, within, c.block, c.win)
	lo, hi := vector.Bounds(w.Ints(keys), w.Both(n, within, keys.Valid))
	return scan.Span{Lo: min(span.Lo, lo), Hi: max(span.Hi, hi)}
}

// comparable says whether all events store the key alike: as integers of one type, or as codes of one dictionary.
func (k keyRange) comparable(w *Worker, asked, asking []schema.EventID) bool {
	type storedAs struct {
		typ  schema.Type
		dict *column.Dict
	}
	var forms []storedAs
	add := func(events []schema.EventID, props map[schema.EventID]schema.PropID) {
		for _, id := range events {
			event, ok := w.view.Schema().EventByID(id)
			if !ok {
				continue
			}
			for _, prop := range event.Props {
				if prop.ID == props[id] {
					forms = append(forms, storedAs{prop.Type, w.view.Events.Texts(id, prop.ID)})
				}
			}
		}
	}
	add(asked, k.asked)
	add(asking, k.asking)
	if len(slices.Compact(forms)) != 1 {
		return false
	}
	switch forms[0].typ.Kind {
	case schema.KindText, schema.KindInt, schema.KindDecimal, schema.KindDate, schema.KindTimestamp:
		return true
	}
	return false
}
