package eval

import (
	"github.com/musterdb/muster/storage/kernel"
)

// A traced node produces and accepts selection vectors exactly when the wrapped node does, so that EXPLAIN ANALYZE measures
// the real execution.

func (t *traced) supportsSelection(w *Worker, s *Source) bool {
	f, ok := t.node.(selectionConsumer)
	return ok && f.supportsSelection(w, s)
}

// list counts the listed rows as output, unless the node still has to be evaluated on them.
func (t *traced) list(w *Worker, s *Source, alive []uint64, buf []uint16) ([]uint16, error) {
	st := t.step
	began := t.clock()
	rows, err := t.wrapper.list(w, s, alive, buf)
	st.Nanos += t.clock() - began
	if err != nil || len(rows) > maxSelection { // the node is then evaluated on all rows, which records it
		return rows, err
	}
	rows = w.unique(rows)
	st.In += uint64(kernel.Count(alive))
	if t.listIsExact() {
		st.Out += uint64(len(rows))
	} else {
		st.listing = true
	}
	if !t.estimating {
		t.recordListing(w, s)
	}
	return rows, nil
}

// recordListing records what a test reads to produce its selection vector.
func (t *traced) recordListing(w *Worker, s *Source) {
	t.step.Listed++
	if d, ok := t.node.(*didNode); ok {
		t.recordEvents(w, s, d.sel, d.win, nil, nil)
	}
}

// inputMode is how a step gets its rows.
type inputMode uint8

const (
	readsBitmap       inputMode = iota // the rows that earlier steps left
	producesSelection                  // it lists its own candidates
	readsSelection                     // the candidates that another step listed
)

// inputModes predicts each step's mode for a source. Absent steps have readsBitmap.
func (e *Explained) inputModes(w *Worker, s *Source) map[*Step]inputMode {
	var out map[*Step]inputMode
	for _, t := range e.tests {
		a, ok := t.node.(*andNode)
		if !ok || out[t.step] != readsBitmap || !e.appliesToSource(e.Where, t.step, s.isBlock) {
			continue
		}
		term := a.mostSelective(w, s)
		if term < 0 {
			continue
		}
		if out == nil {
			out = map[*Step]inputMode{}
		}
		for i, sub := range t.step.Steps {
			if i == term {
				out[sub] = producesSelection
			} else {
				sub.each(func(s *Step) { out[s] = readsSelection })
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
