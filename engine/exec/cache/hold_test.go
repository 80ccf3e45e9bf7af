package cache

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// reached is the condition "the contact's time has come": row i is in the answer if times[i] is at or before at.
type reached struct {
	times []int64
	at    int64
	fail  bool // after everybody was found
	panic bool // likewise
}

func (r *reached) Evaluate(alive, out []uint64) error {
	clear(out)
	for i, t := range r.times {
		if (t <= r.at || r.fail || r.panic) && i>>6 < len(alive) {
			out[i>>6] |= alive[i>>6] & (1 << (i & 63))
		}
	}
	if r.panic {
		panic("a condition that breaks")
	}
	if r.fail {
		return errors.New("a condition that fails")
	}
	return nil
}

func (r *reached) Between(_ Edge, from, to int64, rows []uint64) (first, last int64) {
	return between(r.times, from, to, rows)
}

// want returns how many contacts there are in the answer.
func (r *reached) want() (n int) {
	for _, t := range r.times {
		if t <= r.at {
			n++
		}
	}
	return n
}

// newSet returns a set in which every question has an entry.
func newSet(alloc *slab.Allocator, budget int64) (*Store, *Set) {
	store := NewStore(alloc, budget)
	store.Askings = 1
	return store, store.Set()
}

// TestEdgesAreExact moves the clock to, and round, each time at which the answer changes, forward and back.
func TestEdgesAreExact(t *testing.T) {
	alloc := slab.New()
	_, set := newSet(alloc, 1<<20)
	defer set.Close()
	r := &reached{times: make([]int64, 500)}
	s := testShard(t, alloc, len(r.times))
	for i := range r.times {
		r.times[i] = 1_000_000 + int64(i/2)*700
	}
	l := set.Find(&Predicate{Key: "reached", Edges: []Edge{{}}})
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	kept := 0
	for range 20_000 {
		if r.at = r.times[rng.IntN(len(r.times))] + []int64{-1, 0, 1, -350, -1000, 350, 1000}[rng.IntN(7)]; rng.IntN(3) > 0 {
			r.at = 1_020_000 + rng.Int64N(2000)
		}
		count, how := take(t, l, &s.View, r.at, r)
		if how != Nothing && count != r.want() {
			t.Fatalf("at %d: %d contacts, want %d (source %d)", r.at, count, r.want(), how)
		}
		if how == Kept {
			kept++
		}
	}
	if kept < 1000 {
		t.Errorf("only %d of the answers were kept ones", kept)
	}
}

// TestChunksGrowAndLoseContacts has a chunk get more words than its entry has memory for, and lose contacts.
func TestChunksGrowAndLoseContacts(t *testing.T) {
	alloc := slab.New()
	_, set := newSet(alloc, 1<<20)
	defer set.Close()
	s := testShard(t, alloc, 16_384)
	l := set.Find(&Predicate{Key: "all", Edges: []Edge{{}}})
	ask := &everybody{}
	if count, how := take(t, l, &s.View, 0, ask); count != 16_384 || how != Made {
		t.Fatalf("%d contacts, source %d", count, how)
	}
	grow(t, s, 16_384, 16_600)
	if count, how := take(t, l, &s.View, 0, ask); count != 16_600 || how != Updated {
		t.Errorf("%d contacts after the chunk grew, source %d", count, how)
	}
	gone := &change.Delete{}
	gone.IDs.AppendString("7")
	gone.IDs.AppendString("16599")
	apply(t, s, gone)
	if count, how := take(t, l, &s.View, 0, ask); count != 16_598 || how != Updated {
		t.Errorf("%d contacts after two were deleted, source %d", count, how)
	}
}

// TestFailedAskingsLeaveNothing has a condition fail, or break, when it has written half of its answer: neither the pin
// for which the entry was right before nor anybody else gets any of that.
func TestFailedAskingsLeaveNothing(t *testing.T) {
	for _, broken := range []*reached{{fail: true}, {panic: true}} {
		for _, more := range []int{100, 5000} { // of which the rows are asked again, and for which all are
			alloc := slab.New()
			_, set := newSet(alloc, 1<<20)
			r := &reached{times: make([]int64, 20_000), at: 2000}
			for i := range r.times {
				r.times[i] = int64(i % 2 * 5000)
			}
			s := testShard(t, alloc, 10_000)
			l := set.Find(&Predicate{Key: "half", Edges: []Edge{{}}})
			if count, _ := take(t, l, &s.View, r.at, r); count != 5000 {
				t.Fatalf("%d contacts", count)
			}
			pin := s.Pin()
			grow(t, s, 10_000, 10_000+more)
			broken.times = r.times
			func() {
				defer func() { _ = recover() }()
				if p, _, err := l.Take(&s.View, 0, []Edge{{At: r.at}}, broken); p != nil || err == nil {
					t.Errorf("an answer of a condition that failed (%v)", err)
					p.Done()
				}
			}()
			if count, how := take(t, l, pin.View(), r.at, r); how != Nothing && count != 5000 {
				t.Errorf("panic %v, %d more: the pin has %d contacts (source %d)", broken.panic, more, count, how)
			}
			pin.Release()
			if count, how := take(t, l, &s.View, r.at, r); count != 5000+more/2 {
				t.Errorf("panic %v, %d more: %d contacts (source %d)", broken.panic, more, count, how)
			}
			finishes(t, set.Close)
		}
	}
}

