package order

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
)

// Bound is what the sorters of one statement with a limit know together: a key that the last row of the answer does not come after.
// No row may be added to two of them. The zero Bound knows none. It is safe for concurrent use.
type Bound struct {
	last atomic.Pointer[Key]

	mu    sync.Mutex
	first []Key // the first keys of the sorters that have finished, in order
	bytes int   // that were ever added to first
}

// maxBoundBytes bounds the keys that a Bound holds. Without those that have no room it is less tight, and still right.
const maxBoundBytes = 8 << 20

// Last returns the key; nil if none is known yet. It is read only.
func (b *Bound) Last() Key {
	if k := b.last.Load(); k != nil {
		return *k
	}
	return nil
}

// lower notes that limit rows do not come after a key.
func (b *Bound) lower(key Key) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lowerLocked(key)
}

func (b *Bound) lowerLocked(key Key) {
	if last := b.Last(); last == nil || bytes.Compare(key, last) < 0 {
		b.last.Store(new(slices.Clone(key)))
	}
}

// finish takes the sorted rows of a sorter that gets no more. The first rows of several sorters give a tighter bound than those of any one.
func (b *Bound) finish(p packer, rows []int32, limit int) {
	const headerBytes = 24
	if len(rows) == 0 || headerBytes*len(rows) > maxBoundBytes {
		return
	}
	own := make(Key, 0, headerBytes*len(rows)) // which is about a number and an id for each
	ends := make([]int, 0, len(rows))
	for _, row := range rows {
		own = p.append(own, int(row))
		ends = append(ends, len(own))
		if len(own)+headerBytes*len(rows) > maxBoundBytes {
			return
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	need := cap(own) + headerBytes*len(rows)
	if b.bytes+need > maxBoundBytes {
		return
	}
	b.bytes += need
	old, from := b.first, 0
	merged := make([]Key, 0, len(old)+len(rows))
	for _, end := range ends {
		key := own[from:end]
		for ; len(old) > 0 && bytes.Compare(old[0], key) < 0; old = old[1:] {
			merged = append(merged, old[0])
		}
		merged = append(merged, key)
		from = end
	}
	if b.first = append(merged, old...); len(b.first) >= limit {
		b.first = b.first[:limit]
		b.lowerLocked(b.first[limit-1])
	}
}
