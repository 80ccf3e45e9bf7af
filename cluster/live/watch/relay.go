package watch

import (
	"bytes"
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/transport/peer"
	"github.com/musterdb/muster/storage/schema"
)

// A subscription has one stream to each other node that leads groups of its base. It sends a relayHello and then relayRequests,
// each of which gets one relayAnswer. Between two answers the relay says at most once that there is something new. An error ends
// the stream.
const relayStream = "relay-feeds"

// Serve lets the subscriptions of other nodes read the feeds of the groups that a host leads.
func Serve(host Host) {
	if network := host.Network(); network != nil {
		network.Handle(relayStream, func(ctx context.Context, stream *peer.Stream) error { return relayFeeds(ctx, host, stream) })
	}
}

// What one answer has of one feed at most, and so what a slow subscriber holds of it.
const (
	maxRelayBytes   = 64 << 10
	maxRelayRecords = maxPollRecords / schema.Groups // passed over in a row
)

type relayHello struct {
	Base     schema.BaseID
	Segments []schema.SegmentID // ascending
}

// relayRequest opens a feed, asks for a page of one, or else fetches records.
type relayRequest struct {
	Open    *feedStart
	Page    *pageRequest
	Confirm bool
	Limits  []uint64 // for each feed in the order of opening: records before this number are wanted
	Fields  []schema.AttrID
}

type relayAnswer struct {
	Wake  bool // it answers no request
	Page  *memberPage
	Clock int64 // see leaderFeeds.confirm
	Feeds []relayedRecords
}

// relayedRecords are the next records of a feed that concern the subscription. The last one has no moves: it says how far the relay
// has read.
type relayedRecords struct {
	Records []relayedRecord
	More    bool
	End     uint64 // of the feed
}

type relayedRecord struct {
	Record feed.Record
	Hash   uint64 // of the feed after it
	Branch uint32 // likewise
	Fields []schema.Value
}

// relay is the server's end of the stream: it reads this node's feeds for a subscription on another node.
type relay struct {
	local    leaderFeeds
	segments []schema.SegmentID
	cursors  []*relayCursor
}

// relayCursor looks one record ahead, so that the transitions of other segments wake nobody.
type relayCursor struct {
	*localFeed
	next         *feed.Record
	number, hash uint64 // before next
	branch       uint32
}

// consume moves the cursor past all that its reader has given.
func (c *relayCursor) consume() {
	c.next = nil
	c.number = c.Number()
	c.hash = c.Hash()
	c.branch = c.Branch()
}

func relayFeeds(ctx context.Context, host Host, stream *peer.Stream) error {
	var hello relayHello
	if err := stream.Recv(&hello); err != nil {
		return err
	}
	if !host.IsOpen() {
		return replica.ErrClosed
	}
	r := &relay{local: leaderFeeds{host: host, base: hello.Base, segments: hello.Segments, wake: make(chan struct{}, 1)}, segments: hello.Segments}
	defer r.local.close()
	requests := make(chan *relayRequest)
	go func() {
		defer close(requests)
		for q := new(relayRequest); stream.Recv(q) == nil; q = new(relayRequest) {
			select {
			case requests <- q:
			case <-ctx.Done():
			}
		}
	}()
	return r.run(ctx, stream, requests)
}

// run answers requests, and notifies the subscription of news, until the stream ends or this node loses one of the groups.
func (r *relay) run(ctx context.Context, stream *peer.Stream, requests <-chan *relayRequest) (err error) {
	sleepers := r.local.host.Sleepers()
	changed := sleepers.add(r.local.base)
	defer sleepers.remove(r.local.base, changed)
	wake := r.local.wake // nil from a notification until the next request, so that there is at most one in between
	for err == nil {
		var a *relayAnswer
		select {
		case q, open := <-requests:
			if !open {
				return ctx.Err()
			}
			wake = r.local.wake
			a, err = r.answer(ctx, q)
		case <-wake:
			if r.hasNews() {
				wake = nil
				a = &relayAnswer{Wake: true}
			}
		case <-changed:
			// The subscription's position must also pass the transitions of other segments.
			if wake != nil {
				wake = nil
				a = &relayAnswer{Wake: true}
			}
		}
		if err == nil {
			err = r.local.stillLed()
		}
		if err == nil && a != nil {
			err = stream.Send(a)
		}
	}
	return err
}

