package intake

import (
	"context"
	"sync"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Limits of the queue, excluding the batches being written. The last batch may exceed the byte limit.
const (
	backlogBatches = 32
	backlogBytes   = 4 << 20
)

// backlog is the write-behind queue of a bulk upload. It writes batches in order while later ones are read. Batches that queue up
// during a write are committed together, with one fsync per group.
type backlog struct {
	mu      sync.Mutex
	changed sync.Cond
	queue   []queued
	bytes   int            // of queue
	writing bool           // a goroutine runs writeQueued
	written []writtenBatch // and not yet counted
	err     error
	failed  queued // the first batch of the write that gave err
}

// queued is an encoded batch that no longer aliases the reader's memory.
type queued struct {
	change                     []byte
	rowsBefore, rejectedBefore int64
	places                     []place // of its rows, if a shard may reject some for their ids
}

// writtenBatch is the result of a queued batch.
type writtenBatch struct {
	node.Written                    // without idConflicts
	idConflicts  []tabular.RowError // in row order
}

// enqueue adds a batch that was mapped under in.sch, blocking while the queue is full. Drain the backlog before changing in.sch.
func (in *upload) enqueue(ctx context.Context, part change.Part, places []place) error {
	ch := &change.Change{Parts: []change.Part{part}}
	next := queued{change.Encode(make([]byte, 0, change.Size(ch)), ch), in.total.Rows, in.total.Rejected, places}
	b := in.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.err == nil && (len(b.queue) >= backlogBatches || b.bytes >= backlogBytes) {
		b.changed.Wait()
	}
	if err := in.collect(); err != nil {
		return err
	}
	b.queue = append(b.queue, next)
	b.bytes = b.bytes + len(next.change)
	if !b.writing {
		b.writing = true
		go b.writeQueued(ctx, in.node, in.sch)
	}
	return nil
}

// drain waits for all queued writes and adds their results to in.total.
func (in *upload) drain() error {
	b := in.backlog
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.writing {
		b.changed.Wait()
	}
	return in.collect()
}

// collect counts what was written. The caller holds the backlog's lock.
func (in *upload) collect() error {
	b := in.backlog
	for _, done := range b.written {
		in.countWritten(done.Written)
		in.askOfEventIDs(done.idConflicts)
		in.count(0, done.idConflicts)
	}
	b.written = nil
	if b.err != nil {
		in.total.Rows = b.failed.rowsBefore
		in.total.Rejected = b.failed.rejectedBefore
		in.torn = true
	}
	return b.err
}

func (b *backlog) writeQueued(ctx context.Context, to *node.Node, sch *schema.Schema) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.queue) > 0 && b.err == nil {
		batches := b.queue
		b.queue = nil
		b.bytes = 0
		b.changed.Signal()
		// The reader refills the queue during the write.
		b.mu.Unlock()
		done, err := writeBatches(ctx, to, sch, batches)
		b.mu.Lock()
		b.written = append(b.written, done...)
		b.err = err
		b.failed = batches[0]
	}
	b.writing = false
	b.changed.Signal()
}

func writeBatches(ctx context.Context, to *node.Node, sch *schema.Schema, batches []queued) (written []writtenBatch, err error) {
	blocks := make([]node.Block, len(batches))
	for i := range blocks {
		block := &blocks[i]
		block.Memory = blockMemories.Get().(*change.Memory)
		defer blockMemories.Put(block.Memory)
		block.Memory.Reset()
		block.Change, block.Parts, err = change.DecodeParts(block.Memory, batches[i].change, nil)
		if err != nil {
			return nil, err
		}
	}
	done, err := to.WriteBlocks(ctx, sch, blocks)
	for i := range done {
		batch := writtenBatch{Written: done[i]}
		if places := batches[i].places; places != nil {
			batch.idConflicts, batch.Rejected = placeIDConflicts(blocks[i].Change.Parts[0].(*change.Track), places, done[i].Rejected)
		}
		written = append(written, batch)
	}
	return written, err
}
