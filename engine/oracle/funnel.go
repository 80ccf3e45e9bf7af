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
	walk, steps, err := c.funnelWalk(s.Sequence)
	if err != nil {
		return Answer{}, err
	}
	g, err := c.grouping(&ast.Select{Group: s.Group}, scope{})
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
		took := make([][]int64, steps)
		for _, en := range group.group {
			times := walk(en)
			for i, at := range times {
				took[i] = append(took[i], at-times[max(0, i-1)])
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

// funnelWalk compiles the steps to what gives the times of the positive ones that a contact came to, and counts the positive ones.
func (c *compiler) funnelWalk(q *ast.Sequence) (walk func(*env) []int64, positive int, err error) {
	if _, err := c.sequence(q, scope{}); err != nil {
		return nil, 0, err
	}
	if q.Steps[len(q.Steps)-1].Not {
		return nil, 0, diag.New(diag.Invalid, q.At, "a funnel ends with an event that happened")
	}
	list, _ := c.steps(q, scope{}) // all of this was checked as a sequence
	named := c.allOf(list)
	win, _ := c.eventWindow(q.Window, scope{}, named.types)
	var spanning *span
	if q.Spanning != nil {
		d, _ := parseDuration(q.Spanning)
		spanning = &d
	}
	for _, s := range list {
		positive += boolToInt(!s.not)
	}
	return func(en *env) []int64 {
		w := &walker{zone: c.db.zone, en: en, steps: list, events: named.events(en), window: win(en), spanning: spanning, chosen: make([]*event, len(list))}
		return w.times()
	}, positive, nil
}

// walker takes one contact through a funnel.
type walker struct {
	zone     zone
	en       *env
	steps    []step
	events   []*event // of all types that the steps name, in their order
	window   reach
	spanning *span
	chosen   []*event // by step
}

func (w *walker) times() (times []int64) {
	before := -1 // the positive step
	for i, s := range w.steps {
		if s.not {
			continue
		}
		at := slices.IndexFunc(w.events, func(e *event) bool { return w.mayBe(i, before, e) })
		if at < 0 {
			break
		}
		w.chosen[i] = w.events[at]
		for not := before + 1; not < i; not++ {
			if slices.ContainsFunc(w.events, func(e *event) bool { return e.ms <= w.chosen[i].ms && w.follows(not, before, e) }) {
				return times
			}
		}
		times, before = append(times, w.chosen[i].ms), i
	}
	return times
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
