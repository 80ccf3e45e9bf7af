package eventcache

import (
	"slices"

	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/tile"
)

const (
	// sliceEvents is about how many events one step of warming reads, in 1 to 2 ms. A write may have to wait for all of it.
	sliceEvents = 8 << 10
	// loadSliceEvents is that of a step which a load takes along. Each step passes over the whole chunk, so long ones cost less in all.
	loadSliceEvents = 32 << 10
	// freeMisses is how often a replay of the log, or a load, passes over a chunk for its own rows. Each further pass warms a slice too
	// unless Warm keeps up, so that they do not pay for a pass at every write.
	freeMisses = 8
	// loadRows is from how many missing rows of a chunk a write counts as a load.
	loadRows = 24
	// missesPerSlice is after how many passes another write warms one slice, if Warm has finished none. Somebody waits for it.
	missesPerSlice = 128
)

// Load makes sure of the records of rows, which ascend, with one pass over each chunk that lacks some. It trims those that Warm has not.
func (x *Index) Load(rows []uint32) {
	for len(rows) > 0 && len(x.layout) > 0 {
		k := rows[0] >> 16
		var l *loader
		for ; len(rows) > 0 && rows[0]>>16 == k; rows = rows[1:] {
			if c, i := x.at(rows[0]); c.versions[i] != x.version {
				if l == nil {
					l = loaders.Get().(*loader)
				}
				l.wanted[i>>6] |= 1 << (i & 63)
			} else if c.expiry <= x.clock && c.pageExpiry[i/pageRows] <= x.clock {
				x.trimPage(c, i/pageRows)
			}
		}
		if l == nil {
			continue
		}
		c, bulk := x.chunks[k], x.replaying || kernel.Count(l.wanted[:]) >= loadRows
		if c.misses, x.misses = c.misses+1, x.misses+1; bulk && min(c.misses, x.misses) > freeMisses {
			c.warmed = x.wantSlice(l, int(k), loadSliceEvents)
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

// Warm loads a slice of what the cache lacks, or trims one. It returns false if there is nothing to do. It asks proceed
// every few µs, and gives the slice up if that is false. Then, and only then, the index may have been used during proceed.
func (x *Index) Warm(proceed func() bool) bool {
	x.replaying = false
	if len(x.layout) == 0 && len(x.chunks) > 0 {
		for had := x.bytes; x.bytes == had && len(x.chunks) > 0; { // new contacts bring empty chunks back
			x.freeLastChunk()
		}
		return true
	}
	for k := 0; k < x.view.Chunks() && len(x.layout) > 0; k++ {
		c, _ := x.at(uint32(k) << 16)
		if c.warmed < x.view.ChunkLen(k) {
			l := loaders.Get().(*loader)
			if warmed := x.wantSlice(l, k, sliceEvents); x.search(l, k, proceed) {
				x.store(l, k)
				c.warmed, x.misses = warmed, 0
			} else {
				l.discard()
			}
			return true
		}
	}
	clear(x.older)
	x.misses = 0
	if i := slices.IndexFunc(x.chunks, func(c *chunk) bool { return c.expiry <= x.clock }); i >= 0 {
		if proceed() {
			x.trimSlice(x.chunks[i])
		}
		return true
	}
	return false
}

// wantSlice adds the next rows of a chunk's warming, with about so many events, to those that are loaded, and returns how far it is
// with them.
func (x *Index) wantSlice(l *loader, k, wanted int) (warmed int) {
	events := 0
	for i := range x.layout {
		if t := x.view.Tile(x.layout[i].Event, k); t != nil {
			events += t.About(x.layout[i].since(x.clock), tile.MaxTime)
		}
	}
	live := x.view.Live(k)[:kernel.Words(x.view.ChunkLen(k))]
	c, _ := x.at(uint32(k<<16 + x.view.ChunkLen(k) - 1))
	to := min(len(live), c.warmed/64+1+len(live)*wanted/(events+1))
	if x.replaying {
		to = len(live)
	}
	for w := c.warmed / 64; w < to; w++ {
		for i := range scan.BitsOf(live[w]) {
			if c.versions[w<<6+i] != x.version {
				l.wanted[w] |= 1 << i
			}
		}
	}
	if to == len(live) {
		return schema.ChunkRows // rows to come begin with empty records
	}
	return to * 64
}
