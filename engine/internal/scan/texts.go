package scan

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/scalar/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// textScratch is the memory of tests of texts.
type textScratch struct {
	text.Buffers
	searcher column.Searcher
	reader   column.TextReader
	rows     [3 * 64]uint32 // fewer than two words' rows, and room for the kernel that lists them
	ends     [64]int32
	codes    []uint32                   // of a dictionary, which are to be tested
	batch    [strideCodes + 2*64]uint32 // likewise: those of a stride, some of the one before, and room for the kernel
	open     [64]uint32                 // those of them that must be read
	joined   []byte                     // the texts of some of them
	places   []uint64                   // a bit for each byte of joined: a needle may begin there

	// For the codes of a stride:
	shared  [strideCodes + 64]uint32 // their node codes
	results [strideCodes]uint8
	found   [strideWords]uint64
}

// Texts returns the stack's buffers for testing texts.
func (w *Stack) Texts() *text.Buffers { return &w.textScratch().Buffers }

func (w *Stack) textScratch() *textScratch {
	if w.texts == nil {
		w.texts = &textScratch{joined: make([]byte, 0, 2*joinedBytes)}
	}
	return w.texts
}

const (
	// ManyTexts is the number of texts from which a test's shortcuts pay for their preparation.
	ManyTexts = 256
	// printedList is the longest list whose prints leave out enough rows to be compared first.
	printedList = 256
	// joinedBytes is about how many bytes of texts are put together at once.
	joinedBytes = 8 << 10
)

// plainScan is the test of one Plain chunk. Each step decides some of the open rows more cheaply than the next would.
type plainScan struct {
	*textScratch
	ctx       context.Context
	stack     *Stack
	chunk     *column.Chunk
	test      *text.Test
	shortcuts *text.Shortcuts // nil for few rows
	codes     []uint8         // of the endings, or nil
	open, out []uint64
}

// TestPlain sets out to the rows of a Plain chunk that are alive and whose texts pass. It stops when ctx ends.
func TestPlain(ctx context.Context, w *Stack, out []uint64, c *column.Chunk, alive []uint64, t *text.Test) error {
	defer w.Release(w.Mark())
	s := plainScan{textScratch: w.textScratch(), ctx: ctx, stack: w, chunk: c, test: t, open: presentRows(w, c, alive), out: out}
	s.codes, _ = c.EndingCodes()
	clear(out)
	if list := t.List(); list != nil && len(list.Texts()) <= printedList {
		s.byPrints(list)
	}
	if kernel.Count(s.open) >= ManyTexts {
		s.shortcuts = t.Shortcuts()
		s.byEndings()
		s.byNeedles()
		s.byHeads()
	}
	return s.byTexts(ctx)
}

// presentRows returns the rows of a chunk that are alive and not null, on the stack.
func presentRows(w *Stack, c *column.Chunk, alive []uint64) []uint64 {
	rows := w.Words(c.Len())
	clear(rows[copy(rows, alive):])
	kernel.Trim(rows, c.Len())
	if valid := c.Valid(); valid != nil {
		kernel.And(rows, valid)
	}
	return rows
}

// Ended returns the context's error if it has ended. It asks Done first, because a context's Err may let other statements go
// first, and the caller may hold a lock that their workers need.
func Ended(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	default:
		return nil
	}
}

// among returns the rows whose byte is in a table, on the stack.
func (s *plainScan) among(values []uint8, table *kernel.Table8) []uint64 {
	rows := s.stack.Words(len(values))
	kernel.In8(rows, values, table)
	return rows
}

// byPrints closes the rows whose print is that of no text of a list.
func (s *plainScan) byPrints(list *text.Set) {
	var prints kernel.Table8
	for _, t := range list.Texts() {
		prints.Add(column.Print(text.Bytes(t)))
	}
	kernel.And(s.open, s.among(s.chunk.Prints(), &prints))
}

