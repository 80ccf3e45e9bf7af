package admission

import (
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Every write takes a place on the node that receives it, before it is parsed, and keeps it until it has its answer. A write that
// gets none has therefore stored nothing.
//
// Only the entry points take places: requests of clients, and the consumers of topics. What a write causes, such as a merge, its part for
// another node or the event of a mail, runs under that write's place or under none. So no holder of a place waits for another.

// The weight of a write stands for the processor time and the memory that it takes. Its unit is a byte of CSV.
const (
	// weightPerWorker is the capacity. It is several times what keeps a core busy, since writes mostly wait for disks and other nodes.
	weightPerWorker = 1 << 20
	// baseWeight is that of a write without rows. Many of these must run at once, because they share entries and syncs.
	baseWeight = 16 << 10
	// maxWeight is that of about one batch of a reader. A longer write is read and stored batch by batch.
	maxWeight = 256 << 10
	// maxShortWeight separates the lanes of short and long writes, so that a single row never waits behind a backfill.
	maxShortWeight = 2 * baseWeight
	// guaranteedShare is the fraction of the capacity that a lane can have however long others keep their places.
	guaranteedShare = 16
)

// As fractions of the node's memory: the greatest capacity, and what waiting writes may hold.
const (
	memoryPerCapacity = 128
	memoryPerBuffered = 8
)

// How long a write that can be refused waits in a burst.
const (
	// RowsWait is below the 10 seconds after which many senders give up.
	RowsWait = 8 * time.Second
	// StatementWait is longer, since programs seldom repeat a statement. Its caller's leaving is noticed, and ends the wait.
	StatementWait = 30 * time.Second
)

// WriteQueue is the Queue of a node's writes.
type WriteQueue struct{ queue *Queue }

// NewWriteQueue returns the queue of a node with so many workers and bytes of memory. A memory of 0 has no limit.
func NewWriteQueue(workers int, memory int64) *WriteQueue {
	const unlimitedMemory = 64 << 30
	if memory <= 0 {
		memory = unlimitedMemory
	}
	capacity := max(weightPerWorker, min(int64(workers)*weightPerWorker, memory/memoryPerCapacity))
	return &WriteQueue{newQueue(capacity, capacity/guaranteedShare, memory/memoryPerBuffered)}
}

// Write describes a write that has not been parsed.
type Write struct {
	Base schema.BaseID
	// Kind and Source choose its lane. A flood of one kind or source leaves room for the others of its base.
	Kind   string
	Source uint64
	// Bytes is what it holds in memory while it waits, and Cost what one of them takes to parse and store, as a multiple of CSV.
	Bytes, Cost int64
	// MaxWait is how long it waits in a burst, if its context is Refusable. With 0 it is never refused.
	MaxWait time.Duration
}

func weightOf(bytes int64) int64 { return min(baseWeight+bytes, maxWeight) }

type refusableKey struct{}

// Refusable returns the context for a client whose protocol can tell it to try again. The writes of all others wait for their places.
func Refusable(ctx context.Context) context.Context {
	return context.WithValue(ctx, refusableKey{}, true)
}

// limitOf returns how long a request waits for its place.
func limitOf(ctx context.Context, ifRefusable time.Duration) time.Duration {
	if ctx.Value(refusableKey{}) == nil {
		return neverRefused
	}
	return ifRefusable
}

// Enter takes a place, which must be left.
func (q *WriteQueue) Enter(ctx context.Context, w Write) (*Place, error) {
	return q.enter(ctx, w, weightOf(w.Bytes*w.Cost))
}

func (q *WriteQueue) enter(ctx context.Context, w Write, weight int64) (*Place, error) {
	p := &Place{queue: q.queue, key: laneKey{w.Base, w.Kind, w.Source, weight > maxShortWeight}, weight: weight, buffered: w.Bytes}
	switch err := p.take(ctx, limitOf(ctx, w.MaxWait)); {
	case errors.Is(err, errLate):
		return nil, tooManyWrites()
	case err != nil:
		return nil, errors.Join(diag.New(diag.Canceled, diag.Span{}, "the write was cancelled while it waited for its turn; nothing was written"), err)
	}
	return p, nil
}

// NoteShed tells of a request that was refused before it reached the queue, for want of memory for its body. Such a limit keeps a line
// from growing, and a flood would look like a burst.
func (q *WriteQueue) NoteShed(base schema.BaseID) { q.queue.noteShed(base) }

// Check returns a refusal while the queue is full. It takes no place.
func (q *WriteQueue) Check() error {
	if q.queue.IsFull() {
		return tooManyWrites()
	}
	return nil
}

func tooManyWrites() error {
	return tryLater("the server is overloaded: it gets more writes than it can store, and this one has not had its turn").
		WithHint("nothing of it was written; send it again after a second, and send fewer at once")
}
