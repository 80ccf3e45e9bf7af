package eval

import (
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/tile"
)

// describe says how a test gets at its answer.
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
		s.Path, s.Passed = PathIDs, uint64(len(x.rows))
	case *timeLeaf, *eventIDLeaf:
		s.Path = PathTimes
	case *didNode:
		s.Path, s.Counts = PathEvents, !x.existence()
	case *sumNode:
		s.Path, s.Sums = PathEvents, true
	case *scalarNode:
		s.Path = PathRows
	case *mergeNode, *relatedNode, *leadsNode:
		s.Path = PathOrder
	case *holdsNode:
		s.Path = PathVectors
	case *memberLeaf, *codesLeaf:
		s.Path = PathKnown
	case *vectorNode:
		if s.Path = PathVectors; x.values.byRow {
			s.Path = PathRows
		}
	}
}

// existence says whether the bounds ask for no more than one event, or none.
func (d *didNode) existence() bool {
	return d.min == 1 && d.max == ^uint64(0) || d.min == 0 && d.max == 0
}

// look notes what a test reads of a source: what bounds answer, what must be scanned, and its bytes.
func (t *traced) look(w *Worker, s *Source) error {
	switch x := t.node.(type) {
	case *spanLeaf:
		t.lookAt(w, s, &x.Column, func(c *column.Chunk) scan.Verdict { return scan.ZoneOf(c, x.Span) })
	case *floatLeaf, *intsLeaf:
		t.lookAt(w, s, refOf(x), nil)
	case *nullLeaf:
		t.lookAt(w, s, &x.Column, func(*column.Chunk) scan.Verdict { return scan.AllRow })
	case *segmentLeaf:
		if m := x.members(w, s.chunk); m == nil {
			t.step.None++
		} else {
			t.step.Scanned++
			t.step.Bytes += uint64(m.Bytes())
		}
	case *setLeaf:
		t.lookAtSets(w, s, x)
	case *textLeaf:
		return t.lookAtTexts(w, s, x)
	case *didNode:
		t.lookAtEvents(w, s, x.sel, x.win, nil, x)
	case *sumNode:
		t.lookAtEvents(w, s, x.sel, x.win, &x.prop, nil)
	case *timeLeaf:
		t.step.Scanned++
		t.step.Bytes += uint64(2 * s.n)
	case *eventIDLeaf:
		t.step.Scanned++
		t.step.Bytes += uint64(8 * len(s.block.IDs()))
	case *scalarNode, *idTextLeaf, *mergeNode, *memberLeaf, *codesLeaf, *vectorNode, *relatedNode, *leadsNode, *holdsNode:
		t.step.Scanned++
	}
	return nil
}

func refOf(n node) *Column {
	switch x := n.(type) {
	case *floatLeaf:
		return &x.Column
	case *intsLeaf:
		return &x.Column
	}
	return nil
}

// lookAt notes the chunk that a leaf tests. zone says what bounds tell; nil is nothing.
func (t *traced) lookAt(w *Worker, s *Source, r *Column, zone func(*column.Chunk) scan.Verdict) {
	c := w.Column(s, r)
	v := scan.AnyRow
	switch {
	case c == nil || c.Enc() == column.AllNull:
		v = scan.NoRow
	case zone != nil:
		v = zone(c)
	}
	t.settle(c, v)
}

func (t *traced) settle(c *column.Chunk, v scan.Verdict) {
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

// lookAtSets notes a chunk of which the rows of the values asked for are read, if these are kept.
func (t *traced) lookAtSets(w *Worker, s *Source, l *setLeaf) {
	c := w.Column(s, &l.Column)
	if c == nil || !c.Indexed() {
		t.lookAt(w, s, &l.Column, nil)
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

// chunkBytes returns the bytes of a chunk that a test reads, where it may read them all.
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

func (t *traced) lookAtTexts(w *Worker, s *Source, l *textLeaf) error {
	c := w.Column(s, &l.Column)
	switch {
	case c == nil || c.Enc() == column.AllNull:
		t.settle(c, scan.NoRow)
		return nil
	case c.Enc() == column.Plain:
		t.step.Path = PathTexts
		t.settle(c, scan.AnyRow)
		return nil
	}
	filter, err := l.filter(w, c)
	if err == nil && t.idle { // the statement does not run, so no row has had its text tested
		_, err = filter.Complete(w.ctx, &w.Stack)
	}
	if err != nil {
		return err
	}
	if tested, passed := filter.Counts(); tested >= t.step.Values {
		t.step.Values, t.step.Passed = tested, passed
	}
	verdict := scan.AnyRow
	if set := filter.Set(); set != nil {
		verdict = scan.ZoneOfCodes(c, set)
	}
	t.settle(c, verdict)
	return nil
}

// lookAtEvents notes the blocks that a test over events reads in a chunk, or that the lifetime columns spare
// them.
func (t *traced) lookAtEvents(w *Worker, s *Source, sel *selector, win plan.Window, prop *Column, did *didNode) {
	for i := range sel.events {
		tl := w.view.Tile(sel.events[i], s.chunk)
		if tl == nil {
			t.step.None++
			continue
		}
		if did != nil && did.existence() && did.lifeAnswers(tl, s.n) && tl.Life().MaxTime() <= win.To {
			t.step.Life++
			t.step.Skipped += uint64(len(tl.Blocks()))
			t.step.Bytes += lifeBytes(tl.Life(), s.n)
			continue
		}
		if did != nil && !did.existence() && lifeCounts(w, sel, win, s.chunk) != nil {
			t.step.Life++
			t.step.Skipped += uint64(len(tl.Blocks()))
			t.step.Bytes += uint64(min(s.n, tl.Life().Arrays().Counts().Len()))
			continue
		}
		t.step.Scanned++
		t.lookAtTile(w, tl, sel.only(i), win, s.chunk, prop)
	}
}

// lifeBytes returns what is read of lifetime columns for n rows.
func lifeBytes(l *tile.Life, n int) uint64 {
	if l.Units() != nil {
		return uint64(n)
	}
	return uint64(4 * min(n, len(l.LastSeconds())))
}

func (t *traced) lookAtTile(w *Worker, tl *tile.Tile, sel *selector, win plan.Window, chunk int, prop *Column) {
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
