package eval

import (
	"math/bits"

	"github.com/musterdb/muster/engine/scan"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// near is two positive steps of a sequence, one after the other, with a bound on the time between their events. Of the
// contacts that have both kinds of events few have them that near to each other. The others are found out without
// putting events in order: time is cut into intervals as long as the bound or longer, so an event that may follow another
// lies in the same interval or in the next. Which contacts have a first event in which interval is kept in a table of
// bits by hash, as in a Bloom filter of one function: what it lets pass is matched exactly afterwards.
type near struct {
	first, then int  // parts
	shift       uint // log2 of the ms of an interval
}

// nearOf returns the steps with the least bound, nil if none has one that is the same all the year.
func nearOf(x *plan.Sequence) *near {
	var found *near
	last := -1
	for i, s := range x.Steps {
		if s.Not {
			continue
		}
		within := s.Within
		if within == nil {
			within = x.Spanning
		}
		if last >= 0 && within != nil && within.Months == 0 && within.MS < mostNear {
			if shift := uint(bits.Len64(uint64(within.MS))); found == nil || shift < found.shift {
				found = &near{last, i, shift}
			}
		}
		last = i
	}
	return found
}

const (
	// mostNear is the bound in ms from which on most events have another one near.
	mostNear = 7 * calendar.Day

	// leastNear is the number of contacts from which on the table is worth its making.
	leastNear = 512

	// nearWords is the size of the table, 256 KiB.
	nearWords = 1 << 15
)

// narrow clears the rows of some that have no events near enough to each other.
func (n *near) narrow(w *Worker, s *Source, j *joint, some []uint64) error {
	if s.rows != nil || kernel.Count(some) < leastNear {
		return nil
	}
	defer w.Release(w.Mark())
	if w.near == nil {
		w.near = new([nearWords]uint64)
	}
	clear(w.near[:])
	alive, found := w.RowBits(), w.RowBits()
	copy(alive[:], some)
	err := n.each(w, s, &j.parts[n.first], func(keys []uint64) { markNear(w.near, alive, keys) })
	if err != nil {
		return err
	}
	err = n.each(w, s, &j.parts[n.then], func(keys []uint64) { findNear(w.near, found, keys) })
	kernel.And(some, found[:len(some)])
	return err
}

// each calls f with the events of a part, block by block: the row and, in the lower half, the interval.
func (n *near) each(w *Worker, s *Source, p *jointPart, f func(keys []uint64)) error {
	for c := w.cursor(p.sel, p.win, s.chunk); c.advance(); {
		mark := w.Mark()
		taken, err := c.events()
		if err != nil {
			return err
		}
		rows, times, keys := c.block.Rows(), c.block.Times(&w.times), w.keys[:0]
		for i := range scan.RowsOf(taken) {
			keys = append(keys, uint64(rows[i])<<32|uint64(uint32(times[i]>>n.shift)))
		}
		w.keys = keys
		f(keys)
		w.Release(mark)
		if err := w.ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// nearBit returns where the bit of a key is.
func nearBit(key uint64) (word uint64, bit uint) {
	h := key * 0x9e3779b97f4a7c15 >> (64 - 21)
	return h >> 6 % nearWords, uint(h & 63)
}

// markNear sets the bits of the keys of rows alive.
func markNear(table *[nearWords]uint64, alive *[kernel.RowWords]uint64, keys []uint64) {
	for _, k := range keys {
		r := uint16(k >> 32)
		word, bit := nearBit(k)
		table[word] |= alive[r>>6] >> (r & 63) & 1 << bit
	}
}

// findNear sets the rows of keys whose bit, or that of the interval before, is set.
func findNear(table *[nearWords]uint64, found *[kernel.RowWords]uint64, keys []uint64) {
	for _, k := range keys {
		r := uint16(k >> 32)
		word, bit := nearBit(k)
		before, other := nearBit(k - 1)
		found[r>>6] |= (table[word]>>bit | table[before]>>other) & 1 << (r & 63)
	}
}
