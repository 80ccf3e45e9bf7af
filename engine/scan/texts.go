package scan

import (
	"context"
	"math/bits"

	"github.com/musterdb/muster/engine/text"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// textScratch is the memory of tests of texts.
type textScratch struct {
	text.Buffers
	searcher column.Searcher
	rows     [64]uint32
	ends     [64]int32
	joined   []byte // the texts of those rows
}

// Texts returns the stack's buffers for testing texts.
func (w *Stack) Texts() *text.Buffers { return &w.textScratch().Buffers }

func (w *Stack) textScratch() *textScratch {
	if w.texts == nil {
		w.texts = &textScratch{joined: make([]byte, 0, joinedBytes)}
	}
	return w.texts
}

const (
	// manyTexts is the number of texts from which a test's shortcuts pay for their preparation.
	manyTexts = 256
	// printedList is the longest list whose prints leave out enough rows to be compared first.
	printedList = 256
	// joinedBytes is about how many bytes of texts are put together at once.
	joinedBytes = 8 << 10
)

// plainScan is the test of one Plain chunk. Each step decides some of the open rows more cheaply than the next would.
type plainScan struct {
	*textScratch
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
	s := plainScan{textScratch: w.textScratch(), stack: w, chunk: c, test: t, open: w.Words(c.Len()), out: out}
	s.codes, _ = c.EndingCodes()
	clear(out)
	clear(s.open[copy(s.open, alive):])
	kernel.Trim(s.open, c.Len())
	if valid := c.Valid(); valid != nil {
		kernel.And(s.open, valid)
	}
	if list := t.List(); list != nil && len(list.Texts()) <= printedList {
		s.byPrints(list)
	}
	if kernel.Count(s.open) >= manyTexts {
		s.shortcuts = t.Shortcuts()
		s.byEndings()
		s.byNeedles()
	}
	for word, rows := range s.open {
		if rows == 0 {
			continue
		}
		out[word] |= s.byTexts(word, rows)
		if err := Ended(ctx); err != nil {
			return err
		}
	}
	return nil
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
	for _, n := s.chunk.EndingCodes(); n > 1; n-- {
		code := uint8(n - 1)
		switch passes, known := s.shortcuts.ByEnding(&s.Buffers, s.chunk.Ending(code)); {
		case !known:
			undecided.Add(code)
		case passes:
			passing.Add(code)
		}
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
	inEnding := s.foundInEndings(needles)
	searched, found := 0, 0
	for word, rows := range s.open {
		if inEnding != nil {
			rows &^= inEnding[word]
		}
		if rows == 0 {
			continue
		}
		kept := s.searcher.Search(s.chunk, word, rows, needles)
		s.open[word] &^= rows &^ kept
		searched, found = searched+bits.OnesCount64(rows), found+bits.OnesCount64(kept)
		if searched >= 4*manyTexts && 4*found > 3*searched {
			return
		}
	}
}

// foundInEndings returns the rows whose ending may contain a needle; nil if there are no endings.
func (s *plainScan) foundInEndings(needles []kernel.Needle) []uint64 {
	if s.codes == nil {
		return nil
	}
	var found kernel.Table8
	places := s.stack.Words(64)
	for _, n := s.chunk.EndingCodes(); n > 1; n-- {
		for k := range needles {
			if kernel.Find(places, s.chunk.Ending(uint8(n-1)), &needles[k]) {
				found.Add(uint8(n - 1))
			}
		}
	}
	return s.among(s.codes, &found)
}

// byTexts returns those of a word's rows whose texts pass.
func (s *plainScan) byTexts(word int, rows uint64) (passed uint64) {
	c, first := s.chunk, word<<6
	switch {
	case s.shortcuts != nil && s.shortcuts.TakesParts():
		var ending []byte
		for i := range BitsOf(rows) {
			if s.codes != nil {
				ending = c.Ending(s.codes[first+i])
			}
			passed |= bit(s.shortcuts.PassesParts(c.Head(first+i), ending)) << i
		}
	case s.codes == nil:
		for i := range BitsOf(rows) {
			passed |= bit(s.test.Passes(&s.Buffers, c.Head(first+i))) << i
		}
	default:
		passed = s.byJoinedTexts(first, rows)
	}
	return passed
}

// byJoinedTexts puts the texts of some rows together before it tests one: bytes that were stored a moment ago are slow to read.
func (s *plainScan) byJoinedTexts(first int, rows uint64) (passed uint64) {
	list := s.rows[:0]
	for i := range BitsOf(rows) {
		list = append(list, uint32(first+i))
	}
	for len(list) > 0 {
		texts, ends := s.chunk.AppendTexts(s.joined, s.ends[:0], list, joinedBytes)
		from := int32(0)
		for k, end := range ends {
			passed |= bit(s.test.Passes(&s.Buffers, texts[from:end])) << (list[k] & 63)
			from = end
		}
		list = list[len(ends):]
	}
	return passed
}

func bit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}