// finishes fails if a function waits for ever.
func finishes(t *testing.T, f func()) {
	t.Helper()
	done := make(chan struct{})
	go func() { defer close(done); f() }()
	select {
	case <-done:
	case <-time.After(5 * time.Second):
		t.Fatal("it waits for ever")
	}
}

// TestSpansAreOfTheirView makes an entry for an older state after that of a newer one was lost: what lies between two events
// now did not before one of them was removed.
func TestSpansAreOfTheirView(t *testing.T) {
	alloc := slab.New()
	_, set := newSet(alloc, 1<<20)
	defer set.Close()
	s := testShard(t, alloc, 3)
	l := set.Find(&Predicate{Key: "reached", Edges: []Edge{{}}})
	pin := s.Pin()
	defer pin.Release()
	was, now := &reached{times: []int64{0, 3000, 9000}, at: 2000}, &reached{times: []int64{0, 9000, 9000}, at: 2000}
	grow(t, s, 3, 4)
	take(t, l, &s.View, 2000, now)
	grow(t, s, 4, 40)
	if p, _, _ := l.Take(&s.View, 0, []Edge{{At: 2000}}, &reached{fail: true}); p != nil {
		t.Error("an answer of a condition that failed")
		p.Done()
	}
	for _, was.at = range []int64{2000, 4000} {
		if count, how := take(t, l, pin.View(), was.at, was); count != was.want() {
			t.Errorf("at %d the pin has %d contacts, want %d (source %d)", was.at, count, was.want(), how)
		}
	}
}

// TestReadersKeepWhatTheyRead closes a set, and asks for the room of an entry, while somebody reads the entry.
func TestReadersKeepWhatTheyRead(t *testing.T) {
	alloc := slab.New()
	store, set := newSet(alloc, 6<<10) // room for the bits of one entry
	s := testShard(t, alloc, 30_000)
	find := func(key string) *Entry { return set.Find(&Predicate{Key: key, Edges: []Edge{{}}}) }
	l, other := find("read"), find("other")
	p, _, err := l.Take(&s.View, 0, []Edge{{}}, &everybody{})
	if err != nil || p == nil {
		t.Fatal("no answer", err)
	}
	if count, how := take(t, other, &s.View, 0, &everybody{}); how != Nothing {
		t.Errorf("%d contacts where there is no room (source %d)", count, how)
	}
	if got := store.Stats(); got.Bytes > got.Budget {
		t.Errorf("%+v", got)
	}
	finishes(t, set.Close)
	clear(alloc.Allocate(cap(p.mem))) // who frees the bits too early gives them to others
	if got := kernel.Count(p.Bits()); got != 30_000 || store.Stats().Bytes == 0 {
		t.Errorf("%d contacts read after Close, %+v", got, store.Stats())
	}
	p.Done()
	if got := store.Stats(); got.Bytes != 0 {
		t.Errorf("%d bytes when all have read", got.Bytes)
	}
}

// waiting is a condition that takes until it is told to end.
type waiting struct {
	everybody
	begun, end chan struct{}
}

func (w *waiting) Evaluate(alive, out []uint64) error {
	close(w.begun)
	<-w.end
	return w.everybody.Evaluate(alive, out)
}

// TestCloseWaitsForNobody closes a set while a condition is evaluated for it. The statement may have let others go first,
// and these may wait for the shard that is being closed.
func TestCloseWaitsForNobody(t *testing.T) {
	alloc := slab.New()
	store, set := newSet(alloc, 1<<20)
	s := testShard(t, alloc, 500)
	l := set.Find(&Predicate{Key: "slow", Edges: []Edge{{}}})
	w := &waiting{begun: make(chan struct{}), end: make(chan struct{})}
	done := make(chan struct{})
	go func() {
		defer close(done)
		if count, how := take(t, l, &s.View, 0, w); count != -1 {
			t.Errorf("an entry of a closed set has %d contacts (source %d)", count, how)
		}
	}()
	<-w.begun
	finishes(t, set.Close)
	close(w.end)
	<-done
	if got := store.Stats(); got.Bytes != 0 || got.Leaves != 0 {
		t.Errorf("%+v", got)
	}
}

