package admission

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// fakeNode has its memory in percent of the limit.
type fakeNode struct{ data, free, derived atomic.Int64 }

func (n *fakeNode) ReleaseFree()        { n.free.Store(0) }
func (n *fakeNode) DerivedBytes() int64 { return n.derived.Load() }
func (n *fakeNode) DropDerived()        { n.derived.Store(0) }

func memoryWith(data, free, derived int64) (*Memory, *fakeNode) {
	n := &fakeNode{}
	n.data.Store(data)
	n.free.Store(free)
	n.derived.Store(derived)
	m := NewMemory(100, func() int64 { return n.data.Load() + n.free.Load() + n.derived.Load() })
	m.collect = func() {}
	m.ReclaimFrom(n)
	return m, n
}

func TestIndexesAreEvictedOnlyIfThatMakesRoom(t *testing.T) {
	for _, c := range []struct {
		data, free, derived, asked int64
		evicts, staysFull          bool
	}{
		{data: 40, free: 40, derived: 5},
		{data: 78, derived: 5, evicts: true},
		{data: 83, derived: 2, staysFull: true},
		{data: 83, derived: 9, evicts: true, staysFull: true},
		{data: 50, derived: 20, asked: 30, evicts: true},
		{data: 50, derived: 20, asked: 60},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, n := memoryWith(c.data, c.free, c.derived)
			m.Full()
			synctest.Wait()
			m.NewReservation(greedy).Reserve(c.asked)
			if evicted := n.derived.Load() == 0; evicted != c.evicts || m.Full() != c.staysFull {
				t.Errorf("%+v: evicted is %v, and full %v", c, evicted, m.Full())
			}
		})
	}
}

func TestGarbageGetsTheRoomThatIsLeft(t *testing.T) {
	m, _ := memoryWith(0, 0, 0)
	var limit int64
	m.setHeapLimit = func(bytes int64) { limit = bytes }
	for used, want := range map[int64]int64{30: 68, 80: 18, 99: 12} {
		m.used = used
		m.boundGarbage(heapSizes{total: 20, needed: 10})
		if limit != want {
			t.Errorf("at %d %% the heap may have %d, want %d", used, limit, want)
		}
	}
}

func TestCommittedWorkTakesTurnsWithoutSpareMemory(t *testing.T) {
	m, _ := memoryWith(70, 0, 0)
	first, second := m.Await(2), m.Await(2)
	first()
	second()
	var running atomic.Int64
	var all sync.WaitGroup
	for _, bytes := range []int64{6, 6, 6, 50} {
		all.Go(func() {
			release := m.Await(bytes)
			defer release()
			if running.Add(1) > 1 {
				t.Error("two run at once")
			}
			time.Sleep(time.Millisecond)
			running.Add(-1)
		})
	}
	all.Wait()
	if m.Reserved() != 0 {
		t.Errorf("%d stay reserved", m.Reserved())
	}
}

func TestGarbageAloneStopsNoWrite(t *testing.T) {
	for _, c := range []struct {
		used, garbage int64
		isFull        bool
	}{{810, 15, false}, {810, 5, true}, {830, 100, true}} {
		m := NewMemory(1000, func() int64 { return c.used })
		m.collect = func() {}
		m.setHeapLimit = func(int64) {}
		m.boundGarbage(heapSizes{total: 100 + c.garbage, needed: 100})
		if m.Full() != c.isFull || m.Level().Full != c.isFull {
			t.Errorf("with %d of 1000 bytes used, and %d of them garbage, full is not %t", c.used, c.garbage, c.isFull)
		}
	}
}
