package eval

import (
	"github.com/musterdb/muster/storage/kernel"
)

// A traced node lists few rows, and takes them, where the node itself does (node_few.go): what EXPLAIN ANALYZE measures is the
// way that the statement goes.

func (t *traced) few(w *Worker, s *Source) bool {
	f, ok := t.node.(fewNode)
	return ok && f.few(w, s)
}

// list notes the rows that are listed as those that pass, unless the node is asked of them yet.
func (t *traced) list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error) {
	st, began := t.step, t.clock()
	rows, err := t.wrapper.list(w, s, alive, buf)
	st.Nanos += t.clock() - began
	if err != nil || len(rows) > fewRows { // then it is asked of all rows, and that is noted
		return rows, err
	}
	rows = w.unique(rows)
	st.In += uint64(kernel.Count(alive))
	if t.listed() {
		st.Out += uint64(len(rows))
	} else {
		st.listing = true
	}
	if !t.idle {
		t.lookListed(w, s)
	}
	return rows, nil
}

// lookListed notes what a test reads of a chunk to list its rows.
func (t *traced) lookListed(w *Worker, s *Source) {
	t.step.Listed++
	if d, ok := t.node.(*didNode); ok {
		t.lookAtEvents(w, s, d.sel, d.win, nil, nil)
	}
}

// way is how a step gets its rows of a chunk.
type way uint8

const (
	ofAll  way = iota // it is asked of what the steps before it have left
	lists             // it lists them
	ofThem            // it is asked of what another step lists
)

// ways returns how the steps get their rows of a source; those that are not in it are asked of all.
func (e *Explained) ways(w *Worker, s *Source) map[*Step]way {
	var out map[*Step]way
	for _, t := range e.tests {
		a, ok := t.node.(*andNode)
		if !ok || out[t.step] != ofAll || !e.asks(e.Where, t.step, s.isBlock) {
			continue
		}
		term := a.rarest(w, s)
		if term < 0 {
			continue
		}
		if out == nil {
			out = map[*Step]way{}
		}
		for i, sub := range t.step.Steps {
			if i == term {
				out[sub] = lists
			} else {
				sub.each(func(s *Step) { out[s] = ofThem })
			}
		}
	}
	return out
}

// each calls f for a step and those below it.
func (s *Step) each(f func(*Step)) {
	f(s)
	for _, sub := range s.Steps {
		sub.each(f)
	}
}
