package watch

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/storage/schema"
)

// relayLink is a subscription's end of the stream to a relay. After an error it can only be closed.
type relayLink struct {
	node    string
	stream  *peer.Stream
	close   context.CancelFunc
	feeds   []*remoteFeed
	answers chan *relayAnswer
	err     error       // why answers is closed
	woken   atomic.Bool // the relay has news, or is gone
}

// dialRelay opens a stream to the relay on a node. ctx bounds only this call; the stream lasts until it is closed.
func (s *Subscription) dialRelay(ctx context.Context, node string) (_ *relayLink, err error) {
	open, cancel := context.WithCancel(context.Background())
	defer context.AfterFunc(ctx, cancel)()
	l := &relayLink{node: node, close: cancel, answers: make(chan *relayAnswer, 1)}
	l.stream, err = s.host.Network().Open(open, node, relayStream)
	if err == nil {
		err = l.stream.Send(relayHello{s.sch.Base, s.segments})
	}
	if err != nil {
		cancel()
		return nil, err
	}
	go l.receive(s.local.wake)
	return l, nil
}

// receive reads the stream until it fails. It passes answers on, and wakes the subscription for a notification or the failure.
func (l *relayLink) receive(wake chan<- struct{}) {
	defer close(l.answers)
	for l.err == nil {
		a := new(relayAnswer)
		l.err = l.stream.Recv(a)
		if l.err == nil && !a.Wake {
			l.answers <- a // this never blocks: one request is in flight at a time
			continue
		}
		l.woken.Store(true)
		select {
		case wake <- struct{}{}:
		default:
		}
	}
	if errors.Is(l.err, context.Canceled) || errors.Is(l.err, io.EOF) { // the other node stops
		l.err = peer.ErrBroken
	}
}

// send ignores its error. A broken stream also fails the call of answer that follows.
func (l *relayLink) send(q *relayRequest) { _ = l.stream.Send(q) }

func (l *relayLink) answer(ctx context.Context) (*relayAnswer, error) {
	select {
	case a, open := <-l.answers:
		if !open {
			return nil, l.err
		}
		return a, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *relayLink) open(ctx context.Context, start feedStart, src *feedSource) (*remoteFeed, error) {
	l.send(&relayRequest{Open: &start})
	a, err := l.answer(ctx)
	if err != nil {
		return nil, err
	}
	f := &remoteFeed{link: l, source: src, last: a.Feeds[0].Records[0], fetched: relayedRecords{More: true}}
	l.feeds = append(l.feeds, f)
	return f, nil
}

// beginFetch requests records for those sources, from an index on, that have used theirs up. It sends nothing, and returns false, if no
// confirmation is wanted and the relay is known to have no news.
func (l *relayLink) beginFetch(firstSource int, confirm bool, fields []schema.AttrID) (requested bool) {
	q := relayRequest{Confirm: confirm, Limits: make([]uint64, len(l.feeds)), Fields: fields}
	requested = l.woken.Swap(false) || confirm
	for i, f := range l.feeds {
		if f.source.index >= firstSource && len(f.fetched.Records) == 0 {
			q.Limits[i] = f.source.limit
			requested = requested || f.needsFetch()
		}
	}
	if requested {
		l.send(&q)
	}
	return requested
}

// endFetch awaits the answer to beginFetch, and returns the relay's watermark.
func (l *relayLink) endFetch(ctx context.Context) (clock int64, err error) {
	a, err := l.answer(ctx)
	if err != nil {
		return 0, err
	}
	for i, f := range l.feeds {
		// A feed that still has records was not asked for more, and keeps them.
		left := f.fetched.Records
		f.fetched = a.Feeds[i]
		if len(left) > 0 {
			f.fetched.Records = left
		}
	}
	return a.Clock, nil
}

// remoteFeed is a groupFeed on another node. It serves the records that its link has fetched.
type remoteFeed struct {
	link    *relayLink
	source  *feedSource
	last    relayedRecord
	fetched relayedRecords
}

// Next implements groupFeed.
func (f *remoteFeed) Next() (*feed.Record, error) {
	if len(f.fetched.Records) == 0 {
		return nil, nil
	}
	f.last = f.fetched.Records[0]
	f.fetched.Records = f.fetched.Records[1:]
	return &f.last.Record, nil
}

// Number implements groupFeed.
func (f *remoteFeed) Number() uint64 { return f.last.Record.Number + uint64(len(f.last.Record.Moves)) }

// Hash implements groupFeed.
func (f *remoteFeed) Hash() uint64 { return f.last.Hash }

// Branch implements groupFeed.
func (f *remoteFeed) Branch() uint32 { return f.last.Branch }

func (f *remoteFeed) end() uint64 { return f.fetched.End }

// Skip leaves that to the leader, which sends no records of other segments.
func (f *remoteFeed) Skip([]schema.SegmentID) bool { return false }

func (f *remoteFeed) needsFetch() bool {
	return f.fetched.More && len(f.fetched.Records) == 0 && f.Number() < f.source.limit
}

func (f *remoteFeed) fields([]byte, feed.Moment, []schema.AttrID) ([]schema.Value, error) {
	return f.last.Fields, nil
}

func (f *remoteFeed) page(ctx context.Context, q *pageRequest) (*memberPage, error) {
	q.Behind = len(f.link.feeds) - 1 - slices.Index(f.link.feeds, f)
	f.link.send(&relayRequest{Page: q})
	a, err := f.link.answer(ctx)
	if err != nil {
		return nil, err
	}
	f.fetched.More = true // the feed must now be read up to the page's snapshot
	return a.Page, nil
}
