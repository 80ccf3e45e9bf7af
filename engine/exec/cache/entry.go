package cache

import (
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Entry is what is known of one predicate in one shard.
type Entry struct {
	set    *Set
	key    string
	attrs  []schema.AttrID
	events []schema.EventID
	edges  []Edge // their At is not looked at: it was that of the first asking

	asked  atomic.Bool  // since the store's hand passed
	dead   atomic.Bool  // nothing more is to be kept
	fixed  atomic.Int64 // bytes counted by the store, but for those of bits
	bits   atomic.Int64 // those of bits
	parts  atomic.Pointer[[]*Part]
	growth sync.Mutex // of parts
}

// Part is the answer for one chunk. Who gets one from Take reads it until Done.
type Part struct {
	entry   *Entry
	mu      sync.RWMutex
	mem     []byte
	bits    []uint64 // the contacts for which the condition is true; nil: nothing is known
	count   int      // of bits
	commit  uint64   // of a view for which it was found, or checked
	changed uint64   // storage.View.Changed of that view
	quiet   []span   // of each edge
	behind  atomic.Uint32
}

// span is where an edge may lie, lo ≤ At < hi, without anything changing sides.
type span struct{ lo, hi int64 }

func (s span) holds(at int64) bool { return s.lo <= at && at < s.hi }

// Bits returns the contacts of the chunk for which the condition is true.
func (p *Part) Bits() []uint64 { return p.bits }

// Count returns how many they are.
func (p *Part) Count() int { return p.count }

// Done ends the reading.
func (p *Part) Done() {
	p.mu.RUnlock()
	p.bury()
}

// bury gives the memory of a part back if its entry is dead, unless somebody holds the part, who does it then: whoever lets
// a part go calls it. Nobody waits for that. A statement that evaluates the condition may itself wait for others, which
// may want the latch that the shard is closed under.
func (p *Part) bury() {
	if p.entry.dead.Load() && p.mu.TryLock() {
		p.entry.free(p)
		p.mu.Unlock()
	}
}

// Evaluator evaluates a predicate over one chunk of the view that Take is given.
type Evaluator interface {
	// Evaluate sets out to those rows of alive of which the condition is true.
	Evaluate(alive, out []uint64) error
	// Between looks for times that an edge divides, from < time ≤ to, and returns the first and the last; none if
	// first > last. It adds the rows that have them to rows, unless that is nil.
	Between(e Edge, from, to int64, rows []uint64) (first, last int64)
}

// Source says how the answer for a chunk was found.
type Source uint8

// The sources.
const (
	Nothing Source = iota // there is no answer: the evaluator has to evaluate the condition without the entry
	Kept                  // the answer was there
	Updated               // some rows were asked again
	Made                  // all rows were asked
)

// patience is how many askings in a row may come from before what is kept until it is given up for them: a statement
// about the past beside those of now must not have the entry go to and fro.
const patience = 3

// Take returns the answer for a chunk of a view, with the predicate's edges as they are now; the reader ends with
// Done. Without an answer it returns nil: the budget is used up, the view or the instants are older than what is kept, or
// somebody else is at work on it.
func (l *Entry) Take(v *storage.View, chunk int, edges []Edge, ev Evaluator) (*Part, Source, error) {
	p := l.part(chunk)
	if p == nil {
		return nil, Nothing, nil
	}
	if p.mu.TryRLock() {
		if l.holds(p, v, chunk, edges) {
			if p.behind.Load() != 0 {
				p.behind.Store(0)
			}
			return p, Kept, nil
		}
		p.Done()
	}
	if !p.mu.TryLock() {
		return nil, Nothing, nil
	}
	source, err := l.renewHeld(p, v, chunk, edges, ev)
	if source == Nothing || err != nil || !p.mu.TryRLock() {
		return nil, Nothing, err
	}
	if !l.holds(p, v, chunk, edges) { // somebody was faster
		p.Done()
		return nil, Nothing, nil
	}
	return p, source, nil
}

// part returns the place for a chunk's answer; nil if the budget is used up.
func (l *Entry) part(chunk int) *Part {
	if all := l.all(); chunk < len(all) {
		return all[chunk]
	}
	l.growth.Lock()
	defer l.growth.Unlock()
	all := l.all()
	if chunk < len(all) {
		return all[chunk]
	}
	all = slices.Clone(all)
	more := chunk + 1 - len(all)
	if l.dead.Load() || !l.take(int64(more)*(int64(unsafe.Sizeof(Part{}))+int64(len(l.edges))*16)) {
		return nil
	}
	for range more {
		all = append(all, &Part{entry: l, quiet: make([]span, len(l.edges))})
	}
	l.parts.Store(&all)
	return all[chunk]
}

// holds says whether what is kept is the answer for a view.
func (l *Entry) holds(p *Part, v *storage.View, chunk int, edges []Edge) bool {
	if p.bits == nil || v.Commit() != p.commit && v.Changed(chunk, l.attrs, l.events) != p.changed {
		return false
	}
	for i := range edges {
		if !p.quiet[i].holds(edges[i].At) {
			return false
		}
	}
	return true
}

// take counts bytes for what the entry has besides bits, if the budget allows.
func (l *Entry) take(bytes int64) bool {
	if !l.set.store.reserve(bytes) {
		return false
	}
	l.fixed.Add(bytes)
	return true
}

// reserveBits gives a part memory for so many words.
func (l *Entry) reserveBits(p *Part, words int) bool {
	if 8*words <= cap(p.mem) {
		p.bits = wordsIn(p.mem, words)
		return true
	}
	need := int64(8 * words)
	if l.dead.Load() || !l.set.store.reserve(need) {
		return false
	}
	mem := l.set.store.alloc.Allocate(8 * words)
	mem = mem[:cap(mem)] // the next answers may use it all
	l.bits.Add(int64(cap(mem)))
	l.set.store.used.Add(int64(cap(mem)) - need)
	copy(mem, p.mem)
	l.free(p)
	p.mem, p.bits = mem, wordsIn(mem, words)
	return true
}

func wordsIn(mem []byte, words int) []uint64 {
	if words == 0 {
		return []uint64{}
	}
	return unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(mem))), words)
}

// free gives the memory of a part back.
func (l *Entry) free(p *Part) {
	bytes := int64(cap(p.mem))
	l.set.store.alloc.Free(p.mem)
	p.mem, p.bits = nil, nil
	l.bits.Add(-bytes)
	l.set.store.used.Add(-bytes)
}

// drop gives the entry's memory back. It returns false, with nothing done, if somebody is at work on it.
func (l *Entry) drop() bool {
	if !l.growth.TryLock() {
		return false
	}
	defer l.growth.Unlock()
	parts := l.all()
	for i, p := range parts {
		if !p.mu.TryLock() {
			for _, held := range parts[:i] {
				held.mu.Unlock()
			}
			return false
		}
	}
	l.dead.Store(true)
	for _, p := range parts {
		l.free(p)
		p.mu.Unlock()
	}
	l.set.remove(l)
	l.settle()
	return true
}

// end is drop where somebody may be at work on the entry: what they hold goes when they let it go.
func (l *Entry) end() {
	l.dead.Store(true)
	l.growth.Lock()
	defer l.growth.Unlock()
	for _, p := range l.all() {
		p.bury()
	}
	l.settle()
}

func (l *Entry) all() []*Part {
	if all := l.parts.Load(); all != nil {
		return *all
	}
	return nil
}

// settle gives back what the entry took besides its bits.
func (l *Entry) settle() { l.set.store.used.Add(-l.fixed.Swap(0)) }
