package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/internal/splitmix"
	"github.com/musterdb/muster/storage/schema"
)

// Ref is one event of a timeline.
type Ref struct {
	Event schema.EventID
	Time  int64 // ms
	Block Block
	Index int // of the event in the block
}

// Timeline appends the events of a row in the total order: time, event type, arrival.
func (v *View) Timeline(dst []Ref, row uint32) []Ref {
	from := len(dst)
	for i := range v.types {
		t := v.Tile(v.types[i].info.id, int(row>>16))
		if t == nil || t.life.Count(uint16(row)) == 0 {
			continue
		}
		for _, b := range t.blocks {
			for j := range placesOf(b.Rows(), uint16(row)) {
				dst = append(dst, Ref{v.types[i].info.id, b.Time(j), b, j})
			}
		}
	}
	// Types came in their order and events of one time in order of arrival: a stable sort keeps both.
	slices.SortStableFunc(dst[from:], func(a, b Ref) int {
		switch {
		case a.Time < b.Time:
			return -1
		case a.Time > b.Time:
			return 1
		}
		return 0
	})
	return dst
}

// AddHashes adds to sums[row] a hash of the events of each row of a chunk, whatever their layout: of their
// types, times, ids and properties that are not null, and of the order of those of one type and time. A
// row without events gets nothing added. Rows at or beyond len(sums) are left out.
func (v *View) AddHashes(chunk int, sums []uint64) {
	var sorter TimeSorter
	rolling := make([]uint64, len(sums))
	for i := range v.types {
		t := v.Tile(v.types[i].info.id, chunk)
		if t == nil {
			continue
		}
		clear(rolling)
		for _, b := range t.blocks {
			b.h.roll(rolling, v.types[i].info, &sorter)
		}
		for row, h := range rolling {
			if h != 0 {
				sums[row] += splitmix.Mix(h ^ splitmix.Mix(uint64(v.types[i].info.id)))
			}
		}
	}
}

// roll takes the block's events, by time and arrival, into the rows' hashes.
func (h *header) roll(rolling []uint64, now *typeInfo, sorter *TimeSorter) {
	sums := make([]uint64, h.n)
	h.allContents(sums, now)
	if h.info.object {
		h.rollObjects(rolling, sums)
		return
	}
	rows := h.rows()
	for _, e := range sorter.Order(Block{h}) {
		if r := int(rows[e]); r < len(rolling) {
			rolling[r] = splitmix.Mix(rolling[r]*0x9E3779B97F4A7C15+sums[e]+splitmix.Mix(uint64(h.time(int(e))))) | 1
		}
	}
}

// ObjectsOf returns a row's objects of one type, by their ids.
func (v *View) ObjectsOf(event schema.EventID, row uint32) map[string]Ref {
	found := map[string]Ref{}
	t := v.Tile(event, int(row>>16))
	if t == nil || !t.object || t.life.Count(uint16(row)) == 0 {
		return found
	}
	b := t.blocks[t.begun(placeOf(row))-1]
	var ids PropReader
	for i := range placesOf(b.Rows(), uint16(row)) {
		c, at := ids.At(b, b.h.info.props[objectSlot].id, i)
		found[string(c.Text(at))] = Ref{Event: event, Block: b, Index: i}
	}
	return found
}
