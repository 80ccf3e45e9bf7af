package eventcache

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/tile"
)

// Events returns how many events of the layout's types a row has, of any time.
func (l Layout) Events(view *storage.View, row uint32) (n int) {
	for i := range l {
		if t := view.Tile(l[i].Event, int(row>>16)); t != nil {
			n += int(t.Life().Count(uint16(row)))
		}
	}
	return n
}

// Search fills a history with what a layout names of a row's events, from the tiles alone. It is for readers, who have no Index.
func (h *History) Search(view *storage.View, layout Layout, row uint32, clock int64) {
	l := loaders.Get().(*loader)
	defer l.release()
	h.Clear()
	h.grow(layout)
	for slot := range layout {
		t := view.Tile(layout[slot].Event, int(row>>16))
		if t == nil {
			continue
		}
		// From the newest block backwards, until the row has no more events or the layout reaches no further.
		since, left := layout[slot].since(clock), int(t.Life().Count(uint16(row)))
		blocks := t.Blocks()[t.From(since):]
		for i := len(blocks) - 1; i >= 0 && left > 0; i-- {
			blocks[max(i-1, 0)].Fetch(0)
			left -= h.searchBlock(l, blocks[i], slot, &layout[slot], uint16(row), since)
		}
	}
	h.sort()
}

// searchBlock adds the events that a row has in a block from an instant on, and returns how many it has there of any time.
func (h *History) searchBlock(l *loader, b tile.Block, slot int, t *Type, row uint16, since int64) (found int) {
	words := kernel.Words(b.Len())
	l.hits = slices.Grow(l.hits[:0], words)[:words]
	if kernel.Range16(l.hits, b.Rows(), row, row); !kernel.Any(l.hits) {
		return 0
	}
	for i := range scan.RowsOf(l.hits) {
		if found++; b.Time(i) < since {
			continue
		}
		h.add(Event{Time: b.Time(i), Slot: int32(slot), Ref: int32(len(h.cells))})
		for p, prop := range t.Props {
			bits, valid := l.cell(b, p, prop, i)
			h.cells = append(h.cells, Cell{bits, valid})
		}
		if len(t.Props) == 0 { // Ref must differ from event to event
			h.cells = append(h.cells, Cell{})
		}
	}
	return found
}
