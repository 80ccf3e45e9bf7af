package eval

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/tile"
)

// describe sets the access path of a step from its node.
func describe(s *Step, n node) {
	switch x := n.(type) {
	case *textLeaf:
		s.Path = PathCodes
	case *idTextLeaf:
		s.Path = PathTexts
	case *nullLeaf:
		s.Path = PathPresence
	case *segmentLeaf:
		s.Path = PathMembers
	case *setLeaf:
		s.Path = PathPostings
	case *idNode:
		s.Path = PathIDs
		s.Passed = uint64(len(x.rows))
	case *timeLeaf, *eventIDLeaf:
		s.Path = PathTimes
	case *didNode:
		s.Path = PathEvents
		s.Counts = !x.isExistenceTest()
	case *sumNode:
		s.Path = PathEvents
		s.Sums = true
	case *scalarNode:
		s.Path = PathRows
	case *mergeNode, *relatedNode, *leadsNode:
		s.Path = PathOrder
	case *holdsNode:
		s.Path = PathVectors
	case *bitmapLeaf, *codesLeaf:
		s.Path = PathKnown
	case *vectorNode:
		s.Path = PathVectors
		if x.values.byRow {
			s.Path = PathRows
		}
	}
}

// isExistenceTest reports whether the bounds mean "at least one event" or "none".
func (d *didNode) isExistenceTest() bool {
	return d.min == 1 && d.max == ^uint64(0) || d.min == 0 && d.max == 0
}

// recordReads records whether a test must scan a source, and how many bytes that reads.
func (t *traced) recordReads(w *Worker, s *Source) error {
	switch x := t.node.(type) {
	case *spanLeaf:
		t.recordColumn(w, s, &x.Column, func(c *column.Chunk) scan.Verdict { return scan.ZoneOf(c, x.Span) })
	case *floatLeaf, *intsLeaf:
		t.recordColumn(w, s, leafColumn(x), nil)
	case *nullLeaf:
		t.recordColumn(w, s, &x.Column, func(*column.Chunk) scan.Verdict { return scan.AllRow })
	case *segmentLeaf:
		if m := x.members(w, s.chunk); m == nil {
			t.step.None++
		} else {
			t.step.Scanned++
			t.step.Bytes += uint64(m.Bytes())
		}
	case *setLeaf:
		t.recordSets(w, s, x)
	case *textLeaf:
		return t.recordTexts(w, s, x)
	case *didNode:
		t.recordEvents(w, s, x.sel, x.win, nil, x)
	case *sumNode:
		t.recordEvents(w, s, x.sel, x.win, &x.prop, nil)
	case *timeLeaf:
		t.step.Scanned++
		t.step.Bytes += uint64(2 * s.n)
	case *eventIDLeaf:
		t.step.Scanned++
		t.step.Bytes += uint64(8 * len(s.block.IDs()))
	case *scalarNode, *idTextLeaf, *mergeNode, *bitmapLeaf, *codesLeaf, *vectorNode, *relatedNode, *leadsNode, *holdsNode:
		t.step.Scanned++
	}
	return nil
}

func leafColumn(n node) *Column {
	switch x := n.(type) {
	case *floatLeaf:
		return &x.Column
	case *intsLeaf:
		return &x.Column
	}
	return nil
}

// recordColumn records the read of a column chunk. zone, if not nil, returns the zone map's verdict.
func (t *traced) recordColumn(w *Worker, s *Source, r *Column, zone func(*column.Chunk) scan.Verdict) {
	c := w.Column(s, r)
	v := scan.AnyRow
	switch {
	case c == nil || c.Enc() == column.AllNull:
		v = scan.NoRow
	case zone != nil:
		v = zone(c)
	}
	t.recordVerdict(c, v)
}

func (t *traced) recordVerdict(c *column.Chunk, v scan.Verdict) {
	switch v {
	case scan.NoRow:
		t.step.None++
	case scan.AllRow:
		t.step.All++
	default:
		t.step.Scanned++
		t.step.Bytes += chunkBytes(c)
	}
}

