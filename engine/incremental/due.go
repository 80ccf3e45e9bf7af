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
	// horizon is how far ahead a chunk is searched for contacts that cross an edge, ms.
	horizon = 300_000
	// maxHorizons is how many times further a small chunk is searched. Each search needs a tick, which is an entry of the log, and a
	// server may have thousands of small shards that are otherwise idle.
	maxHorizons = 12
	// searchPhases staggers the searches of a shard's chunks, so that no write waits for all of them.
	searchPhases = 8
	// maxDue limits the crossings in one chunk and step. Above it a sweep is faster.
	maxDue = 2 * schema.ChunkRows
)

// crossing records that a contact reaches an edge at a given clock.
type crossing struct {
	at   int64
	row  uint32
	edge int32
}

// queue holds the upcoming crossings of one chunk.
type queue struct {
	timerLists []timerList // by band
	due        int64       // the earliest due time of the lists; cached because every write reads it
}

// schedule is the timer queue of a shard: it knows when contacts cross edges.
type schedule struct {
	view   *storage.View
	logs   membership.Logs
	edges  []edge
	bands  []band
	queues []queue // by chunk
	runs   []run   // scratch
	stack  scan.Stack
}

// setEdges switches to other edges. It keeps the lists of unchanged bands, because searching for all would stall writes.
func (s *schedule) setEdges(edges []edge, clock int64) {
	if slices.Equal(s.edges, edges) {
		return
	}
	old := s.bands
	s.edges = edges
	s.bands = bandsOf(edges)
	oldIndexes := make([]int, len(s.bands))
	for i := range s.bands {
		oldIndexes[i] = slices.IndexFunc(old, s.bands[i].equal)
	}
	for chunk := range s.queues {
		q := &s.queues[chunk]
		known := s.queues[chunk].timerLists
		*q = queue{timerLists: make([]timerList, len(s.bands))}
		for i, pos := range oldIndexes {
			if pos >= 0 {
				q.timerLists[i] = known[pos]
			}
		}
		s.extend(chunk, clock, clock)
	}
}

func (s *schedule) queue(chunk int) *queue {
	for chunk >= len(s.queues) {
		s.queues = append(s.queues, queue{timerLists: make([]timerList, len(s.bands))})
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

// take calls f, in no order, for the crossings in a chunk as the clock moves forward or back. Some may stem from values that
// were overwritten since. If the real ones exceed maxDue, it returns false without calling f.
func (s *schedule) take(chunk int, from, to int64, f func(crossing)) bool {
	q := s.queue(chunk)
	if from < to && (to < q.due || to-from <= 2*horizon && s.takeListed(chunk, from, to, f)) {
		return true
	}

	// The lists cannot serve a long, backward or crowded step. Rebuild them, and search the stored data.
	clear(q.timerLists)
	s.extend(chunk, to, to)
	return s.takeSearched(chunk, min(from, to), max(from, to), f)
}

// takeListed serves a short forward step from the timer lists.
func (s *schedule) takeListed(chunk int, from, to int64, f func(crossing)) bool {
	s.extend(chunk, from, to)
	q := s.queue(chunk)
	runs := s.runs[:0]
	n := 0
	q.due = never
	for i := range q.timerLists {
		l := &q.timerLists[i]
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
			f(crossing{e.at() + runs[i].delay, uint32(chunk<<16) | uint32(uint16(e)), runs[i].edge})
		}
	}
	clear(runs)
	s.runs = runs
	return n <= maxDue
}

// takeSearched serves a step of any length by searching the stored data.
func (s *schedule) takeSearched(chunk int, after, until int64, f func(crossing)) bool {
	var all []crossing
	s.each(chunk, after, until, func(p crossing) bool {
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

// each calls f for the crossings of a chunk in (after, until]. Once f returns false, it stops after the current edge.
func (s *schedule) each(chunk int, after, until int64, f func(crossing) bool) {
	for i, more := 0, true; i < len(s.edges) && more; i++ {
		e := s.edges[i]
		s.search(chunk, e.source, scan.Span{Lo: after + 1 - e.after, Hi: until - e.after}, func(row int, instant int64) {
			more = f(crossing{instant + e.after, uint32(chunk<<16 | row), int32(i)})
		})
	}
}

// extend fills a chunk's timer lists to cover the time up to at least to. It searches only the range that they do not cover
// yet.
func (s *schedule) extend(chunk int, clock, to int64) {
	q := s.queue(chunk)
	q.due = never
	for i := range q.timerLists {
		l := &q.timerLists[i]
		b := &s.bands[i]
		if l.until < to {
			listed := l.until
			if listed == 0 {
				listed = clock - b.width()
				l.first = never
			}
			ahead := s.horizonOf(chunk)
			l.until = to + ahead - (to+int64(chunk%searchPhases*horizon/searchPhases))%ahead
			s.search(chunk, b.source, scan.Span{Lo: listed + 1 - b.after, Hi: l.until - b.after}, func(row int, instant int64) {
				l.add(b, row, instant, clock)
			})
		}
		q.due = min(q.due, l.due())
	}
}

// horizonOf returns how far ahead a chunk is searched, in ms, so that its lists are about as long as those of a full chunk at most.
func (s *schedule) horizonOf(chunk int) int64 {
	return horizon * int64(min(schema.ChunkRows/max(s.view.ChunkLen(chunk), 1), maxHorizons))
}

// search calls found with the instants of a source that are in a span.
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
		for row, pos := range c.Each() {
			inside(row, c.Values().Int(pos))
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

// searchTile calls found with the values of a property in a span, and possibly a few just outside it.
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

// follow schedules the crossings that result from a committed change.
func (s *schedule) follow(e *storage.Effects, clock int64) {
	for from := 0; from < len(s.bands); {
		// Bands are sorted by source, so each source's new values are read once.
		src := s.bands[from].source
		to := from + 1
		for to < len(s.bands) && s.bands[to].source == src {
			to++
		}
		forget := func(row uint32) {
			q := s.queue(int(row >> 16))
			clear(q.timerLists[from:to])
			q.due = 0
		}
		add := func(row uint32, instant int64) {
			q := s.queue(int(row >> 16))
			for i := from; i < to; i++ {
				l := &q.timerLists[i]
				l.add(&s.bands[i], int(row&0xffff), instant, clock)
				q.due = min(q.due, l.due())
				if src.event == 0 && len(l.entries)+len(l.unsorted) > maxDue { // most entries are stale, so rebuild the list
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
		if edited.Event != src.event || src.prop == schema.PropTime { // an edit cannot change an event's time
			continue
		}
		for _, row := range edited.Rows {
			forget(row)
		}
	}
}

// followHistory schedules the crossings that result from a new entry in a segment's membership log.
func (s *schedule) followHistory(id schema.SegmentID, row uint32, stamp, clock int64) {
	q := s.queue(int(row >> 16))
	for i := range s.bands {
		if segmentOfEvent(s.bands[i].event) == id {
			q.timerLists[i].add(&s.bands[i], int(row&0xffff), stamp, clock)
			q.due = min(q.due, q.timerLists[i].due())
		}
	}
}
