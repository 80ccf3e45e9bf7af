package eval

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// scanRange is the times and chunks that a statement over events reads. Predicates on the time and the contact's id are
// pushed down into it.
type scanRange struct {
	win        plan.Window
	restricted bool // only the listed chunks are read
	chunks     []int
}

// pushDown extracts the predicates on time and contact id from a statement over events. It returns the remaining condition
// (or nil), the nodes that test the ids, and the range to scan.
func (c *compiler) pushDown(q *plan.Query) (rest plan.Expr, ids []node, r scanRange) {
	r.win = plan.Window{From: plan.MinTime, To: q.Clock}
	if ev, ok := c.view.Schema().EventByID(q.From); ok && ev.Object {
		r.win.To = max(r.win.To, 0) // objects are stored at time 0, and AS OF does not apply to them
	}
	if q.WithFuture {
		r.win.To = math.MaxInt64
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
			r.restrictTo(n.rows)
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

// contactIn returns the contacts that a term names by their ids, or nil if it is of another form.
func (c *compiler) contactIn(x plan.Expr) *idNode {
	var n node
	in, ok := x.(*plan.In)
	if ok && len(in.Values) > 0 && plan.IsPseudo(in.X, schema.PropContact) {
		n = c.inIDs(in, false)
	} else if ids, ok := plan.ContactIn(x); ok {
		n = c.ids(ids, false)
	}
	named, _ := n.(*idNode)
	return named
}

// timeSpan converts a condition on the event's time to a window.
func (c *compiler) timeSpan(x plan.Expr) (plan.Window, bool) {
	cmp, ok := x.(*plan.Cmp)
	if !ok || cmp.Version || cmp.Op == plan.Ne {
		return plan.Window{}, false
	}
	left := cmp.X
	right := cmp.Y
	op := cmp.Op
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

// restrictTo leaves out chunks that hold none of the rows.
func (r *scanRange) restrictTo(rows []uint32) {
	var chunks []int
	for _, row := range rows {
		if chunk := int(row / kernel.Rows); !r.restricted || slices.Contains(r.chunks, chunk) {
			chunks = append(chunks, chunk)
		}
	}
	slices.Sort(chunks)
	r.restricted = true
	r.chunks = slices.Compact(chunks)
}

// visits reports whether a chunk is looked at.
func (r *scanRange) visits(chunk int) bool {
	if !r.restricted {
		return true
	}
	_, ok := slices.BinarySearch(r.chunks, chunk)
	return ok
}

// Window returns the times of the events that a statement over an event type can match.
func (p *Program) Window() plan.Window { return p.scanRange.win }

// EachTile calls f with the blocks of each chunk of a statement over an event type, until f says false.
func (p *Program) EachTile(f func([]tile.Block) bool) bool {
	for chunk := range p.view.Chunks() {
		t := p.view.Tile(p.query.From, chunk)
		if t == nil || !p.scanRange.visits(chunk) {
			continue
		}
		blocks := t.Blocks()[t.From(p.scanRange.win.From):]
		n, _ := slices.BinarySearchFunc(blocks, p.scanRange.win.To, func(b tile.Block, to int64) int {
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
