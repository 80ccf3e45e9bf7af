package tile

import (
	"time"

	"github.com/musterdb/muster/storage/schema"
)

const (
	scanBelow   = 32 // a block with fewer events is searched without an index
	scansBefore = 4  // so often a block is searched in the course of a batch before it gets an index
	together    = 64 // events whose places in a table are brought from memory at once

	// Indexes may take this much and half of the shard's memory; beyond, all are dropped and built again
	// when asked for.
	indexBytes = 16 << 20
)

// index finds the events of one block by id and row: a hash table of a power of two slots, at most three
// quarters full. A slot is 0 or, in its upper half, a tag of the hash, which saves most looks at the block,
// and in its lower half event + 1. It is a cache of the writer, no part of the state.
type index struct {
	n     uint32 // events of the block that it holds
	used  uint32 // the cache's age when it was last asked for
	short []uint32
	long  []uint64 // instead of short from 2^16 slots on
}

type indexKey struct {
	tileKey
	span uint32
}

// indexCache holds the indexes of a shard's blocks.
type indexCache struct {
	byBlock map[indexKey]*index
	bytes   int
	age     uint32 // rises with every Maintain
}

func hashOf(id uint64, row uint16) uint64 {
	x := (id ^ uint64(row)*0x9E3779B97F4A7C15) * 0xD6E8FEB86659FD93
	return x ^ x>>32
}

// get returns the index of a block, up to date.
func (c *indexCache) get(key indexKey, h *header) *index {
	x := c.byBlock[key]
	if x == nil {
		x = &index{}
		if c.byBlock == nil {
			c.byBlock = map[indexKey]*index{}
		}
		c.byBlock[key] = x
	}
	x.used = c.age
	c.bytes += x.sync(h)
	return x
}

// trim drops all indexes when they take too much of a shard that takes total bytes.
func (c *indexCache) trim(total int64) {
	if int64(c.bytes) > indexBytes+total/2 {
		c.byBlock, c.bytes = nil, 0
	}
}

// ageing drops the indexes that were not asked for since the Maintain before the last.
func (c *indexCache) ageing() {
	for key, x := range c.byBlock {
		if x.used+1 < c.age {
			c.drop(key)
		}
	}
	c.age++
}

func (c *indexCache) drop(key indexKey) {
	if x := c.byBlock[key]; x != nil {
		c.bytes -= x.bytes()
		delete(c.byBlock, key)
	}
}

// dropTile drops the indexes of a tile's blocks.
func (c *indexCache) dropTile(key tileKey) {
	for k := range c.byBlock {
		if k.tileKey == key {
			c.drop(k)
		}
	}
}

func (x *index) bytes() int { return 4*len(x.short) + 8*len(x.long) }

// sync brings an index up to its block and returns by how many bytes it grew.
func (x *index) sync(h *header) int {
	was := x.bytes()
	if have := len(x.short) + len(x.long); 4*int(h.n) > 3*have {
		size := max(64, have)
		for 2*size < 3*int(h.n) {
			size *= 2
		}
		x.n, x.short, x.long = 0, nil, nil
		if size < 1<<16 {
			x.short = make([]uint32, size)
		} else {
			x.long = make([]uint64, size)
		}
	}
	if x.short != nil {
		fill(x.short, h, x.n, 16)
	} else {
		fill(x.long, h, x.n, 32)
	}
	x.n = h.n
	return x.bytes() - was
}

func fill[T uint32 | uint64](slots []T, h *header, from uint32, half int) {
	ids, rows, mask := h.ids(), h.rows(), uint64(len(slots)-1)
	for e := from; e < h.n; e++ {
		if ids[e] == 0 {
			continue
		}
		hash := hashOf(ids[e], rows[e])
		p := hash & mask
		for slots[p] != 0 {
			p = (p + 1) & mask
		}
		slots[p] = T(hash>>(64-half)<<half) | T(e+1)
	}
}

// near says whether two instants are no farther apart than within.
func near(a, b, within int64) bool { return a-b <= within && b-a <= within }

// holds says whether the block has an event of the row with that id near an instant.
func (x *index) holds(h *header, w wanted) bool {
	if x.short != nil {
		return probe(x.short, h, w, 16)
	}
	return probe(x.long, h, w, 32)
}

func probe[T uint32 | uint64](slots []T, h *header, w wanted, half int) bool {
	ids, rows, mask := h.ids(), h.rows(), uint64(len(slots)-1)
	tag := T(w.hash >> (64 - half))
	for p := w.hash & mask; slots[p] != 0; p = (p + 1) & mask {
		if slots[p]>>half != tag {
			continue
		}
		e := slots[p]&(1<<half-1) - 1
		if ids[e] == w.id && rows[e] == w.row && near(h.time(int(e)), w.ms, w.within) && w.compare.matchesStored(h, int(e)) {
			return true
		}
	}
	return false
}