// hasNews counts an error as news: the request that follows meets it again.
func (r *relay) hasNews() bool {
	return slices.ContainsFunc(r.cursors, func(c *relayCursor) bool {
		more, err := c.lookAhead(r.segments)
		return more || err != nil
	})
}

func (r *relay) answer(ctx context.Context, q *relayRequest) (a *relayAnswer, err error) {
	a = new(relayAnswer)
	switch {
	case q.Open != nil:
		f, err := r.local.open(ctx, *q.Open)
		if err != nil {
			return nil, err
		}
		c := &relayCursor{localFeed: f}
		c.consume()
		r.cursors = append(r.cursors, c)
		a.Feeds = []relayedRecords{{Records: []relayedRecord{c.progressRecord()}}}
	case q.Page != nil:
		a.Page, err = r.cursors[len(r.cursors)-1-q.Page.Behind].pageWithFields(ctx, q.Page)
	case q.Confirm:
		a.Clock, err = r.local.confirm(ctx)
	}
	for i := 0; i < len(q.Limits) && err == nil; i++ {
		var records relayedRecords
		records, err = r.cursors[i].read(r.segments, q.Limits[i], q.Fields)
		a.Feeds = append(a.Feeds, records)
	}
	return a, err
}

// lookAhead looks for the next record of some segments, and returns false if it came to the end of the feed.
func (c *relayCursor) lookAhead(segments []schema.SegmentID) (more bool, err error) {
	for i := 0; c.next == nil && i < maxRelayRecords; i++ {
		record, err := c.Next()
		if record == nil {
			return false, err
		}
		for _, m := range record.Moves {
			if _, watched := slices.BinarySearch(segments, m.Segment()); watched {
				c.next = record
				return true, nil
			}
		}
		c.consume()
	}
	return true, nil
}

// progressRecord returns a record without moves that tells the subscription how far the cursor has read.
func (c *relayCursor) progressRecord() relayedRecord {
	return relayedRecord{Record: feed.Record{Number: c.number}, Hash: c.hash, Branch: c.branch}
}

// read returns the next records of some segments before the number limit, with their contacts' fields, up to maxRelayBytes.
func (c *relayCursor) read(segments []schema.SegmentID, limit uint64, attrs []schema.AttrID) (out relayedRecords, err error) {
	const recordBytes, moveBytes = 128, 8
	out.End = c.end()
	out.More = true
	if limit == 0 {
		return out, nil
	}
	for size := 0; size < maxRelayBytes; {
		out.More, err = c.lookAhead(segments)
		if c.next == nil || c.number >= limit {
			break
		}
		r := relayedRecord{Record: *c.next, Hash: c.Hash(), Branch: c.Branch()}
		// The reader reuses this memory for its next record.
		r.Record.ID = bytes.Clone(r.Record.ID)
		r.Record.Moves = slices.Clone(r.Record.Moves)
		r.Record.Due = slices.Clone(r.Record.Due)
		r.Record.Event = bytes.Clone(r.Record.Event)
		r.Fields, err = c.fields(r.Record.ID, feed.Moment{At: r.Record.Stamp, After: r.Record.Number + 1}, attrs)
		if err != nil {
			break
		}
		out.Records = append(out.Records, r)
		c.consume()
		size += recordBytes + len(r.Record.ID) + len(r.Record.Event) + moveBytes*len(r.Record.Moves) + memoryOfValues(r.Fields)
	}
	out.Records = append(out.Records, c.progressRecord())
	return out, err
}

// pageWithFields ends the page early where the fields are large.
func (c *relayCursor) pageWithFields(ctx context.Context, q *pageRequest) (*memberPage, error) {
	page, err := c.page(ctx, q)
	if err != nil || len(q.Fields) == 0 {
		return page, err
	}
	size := 0
	for i, r := range page.Rows {
		if size >= maxPageBytes {
			page.Rows = page.Rows[:i]
			page.IDs = page.IDs[:r.IDBegin]
			page.End = keyOfMember(r.Row, 0)
			page.Last = false
			break
		}
		values, err := c.fields(page.IDs[r.IDBegin:r.IDEnd], feed.Moment{At: page.Clock}, q.Fields)
		if err != nil {
			return nil, err
		}
		page.Fields = append(page.Fields, values)
		size += memoryOfValues(values)
	}
	return page, nil
}
