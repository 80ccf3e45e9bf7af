package admission

import (
	"container/list"
	"sync"
	"time"
)

// maxBacklogAge is far above what a write takes on a node that keeps up.
const maxBacklogAge = 500 * time.Millisecond

// Backlog is the writes under way. It has no fixed bound, because many small writes at once share their fsyncs and
// round trips. The zero value is empty.
type Backlog struct {
	mu    sync.Mutex
	began list.List // of time.Time, the oldest first
}

// Add counts a write until done is called.
func (b *Backlog) Add() (done func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	write := b.began.PushBack(time.Now())
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.began.Remove(write)
	}
}

// Admit refuses a new batch while at least so many writes are under way and the oldest is late.
func (b *Backlog) Admit(many int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.began.Len() < max(1, many) || time.Since(b.began.Front().Value.(time.Time)) < maxBacklogAge {
		return nil
	}
	return tryLater("%d writes through this node are waiting to be replicated", b.began.Len()).
		WithHint("nothing of this batch was written; send it again after a second")
}
