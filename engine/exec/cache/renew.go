package cache

import (
	"math"
	"sync"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// scratch is the memory of a renewal: the rows to ask again, those of them alive, and the answer.
type scratch struct{ rows, alive, out [kernel.RowWords]uint64 }

var scratches = sync.Pool{New: func() any { return new(scratch) }}

const (
	// fewRows is the share of a chunk's rows up to which they are asked again, instead of all.
	fewRows = 64

	// longest is how far (ms) an edge may have moved for the rows that it has passed to be asked again.
	longest = 24 * 3600 * 1000
)

// renewHeld is renew of a part that is held for writing, and lets it go, also where evaluating the condition panics.
func (l *Entry) renewHeld(p *Part, v *storage.View, chunk int, edges []Edge, ev Evaluator) (Source, error) {
	defer func() {
		p.mu.Unlock()
		p.bury()
	}()
	return l.renew(p, v, chunk, edges, ev)
}

// renew brings a part to a view and its edges.
func (l *Entry) renew(p *Part, v *storage.View, chunk int, edges []Edge, ev Evaluator) (Source, error) {
	source := Made
	if p.bits != nil {
		if v.Commit() < p.commit || p.ahead(edges) && p.behind.Add(1) <= patience {
			return Nothing, nil
		}
		done, err := l.again(p, v, chunk, edges, ev)
		if err != nil {
			return Nothing, err
		}
		if done {
			source = Updated
		}
	}
	if source == Made {
		words := kernel.Words(v.ChunkLen(chunk))
		if !l.reserveBits(p, words) {
			return Nothing, nil
		}
		bits := p.bits
		p.bits = nil // while half of the answer is there
		if err := ev.Evaluate(v.Live(chunk)[:words], bits); err != nil {
			return Nothing, err
		}
		p.bits = bits
	}
	for i, e := range edges {
		if source == Made || !p.quiet[i].holds(e.At) || l.movedSince(p, v, chunk, e) {
			p.quiet[i] = around(e, p.quiet[i], ev)
		}
	}
	p.count = kernel.Count(p.bits)
	p.commit, p.changed = v.Commit(), v.Changed(chunk, l.attrs, l.events)
	p.behind.Store(0)
	return source, nil
}

// ahead says whether what is kept is of later instants than the edges.
func (p *Part) ahead(edges []Edge) bool {
	for i := range edges {
		if edges[i].At < p.quiet[i].lo {
			return true
		}
	}
	return false
}

// again asks the rows for which the answer may have changed; false if these are unknown or many.
func (l *Entry) again(p *Part, v *storage.View, chunk int, edges []Edge, ev Evaluator) (bool, error) {
	n := v.ChunkLen(chunk)
	words := kernel.Words(n)
	tmp := scratches.Get().(*scratch)
	defer scratches.Put(tmp)
	rows, alive, out := tmp.rows[:words], tmp.alive[:words], tmp.out[:words]
	clear(rows)
	if !v.Touched(chunk, p.commit, rows) || !swept(p, edges, ev, rows) || kernel.Count(rows) > n/fewRows+1 {
		return false, nil
	}
	copy(alive, rows)
	kernel.And(alive, v.Live(chunk)[:words])
	if kernel.Any(alive) {
		if err := ev.Evaluate(alive, out); err != nil {
			return false, err
		}
	} else {
		clear(out)
	}
	if !l.reserveBits(p, words) { // not before the condition was evaluated, which may fail
		return false, nil
	}
	kernel.AndNot(p.bits, rows)
	kernel.Or(p.bits, out)
	return true, nil
}

// swept adds the rows that have a time which an edge has passed; false if an edge went too far.
func swept(p *Part, edges []Edge, ev Evaluator, rows []uint64) bool {
	for i, e := range edges {
		from, to := p.quiet[i].hi-1, e.At
		if e.At < p.quiet[i].lo {
			from, to = e.At, p.quiet[i].lo
		}
		if to-from > longest {
			return false
		}
		if from < to {
			ev.Between(e, from, to, rows)
		}
	}
	return true
}

// movedSince says whether the times that an edge divides may have changed since the part was brought up to date.
func (l *Entry) movedSince(p *Part, v *storage.View, chunk int, e Edge) bool {
	if e.Attr != 0 {
		return v.Changed(chunk, []schema.AttrID{e.Attr}, nil) > p.commit
	}
	return v.Changed(chunk, nil, e.Events) > p.commit
}

// How far (ms) around looks: back as far as the clocks of statements that run beside each other may differ, and ahead a
// few times as far as there was nothing before, so that it sees one time or none, not thousands.
const (
	lookBack = 1000
	minAhead = 1000
	maxAhead = 10 * 60 * 1000
)

// around returns a span around an edge in which no time lies that it divides.
func around(e Edge, was span, ev Evaluator) span {
	ahead := int64(maxAhead)
	if was.lo < was.hi {
		ahead = min(max(4*(was.hi-was.lo), minAhead), maxAhead)
	}
	at := min(max(e.At, math.MinInt64/2), math.MaxInt64/2)
	s := span{at - lookBack, at + ahead + 1}
	if first, last := ev.Between(e, at, at+ahead, nil); first <= last {
		s.hi = first
	}
	if first, last := ev.Between(e, at-lookBack, at, nil); first <= last {
		s.lo = last
	}
	return s
}
