package eval

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// reach is where a statement over an event type looks at all: terms of its condition that narrow it are
// taken out of the condition and met by not looking elsewhere.
type reach struct {
	win    plan.Window
	only   bool // nothing but these chunks
	chunks []int
}

// narrow takes the terms about time and the contact's id out of the condition of a statement over an event
// type. It returns what is left, nil for nothing, and the ids as a condition.
func (c *compiler) narrow(q *plan.Query) (rest plan.Expr, ids []node, r reach) {
	r.win = plan.Window{From: plan.MinTime, To: q.Clock}
	if ev, ok := c.view.Schema().EventByID(q.From); ok && ev.Object {
		r.win.To = max(r.win.To, 0) // objects are those of now, whatever AS OF says; they are kept at time 0
	}
	if q.KeepFrom != 0 {
		r.win.From = q.KeepFrom
	}
	var left []plan.Expr
	for _, t := range allTerms(q.Where) {
		if win, ok := c.timeSpan(t); ok {
			r.win.From, r.win.To = max(r.win.From, win.From), min(r.win.To, win.To)
			continue
		}
		if n := c.contactIn(t); n != nil {
			r.keep(n.rows)
			ids = append(ids, c.gather(n))
			continue
		}
		left = append(left, t)
	}
	switch len(left) {
	case 0:
		return nil, ids, r
	case 1:
		return left[0], ids, r
	}
	return &plan.And{Terms: left}, ids, r
}

// allTerms returns the terms of a conjunction and of those within it, such as the two ends of time WITHIN 30d.
func allTerms(x plan.Expr) (terms []plan.Expr) {
	and, ok := x.(*plan.And)
	if !ok {
		return plan.Terms(x)
	}
	for _, term := range and.Terms {
		terms = append(terms, allTerms(term)...)
	}
	return terms
}

// contactIn returns the contacts that a term names by their ids; nil if it is of another form.
func (c *compiler) contactIn(x plan.Expr) *idNode {
	var n node
	if in, ok := x.(*plan.In); ok && len(in.Values) > 0 && plan.IsPseudo(in.X, schema.PropContact) {
		n = c.inIDs(in, false)
	} else if ids, ok := plan.ContactIn(x); ok {
		n = c.ids(ids, false)
	}
	named, _ := n.(*idNode)
	return named
}

// timeSpan returns the window that a condition on the time of the event asks for.
func (c *compiler) timeSpan(x plan.Expr) (plan.Window, bool) {
	cmp, ok := x.(*plan.Cmp)
	if !ok || cmp.Version || cmp.Op == plan.Ne {
		return plan.Window{}, false
	}
	left, right, op := cmp.X, cmp.Y, cmp.Op
	if !plan.IsPseudo(left, schema.PropTime) {
		left, right, op = right, left, op.Flipped()
	}
	v, ok := c.constant(right)
	if !ok || v.Kind != schema.KindTimestamp || !plan.IsPseudo(left, schema.PropTime) {
		return plan.Window{}, false
	}
	s := scan.IntSpan(op, number(v), 0)
	return plan.Window{From: s.Lo, To: s.Hi}, true
}

// keep leaves out chunks that hold none of the rows.
func (r *reach) keep(rows []uint32) {
	var chunks []int
	for _, row := range rows {
		if chunk := int(row / kernel.Rows); !r.only || slices.Contains(r.chunks, chunk) {
			chunks = append(chunks, chunk)
		}
	}
	slices.Sort(chunks)
	r.only, r.chunks = true, slices.Compact(chunks)
}

// visits says whether a chunk is looked at.
func (r *reach) visits(chunk int) bool {
	if !r.only {
		return true
	}
	_, ok := slices.BinarySearch(r.chunks, chunk)
	return ok
}

// Window returns the times of the events that a statement over an event type can match.
func (p *Program) Window() plan.Window { return p.reach.win }

// EachTile calls f with the blocks of each chunk of a statement over an event type, until f says false.
func (p *Program) EachTile(f func([]tile.Block) bool) bool {
	for chunk := range p.view.Chunks() {
		t := p.view.Tile(p.query.From, chunk)
		if t == nil || !p.reach.visits(chunk) {
			continue
		}
		blocks := t.Blocks()[t.From(p.reach.win.From):]
		n, _ := slices.BinarySearchFunc(blocks, p.reach.win.To, func(b tile.Block, to int64) int {
			if b.MinTime() <= to {
				return -1
			}
			return 1
		})
		if !f(blocks[:n]) {
			return false
		}
	}
	return true
}
