package tile

import (
	"slices"

	"github.com/musterdb/muster/storage/column"
)

// In an image of plainVersion each property has a dictionary of its own, as a list of texts. Of a shared dictionary it gets
// the texts that its events hold, in their order, and its blocks are written with the codes that they have there.

// dictSection is how many bytes of texts a section of a dictionary holds at most, one text apart.
const dictSection = 1 << 20

func (w *imageWriter) writePlainDicts(t *eventType, slots []int) {
	w.recoded = map[uint16]*codeRanks{}
	for i, marks := range t.lens() {
		p := &t.info.props[i]
		if slots[i] < 0 {
			continue
		}
		var ranks *codeRanks
		if p.shared {
			ranks = ranksOf(t, uint16(i), marks.texts.Len())
			w.recoded[uint16(i)] = ranks
		}
		w.writePlainDict(slots[i], dictOfSets, p.sets, marks.sets, nil)
		w.writePlainDict(slots[i], dictOfTexts, p.texts, marks.texts, ranks)
	}
}

// writePlainDict writes the texts of a state; only those that have a rank, unless ranks is nil.
func (w *imageWriter) writePlainDict(slot int, which uint8, d *column.Dict, m column.DictMark, ranks *codeRanks) {
	var texts imageWriter
	for code, end := uint32(0), uint32(m.Len()); code < end && w.err == nil; {
		texts.buf = texts.buf[:0]
		count := uint32(0)
		for ; code < end && len(texts.buf) < dictSection; code++ {
			if ranks == nil || ranks.has(code) {
				text := d.ImageText(m, code)
				texts.u32(uint32(len(text)))
				texts.buf = append(texts.buf, text...)
				count++
			}
		}
		w.u16(uint16(slot))
		w.u8(which)
		w.u32(count)
		raw(w, texts.buf)
		w.section(secDict)
	}
}

// ranksOf numbers the codes that the events of a property hold, of a dictionary with so many.
func ranksOf(t *eventType, slot uint16, codes int) *codeRanks {
	used := column.CodeBits(codes)
	for _, tile := range t.tiles {
		if tile == nil {
			continue
		}
		for _, b := range tile.blocks {
			b.h.markCodes(used, slot, onHeap)
		}
	}
	if codes > 0 && !slices.ContainsFunc(used, func(word uint64) bool { return word != 0 }) {
		used[0] = 1 // a vector of nulls alone has the bound 0, which must be a code
	}
	return newCodeRanks(used)
}

// recode returns the description and the values that a vector has with ranks for its codes. They are valid until the next call.
func (w *imageWriter) recode(h *header, l *vector, ranks *codeRanks) (vector, []byte) {
	c := &w.scratch.cells
	c.load(h, l, w.scratch.all(int(h.n)))
	var top uint64
	for i, code := range c.v {
		if c.ok[i] != 0 {
			c.v[i] = uint64(ranks.of(uint32(code)))
			top = max(top, c.v[i])
		}
	}
	stored := vector{width: max(1, widthFor(top)), flags: l.flags, max: int64(top)}
	w.values = w.values[:0]
	for _, rank := range c.v {
		for k := range stored.width {
			w.values = append(w.values, byte(rank>>(8*k)))
		}
	}
	return stored, w.values
}

func (r *imageReader) readPlainDict() {
	_, d := r.dictOfSection()
	n := int(r.u32())
	if r.version > plainVersion {
		r.fail("a plain dictionary in version %d", r.version)
	}
	if r.bad != "" {
		return
	}
	defer d.Reclaim()
	for range n {
		text := r.take(int(r.u32()))
		if r.bad != "" {
			return
		}
		if column.IsForgotten(text) {
			d.AddForgotten()
			continue
		}
		if was := d.Len(); int(d.Add(text)) != was {
			r.fail("a text is there twice")
			return
		}
	}
}
