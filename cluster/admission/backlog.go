package admission

import (
	"container/list"
	"sync"
	"time"
)

// maxBacklogAge is far above what a write takes on a node that keeps up.
const maxBacklogAge = 500 * time.Millisecond

// usualRows is the size of a batch that counts as one write. Larger ones keep the cores busy, and raft's heartbeats wait behind them.
const usualRows = 2048

// Backlog is the writes under way. It has no fixed bound, because many small writes at once share their fsyncs and
// round trips. The zero value is empty.
type Backlog struct {
	mu    sync.Mutex
	began list.List // of time.Time, the oldest first
	rows  int
}

// Add counts a write of so many rows until done is called.
func (b *Backlog) Add(rows int) (done func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	write := b.began.PushBack(time.Now())
	b.rows += rows
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.began.Remove(write)
		b.rows -= rows
	}
}

// Admit refuses a new batch while at least so many writes are under way and the oldest is late, or while a quarter as many
// have the rows of so many usual ones.
func (b *Backlog) Admit(many int) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	late := b.began.Len() >= max(1, many) && time.Since(b.began.Front().Value.(time.Time)) >= maxBacklogAge
	if heavy := b.began.Len() > many/4 && b.rows >= many*usualRows; !late && !heavy {
		return nil
	}
	return tryLater("%d writes through this node are waiting to be replicated", b.began.Len()).
		WithHint("nothing of this batch was written; send it again after a second")
}
