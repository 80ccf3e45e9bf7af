package groupby

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/storage/kernel"
)

// This file computes count(DISTINCT contact) over events. All events of a contact are in one chunk, so contacts are
// deduplicated within a chunk and counted when it ends.

// contactAccumulator keeps a bitmap of the chunk's contacts for each group, and so suits few groups. Codes of the same group
// share a bitmap.
type contactAccumulator struct {
	baseAccumulator
	input  *aggregateInput
	byCode []*rowBits         // nil if the code has not occurred in the chunk
	bySlot map[int32]*rowBits // the same bitmaps by slot
	chunk  int
}

type rowBits = [kernel.RowWords]uint64

// emptyRowBits pools cleared bitmaps.
var emptyRowBits = sync.Pool{New: func() any { return new(rowBits) }}

// maxContactBitmaps limits a contactAccumulator to 2 MiB.
const maxContactBitmaps = 256

func (acc *contactAccumulator) begin(s *eval.Source, _ []uint64) error {
	if s.Chunk() != acc.chunk {
		acc.count()
		acc.chunk = s.Chunk()
	}
	return nil
}

// count adds the contacts of a chunk to the table.
func (acc *contactAccumulator) count() {
	if len(acc.bySlot) == 0 {
		return
	}
	words := kernel.Words(acc.d.g.prog.View().ChunkLen(acc.chunk))
	for slot, b := range acc.bySlot {
		acc.d.g.table.AddCount(acc.aggIndex, slot, uint64(kernel.Count(b[:words])))
		clear(b[:words])
		emptyRowBits.Put(b)
	}
	clear(acc.bySlot)
	clear(acc.byCode)
}

// bits returns the bits of the group that a code represents.
func (acc *contactAccumulator) bits(code int) (*rowBits, error) {
	if b := acc.byCode[code]; b != nil {
		return b, nil
	}
	slot, err := acc.d.slot(code)
	if err != nil {
		return nil, err
	}
	if acc.bySlot[slot] == nil {
		acc.bySlot[slot] = emptyRowBits.Get().(*rowBits)
	}
	acc.byCode[code] = acc.bySlot[slot]
	return acc.byCode[code], nil
}

func (acc *contactAccumulator) add(s *eval.Source, part *codedRows, _ int) error {
	part = acc.d.withoutRepeats(acc.input, s, part)
	acc.d.slotted = nil // its rows are listed in the same buffer
	contacts := s.Block().Rows()
	switch g := acc.d.g; {
	case part.u8 != nil:
		return markContacts(acc, part.u8, part.offset, contacts, g.selected(s, part.mask, &g.list).list)
	case part.u16 != nil:
		return markContacts(acc, part.u16, part.offset, contacts, g.selected(s, part.mask, &g.list).list)
	}
	b, err := acc.bits(part.offset)
	switch {
	case err != nil:
	case part.mask == nil:
		kernel.SetRows(b, contacts)
	default:
		kernel.SetRowsSel(b, contacts, part.mask)
	}
	return err
}

func markContacts[C aggregate.Code](acc *contactAccumulator, codes []C, offset int, contacts []uint16, events []uint32) (err error) {
	byCode := acc.byCode[offset:]
	for _, i := range events {
		b := byCode[codes[i]]
		if b == nil {
			b, err = acc.bits(offset + int(codes[i]))
			if err != nil {
				return err
			}
		}
		b[contacts[i]>>6] |= 1 << (contacts[i] & 63)
	}
	return nil
}

func (acc *contactAccumulator) flush(int, int32) error {
	acc.count()
	return nil
}

// contactPairs counts distinct contacts for any number of groups.
//
// The first slots, which mostly are the largest groups, have a bitmap of the chunk's contacts. For the others it lists a
// (slot, contact) pair for each event, and sorts them by contact. A pair is then a duplicate if its slot saw the same contact last.
type contactPairs struct {
	*pairScratch
	chunk      int
	words      int // of a bitmap
	maxBitmaps int // the slots below it have one
	unique     int // how many pairs were left when repeats were last dropped
	held       int // bytes that are reserved
}

// The bitmaps of a contactPairs take at most maxBitmapWords, and wordsPerEvent for each event of the chunk.
const (
	maxBitmapWords = 1 << 19
	wordsPerEvent  = 2
)

type pairScratch struct {
	bitmaps      []uint64 // slot after slot
	pairs, spare []uint64 // slot<<16 | the contact's row
	last         []uint32 // by slot: the last contact's row plus 1
}

