package past

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

// loader is the scratch of one pass over a chunk. Between uses wanted and sizes are zero.
type loader struct {
	wanted [kernel.RowWords]uint64
	sizes  [schema.ChunkRows]uint32 // of each row's record; while they are written, where the next event goes in its page
	rows   []uint16                 // of wanted
	found  []found
	bytes  []byte // the events that were found
	match  func(hits []uint64, rows []uint16)
	hits   []uint64
	props  []column.Chunk
	valid  []bool // of props
}

type found struct{ row, size uint32 }

var loaders = sync.Pool{New: func() any { return new(loader) }}

// matcher returns what finds the wanted rows in a block. A write wants a few and Warm a range, and comparing with those is several
// times as quick as looking each row up.
func (l *loader) matcher() func(hits []uint64, rows []uint16) {
	l.rows = kernel.AppendRows(l.rows[:0], l.wanted[:])
	switch n := len(l.rows); {
	case n > 0 && int(l.rows[n-1]-l.rows[0]) == n-1:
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
	loaders.Put(l)
}

// search finds the events of the wanted rows in the tiles of a chunk, unless proceed stops it.
func (x *Index) search(l *loader, k int, proceed func() bool) (complete bool) {
	l.found, l.bytes, l.match = l.found[:0], l.bytes[:0], l.matcher()
	for slot := range x.layout {
		if t := x.view.Tile(x.layout[slot].Event, k); t != nil {
			since := x.layout[slot].since(x.clock)
			blocks := t.Blocks()[t.From(since):]
			for i, b := range blocks {
				if !proceed() {
					return false
				}
				blocks[min(i+1, len(blocks)-1)].Fetch(0)
				l.read(b, slot, x.layout[slot].Props, since)
			}
		}
	}
	return true
}

// store makes records of what search has found, and gives the loader back.
func (x *Index) store(l *loader, k int) {
	c := x.chunks[k]
	l.eachPage(len(c.pages), func(at int, which uint32, sizes []uint32) {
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
	l.eachPage(len(c.pages), func(_ int, _ uint32, sizes []uint32) { clear(sizes) })
	for w := range c.loaded {
		c.loaded[w] |= l.wanted[w]
		l.wanted[w] = 0
	}
	loaders.Put(l)
}

// eachPage calls f for the pages that have wanted rows.
func (l *loader) eachPage(pages int, f func(at int, which uint32, sizes []uint32)) {
	for at := range pages {
		if which := uint32(l.wanted[at/2] >> (at % 2 * pageRows)); which != 0 {
			f(at, which, l.sizes[at*pageRows:][:pageRows])
		}
	}
}

// read notes the events that wanted rows have in a block.
func (l *loader) read(b tile.Block, slot int, props []schema.PropID, since int64) {
	rows, opened := b.Rows(), false
	l.hits = slices.Grow(l.hits[:0], kernel.Words(len(rows)))[:kernel.Words(len(rows))]
	l.match(l.hits, rows)
	for w, word := range l.hits {
		for ; word != 0; word &= word - 1 {
			i := w<<6 + bits.TrailingZeros64(word)
			time := b.Time(i)
			if time < since {
				continue
			}
			if !opened {
				l.open(b, props)
				opened = true
			}
			from := len(l.bytes)
			l.bytes = appendHead(l.bytes, slot, time)
			for p, prop := range props {
				cell, ok := l.cell(b, p, prop, i)
				l.bytes = appendCell(l.bytes, cell, ok)
			}
			f := found{uint32(rows[i]), uint32(len(l.bytes) - from)}
			l.found = append(l.found, f)
			l.sizes[f.row] += f.size
		}
	}
}

func (l *loader) open(b tile.Block, props []schema.PropID) {
	if len(l.props) < len(props) {
		l.props, l.valid = make([]column.Chunk, len(props)), make([]bool, len(props))
	}
	for p, prop := range props {
		l.valid[p] = b.PropInto(prop, &l.props[p])
	}
}

func (l *loader) cell(b tile.Block, p int, prop schema.PropID, i int) (int64, bool) {
	if prop == schema.PropEventID && b.IDs() != nil {
		return int64(b.IDs()[i]), b.IDs()[i] != 0
	}
	if !l.valid[p] || l.props[p].Null(i) {
		return 0, false
	}
	return l.props[p].Cell(i), true
}
