package incremental

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/eventcache"
	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// This file has the terms that join a contact's events with each other: sequences, WITHOUT and LAST n.

// jointScratch is shared by all such terms. Each must select its events before using it, because a window bound may contain
// another such term. A link cannot.
type jointScratch struct {
	chosen  [sequence.MaxSteps]eventcache.Event
	events  []eventcache.Event
	steps   []sequence.Event // Ref is the position in events
	keyed   []keyedEvent
	matcher sequence.Matcher
	checker linkChecker
}

const (
	// pairBudget limits the event pairs that a term without a join key tries for one contact; beyond it the term fails. It
	// is far below a statement's limit, because every write to that contact blocks its whole Raft group.
	pairBudget = 250_000
	// sequencePairs is the limit for a sequence. Derivation version 1 used pairBudget, in the matcher's units.
	sequencePairs = 50_000
	// pairsPerEvent is an extra allowance for each event, which covers its index lookup.
	pairsPerEvent = 8
)

// budgetFor returns a budget of pairs for the given number of events, in a matcher's units.
func budgetFor(pairs, events int) int { return (pairs + pairsPerEvent*events) * sequence.PairCost }

// triesPairs reports whether a node is subject to pairBudget.
func triesPairs(x plan.Expr) bool {
	var links []sequence.Link
	linked := false
	plan.Selections(x, func(s *plan.Selector, _ *plan.Window) {
		_, link := sequence.Split(s.Filter)
		links = append(links, link)
		linked = linked || link.Steps != 0
	})
	if last, ok := x.(*plan.LastOf); ok {
		return sequence.LinkOn(last).Same == nil
	}
	if !linked {
		return false
	}
	chain, _ := sequence.Chain(links)
	return chain.ByKey == 0
}

// stepLink is the compiled part of a step's filter that refers to earlier steps.
type stepLink struct {
	cond        test     // nil if every event fits
	prop, other property // of a sequence.Same
	step        int
	indexable   *indexableLink // or nil
}

func (l *linker) stepLink(x sequence.Link) (out stepLink) {
	switch {
	case x.Same != nil:
		out = stepLink{prop: l.property(x.Same.Prop), other: l.property(x.Same.Other), step: x.Same.Step}
		out.cond = func(c *contact) scalar.Tri {
			return scalar.Truth(sameValue(c.valueOf(out.prop, c.event), c.valueOf(out.other, c.joint.chosen[out.step])))
		}
	case x.Cond != nil:
		plan.Walk(x.Cond, l.prepare)
		out.cond = l.filter(x.Cond)
	}
	if x.Cond != nil && l.holdsOnError {
		out.indexable = l.indexableLink(x.Cond)
	}
	return out
}

func keyOf(v schema.Value) (uint64, bool) {
	if v.Kind == schema.KindText {
		return scalar.HashKey(v.S), true
	}
	return uint64(v.I), !v.Null()
}

func sameValue(a, b schema.Value) bool {
	if a.Kind == b.Kind {
		return !a.Null() && a.I == b.I && a.S == b.S
	}
	x, ok := keyOf(a)
	y, ok2 := keyOf(b)
	return ok && ok2 && x == y
}

// sequenceTerm is a compiled plan.Sequence.
type sequenceTerm struct {
	x       *plan.Sequence
	pattern *sequence.Pattern
	win     window
	sels    []*selector // one for each step; with NEXT, followed by the same without filters
	links   []stepLink
	keys    [sequence.MaxSteps]property
	limited bool  // by pairBudget
	wait    int64 // ms: a younger event cannot be chosen
}

// waitOf returns the minimum age, in ms, at which an event can complete a sequence such as an abandoned cart. It is 0 with
// several positive steps or with links, because younger events then count towards the budget.
func waitOf(x *plan.Sequence) (wait int64) {
	for _, s := range x.Steps[1:] {
		if _, link := sequence.Split(s.Sel.Filter); !s.Not || link.Steps != 0 {
			return 0
		}
		if s.Within != nil {
			wait = max(wait, s.Within.MS)
		}
	}
	return wait
}

func (l *linker) sequence(x *plan.Sequence) test {
	t := &sequenceTerm{x: x, win: l.window(x.Window), wait: waitOf(x), limited: triesPairs(x)}
	var links []sequence.Link
	for _, s := range x.Steps {
		uncorrelated, link := sequence.Split(s.Sel.Filter)
		delay := int64(0) // a new cart changes nothing until it can count as abandoned
		if !s.Not && followsClock(x.Clock) {
			delay = max(0, origin-x.Clock+t.wait)
		}
		t.sels = append(t.sels, l.delayedSelector(s.Sel, uncorrelated, delay))
		t.links = append(t.links, l.stepLink(link))
		links = append(links, link)
	}
	chain, keys := sequence.Chain(links)
	t.pattern = sequence.New(x, chain, l.env.Zone)
	for i, s := range x.Steps {
		if keys[i] != nil {
			t.keys[i] = l.property(keys[i])
		}
		if t.pattern.All() {
			t.sels = append(t.sels, l.selector(s.Sel, nil))
		}
	}
	return t.test
}

