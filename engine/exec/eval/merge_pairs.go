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

// WITHOUT, LAST n and share() have two selectors. Events of part 0 are counted, and are matched against those of part 1.
const (
	countedBit = 1 << iota
	againstBit
)

// withoutEvaluator evaluates a plan.Did with WITHOUT, an anti-join, for one contact.
type withoutEvaluator struct {
	did  *plan.Did
	link link
	zone *calendar.Zone
}

func (c *compiler) without(x *plan.Did) (*eventMerge, error) {
	zone := c.zone()
	if x.Zone != "" {
		var err error
		zone, err = calendar.Load(x.Zone)
		if err != nil {
			return nil, err
		}
	}
	merge := &eventMerge{}
	uncorrelated, linked := sequence.Split(x.Without.Sel.Filter)
	l, needs, err := c.link(linked)
	if err != nil {
		return nil, err
	}
	merge.evaluator = &withoutEvaluator{x, l, zone}
	merge.extra = needs
	merge.unordered = !x.Days
	if err := merge.add(c, x.Sel, x.Sel.Filter, x.Window); err != nil {
		return nil, err
	}
	if err := merge.add(c, x.Without.Sel, uncorrelated, x.Without.Window); err != nil {
		return nil, err
	}
	if err := merge.compileBounds(c, x.Window); err != nil {
		return nil, err
	}
	merge.collectTypes(nil, 0)
	merge.chooseKeys(c.view, []link{{}, l})
	merge.fastPath = newAntiJoin(merge, x, &l)
	if merge.fastPath != nil {
		return merge, nil
	}

	// Without a fast path, bitmaps still decide the rows that have no event on one side.
	if x.Window.Own == nil || x.Min > 0 {
		merge.prefilters = append(merge.prefilters, prefilter{merge.parts[0].exists(), constNode(x.Min == 0)})
	}
	if x.Window.Own == nil && !x.Days {
		plain := newDidNode(merge.parts[0].sel, x, false)
		merge.prefilters = append(merge.prefilters, prefilter{merge.parts[1].exists(), plain})
	}
	return merge, nil
}

func (a *withoutEvaluator) evaluate(r *mergedRow) (bool, error) {
	if known, err := r.windowKnown(); !known || err != nil {
		return a.did.Max == 0, err
	}
	p := r.pairsOf(&a.link)
	lastDay := int64(math.MinInt64)
	n := uint64(0)
	for i := range r.events {
		e := &r.events[i]
		if e.Fits&countedBit == 0 {
			continue
		}
		matched, err := p.hasMatch(e, true)
		if err != nil {
			return false, err
		}
		if matched {
			continue
		}
		if !a.did.Days {
			n++
		} else if day := a.zone.DayOf(e.Time); n == 0 || day != lastDay {
			// Events are in time order, so a day recurs only if clocks go back over midnight.
			n = n + 1
			lastDay = day
		}
	}
	return a.did.Min <= n && n <= a.did.Max, nil
}

// pairMatcher searches a contact's events of part 1 for a match of an event of part 0.
type pairMatcher struct {
	r       *mergedRow
	link    *link
	against int // events of part 1
	byKey   bool
	left    int // the remaining budget of comparisons
}

// pairKey is an event of part 1 with its key.
type pairKey struct {
	key uint64
	at  int32
}

// minPairsForIndex is the number of events of part 1 at which they are sorted by key.
const minPairsForIndex = 16

// pairBudget bounds the pairs of one contact that are tried: it takes some seconds.
const pairBudget = 50_000_000

