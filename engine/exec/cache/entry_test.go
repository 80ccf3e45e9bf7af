package cache

import (
	"fmt"
	"runtime"
	"strconv"
	"testing"

	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

// testShard is contacts without attributes, in one chunk.
func testShard(t *testing.T, alloc *slab.Allocator, contacts int) *storage.Shard {
	t.Helper()
	s := storage.New(alloc, schema.New(1, "test", schema.BaseOptions{}))
	grow(t, s, 0, contacts)
	t.Cleanup(s.Free)
	return s
}

func grow(t *testing.T, s *storage.Shard, from, to int) {
	t.Helper()
	u := &change.Upsert{}
	for i := from; i < to; i++ {
		u.IDs.AppendString(strconv.Itoa(i))
	}
	apply(t, s, u)
}

func apply(t *testing.T, s *storage.Shard, part change.Part) {
	t.Helper()
	p, err := s.Prepare(&change.Change{Parts: []change.Part{part}})
	if err != nil {
		t.Fatal(err)
	}
	p.Commit()
}

// everybody is the condition that holds for all, at times that it is given.
type everybody struct {
	asked int // rows
	times []int64
}

func (e *everybody) Evaluate(alive, out []uint64) error {
	copy(out, alive)
	for _, w := range alive {
		for ; w != 0; w &= w - 1 {
			e.asked++
		}
	}
	return nil
}

func (e *everybody) Between(_ Edge, from, to int64, rows []uint64) (first, last int64) {
	return between(e.times, from, to, rows)
}

// between is Evaluator.Between where row i has times[i].
func between(times []int64, from, to int64, rows []uint64) (first, last int64) {
	first, last = 1, 0
	for i, t := range times {
		if from < t && t <= to {
			if first > last {
				first, last = t, t
			}
			first, last = min(first, t), max(last, t)
			if rows != nil {
				rows[i>>6] |= 1 << (i & 63)
			}
		}
	}
	return first, last
}

func take(t *testing.T, l *Entry, v *storage.View, at int64, ask Evaluator) (count int, how Source) {
	t.Helper()
	p, how, err := l.Take(v, 0, []Edge{{At: at}}, ask)
	if err != nil {
		t.Fatal(err)
	}
	if p == nil {
		return -1, how
	}
	defer p.Done()
	if words := kernel.Words(v.ChunkLen(0)); len(p.Bits()) != words {
		t.Errorf("%d words of bits, want %d", len(p.Bits()), words)
	}
	if bits := kernel.Count(p.Bits()); bits != p.Count() {
		t.Errorf("%d bits, counted %d", bits, p.Count())
	}
	return p.Count(), how
}

func TestAnswersHoldBetweenTimes(t *testing.T) {
	alloc := slab.New()
	store, set := newSet(alloc, 1<<20)
	s := testShard(t, alloc, 500)
	l := set.Find(&Predicate{Key: "all", Edges: []Edge{{}}})
	ask := &everybody{times: []int64{1000, 5000, 9000}}
	for i, step := range []struct {
		at    int64
		grow  int
		count int
		how   Source
		asked int
	}{
		{at: 2000, count: 500, how: Made, asked: 500},
		{at: 4999, count: 500, how: Kept},
		{at: 1001, count: 500, how: Kept},
		{at: 5000, count: 500, how: Updated, asked: 1}, // one event has changed sides
		{at: 8999, count: 500, how: Kept},
		{at: 10_000, grow: 3, count: 503, how: Updated, asked: 4},
		{at: 100, count: -1, how: Nothing}, // the past is not kept beside now …
		{at: 10_001, count: 503, how: Kept},
		{at: 100, count: -1, how: Nothing},
		{at: 100, count: -1, how: Nothing},
		{at: 100, count: -1, how: Nothing},
		{at: 100, count: 503, how: Updated, asked: 3}, // … unless nobody asks about now
		{at: 100, grow: 100, count: 603, how: Made, asked: 603},
		{at: 100 + 2*longest, count: 603, how: Made, asked: 603},
		{at: 100, count: -1, how: Nothing}, // who asks about the past starts to wait anew …
		{at: 100 + 2*longest + 2*maxAhead, count: 603, how: Updated},
		{at: 100, count: -1, how: Nothing}, // … after each answer of now
		{at: 100, count: -1, how: Nothing},
		{at: 100, count: -1, how: Nothing},
		{at: 100, count: 603, how: Made, asked: 603},
	} {
		ask.asked = 0
		grow(t, s, s.Rows(), s.Rows()+step.grow)
		if count, how := take(t, l, &s.View, step.at, ask); count != step.count || how != step.how || ask.asked != step.asked {
			t.Errorf("step %d: %d contacts, source %d, %d asked; want %+v", i, count, how, ask.asked, step)
		}
	}
	set.Close()
	if got := store.Stats(); got.Bytes != 0 || got.Leaves != 0 {
		t.Errorf("after Close: %+v", got)
	}
	if count, _ := take(t, l, &s.View, 100, ask); count != -1 {
		t.Error("an entry of a closed set answers")
	}
}

// TestAnswersGrow has contacts come in few by few, so that an answer moves to larger memory again and again.
func TestAnswersGrow(t *testing.T) {
	alloc := slab.New()
	_, set := newSet(alloc, 1<<20)
	defer set.Close()
	s := testShard(t, alloc, 100)
	l := set.Find(&Predicate{Key: "all", Edges: []Edge{{}}})
	updated := 0
	for s.Rows() < 3000 {
		count, how := take(t, l, &s.View, 0, &everybody{})
		if count != s.Rows() {
			t.Fatalf("%d of %d contacts, source %d", count, s.Rows(), how)
		}
		if how == Updated {
			updated++
		}
		grow(t, s, s.Rows(), s.Rows()+1+s.Rows()/fewRows)
	}
	if updated < 100 {
		t.Errorf("only %d answers were brought up to date", updated)
	}
}

// TestLastEntryMakesRoom asks for more room than there is while what others have been promised is no entry yet.
func TestLastEntryMakesRoom(t *testing.T) {
	store, set := newSet(slab.New(), 1<<10)
	defer set.Close()
	if set.Find(&Predicate{Key: "one"}) == nil {
		t.Fatal("there is no room for one entry")
	}
	store.used.Add(2 << 10)
	if set.Find(&Predicate{Key: "two"}) != nil {
		t.Error("there is room for an entry beyond the budget")
	}
	store.used.Add(-2 << 10)
}

func TestOnlyWhatIsAskedAgainIsKept(t *testing.T) {
	set := NewStore(slab.New(), 1<<20).Set()
	q := &Predicate{Key: "again"}
	for i := range 3 {
		if l := set.Find(q); (l != nil) != (i == 2) {
			t.Errorf("asking %d: entry %v", i+1, l)
		}
		for j := range 5 {
			if set.Find(&Predicate{Key: fmt.Sprint("once", i, j)}) != nil {
				t.Error("a question that was asked once has an entry")
			}
		}
	}
	if NewStore(slab.New(), 0).Set().Find(q) != nil {
		t.Error("a store without a budget keeps entries")
	}
}

// TestBudget asks more than there is room for: the bytes stay within the budget, and who is asked in between stays.
func TestBudget(t *testing.T) {
	alloc := slab.New()
	const budget = 64 << 10
	store, set := newSet(alloc, budget)
	s := testShard(t, alloc, 30_000) // 3.7 KiB of bits
	ask := &everybody{}
	dear := &Predicate{Key: "dear", Edges: []Edge{{}}}
	for i := range 200 {
		for _, q := range []*Predicate{dear, {Key: fmt.Sprint(i), Edges: []Edge{{}}}} {
			l := set.Find(q)
			if l == nil {
				t.Fatalf("no entry for question %q", q.Key)
			}
			if _, how := take(t, l, &s.View, 0, ask); q == dear && i > 0 && how != Kept {
				t.Errorf("what is asked all the time was evicted (%d)", how)
			}
		}
		if got := store.Stats(); got.Bytes > budget {
			t.Fatalf("%d bytes of %d", got.Bytes, budget)
		}
	}
	if got := store.Stats(); got.Evicted < 150 || got.Leaves > 20 {
		t.Errorf("%+v", got)
	}
	set.Close()
	if got := store.Stats(); got.Bytes != 0 {
		t.Errorf("%d bytes after Close", got.Bytes)
	}
}

// TestPinsDoNotTakeLeavesBack asks for a state of before: what is kept of now stays.
func TestPinsDoNotTakeLeavesBack(t *testing.T) {
	alloc := slab.New()
	_, set := newSet(alloc, 1<<20)
	defer set.Close()
	s := testShard(t, alloc, 500)
	l := set.Find(&Predicate{Key: "all", Edges: []Edge{{}}})
	pin := s.Pin()
	defer pin.Release()
	grow(t, s, 500, 600)
	ask := &everybody{}
	for i, step := range []struct {
		view  *storage.View
		count int
		how   Source
	}{{&s.View, 600, Made}, {pin.View(), -1, Nothing}, {&s.View, 600, Kept}} {
		if count, how := take(t, l, step.view, 2000, ask); count != step.count || how != step.how {
			t.Errorf("step %d: %d contacts, source %d, want %+v", i, count, how, step)
		}
	}
}

// TestIdleShardsTakeLittle holds what the entries of a shard take that nobody asks: a node may have 100,000 of them.
func TestIdleShardsTakeLittle(t *testing.T) {
	store := NewStore(slab.New(), 1<<20)
	sets := make([]*Set, 1000)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range sets {
		sets[i] = store.Set()
	}
	runtime.ReadMemStats(&after)
	if got := (after.TotalAlloc - before.TotalAlloc) / uint64(len(sets)); got > 256 {
		t.Errorf("%d bytes for each shard", got)
	}
}
