package living

import (
	"slices"

	"github.com/musterdb/muster/engine/scalar"
)

// route leads from an event to the terms that it can change, through the selectors of its type that filter by one text, or through
// all the others. It belongs to one shard, whose codes it has.
type route struct {
	slot, text int // as selectedType has them
	selectors  []*selector
	all        []int32   // their terms
	byCode     [][]int32 // the terms of those that take a text; nil until all have met it
}

// maxRouted bounds the terms that a route keeps for one text. Evaluating more takes much longer than finding them.
const maxRouted = 64

func (n *network) routesOf(slot int) (routes []*route) {
	for _, sel := range n.byType[slot] {
		text := sel.typeAt(slot).text
		i := slices.IndexFunc(routes, func(r *route) bool { return r.text == text })
		if i < 0 {
			i, routes = len(routes), append(routes, &route{slot: slot, text: text})
		}
		r := routes[i]
		r.selectors, r.all = append(r.selectors, sel), append(r.all, n.bySelector[sel.number]...)
	}
	return routes
}

// touch has a step touch the terms for an event of a row, given the code of its text.
func (r *route) touch(s *step, row, code uint32) {
	if r.text == lacking || code >= maxCodes {
		s.touch(row, r.all)
		return
	}
	if int(code) < len(r.byCode) && r.byCode[code] != nil {
		s.touch(row, r.byCode[code])
		return
	}
	found, keep := make([]int32, 0, maxRouted), true
	for _, sel := range r.selectors {
		takes, terms := s.recall(sel.typeAt(r.slot).table, code), s.net.bySelector[sel.number]
		if takes == truthOf(scalar.False) {
			continue
		}
		s.touch(row, terms)
		if keep = keep && takes != 0 && len(found)+len(terms) <= maxRouted; keep {
			found = append(found, terms...)
		}
	}
	if keep {
		r.byCode = append(r.byCode, make([][]int32, max(0, int(code)+1-len(r.byCode)))...)
		r.byCode[code] = append([]int32{}, found...)
	}
}
