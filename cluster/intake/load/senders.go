package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/storage/change"
)

// Blocks are sent in senders, side by side: while the server waits for its disk in one, it works for the others. A sender
// has the contacts of some of the base's groups, so each group gets its rows in the file's order, and those of a block
// only after all of the blocks before.
//
// The slower the disk, the more blocks wait, and the more go with the next request, which the server makes durable in one
// write for each group.
const (
	maxSenders   = 4
	underWayMost = 128     // blocks that are sent or wait for a sender
	sendMost     = 64      // blocks of a request
	sendMostSize = 3 << 20 // from so many bytes on a request gets no further block: each group's part fits into one write
)

// fleet is the senders of a load.
type fleet struct {
	*loader
	senders [maxSenders]sender
	stopped atomic.Bool // a block was refused: nothing is sent until what is under way has ended
	ended   sync.WaitGroup
}

// sender sends one request at a time.
type sender struct {
	queue chan *sending
	took  []time.Duration // from sending a request to its answer, which says that it is durable
}

// sending is a block under way.
type sending struct {
	block
	results [maxSenders]result
	left    atomic.Int32  // senders that have still to do with it, and one for who hands it out
	done    chan struct{} // closed when none is left
}

// result is what became of a sender's part of a block.
type result struct {
	written client.Written
	err     error
}

var errStopped = errors.New("an earlier block was refused")

func (l *loader) newFleet(ctx context.Context) *fleet {
	f := &fleet{loader: l}
	for i := range f.senders {
		f.senders[i].queue = make(chan *sending, underWayMost)
		f.ended.Go(func() { f.run(ctx, i) })
	}
	return f
}

// close ends the senders. Requests that are under way come to their end.
func (f *fleet) close() {
	f.stopped.Store(true)
	for i := range f.senders {
		close(f.senders[i].queue)
	}
	f.ended.Wait()
	for i := range f.senders {
		f.report.took = append(f.report.took, f.senders[i].took...)
	}
}

// send hands a block to the senders. No more than underWayMost may be under way.
func (f *fleet) send(b block) *sending {
	s := &sending{block: b, done: make(chan struct{})}
	s.left.Store(1)
	for i, part := range b.parts {
		if len(part) > 0 {
			s.left.Add(1)
			f.senders[i].queue <- s
		}
	}
	s.leave()
	return s
}

func (s *sending) leave() {
	if s.left.Add(-1) == 0 {
		close(s.done)
	}
}

// outcome returns what a block did that is done, and the first error of its senders.
func (s *sending) outcome() (*client.Written, error) {
	total := &client.Written{}
	for i := range s.results {
		if err := s.results[i].err; err != nil {
			return nil, err
		}
		total.Add(&s.results[i].written)
	}
	return total, nil
}

// run sends what comes to a sender, as many blocks at once as have come.
func (f *fleet) run(ctx context.Context, i int) {
	queue := f.senders[i].queue
	for s := range queue {
		list, size := []*sending{s}, len(s.parts[i])
		for len(list) < sendMost && size < sendMostSize && len(queue) > 0 { // nobody else takes from it
			s = <-queue
			list, size = append(list, s), size+len(s.parts[i])
		}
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
func (f *fleet) sendList(ctx context.Context, sender int, list []*sending) error {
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

// takeAll sends blocks and counts them in the file's order.
func (l *loader) takeAll(ctx context.Context, ready <-chan block) (failed error) {
	f := l.newFleet(ctx)
	defer f.close()
	var underWay []*sending
	for ready != nil || len(underWay) > 0 {
		next, first := ready, (chan struct{})(nil)
		if len(underWay) > 0 {
			first = underWay[0].done
		}
		if len(underWay) == underWayMost {
			next = nil
		}
		select {
		case b, more := <-next:
			switch {
			case !more:
				ready = nil
			case b.err != nil: // those before it are to be in all the same
				ready, failed = nil, b.err
			case b.inOrder():
				if err := l.alone(ctx, b); err != nil {
					return err
				}
			default:
				underWay = append(underWay, f.send(b))
			}
		case <-first:
			w, err := underWay[0].outcome()
			if err != nil {
				if err := f.oneByOne(ctx, underWay, err); err != nil {
					return err
				}
				underWay = nil
				continue
			}
			if err := l.take(underWay[0].block, w); err != nil {
				return err
			}
			underWay = underWay[1:]
		}
	}
	return failed
}

// oneByOne sends blocks again, each by itself, after one of them was refused for a cause: that tells how far they came.
func (f *fleet) oneByOne(ctx context.Context, list []*sending, cause error) error {
	var refused *client.ServerError
	if !errors.As(cause, &refused) && !errors.Is(cause, errStopped) {
		return cause
	}
	for _, s := range list {
		<-s.done
	}
	for _, s := range list {
		if err := f.alone(ctx, s.block); err != nil {
			return err
		}
	}
	f.stopped.Store(false)
	return nil
}

// alone sends a block by itself and counts it.
func (l *loader) alone(ctx context.Context, b block) error {
	if b.parts == nil {
		return l.take(b, nil)
	}
	bytes := b.parts[0]
	if !b.inOrder() {
		bytes = change.Join(b.parts)
	}
	w, err := l.Client.SendBlock(ctx, l.Base, l.wire(b, bytes))
	if isRefusal(err) && b.source > 0 && b.stored == b.good {
		l.report.notes = append(l.report.notes, fmt.Sprintf("the server refused the rows %d to %d of the file, for the reason below; the %d rows before are in",
			b.first, b.first+b.source-1, l.in.rows))
	}
	if err != nil {
		return err
	}
	return l.take(b, w)
}
