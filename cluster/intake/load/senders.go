package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

// Senders run in parallel, so that the server has work while one request waits for the disk. Each Raft group belongs to one
// sender, and therefore receives its blocks in order.
//
// Batching adapts as in group commit: the slower the disk, the more blocks queue up for the next request, which the server commits
// with one write per group.
const (
	maxSenders       = 4
	maxInFlight      = 128     // blocks that are queued or being sent
	maxRequestBlocks = 64      // blocks of a request
	maxRequestBytes  = 3 << 20 // a request stops growing at this size, so that each group's part fits one write
)

// senderPool holds a load's senders.
type senderPool struct {
	*loader
	senders [maxSenders]sender
	stopped atomic.Bool // a request failed: send nothing until the blocks in flight have drained
	ended   sync.WaitGroup
	// isSerial says that the server has run short of memory. A full window takes some 150 MiB there, so the rest goes block by block.
	isSerial bool
}

// sender sends one request at a time.
type sender struct {
	queue chan []*inFlightBlock
	took  []time.Duration // the commit latency of each request
}

// inFlightBlock is a block that has been handed to the senders.
type inFlightBlock struct {
	block
	results [maxSenders]result
	left    atomic.Int32  // a reference count: one per unfinished sender, and one for the dispatcher
	done    chan struct{} // closed when none is left
}

// result is the outcome of one sender's part of a block.
type result struct {
	written client.Written
	err     error
}

var errStopped = errors.New("an earlier block was refused")

func (l *loader) newSenderPool(ctx context.Context) *senderPool {
	f := &senderPool{loader: l}
	for i := range f.senders {
		f.senders[i].queue = make(chan []*inFlightBlock, maxInFlight)
		f.ended.Go(func() { f.run(ctx, i) })
	}
	return f
}

// close stops the senders and waits for requests in flight.
func (f *senderPool) close() {
	f.stopped.Store(true)
	for i := range f.senders {
		close(f.senders[i].queue)
	}
	f.ended.Wait()
	for i := range f.senders {
		f.report.took = append(f.report.took, f.senders[i].took...)
	}
}

// send queues a run of blocks on their senders. At most maxInFlight blocks may be in flight.
func (f *senderPool) send(run []block) (sent []*inFlightBlock) {
	var bySender [maxSenders][]*inFlightBlock
	for _, b := range run {
		s := &inFlightBlock{block: b, done: make(chan struct{})}
		s.left.Store(1)
		for i, part := range b.parts {
			if len(part) > 0 {
				s.left.Add(1)
				bySender[i] = append(bySender[i], s)
			}
		}
		s.leave() // a block without parts is done
		sent = append(sent, s)
	}
	for i, some := range bySender {
		if some != nil {
			f.senders[i].queue <- some
		}
	}
	return sent
}

func (s *inFlightBlock) leave() {
	if s.left.Add(-1) == 0 {
		close(s.done)
	}
}

// outcome returns a finished block's combined result, or the first sender error.
func (s *inFlightBlock) outcome() (*client.Written, error) {
	total := &client.Written{}
	for i := range s.results {
		if err := s.results[i].err; err != nil {
			return nil, err
		}
		total.Add(&s.results[i].written)
	}
	return total, nil
}

// run is the loop of sender i. It batches the queued blocks into requests.
func (f *senderPool) run(ctx context.Context, i int) {
	queue := f.senders[i].queue
	var waiting []*inFlightBlock
	for {
		if len(waiting) == 0 {
			waiting = <-queue
		}
		for len(queue) > 0 { // this is the only receiver
			waiting = append(waiting, <-queue...)
		}
		if len(waiting) == 0 {
			return
		}
		n := 0
		for size := 0; n < min(len(waiting), maxRequestBlocks) && size < maxRequestBytes; n++ {
			size += len(waiting[n].parts[i])
		}
		list := waiting[:n]
		waiting = waiting[n:]
		err := errStopped
		if !f.stopped.Load() {
			err = f.sendList(ctx, i, list)
		}
		if err != nil {
			f.stopped.Store(true)
		}
		for _, s := range list {
			s.results[i].err = err
			s.leave()
		}
	}
}

