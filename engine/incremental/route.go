package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
)

// route leads from an event to the inputs that it can change, through the selectors of its type that filter by one text, or through
// all the others. It belongs to one shard, whose codes it has.
type route struct {
	slot, text int   // as selectedType has them
	delay      int64 // as the selectors have it
	selectors  []*selector
	all        []int32   // their inputs
	byCode     [][]int32 // the inputs of those that take a text; nil until it is learnt
}

// maxRouted bounds the inputs that a route keeps for one text. It leads to all of them then.
const maxRouted = 64

func (n *network) routesOf(slot int) (routes []*route) {
	for _, sel := range n.byType[slot] {
		text := sel.typeAt(slot).text
		i := slices.IndexFunc(routes, func(r *route) bool { return r.text == text && r.delay == sel.delay })
		if i < 0 {
			i, routes = len(routes), append(routes, &route{slot: slot, text: text, delay: sel.delay})
		}
		r := routes[i]
		r.selectors, r.all = append(r.selectors, sel), append(r.all, n.selectorInput(sel))
	}
	return routes
}

func (r *route) codeOf(n *network, e eventcache.Arrival) uint32 {
	if r.text == lacking {
		return maxCodes
	}
	bits, valid := e.Events.Cell(n.layout[r.slot].Props[r.text], e.Place)
	return codeOf(eventcache.Cell{Bits: bits, Valid: valid})
}

// inputs returns those that an event can change. They are too many if its text is yet to be learnt.
func (r *route) inputs(n *network, e eventcache.Arrival) (inputs []int32, unlearnt bool) {
	code := r.codeOf(n, e)
	if int(code) < len(r.byCode) && r.byCode[code] != nil {
		return r.byCode[code], false
	}
	return r.all, code < maxCodes
}

// learn asks all selectors whether they take the text of an event, which is committed.
func (r *route) learn(b *batch, e eventcache.Arrival) {
	if _, unlearnt := r.inputs(b.net, e); !unlearnt {
		return
	}
	history := &b.histories[0]
	history.Clear()
	b.index.ReadMore([]eventcache.Arrival{e}, history)
	found := []int32{}
	for _, sel := range r.selectors {
		if b.contact(0).mayTake(sel, sel.typeAt(r.slot), history.Of(r.slot)[0]) {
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
