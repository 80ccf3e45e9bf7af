package eval

import (
	"cmp"
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
)

// Two selectors: part 0 is what is counted, part 1 what it is held against.
const (
	countedBit = 1 << iota
	againstBit
)

// withoutOf asks for a plan.Did with WITHOUT.
type withoutOf struct {
	did  *plan.Did
	link link
	zone *calendar.Zone
}

func (c *compiler) without(x *plan.Did) (*eventMerge, error) {
	zone := c.zone()
	if x.Zone != "" {
		var err error
		if zone, err = calendar.Load(x.Zone); err != nil {
			return nil, err
		}
	}
	j := &eventMerge{}
	alone, linked := sequence.Split(x.Without.Sel.Filter)
	l, needs, err := c.link(linked)
	if err != nil {
		return nil, err
	}
	j.ask, j.extra, j.loose = &withoutOf{x, l, zone}, needs, !x.Days
	if err := j.add(c, x.Sel, x.Sel.Filter, x.Window); err != nil {
		return nil, err
	}
	if err := j.add(c, x.Without.Sel, alone, x.Without.Window); err != nil {
		return nil, err
	}
	if err := j.needKnown(c, x.Window); err != nil {
		return nil, err
	}
	j.index(nil, 0)
	j.keyBy(c.view, []link{{}, l})
	if j.quick = newUnmet(j, x, &l); j.quick != nil {
		return j, nil
	}
	if x.Window.Own == nil || x.Min > 0 {
		j.need = append(j.need, need{j.parts[0].exists(), constNode(x.Min == 0)})
	}
	if x.Window.Own == nil && !x.Days {
		plain := newDidNode(j.parts[0].sel, x, false)
		j.need = append(j.need, need{j.parts[1].exists(), plain})
	}
	return j, nil
}

func (a *withoutOf) answer(r *mergedRow) (bool, error) {
	if known, err := r.known(); !known || err != nil {
		return a.did.Max == 0, err
	}
	p := r.pairsOf(&a.link)
	days := int64(math.MinInt64)
	n := uint64(0)
	for i := range r.events {
		e := &r.events[i]
		if e.Fits&countedBit == 0 {
			continue
		}
		met, err := p.met(e, true)
		if err != nil {
			return false, err
		}
		if met {
			continue
		}
		if !a.did.Days {
			n++
		} else if day := a.zone.DayOf(e.Time); n == 0 || day != days {
			n, days = n+1, day // in order of time, but for a local day that comes back
		}
	}
	return a.did.Min <= n && n <= a.did.Max, nil
}

// pairs holds the events of part 1 against one of part 0 at a time.
type pairs struct {
	r       *mergedRow
	link    *link
	against int // events of part 1
	byKey   bool
	left    int // how many more pairs are tried
}

// pairKey is an event of part 1 with its key.
type pairKey struct {
	key uint64
	at  int32
}

// manyPairs is the number of events of part 1 from which they are looked up by key.
const manyPairs = 16

// pairBudget bounds the pairs of one contact that are tried: it takes some seconds.
const pairBudget = 50_000_000

func (r *mergedRow) pairsOf(l *link) pairs {
	p := pairs{r: r, link: l, left: pairBudget}
	for i := range r.events {
		if r.events[i].Fits&againstBit != 0 {
			p.against++
		}
	}
	if p.byKey = l.Same != nil && p.against >= manyPairs; p.byKey {
		r.keys = r.keys[:0]
		for i := range r.events {
			if r.events[i].Fits&againstBit == 0 {
				continue
			}
			if key, ok := r.key(l.Same.Prop, &r.events[i]); ok {
				r.keys = append(r.keys, pairKey{key, int32(i)})
			}
		}
		slices.SortFunc(r.keys, func(a, b pairKey) int { return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.at, b.at)) })
	}
	return p
}