func (r *mergedRow) pairsOf(l *link) pairMatcher {
	p := pairMatcher{r: r, link: l, left: pairBudget}
	for i := range r.events {
		if r.events[i].Fits&againstBit != 0 {
			p.against++
		}
	}
	p.byKey = l.Same != nil && p.against >= minPairsForIndex
	if p.byKey {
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

// hasMatch reports whether an event of part 1 matches e. With excludeSelf, e cannot match itself.
func (p *pairMatcher) hasMatch(e *sequence.Event, excludeSelf bool) (bool, error) {
	self := 0
	if excludeSelf && e.Fits&againstBit != 0 {
		self = 1
	}
	if p.against == self || p.link.Steps == 0 {
		return p.against > self, nil
	}
	p.r.chosen[0] = *e
	if p.byKey {
		return p.hasMatchByKey(e, excludeSelf)
	}
	for i := range p.r.events {
		d := &p.r.events[i]
		if d.Fits&againstBit == 0 || excludeSelf && d == e {
			continue
		}
		p.left--
		if p.left < 0 {
			return false, sequence.ErrBudget
		}
		if ok, err := p.r.fits(p.link, d, p.r.chosen[:]); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

func (p *pairMatcher) hasMatchByKey(e *sequence.Event, excludeSelf bool) (bool, error) {
	key, ok := p.r.key(p.link.Same.Other, e)
	if !ok {
		return false, nil
	}
	keys := p.r.keys
	from, _ := slices.BinarySearchFunc(keys, key, func(k pairKey, key uint64) int { return cmp.Compare(k.key, key) })
	for ; from < len(keys) && keys[from].key == key; from++ {
		d := &p.r.events[keys[from].at]
		if excludeSelf && d == e {
			continue
		}
		if ok, err := p.r.fits(p.link, d, p.r.chosen[:]); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// lastNEvaluator evaluates a plan.LastOf for one contact.
type lastNEvaluator struct {
	x    *plan.LastOf
	link link
}

func (c *compiler) lastOf(x *plan.LastOf) (*eventMerge, error) {
	l, _, err := c.link(sequence.LinkOn(x))
	if err != nil {
		return nil, err
	}
	a := &lastNEvaluator{x, l}
	merge := &eventMerge{evaluator: a, unordered: true}
	if err := merge.add(c, x.Of, x.Of.Filter, x.Window); err != nil {
		return nil, err
	}
	if err := merge.add(c, x.Sel, x.Sel.Filter, x.Window); err != nil {
		return nil, err
	}
	merge.collectTypes(nil, 0)
	none := !x.All && x.Min == 0 // the result if no event has a match
	merge.prefilters = []prefilter{{merge.parts[0].exists(), constNode(false)}, {merge.parts[1].exists(), constNode(none != x.Not)}}
	merge.chooseKeys(c.view, []link{{}, l})
	merge.fastPath = a.fastPath(merge)
	return merge, nil
}

func (a *lastNEvaluator) evaluate(r *mergedRow) (bool, error) {
	p := r.pairsOf(&a.link)
	last := r.newest(countedBit, a.x.N)
	n := uint64(len(last))
	matched := uint64(0)
	for _, i := range last {
		ok, err := p.hasMatch(&r.events[i], false)
		if err != nil {
			return false, err
		}
		if ok {
			matched++
		}
	}
	return sequence.LastHolds(a.x, n, matched), nil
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
	if n > maxInsertionSort {
		slices.SortFunc(last, newer)
		return last[:n]
	}

	// For a small n, keep the newest by insertion.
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

// shareEvaluator is a placeholder: share() is a value, which Row.share computes.
type shareEvaluator struct{}

func (shareEvaluator) evaluate(*mergedRow) (bool, error) { return false, nil }

func (c *compiler) share(x *plan.Agg) (*eventMerge, error) {
	merge := &eventMerge{evaluator: shareEvaluator{}, unordered: true}
	if err := merge.add(c, x.Sel, nil, x.Window); err != nil {
		return nil, err
	}
	if err := merge.add(c, x.Sel, x.Sel.Filter, x.Window); err != nil {
		return nil, err
	}
	merge.collectTypes(nil, 0)
	return merge, merge.compileBounds(c, x.Window)
}

// share returns the fraction of a contact's events that pass the filter.
func (r *Row) share(a *plan.Agg) (scalar.Value, error) {
	merge, err := r.mergedRow(a)
	if err != nil {
		return scalar.Value{}, err
	}
	merge.load(merge.merged)
	if known, err := merge.windowKnown(); !known || err != nil {
		return scalar.Value{}, err
	}
	all := uint64(0)
	match := uint64(0)
	for _, e := range merge.events {
		if e.Fits&countedBit != 0 {
			all++
		}
		if e.Fits&againstBit != 0 {
			match++
		}
	}
	return scalar.Share(match, all)
}
