package eval

import (
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// textLeaf tests a TEXT column.
type textLeaf struct {
	Column
	test    *text.Test
	negated bool
	name    testName // zero if shards do not share its results

	// manyValues is set for a property whose dictionary is so large that texts are tested lazily, as their codes occur.
	manyValues bool
	filters    atomic.Pointer[dictFilters] // one for each dictionary seen, since shards and event types may have their own
}

// testName identifies the same test in the programs of different shards.
type testName struct {
	condition plan.Expr
	negated   bool
	clock     int64
	space     *nodecodes.Space
}

// sharing returns the results that the statement has of the same texts in other shards.
func (l *textLeaf) sharing(w *Worker, d *column.Dict) scan.Sharing {
	if l.name.condition == nil || l.test.List() != nil {
		return scan.Sharing{}
	}
	codes := nodecodes.Of(d)
	if codes == nil || !scan.PaysToShare(d, l.test) {
		return scan.Sharing{}
	}
	name := l.name
	name.space = codes.Space()
	results := vector.Shared(w.ctx, name, func() *scan.SharedResults { return scan.NewSharedResults(codes) })
	return scan.Sharing{Codes: codes, Results: results}
}

// dictFilters is a list that grows at its head, so that workers add to it without a lock.
type dictFilters struct {
	filter *scan.DictFilter
	next   *dictFilters
}

func (c *compiler) textLeaf(col Column, test *text.Test, negated bool) *textLeaf {
	l := &textLeaf{Column: col, test: test, negated: negated}
	for event, prop := range col.Props {
		if d := c.view.Events.Texts(event, prop); d != nil && d.Len() > scan.ManyTexts {
			l.manyValues = true
		}
	}
	return l
}

func (l *textLeaf) cost() int {
	switch {
	case l.test.List() != nil:
		return 15
	case l.manyValues:
		return 300
	}
	return 40
}

// maxLookedUp is the length up to which a list is looked up in a dictionary before any block is read.
const maxLookedUp = 64

// ruledOut reports whether no event of a type can match, because the condition requires texts that the shard's large
// dictionary lacks. An order id, for example, is in one shard, and the others then read no block.
func ruledOut(condition node, v *storage.View, event schema.EventID) bool {
	switch n := condition.(type) {
	case *andNode:
		return slices.ContainsFunc(n.terms, func(term node) bool { return ruledOut(term, v, event) })
	case *textLeaf:
		list := n.test.List()
		if !n.manyValues || n.negated || list == nil || len(list.Texts()) > maxLookedUp {
			return false
		}
		d := v.Events.Texts(event, n.Props[event])
		return d != nil && !slices.ContainsFunc(list.Texts(), func(listed string) bool {
			_, has := d.Code(text.Bytes(listed))
			return has
		})
	}
	return false
}

// filter returns the leaf's filter for a chunk of codes. Of two workers that make one at once, both use the first.
func (l *textLeaf) filter(w *Worker, c *column.Chunk) (*scan.DictFilter, error) {
	var made *scan.DictFilter
	for {
		head := l.filters.Load()
		for entry := head; entry != nil; entry = entry.next {
			if entry.filter.Covers(c) {
				return entry.filter, nil
			}
		}
		if made == nil {
			var err error
			made, err = scan.NewDictFilter(w.ctx, &w.Stack, c.Dict(), l.test, l.sharing(w, c.Dict()))
			if err != nil {
				return nil, err
			}
		}
		if l.filters.CompareAndSwap(head, &dictFilters{made, head}) {
			return made, nil
		}
	}
}

// codeSet returns all codes of a chunk's dictionary that pass.
func (l *textLeaf) codeSet(w *Worker, c *column.Chunk) (*scan.CodeSet, error) {
	f, err := l.filter(w, c)
	if err != nil {
		return nil, err
	}
	return f.Complete(w.ctx, &w.Stack)
}

// testCodes tests a chunk of dictionary codes.
func (l *textLeaf) testCodes(w *Worker, s *Source, c *column.Chunk, alive, out []uint64) (scan.Verdict, error) {
	f, err := l.filter(w, c)
	if err != nil {
		return scan.NoRow, err
	}
	if f.Set() == nil && l.shouldTestWholeDictionary(w, s, f, kernel.Count(alive)) {
		if _, err := f.Complete(w.ctx, &w.Stack); err != nil {
			return scan.NoRow, err
		}
	}
	if f.Set() == nil && shouldTestAhead(w, s, f, alive) {
		if err := l.testAhead(w, s, f); err != nil {
			return scan.NoRow, err
		}
	}
	return f.Test(w.ctx, &w.Stack, out, c, alive)
}

// shouldTestAhead reports whether to test the texts of the whole scan in one batch. That is likely to pay if most of this
// block's events are alive and no LIMIT can end the scan. It is true at most once for each chunk.
func shouldTestAhead(w *Worker, s *Source, f *scan.DictFilter, alive []uint64) bool {
	q := w.prog.Query()
	walk := &s.walk
	mayEndEarly := q != nil && q.From != 0 && !q.Grouped && q.Limit >= 0
	if walk.sel == nil || mayEndEarly || w.testedAhead[f] == s.chunk+1 {
		return false
	}
	defer w.Release(w.Mark())
	within := w.Words(s.n)
	EventsWithin(w, within, s.block, walk.win)
	if pending := kernel.Count(alive); pending < 16 || 4*pending < 3*kernel.Count(within) {
		return false
	}
	if w.testedAhead == nil {
		w.testedAhead = map[*scan.DictFilter]int{}
	}
	w.testedAhead[f] = s.chunk + 1
	return f.PaysToTestAhead(walk.sel.estimateEvents(w, walk.win, s.chunk))
}

// testAhead tests the texts of all events in the scan that the block belongs to.
func (l *textLeaf) testAhead(w *Worker, s *Source, f *scan.DictFilter) error {
	walk := s.walk
	return f.TestAhead(w.ctx, &w.Stack, func(yield func(*column.Chunk, []uint64) bool) {
		var texts column.Chunk
		c := w.cursorFor(walk.sel, walk.win, s.chunk, walk.wanted)
		c.reads = &l.Column
		for mark := w.Mark(); c.advance(); w.Release(mark) {
			if prop, ok := l.Props[c.event]; !ok || !w.propOnStack(c.block, prop, &texts) {
				continue
			}
			within := w.Words(c.block.Len())
			if c.withinWindow() {
				kernel.Fill(within, c.block.Len())
			} else {
				EventsWithin(w, within, c.block, c.win)
			}
			if !yield(&texts, within) {
				return
			}
		}
	})
}

// shouldTestWholeDictionary reports whether that is cheaper than testing lazily, assuming that other sources have as many
// alive rows as this one.
func (l *textLeaf) shouldTestWholeDictionary(w *Worker, s *Source, f *scan.DictFilter, rows int) bool {
	texts := f.Dict().Len()
	if l.Props == nil { // an attribute has no window, so most of its texts will come
		return 2*rows*w.view.Chunks() >= texts
	}
	if s.walk.sel == nil || !f.ComparesPacked() {
		return false
	}
	events := s.walk.sel.estimateEvents(w, s.walk.win, s.chunk) / len(s.walk.sel.events) * w.view.Chunks()
	return float64(events)*float64(rows)/float64(s.n) >= 1.25*float64(texts)
}

func (l *textLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	return evalMasked(l, w, s, alive, out)
}

func (l *textLeaf) evalUnmasked(w *Worker, s *Source, alive, out []uint64) error {
	if sparse, ok := w.sparseChunk(s, &l.Column); ok {
		return w.testCells(l, sparse, s, alive, out)
	}
	c := w.Column(s, &l.Column)
	if c == nil {
		clear(out)
		return nil
	}
	var v scan.Verdict
	switch c.Enc() {
	case column.AllNull:
		v = scan.NoRow
	case column.Plain:
		v = scan.AnyRow
		if err := scan.TestPlain(w.ctx, &w.Stack, out, c, alive, l.test); err != nil {
			return err
		}
	default:
		var err error
		v, err = l.testCodes(w, s, c, alive, out)
		if err != nil {
			return err
		}
	}
	scan.Settle(out, s.n, c, v, l.negated)
	return nil
}

// idTextLeaf tests the contact's id as a text.
type idTextLeaf struct {
	test    *text.Test
	negated bool
}

func (l *idTextLeaf) cost() int { return 400 }

func (l *idTextLeaf) eval(w *Worker, s *Source, alive, out []uint64) error {
	w.testedIDs += kernel.Count(alive)
	var err error
	if ids := w.view.IDColumn(s.chunk); ids.Chunk().Enc() == column.Plain {
		err = scan.TestPlain(w.ctx, &w.Stack, out, ids.Chunk(), alive, l.test)
	} else {
		err = l.testNumbers(w, ids, alive, out)
	}
	if l.negated {
		kernel.NotOf(out, out, s.n)
	}
	kernel.And(out, alive)
	return err
}

// TestedIDs returns how many ids the worker has tested as texts.
func (w *Worker) TestedIDs() int { return w.testedIDs }

// testNumbers tests ids that are stored as integers.
func (l *idTextLeaf) testNumbers(w *Worker, ids *storage.IDs, alive, out []uint64) error {
	clear(out)
	var id []byte
	buffers := w.Texts()
	for row := range scan.RowsOf(alive) {
		id = ids.Append(id[:0], row)
		if l.test.Passes(buffers, id) {
			out[row>>6] |= 1 << (row & 63)
		}
	}
	return scan.Ended(w.ctx)
}
