package eventcache

import (
	"cmp"
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// loader is the scratch of one pass over a chunk. Between uses wanted and sizes are zero.
type loader struct {
	wanted [kernel.RowWords]uint64
	sizes  [schema.ChunkRows]uint32 // of each row's record; while they are written, where the next event goes in its page
	rows   []uint16                 // of wanted
	kept   []int64                  // by slot: events from this instant on come from the rows' records, earlier ones from the tiles
	timed  []int64                  // by slot: from this instant on the records have at least the times
	spans  []scan.Span              // in which the tiles are searched for one slot, ascending
	former History                  // of such a record
	found  []found
	bytes  []byte // the events that were found
	match  func(hits []uint64, rows []uint16)
	hits   []uint64
	props  []tile.PropReader
}

type found struct{ row, size uint32 }

var loaders = sync.Pool{New: func() any { return new(loader) }}

// matcher returns what finds the wanted rows in a block, and maybe others. A write wants a few and Warm most of a range, and
// comparing with those is several times as quick as looking each row up.
func (l *loader) matcher() func(hits []uint64, rows []uint16) {
	switch n := len(l.rows); {
	case n > 0 && int(l.rows[n-1]-l.rows[0]) < 2*n:
		return func(hits []uint64, rows []uint16) { kernel.Range16(hits, rows, l.rows[0], l.rows[n-1]) }
	case n > 0 && n <= kernel.MostFew:
		var few kernel.Table16
		for _, row := range l.rows {
			few.Add(row)
		}
		return func(hits []uint64, rows []uint16) { kernel.Few16(hits, rows, &few) }
	}
	return func(hits []uint64, rows []uint16) { kernel.GatherBits(hits, &l.wanted, rows) }
}

// discard gives a loader back without storing what it has found.
func (l *loader) discard() {
	clear(l.wanted[:])
	clear(l.sizes[:])
	l.release()
}

// release gives the loader back, without its pointers into the view.
func (l *loader) release() {
	for i := range l.props {
		l.props[i].Reset()
	}
	loaders.Put(l)
}

// search finds the events of the wanted rows of a chunk, unless proceed stops it.
func (x *Index) search(l *loader, k int, proceed func() bool) (complete bool) {
	l.rows = kernel.AppendRows(l.rows[:0], l.wanted[:])
	l.found, l.bytes, l.match = l.found[:0], l.bytes[:0], l.matcher()
	someKept := x.findKept(l, x.chunks[k])
	return x.searchTiles(l, k, proceed) && (!someKept || x.searchRecords(l, x.chunks[k], proceed))
}

// findKept finds what the records of all wanted rows have, and says whether that is anything.
func (x *Index) findKept(l *loader, c *chunk) bool {
	l.kept = l.kept[:0]
	for slot := range x.layout {
		l.kept = append(l.kept, x.layout[slot].since(x.clock))
	}
	l.timed = append(l.timed[:0], l.kept...)
	for n, row := range l.rows {
		if v := c.versions[row]; n == 0 || v != c.versions[l.rows[n-1]] {
			for slot := range l.kept {
				l.kept[slot], l.timed[slot] = max(l.kept[slot], x.older[v].wholeFrom(slot)), max(l.timed[slot], x.older[v].from(slot))
			}
		}
	}
	return slices.Min(l.kept) != never
}

func (x *Index) searchTiles(l *loader, k int, proceed func() bool) (complete bool) {
	for slot := range x.layout {
		t, since := x.view.Tile(x.layout[slot].Event, k), x.layout[slot].since(x.clock)
		if t == nil || l.kept[slot] == since {
			continue
		}
		x.findSpans(l, x.chunks[k], slot, since)
		blocks, i := t.Blocks(), 0
		for _, span := range l.spans {
			for i = max(i, t.From(span.Lo)); i < len(blocks) && blocks[i].MinTime() <= span.Hi; i++ {
				if !proceed() {
					return false
				}
				blocks[min(i+1, len(blocks)-1)].Fetch(0)
				l.read(blocks[i], slot, x.layout[slot].Props, since)
			}
		}
	}
	return true
}

// findSpans finds where the events may lie that are not kept. If a few records lack only a property, their times name the blocks.
func (x *Index) findSpans(l *loader, c *chunk, slot int, since int64) {
	l.spans = append(l.spans[:0], scan.Span{Lo: since, Hi: l.kept[slot] - 1})
	if l.timed[slot] == l.kept[slot] || len(l.rows) >= loadRows {
		return
	}
	l.spans[0].Hi = l.timed[slot] - 1
	for _, row := range l.rows {
		o := x.decodeFormer(l, c, row)
		for _, e := range l.former.Of(o.types[slot].slot) {
			if e.Time >= l.timed[slot] {
				l.spans = append(l.spans, scan.Span{Lo: e.Time, Hi: e.Time})
			}
		}
	}
	slices.SortFunc(l.spans[1:], func(a, b scan.Span) int { return cmp.Compare(a.Lo, b.Lo) })
}

// decodeFormer reads the record of a row that has an older layout, and returns that.
func (x *Index) decodeFormer(l *loader, c *chunk, row uint16) *olderLayout {
	o := x.older[c.versions[row]]
	l.former.decode(o.Layout, c.pages[row/pageRows].record(int(row%pageRows)))
	return o
}

// searchRecords takes the events that are kept out of records of older layouts.
func (x *Index) searchRecords(l *loader, c *chunk, proceed func() bool) (complete bool) {
	for n, row := range l.rows {
		if n%256 == 0 && !proceed() {
			return false
		}
		o, from := x.decodeFormer(l, c, row), len(l.bytes)
		for slot := range o.types {
			if l.kept[slot] != never {
				l.keep(slot, &o.types[slot])
			}
		}
		l.note(row, from)
	}
	return true
}

func (l *loader) keep(slot int, t *olderType) {
	for _, e := range l.former.Of(t.slot) {
		if e.Time < l.kept[slot] {
			continue
		}
		l.bytes = appendHead(l.bytes, slot, e.Time)
		for _, i := range t.cells {
			cell := l.former.Cell(e, i)
			l.bytes = appendCell(l.bytes, cell.Bits, cell.Valid)
		}
	}
}

// note says that the bytes from a place on are events of a row.
func (l *loader) note(row uint16, from int) {
	if size := uint32(len(l.bytes) - from); size > 0 {
		l.found = append(l.found, found{uint32(row), size})
		l.sizes[row] += size
	}
}

// store makes records of what search has found, and gives the loader back.
func (x *Index) store(l *loader, k int) {
	c := x.chunks[k]
	l.eachPage(func(at int, which uint32, sizes []uint32) {
		p := c.pages[at].resized(x.alloc, which, sizes)
		x.put(c, at, p)
		for i := 0; i < pageRows && p != nil; i++ {
			from, _ := p.bounds(i)
			sizes[i] = uint32(from)
		}
	})
	rest := l.bytes
	for _, f := range l.found {
		copy(c.pages[f.row/pageRows][l.sizes[f.row]:], rest[:f.size])
		l.sizes[f.row] += f.size
		rest = rest[f.size:]
	}
	l.eachPage(func(_ int, _ uint32, sizes []uint32) { clear(sizes) })
	for _, row := range l.rows {
		c.versions[row], l.wanted[row>>6] = x.version, 0
		x.trim(c, int(row)) // which finds its expiry
	}
	l.release()
}

// eachPage calls f for the pages that have wanted rows.
func (l *loader) eachPage(f func(at int, which uint32, sizes []uint32)) {
	for rows := l.rows; len(rows) > 0; {
		at := int(rows[0] / pageRows)
		which := uint32(l.wanted[at/2] >> (at % 2 * pageRows))
		f(at, which, l.sizes[at*pageRows:][:pageRows])
		rows = rows[bits.OnesCount32(which):]
	}
}

// read notes the events that wanted rows have in a block.
func (l *loader) read(b tile.Block, slot int, props []schema.PropID, since int64) {
	rows := b.Rows()
	l.hits = slices.Grow(l.hits[:0], kernel.Words(len(rows)))[:kernel.Words(len(rows))]
	l.match(l.hits, rows)
	for w, word := range l.hits {
		for ; word != 0; word &= word - 1 {
			i := w<<6 + bits.TrailingZeros64(word)
			time := b.Time(i)
			if time < since || time >= l.kept[slot] || l.wanted[rows[i]>>6]>>(rows[i]&63)&1 == 0 {
				continue
			}
			from := len(l.bytes)
			l.bytes = appendHead(l.bytes, slot, time)
			for p, prop := range props {
				cell, ok := l.cell(b, p, prop, i)
				l.bytes = appendCell(l.bytes, cell, ok)
			}
			l.note(rows[i], from)
		}
	}
}

func (l *loader) cell(b tile.Block, p int, prop schema.PropID, i int) (int64, bool) {
	if prop == schema.PropEventID && b.IDs() != nil {
		return int64(b.IDs()[i]), b.IDs()[i] != 0
	}
	for len(l.props) <= p {
		l.props = append(l.props, tile.PropReader{})
	}
	values, position := l.props[p].At(b, prop, i)
	if values == nil {
		return 0, false
	}
	return values.Cell(position), true
}
