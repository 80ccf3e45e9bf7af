// Package deadline has the queue by which background loops visit only what is due, instead of polling everything. It reads no clock and
// starts no timer: its user says what time it is.
package deadline

import (
	"container/heap"
	"math"
	"sync"
)

// Deadlines with a meaning of their own.
const (
	Now   = math.MinInt64 // due in the next pass
	Never = math.MaxInt64 // due only when woken
)

// Queue has at most one deadline for each key. The zero value is empty. It is safe for concurrent use.
type Queue[K comparable] struct {
	mu      sync.Mutex
	entries map[K]*entry[K]
	order   byDeadline[K]
}

type entry[K comparable] struct {
	key   K
	at    int64
	index int // in the heap
}

// Wake makes a key due.
func (q *Queue[K]) Wake(key K) { q.WakeAt(key, Now) }

// WakeAt makes a key due at a time, unless it is due earlier.
func (q *Queue[K]) WakeAt(key K, at int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	e := q.entries[key]
	switch {
	case e == nil && at != Never:
		if q.entries == nil {
			q.entries = map[K]*entry[K]{}
		}
		q.entries[key] = &entry[K]{key: key, at: at}
		heap.Push(&q.order, q.entries[key])
	case e != nil && at < e.at:
		e.at = at
		heap.Fix(&q.order, e.index)
	}
}

// Remove forgets the deadline of a key.
func (q *Queue[K]) Remove(key K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if e := q.entries[key]; e != nil {
		heap.Remove(&q.order, e.index)
		delete(q.entries, key)
	}
}

// Visit calls visit once for each key that is due, without the lock. visit returns the key's next deadline. A key that is woken during
// its visit is due again, so no wake-up is lost.
func (q *Queue[K]) Visit(now int64, visit func(K) (next int64)) {
	for _, key := range q.Take(now) {
		q.WakeAt(key, visit(key))
	}
}

// Take removes the keys that are due and returns them, the earliest first.
func (q *Queue[K]) Take(now int64) (due []K) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.order) > 0 && q.order[0].at <= now {
		e := heap.Pop(&q.order).(*entry[K])
		delete(q.entries, e.key)
		due = append(due, e.key)
	}
	return due
}

// byDeadline implements heap.Interface.
type byDeadline[K comparable] []*entry[K]

func (h byDeadline[K]) Len() int           { return len(h) }
func (h byDeadline[K]) Less(i, j int) bool { return h[i].at < h[j].at }

func (h byDeadline[K]) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index = i
	h[j].index = j
}

func (h *byDeadline[K]) Push(x any) {
	e := x.(*entry[K])
	e.index = len(*h)
	*h = append(*h, e)
}

func (h *byDeadline[K]) Pop() any {
	last := len(*h) - 1
	e := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return e
}
