package sequence

// held is a choice of events for the steps up to some positive step: when the last of them was, until when the next
// one may be, and the latest instant that the whole sequence may reach.
type held struct {
	at    int64
	until int64
	reach int64
	gone  bool // a forbidden event came after it
}

// alternative is a choice that can only be continued where every event at hand of some steps is chosen too.
type alternative struct {
	bits  uint32
	reach int64
}

// waiting is the choices that wait for the next positive step.
type waiting struct {
	absent []absent
	within Span // of the step waited for
	all    []held
	heap   []int32 // of those that may yet be continued, the one that reaches furthest first
	open   []int32 // in order of time: those that a forbidden event ends
	last   int64   // the latest until in heap
	alone  bool    // a choice that reaches and lasts longer makes earlier ones useless

	// next is the choice whose last event was the one directly before the event at hand.
	next     held
	nextSet  bool
	freshSet bool // next was made at the instant at hand
}

func (w *waiting) reset() {
	w.all, w.heap, w.open, w.nextSet, w.freshSet = w.all[:0], w.heap[:0], w.open[:0], false, false
}

// add takes a choice whose last event is at an instant.
func (w *waiting) add(at, reach int64) {
	h := held{at: at, reach: reach, until: min(w.within.End(at), reach)}
	if w.alone && len(w.heap) > 0 && h.until >= w.last && h.reach >= w.all[w.heap[0]].reach {
		w.heap, w.open, w.all = w.heap[:0], w.open[:0], w.all[:0]
	}
	if len(w.heap) == 0 || h.until > w.last {
		w.last = h.until
	}
	n := int32(len(w.all))
	w.all = append(w.all, h)
	if len(w.absent) > 0 {
		w.open = append(w.open, n)
	}
	w.heap = append(w.heap, n)
	w.up(len(w.heap) - 1)
}

func (w *waiting) before(a, b int32) bool {
	x, y := &w.all[a], &w.all[b]
	return x.reach > y.reach || x.reach == y.reach && x.until > y.until
}

func (w *waiting) up(i int) {
	for i > 0 {
		parent := (i - 1) / 2
		if !w.before(w.heap[i], w.heap[parent]) {
			return
		}
		w.heap[i], w.heap[parent] = w.heap[parent], w.heap[i]
		i = parent
	}
}

func (w *waiting) pop() {
	n := len(w.heap) - 1
	w.heap[0] = w.heap[n]
	w.heap = w.heap[:n]
	for i := 0; ; {
		c := 2*i + 1
		if c >= n {
			return
		}
		if c+1 < n && w.before(w.heap[c+1], w.heap[c]) {
			c++
		}
		if !w.before(w.heap[c], w.heap[i]) {
			return
		}
		w.heap[c], w.heap[i] = w.heap[i], w.heap[c]
		i = c
	}
}

// best returns the choice that reaches furthest among those that may be continued at an instant; instants never
// decrease from call to call.
func (w *waiting) best(at int64) (reach int64, ok bool) {
	for len(w.heap) > 0 {
		if h := &w.all[w.heap[0]]; !h.gone && h.until >= at {
			return h.reach, true
		}
		w.pop()
	}
	return 0, false
}

// forbid ends the choices after which events with some bits, now at hand, are forbidden, and appends what they can
// be continued to at this very instant: there, forbidden events may be chosen ones.
func (w *waiting) forbid(at int64, bits uint32, dst []alternative) []alternative {
	from := len(w.open)
	for from > 0 && w.mayEnd(w.all[w.open[from-1]].at, at, bits) {
		from--
	}
	kept := from
	for _, i := range w.open[from:] {
		h := &w.all[i]
		ends := w.endsBy(h.at, at, bits)
		if ends == 0 {
			w.open[kept] = i
			kept++
			continue
		}
		if h.gone = true; h.until >= at {
			dst = addAlternative(dst, ends, h.reach)
		}
	}
	w.open = w.open[:kept]
	return dst
}

// mayEnd says whether an event with some bits at an instant may be forbidden after a choice, or after one shortly
// before it.
func (w *waiting) mayEnd(from, at int64, bits uint32) bool {
	for _, a := range w.absent {
		if a.bit&bits != 0 && a.span.End(from) >= at-a.span.slack() {
			return true
		}
	}
	return false
}

// endsBy returns the bits of the events that are forbidden at an instant after a choice.
func (w *waiting) endsBy(from, at int64, bits uint32) (ends uint32) {
	for _, a := range w.absent {
		if a.bit&bits != 0 && a.span.End(from) >= at {
			ends |= a.bit
		}
	}
	return ends
}

func addAlternative(to []alternative, bits uint32, reach int64) []alternative {
	for i := range to {
		if to[i].bits == bits {
			to[i].reach = max(to[i].reach, reach)
			return to
		}
	}
	return append(to, alternative{bits, reach})
}

// survives says whether some choice is still whole at the end: the last steps with NOT are over.
func (w *waiting) survives(clock int64) bool {
	for i := range w.all {
		if h := &w.all[i]; !h.gone && w.over(h.at, clock) {
			return true
		}
	}
	return false
}

// over says whether all steps with NOT and WITHIN after an instant have come to their end by the clock.
func (w *waiting) over(at, clock int64) bool {
	for _, a := range w.absent {
		if a.span.d != nil && a.span.End(at) > clock {
			return false
		}
	}
	return true
}
