package scan

import (
	"context"
	"math/bits"
	"sync/atomic"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// DictFilter applies a test of texts to the codes of one dictionary. Goroutines share it without a lock.
//
// A dictionary holds the texts of all history, and a statement often meets few of them. So a code is tested when a row first
// shows it, and the result is cached. Once testing the remaining codes costs less than the look-ups in the cache have cost so
// far, they are tested too. The filter is then a complete CodeSet, which the vector kernels scan.
type DictFilter struct {
	dict *column.Dict
	size int // the codes that the dictionary had when the filter was made
	test *text.Test

	searches *literalSearches // nil unless the dictionary packs its texts

	complete atomic.Pointer[CodeSet]
	cache    atomic.Pointer[resultCache] // nil until enough rows were asked to pay for clearing it

	asked  atomic.Int64 // rows, before the filter was complete
	tested atomic.Int64 // texts; one that two goroutines met at once, or that came before the cache, counts again
	passed atomic.Int64 // of those
}

const (
	// lookupsPerTest is about how many look-ups in the cache cost as much as one test of a text.
	lookupsPerTest = 16
	// clearedPerTest is about how many codes of a new cache are cleared in the time of one test.
	clearedPerTest = 1024
	// textsPerCheck is how many texts are tested between two looks at the context.
	textsPerCheck = 64
)

// NewDictFilter returns a filter of the codes that a dictionary has now. It is complete at once where that is cheap: the
// dictionary is small, or the test is a list whose texts can be looked up in it.
func NewDictFilter(ctx context.Context, w *Stack, d *column.Dict, t *text.Test) (*DictFilter, error) {
	f := &DictFilter{dict: d, size: d.Len(), test: t}
	if list := t.List(); list != nil && len(list.Texts()) <= f.size {
		f.complete.Store(codesOfList(d, f.size, list))
		return f, nil
	}
	if d.Packs() {
		f.searches = newLiteralSearches(d, t)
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
	complete := f.completeInPlace
	if f.ComparesPacked() {
		complete = f.completeByOrder
	} else if f.searches != nil {
		complete = f.completePacked
	}
	if err := complete(ctx, w.textScratch(), set); err != nil {
		return nil, err
	}
	f.complete.Store(set)
	return set, nil
}

// completeInPlace adds the codes that pass to a set. In the order of their codes plain texts follow each other in memory, so they
// are tested where they lie.
func (f *DictFilter) completeInPlace(ctx context.Context, s *textScratch, set *CodeSet) error {
	cache := f.cache.Load()
	passes := func(b []byte) bool { return f.test.Passes(&s.Buffers, b) }
	if f.size > ManyTexts && f.test.Shortcuts().PassesWhole != nil {
		passes = f.test.Shortcuts().PassesWhole
	}
	for code := range uint32(f.size) {
		result := cache.get(code)
		if result == resultPasses || result == resultUnknown && passes(s.reader.Text(f.dict, code)) {
			set.Add(code)
		}
		if code%textsPerCheck != 0 {
			continue
		}
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	return nil
}

// completePacked is completeInPlace for packed texts, which are tested in batches.
func (f *DictFilter) completePacked(ctx context.Context, s *textScratch, set *CodeSet) error {
	cache := f.cache.Load()
	var room [64]uint32
	for first := 0; first < f.size; first += len(room) {
		untested := room[:0]
		for code := uint32(first); code < uint32(min(first+len(room), f.size)); code++ {
			switch cache.get(code) {
			case resultPasses:
				set.Add(code)
			case resultUnknown:
				untested = append(untested, code)
			}
		}
		for i := range BitsOf(s.testCodes(f.dict, untested, f.test, f.searches)) {
			set.Add(untested[i])
		}
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	return nil
}

// ComparesPacked says whether the texts are packed, and the test asks only how they compare with one text. Complete then takes
// about as long for a code as Test does for a row.
func (f *DictFilter) ComparesPacked() bool {
	return f.searches != nil && f.test.Shortcuts().ByOrder != nil
}

// completeByOrder is completeInPlace where the filter ComparesPacked. It does not ask the cache, which would cost as much.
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
	if f.cache.Load() == nil && asked*clearedPerTest >= int64(f.size) {
		f.cache.CompareAndSwap(nil, newResultCache(f.size))
	}
	clear(out)
	switch {
	case c.Enc() == column.Const || c.Width() == 0:
		return f.testConstant(w, c), nil
	case c.Width() == 1:
		return AnyRow, testRows(ctx, f, w.textScratch(), out, c.U8(), rows)
	case c.Width() == 2:
		return AnyRow, testRows(ctx, f, w.textScratch(), out, c.U16(), rows)
	}
	return AnyRow, testRows(ctx, f, w.textScratch(), out, c.U32(), rows)
}

// testConstant tests the one code that all rows of a chunk have.
func (f *DictFilter) testConstant(w *Stack, c *column.Chunk) Verdict {
	if f.testAndCache(w.textScratch(), []uint32{c.Code(0)}) != 0 {
		return AllRow
	}
	return NoRow
}

// testRows sets in out those of some rows whose codes pass. It overwrites rows.
func testRows[T uint8 | uint16 | uint32](ctx context.Context, f *DictFilter, s *textScratch, out []uint64, codes []T, rows []uint64) error {
	var batch codeBatch
	for word, open := range rows {
		// The cache answers for 64 rows first, without a branch on its results. Texts are tested 64 at a time too, so that the
		// reads of their bytes wait for memory together.
		if cache := f.cache.Load(); cache != nil {
			out[word], open = lookUp(cache, codes[word<<6:], open)
		}
		for i := range BitsOf(open) {
			batch.add(uint32(word<<6+i), uint32(codes[word<<6+i]))
			if !batch.full() {
				continue
			}
			batch.flush(f, s, out)
			if err := Ended(ctx); err != nil {
				return err
			}
		}
	}
	batch.flush(f, s, out)
	return Ended(ctx)
}

// codeBatch is rows whose codes wait to be tested. Rows that follow each other often have one code, which is tested once.
type codeBatch struct {
	codes    [64]uint32
	numCodes int
	recent   [256]uint8 // by the low byte of a code: where in codes it may stand

	rows    [256]uint32
	places  [256]uint8 // for each row: where its code stands
	numRows int
}

func (b *codeBatch) add(row, code uint32) {
	place := b.recent[uint8(code)]
	if int(place) >= b.numCodes || b.codes[place] != code {
		place = uint8(b.numCodes)
		b.codes[place] = code
		b.recent[uint8(code)] = place
		b.numCodes++
	}
	b.rows[b.numRows] = row
	b.places[b.numRows] = place
	b.numRows++
}

func (b *codeBatch) full() bool { return b.numCodes == len(b.codes) || b.numRows == len(b.rows) }

// flush tests the codes, sets in out the rows that pass, and empties the batch.
func (b *codeBatch) flush(f *DictFilter, s *textScratch, out []uint64) {
	if b.numCodes == 0 {
		return
	}
	passed := f.testAndCache(s, b.codes[:b.numCodes])
	for i, row := range b.rows[:b.numRows] {
		out[row>>6] |= passed >> (b.places[i] & 63) & 1 << (row & 63)
	}
	b.numCodes = 0
	b.numRows = 0
}

// testAndCache tests at most 64 codes, and returns a bit for each that passes.
func (f *DictFilter) testAndCache(s *textScratch, codes []uint32) uint64 {
	f.dict.Fetch(codes)
	searches := f.searches
	if searches != nil && !searches.decides && f.passed.Load() > f.tested.Load()/2 {
		searches = nil // most texts must be decoded anyway
	}
	passed := s.testCodes(f.dict, codes, f.test, searches)
	f.tested.Add(int64(len(codes)))
	f.passed.Add(int64(bits.OnesCount64(passed)))
	if cache := f.cache.Load(); cache != nil {
		for i, code := range codes {
			cache.set(code, passed>>i&1 != 0)
		}
	}
	return passed
}

// resultCache has two bits for each code. They are set together, so a reader sees both or neither.
type resultCache []atomic.Uint64

const (
	resultUnknown = 0b00
	resultFails   = 0b01
	resultPasses  = 0b11
)

func newResultCache(codes int) *resultCache {
	cache := make(resultCache, (codes+31)/32)
	return &cache
}

// get returns the result of a code. A nil cache knows none.
func (c *resultCache) get(code uint32) uint64 {
	if c == nil {
		return resultUnknown
	}
	return (*c)[code/32].Load() >> (code % 32 * 2) & 0b11
}

func (c *resultCache) set(code uint32, passes bool) {
	result := resultFails | kernel.Bit(passes)<<1
	(*c)[code/32].Or(result << (code % 32 * 2))
}

// lookUp takes a bit for each of up to 64 rows, and returns those whose codes are known to pass and those not yet tested.
func lookUp[T uint8 | uint16 | uint32](c *resultCache, codes []T, rows uint64) (passing, untested uint64) {
	cache := *c
	var known uint64
	for left := rows; left != 0; left &= left - 1 {
		i := bits.TrailingZeros64(left)
		code := uint32(codes[i])
		result := cache[code/32].Load() >> (code % 32 * 2)
		known |= result & 1 << (i & 63)
		passing |= result >> 1 & 1 << (i & 63)
	}
	return passing, rows &^ known
}