// scanID is what holds is without an index.
func (h *header) scanID(w wanted) bool {
	ids := h.ids()
	for i, row := range h.rows() {
		if row == w.row && ids[i] == w.id && near(h.time(i), w.ms, w.within) && w.compare.matchesStored(h, i) {
			return true
		}
	}
	return false
}

// wanted is an event that the tile may hold already.
type wanted struct {
	id, hash uint64
	ms       int64
	within   int64 // ms that an event with the same id may be away to be the same one
	row      uint16
	compare  *comparer // nil if the id alone makes it the same one
}

// unique returns the events that are no duplicates, in order: of those that repeat each other the first
// to arrive stays. compare may be nil.
func (tx *Tx) unique(d *draft, b *Batch, events []uint32, compare *comparer) []uint32 {
	scr := tx.s.scr
	size := 16
	for size < 2*len(events) {
		size *= 2
	}
	scr.batch = resize(scr.batch, size)
	clear(scr.batch)
	l := lookup{tx: tx, d: d, table: tx.idTable(d, len(events)), blocks: make([]searched, len(d.blocks))}
	w := wanted{within: b.within(), compare: compare}
	keep := scr.keep[:0]
	for i, e := range events {
		if i%together == 0 && l.table != nil {
			l.table.fetch(b, events[i:min(i+together, len(events))])
		}
		w.id, w.row, w.ms = b.IDs[e], uint16(b.Rows[e]), b.Times[e]
		if w.id != 0 {
			w.hash = hashOf(w.id, w.row)
			if compare != nil {
				compare.begin(e)
			}
			if seen(scr.batch, b, e, w) || l.holds(w) {
				continue
			}
			if compare != nil && compare.foundID && !compare.check.KeepsConflicts {
				compare.reject()
				continue
			}
			remember(scr.batch, w.hash, e)
		}
		keep = append(keep, e)
	}
	scr.keep = keep
	return keep
}

// within returns how far apart (ms) two events with one id may be to be the same one.
func (b *Batch) within() int64 {
	if b.NearIDs {
		return int64(schema.NearIDs / time.Millisecond)
	}
	return MaxTime
}

// seen says whether an event repeats one of the batch that was kept.
func seen(table []uint32, b *Batch, e uint32, w wanted) bool {
	mask := uint64(len(table) - 1)
	for p := w.hash & mask; table[p] != 0; p = (p + 1) & mask {
		o := table[p] - 1
		if b.IDs[o] == w.id && b.Rows[o] == b.Rows[e] && near(b.Times[o], w.ms, w.within) && w.compare.matchesEarlier(o) {
			return true
		}
	}
	return false
}

func remember(table []uint32, hash uint64, e uint32) {
	mask := uint64(len(table) - 1)
	p := hash & mask
	for table[p] != 0 {
		p = (p + 1) & mask
	}
	table[p] = e + 1
}

// lookup asks one tile for the events of a batch.
type lookup struct {
	tx     *Tx
	d      *draft
	table  *idTable   // nil if the tile has so few events that its blocks are searched
	blocks []searched // of the draft
}

// searched is how a block is searched in the course of one lookup.
type searched struct {
	index *index
	scans int
}

// holds says whether the tile has the event. If not, the event's id is in the table afterwards.
func (l *lookup) holds(w wanted) bool {
	if l.table == nil {
		for i := range l.d.blocks {
			if h := l.d.blocks[i].h; h.has(flagIDs) && h.scanID(w) {
				return true
			}
		}
		return false
	}
	t, span, known := l.table, spanOf(w.ms), false
	p, tag := t.home(w.hash), tagOf(w.hash)
	for ; t.slots[p] != 0; p = t.next(p) {
		if uint16(t.slots[p]) != tag {
			continue
		}
		at := t.slots[p] >> 16
		if l.block(at, w) {
			return true
		}
		known = known || at == span
	}
	if !known {
		t.slots[p] = span<<16 | uint32(tag)
		t.used++
	}
	return false
}

// block says whether the block of a span of 2^16 s has the event.
func (l *lookup) block(span uint32, w wanted) bool {
	i := after(l.d.starts, span) - 1
	if i < 0 || l.d.blocks[i].h.spanEnd() <= span || !l.d.blocks[i].h.has(flagIDs) {
		return false // what was there is gone
	}
	h, b := l.d.blocks[i].h, &l.blocks[i]
	if b.index == nil {
		key := indexKey{l.d.key, h.span}
		if b.scans++; h.n < scanBelow || b.scans <= scansBefore && l.tx.s.index.byBlock[key] == nil {
			return h.scanID(w)
		}
		b.index = l.tx.s.index.get(key, h)
	}
	return b.index.holds(h, w)
}
