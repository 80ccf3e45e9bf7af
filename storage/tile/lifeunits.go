package tile

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
)

// Dense lifetime columns cut the second of a row's last event in two: a byte for its unit of 65,536 seconds, about 18
// hours, and 16 bits of offset within that. The byte alone decides most rows of a window. The bytes reach at least 180
// days back from the tile's latest event. A row whose last event is older has its seconds in LifeArrays.Older, and its place
// there as its offset.
const (
	noUnit    = 0 // the row has no event
	olderUnit = 1
	lastUnit  = math.MaxUint8 - 1
	unitShift = 16
	unitRoom  = 14 // units that are left free after the latest event when a base is chosen
)

// Units returns for dense columns a byte that says in which unit each row's last event was, later units having greater
// bytes; 0 for a row without events. It is nil for listed rows.
func (l *Life) Units() []uint8 { return uint8s(l.arrays.Units) }

// Offsets returns for dense columns the seconds within its unit of each row's last event. That holds of the rows of a
// unit for which Unit is ok.
func (l *Life) Offsets() []uint16 { return uint16s(l.arrays.Offsets) }

// Unit returns the byte in Units of a time in seconds. ok is false if that byte stands for all that is earlier or later too.
func (l *Life) Unit(seconds uint32) (u uint8, ok bool) {
	u = l.unitOf(seconds)
	return u, l.arrays.Units != nil && olderUnit < u && u <= lastUnit
}

func (l *Life) unitOf(seconds uint32) uint8 {
	return uint8(min(max(int64(seconds>>unitShift)-l.unitBase, olderUnit), lastUnit+1))
}

// unitBaseFor returns the base for columns whose latest event is at ms.
func unitBaseFor(ms int64) int64 { return ms/1000>>unitShift + unitRoom - lastUnit }

// denseSeconds returns when a row's last event was, 0 if it has none.
func (l *Life) denseSeconds(row int) uint32 {
	switch u := l.Units()[row]; u {
	case noUnit:
		return 0
	case olderUnit:
		return uint32s(l.arrays.Older)[l.Offsets()[row]]
	default:
		return uint32(l.unitBase+int64(u))<<unitShift | uint32(l.Offsets()[row])
	}
}

// setDense sets a row's last event, which is not beyond lastUnit.
func (l *Life) setDense(row int, seconds uint32) {
	if l.Units()[row] == olderUnit {
		l.clearDense(row)
	}
	u, offset := l.unitOf(seconds), uint16(seconds)
	if u == olderUnit {
		offset = l.addOlder(seconds)
	}
	l.Units()[row], l.Offsets()[row] = u, offset
}

// clearDense leaves a row without a last event.
func (l *Life) clearDense(row int) {
	if l.Units()[row] == olderUnit {
		at := l.Offsets()[row]
		l.older[at], l.freed = l.freed, uint32(at)+1
	}
	l.Units()[row], l.Offsets()[row] = noUnit, 0
	if l.arrays.Millis != nil {
		l.LastMS()[row] = 0
	}
}

// addOlder stores seconds and returns their place. A row holds at most one, so it fits 16 bits.
func (l *Life) addOlder(seconds uint32) uint16 {
	if l.freed > 0 {
		at := l.freed - 1
		l.freed, l.older[at] = l.older[at], seconds
		return uint16(at)
	}
	n := len(l.older)
	if n == cap(l.older) {
		l.setOlder(slab.Grow(l.arena, l.older, n+n/4+1)[:n])
	}
	l.older = append(l.older, seconds)
	return uint16(n)
}

// setOlder makes a buffer that of the array Older. The array has its whole capacity, so that appending needs no new one.
func (l *Life) setOlder(buffer []uint32) {
	l.older = buffer
	if buffer == nil {
		return
	}
	clear(buffer[len(buffer):cap(buffer)])
	mem := slab.Bytes(buffer)
	l.arrays.Older = carveArray[array.Uint32](&mem, arrow.PrimitiveTypes.Uint32, cap(buffer))
}

// makeUnitFor moves the base forward if an event at ms would lie beyond lastUnit.
func (l *Life) makeUnitFor(ms int64) {
	if ms/1000>>unitShift-l.unitBase <= lastUnit {
		return
	}
	base := unitBaseFor(ms)
	var moved [256]uint8
	for u := olderUnit; u <= lastUnit; u++ {
		moved[u] = uint8(max(int64(u)+l.unitBase-base, olderUnit))
	}
	for row, u := range l.Units() {
		if moved[u] == olderUnit && u != olderUnit {
			l.Offsets()[row] = l.addOlder(l.denseSeconds(row))
		}
		l.Units()[row] = moved[u]
	}
	l.unitBase = base
}

