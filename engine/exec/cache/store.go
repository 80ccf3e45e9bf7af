package cache

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/storage/slab"
)

// Store bounds what the entries of all shards of a node take.
type Store struct {
	// Askings is how often a predicate is asked, within a while, before its answer is kept. It is set before use.
	Askings int

	alloc  *slab.Allocator
	budget int64
	used   atomic.Int64

	askings func() *askings // made by the first
	sets    atomic.Uint64

	mu   sync.Mutex
	ring []*Entry // all entries; hand points at the one that is looked at next when memory is needed
	hand int

	found   [Made + 1]atomic.Int64 // chunks by how their answer was found
	evicted atomic.Int64
}

// Stats is what a Store has done and holds.
type Stats struct {
	Kept    int64 // chunks answered by what was kept
	Updated int64 // chunks of which some rows were asked again
	Made    int64 // chunks that were evaluated whole, and kept
	Missed  int64 // chunks of kept conditions that were evaluated without the entry
	Evicted int64 // entries that were evicted for others
	Leaves  int   // conditions kept, counted in each shard
	Bytes   int64 // that they take
	Budget  int64
}

// NewStore returns a store of entries in memory of the allocator. A budget of 0 or less keeps nothing.
func NewStore(alloc *slab.Allocator, budget int64) *Store {
	return &Store{Askings: 3, alloc: alloc, budget: budget, askings: sync.OnceValue(func() *askings { return new(askings) })}
}

// Stats returns what the store has done and holds; of a nil store nothing.
func (s *Store) Stats() Stats {
	if s == nil {
		return Stats{}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{
		Kept: s.found[Kept].Load(), Updated: s.found[Updated].Load(), Made: s.found[Made].Load(), Missed: s.found[Nothing].Load(),
		Evicted: s.evicted.Load(), Leaves: len(s.ring), Bytes: s.used.Load(), Budget: s.budget,
	}
}

// Set returns the place for the entries of a shard; nil, which keeps nothing, of a store without a budget.
func (s *Store) Set() *Set {
	if s == nil || s.budget <= 0 {
		return nil
	}
	return &Set{store: s, seed: s.sets.Add(1), entries: map[string]*Entry{}}
}

// reserve counts bytes, and has entries go that were not asked for the longest time if they are too many. It returns
// false, and counts nothing, if the budget is used up.
func (s *Store) reserve(bytes int64) bool {
	if s.used.Add(bytes) <= s.budget {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for tries := 2 * len(s.ring); tries > 0 && len(s.ring) > 0 && s.used.Load() > s.budget; tries-- {
		if s.hand >= len(s.ring) {
			s.hand = 0
		}
		l := s.ring[s.hand]
		if l.asked.Swap(false) {
			s.hand++ // a second chance
			continue
		}
		if !l.drop() {
			s.hand++ // somebody reads it
			continue
		}
		s.evicted.Add(1)
		last := len(s.ring) - 1
		s.ring[s.hand], s.ring[last] = s.ring[last], nil
		s.ring = s.ring[:last]
	}
	if s.used.Load() > s.budget {
		s.used.Add(-bytes)
		return false
	}
	return true
}

// Clear evicts all entries that nobody reads.
func (s *Store) Clear() {
	if s.budget > 0 && s.reserve(s.budget) {
		s.used.Add(-s.budget)
	}
}

// enlist makes an entry one of those that may have to go.
func (s *Store) enlist(l *Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ring = append(s.ring, l)
}

// delist takes an entry out of the ring.
func (s *Store) delist(l *Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.ring, l); i >= 0 {
		s.ring = slices.Delete(s.ring, i, i+1)
	}
}

// forget takes the entries of a set out of the ring and returns them.
func (s *Store) forget(set *Set) (gone []*Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	left := s.ring[:0]
	for _, l := range s.ring {
		if l.set == set {
			gone = append(gone, l)
		} else {
			left = append(left, l)
		}
	}
	clear(s.ring[len(left):])
	s.ring = left
	return gone
}
