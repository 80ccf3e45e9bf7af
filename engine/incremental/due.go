package incremental

import (
	"slices"

	"github.com/musterdb/muster/engine/incremental/internal/membership"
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
	// maxDue bounds how many pass an edge in one chunk and step. Where they are more, a sweep is quicker than they would be one by one.
	maxDue = 2 * schema.ChunkRows
)

// passing is a contact that passes an edge.
type passing struct {
	at   int64
	row  uint32
	edge int32
}

// queue has all that are about to pass an edge in one chunk.
type queue struct {
	lanes []lane // by band
	due   int64  // the earliest of theirs, which every write asks for
}

// schedule knows when the contacts of a shard pass edges.
type schedule struct {
	view   *storage.View
	logs   membership.Logs
	edges  []edge
	bands  []band
	queues []queue // by chunk
	runs   []run   // scratch
	stack  scan.Stack
}

// use goes over to other edges at a clock. Only the bands that differ are searched for: a write would wait for a search of all.
func (s *schedule) use(edges []edge, clock int64) {
	if slices.Equal(s.edges, edges) {
		return
	}
	old := s.bands
	s.edges, s.bands = edges, bandsOf(edges)
	places := make([]int, len(s.bands))
	for i := range s.bands {
		places[i] = slices.IndexFunc(old, s.bands[i].equal)
	}
	for chunk := range s.queues {
		q, known := &s.queues[chunk], s.queues[chunk].lanes
		*q = queue{lanes: make([]lane, len(s.bands))}
		for i, place := range places {
			if place >= 0 {
				q.lanes[i] = known[place]
			}
		}
		s.extend(chunk, clock, clock)
	}
}

func (s *schedule) queue(chunk int) *queue {
	for chunk >= len(s.queues) {
		s.queues = append(s.queues, queue{lanes: make([]lane, len(s.bands))})
	}
	return &s.queues[chunk]
}

// next returns the first clock at which take may find something.
func (s *schedule) next() int64 {
	next := int64(never)
	for chunk := 0; chunk < s.view.Chunks() && len(s.edges) > 0; chunk++ {
		next = min(next, s.queue(chunk).due)
	}
	return next
}

// take calls f with those of a chunk who pass an edge as the clock moves, forward or back, in no order. Some may have passed it only
// with an instant that they no longer have. It returns false instead if, without these, they are too many.
func (s *schedule) take(chunk int, from, to int64, f func(passing)) bool {
	q := s.queue(chunk)
	if from < to && (to < q.due || to-from <= 2*horizon && s.takeListed(chunk, from, to, f)) {
		return true
	}
	clear(q.lanes)
	s.extend(chunk, to, to)
	return s.takeSearched(chunk, min(from, to), max(from, to), f)
}

// takeListed is take for a short step forward.
func (s *schedule) takeListed(chunk int, from, to int64, f func(passing)) bool {
	s.extend(chunk, from, to)
	q, runs, n := s.queue(chunk), s.runs[:0], 0
	q.due = never
	for i := range q.lanes {
		l := &q.lanes[i]
		if l.first <= to {
			runs = l.take(runs, &s.bands[i], from, to)
		}
		q.due = min(q.due, l.due())
	}
	for _, r := range runs {
		n += len(r.entries)
	}
	for i := 0; i < len(runs) && n <= maxDue; i++ {
		for _, e := range runs[i].entries {
			f(passing{e.at() + runs[i].later, uint32(chunk<<16) | uint32(uint16(e)), runs[i].edge})
		}
	}
	clear(runs)
	s.runs = runs
	return n <= maxDue
}

// takeSearched is take without the lanes, for a span of any length.
func (s *schedule) takeSearched(chunk int, after, until int64, f func(passing)) bool {
	var all []passing
	s.each(chunk, after, until, func(p passing) bool {
		if len(all) <= maxDue {
			all = append(all, p)
		}
		return len(all) <= maxDue
	})
	if len(all) > maxDue {
		return false
	}
	for _, p := range all {
		f(p)
	}
	return true
}

// each calls f with those of a chunk who pass an edge after one instant and up to another. It goes to no other edge once f is false.
func (s *schedule) each(chunk int, after, until int64, f func(passing) bool) {
	for i, more := 0, true; i < len(s.edges) && more; i++ {
		e := s.edges[i]
		s.search(chunk, e.source, scan.Span{Lo: after + 1 - e.after, Hi: until - e.after}, func(row int, instant int64) {
			more = f(passing{instant + e.after, uint32(chunk<<16 | row), int32(i)})
		})
	}
}

// extend has the lanes of a chunk, at one clock, reach beyond another. It searches only for what they do not list yet.
func (s *schedule) extend(chunk int, clock, to int64) {
	q := s.queue(chunk)
	q.due = never
	for i := range q.lanes {
		l, b := &q.lanes[i], &s.bands[i]
		if l.until < to {
			listed := l.until
			if listed == 0 {
				listed, l.first = clock-b.width(), never
			}
			l.until = to + horizon - (to+int64(chunk%shifts*horizon/shifts))%horizon
			s.search(chunk, b.source, scan.Span{Lo: listed + 1 - b.after, Hi: l.until - b.after}, func(row int, instant int64) {
				l.add(b, row, instant, clock)
			})
		}
		q.due = min(q.due, l.due())
	}
}

// search calls found with the instants of a source that lie in a span.
func (s *schedule) search(chunk int, src source, span scan.Span, found func(row int, instant int64)) {
	inside := func(row int, instant int64) {
		if span.Lo <= instant && instant <= span.Hi {
			found(row, instant)
		}
	}
	if id := segmentOfEvent(src.event); id != 0 {
		s.logs[id].Each(chunk, inside)
	} else if t := s.view.Tile(src.event, chunk); t != nil {
		s.searchTile(t, src.prop, span, inside)
	} else if c := s.view.AttrChunk(src.attr, chunk); c.Sparse() {
		for row, place := range c.Each() {
			inside(row, c.Values().Int(place))
		}
	} else if c.Values() != nil {
		s.searchColumn(c.Values(), span, inside)
	} else if m := s.view.Members(src.attr, chunk); m != nil {
		m.Each(inside)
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
	for from := 0; from < len(s.bands); {
		src, to := s.bands[from].source, from+1
		for to < len(s.bands) && s.bands[to].source == src {
			to++
		}
		forget := func(row uint32) {
			q := s.queue(int(row >> 16))
			clear(q.lanes[from:to])
			q.due = 0
		}
		add := func(row uint32, instant int64) {
			q := s.queue(int(row >> 16))
			for i := from; i < to; i++ {
				l := &q.lanes[i]
				l.add(&s.bands[i], int(row&0xffff), instant, clock)
				if q.due = min(q.due, l.due()); src.event == 0 && len(l.entries)+len(l.fresh) > maxDue { // most were overwritten
					forget(row)
				}
			}
		}
		if src.event == 0 {
			s.followAttr(e, src.attr, add)
		} else {
			s.followEvents(e, src, add, forget)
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

func (s *schedule) followEvents(e *storage.Effects, src source, add func(row uint32, instant int64), forget func(row uint32)) {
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
			forget(row)
		}
	}
}

// followHistory adds what a transition brings that is in a segment's log now.
func (s *schedule) followHistory(id schema.SegmentID, row uint32, stamp, clock int64) {
	q := s.queue(int(row >> 16))
	for i := range s.bands {
		if segmentOfEvent(s.bands[i].event) == id {
			q.lanes[i].add(&s.bands[i], int(row&0xffff), stamp, clock)
			q.due = min(q.due, q.lanes[i].due())
		}
	}
}