func (l *Life) readDense(times []int64) {
	var starts [256]int64 // of the units, in ms
	for u := olderUnit + 1; u <= lastUnit; u++ {
		starts[u] = (l.unitBase + int64(u)) << unitShift * 1000
	}
	units, offsets := l.Units()[:len(times)], l.Offsets()[:len(times)]
	for row, u := range units {
		times[row] = starts[u] + int64(offsets[row])*1000
	}
	if len(l.older) > 0 {
		l.readOlder(times)
	}
	if l.arrays.Millis != nil {
		for row, ms := range l.LastMS()[:len(times)] {
			times[row] += int64(ms)
		}
	}
}

// readOlder sets the times of the rows of olderUnit, which it looks for eight at a time.
func (l *Life) readOlder(times []int64) {
	const ones, lows = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	for first := 0; first < len(times); first += 8 {
		x := binary.LittleEndian.Uint64(l.Units()[first:]) ^ olderUnit*ones
		for older := ^((x&lows + lows) | x | lows); older != 0; older &= older - 1 { // the top bits of the bytes that are 0
			if row := first + bits.TrailingZeros64(older)/8; row < len(times) {
				times[row] = int64(uint32s(l.arrays.Older)[l.Offsets()[row]]) * 1000
			}
		}
	}
}

// denseLastSince is LastSince. Its first loop has no branch on what it reads, so that many reads are under way at once.
func (l *Life) denseLastSince(rows []uint16, from int64, times *[64]int64) (have uint64) {
	at, units, offsets := times[:len(rows)], (*[chunkRows]uint8)(l.Units()), (*[chunkRows]uint16)(l.Offsets())
	var some, older uint64
	for i, r := range rows {
		u := units[r]
		at[i] = ((l.unitBase+int64(u))<<unitShift | int64(offsets[r])) * 1000
		some, older = some|kernel.Bit(u != noUnit)<<i, older|kernel.Bit(u == olderUnit)<<i
	}
	for ; older != 0; older &= older - 1 {
		i := bits.TrailingZeros64(older)
		at[i] = int64(uint32s(l.arrays.Older)[offsets[rows[i]]]) * 1000
	}
	if l.arrays.Millis != nil {
		ms := (*[chunkRows]uint16)(l.LastMS())
		for i, r := range rows {
			at[i] += int64(ms[r])
		}
	}
	for i, t := range at {
		have |= kernel.Bit(t >= from) << i
	}
	return have & some
}

// AnySince is LastSince without the times. Of dense columns it reads the offsets only in the unit of from.
func (l *Life) AnySince(rows []uint16, from int64) (have uint64) {
	if l.arrays.Rows != nil {
		var times [64]int64
		return l.LastSince(rows, from, &times)
	}
	units, edge := (*[chunkRows]uint8)(l.Units()), l.unitOf(uint32(min(max(from, 0), MaxTime-1)/1000))
	var unsure uint64
	for i, r := range rows {
		have, unsure = have|kernel.Bit(units[r] > edge)<<i, unsure|kernel.Bit(units[r] == edge)<<i
	}
	if from <= 0 {
		return have | unsure
	}
	for ; unsure != 0; unsure &= unsure - 1 {
		i := bits.TrailingZeros64(unsure)
		have |= kernel.Bit(l.lastAt(int(rows[i])) >= from) << i
	}
	return have
}

// MarkSince sets the bits of those of some rows whose last event is at or after from (ms), for dense columns. All the
// rows must have the unit of from. Only the second of from takes a branch, so that many reads are under way at once.
func (l *Life) MarkSince(marks *[chunkRows / 64]uint64, rows []uint16, from int64) {
	offsets, second := (*[chunkRows]uint16)(l.Offsets()), uint32(from/1000)
	older, unit := l.unitOf(second) == olderUnit, second&^math.MaxUint16
	for _, r := range rows {
		s := unit | uint32(offsets[r])
		if older {
			s = uint32s(l.arrays.Older)[offsets[r]]
		}
		since := kernel.Bit(s > second)
		if s == second {
			since = kernel.Bit(l.lastAt(int(r)) >= from)
		}
		marks[r>>6] |= since << (r & 63)
	}
}
