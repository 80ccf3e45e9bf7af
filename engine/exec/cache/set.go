package cache

import (
	"sync"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/schema"
)

// Predicate is what is asked of the contacts of a shard.
type Predicate struct {
	// Key is the same for two predicates only if they are the same but for their instants. It has no codes of
	// dictionaries or rows in it.
	Key    string
	Attrs  []schema.AttrID  // attributes that the answer depends on
	Events []schema.EventID // event types that it depends on
	// Edges are the instants that divide time for it: an event, or the value of an attribute, matters only by its being
	// later than an edge or not.
	Edges []Edge
}

// Edge is an instant that divides the times of events, or the values of a TIMESTAMP attribute.
type Edge struct {
	At     int64            // ms: what is at or before it lies on one side
	Attr   schema.AttrID    // 0: events
	Events []schema.EventID // of Attr 0
}

// Set is the entries of one shard. A nil Set keeps nothing.
type Set struct {
	store *Store
	seed  uint64 // of its hashes in the store's askings

	mu      sync.RWMutex
	entries map[string]*Entry
	closed  bool
}

// Find returns the entry of a predicate, or nil if it has none yet. Every call is one asking.
func (s *Set) Find(q *Predicate) *Entry {
	if s == nil {
		return nil
	}
	if l := s.Peek(q); l != nil {
		return l
	}
	if !s.store.askings().reaches(xxh3.HashStringSeed(q.Key, s.seed), s.store.Askings) {
		return nil
	}
	return s.add(q)
}

// Peek returns the entry of a predicate if it has one, and does not count as an asking.
func (s *Set) Peek(q *Predicate) *Entry {
	if s == nil {
		return nil
	}
	s.mu.RLock()
	l := s.entries[q.Key]
	s.mu.RUnlock()
	if l != nil && !l.asked.Load() {
		l.asked.Store(true)
	}
	return l
}

// entryBytes is about what an entry takes besides its key and its chunks.
const entryBytes = 400

func (s *Set) add(q *Predicate) *Entry {
	l := &Entry{set: s, key: q.Key, attrs: q.Attrs, events: q.Events, edges: q.Edges}
	if !l.take(entryBytes + int64(len(q.Key))) {
		return nil
	}
	s.store.enlist(l)
	s.mu.Lock()
	old := s.entries[q.Key]
	if old == nil && !s.closed && !l.dead.Load() {
		s.entries[q.Key] = l
		s.mu.Unlock()
		return l
	}
	s.mu.Unlock()
	s.store.delist(l)
	l.end()
	return old
}

// Count notes how the answers for so many chunks were found, by Source.
func (s *Set) Count(found [Made + 1]int64) {
	if s == nil {
		return
	}
	for source, n := range found {
		if n > 0 {
			s.store.found[source].Add(n)
		}
	}
}

func (s *Set) remove(l *Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries[l.key] == l {
		delete(s.entries, l.key)
	}
}

// Close forgets all entries and gives their memory back, that of answers which are being read or made when that ends. Who
// still asks gets nothing kept.
func (s *Set) Close() {
	if s == nil {
		return
	}
	s.mu.Lock()
	s.entries, s.closed = nil, true
	s.mu.Unlock()
	for _, l := range s.store.forget(s) {
		l.end()
	}
}

// Bytes returns what the entries of the shard take.
func (s *Set) Bytes() (total int64) {
	if s == nil {
		return 0
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, l := range s.entries {
		total += l.fixed.Load() + l.bits.Load()
	}
	return total
}
