package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/slab"
)

// denseAt is the number of rows with events from which lifetime columns have a place for every row of the
// chunk: a row costs 7 bytes when listed and 4 when not, and listed rows cannot be changed in place.
const denseAt = 16384

const chunkRows = 1 << 16

// Life is the lifetime columns of one tile: for every row that has events the time of the last and how
// many there are. They count every event stored, also those later than a statement's clock, so they
// answer only for rows whose last is not later than that clock; others are answered from the blocks.
//
// The columns are Arrow arrays (LifeArrays), and the methods that return slices return their values.
// Few rows are listed ascending in Rows and the columns are parallel to it; from 16,384 rows on Rows is
// nil and the columns have one value for each of 65,536 rows, with count 0 for those without events.
// Dense columns hold a time as a unit and an offset (lifeunits.go).
type Life struct {
	arrays LifeArrays
	mem    []byte // the buffers of all arrays but Older

	unitBase int64    // dense: the unit since 1970 whose byte would be 0
	older    []uint32 // the buffer of Older, as far as it is in use. A free place holds the next value of freed
	freed    uint32   // a free place of older + 1, or 0

	n        int // rows with events
	maxCount uint32
	maxTime  int64
	arena    *slab.Arena
	epoch    uint64 // of the arena when mem was made
	own      bool   // made by the open Tx and seen by nobody else
}

// Len returns the number of rows that have events.
func (l *Life) Len() int { return l.n }

// Rows returns the rows that have events, ascending, or nil if the columns have a place for every row.
func (l *Life) Rows() []uint16 { return uint16s(l.arrays.Rows) }

// LastSeconds returns the time of each row's last event in seconds since 1970, rounded down. For dense columns it
// allocates them; ReadLast does not.
func (l *Life) LastSeconds() []uint32 {
	if l.arrays.Rows != nil {
		return l.seconds()
	}
	all := make([]uint32, chunkRows)
	for row := range all {
		all[row] = l.denseSeconds(row)
	}
	return all
}

// LastMS returns the ms that LastSeconds leaves out; nil if all are zero.
func (l *Life) LastMS() []uint16 { return uint16s(l.arrays.Millis) }

// ReadLast sets times[row] to the time (ms) of the last event of each row below len(times). That of a row without
// events becomes 0 or stays as it is.
func (l *Life) ReadLast(times []int64) {
	if l.arrays.Rows == nil {
		l.readDense(times)
		return
	}
	for i, row := range l.Rows() {
		if int(row) < len(times) {
			times[row] = l.lastAt(i)
		}
	}
}

// Counts returns each row's number of events: one of the three is not nil.
func (l *Life) Counts() (c8 []uint8, c16 []uint16, c32 []uint32) {
	return l.counts8(), l.counts16(), l.counts32()
}

func (l *Life) counts8() []uint8   { return uint8s(l.arrays.Counts8) }
func (l *Life) counts16() []uint16 { return uint16s(l.arrays.Counts16) }
func (l *Life) counts32() []uint32 { return uint32s(l.arrays.Counts32) }
func (l *Life) seconds() []uint32  { return uint32s(l.arrays.Seconds) }

// MaxCount returns a number that no row's count exceeds; it is exact until events are removed.
func (l *Life) MaxCount() uint32 { return l.maxCount }

// MaxTime returns an instant (ms) that no row's last exceeds; it is exact until events are removed.
func (l *Life) MaxTime() int64 { return l.maxTime }

// place returns where a row's values are, or false if the row has none.
func (l *Life) place(row uint16) (int, bool) {
	if l.arrays.Rows == nil {
		return int(row), l.Units()[row] != noUnit
	}
	return slices.BinarySearch(l.Rows(), row)
}

// Last returns the time (ms) of the row's last event, or false if it has none.
func (l *Life) Last(row uint16) (int64, bool) {
	i, ok := l.place(row)
	if !ok {
		return 0, false
	}
	return l.lastAt(i), true
}

// LastSince returns a bit for each of at most 64 rows that has an event at or after from, and sets times to when the
// last one was. Rows that are looked up together wait for memory together.
func (l *Life) LastSince(rows []uint16, from int64, times *[64]int64) (have uint64) {
	if l.arrays.Rows == nil {
		return l.denseLastSince(rows, from, times)
	}
	for i, r := range rows {
		if t, ok := l.Last(r); ok && t >= from {
			times[i] = t
			have |= 1 << i
		}
	}
	return have
}

// Count returns the number of the row's events.
func (l *Life) Count(row uint16) uint32 {
	i, ok := l.place(row)
	if !ok {
		return 0
	}
	return l.count(i)
}

func (l *Life) lastAt(i int) int64 {
	var t int64
	if l.arrays.Rows != nil {
		t = int64(l.seconds()[i]) * 1000
	} else {
		t = int64(l.denseSeconds(i)) * 1000
	}
	if l.arrays.Millis != nil {
		t += int64(l.LastMS()[i])
	}
	return t
}

func (l *Life) count(i int) uint32 {
	switch {
	case l.arrays.Counts8 != nil:
		return uint32(l.counts8()[i])
	case l.arrays.Counts16 != nil:
		return uint32(l.counts16()[i])
	}
	return l.counts32()[i]
}

func (l *Life) setCount(i int, c uint32) {
	switch {
	case l.arrays.Counts8 != nil:
		l.counts8()[i] = uint8(c)
	case l.arrays.Counts16 != nil:
		l.counts16()[i] = uint16(c)
	default:
		l.counts32()[i] = c
	}
}

func (l *Life) setLast(i int, ms int64) {
	if l.arrays.Rows != nil {
		l.seconds()[i] = uint32(ms / 1000)
	} else {
		l.setDense(i, uint32(ms/1000))
	}
	if l.arrays.Millis != nil {
		l.LastMS()[i] = uint16(ms % 1000)
	}
}

// countLimit is the greatest count that fits.
func (l *Life) countLimit() uint32 {
	switch {
	case l.arrays.Counts8 != nil:
		return 1<<8 - 1
	case l.arrays.Counts16 != nil:
		return 1<<16 - 1
	}
	return 1<<32 - 1
}
