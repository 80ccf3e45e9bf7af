package living

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// counter is a measure that counts a selector's events in a window that is the same for all contacts. Most measures are, and an
// event changes those of all windows, so they are counted together.
type counter struct {
	sel      *selector
	from, to int64
	measure  int32
}

// countedTogether bounds what is counted in vain where one window is asked for.
const countedTogether = 16

func (n *network) gatherCounters() {
	bySelector := make([][]counter, len(n.bySelector))
	for _, m := range n.measures {
		if m.sel != nil && m.fn == plan.AggCount && m.win.own == nil {
			bySelector[m.sel.number] = append(bySelector[m.sel.number], counter{m.sel, m.win.from, m.win.to, m.number})
		}
	}
	n.counters = make([][]counter, len(n.measures))
	for _, all := range bySelector {
		for some := range slices.Chunk(all, countedTogether) {
			for _, k := range some {
				n.counters[k.measure] = some
			}
		}
	}
}

// count measures counters of one selector.
func (c *contact) count(counters []counter) {
	events := c.selected(counters[0].sel)
	for i := range counters {
		k := &counters[i]
		c.numbers[k.measure] = measured{visit: c.visit, value: int64(len(between(events, at(k.from, c.clock), at(k.to, c.clock))))}
	}
}
