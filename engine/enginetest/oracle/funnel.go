package oracle

import (
	"math/big"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// shareType is that of a number of things over another.
var shareType = typ{kind: schema.KindDecimal, scale: 6, exact: true}

func shareCell(n, of int) Cell {
	if of == 0 {
		return Cell{Null: true}
	}
	return cell(shareType, number(big.NewRat(int64(n), int64(of))))
}

func countCell(n int) Cell { return cell(typ{kind: kInt}, integer(int64(n))) }

// funnel answers FUNNEL: for each group and positive step, who came so far.
func (c *compiler) funnel(s *ast.Funnel, clock int64) (Answer, error) {
	clock, err := c.asOf(s.AsOf, clock)
	if err != nil {
		return Answer{}, err
	}
	walk, err := c.funnelWalk(s)
	if err != nil {
		return Answer{}, err
	}
	g, err := c.grouping(&ast.Select{Group: s.Group}, scope{funnel: walk})
	if err != nil {
		return Answer{}, err
	}
	found, err := c.match(s.Among, c.contacts(), clock)
	if err != nil {
		return Answer{}, err
	}
	groups, err := g.groups(found, c.db, clock)
	if err != nil {
		return Answer{}, err
	}
	a := answerOf(found)
	for _, group := range groups {
		took := make([][]int64, walk.positive)
		for _, en := range group.group {
			events := slices.DeleteFunc(walk.taken(en), func(e *event) bool { return e == nil })
			for i, e := range events {
				took[i] = append(took[i], e.ms-events[max(0, i-1)].ms)
			}
			if en.err != nil {
				return Answer{}, en.err
			}
		}
		if len(s.Group) == 0 || len(took[0]) > 0 {
			a.Rows = append(a.Rows, funnelRows(c.termCells(g, group), took)...)
		}
	}
	return a, nil
}

// termCells shows the values of a group's terms.
func (c *compiler) termCells(g *grouping, group *env) (out []Cell) {
	for i, t := range g.terms {
		if t.sets != nil {
			out = append(out, Cell{Text: t.sets.names[group.keys[i].r.Num().Int64()-1]})
		} else {
			out = append(out, cell(t.t, group.keys[i]))
		}
	}
	return out
}

// funnelRows makes the rows of a group of the times that each step took.
func funnelRows(terms []Cell, took [][]int64) (rows [][]Cell) {
	for i, times := range took {
		median, ofPrevious := Cell{Null: true}, Cell{Null: true}
		if i > 0 {
			ofPrevious = shareCell(len(times), len(took[i-1]))
		}
		if slices.Sort(times); i > 0 && len(times) > 0 {
			median = cell(typ{kind: schema.KindDuration}, integer(times[(len(times)-1)/2]))
		}
		rows = append(rows, append(slices.Clone(terms), countCell(i+1), countCell(len(times)), median, shareCell(len(times), len(took[0])), ofPrevious))
	}
	return rows
}

// funnelWalk is the steps of a funnel.
type funnelWalk struct {
	positive int     // how many of them have no NOT
	seen     []alias // their names
	// taken returns for each step the event of a contact's attempt that counts; nil for a step with NOT or one that is not reached.
	taken func(*env) []*event
}

func (c *compiler) funnelWalk(s *ast.Funnel) (*funnelWalk, error) {
	q := s.Sequence
	if _, err := c.sequence(q, scope{}); err != nil {
		return nil, err
	}
	if q.Steps[len(q.Steps)-1].Not {
		return nil, diag.New(diag.Invalid, q.At, "a funnel ends with an event that happened")
	}
	list, _ := c.steps(q, scope{}) // all of this was checked as a sequence
	named := c.allOf(list)
	win, _ := c.eventWindow(q.Window, scope{}, named.types)
	var spanning *span
	if q.Spanning != nil {
		d, _ := parseDuration(q.Spanning)
		spanning = &d
	}
	walk := &funnelWalk{}
	for i, one := range list {
		walk.positive += boolToInt(!one.not)
		if a, ok := aliasOf(q.Steps[i].Sel, q.Steps[i].As, i, one.types); ok && !one.not {
			walk.seen = append(walk.seen, a)
		}
	}
	walk.taken = func(en *env) []*event {
		w := &walker{zone: c.db.zone, en: en, steps: list, events: named.events(en), window: win(en), spanning: spanning, furthest: !s.First}
		w.chosen = make([]*event, len(list))
		w.best = make([]*event, len(list))
		w.extend(-1)
		return w.best
	}
	return walk, nil
}

// ofFunnelStep compiles step.property in the GROUP BY of a funnel.
func (c *compiler) ofFunnelStep(n *ast.Name, walk *funnelWalk) (node, error) {
	steps := named(walk.seen, n.Parts[0].Name)
	switch len(steps) {
	case 0:
		return c.attribute(joinNames(n.Parts), n.Span(), scope{})
	case 1:
	default:
		return node{}, diag.New(diag.Invalid, n.Span(), "two steps have this name")
	}
	prop, err := c.property(steps[0].types, joinNames(n.Parts[1:]), n.Span())
	read := prop.ev
	prop.ev = func(en *env) val {
		ofStep := *en
		ofStep.e = walk.taken(en)[steps[0].step]
		if ofStep.e == nil {
			return null
		}
		return read(&ofStep)
	}
	return prop, err
}

// walker takes one contact through a funnel.
type walker struct {
	zone     zone
	en       *env
	steps    []step
	events   []*event // of all types that the steps name, in their order
	window   reach
	spanning *span
	furthest bool
	chosen   []*event // by step
	best     []*event // the first of the choices that came furthest
}

// extend tries every event for the positive step after one (−1: none yet), or only the first that fits.
func (w *walker) extend(before int) {
	i := before + 1
	for i < len(w.steps) && w.steps[i].not {
		i++
	}
	if i == len(w.steps) {
		return
	}
	for _, e := range w.events {
		if !w.mayBe(i, before, e) {
			continue
		}
		w.chosen[i] = e
		if !w.isBarred(before, i) {
			if w.best[i] == nil {
				copy(w.best, w.chosen)
			}
			w.extend(i)
		}
		w.chosen[i] = nil
		if !w.furthest || w.best[len(w.best)-1] != nil {
			return
		}
	}
}

// isBarred says whether a step with NOT has an event between two positive steps.
func (w *walker) isBarred(before, i int) bool {
	for not := before + 1; not < i; not++ {
		if slices.ContainsFunc(w.events, func(e *event) bool { return e.ms <= w.chosen[i].ms && w.follows(not, before, e) }) {
			return true
		}
	}
	return false
}

// mayBe says whether an event fits a positive step.
func (w *walker) mayBe(i, before int, e *event) bool {
	switch s := w.steps[i]; {
	case w.window.none || !w.window.holds(e.ms):
		return false
	case i == 0:
		return s.holds(e) && s.fits(w.en, e, w.chosen)
	case s.next && slices.Index(w.events, e) != slices.Index(w.events, w.chosen[before])+1:
		return false
	}
	return w.inTime(w.spanning, w.chosen[0], e) && w.follows(i, before, e)
}

// follows says whether an event is one of a step, not chosen yet, and in its time after the positive step before it.
func (w *walker) follows(i, before int, e *event) bool {
	s := w.steps[i]
	return !slices.Contains(w.chosen, e) && w.inTime(s.within, w.chosen[before], e) && s.holds(e) && s.fits(w.en, e, w.chosen)
}

func (w *walker) inTime(d *span, from, e *event) bool {
	return from.ms <= e.ms && (d == nil || e.ms <= d.shift(w.zone, from.ms, 1))
}
