package eval

import (
	"math"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// antiJoin evaluates DID a WITHOUT b in two passes. It lists the events of b, and then counts the events of a for which the
// list has no other event with the same key.
type antiJoin struct {
	eventMerge *eventMerge
	keyed      bool     // if false, any other event is a match
	keys       keyRange // if keyed
	classes    bool     // the key is a TEXT, and no event is on both sides
	exists     *didNode // of the events that are counted
	min, max   uint64
}

// newAntiJoin returns nil if days are counted, the correlation is more than one key, or a null window must give a different
// result from an empty one.
func newAntiJoin(merge *eventMerge, x *plan.Did, l *link) mergeFastPath {
	countsUnknown := x.Window.Own != nil && x.Min == 0 && x.Max > 0
	if x.Days || countsUnknown || l.Steps != 0 && !merge.hasKeys || !fastpath.On(fastpath.AntiJoin) {
		return nil
	}
	u := &antiJoin{eventMerge: merge, keyed: l.Steps != 0, exists: merge.parts[0].exists(), min: x.Min, max: x.Max}
	if u.keyed {
		u.keys = keyRange{probing: l.Same.Other.ByEvent, inner: l.Same.Prop.ByEvent}
	}
	u.classes = u.keyed && !merge.repeats() && l.Same.Prop.T.Kind == schema.KindText && l.Same.Other.T.Kind == schema.KindText
	return u
}

func (u *antiJoin) decide(w *Worker, s *Source, undecided, out []uint64, negated bool) error {
	p := u.eventMerge.beginPasses(w, s, undecided)
	defer w.popMerge()
	counts := scan.Sized(&p.counts, s.n)
	done, err := u.countByClasses(&p, s, counts)
	if !done && err == nil {
		err = u.countByList(&p, s, undecided, counts)
	}
	if u.min <= math.MaxUint32 {
		kernel.Range32(p.found[:], counts, uint32(u.min), uint32(min(u.max, math.MaxUint32)))
	}
	p.finish(undecided, out, negated)
	return err
}

// countByClasses counts the unmatched events with a bit mask of keys for each row instead of a list. It returns false if
// there are too many distinct keys.
func (u *antiJoin) countByClasses(p *passes, s *Source, counts []uint32) (done bool, err error) {
	w := p.w
	merge := u.eventMerge
	if !u.classes || !merge.classesDiffer {
		return false, nil
	}
	values := &w.pushMerge().lastNState().values
	defer w.popMerge()
	if ok, err := merge.collectClasses(w, s, values); !ok || err != nil {
		return false, err
	}
	clear(counts)
	for c := w.cursor(merge.parts[0].sel, merge.parts[0].win, s.chunk); c.advance(); {
		mark := w.Mark()
		l, taken, ok, err := merge.classesIn(w, &c)
		if !ok || err != nil {
			return false, err
		}
		rows := c.block.Rows()
		if taken == nil && l.u8 != nil {
			for i, code := range l.u8[:len(rows)] {
				counts[rows[i]] += uint32(^values[rows[i]] >> (l.classes[code] & 63) & 1)
			}
		} else {
			for i := range eventsOfBlock(taken, len(rows)) {
				counts[rows[i]] += uint32(1 - min(1, values[rows[i]]&l.bit(i)))
			}
		}
		w.Release(mark)
	}
	return true, nil
}

// countByList counts the unmatched events of the given rows, stopping for a row once its result is decided.
func (u *antiJoin) countByList(p *passes, s *Source, subset []uint64, counts []uint32) error {
	clear(counts)
	if err := u.exists.eval(p.w, s, subset, p.pending[:len(subset)]); err != nil {
		return err
	}
	against := p.list(0)
	spec := pass{part: 1, keyed: u.keyed, fills: against}
	if u.keyed {
		counted := &u.eventMerge.parts[0]
		spec.sel = u.keys.narrow(p.w, u.eventMerge.parts[1].sel, s.chunk, counted.sel.events, counted.win)
	}
	if err := p.listAll(spec); err != nil {
		return err
	}
	enough := u.max + 1 // the count from which further events change nothing
	if u.max == math.MaxUint64 {
		enough = u.min
	}
	return p.each(pass{part: 0, keyed: u.keyed}, func(rows []uint16, events []sequence.Event) {
		for k, row := range rows {
			if u.hasMatch(p, against, row, &events[k]) {
				continue
			}
			counts[row]++
			if uint64(counts[row]) >= enough {
				p.pending.Remove(row)
			}
		}
	})
}

// hasMatch reports whether the list has another event that matches e. It defers the row if it cannot tell cheaply.
func (u *antiJoin) hasMatch(p *passes, against *eventlist.List, row uint16, e *sequence.Event) bool {
	if u.keyed && e.Fits&sequence.HasKey == 0 {
		return false
	}
	events := against.Of(row)
	for i := range events {
		other := &events[i]
		fits := other.Key == e.Key && other.Ref != e.Ref
		if i == maxProbeLength || fits && u.keyed && !u.eventMerge.keysAreExact() {
			p.deferRow(row)
			return true
		}
		if fits {
			return true
		}
	}
	return false
}