// TestClosedSetsTakeNothing asks a set that is closed, as who holds a pin of a dropped base may.
func TestClosedSetsTakeNothing(t *testing.T) {
	alloc := slab.New()
	store, set := newSet(alloc, 1<<20)
	s := testShard(t, alloc, 500)
	asked, found := set.Find(&Predicate{Key: "asked", Edges: []Edge{{}}}), set.Find(&Predicate{Key: "found", Edges: []Edge{{}}})
	take(t, asked, &s.View, 0, &everybody{})
	set.Close()
	for _, l := range []*Entry{asked, found} {
		ask := &everybody{}
		if count, _ := take(t, l, &s.View, 0, ask); count != -1 || ask.asked > 0 {
			t.Errorf("entry %q of a closed set has %d contacts, %d were asked", l.key, count, ask.asked)
		}
	}
	if set.Find(&Predicate{Key: "found after"}) != nil {
		t.Error("a closed set has an entry")
	}
	if got := store.Stats(); got.Bytes != 0 || got.Leaves != 0 {
		t.Errorf("%+v", got)
	}
}

// TestEvictedBeforeItIsThere has a new entry make room for another before its set knows it: the question must get another
// entry then, not that one for ever.
func TestEvictedBeforeItIsThere(t *testing.T) {
	store, set := newSet(slab.New(), 1<<20)
	defer set.Close()
	set.mu.Lock()
	added := make(chan *Entry)
	go func() { added <- set.add(&Predicate{Key: "new"}) }()
	for evicted := false; !evicted; time.Sleep(time.Millisecond) {
		store.mu.Lock()
		if evicted = len(store.ring) > 0; evicted {
			store.ring[0].dead.Store(true)
		}
		store.mu.Unlock()
	}
	set.mu.Unlock()
	if <-added != nil || set.Peek(&Predicate{Key: "new"}) != nil {
		t.Error("an evicted entry was found")
	}
}

// TestLateTimesDivide has a time arrive in a span in which there was none.
func TestLateTimesDivide(t *testing.T) {
	for _, edge := range []Edge{{}, {Attr: schema.FirstAttrID}} {
		alloc := slab.New()
		_, set := newSet(alloc, 1<<20)
		s := testShard(t, alloc, 2)
		l := set.Find(&Predicate{Key: "reached", Edges: []Edge{edge}})
		r := &reached{times: []int64{1000, 9000}}
		for _, step := range []struct{ at, late int64 }{{at: 2000}, {at: 2000, late: 3000}, {at: 2500}, {at: 3000}} {
			if step.late != 0 {
				r.times = append(r.times, step.late)
				grow(t, s, 2, 3)
			}
			r.at, edge.At = step.at, step.at
			p, how, err := l.Take(&s.View, 0, []Edge{edge}, r)
			if err != nil || p == nil {
				t.Fatalf("at %d: no answer (%v)", r.at, err)
			}
			if p.Count() != r.want() {
				t.Errorf("%+v at %d: %d contacts, want %d (source %d)", edge, r.at, p.Count(), r.want(), how)
			}
			p.Done()
		}
		set.Close()
	}
}

// ladder is the condition "the contact's row is at most at", whose answer is another one each millisecond.
type ladder struct{ at int64 }

func (a ladder) Evaluate(alive, out []uint64) error {
	clear(out)
	kernel.Fill(out, int(a.at)+1)
	kernel.And(out, alive)
	return nil
}

func (a ladder) Between(_ Edge, from, to int64, rows []uint64) (first, last int64) {
	first, last = max(from+1, 0), min(to, ladderRows-1)
	if rows != nil {
		for i := first; i <= last; i++ {
			rows[i>>6] |= 1 << (i & 63)
		}
	}
	return first, last
}

const ladderRows = 2048

// TestManyAskAtOnce has goroutines ask the same question, each under a later clock than all before, so that each moves the
// entry on under the others. There is room for a few entries, and the set is closed while some still ask.
func TestManyAskAtOnce(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8))
	alloc := slab.New()
	_, set := newSet(alloc, 8<<10)
	s := testShard(t, alloc, ladderRows)
	var clock atomic.Int64
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 60_000 {
				now := clock.Add(1)
				if l := set.Find(&Predicate{Key: fmt.Sprint(now / ladderRows), Edges: []Edge{{}}}); l != nil {
					askLadder(t, l, s, now%ladderRows)
				}
			}
			set.Close()
		})
	}
	wg.Wait()
}

func askLadder(t *testing.T, l *Entry, s *storage.Shard, at int64) {
	p, how, err := l.Take(&s.View, 0, []Edge{{At: at}}, ladder{at})
	if err != nil {
		t.Error(err)
	}
	if p == nil {
		return
	}
	defer p.Done()
	if bits := kernel.Count(p.Bits()); p.Count() != int(at)+1 || bits != int(at)+1 {
		t.Errorf("at %d: %d contacts, %d bits (source %d)", at, p.Count(), bits, how)
	}
}
