package past

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

const (
	// sliceEvents is about how many events one step of warming reads, in some 3 ms. Its last quarter cannot be given up.
	sliceEvents = 32 << 10
	// freeMisses is how often a replay of the log, or a load, passes over a chunk for its own rows. Each further pass warms a slice too
	// unless Warm keeps up, so that they do not pay for a pass at every write.
	freeMisses = 8
	// loadRows is from how many missing rows of a chunk a write counts as a load.
	loadRows = 24
	// missesPerSlice is after how many passes another write warms one slice, if Warm has finished none. Somebody waits for it.
	missesPerSlice = 32
	// renewEvery is after how many ms records are read anew, which drops the events that no window reaches any more.
	renewEvery = calendar.Day
)

// Load makes sure of the records of rows, which ascend, with one pass over each chunk that lacks some.
func (x *Index) Load(rows []uint32) {
	for len(rows) > 0 && len(x.layout) > 0 {
		k := rows[0] >> 16
		var l *loader
		for ; len(rows) > 0 && rows[0]>>16 == k; rows = rows[1:] {
			if c, i := x.at(rows[0]); !c.has(i) {
				if l == nil {
					l = loaders.Get().(*loader)
				}
				l.wanted[i>>6] |= 1 << (i & 63)
			}
		}
		if l == nil {
			continue
		}
		x.freeStale()
		c, bulk := x.chunks[k], x.replaying || kernel.Count(l.wanted[:]) >= loadRows
		if c.misses, x.misses = c.misses+1, x.misses+1; bulk && min(c.misses, x.misses) > freeMisses {
			c.warmed = x.wantSlice(l, int(k))
		}
		x.search(l, int(k), always)
		if x.store(l, int(k)); !bulk && x.misses >= missesPerSlice {
			x.Warm(always)
		}
	}
}

func always() bool { return true }

// Replaying says that nobody waits for writes until Warm is called. A slice is a whole chunk so long, which is quicker in all.
func (x *Index) Replaying() { x.replaying = true }

// Warm loads a slice of what the cache lacks or has had for long. It returns false if there is nothing to do. It asks proceed
// every few µs, and gives the slice up if that is false.
func (x *Index) Warm(proceed func() bool) bool {
	x.replaying = false
	if len(x.stale) > 0 {
		x.freeStale()
		return true
	}
	for k := 0; k < x.view.Chunks() && len(x.layout) > 0; k++ {
		c, _ := x.at(uint32(k) << 16)
		if x.clock-c.since > renewEvery {
			c.since, c.warmed = x.clock, 0
		}
		if c.warmed < x.view.ChunkLen(k) {
			l := loaders.Get().(*loader)
			if warmed := x.wantSlice(l, k); x.search(l, k, proceed) {
				x.store(l, k)
				c.warmed, x.misses = warmed, 0
			} else {
				l.discard()
			}
			return true
		}
	}
	return false
}

// wantSlice adds the next rows of a chunk's warming to those that are loaded, and returns how far it is with them.
func (x *Index) wantSlice(l *loader, k int) (warmed int) {
	events := 0
	for i := range x.layout {
		if t := x.view.Tile(x.layout[i].Event, k); t != nil {
			events += t.About(x.layout[i].since(x.clock), tile.MaxTime)
		}
	}
	live := x.view.Live(k)[:kernel.Words(x.view.ChunkLen(k))]
	c, _ := x.at(uint32(k<<16 + x.view.ChunkLen(k) - 1))
	to := min(len(live), c.warmed/64+1+len(live)*sliceEvents/(events+1))
	if x.replaying {
		to = len(live)
	}
	for w := c.warmed / 64; w < to; w++ {
		l.wanted[w] |= live[w]
	}
	if to == len(live) {
		return schema.ChunkRows // rows to come begin with empty records
	}
	return to * 64
}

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
