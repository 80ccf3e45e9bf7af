package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/exec/eval/internal/eventlist"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// antiJoin evaluates DID a WITHOUT b in two passes. It notes the pairs of a contact and a key that the events of b have, and counts
// the events of a whose pair has no other event. Only the side with fewer events is listed.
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
	listed := 0
	if u.keyed && !u.hasClasses() {
		counted, against := &u.eventMerge.parts[0], &u.eventMerge.parts[1]
		listed = min(counted.sel.estimateEvents(w, counted.win, s.chunk), against.sel.estimateEvents(w, against.win, s.chunk))
	}
	return u.eventMerge.inPasses(w, s, listed, undecided, out, negated, func(p *passes) error {
		counts := scan.Sized(&p.counts, s.n)
		done, err := u.countByClasses(p, s, counts)
		if !done && err == nil {
			clear(counts)
			err = u.countByLists(p, s)
		}
		if u.min <= math.MaxUint32 {
			kernel.Range32(p.found[:], counts, uint32(u.min), uint32(min(u.max, math.MaxUint32)))
		}
		return err
	})
}

func (u *antiJoin) hasClasses() bool { return u.classes && u.eventMerge.classesDiffer }

// countByClasses counts the unmatched events with a bit mask of keys for each row instead of a list. It returns false if
// there are too many distinct keys.
func (u *antiJoin) countByClasses(p *passes, s *Source, counts []uint32) (done bool, err error) {
	w := p.w
	merge := u.eventMerge
	if !u.hasClasses() {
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

// countByLists sets p.counts to the unmatched events of the pending rows. It may stop for a row once its result is decided.
func (u *antiJoin) countByLists(p *passes, s *Source) error {
	counted, against := p.passOf(0), p.passOf(1)
	counted.keepsUnpaired = true
	if u.keyed {
		counted.keyed = true
		against.keyed = true
		against.sel = u.keys.narrow(p.w, against.sel, s.chunk, counted.sel.events, counted.win)
		if p.eventsInBlocks(counted) <= p.eventsInBlocks(against) {
			return u.listCounted(p, counted, against)
		}
	}
	return u.streamCounted(p, s, counted, against)
}

// eventsInBlocks returns the number of events of the blocks that a pass reads.
func (p *passes) eventsInBlocks(spec pass) (events int) {
	for c := p.w.cursor(spec.sel, spec.win, p.chunk); c.advance(); {
		events += c.block.Len()
	}
	return events
}

func (u *antiJoin) listCounted(p *passes, counted, against pass) error {
	if err := p.run(counted); err != nil {
		return err
	}
	p.pending.SetTo(counted.list.Rows)
	p.resetPartners(counted.list.Len() + 1)
	against.drain = p.addPartners
	if err := p.run(against); err != nil {
		return err
	}
	u.count(p, counted.list)
	return nil
}

func (u *antiJoin) streamCounted(p *passes, s *Source, counted, against pass) error {
	w := p.w
	defer w.Release(w.Mark())
	rows := w.Words(s.n)
	copy(rows, p.pending[:])
	if err := u.exists.eval(w, s, rows, p.pending[:len(rows)]); err != nil {
		return err
	}
	if !u.keyed {
		p.resetPartners(s.n)
		against.drain = p.addPartners
	}
	if err := p.run(against); err != nil {
		return err
	}
	if u.keyed {
		p.resetPartners(against.list.Len() + 1)
		p.addPartners(against.list)
	}
	const rowsPerEvent = 32 // are tested in the time that an event takes
	events := 0
	counted.drain = func(l *eventlist.List) {
		events += l.Len()
		u.count(p, l)
		if events*rowsPerEvent > s.n {
			u.dropDecided(p)
			events = 0
		}
	}
	return p.run(counted)
}

func (p *passes) resetPartners(pairs int) {
	p.partners = vector.Fill(slices.Grow(p.partners[:0], pairs)[:pairs], eventlist.NoRef)
}

// pairsOf returns the pairs of a list. Without keys, the contacts stand for them.
func pairsOf(l *eventlist.List) []uint32 {
	for _, row := range l.Rows[len(l.Pairs):] {
		l.Pairs = append(l.Pairs, uint32(row))
	}
	return l.Pairs
}

func (p *passes) addPartners(l *eventlist.List) {
	partners := p.partners
	for k, pair := range pairsOf(l) {
		if p.repeats {
			eventlist.AddRef(&partners[pair], l.Refs[k])
		} else {
			partners[pair] = eventlist.ManyRefs // none is a counted event
		}
	}
}

// count counts the events of a list that have no partner. It overwrites their rows.
func (u *antiJoin) count(p *passes, l *eventlist.List) {
	w, pairs := p.w, pairsOf(l)
	defer w.Release(w.Mark())
	partners := vector.Buffer[int64](&w.Scratch, len(pairs))
	kernel.Take(partners, p.partners, pairs)
	alone := vector.Buffer[uint64](&w.Scratch, kernel.Words(len(pairs)))
	others := vector.Buffer[uint64](&w.Scratch, len(alone))
	kernel.RangeI64(alone, partners, eventlist.NoRef, eventlist.NoRef)
	if p.repeats {
		kernel.Equal(others, partners, l.Refs)
		kernel.Or(alone, others)
	}
	if u.keyed && !u.eventMerge.keysAreExact() {
		kernel.NotOf(others, alone, len(pairs))
		kernel.SetRowsSel(p.deferred.Words(), l.Rows, others)
	}
	kernel.Count32((*[kernel.Rows]uint32)(p.counts[:kernel.Rows]), kernel.Compact(l.Rows, l.Rows, alone))
}

// dropDecided takes the rows out of the pending ones for which further events change nothing.
func (u *antiJoin) dropDecided(p *passes) {
	defer p.w.Release(p.w.Mark())
	enough := u.max + 1
	if u.max == math.MaxUint64 {
		enough = u.min
	}
	decided := p.w.Words(p.chunkLen)
	kernel.Range32(decided, p.counts[:p.chunkLen], uint32(min(enough, math.MaxUint32)), math.MaxUint32)
	kernel.AndNot(p.pending[:len(decided)], decided)
}
