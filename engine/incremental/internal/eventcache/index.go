// Package eventcache owns a cache of a shard's events by contact. Tiles keep events by time, where finding those of one contact takes a
// pass over its chunk; live segments need them at every write. The cache has only the types, properties and times that its
// Layout names. It is no part of a shard's state: what it lacks is read from the tiles, so answers never depend on what it holds.
package eventcache

import (
	"math"
	"slices"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/tile"
)

// Index is the cache of one shard. It is used by one goroutine at a time, while no change is committed.
type Index struct {
	alloc   *slab.Allocator
	view    *storage.View
	layout  Layout
	version version
	older   map[version]*olderLayout // by version, until Warm has rewritten all records
	clock   int64
	chunks  []*chunk
	bytes   int64
	event   []byte // scratch

	misses    int // passes for single rows since Warm last got on
	replaying bool
}

type chunk struct {
	pages    []page
	versions []version // by row
	misses   int       // passes over the tiles for single rows
	warmed   int       // rows that Warm has gone through

	// No event of a row, of a page or of the chunk is out of reach before these clocks.
	rowExpiry  []second
	pageExpiry []int64
	expiry     int64
}

// New returns an empty cache of a view's events.
func New(alloc *slab.Allocator, view *storage.View) *Index {
	return &Index{alloc: alloc, view: view, version: 1, older: map[version]*olderLayout{}}
}

// Use says what is read from now on, at the clock or later. If records may lack some of that, Load and Warm complete them.
func (x *Index) Use(layout Layout, clock int64) {
	covered := slices.EqualFunc(x.layout, layout, func(old, now Type) bool {
		return old.Event == now.Event && old.Keep == now.Keep && slices.Equal(old.Props, now.Props) && old.since(x.clock) <= now.since(clock)
	})
	if !covered {
		x.older[x.version] = retired(x.layout, x.clock)
		if x.version = x.version%math.MaxUint8 + 1; x.older[x.version] != nil { // all numbers are taken
			x.Free()
		}
		for _, o := range x.older {
			o.match(layout)
		}
		for _, c := range x.chunks {
			c.warmed, c.misses = 0, 0
		}
	} else if !slices.EqualFunc(x.layout, layout, func(old, now Type) bool { return old.From == now.From && old.Reach == now.Reach }) {
		for _, c := range x.chunks {
			c.expireAll()
		}
	}
	x.layout, x.clock = layout, clock
}

// Free empties the cache.
func (x *Index) Free() {
	for len(x.chunks) > 0 {
		x.freeLastChunk()
	}
	clear(x.older)
}

func (x *Index) freeLastChunk() {
	last := len(x.chunks) - 1
	for _, p := range x.chunks[last].pages {
		x.bytes -= int64(cap(p))
		x.alloc.Free(p)
	}
	x.chunks = slices.Delete(x.chunks, last, last+1)
}

// Bytes returns the memory of the records.
func (x *Index) Bytes() int64 { return x.bytes }

// at returns the chunk of a row, with room for it, and the row's place there.
func (x *Index) at(row uint32) (*chunk, int) {
	for int(row>>16) >= len(x.chunks) {
		x.chunks = append(x.chunks, &chunk{expiry: never})
	}
	c, i := x.chunks[row>>16], int(row&0xffff)
	if more := i/pageRows + 1 - len(c.pages); more > 0 {
		c.pages = append(c.pages, make([]page, more)...)
		c.versions = append(c.versions, make([]version, more*pageRows)...)
		c.rowExpiry = append(c.rowExpiry, slices.Repeat([]second{math.MaxUint32}, more*pageRows)...)
		c.pageExpiry = append(c.pageExpiry, slices.Repeat([]int64{never}, more)...)
	}
	return c, i
}

func (x *Index) put(c *chunk, at int, p page) {
	x.bytes += int64(cap(p) - cap(c.pages[at]))
	c.pages[at] = p
}

