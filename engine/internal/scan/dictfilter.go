package scan

import (
	"context"
	"iter"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// DictFilter applies a test of texts to the codes of one dictionary. Goroutines share it without a lock.
//
// A dictionary holds the texts of all history, and a statement often meets few of them. So a code is tested when a row first
// shows it, and the result is kept. Once testing the remaining codes costs less than the look-ups of results have cost so
// far, they are tested too. The filter is then a complete CodeSet, which the vector kernels scan.
type DictFilter struct {
	dict    *column.Dict
	size    int // the codes that the dictionary had when the filter was made
	test    *text.Test
	sharing Sharing

	complete atomic.Pointer[CodeSet]
	testers  atomic.Pointer[codeTester] // a list that grows at its head

	asked  atomic.Int64 // rows, before the filter was complete
	tested atomic.Int64 // texts; one that two testers met, or that came before results were kept, counts again
	passed atomic.Int64 // of those
}

const (
	// lookupsPerTest is about how many look-ups of results cost as much as one test of a text.
	lookupsPerTest = 16
	// clearedPerTest is about for how many codes the results are cleared in the time of one test.
	clearedPerTest = 1024
)

// NewDictFilter returns a filter of the codes that a dictionary has now. It is complete at once where that is cheap: the
// dictionary is small, or the test is a list whose texts can be looked up in it.
func NewDictFilter(ctx context.Context, w *Stack, d *column.Dict, t *text.Test, sharing Sharing) (*DictFilter, error) {
	f := &DictFilter{dict: d, size: d.Len(), test: t, sharing: sharing}
	if list := t.List(); list != nil && len(list.Texts()) <= f.size {
		f.complete.Store(codesOfList(d, f.size, list))
		return f, nil
	}
	if f.size > ManyTexts {
		return f, nil
	}
	_, err := f.Complete(ctx, w)
	return f, err
}

// codesOfList returns the codes below size of the texts of a list.
func codesOfList(d *column.Dict, size int, list *text.Set) *CodeSet {
	set := NewCodeSet(size)
	for _, listed := range list.Texts() {
		code, ok := d.Code(text.Bytes(listed))
		if ok && int(code) < size {
			set.Add(code)
		}
	}
	return set
}

// Dict returns the filter's dictionary.
func (f *DictFilter) Dict() *column.Dict { return f.dict }

// Covers says whether all codes of a chunk are ones of the filter. A dictionary grows while it is read.
func (f *DictFilter) Covers(c *column.Chunk) bool {
	if c.Dict() != f.dict {
		return false
	}
	_, hi, bounded := c.MinMax()
	return bounded && hi < int64(f.size) || f.dict.Len() <= f.size
}

// Set returns all codes that pass, or nil if some have not been tested.
func (f *DictFilter) Set() *CodeSet { return f.complete.Load() }

// Counts returns how many texts were tested so far, and how many of them passed.
func (f *DictFilter) Counts() (tested, passed uint64) {
	if set := f.Set(); set != nil {
		return uint64(f.size), uint64(set.Passed)
	}
	return uint64(f.tested.Load()), uint64(f.passed.Load())
}

// Complete tests the codes that have not been tested, and returns all that pass. It stops when ctx ends.
func (f *DictFilter) Complete(ctx context.Context, w *Stack) (*CodeSet, error) {
	if set := f.Set(); set != nil {
		return set, nil
	}
	set := NewCodeSet(f.size)
	t := f.takeTester()
	defer t.giveBack()
	complete := t.completeInPlace
	if f.ComparesPacked() {
		complete = f.completeByOrder
	} else if f.dict.Packs() {
		complete = t.completePacked
	}
	if err := complete(ctx, w.textScratch(), set); err != nil {
		return nil, err
	}
	f.complete.Store(set)
	return set, nil
}

// completeInPlace adds the codes that pass to a set. In the order of their codes plain texts follow each other in memory, so they
// are tested where they lie.
func (t *codeTester) completeInPlace(ctx context.Context, s *textScratch, set *CodeSet) error {
	test := func(b []byte) bool { return t.test.Passes(&s.Buffers, b) }
	if t.size > ManyTexts && t.test.Shortcuts().PassesWhole != nil {
		test = t.test.Shortcuts().PassesWhole
	}
	nodecodes.NoteReads(t.dict, t.size)
	for first := 0; first < t.size; first += 64 {
		codes := s.batch[:min(64, t.size-first)]
		for i := range codes {
			codes[i] = uint32(first + i)
		}
		results := s.results[:len(codes)]
		clear(results)
		if t.sharing.Codes != nil {
			t.sharing.recall(results, codes, s.shared[:len(codes)])
		}
		passed := uint64(0)
		for i, code := range codes {
			known, passes := t.result(code)
			known = known || results[i] != 0
			if passes || results[i]&resultPasses != 0 || !known && test(s.reader.Text(t.dict, code)) {
				set.Add(code)
				passed |= 1 << i
			}
		}
		t.sharing.record(codes, passed)
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	return nil
}

// completePacked is completeInPlace for packed texts, which are tested in batches.
func (t *codeTester) completePacked(ctx context.Context, s *textScratch, set *CodeSet) error {
	t.keepResults()
	for k := range t.strides {
		t.wantAll(k)
	}
	if err := t.testWanted(ctx, s); err != nil {
		return err
	}
	for code := range RowsOf(t.passing) {
		set.Add(uint32(code))
	}
	return nil
}

// ComparesPacked says whether the texts are packed, and the test asks only how they compare with one text. Complete then takes
// about as long for a code as Test does for a row.
func (f *DictFilter) ComparesPacked() bool {
	return f.dict.Packs() && f.test.Shortcuts().ByOrder != nil
}

// completeByOrder is completeInPlace where the filter ComparesPacked. It does not look at earlier results, which would cost as much.
func (f *DictFilter) completeByOrder(ctx context.Context, _ *textScratch, set *CodeSet) error {
	shortcuts := f.test.Shortcuts()
	var passing []uint32
	for next := uint32(0); int(next) < f.size; {
		passing, next = f.dict.AppendPassing(passing[:0], next, uint32(f.size), shortcuts.Bound, shortcuts.ByOrder)
		for _, code := range passing {
			set.Add(code)
		}
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Test finds the rows of a chunk of codes whose texts pass. Only the rows that are alive and not null are sure to be right.
// The filter must cover the chunk. It stops when ctx ends.
func (f *DictFilter) Test(ctx context.Context, w *Stack, out []uint64, c *column.Chunk, alive []uint64) (Verdict, error) {
	if set := f.Set(); set != nil {
		return TestCodes(w, out, c, set), nil
	}
	defer w.Release(w.Mark())
	rows := presentRows(w, c, alive)
	asked := f.asked.Add(int64(kernel.Count(rows)))
	if untested := int64(f.size) - f.tested.Load(); untested*lookupsPerTest <= asked {
		set, err := f.Complete(ctx, w)
		if err != nil {
			return NoRow, err
		}
		return TestCodes(w, out, c, set), nil
	}
	t := f.takeTester()
	defer t.giveBack()
	if asked*clearedPerTest >= int64(f.size) {
		t.keepResults()
	}
	switch {
	case c.Enc() == column.Const || c.Width() == 0:
		return t.testConstant(w, c), nil
	case c.Width() == 1:
		return AnyRow, testRows(ctx, t, w, out, column.Values[uint8](c.Data()), rows)
	case c.Width() == 2:
		return AnyRow, testRows(ctx, t, w, out, column.Values[uint16](c.Data()), rows)
	}
	return AnyRow, testRows(ctx, t, w, out, column.Values[uint32](c.Data()), rows)
}

// PaysToTestAhead says whether TestAhead saves time for so many rows. They must pay for clearing the results, and with many more the
// texts are soon searched whole anyway.
func (f *DictFilter) PaysToTestAhead(rows int) bool {
	return f.Set() == nil && f.dict.Packs() && f.size <= rows*clearedPerTest && rows <= f.size
}

// TestAhead tests the codes of some rows of several chunks, which Test will be asked of. A block of events has few texts in each
// segment of a dictionary, and many blocks together are tested much faster. Chunks that the filter does not cover are left out.
func (f *DictFilter) TestAhead(ctx context.Context, w *Stack, chunks iter.Seq2[*column.Chunk, []uint64]) error {
	t := f.takeTester()
	defer t.giveBack()
	t.keepResults()
	for c, alive := range chunks {
		if c.Enc() != column.Codes || !f.Covers(c) {
			continue
		}
		mark := w.Mark()
		switch rows := presentRows(w, c, alive); c.Width() {
		case 2:
			want(t.wanted, column.Values[uint16](c.Data()), rows)
		case 4:
			want(t.wanted, column.Values[uint32](c.Data()), rows)
		}
		w.Release(mark)
	}
	t.noteWantedWords()
	return t.testWanted(ctx, w.textScratch())
}

// testConstant tests the one code that all rows of a chunk have.
func (t *codeTester) testConstant(w *Stack, c *column.Chunk) Verdict {
	if t.testCodes(w.textScratch(), []uint32{c.Code(0)}) != 0 {
		return AllRow
	}
	return NoRow
}
