// Package idorder keeps the rows of a shard's chunks in the order of their contacts' ids, for pages of ORDER BY id. Ids compare as
// texts, however they are stored.
//
// The order is derived: writes do not maintain it, no image has it, and it may be dropped at any time. It takes two bytes for each
// contact, and holds no id. A chunk is sorted once pages have spent about as much without its order as sorting costs. Afterwards
// readers pass over deleted contacts and look at new ones one by one, until these are enough to be merged in.
package idorder

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/storage"
)

const (
	rowBytes = 2
	// A chunk's order is renewed when it has more than maxUnsorted new contacts, or one in deadShare of its rows is deleted.
	maxUnsorted = 128
	deadShare   = 16
)

// Index is the order of one shard. The zero value is empty. Many goroutines may use it at once, with views of any age.
type Index struct {
	mu    sync.Mutex
	slots []*slot // by chunk
}

type slot struct {
	renewing sync.Mutex
	sorted   atomic.Pointer[sortedRows]
	spent    atomic.Int64 // see Charge; since sorted was stored
}

// sortedRows is the order of one state of a chunk. It never changes.
type sortedRows struct {
	rows    []uint16 // of all its contacts
	changed uint64   // storage.View.Changed
	reused  uint64   // storage.View.Reused
	length  int      // storage.View.ChunkLen
}

func (x *Index) slot(chunk int) *slot {
	x.mu.Lock()
	defer x.mu.Unlock()
	for len(x.slots) <= chunk {
		x.slots = append(x.slots, &slot{})
	}
	return x.slots[chunk]
}

// Bytes returns how much of the Go heap the index takes.
func (x *Index) Bytes() (bytes int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, s := range x.slots {
		if sorted := s.sorted.Load(); sorted != nil {
			bytes += rowBytes * int64(cap(sorted.rows))
		}
	}
	return bytes
}

// Drop empties the index. The chunks that it has returned stay valid.
func (x *Index) Drop() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.slots = nil
}

// Charge notes that a page has compared so many ids of a chunk for want of its order.
func (x *Index) Charge(chunk, ids int) { x.slot(chunk).spent.Add(int64(ids)) }

// Chunk returns the order of a view's chunk, or nil if the chunk has to be scanned. hasRoom is asked before the index grows.
func (x *Index) Chunk(v *storage.View, chunk int, hasRoom func(bytes int64) bool) *Chunk {
	s := x.slot(chunk)
	known := s.sorted.Load()
	changed := v.Changed(chunk, nil, nil)
	if known != nil && known.changed > changed { // it lacks the contacts that were deleted after this view
		return nil
	}
	c := known.in(v, chunk)
	if c != nil && !c.isWorn(v.ChunkLive(chunk)) {
		return c
	}
	if c == nil && s.spent.Load() <= int64(v.ChunkLive(chunk)/2) {
		return nil
	}
	// Doing without is faster than waiting for whoever sorts.
	if !s.renewing.TryLock() {
		return c
	}
	defer s.renewing.Unlock()
	if s.sorted.Load() != known || known == nil && !hasRoom(rowBytes*int64(v.ChunkLive(chunk))) {
		return c
	}
	next := &sortedRows{changed: changed, length: v.ChunkLen(chunk)}
	next.reused, _ = v.Reused(chunk)
	if c == nil {
		next.rows = sortChunk(v, chunk)
	} else {
		next.rows = c.merged(v.ChunkLive(chunk))
	}
	s.sorted.Store(next)
	s.spent.Store(0)
	return next.in(v, chunk)
}

// in applies an order to the same or a later state of its chunk. It returns nil if s is nil, or too much has changed.
func (s *sortedRows) in(v *storage.View, chunk int) *Chunk {
	const maxAppended = 8192 // merging more costs as much as sorting all
	reused, last := v.Reused(chunk)
	if s == nil || reused-s.reused > uint64(len(last)) || v.ChunkLen(chunk)-s.length > maxAppended {
		return nil
	}
	c := &Chunk{ids: idReader{ids: v.IDColumn(chunk)}, live: v.Live(chunk), rows: s.rows}
	c.unsorted = slices.Clone(last[len(last)-int(reused-s.reused):])
	for row := s.length; row < v.ChunkLen(chunk); row++ {
		c.unsorted = append(c.unsorted, uint16(row))
	}
	slices.Sort(c.unsorted)
	c.unsorted = slices.Compact(c.unsorted)
	return c
}
