package eval

import (
	"iter"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
)

// If the join key is a TEXT with few distinct values, the keys of a row's events fit one 64-bit mask. The bit of a key is
// called its class, and is the key modulo maxClasses. With more values, different classes still imply different keys.

// collectClasses sets each row's mask of the key classes among its events of part 1. It returns false if the texts have no
// classes.
func (merge *eventMerge) collectClasses(w *Worker, s *Source, values *[kernel.Rows]uint64) (bool, error) {
	clear(values[:s.n])
	p := &merge.parts[1]
	for c := w.cursor(p.sel, p.win, s.chunk); c.advance(); {
		mark := w.Mark()
		l, taken, ok, err := merge.classesIn(w, &c)
		if !ok || err != nil {
			return false, err
		}
		rows := c.block.Rows()
		if taken == nil && l.u8 != nil {
			classes := l.classes
			for i, code := range l.u8[:len(rows)] {
				values[rows[i]] |= 1 << (classes[code] & 63)
			}
		} else {
			for i := range eventsOfBlock(taken, len(rows)) {
				values[rows[i]] |= l.bit(i)
			}
		}
		w.Release(mark)
	}
	return true, nil
}

// classesIn returns the key classes of a block and its selected events (nil for all). ok is false if the texts have no
// classes.
func (merge *eventMerge) classesIn(w *Worker, c *cursor) (l blockClasses, taken []uint64, ok bool, err error) {
	if !c.selectsWholeBlock() {
		taken, err = c.events()
		if err != nil {
			return l, nil, false, err
		}
	}
	l, ok = merge.blockClasses(w, c)
	return l, taken, ok, w.ctx.Err()
}

// eventsOfBlock yields the set bits of taken, or 0 to n-1 if it is nil.
func eventsOfBlock(taken []uint64, n int) iter.Seq[int] {
	if taken != nil {
		return scan.RowsOf(taken)
	}
	return func(yield func(int) bool) {
		for i := range n {
			if !yield(i) {
				return
			}
		}
	}
}

// blockClasses maps the events of a block to the classes of their keys.
type blockClasses struct {
	classes []uint8 // by code; nil if the code is the key
	u8      []uint8 // codes, where there are no nulls
	values  *column.Chunk
}

// blockClasses returns the classes of a block's values. It returns false if each text would have to be hashed for them.
func (merge *eventMerge) blockClasses(w *Worker, c *cursor) (blockClasses, bool) {
	t := merge.typeOf(c.event)
	values := w.props.all(c.block, t.key)
	if values == nil {
		return blockClasses{}, true
	}
	l := blockClasses{values: values, classes: t.texts.classes}
	if l.classes != nil && l.values.Width() == 1 && l.values.Valid() == nil {
		l.u8 = l.values.U8()
	}
	return l, l.classes != nil || !t.texts.hashed
}

// bit returns the bit of the value of event i, 0 for null.
func (l *blockClasses) bit(i int) uint64 {
	if i < len(l.u8) {
		return 1 << l.classes[l.u8[i]]
	}
	return l.slowBit(i)
}

func (l *blockClasses) slowBit(i int) uint64 {
	if l.values == nil || i >= l.values.Len() || l.values.Null(i) {
		return 0
	}
	if l.classes == nil {
		return 1 << (l.values.Code(i) % maxClasses)
	}
	return 1 << l.classes[l.values.Code(i)]
}
