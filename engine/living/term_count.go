package living

import (
	"slices"

	"github.com/musterdb/muster/query/plan"
)

// counter is a measure that counts a selector's events in a window that is the same for all contacts. Most measures are, and an
// event changes those of all windows, so they are counted together.
type counter struct {
	sel      *selector
	from, to instant
	measure  int32
}

// instant is one of a template, in a form that needs no branch under a clock.
type instant struct{ offset, clockMask int64 }

func instantOf(v int64) instant { return instant{at(v, 0), -int64(oneIf(moving(v)))} }

func (i instant) at(clock int64) int64 { return i.offset + clock&i.clockMask }

// countedTogether bounds what is counted in vain where one window is asked for.
const countedTogether = 16

func (n *network) gatherCounters() {
	bySelector := make([][]counter, len(n.bySelector))
	for _, m := range n.measures {
		if m.sel != nil && m.fn == plan.AggCount && m.win.own == nil {
			bySelector[m.sel.number] = append(bySelector[m.sel.number], counter{m.sel, instantOf(m.win.from), instantOf(m.win.to), m.number})
		}
	}
	n.packed.counters = pack(bySelector)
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
	events, numbers := c.selected(counters[0].sel), c.numbers
	for i := range counters {
		k, n := &counters[i], 0
		if from, to := k.from.at(c.clock), k.to.at(c.clock); len(events) > fewEvents {
			n = len(between(events, from, to))
		} else {
			for _, e := range events {
				n += oneIf(e.Time >= from) & oneIf(e.Time <= to)
			}
		}
		v := &numbers[k.measure]
		v.visit, v.value, v.state = c.visit, int64(n), fits
	}
}