// pairScratches keeps the memory of counts that have ended, up to minPairsToDeduplicate each.
var pairScratches = sync.Pool{New: func() any { return &pairScratch{} }}

// minPairsToDeduplicate is the length below which duplicates stay until the chunk ends.
const minPairsToDeduplicate = 1 << 20

// add records events of a block.
func (c *contactPairs) add(g *grouper, aggIndex int, s *eval.Source, events []uint32, slots []int32) error {
	if s.Chunk() != c.chunk {
		c.count(g.table, aggIndex)
		c.chunk = s.Chunk()
	}
	if c.pairScratch == nil {
		c.pairScratch = pairScratches.Get().(*pairScratch)
		c.words = kernel.Words(g.prog.View().ChunkLen(c.chunk))
		affordable := int(g.prog.Budget()/256) / len(g.aggInputs)
		c.maxBitmaps = min(maxBitmapWords, wordsPerEvent*g.prog.rows/g.prog.Chunks(), affordable) / c.words
	}
	if len(c.pairs) > max(minPairsToDeduplicate, 2*c.unique) {
		c.deduplicate(g.table.Len())
	}
	from := len(c.pairs)
	words := min(g.table.Len(), c.maxBitmaps) * c.words
	if need := 2*8*(from+len(events)) + 4*g.table.Len() + 8*words; need > c.held {
		if err := g.charge(need - c.held); err != nil {
			return err
		}
		c.held = need
	}
	c.bitmaps = append(c.bitmaps, make([]uint64, words-len(c.bitmaps))...)
	if g.table.Len() > c.maxBitmaps {
		events = c.listPairs(vector.Buffer[uint32](&g.w.Scratch, len(events)), s.Block().Rows(), slots, events)
	}
	markPairs(c.bitmaps, c.words, s.Block().Rows(), slots, events)
	return nil
}

// listPairs lists the events whose slots have no bitmap. It returns the others in buf, which must be as long as events.
func (c *contactPairs) listPairs(buf []uint32, contacts []uint16, slots []int32, events []uint32) []uint32 {
	listed, others := len(c.pairs), 0
	pairs := slices.Grow(c.pairs, len(events))[:listed+len(events)]
	maxBitmaps := int32(c.maxBitmaps)
	for _, i := range events { // branch-free, because the slots are unpredictable
		hasBitmap := int(kernel.Bit(slots[i] < maxBitmaps))
		pairs[listed] = uint64(slots[i])<<16 | uint64(contacts[i])
		buf[others] = i
		listed += 1 - hasBitmap
		others += hasBitmap
	}
	c.pairs = pairs[:listed]
	return buf[:others]
}

//go:noinline
func markPairs(bitmaps []uint64, words int, contacts []uint16, slots []int32, events []uint32) {
	for _, i := range events {
		contact := contacts[i]
		bitmaps[int(slots[i])*words+int(contact>>6)] |= 1 << (contact & 63)
	}
}

// deduplicate removes duplicate pairs.
func (c *contactPairs) deduplicate(slots int) {
	pairs := c.pairs
	c.spare = slices.Grow(c.spare[:0], len(pairs))[:len(pairs)]
	aggregate.SortByRow(pairs, c.spare)

	c.last = append(c.last[:0], make([]uint32, slots)...)
	last := c.last
	n := 0
	for _, p := range pairs { // branch-free, because duplicates are unpredictable
		row := uint32(uint16(p)) + 1
		pairs[n] = p
		n += int(min(last[p>>16]^row, 1))
		last[p>>16] = row
	}
	c.pairs = pairs[:n]
	c.unique = n
}

// count adds the contacts of the chunk to the table.
func (c *contactPairs) count(t *aggregate.Table, aggIndex int) {
	if c.pairScratch == nil {
		return
	}
	c.deduplicate(t.Len())
	n := t.Counts(aggIndex)
	for _, p := range c.pairs {
		n[p>>16]++
	}
	for slot := range len(c.bitmaps) / c.words {
		n[slot] += uint64(kernel.Count(c.bitmaps[slot*c.words:][:c.words]))
	}
	c.bitmaps = c.bitmaps[:0]
	c.pairs = c.pairs[:0]
	if cap(c.pairs) <= minPairsToDeduplicate {
		pairScratches.Put(c.pairScratch)
	}
	c.pairScratch = nil
	c.unique = 0
}
