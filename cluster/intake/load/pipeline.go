package load

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/engine/tabular"
)

// block is a mapped batch, ready to send. The file's blocks are followed by blocks of the rows that the comparison buffered, which
// count no source rows.
type block struct {
	number   uint64
	hash     uint64
	source   int64    // rows of the file
	good     int64    // valid rows
	filtered int64    // those that WHERE leaves out
	stored   int64    // rows that count as stored once the block commits
	first    int64    // number of the first source row
	target   string   // where it goes (client.Block)
	parts    [][]byte // one encoded change per sender, possibly empty; a look-up has a single part
	schema   uint64
	rejected []tabular.RowError
	leftOut  []tabular.RowError // by the comparison; they are only listed
	read     int64
	total    int64
	err      error // a read or row error that stops the load

	suppressedSent int // rejected rows that are nevertheless in parts
}

// sendAll sends the uncommitted blocks. All pipeline goroutines have exited when it returns.
func (l *loader) sendAll(ctx context.Context) error {
	var others sync.WaitGroup
	defer others.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	read := make(chan block, maxAnnounced)
	ready := make(chan []block, 1)
	others.Go(func() { l.readAll(ctx, read) })
	others.Go(func() { l.announceAll(ctx, read, ready) })
	return l.dispatchAll(ctx, ready)
}

// Blocks travel in runs. An announcement, a request, an entry of the log and its commit each cost about as much as a block's rows do in one
// group, and a shard's dictionaries stay in the processor's cache for the length of a commit.
const (
	// The limit on the blocks of a run starts at initialAnnounced, so that the server has work soon, and doubles up to maxAnnounced.
	maxAnnounced     = 64
	initialAnnounced = 4
	// A run is awaited until it has fullRunBlocks or fullRunBytes, for at most runDelay. It then takes only the blocks that are ready.
	fullRunBlocks = 16
	fullRunBytes  = 8 << 20
	runDelay      = 200 * time.Millisecond
)

// announceAll records block hashes on the server before the blocks are sent. It overlaps with the sending of earlier ones.
func (l *loader) announceAll(ctx context.Context, read <-chan block, ready chan<- []block) {
	defer close(ready)
	most := initialAnnounced
	for b := range read {
		run := l.awaitRun(b, read, most)
		most = min(2*most, maxAnnounced)
		err := l.announce(ctx, run)
		if err != nil {
			run = []block{{err: err}}
		}
		if !send(ctx, ready, run) || err != nil {
			return
		}
	}
}

// awaitRun returns a run of at most so many blocks.
func (l *loader) awaitRun(first block, read <-chan block, most int) []block {
	delay := time.NewTimer(runDelay)
	defer delay.Stop()
	run, size, mayWait := []block{first}, first.size(), true
	for len(run) < most && run[len(run)-1].err == nil {
		mayWait = mayWait && len(run) < fullRunBlocks && size < fullRunBytes
		if !mayWait && len(read) == 0 { // this is the only receiver
			break
		}
		select {
		case next, isOpen := <-read:
			if !isOpen {
				return run
			}
			run, size = append(run, next), size+next.size()
		case <-delay.C:
			mayWait = false
		case <-l.awaitSignal:
			mayWait = false
		}
	}
	return run
}

// announce announces the blocks that were not announced before.
func (l *loader) announce(ctx context.Context, blocks []block) error {
	var hashes []uint64
	for _, b := range blocks {
		if b.err == nil && b.number >= l.announced {
			hashes = append(hashes, b.hash)
		}
	}
	if len(hashes) == 0 {
		return nil
	}
	// Cancellation must not leave the outcome unknown, because the final checkpoint relies on l.announced.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), announceTimeout)
	defer stop()
	isFirst := l.announced == 0
	if err := l.advance(ctx, hashes, false); err != nil || !isFirst {
		return err
	}
	return l.takeOver(ctx)
}

// announceTimeout is how long an announcement may take.
const announceTimeout = 30 * time.Second

// advance announces blocks and saves the checkpoint.
func (l *loader) advance(ctx context.Context, hashes []uint64, done bool) (err error) {
	l.mu.Lock()
	in := l.committed
	l.mu.Unlock()
	var content uint64
	if done && l.hasEvents && l.isPositional() && l.comparedBy == nil {
		content = l.contentInType(l.content, l.mapping.rows.Schema())
	}
	err = l.Client.AdvanceLoad(ctx, l.Base, &client.Advance{
		Key: l.session.Key, Producer: l.session.Producer, From: l.announced, Hashes: hashes,
		In: in.blocks, Rows: in.rows, Rejected: in.rejected, Done: done, Content: content, Trace: l.trace, Holds: done && l.step != nil,
	})
	if err == nil {
		l.announced += uint64(len(hashes))
	}
	return err
}