func (t *sequenceTerm) test(c *contact) scalar.Tri {
	from, to, _ := t.win.bounds(c)
	clock := resolve(t.x.Clock, c.clock)
	lists := make([][]eventcache.Event, 0, 4)
	for i, sel := range t.sels {
		if i >= len(t.x.Steps) || t.x.Steps[i].Not {
			lists = append(lists, between(c.selected(sel), from, clock))
			continue
		}
		lists = append(lists, between(c.selected(sel), from, min(to, clock-t.wait)))
		if len(lists[i]) == 0 {
			return scalar.False // a required step has no event
		}
	}
	j := c.joint
	j.merge(lists, len(t.x.Steps))
	j.checker = linkChecker{c: c, term: t, pattern: t.pattern.At(clock)}
	j.matcher.Budget = t.budget(c.net, len(j.events))
	ok, err := j.matcher.Match(&j.checker.pattern, j.steps, &j.checker)
	j.checker.indexes = nil
	c.recordError(err)
	return scalar.Truth(ok)
}

// budget returns the matcher's budget for a number of events. 0 selects a statement's budget.
func (t *sequenceTerm) budget(n *network, events int) int {
	switch {
	case !t.limited:
		return 0
	case n.holdsOnError:
		return budgetFor(sequencePairs, events)
	}
	return pairBudget
}

// merge merges sorted lists without duplicates. Each event gets a bit for every list below steps that contains it.
func (j *jointScratch) merge(lists [][]eventcache.Event, steps int) {
	j.events = j.events[:0]
	j.steps = j.steps[:0]
	for {
		first := -1
		for i, list := range lists {
			if len(list) > 0 && (first < 0 || eventcache.Compare(list[0], lists[first][0]) < 0) {
				first = i
			}
		}
		if first < 0 {
			return
		}
		e := lists[first][0]
		lists[first] = lists[first][1:]
		if n := len(j.events); n == 0 || j.events[n-1] != e {
			j.events = append(j.events, e)
			j.steps = append(j.steps, sequence.Event{Time: e.Time, Ref: uint32(n)})
		}
		if first < steps {
			j.steps[len(j.steps)-1].Fits |= 1 << first
		}
	}
}

// linkChecker is the sequence.Judge of a term for the current contact.
type linkChecker struct {
	c       *contact
	term    *sequenceTerm
	pattern sequence.Pattern
	indexes []*pairIndex // by step, as they are needed
}

// choose exposes the events of the earlier steps to the links.
func (j *linkChecker) choose(step int, chosen []sequence.Event) {
	events := j.c.joint.events
	for i, s := range j.term.x.Steps[:step] {
		if !s.Not && int(chosen[i].Ref) < len(events) { // a step that no filter reads may hold an event of another contact
			j.c.joint.chosen[i] = events[chosen[i].Ref]
		}
	}
}

func (j *linkChecker) Fits(step int, e *sequence.Event, chosen []sequence.Event) (bool, error) {
	j.choose(step, chosen)
	return j.c.passes(j.term.links[step].cond, j.c.joint.events[e.Ref]), nil
}

// Next implements sequence.Narrower.
func (j *linkChecker) Next(step, from int, chosen []sequence.Event) (pos, looked int) {
	n := j.term.links[step].indexable
	all := j.c.joint
	if n == nil {
		return from, 0
	}
	if j.indexes == nil {
		j.indexes = make([]*pairIndex, len(j.term.links))
	}
	if j.indexes[step] == nil {
		j.indexes[step] = j.c.newPairIndex(n, all.events, func(pos int) bool { return all.steps[pos].Fits>>step&1 != 0 })
	}
	j.choose(step, chosen)
	return j.indexes[step].next(j.c, from)
}

func (j *linkChecker) value(step int, e *sequence.Event) schema.Value {
	return j.c.valueOf(j.term.keys[step], j.c.joint.events[e.Ref])
}

func (j *linkChecker) Key(step int, e *sequence.Event) (uint64, bool) { return keyOf(j.value(step, e)) }

func (j *linkChecker) SameKey(step int, e *sequence.Event, other int, f *sequence.Event) bool {
	return sameValue(j.value(step, e), j.value(other, f))
}

