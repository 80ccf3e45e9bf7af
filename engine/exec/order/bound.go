package order

import (
	"bytes"
	"slices"
	"sync"
	"sync/atomic"
)

// Bound is the top-k threshold that a statement's sorters share. A row that sorts after it cannot be in the result. The sorters
// must get disjoint rows. The zero Bound has no threshold yet. It is safe for concurrent use.
type Bound struct {
	last atomic.Pointer[Key]

	mu    sync.Mutex
	first []Key // the first keys of the sorters that have finished, in order
	bytes int   // that were ever added to first
}

// maxBoundBytes limits the memory of a Bound's keys. Omitting keys leaves the threshold looser, but still correct.
const maxBoundBytes = 8 << 20

// Last returns the threshold, or nil if there is none yet. The caller must not modify it.
func (b *Bound) Last() Key {
	if k := b.last.Load(); k != nil {
		return *k
	}
	return nil
}

// lower tightens the threshold to key. At least limit rows must sort at or before key.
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

// finish merges in the sorted rows of a finished sorter. The top rows of several sorters give a tighter threshold than those of
// any one.
func (b *Bound) finish(p keyEncoder, rows []int32, limit int) {
	const headerBytes = 24
	if len(rows) == 0 || headerBytes*len(rows) > maxBoundBytes {
		return
	}
	// The keys are encoded before locking, so that sorters wait only for each other's merge.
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
	b.first = append(merged, old...)
	if len(b.first) >= limit {
		b.first = b.first[:limit]
		b.lowerLocked(b.first[limit-1])
	}
}
