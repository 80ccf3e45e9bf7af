package incremental

import (
	"math"
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

const (
	// horizon is how far ahead a chunk is searched for contacts that pass an edge, ms.
	horizon = 300_000
	// shifts is in how many turns the chunks of a shard are searched, so that no write waits for all of them.
	shifts = 8
	// maxDue bounds the queue of a chunk. Where more pass at once, a sweep is quicker than they would be one by one.
	maxDue = 2 * schema.ChunkRows
)

// passing is a contact that passes an edge.
type passing struct {
	at   int64
	row  uint32
	edge int32
}

// queue has all that pass an edge in one chunk, after the tracker's clock and up to until, and some that no longer do.
type queue struct {
	heap  []passing // the earliest first
	first int64     // the at of heap[0], which every write asks for
	until int64     // 0: it has to be filled
}

func (q *queue) push(p passing) {
	if len(q.heap) == maxDue {
		*q = queue{}
	}
	if p.at > q.until {
		return
	}
	h := append(q.heap, p)
	for i := len(h) - 1; i > 0 && h[i].at < h[(i-1)/2].at; i = (i - 1) / 2 {
		h[i], h[(i-1)/2] = h[(i-1)/2], h[i]
	}
	q.heap, q.first = h, h[0].at
}

func (q *queue) pop() passing {
	first, h := q.heap[0], q.heap[:len(q.heap)-1]
	q.heap[0] = q.heap[len(h)]
	for i, child := 0, 1; child < len(h); i, child = child, 2*child+1 {
		if child+1 < len(h) && h[child+1].at < h[child].at {
			child++
		}
		if h[i].at <= h[child].at {
			break
		}
		h[i], h[child] = h[child], h[i]
	}
	q.heap, q.first = h, q.heap[0].at
	return first
}

// schedule knows when the contacts of a shard pass edges.
type schedule struct {
	view   *storage.View
	edges  []edge
	queues []queue // by chunk
	stack  scan.Stack
}

// use goes over to other edges at a clock. Only the new ones are searched for: a write would wait for a search of all.
func (s *schedule) use(edges []edge, clock int64) {
	if slices.Equal(s.edges, edges) {
		return
	}
	old := s.edges
	s.edges = edges
	for chunk := range s.queues {
		q := &s.queues[chunk]
		known := q.heap
		q.heap = nil
		for _, p := range known {
			if i, kept := slices.BinarySearchFunc(edges, old[p.edge], compareEdges); kept {
				q.push(passing{p.at, p.row, int32(i)})
			}
		}
		for i, e := range edges {
			if _, had := slices.BinarySearchFunc(old, e, compareEdges); !had && q.until > clock {
				s.search(chunk, i, clock)
			}
		}
	}
}

func (s *schedule) queue(chunk int) *queue {
	s.queues = append(s.queues, make([]queue, max(0, chunk+1-len(s.queues)))...)
	return &s.queues[chunk]
}

// next returns the first clock at which take may find something.
func (s *schedule) next() int64 {
	next := int64(math.MaxInt64)
	for chunk := 0; chunk < s.view.Chunks() && len(s.edges) > 0; chunk++ {
		q := s.queue(chunk)
		if next = min(next, q.until+1); len(q.heap) > 0 {
			next = min(next, q.first)
		}
	}
	return next
}

// take calls f with those of a chunk who pass an edge as the clock moves, forward or back. It returns false instead if they are
// too many.
func (s *schedule) take(chunk int, from, to int64, f func(passing)) bool {
	q := s.queue(chunk)
	if to < from {
		from, to, *q = to, from, queue{}
		defer func() { *q = queue{} }()
	}
	shift := int64(chunk % shifts * horizon / shifts)
	if to > q.until && !s.fill(chunk, from, to+horizon-(to+shift)%horizon) && !s.fill(chunk, from, to) {
		return false
	}
	for len(q.heap) > 0 && q.first <= to {
		f(q.pop())
	}
	return true
}

// fill searches a chunk for all that pass an edge after one instant and up to another.
func (s *schedule) fill(chunk int, after, until int64) bool {
	q := s.queue(chunk)
	*q = queue{until: until}
	for i := range s.edges {
		if s.search(chunk, i, after); q.until == 0 {
			return false
		}
	}
	return true
}

// search adds those to a chunk's queue who pass edge i after an instant.
func (s *schedule) search(chunk, i int, after int64) {
	q, e := s.queue(chunk), s.edges[i]
	span := scan.Span{Lo: after + 1 - e.after, Hi: q.until - e.after}
	found := func(row int, instant int64) {
		if span.Lo <= instant && instant <= span.Hi {
			q.push(passing{instant + e.after, uint32(chunk<<16 | row), int32(i)})
		}
	}
	if t := s.view.Tile(e.event, chunk); t != nil {
		s.searchTile(t, e.prop, span, found)
	} else if c := s.view.Column(e.attr, chunk); c != nil {
		s.searchColumn(c, span, found)
	} else if m := s.view.Members(e.attr, chunk); m != nil {
		m.Each(found)
	}
}

// searchColumn calls found with the values in a span.
func (s *schedule) searchColumn(c *column.Chunk, span scan.Span, found func(i int, instant int64)) {
	if c.Enc() == column.AllNull {
		return
	}
	defer s.stack.Release(s.stack.Mark())
	in := s.stack.Words(c.Len())
	scan.Settle(in, c.Len(), c, scan.TestSpan(&s.stack, in, c, span, nil), false)
	for i := range scan.RowsOf(in) {
		found(i, c.Int(i))
	}
}

// searchTile calls found with the values of a property in a span, and with some beside it.
func (s *schedule) searchTile(t *tile.Tile, prop schema.PropID, span scan.Span, found func(row int, instant int64)) {
	if prop != schema.PropTime {
		for _, b := range t.Blocks() {
			if lo, hi, ok := b.PropBounds(prop); ok && lo <= span.Hi && span.Lo <= hi {
				s.searchColumn(b.Prop(prop), span, func(i int, instant int64) { found(int(b.Rows()[i]), instant) })
			}
		}
		return
	}
	for _, b := range t.Blocks()[t.From(span.Lo):] {
		if b.MinTime() > span.Hi {
			break
		}
		first := max(0, span.Lo-b.Start()) / b.Unit()
		units := uint64((span.Hi-b.Start())/b.Unit() - first)
		for i, unit := range b.T() {
			if uint64(int64(unit)-first) <= units {
				found(int(b.Rows()[i]), b.Time(i))
			}
		}
	}
}

// follow adds what a committed change brings.
func (s *schedule) follow(e *storage.Effects, clock int64) {
	for from := 0; from < len(s.edges); {
		to := from + 1
		for to < len(s.edges) && s.edges[to].source == s.edges[from].source {
			to++
		}
		add := func(row uint32, instant int64) {
			q := s.queue(int(row >> 16))
			for i := from; i < to && instant+s.edges[i].after <= q.until; i++ {
				if at := instant + s.edges[i].after; at > clock {
					q.push(passing{at, row, int32(i)})
				}
			}
		}
		if src := s.edges[from].source; src.event == 0 {
			s.followAttr(e, src.attr, add)
		} else {
			s.followEvents(e, src, add)
		}
		from = to
	}
}

func (s *schedule) followAttr(e *storage.Effects, attr schema.AttrID, add func(row uint32, instant int64)) {
	read := func(rows []uint32) {
		for _, row := range rows {
			if v := attrOf(s.view, attr, row); !v.Null() {
				add(row, v.I)
			}
		}
	}
	if attr == schema.AttrCreatedAt {
		read(e.Created)
	}
	for _, w := range e.Written {
		if slices.Contains(w.Attrs, attr) {
			read(w.Rows)
		}
	}
}

func (s *schedule) followEvents(e *storage.Effects, src source, add func(row uint32, instant int64)) {
	for i := range e.Appended {
		a := &e.Appended[i]
		for k := 0; a.Event() == src.event && k < a.Len(); k++ {
			if instant, ok := a.Cell(src.prop, k); ok {
				add(a.Row(k), instant)
			}
		}
	}
	for _, edited := range e.Edited {
		if edited.Event != src.event || src.prop == schema.PropTime { // an edit brings no time that was not there
			continue
		}
		for _, row := range edited.Rows {
			*s.queue(int(row >> 16)) = queue{}
		}
	}
}