// sendList sends a sender's parts of blocks.
func (f *senderPool) sendList(ctx context.Context, sender int, list []*inFlightBlock) error {
	blocks := make([]client.Block, len(list))
	for i, s := range list {
		blocks[i] = f.wire(s.block, s.parts[sender])
	}
	began := time.Now()
	all, err := f.Client.SendBlocks(ctx, f.Base, blocks)
	if err != nil {
		return err
	}
	f.senders[sender].took = append(f.senders[sender].took, time.Since(began))
	for i, s := range list {
		s.results[sender].written = all[i]
	}
	return nil
}

// dispatchAll sends blocks through a sliding window and acknowledges them in order.
func (l *loader) dispatchAll(ctx context.Context, ready <-chan []block) (failed error) {
	f := l.newSenderPool(ctx)
	defer f.close()
	var inFlight []*inFlightBlock
	for ready != nil || len(inFlight) > 0 {
		// A nil channel disables its case: an empty window has nothing to wait for, and a full one takes no run.
		next, first := ready, (chan struct{})(nil)
		if len(inFlight) > 0 {
			first = inFlight[0].done
		}
		if len(inFlight)+maxAnnounced > maxInFlight {
			next = nil
		}
		select {
		case run, more := <-next:
			if !more {
				ready = nil
				continue
			}
			if last := len(run) - 1; run[last].err != nil { // earlier blocks must still commit
				ready, failed, run = nil, run[last].err, run[:last]
			}
			if !f.isSerial && !slices.ContainsFunc(run, func(b block) bool { return b.inOrder() }) {
				inFlight = append(inFlight, f.send(run)...)
				continue
			}
			if err := f.retryIndividually(ctx, inFlight, errStopped); err != nil {
				return err
			}
			inFlight = nil
			for _, b := range run {
				if err := l.sendAlone(ctx, b); err != nil {
					return err
				}
			}
		case <-first:
			w, err := inFlight[0].outcome()
			if err != nil {
				if err := f.retryIndividually(ctx, inFlight, err); err != nil {
					return err
				}
				inFlight = nil
				continue
			}
			if err := l.acknowledge(inFlight[0].block, w); err != nil {
				return err
			}
			inFlight = inFlight[1:]
		}
	}
	return failed
}

// retryIndividually resends blocks individually after a refusal, to find the one at fault. Resending is safe because blocks are idempotent.
func (f *senderPool) retryIndividually(ctx context.Context, list []*inFlightBlock, cause error) error {
	var refused *client.ServerError
	if !errors.As(cause, &refused) && !errors.Is(cause, errStopped) {
		return cause
	}
	// A retry must not overtake a request that is still in flight.
	for _, s := range list {
		<-s.done
		f.isSerial = f.isSerial || slices.ContainsFunc(s.results[:], func(r result) bool { return isMemoryFull(r.err) })
	}
	for _, s := range list {
		if err := f.sendAlone(ctx, s.block); err != nil {
			return err
		}
	}
	f.stopped.Store(false)
	return nil
}

// sendAlone sends one block synchronously and acknowledges it.
func (l *loader) sendAlone(ctx context.Context, b block) error {
	if b.parts == nil {
		return l.acknowledge(b, nil)
	}
	bytes := b.parts[0]
	if !b.inOrder() {
		bytes = change.Join(b.parts)
	}
	w, err := l.sendPatiently(ctx, l.wire(b, bytes))
	if isRefusal(err) && b.source > 0 && b.stored == b.good {
		l.report.note(fmt.Sprintf("the server refused the rows %d to %d of the file, for the reason below; the %d rows before are in",
			b.first, b.first+b.source-1, l.committed.rows))
	}
	if err != nil {
		return err
	}
	return l.acknowledge(b, w)
}

// sendPatiently gives a full server some seconds to free the buffers of the load's earlier requests.
func (l *loader) sendPatiently(ctx context.Context, b client.Block) (*client.Written, error) {
	const (
		patience = 5 * time.Second
		pause    = 500 * time.Millisecond
	)
	for waited := time.Duration(0); ; waited += pause {
		w, err := l.Client.SendBlock(ctx, l.Base, b)
		if !isMemoryFull(err) || waited >= patience {
			return w, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(pause):
		}
	}
}

func isMemoryFull(err error) bool {
	refused, ok := errors.AsType[*client.ServerError](err)
	return ok && refused.Reason == string(diag.MemoryFull)
}
