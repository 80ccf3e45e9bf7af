package tile

import (
	"bytes"
	"slices"

	"github.com/musterdb/muster/storage/kernel"
)

// census counts the events of each row of a tile and keeps when its last was: in one word a row, so that an event costs
// one place in memory that is not at hand. It is for tiles that are read whole; changes use rowSums.
type census [chunkRows]uint64 // count << censusShift | time of the last in ms

const (
	censusShift = 42 // MaxTime is below 2^42
	censusTime  = 1<<censusShift - 1
	censusMost  = 1<<(64-censusShift) - 1
)

// times returns the times of a block's events, as they are stored, in memory that the next call uses again.
func (h *header) times(mem *[]int64) []int64 {
	all := resize(*mem, int(h.n))
	*mem = all
	kernel.Scale16(all, h.t(), h.start(), uint32(h.unit()))
	switch h.resw {
	case 2:
		for i, ms := range h.res16() {
			all[i] += int64(ms)
		}
	case 4:
		for i, ms := range h.res32() {
			all[i] += int64(ms)
		}
	}
	return all
}

// add counts the events of a block and returns when its first and its last was.
func (c *census) add(rows []uint16, times []int64) (first, last int64) {
	first = times[0]
	for i, row := range rows {
		w, t := c[row], times[i]
		first, last = min(first, t), max(last, t)
		if before := int64(w & censusTime); t > before {
			w += uint64(t - before)
		}
		c[row] = w + 1<<censusShift
	}
	return first, last
}

// life returns the lifetime columns of what was counted, as mergeLife does. ms says whether some time may have
// milliseconds.
func (c *census) life(tx *Tx, ms bool) *Life {
	n, latest, most := 0, uint64(0), uint64(0) // the word with the greatest count is the greatest
	for _, w := range c {
		n += int(min(w, 1))
		latest, most = max(latest, w&censusTime), max(most, w)
	}
	if n == 0 {
		return nil
	}
	top := uint32(most >> censusShift)
	ms = ms && slices.ContainsFunc(c[:], func(w uint64) bool { return w&censusTime%1000 != 0 })
	l := tx.newLife(n, ms, top, int64(latest))
	l.n, l.maxCount = n, top
	words := c[:]
	if l.arrays.Rows != nil {
		words = c.list(l.Rows())
	} else {
		c.setUnits(l)
	}
	seconds, millis := l.seconds(), l.LastMS()
	for i := range seconds {
		seconds[i] = uint32(words[i] & censusTime / 1000)
	}
	for i := range millis {
		millis[i] = uint16(words[i] & censusTime % 1000)
	}
	countAll(l.counts8(), words)
	countAll(l.counts16(), words)
	countAll(l.counts32(), words)
	return l
}

// setUnits is setDense for all rows of new columns. It has no branch on whether a row has events, which nothing could predict.
func (c *census) setUnits(l *Life) {
	units, offsets := (*[chunkRows]uint8)(l.Units()), (*[chunkRows]uint16)(l.Offsets())
	for row, w := range c {
		seconds := uint32(w & censusTime / 1000)
		units[row] = l.unitOf(seconds) & -uint8(kernel.Bit(w != 0))
		offsets[row] = uint16(seconds)
	}
	for row := 0; ; row++ {
		skipped := bytes.IndexByte(units[row:], olderUnit)
		if skipped < 0 {
			return
		}
		row += skipped
		offsets[row] = l.addOlder(uint32(c[row] & censusTime / 1000))
	}
}

// list moves the words of the rows with events, as many as rows has places, to the front and lists the rows.
func (c *census) list(rows []uint16) []uint64 {
	n := 0
	for row := 0; n < len(rows); row++ {
		w := c[uint16(row)]
		c[n], rows[n] = w, uint16(row)
		n += int(kernel.Bit(w != 0))
	}
	return c[:n]
}

// countAll takes the counts of words into a column, if it is the one that there is.
func countAll[T uint8 | uint16 | uint32](counts []T, words []uint64) {
	for i := range counts {
		counts[i] = T(words[i] >> censusShift)
	}
}

// censusFrom is the number of events from which a census, with its passes over all rows, costs less than sumLife.
const censusFrom = 4096

// censusFor returns an empty census for a tile, or nil if sumLife is to count its events.
func (r *imageReader) censusFor(t *Tile) *census {
	switch {
	case t.n < censusFrom || t.n > censusMost || t.object:
		return nil
	case r.census == nil:
		r.census = new(census)
	default:
		clear(r.census[:])
	}
	return r.census
}

// lifeOf makes the lifetime columns of a tile; c is nil or has counted all its blocks.
func (t *Tile) lifeOf(tx *Tx, c *census) *Life {
	if c == nil {
		return t.sumLife(tx)
	}
	return c.life(tx, slices.ContainsFunc(t.blocks, func(b Block) bool { return b.h.resw > 0 }))
}

// sumLife makes the lifetime columns of any tile.
func (t *Tile) sumLife(tx *Tx) *Life {
	sums := &tx.s.scr.rows
	sums.reset()
	for _, b := range t.blocks {
		for i, row := range b.h.rows() {
			sums.put(lifeOp{ms: b.Time(i), row: row, add: 1})
		}
	}
	return tx.mergeLife(nil, sums)
}