// Read fills a history with the events of a row. It takes a pass over the chunk unless Load or Warm came before.
func (x *Index) Read(row uint32, into *History) {
	if len(x.layout) == 0 { // records may be left of an earlier one
		into.Clear()
		return
	}
	c, i := x.at(row)
	if c.versions[i] != x.version {
		x.Load([]uint32{row})
	}
	into.decode(x.layout, c.pages[i/pageRows].record(i%pageRows))
}

// Arrival is an event that a change adds.
type Arrival struct {
	Events *tile.Appended
	Place  int
	Slot   int // of its type
}

// ReadMore adds events to a history that the cache has yet to follow. They are in order of arrival, and of types of the layout.
func (x *Index) ReadMore(events []Arrival, into *History) {
	into.grow(x.layout)
	for _, e := range events {
		into.add(Event{e.Events.Time(e.Place), int32(e.Slot), int32(len(into.cells))})
		for _, prop := range x.layout[e.Slot].Props {
			bits, valid := e.Events.Cell(prop, e.Place)
			into.cells = append(into.cells, Cell{bits, valid})
		}
		if len(x.layout[e.Slot].Props) == 0 {
			into.cells = append(into.cells, Cell{})
		}
	}
	into.sort()
}

// Fetch has the records of the first of some rows brought from memory together, and returns how many they are: at least one, and
// more until they have a size in bytes.
func (x *Index) Fetch(rows []uint32, size int) (fetched int) {
	if len(x.layout) == 0 {
		return len(rows)
	}
	for _, row := range rows {
		if c, i := x.at(row); c.pages[i/pageRows] != nil {
			kernel.FetchAll(c.pages[i/pageRows][:pageHead])
		}
	}
	for ; fetched < len(rows) && size > 0; fetched++ {
		c, i := x.at(rows[fetched])
		record := c.pages[i/pageRows].record(i % pageRows)
		kernel.Fetch(record)
		size -= len(record)
	}
	return fetched
}

// Follow brings the cache up to a change that was committed.
func (x *Index) Follow(e *storage.Effects) {
	if len(x.layout) == 0 && x.bytes == 0 {
		x.Free() // the versions of rows would not follow
		return
	}
	for _, row := range e.Created {
		x.empty(row)
	}
	for i := range e.Appended {
		x.add(&e.Appended[i])
	}
	for _, edited := range e.Edited {
		if _, ok := x.layout.Slot(edited.Event); !ok {
			continue
		}
		for _, row := range edited.Rows {
			c, i := x.at(row)
			c.versions[i] = 0
		}
	}
	for _, row := range e.Deleted {
		x.empty(row)
	}
}

func (x *Index) empty(row uint32) {
	c, i := x.at(row)
	c.versions[i] = x.version
	if p := c.pages[i/pageRows]; len(p.record(i%pageRows)) > 0 {
		x.put(c, i/pageRows, p.resized(x.alloc, 1<<(i%pageRows), make([]uint32, pageRows)))
	}
}

func (x *Index) add(a *tile.Appended) {
	slot, ok := x.layout.Slot(a.Event())
	if !ok {
		return
	}
	since := x.layout[slot].since(x.clock)
	for k := range a.Len() {
		c, i := x.at(a.Row(k))
		if c.versions[i] != x.version {
			if o := x.older[c.versions[i]]; a.Time(k) >= o.from(slot) {
				x.extend(c, i, o.Layout, o.types[slot].slot, a, k)
			}
		} else if a.Time(k) >= since {
			x.extend(c, i, x.layout, slot, a, k)
			c.expireAt(i, x.layout[slot].expiry(a.Time(k)))
		}
	}
}

// extend adds event k to record i of a chunk, which has a layout.
func (x *Index) extend(c *chunk, i int, layout Layout, slot int, a *tile.Appended, k int) {
	x.event = appendHead(x.event[:0], slot, a.Time(k))
	for _, prop := range layout[slot].Props {
		cell, ok := a.Cell(prop, k)
		x.event = appendCell(x.event, cell, ok)
	}
	x.put(c, i/pageRows, c.pages[i/pageRows].extended(x.alloc, i%pageRows, x.event))
}