func (l *linker) without(x *plan.Did) test {
	uncorrelated, linked := sequence.Split(x.Without.Sel.Filter)
	sel := l.selector(x.Sel, x.Sel.Filter)
	win := l.window(x.Window)
	zone := l.zone(x.Zone)
	otherSel := l.selector(x.Without.Sel, uncorrelated)
	otherWin := l.window(x.Without.Window)
	link := l.stepLink(linked)
	return func(c *contact) scalar.Tri {
		events, known := c.within(sel, &win)
		if !known {
			return scalar.Truth(x.Max == 0)
		}
		others, _ := c.within(otherSel, &otherWin)
		left := c.unmatched(events, others, &link, false)
		n := uint64(len(left))
		if x.Days {
			n = uint64(c.days(left, zone))
		}
		return scalar.Truth(x.Min <= n && n <= x.Max)
	}
}

func (l *linker) lastOf(x *plan.LastOf) test {
	of := l.selector(x.Of, x.Of.Filter)
	sel := l.selector(x.Sel, x.Sel.Filter)
	win := l.window(x.Window)
	link := l.stepLink(sequence.LinkOn(x))
	return func(c *contact) scalar.Tri {
		events, _ := c.within(of, &win)
		others, _ := c.within(sel, &win)
		n := min(x.N, uint64(len(events)))
		left := c.unmatched(events[len(events)-int(n):], others, &link, true)
		return scalar.Truth(sequence.LastHolds(x, n, n-uint64(len(left))))
	}
}

type keyedEvent struct {
	key uint64
	eventcache.Event
}

// manyPairs is the number of pairs at which events are sorted by key.
const manyPairs = 256

// unmatched is an anti-join: it returns the events that match none of others, valid until the next call. self lets an event
// match itself.
func (c *contact) unmatched(events, others []eventcache.Event, link *stepLink, self bool) []eventcache.Event {
	if len(events) == 0 || len(others) == 0 {
		return events
	}
	if c.net.holdsOnError && link.prop == nil && link.cond != nil {
		return c.unmatchedInPairs(events, others, link, self)
	}
	j := c.joint
	byKey := link.prop != nil && len(events)*len(others) >= manyPairs

	// Without keys all events get key 0, and the search below is a nested loop.
	key := func(p property, e eventcache.Event) (uint64, bool) {
		if !byKey {
			return 0, true
		}
		return keyOf(c.valueOf(p, e))
	}
	j.events = j.events[:0]
	j.keyed = j.keyed[:0]
	for _, e := range others {
		if k, ok := key(link.prop, e); ok {
			j.keyed = append(j.keyed, keyedEvent{k, e})
		}
	}
	byKeys := func(a, b keyedEvent) int { return cmp.Compare(a.key, b.key) }
	if byKey {
		slices.SortFunc(j.keyed, byKeys)
	}
	tried := 0
	for _, e := range events {
		j.chosen[0] = e
		k, _ := key(link.other, e)
		i, _ := slices.BinarySearchFunc(j.keyed, keyedEvent{key: k}, byKeys)
		matched := false
		for ; !matched && i < len(j.keyed) && j.keyed[i].key == k; i, tried = i+1, tried+1 {
			matched = (self || j.keyed[i].Event != e) && (link.cond == nil || c.passes(link.cond, j.keyed[i].Event))
		}
		if tried > pairBudget && link.prop == nil && link.cond != nil {
			c.recordError(sequence.ErrBudget)
			break
		}
		if !matched {
			j.events = append(j.events, e)
		}
	}
	return j.events
}

// unmatchedInPairs is unmatched for a link that is more than one equality.
func (c *contact) unmatchedInPairs(events, others []eventcache.Event, link *stepLink, self bool) []eventcache.Event {
	j := c.joint
	left := budgetFor(pairBudget, len(events)+len(others))
	next := func(from int) int { return from }
	if link.indexable != nil && len(events)*len(others) >= manyPairs {
		index := c.newPairIndex(link.indexable, others, func(int) bool { return true })
		next = func(from int) int {
			pos, looked := index.next(c, from)
			left -= looked * sequence.LookCost
			return pos
		}
	}
	j.events = j.events[:0]
	for _, e := range events {
		j.chosen[0] = e
		i := next(0)
		for i < len(others) && (!self && others[i] == e || !c.passes(link.cond, others[i])) {
			left -= sequence.PairCost
			i = next(i + 1)
		}
		if left < 0 {
			c.recordError(sequence.ErrBudget)
			break
		}
		if i >= len(others) {
			j.events = append(j.events, e)
		}
	}
	return j.events
}
