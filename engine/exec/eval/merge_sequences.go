package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/sequence"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
)

// sequenceOf asks for a plan.Sequence. Part i is step i.
type sequenceOf struct {
	pattern *sequence.Pattern
	links   []link
	keys    [sequence.MaxSteps]*plan.Prop // of the steps that are matched key by key
}

func (c *compiler) sequence(x *plan.Sequence) (*eventMerge, error) {
	j := &eventMerge{}
	a := &sequenceOf{}
	j.ask = a
	var links []sequence.Link
	for _, s := range x.Steps {
		alone, linked := sequence.Split(s.Sel.Filter)
		l, needs, err := c.link(linked)
		if err != nil {
			return nil, err
		}
		a.links, links = append(a.links, l), append(links, linked)
		j.extra = append(j.extra, needs...)
		win := x.Window
		if s.Not {
			win = plan.Window{From: x.Window.From, To: x.Clock}
		}
		if err := j.add(c, s.Sel, alone, win); err != nil {
			return nil, err
		}
	}
	chain, keys := sequence.Chain(links)
	a.pattern, a.keys = sequence.New(x, chain, c.zone()), keys
	if a.pattern.All() {
		j.index(x.Events, x.Clock)
	} else {
		j.index(nil, x.Clock)
	}
	for i, s := range x.Steps {
		if !s.Not {
			j.need = append(j.need, need{j.parts[i].exists(), constNode(false)})
		}
	}
	slices.SortStableFunc(j.need, func(a, b need) int { return a.did.cost() - b.did.cost() })
	j.keyBy(c.view, a.links)
	j.quick = newBackward(j, x, chain, c.zone())
	return j, nil
}

func (c *compiler) zone() *calendar.Zone {
	if c.env.Zone == nil {
		return calendar.UTC
	}
	return c.env.Zone
}

// exists asks for an event of a part.
func (p *mergeInput) exists() *didNode {
	return newDidNode(p.sel, &plan.Did{Window: p.win, Min: 1, Max: math.MaxUint64}, false)
}

func (a *sequenceOf) answer(r *mergedRow) (bool, error) {
	r.judge = judge{r, a}
	return r.of.matcher.Match(a.pattern, r.events, &r.judge)
}

// judge answers for the linked parts of the filters of a sequence.
type judge struct {
	r *mergedRow
	a *sequenceOf
}

// Fits says whether an event fits a step after those chosen.
func (j *judge) Fits(step int, e *sequence.Event, chosen []sequence.Event) (bool, error) {
	return j.r.fits(&j.a.links[step], e, chosen)
}

// Key returns what a chain compares of an event.
func (j *judge) Key(step int, e *sequence.Event) (uint64, bool) { return j.r.key(j.a.keys[step], e) }

// SameKey says whether two events with one key have one value.
func (j *judge) SameKey(step int, e *sequence.Event, other int, f *sequence.Event) bool {
	return j.r.sameKey(j.a.keys[step], e, j.a.keys[other], f)
}
