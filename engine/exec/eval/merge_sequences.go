package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
)

// sequenceEvaluator matches a plan.Sequence for one contact. Part i is step i.
type sequenceEvaluator struct {
	pattern *sequence.Pattern
	links   []link
	keys    [sequence.MaxSteps]*plan.Prop // of the steps that are matched key by key
}

// sequence compiles a sequence. The uncorrelated part of each step's filter runs on blocks, and the part that refers to
// earlier steps runs during matching.
func (c *compiler) sequence(x *plan.Sequence) (*eventMerge, error) {
	merge := &eventMerge{}
	a := &sequenceEvaluator{}
	merge.evaluator = a
	var links []sequence.Link
	for _, s := range x.Steps {
		uncorrelated, linked := sequence.Split(s.Sel.Filter)
		l, needs, err := c.link(linked)
		if err != nil {
			return nil, err
		}
		a.links = append(a.links, l)
		links = append(links, linked)
		merge.extra = append(merge.extra, needs...)
		win := x.Window
		if s.Not {
			win = plan.Window{From: x.Window.From, To: x.Clock}
		}
		if err := merge.add(c, s.Sel, uncorrelated, win); err != nil {
			return nil, err
		}
	}
	chain, keys := sequence.Chain(links)
	a.pattern = sequence.New(x, chain, c.zone())
	a.keys = keys
	if a.pattern.All() {
		merge.collectTypes(x.Events, x.Clock)
	} else {
		merge.collectTypes(nil, x.Clock)
	}
	merge.chooseKeys(c.view, a.links)
	merge.fastPath = newForwardMatcher(merge, x, chain, c.zone())
	if merge.fastPath != nil {
		return merge, nil
	}

	// Every positive step needs an event, which bitmaps can test cheaply.
	for i, s := range x.Steps {
		if !s.Not {
			merge.prefilters = append(merge.prefilters, prefilter{merge.parts[i].exists(), constNode(false)})
		}
	}
	slices.SortStableFunc(merge.prefilters, func(a, b prefilter) int { return a.did.cost() - b.did.cost() })
	return merge, nil
}

func (c *compiler) zone() *calendar.Zone {
	if c.env.Zone == nil {
		return calendar.UTC
	}
	return c.env.Zone
}

// exists returns a node that tests whether a contact has an event of this part.
func (p *mergeInput) exists() *didNode {
	return newDidNode(p.sel, &plan.Did{Window: p.win, Min: 1, Max: math.MaxUint64}, false)
}

func (a *sequenceEvaluator) evaluate(r *mergedRow) (bool, error) {
	r.checker = linkChecker{r, a}
	return r.merged.matcher.Match(a.pattern, r.events, &r.checker)
}

// linkChecker evaluates, for the sequence matcher, the filters that refer to earlier steps.
type linkChecker struct {
	row      *mergedRow
	sequence *sequenceEvaluator
}

// Fits reports whether an event fits a step after those chosen.
func (merge *linkChecker) Fits(step int, e *sequence.Event, chosen []sequence.Event) (bool, error) {
	return merge.row.fits(&merge.sequence.links[step], e, chosen)
}

// Key returns an event's join key, or false if it is null.
func (merge *linkChecker) Key(step int, e *sequence.Event) (uint64, bool) {
	return merge.row.key(merge.sequence.keys[step], e)
}

// SameKey reports whether two events with equal keys have equal values.
func (merge *linkChecker) SameKey(step int, e *sequence.Event, other int, f *sequence.Event) bool {
	return merge.row.sameKey(merge.sequence.keys[step], e, merge.sequence.keys[other], f)
}
