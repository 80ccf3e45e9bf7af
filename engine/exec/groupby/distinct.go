package groupby

import (
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/storage/kernel"
)

// count(DISTINCT contact) over events. All events of a contact are in one chunk, so the contacts of a group are counted whenever the
// next chunk comes.

// contactAccumulator is that count for few codes: a bit for each contact of the chunk and group. Codes that stand for one group share
// their bits.
type contactAccumulator struct {
	accumulatorAt
	byCode []*rowBits         // nil: none of the chunk
	bySlot map[int32]*rowBits // the same
	chunk  int
}

type rowBits = [kernel.RowWords]uint64

// emptyRowBits keeps the bits of a chunk's groups for the next chunk, which is mostly another shard's.
var emptyRowBits = sync.Pool{New: func() any { return new(rowBits) }}

// maxSeen is the number of codes up to which contacts are noted in bits: 2 MiB of them.
const maxSeen = 256

func (l *contactAccumulator) begin(s *eval.Source, _ []uint64) error {
	if s.Chunk() != l.chunk {
		l.count()
		l.chunk = s.Chunk()
	}
	return nil
}

// count adds the contacts of a chunk to the table.
func (l *contactAccumulator) count() {
	if len(l.bySlot) == 0 {
		return
	}
	for slot, b := range l.bySlot {
		l.d.g.table.Rows(l.total, slot, uint64(kernel.Count(b[:])))
		clear(b[:])
		emptyRowBits.Put(b)
	}
	clear(l.bySlot)
	clear(l.byCode)
}

// bits returns the bits of the group that a code stands for.
func (l *contactAccumulator) bits(code int) (*rowBits, error) {
	if b := l.byCode[code]; b != nil {
		return b, nil
	}
	slot, err := l.d.slot(code)
	if err != nil {
		return nil, err
	}
	if l.bySlot[slot] == nil {
		l.bySlot[slot] = emptyRowBits.Get().(*rowBits)
	}
	l.byCode[code] = l.bySlot[slot]
	return l.byCode[code], nil
}

func (l *contactAccumulator) add(s *eval.Source, st *strip, _ int) error {
	contacts := s.Block().Rows()
	switch g := l.d.g; {
	case st.u8 != nil:
		return markContacts(l, st.u8, st.off, contacts, g.selected(s, st.mask, &g.list).list)
	case st.u16 != nil:
		return markContacts(l, st.u16, st.off, contacts, g.selected(s, st.mask, &g.list).list)
	}
	b, err := l.bits(st.off)
	switch {
	case err != nil:
	case st.mask == nil:
		kernel.SetRows(b, contacts)
	default:
		kernel.SetRowsSel(b, contacts, st.mask)
	}
	return err
}

func markContacts[C aggregate.Code](l *contactAccumulator, codes []C, off int, contacts []uint16, events []uint32) (err error) {
	byCode := l.byCode[off:]
	for _, i := range events {
		b := byCode[codes[i]]
		if b == nil {
			if b, err = l.bits(off + int(codes[i])); err != nil {
				return err
			}
		}
		b[contacts[i]>>6] |= 1 << (contacts[i] & 63)
	}
	return nil
}

func (l *contactAccumulator) flush(int, int32) error {
	l.count()
	return nil
}

// contactPairs is that count for any number of groups. It lists the contact and the slot of each event of the chunk, and sorts the
// list by contact. A pair is then new unless its contact is the last one that its slot has seen.
type contactPairs struct {
	*pairScratch
	chunk  int
	unique int // how many pairs were left when repeats were last dropped
	held   int // bytes that are reserved
}

type pairScratch struct {
	pairs, spare []uint64 // the slot, and below it 16 bits of the contact's row
	last         []uint32 // by slot: one more than the row
}

// pairScratches keeps the memory of counts that have ended, up to fewPairs each.
var pairScratches = sync.Pool{New: func() any { return &pairScratch{} }}

// fewPairs is the number of pairs up to which repeats are left until the chunk ends.
const fewPairs = 1 << 20

// add notes events of a block.
func (c *contactPairs) add(g *grouper, total int, s *eval.Source, events []uint32, slots []int32) error {
	if s.Chunk() != c.chunk {
		c.count(g.table, total)
		c.chunk = s.Chunk()
	}
	if c.pairScratch == nil {
		c.pairScratch = pairScratches.Get().(*pairScratch)
	}
	if len(c.pairs) > max(fewPairs, 2*c.unique) {
		c.dropRepeats(g.table.Len())
	}
	from := len(c.pairs)
	if need := 2*8*(from+len(events)) + 4*g.table.Len(); need > c.held {
		if err := g.hold(need - c.held); err != nil {
			return err
		}
		c.held = need
	}
	c.pairs = slices.Grow(c.pairs, len(events))[:from+len(events)]
	pairs, contacts := c.pairs[from:], s.Block().Rows()
	for k, i := range events {
		pairs[k] = uint64(slots[i])<<16 | uint64(contacts[i])
	}
	return nil
}

// dropRepeats leaves each pair once.
func (c *contactPairs) dropRepeats(slots int) {
	pairs := c.pairs
	c.spare = slices.Grow(c.spare[:0], len(pairs))[:len(pairs)]
	aggregate.SortByRow(pairs, c.spare)

	c.last = append(c.last[:0], make([]uint32, slots)...)
	last, n := c.last, 0
	for _, p := range pairs { // writes each and keeps some, since which repeat cannot be predicted
		row := uint32(uint16(p)) + 1
		pairs[n] = p
		n += int(min(last[p>>16]^row, 1))
		last[p>>16] = row
	}
	c.pairs, c.unique = pairs[:n], n
}

// count adds the contacts of the chunk to the table.
func (c *contactPairs) count(t *aggregate.Table, total int) {
	if c.pairScratch == nil {
		return
	}
	c.dropRepeats(t.Len())
	n := t.Counts(total)
	for _, p := range c.pairs {
		n[p>>16]++
	}
	if c.pairs = c.pairs[:0]; cap(c.pairs) <= fewPairs {
		pairScratches.Put(c.pairScratch)
	}
	c.pairScratch, c.unique = nil, 0
}