// met says whether an event of part 1, another one if other, fits an event of part 0.
func (p *pairs) met(e *sequence.Event, other bool) (bool, error) {
	self := 0
	if other && e.Fits&againstBit != 0 {
		self = 1
	}
	if p.against == self || p.link.Steps == 0 {
		return p.against > self, nil
	}
	p.r.chosen[0] = *e
	if p.byKey {
		return p.metByKey(e, other)
	}
	for i := range p.r.events {
		d := &p.r.events[i]
		if d.Fits&againstBit == 0 || other && d == e {
			continue
		}
		if p.left--; p.left < 0 {
			return false, sequence.ErrBudget
		}
		if ok, err := p.r.fits(p.link, d, p.r.chosen[:]); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

func (p *pairs) metByKey(e *sequence.Event, other bool) (bool, error) {
	key, ok := p.r.key(p.link.Same.Other, e)
	if !ok {
		return false, nil
	}
	keys := p.r.keys
	from, _ := slices.BinarySearchFunc(keys, key, func(k pairKey, key uint64) int { return cmp.Compare(k.key, key) })
	for ; from < len(keys) && keys[from].key == key; from++ {
		d := &p.r.events[keys[from].at]
		if other && d == e {
			continue
		}
		if ok, err := p.r.fits(p.link, d, p.r.chosen[:]); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// lastOf asks for a plan.LastOf.
type lastOf struct {
	x    *plan.LastOf
	link link
}

func (c *compiler) lastOf(x *plan.LastOf) (*eventMerge, error) {
	l, _, err := c.link(sequence.LinkOn(x))
	if err != nil {
		return nil, err
	}
	a := &lastOf{x, l}
	j := &eventMerge{ask: a, loose: true}
	if err := j.add(c, x.Of, x.Of.Filter, x.Window); err != nil {
		return nil, err
	}
	if err := j.add(c, x.Sel, x.Sel.Filter, x.Window); err != nil {
		return nil, err
	}
	j.index(nil, 0)
	none := !x.All && x.Min == 0 // of those that exist has a match
	j.need = []need{{j.parts[0].exists(), constNode(false)}, {j.parts[1].exists(), constNode(none != x.Not)}}
	j.keyBy(c.view, []link{{}, l})
	j.quick = a.quick(j)
	return j, nil
}

func (a *lastOf) answer(r *mergedRow) (bool, error) {
	p := r.pairsOf(&a.link)
	last := r.newest(countedBit, a.x.N)
	n, met := uint64(len(last)), uint64(0)
	for _, i := range last {
		ok, err := p.met(&r.events[i], false)
		if err != nil {
			return false, err
		}
		if ok {
			met++
		}
	}
	return sequence.LastHolds(a.x, n, met), nil
}

// newest returns the last n events of a part, in no order; the events need not be in order.
func (r *mergedRow) newest(part uint32, n uint64) []int32 {
	last := r.last[:0]
	for i := range r.events {
		if r.events[i].Fits&part != 0 {
			last = append(last, int32(i))
		}
	}
	r.last = last
	if uint64(len(last)) <= n {
		return last
	}
	newer := func(a, b int32) int { return compareEvents(&r.events[b], &r.events[a]) }
	if n > few {
		slices.SortFunc(last, newer)
		return last[:n]
	}
	top := last[:1]
	for _, i := range last[1:] {
		if uint64(len(top)) == n {
			if newer(i, top[n-1]) > 0 {
				continue
			}
			top = top[:n-1]
		}
		k := len(top)
		top = top[:k+1]
		for ; k > 0 && newer(i, top[k-1]) < 0; k-- {
			top[k] = top[k-1]
		}
		top[k] = i
	}
	return top
}

// shareOf gathers for share(): it is answered by Row.share, as it is a value.
type shareOf struct{}

func (shareOf) answer(*mergedRow) (bool, error) { return false, nil }

func (c *compiler) share(x *plan.Agg) (*eventMerge, error) {
	j := &eventMerge{ask: shareOf{}, loose: true}
	if err := j.add(c, x.Sel, nil, x.Window); err != nil {
		return nil, err
	}
	if err := j.add(c, x.Sel, x.Sel.Filter, x.Window); err != nil {
		return nil, err
	}
	j.index(nil, 0)
	return j, j.needKnown(c, x.Window)
}

// share returns the part of a contact's events that match.
func (r *Row) share(a *plan.Agg) (scalar.Value, error) {
	j, err := r.mergedRow(a)
	if err != nil {
		return scalar.Value{}, err
	}
	j.load(j.of)
	if known, err := j.known(); !known || err != nil {
		return scalar.Value{}, err
	}
	all, match := uint64(0), uint64(0)
	for _, e := range j.events {
		if e.Fits&countedBit != 0 {
			all++
		}
		if e.Fits&againstBit != 0 {
			match++
		}
	}
	return scalar.Share(match, all)
}