// byEndings closes the rows that their ending decides.
func (s *plainScan) byEndings() {
	if s.codes == nil {
		return
	}
	var passing, undecided kernel.Table8
	undecided.Add(0)
	decides := false
	for _, n := s.chunk.EndingCodes(); n > 1; n-- {
		code := uint8(n - 1)
		passes, known := s.shortcuts.ByEnding(&s.Buffers, s.chunk.Ending(code))
		decides = decides || known
		switch {
		case !known:
			undecided.Add(code)
		case passes:
			passing.Add(code)
		}
	}
	if !decides {
		return
	}
	passed := s.among(s.codes, &passing)
	kernel.And(passed, s.open)
	copy(s.out, passed)
	kernel.And(s.open, s.among(s.codes, &undecided))
}

// byNeedles closes the rows in which none of the test's needles is found. It gives up where most rows have one.
func (s *plainScan) byNeedles() {
	needles := s.shortcuts.Needles
	if needles == nil {
		return
	}
	inEnding := s.foundInEndings()
	if inEnding != nil {
		kernel.And(inEnding, s.open)
		kernel.AndNot(s.open, inEnding)
		defer kernel.Or(s.open, inEnding)
	}
	searched, found := 0, 0
	for word := 0; word < len(s.open); word += column.SearchWords {
		rows := s.open[word:min(word+column.SearchWords, len(s.open))]
		if !kernel.Any(rows) { // as where the endings have decided all
			continue
		}
		searched += kernel.Count(rows)
		s.searcher.Narrow(s.chunk, word, rows, needles)
		found += kernel.Count(rows)
		if searched >= 4*ManyTexts && 4*found > 3*searched {
			return
		}
	}
}

// foundInEndings returns the rows whose ending may contain a needle; nil if none does.
func (s *plainScan) foundInEndings() []uint64 {
	var found kernel.Table8
	for _, n := s.chunk.EndingCodes(); n > 1; n-- {
		if code := uint8(n - 1); s.shortcuts.NeedleIn(s.chunk.Ending(code)) {
			found.Add(code)
		}
	}
	if found == (kernel.Table8{}) {
		return nil
	}
	return s.among(s.codes, &found)
}

// byHeads closes the rows whose head is that of no text of the test's list.
func (s *plainScan) byHeads() {
	if heads := s.shortcuts.Heads; heads != nil {
		heads.Narrow(s.chunk, s.open)
	}
}

// byTexts tests the open rows, 64 at a time.
func (s *plainScan) byTexts(ctx context.Context) error {
	test := s.byJoinedTexts
	if s.shortcuts != nil && s.shortcuts.PassesParts != nil {
		test = s.byParts
	}
	rows := s.rows[:0]
	for word := range s.open {
		if s.open[word] != 0 {
			rows = kernel.AppendRowsFrom(rows, s.open[word:word+1], uint32(word<<6))
		}
		if len(rows) < 64 && word+1 < len(s.open) {
			continue
		}
		for some := range slices.Chunk(rows, 64) {
			for i := range BitsOf(test(some)) {
				s.out[some[i]>>6] |= 1 << (some[i] & 63)
			}
		}
		rows = rows[:0]
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	return nil
}

// byParts returns a bit for each of some rows that passes.
func (s *plainScan) byParts(rows []uint32) (passed uint64) {
	c, passes := s.chunk, s.shortcuts.PassesParts
	var ending []byte
	for i, row := range rows {
		if s.codes != nil {
			ending = c.Ending(s.codes[row])
		}
		passed |= bit(passes(c.Head(int(row)), ending)) << (i & 63)
	}
	return passed
}

// byJoinedTexts is byParts for a test that needs whole texts.
func (s *plainScan) byJoinedTexts(rows []uint32) (passed uint64) {
	for done := 0; done < len(rows); {
		texts, ends := s.chunk.AppendTexts(s.joined, s.ends[:0], rows[done:], joinedBytes)
		passed |= s.test.PassEach(&s.Buffers, texts, ends) << done
		done += len(ends)
		if done < len(rows) && Ended(s.ctx) != nil { // the texts are long; byTexts returns the error
			break
		}
	}
	return passed
}

func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
