package eval

import (
	"math"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// unmet answers DID … WITHOUT in two passes: the events behind WITHOUT are listed, and those before it are counted where the list
// has no other event with their key.
type unmet struct {
	eventMerge *eventMerge
	keyed      bool     // else any other event meets one
	keys       keyRange // if keyed
	classes    bool     // the key is a TEXT, and no event is on both sides
	exists     *didNode // of the events that are counted
	min, max   uint64
}

// newUnmet returns nil where days are counted, the filter behind WITHOUT compares more than a key, or the answer for a contact
// whose own window is not known differs from that for one without events.
func newUnmet(j *eventMerge, x *plan.Did, l *link) shortcut {
	countsUnknown := x.Window.Own != nil && x.Min == 0 && x.Max > 0
	if x.Days || countsUnknown || l.Steps != 0 && !j.inline {
		return nil
	}
	u := &unmet{eventMerge: j, keyed: l.Steps != 0, exists: j.parts[0].exists(), min: x.Min, max: x.Max}
	if u.keyed {
		u.keys = keyRange{asking: l.Same.Other.ByEvent, asked: l.Same.Prop.ByEvent}
	}
	u.classes = u.keyed && !j.repeats() && l.Same.Prop.T.Kind == schema.KindText && l.Same.Other.T.Kind == schema.KindText
	return u
}

func (u *unmet) answer(w *Worker, s *Source, some, out []uint64, neg bool) error {
	p := u.eventMerge.begin(w, s, some)
	defer w.endMerge()
	counts := scan.Sized(&p.counts, s.n)
	done, err := u.countByClasses(&p, s, counts)
	if !done && err == nil {
		err = u.countByList(&p, s, some, counts)
	}
	if u.min <= math.MaxUint32 {
		kernel.Range32(p.found[:], counts, uint32(u.min), uint32(min(u.max, math.MaxUint32)))
	}
	p.settle(some, out, neg)
	return err
}

// countByClasses counts the unmet events of all rows with a word for each row in place of the list. It returns false if the values are
// too many for that.
func (u *unmet) countByClasses(p *passes, s *Source, counts []uint32) (done bool, err error) {
	w, j := p.w, u.eventMerge
	if !u.classes || !j.classesDiffer {
		return false, nil
	}
	values := &w.eventMerge().quickRows().values
	defer w.endMerge()
	if ok, err := j.noteClasses(w, s, values); !ok || err != nil {
		return false, err
	}
	clear(counts)
	for c := w.cursor(j.parts[0].sel, j.parts[0].win, s.chunk); c.advance(); {
		mark := w.Mark()
		l, taken, ok, err := j.classesIn(w, &c)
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

// countByList counts the unmet events of the rows of some, up to a count that decides.
func (u *unmet) countByList(p *passes, s *Source, some []uint64, counts []uint32) error {
	clear(counts)
	if err := u.exists.eval(p.w, s, some, p.asked[:len(some)]); err != nil {
		return err
	}
	against := p.list(0)
	how := pass{part: 1, keyed: u.keyed, fills: against}
	if u.keyed {
		counted := &u.eventMerge.parts[0]
		how.sel = u.keys.narrow(p.w, u.eventMerge.parts[1].sel, s.chunk, counted.sel.events, counted.win)
	}
	if err := p.listAll(how); err != nil {
		return err
	}
	enough := u.max + 1 // the count from which further events change nothing
	if u.max == math.MaxUint64 {
		enough = u.min
	}
	return p.each(pass{part: 0, keyed: u.keyed}, func(rows []uint16, events []sequence.Event) {
		for k, row := range rows {
			if u.met(p, against, row, &events[k]) {
				continue
			}
			if counts[row]++; uint64(counts[row]) >= enough {
				p.asked.clear(row)
			}
		}
	})
}

// met says whether a list has another event that fits one.
func (u *unmet) met(p *passes, against *eventList, row uint16, e *sequence.Event) bool {
	if u.keyed && e.Fits&sequence.HasKey == 0 {
		return false
	}
	events := against.of(row)
	for i := range events {
		other := &events[i]
		fits := other.key == e.Key && other.ref != e.Ref
		if i == longestWalk || fits && u.keyed && !u.eventMerge.trusts() {
			p.leave(row)
			return true
		}
		if fits {
			return true
		}
	}
	return false
}