// recordSets records the posting lists that a test reads, or the whole chunk if it has none.
func (t *traced) recordSets(w *Worker, s *Source, l *setLeaf) {
	c := w.Column(s, &l.Column)
	if c == nil || !c.Indexed() {
		t.recordColumn(w, s, &l.Column, nil)
		return
	}
	t.step.Scanned++
	for _, text := range l.values {
		if code, ok := c.Dict().Code(text); ok {
			words, rows := c.SetRows(code)
			t.step.Bytes += uint64(8*len(words) + 2*len(rows))
		}
	}
}

// chunkBytes returns the bytes that a full scan of the chunk reads.
func chunkBytes(c *column.Chunk) uint64 {
	n := uint64(c.Len())
	if c.Sketch() != nil {
		return n
	}
	switch c.Enc() {
	case column.Const:
		return 8
	case column.Bits:
		return n / 8
	case column.Narrow, column.Codes, column.Floats, column.Scaled:
		return n * uint64(c.Width())
	}
	return uint64(c.Bytes())
}

func (t *traced) recordTexts(w *Worker, s *Source, l *textLeaf) error {
	c := w.Column(s, &l.Column)
	switch {
	case c == nil || c.Enc() == column.AllNull:
		t.recordVerdict(c, scan.NoRow)
		return nil
	case c.Enc() == column.Plain:
		t.step.Path = PathTexts
		t.recordVerdict(c, scan.AnyRow)
		return nil
	}
	filter, err := l.filter(w, c)
	if err == nil && t.estimating { // the statement does not run, so no row has had its text tested
		_, err = filter.Complete(w.ctx, &w.Stack)
	}
	if err != nil {
		return err
	}
	if tested, passed := filter.Counts(); tested >= t.step.Values {
		t.step.Values = tested
		t.step.Passed = passed
	}
	verdict := scan.AnyRow
	if set := filter.Set(); set != nil {
		verdict = scan.ZoneOfCodes(c, set)
	}
	t.recordVerdict(c, verdict)
	return nil
}

// recordEvents records the event blocks that a test reads, or its use of the lifetime columns instead.
func (t *traced) recordEvents(w *Worker, s *Source, sel *selector, win plan.Window, prop *Column, did *didNode) {
	for i := range sel.events {
		tl := w.view.Tile(sel.events[i], s.chunk)
		if tl == nil {
			t.step.None++
			continue
		}
		if did != nil && did.isExistenceTest() && did.prefersLifetime(tl, s.n) && tl.Life().MaxTime() <= win.To {
			t.step.Life++
			t.step.Skipped += uint64(len(tl.Blocks()))
			t.step.Bytes += lifetimeBytes(tl.Life(), s.n)
			continue
		}
		if did != nil && !did.isExistenceTest() && lifetimeCounts(w, sel, win, s.chunk) != nil {
			t.step.Life++
			t.step.Skipped += uint64(len(tl.Blocks()))
			t.step.Bytes += uint64(min(s.n, tl.Life().Arrays().Counts().Len()))
			continue
		}
		t.step.Scanned++
		t.recordTile(w, tl, sel.only(i), win, s.chunk, prop)
	}
}

// lifetimeBytes returns what is read of lifetime columns for n rows.
func lifetimeBytes(l *tile.Life, n int) uint64 {
	if l.Units() != nil {
		return uint64(n)
	}
	return uint64(4 * min(n, len(l.LastSeconds())))
}

func (t *traced) recordTile(w *Worker, tl *tile.Tile, sel *selector, win plan.Window, chunk int, prop *Column) {
	read := 0
	for c := w.cursor(sel, win, chunk); c.advance(); read++ {
		n := uint64(c.block.Len())
		t.step.Bytes += 2 * n
		if win.From > c.block.MinTime() || c.block.MaxTime() > win.To {
			t.step.Bytes += 2 * n
		}
		if prop == nil {
			continue
		}
		if col := w.prop(&c, prop); col != nil && col.Enc() != column.AllNull {
			t.step.Bytes += chunkBytes(col)
		}
	}
	t.step.Blocks += uint64(read)
	t.step.Skipped += uint64(len(tl.Blocks()) - read)
}
