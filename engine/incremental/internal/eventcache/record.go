package eventcache

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// A record is the events of one contact, one after the other. Those of one type and time are in order of arrival; there is no
// other order. An event is 6 bytes, little endian: its time in the low 42 bits, and the slot of its type in the high 6, where
// manySlots says that the slot follows as a varint. Then comes a varint for each property of the layout: 0 for null, 1 before
// 8 bytes that are the cell, else the cell + 2.
const (
	timeBits  = 42 // tile.MaxTime fits
	headBytes = 6
	manySlots = 63

	nullCell  = 0
	wideCell  = 1
	firstCell = 2
)

func appendHead(dst []byte, slot int, time int64) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, uint64(time)|uint64(min(slot, manySlots))<<timeBits)[:len(dst)+headBytes]
	if slot >= manySlots {
		dst = binary.AppendUvarint(dst, uint64(slot))
	}
	return dst
}

func appendCell(dst []byte, cell int64, ok bool) []byte {
	switch {
	case !ok:
		return append(dst, nullCell)
	case cell>>56 != 0:
		return binary.LittleEndian.AppendUint64(append(dst, wideCell), uint64(cell))
	}
	return binary.AppendUvarint(dst, uint64(cell)+firstCell)
}

// head reads the slot, up to manySlots, and the time of the event that a record begins with.
func head(record []byte) (slot int, time int64) {
	_ = record[headBytes-1]
	bits := uint64(binary.LittleEndian.Uint32(record)) | uint64(binary.LittleEndian.Uint16(record[4:]))<<32
	return int(bits >> timeBits), int64(bits & (1<<timeBits - 1))
}

// skim returns the slot, the time and the size of the event that a record begins with.
func skim(layout Layout, record []byte) (slot int, time int64, size int) {
	slot, time = head(record)
	if size = headBytes; slot == manySlots {
		long, n := binary.Uvarint(record[size:])
		slot, size = int(long), size+n
	}
	for range layout[slot].Props {
		if record[size] == wideCell {
			size += 9
			continue
		}
		for record[size] >= 0x80 {
			size++
		}
		size++
	}
	return slot, time, size
}

// Event is one event of a History.
type Event struct {
	Time int64 // ms
	Slot int32 // of its type in the Layout
	// Ref differs from that of every other event of the history, and ascends with arrival among those of one type and time.
	Ref int32
}

// Cell is the value of a property as column.Cell has it.
type Cell struct {
	Bits  int64
	Valid bool
}

// History is the events of one contact. Index.Read fills it, and uses its memory again.
type History struct {
	bySlot []list
	late   int64  // below 0 while some list is out of order
	cells  []Cell // of each event from its Ref on, at least one
}

// list is the events of one type.
type list struct {
	events []Event
	last   int64 // the time of the last
}

// Of returns the events of a type in order of time, then arrival.
func (h *History) Of(slot int) []Event { return h.bySlot[slot].events }

// Cell returns property i of the layout of an event's type.
func (h *History) Cell(e Event, i int) Cell { return h.cells[int(e.Ref)+i] }

// Compare orders events of one history in the language's total order.
func Compare(a, b Event) int {
	if a.Time != b.Time {
		return cmp.Compare(a.Time, b.Time)
	}
	return cmp.Or(int(a.Slot-b.Slot), int(a.Ref-b.Ref))
}

// keptCells bounds the memory that a history keeps for the next contact.
const keptCells = 16 << 10

// Shrink gives up the events and the memory of a long history, and leaves a short one as it is.
func (h *History) Shrink() {
	if len(h.cells) > keptCells {
		*h = History{}
	}
}

// Clear drops all events.
func (h *History) Clear() {
	for i := range h.bySlot {
		l := &h.bySlot[i]
		l.events, l.last = l.events[:0], 0
	}
	h.cells = h.cells[:0]
}

func (h *History) grow(layout Layout) {
	if len(h.bySlot) < len(layout) {
		h.bySlot = append(h.bySlot, make([]list, len(layout)-len(h.bySlot))...)
	}
}

func (h *History) add(e Event) {
	l := &h.bySlot[e.Slot]
	h.late, l.last = h.late|(e.Time-l.last), e.Time
	l.events = append(l.events, e)
}

// sort puts the lists in order if an event came late.
func (h *History) sort() {
	for i := 0; i < len(h.bySlot) && h.late < 0; i++ {
		if l := &h.bySlot[i]; len(l.events) > 1 {
			Sort(l.events)
			l.last = l.events[len(l.events)-1].Time
		}
	}
	h.late = 0
}

func (h *History) decode(layout Layout, record []byte) {
	h.Clear()
	h.grow(layout)
	if len(record) > keptCells*headBytes { // Shrink has given its memory up, and growing by steps would copy it five times
		h.reserve(layout, record)
	}
	for at := 0; at < len(record); {
		slot, time := head(record[at:])
		e := Event{Time: time, Slot: int32(slot), Ref: int32(len(h.cells))}
		if at += headBytes; e.Slot == manySlots {
			long, n := binary.Uvarint(record[at:])
			e.Slot, at = int32(long), at+n
		}
		h.add(e)
		if cells := len(layout[e.Slot].Props); cells == 1 && record[at]-firstCell < 0x80-firstCell { // a frequent text
			h.cells, at = append(h.cells, Cell{int64(record[at] - firstCell), true}), at+1
		} else {
			at = len(record) - len(h.decodeCells(record[at:], cells))
		}
	}
	h.sort()
}

// reserve makes room for the events of a record, and for an eighth more that a change may add.
func (h *History) reserve(layout Layout, record []byte) {
	events := make([]int, len(layout))
	for len(record) > 0 {
		slot, _, size := skim(layout, record)
		events[slot]++
		record = record[size:]
	}
	cells := 0
	for slot, n := range events {
		n += n / 8
		h.bySlot[slot].events = slices.Grow(h.bySlot[slot].events, n)
		cells += n * max(1, len(layout[slot].Props))
	}
	h.cells = slices.Grow(h.cells, cells)
}

func (h *History) decodeCells(record []byte, cells int) []byte {
	if cells == 0 {
		h.cells = append(h.cells, Cell{})
	}
	for range cells {
		v, n := uint64(record[0]), 1
		if v >= 0x80 {
			v, n = binary.Uvarint(record)
		}
		c := Cell{int64(v - firstCell), v != nullCell}
		if v == wideCell {
			c.Bits, n = int64(binary.LittleEndian.Uint64(record[1:])), 9
		}
		h.cells, record = append(h.cells, c), record[n:]
	}
	return record
}

// Sort puts events in total order, of which those at equal times are in order already.
func Sort(events []Event) {
	left := 8 * len(events) // moves: most lists are short or nearly in order
	for i := 1; i < len(events); i++ {
		e, k := events[i], i
		for ; k > 0 && events[k-1].Time > e.Time; k-- {
			events[k] = events[k-1]
		}
		events[k] = e
		if left -= i - k; left < 0 {
			slices.SortFunc(events, Compare)
			return
		}
	}
}
