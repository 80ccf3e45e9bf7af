package scan

import (
	"context"
	"math"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// codeTester tests codes for a DictFilter, and keeps the results. One goroutine at a time has it. A filter has as many as goroutines
// have used it at once, which is mostly one.
type codeTester struct {
	*DictFilter
	busy atomic.Bool
	next *codeTester

	searches []*column.DictSearch // for the literals of the test, if the dictionary packs its texts
	comparer *column.DictComparer // if the test asks only how each of many texts compares with one

	// These have a bit for each code. They are nil until enough rows were asked to pay for clearing them.
	failing, passing []uint64
	wanted           []uint64 // is to be tested now, unless it is in one of them

	strides []stride
}

// stride is 64 words of codes.
type stride struct {
	wantedWords uint64 // the words of wanted that are not 0
	tested      int
}

const (
	strideWords = 64
	strideCodes = 64 * strideWords
	// sweepFrom is the number of tested codes from which on a stride is searched whole. In the order of their codes texts take a
	// fraction of the time, and the rows that show them later find results.
	sweepFrom = 64 * strideWords / 6
)

// takeTester returns a tester that no other goroutine has.
func (f *DictFilter) takeTester() *codeTester {
	for t := f.testers.Load(); t != nil; t = t.next {
		if t.busy.CompareAndSwap(false, true) {
			return t
		}
	}
	t := &codeTester{DictFilter: f, searches: literalSearches(f.dict, f.test)}
	if f.size > ManyTexts && f.test.Shortcuts().ByOrder != nil {
		t.comparer = f.dict.Comparer(f.test.Shortcuts().Bound, f.test.Shortcuts().ByOrder)
	}
	t.busy.Store(true)
	for {
		t.next = f.testers.Load()
		if f.testers.CompareAndSwap(t.next, t) {
			return t
		}
	}
}

func (t *codeTester) giveBack() { t.busy.Store(false) }

// keepResults makes the room for results, unless it is there.
func (t *codeTester) keepResults() {
	if t.passing != nil {
		return
	}
	t.strides = make([]stride, (kernel.Words(t.size)+strideWords-1)/strideWords)
	words := max(len(t.strides)*strideWords, kernel.RowWords) // the kernels for codes of two bytes take so many
	t.wanted = make([]uint64, words)
	t.failing = make([]uint64, words)
	t.passing = make([]uint64, words)
}

// testRows sets in out those of some rows whose codes pass. It overwrites rows.
func testRows[T uint8 | uint16 | uint32](ctx context.Context, t *codeTester, w *Stack, out []uint64, codes []T, rows []uint64) error {
	if t.passing == nil {
		return testFewRows(ctx, t, w.textScratch(), out, codes, rows)
	}
	found := w.Words(len(codes))
	lookUp(found, codes, rows, t.failing)
	kernel.AndNot(rows, found)
	lookUp(out, codes, rows, t.passing)
	kernel.And(out[:len(rows)], rows)
	kernel.AndNot(rows, out[:len(rows)])
	if !kernel.Any(rows) {
		return nil
	}
	for row := range RowsOf(rows) {
		code := uint32(codes[row])
		t.wanted[code>>6] |= 1 << (code & 63)
		t.strides[code>>6/strideWords].wantedWords |= 1 << (code >> 6 % strideWords)
	}
	if err := t.testWanted(ctx, w.textScratch()); err != nil {
		return err
	}
	lookUp(found, codes, rows, t.passing)
	kernel.And(found, rows)
	kernel.Or(out[:len(found)], found)
	return nil
}

// want makes the codes of some rows wanted. It leaves it to the caller to note their words.
func want[T uint8 | uint16 | uint32](wanted []uint64, codes []T, rows []uint64) {
	if narrow, ok := any(codes).([]uint16); ok {
		kernel.SetRowsSel((*[kernel.RowWords]uint64)(wanted), narrow, rows)
		return
	}
	for word, some := range rows {
		for ; some != 0; some &= some - 1 {
			code := uint32(codes[word<<6+bits.TrailingZeros64(some)])
			wanted[code>>6] |= 1 << (code & 63)
		}
	}
}

// noteWantedWords sets wantedWords of all strides.
func (t *codeTester) noteWantedWords() {
	words := make([]uint64, len(t.strides))
	kernel.Range64(words, t.wanted[:len(words)*strideWords], 1, math.MaxUint64)
	for k := range t.strides {
		t.strides[k].wantedWords = words[k]
	}
}

// lookUp sets out to the rows whose codes are in a set. Only some rows are sure to be right.
func lookUp[T uint8 | uint16 | uint32](out []uint64, codes []T, rows, set []uint64) {
	const rowsPerLookUp = 4 // that a kernel takes in the time of one row here
	if kernel.Count(rows)*rowsPerLookUp >= len(codes) {
		switch codes := any(codes).(type) {
		case []uint16:
			kernel.In16(out, codes, (*[kernel.RowWords]uint64)(set))
			return
		case []uint32:
			kernel.In32(out, codes, set)
			return
		}
	}
	for word, some := range rows {
		var found uint64
		for i := range BitsOf(some) {
			code := uint32(codes[word<<6+i])
			found |= set[code>>6] >> (code & 63) & 1 << (i & 63)
		}
		out[word] = found
	}
}

// wantAll makes all codes of a stride wanted.
func (t *codeTester) wantAll(k int) {
	for word := k * strideWords; word < min((k+1)*strideWords, kernel.Words(t.size)); word++ {
		t.wanted[word] = ^uint64(0) >> max(64*(word+1)-t.size, 0)
	}
	t.strides[k].wantedWords = ^uint64(0)
}

// testWanted tests the wanted codes. In ascending order their texts lie in few segments, and follow each other in memory.
func (t *codeTester) testWanted(ctx context.Context, s *textScratch) error {
	codes := s.batch[:0]
	for k := range t.strides {
		stride := &t.strides[k]
		if stride.wantedWords == 0 {
			continue
		}
		if stride.tested >= sweepFrom && t.searchesRuleOutMost() {
			t.wantAll(k)
		}
		waiting := len(codes)
		codes = t.takeWanted(codes, k)
		codes = codes[:waiting+t.recall(s, codes[waiting:])]
		for ; len(codes) >= 64; codes = codes[64:] {
			t.testAndKeep(s, codes[:64])
			if err := Ended(ctx); err != nil {
				clear(t.failing) // it has codes that were not tested
				return err
			}
		}
		codes = append(s.batch[:0], codes...)
	}
	t.testAndKeep(s, codes)
	return Ended(ctx)
}

// takeWanted appends the wanted codes of stride k that have no result. They count as failing until they pass.
func (t *codeTester) takeWanted(codes []uint32, k int) []uint32 {
	stride := &t.strides[k]
	from, to := k*strideWords+bits.TrailingZeros64(stride.wantedWords), k*strideWords+bits.Len64(stride.wantedWords)
	wanted := t.wanted[from:to]
	kernel.AndNot(wanted, t.failing[from:to])
	kernel.AndNot(wanted, t.passing[from:to])
	kernel.Or(t.failing[from:to], wanted)
	before := len(codes)
	codes = kernel.AppendRowsFrom(codes, wanted, uint32(from<<6))
	clear(wanted)
	stride.wantedWords = 0
	stride.tested += len(codes) - before
	return codes
}

// recall keeps the results that other shards have for some codes of a stride. It moves the other codes to the front, and returns
// their number.
func (t *codeTester) recall(s *textScratch, codes []uint32) int {
	if t.sharing.Codes == nil || len(codes) == 0 {
		return len(codes)
	}
	results, shared, found := s.results[:len(codes)], s.shared[:len(codes)], s.found[:kernel.Words(len(codes))]
	t.sharing.recall(results, codes, shared)
	kernel.Range8(found, results, resultKnown|resultPasses, resultKnown|resultPasses)
	t.passed.Add(int64(kernel.Count(found)))
	for i := range RowsOf(found) {
		t.pass(codes[i])
	}
	kernel.Range8(found, results, 0, 0)
	unknown := kernel.AppendRowsFrom(shared[:0], found, 0)
	t.tested.Add(int64(len(codes) - len(unknown)))
	kernel.Take(unknown, codes, unknown)
	return copy(codes, unknown)
}

func (t *codeTester) pass(code uint32) {
	t.passing[code>>6] |= 1 << (code & 63)
	t.failing[code>>6] &^= 1 << (code & 63)
}

// testAndKeep is testCodes that keeps the results of codes from takeWanted.
func (t *codeTester) testAndKeep(s *textScratch, codes []uint32) {
	passed := t.testCodes(s, codes)
	t.sharing.record(codes, passed)
	if PaysToShare(t.dict, t.test) {
		nodecodes.NoteReads(t.dict, len(codes))
	}
	for i := range BitsOf(passed) {
		t.pass(codes[i])
	}
}

// result says whether a code has been tested, and whether it has passed.
func (t *codeTester) result(code uint32) (known, passes bool) {
	if t.passing == nil {
		return false, false
	}
	passes = t.passing[code>>6]>>(code&63)&1 != 0
	return passes || t.failing[code>>6]>>(code&63)&1 != 0, passes
}

// searchesRuleOutMost says whether the texts so far were mostly not read, as far as their results tell.
func (t *codeTester) searchesRuleOutMost() bool {
	return len(t.searches) > 0 && t.passed.Load() <= t.tested.Load()/4
}

// testFewRows is testRows that keeps no results.
func testFewRows[T uint8 | uint16 | uint32](ctx context.Context, t *codeTester, s *textScratch, out []uint64, codes []T, rows []uint64) error {
	s.codes = s.codes[:0]
	for row := range RowsOf(rows) {
		s.codes = append(s.codes, uint32(codes[row]))
	}
	slices.Sort(s.codes)
	passing := s.codes[:0]
	for some := range slices.Chunk(slices.Compact(s.codes), 64) {
		passing = AppendChosen(passing, some, t.testCodes(s, some))
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	clear(out)
	for row := range RowsOf(rows) {
		_, passes := slices.BinarySearch(passing, uint32(codes[row]))
		out[row>>6] |= bit(passes) << (row & 63)
	}
	return nil
}

// testCodes tests at most 64 ascending codes, and returns a bit for each that passes.
func (t *codeTester) testCodes(s *textScratch, codes []uint32) (passed uint64) {
	switch {
	case t.comparer != nil:
		passed = t.comparer.Passing(codes)
	case !t.test.Shortcuts().LiteralsDecide && t.passed.Load() > t.tested.Load()/2: // most texts must be decoded anyway
		passed = s.testCodes(t.dict, codes, t.test, nil)
	default:
		passed = s.testCodes(t.dict, codes, t.test, t.searches)
	}
	t.tested.Add(int64(len(codes)))
	t.passed.Add(int64(bits.OnesCount64(passed)))
	return passed
}
