package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// keyRange is a min/max join filter for an equality of two stored properties. An inner event whose key is outside the range
// of the probing keys cannot match. Ids of messages, sessions and orders grow with time, as do their dictionary codes, so a
// short window on one side excludes most events of the other.
type keyRange struct {
	probing, inner map[schema.EventID]schema.PropID
}

// narrow adds a filter to sel for the key range of the probing events, which have the given types and window. It returns sel
// unchanged if that is not worthwhile, or the stored keys are not comparable.
func (k keyRange) narrow(w *Worker, sel *selector, chunk int, events []schema.EventID, win plan.Window) *selector {
	probing := &selector{events: events}
	always := plan.Window{From: plan.MinTime, To: math.MaxInt64}
	if probing.estimateEvents(w, win, chunk) > sel.estimateEvents(w, always, chunk) || !k.comparable(w, sel.events, events) || !fastpath.On(fastpath.KeyRange) {
		return sel
	}
	span := scan.Span{Lo: math.MaxInt64, Hi: math.MinInt64}
	for c := w.cursor(probing, win, chunk); c.advance(); {
		span = k.widen(span, &c)
	}
	narrowed := *sel
	narrowed.keys = &spanLeaf{Column: Column{Props: k.inner}, Span: span}
	narrowed.filter = narrowed.keys
	if sel.filter != nil {
		narrowed.filter = &andNode{terms: []node{narrowed.filter, sel.filter}}
	}
	return &narrowed
}

// widen returns a span that also holds the keys of a block's events in the window. The bounds that the block keeps are too wide
// for this: they may be those of a block that it was split from.
func (k keyRange) widen(span scan.Span, c *cursor) scan.Span {
	w := c.w
	n := c.block.Len()
	if lo, hi, ok := c.block.PropBounds(k.probing[c.event]); !ok || span.Lo <= lo && hi <= span.Hi {
		return span
	}
	defer w.Release(w.Mark())
	keys := w.OfColumn(w.prop(c, &Column{Props: k.probing}), n)
	within := w.Words(n)
	EventsWithin(w, within, c.block, c.win)
	lo, hi := vector.Bounds(w.Ints(keys), w.Both(n, within, keys.Valid))
	return scan.Span{Lo: min(span.Lo, lo), Hi: max(span.Hi, hi)}
}

// comparable reports whether all events store the key alike: as integers of one type, or as codes of one dictionary.
func (k keyRange) comparable(w *Worker, inner, probing []schema.EventID) bool {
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
	add(inner, k.inner)
	add(probing, k.probing)
	if len(slices.Compact(forms)) != 1 {
		return false
	}
	switch forms[0].typ.Kind {
	case schema.KindText, schema.KindInt, schema.KindDecimal, schema.KindDate, schema.KindTimestamp:
		return true
	}
	return false
}