// These bound the memory of uncommitted blocks, so that a slow server exerts backpressure on the reader.
const (
	maxBufferedBytes = 96 << 20
	bufferSlotBytes  = 256 << 10
)

// slots returns the number of buffer slots that a block occupies. It is capped, so that an oversized block cannot deadlock.
func (b *block) slots() int { return min(b.size(), maxBufferedBytes-1)/bufferSlotBytes + 1 }

func (b *block) size() (bytes int) {
	for _, part := range b.parts {
		bytes += len(part)
	}
	return bytes
}

// reserveBuffer acquires a block's buffer slots, which acknowledge releases. It returns false if ctx ends first.
func (l *loader) reserveBuffer(ctx context.Context, b *block) bool {
	for range b.slots() {
		select {
		case l.bufferSlots <- struct{}{}:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func send[T any](ctx context.Context, out chan<- T, value T) bool {
	select {
	case out <- value:
		return true
	case <-ctx.Done():
		return false
	}
}

// acknowledge accounts for a committed block and frees its memory. w is the server's result, or nil if nothing was sent.
func (l *loader) acknowledge(b block, w *client.Written) error {
	rejected := uint64(len(b.rejected))
	if w != nil {
		w = b.withoutListed(w)
		if l.hasEvents {
			l.countOvertaken(w)
		}
		l.report.created = b.creates()
		l.report.add(w)
		rejected += w.Rejected
	}
	// Rejected rows are written before the checkpoint advances, because a resumed run will not see this block again.
	if err := l.rejects.write(slices.Concat(b.rejected, b.leftOut)); err != nil {
		return fmt.Errorf("the file for rejected rows cannot be written: %w", err)
	}
	l.report.count(b)
	l.mu.Lock()
	l.committed.blocks++
	l.committed.rows += uint64(b.source)
	l.committed.rejected += rejected
	l.mu.Unlock()
	signal(l.commitSignal)
	for range b.slots() {
		<-l.bufferSlots
	}
	for _, part := range b.parts {
		spareParts.Put(&part)
	}
	l.Progress.Update(l.report.read, b.read, b.total)
	return nil
}

// wire returns the request for a block, and marks the operation as having written.
func (l *loader) wire(b block, change []byte) client.Block {
	l.operation.wrote.Store(true)
	return client.Block{
		Target: b.target, Producer: l.session.Producer, Number: b.number, Schema: b.schema, Change: change,
		Silent: l.operation.running.Silent, Replaces: l.replace.Replaces(), Horizon: l.oldIDs.Horizon(), KeepOptOuts: l.keptOptOuts,
	}
}

// inOrder says whether a block must commit before the next is sent. That holds for look-ups, which are not sharded.
func (b *block) inOrder() bool { return strings.HasPrefix(b.target, "lookups/") }

// creates names what a block creates.
func (b *block) creates() string {
	if b.inOrder() {
		return "row"
	}
	return "contact"
}

// awaitCommitted waits until every emitted block is committed.
func (l *loader) awaitCommitted(ctx context.Context) error {
	for {
		l.mu.Lock()
		all := l.committed.blocks >= l.mapped
		l.mu.Unlock()
		if all {
			return nil
		}
		signal(l.awaitSignal)
		select {
		case <-l.commitSignal:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// flush is diff.Config.Flush.
func (l *loader) flush(ctx context.Context) (diff.Overtaken, error) {
	err := l.awaitCommitted(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.overtaken, err
}

// countOvertaken takes the events that the shards' checks have left out from the result of a block.
func (l *loader) countOvertaken(w *client.Written) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.overtaken.New += w.Skipped
	l.overtaken.Replacements += w.Outdated
	l.overtaken.Unknown += w.Repeated
	if l.comparison == nil {
		w.Duplicates += w.Skipped
	} else {
		l.report.stored -= int64(w.Skipped + w.Outdated)
	}
	w.Skipped = 0
	w.Outdated = 0
	w.Missing = 0 // events to remove that are gone already
}
