package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
)

// route maps a new event to the selectors that it can affect. An event type has one route for each filtered text property,
// and one for all other selectors. A route caches dictionary codes, so it belongs to one shard.
type route struct {
	slot, text int   // see selectedType
	delay      int64 // see selector
	selectors  []*selector
	all        []int32   // their inputs
	byCode     [][]int32 // by code: the inputs whose filter matches; nil until learn has run
}

// maxRouted limits the inputs that are listed for one code. Above it the code maps to all.
const maxRouted = 64

func (n *network) routesOf(slot int) (routes []*route) {
	for _, sel := range n.byType[slot] {
		text := sel.typeAt(slot).text
		i := slices.IndexFunc(routes, func(r *route) bool { return r.text == text && r.delay == sel.delay })
		if i < 0 {
			i = len(routes)
			routes = append(routes, &route{slot: slot, text: text, delay: sel.delay})
		}
		r := routes[i]
		r.selectors = append(r.selectors, sel)
		r.all = append(r.all, n.selectorInput(sel))
	}
	return routes
}

func (r *route) codeOf(n *network, e eventcache.Arrival) uint32 {
	if r.text == absent {
		return maxCodes
	}
	bits, valid := e.Events.Cell(n.layout[r.slot].Props[r.text], e.Place)
	return codeOf(eventcache.Cell{Bits: bits, Valid: valid})
}

// inputs returns the inputs that an event can change. For a code that is not cached it returns all of them.
func (r *route) inputs(n *network, e eventcache.Arrival) (inputs []int32, uncached bool) {
	code := r.codeOf(n, e)
	if int(code) < len(r.byCode) && r.byCode[code] != nil {
		return r.byCode[code], false
	}
	return r.all, code < maxCodes
}

// learn evaluates all filters on the text of a committed event, and caches the matching inputs.
func (r *route) learn(b *batch, e eventcache.Arrival) {
	if _, uncached := r.inputs(b.net, e); !uncached {
		return
	}
	history := &b.histories[0]
	history.Clear()
	b.index.ReadMore([]eventcache.Arrival{e}, history)
	found := []int32{}
	for _, sel := range r.selectors {
		if b.contact(0).mayMatch(sel, sel.typeAt(r.slot), history.Of(r.slot)[0]) {
			found = append(found, b.net.selectorInput(sel))
		}
	}
	if len(found) > maxRouted {
		found = r.all
	}
	code := int(r.codeOf(b.net, e))
	r.byCode = append(r.byCode, make([][]int32, max(0, code+1-len(r.byCode)))...)
	r.byCode[code] = found
}
