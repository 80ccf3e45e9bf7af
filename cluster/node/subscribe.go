package node

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/feed"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// SubscribeOptions say which transitions a subscription gives.
type SubscribeOptions struct {
	Segments []schema.SegmentID // live ones
	From     *Position          // nil: from now on
	Start    bool               // without From: the members come first
	Fields   []schema.AttrID
}

// Transition is one contact entering or leaving one live segment.
type Transition struct {
	Segment schema.SegmentID
	Contact string // empty if the id was erased before the subscription began
	Entered bool
	// Initial marks a member listed for SubscribeOptions.Start. It entered at or before At, and has no Number.
	Initial bool
	At      int64 // ms
	// Group, counted within the base, and Number identify the transition.
	Group  int
	Number uint64
	// Fields are the contact's values when the transition was read, not when it happened; null if the contact is gone.
	// Transitions of one contact may share them.
	Fields   []schema.Value
	Position Position // after this transition
}

// Subscription gives the transitions of some live segments to one goroutine, those of each contact in their order. It pulls
// from the feeds and holds no pin between calls, so a slow subscriber costs a block for each group and holds nobody back.
type Subscription struct {
	node     *Node
	sch      *schema.Schema
	segments []schema.SegmentID // ascending
	fields   []schema.AttrID
	sources  []*feedSource // as many as at.groups
	at       Position
	page     *memberPage // of a listing
	wake     chan struct{}
	clock    int64 // see CaughtUp
	caughtUp bool
	ending   error // becomes err when the sources have reached their limits
	err      error
}

// Subscribe begins a subscription, which must be closed. ctx is for this call only.
func (n *Node) Subscribe(ctx context.Context, sch *schema.Schema, opt SubscribeOptions) (*Subscription, error) {
	for _, g := range n.groupsOf(sch) {
		if err := g.ReadIndex(ctx); err != nil {
			return nil, unread(err)
		}
	}
	s := &Subscription{
		node: n, sch: sch, segments: slices.Compact(slices.Sorted(slices.Values(opt.Segments))), fields: slices.Clone(opt.Fields),
		at: Position{base: sch.Base, liveSince: youngestLive(sch)}, wake: make(chan struct{}, 1),
	}
	err := s.stillLive(sch)
	switch {
	case err != nil:
	case opt.From != nil:
		err = s.resume(opt.From)
	case opt.Start:
		s.at.listing = hashOfSegments(s.segments)
		err = s.addSource(nil)
	default:
		for err == nil && len(s.sources) < sch.Options.Spread {
			err = s.addSource(nil)
		}
	}
	if err != nil {
		s.Close()
		return nil, s.explain(err)
	}
	return s, nil
}

func youngestLive(sch *schema.Schema) (since int64) {
	for i := range sch.Segments {
		since = max(since, sch.Segments[i].LiveSince)
	}
	return since
}

// resume opens the sources at a position.
func (s *Subscription) resume(from *Position) error {
	spread := s.sch.Options.Spread
	if from.base != s.sch.Base || from.groups == 0 || from.groups > spread || from.listing == 0 && from.groups < spread {
		return positionExpired("the position is not of the base %s, but of another one or of one that was dropped", phrase.Name(s.sch.Name))
	}
	for i := range s.sch.Segments {
		if seg := &s.sch.Segments[i]; s.watches(seg.ID) && seg.LiveSince > from.liveSince {
			return positionExpired("the position is from before the segment %s became live", phrase.Name(seg.Name))
		}
	}
	if from.listing != 0 && from.listing != hashOfSegments(s.segments) {
		return diag.New(diag.Invalid, diag.Span{}, "the position lies among the members that FROM START listed for other segments").
			WithHint("name the same segments as then, or begin again with FROM START")
	}
	for i := range from.groups {
		if err := s.addSource(&from.numbers[i]); err != nil {
			return err
		}
	}
	if s.at.history != from.history {
		return otherHistory()
	}
	s.at = *from
	return nil
}

// addSource opens the feed of the next group at a number, or at its end.
func (s *Subscription) addSource(from *uint64) (err error) {
	src := &feedSource{index: len(s.sources), group: s.node.groupsOf(s.sch)[len(s.sources)], limit: math.MaxUint64}
	if src.feed = src.group.feed(s.sch.Base); src.feed == nil {
		return errNotStarted
	}
	if from == nil {
		src.reader = src.feed.ReadNew()
	} else if src.reader, err = src.feed.Read(*from); err != nil {
		return err
	}
	src.reader.Notify(s.wake)
	s.sources = append(s.sources, src)
	s.at.groups++
	s.advance(src, src.reader.Number())
	return nil
}

var errNotStarted = diag.New(diag.Unavailable, diag.Span{}, "the live segment is still being created").
	WithHint("try again in a second").Because(diag.Busy)

func (s *Subscription) watches(segment schema.SegmentID) bool {
	_, found := slices.BinarySearch(s.segments, segment)
	return found
}

// Next waits for transitions and returns 1 to most of them. If ctx ends first it returns ctx's error and may be called
// again. Every other error is final: a segment was dropped or is no longer live, the position expired, the node stops.
func (s *Subscription) Next(ctx context.Context, most int) ([]Transition, error) {
	for {
		if batch, err := s.Poll(ctx, most); len(batch) > 0 || err != nil {
			return batch, err
		}
		if err := s.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

// Poll is Next without waiting. Its work is bounded, so it may return nothing though it has not caught up.
func (s *Subscription) Poll(ctx context.Context, most int) ([]Transition, error) {
	if s.err == nil {
		s.followSchema()
	}
	if s.err != nil {
		return nil, s.err
	}
	b := transitionBatch{most: max(most, 1)}
	var err error
	if s.at.listing != 0 {
		if err = s.ending; err == nil {
			err = s.list(ctx, &b)
		}
	} else {
		s.clock = s.node.LiveClock(s.sch) // first: what it covers is in the feeds when they are read
		if s.caughtUp, err = s.merge(s.sources, &b); s.caughtUp && s.ending != nil {
			s.caughtUp, err = false, s.ending
		}
	}
	if err != nil && ctx.Err() == nil {
		s.err = s.explain(err)
	}
	if len(b.transitions) > 0 {
		return b.transitions, nil
	}
	return nil, s.err
}

// idlePoll is how soon a subscription notices that a segment was dropped, which wakes nobody.
const idlePoll = 250 * time.Millisecond

// Wait returns when Poll may have more, after idlePoll at the latest, or with ctx's error.
func (s *Subscription) Wait(ctx context.Context) error {
	if s.caughtUp {
		select {
		case <-s.wake:
		case <-time.After(idlePoll):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// CaughtUp says whether the last call of Next or Poll left nothing to read, and if so up to which instant all transitions
// have been returned.
func (s *Subscription) CaughtUp() (clock int64, ok bool) { return s.clock, s.caughtUp }

// Position returns the place after all that was returned. It also moves past the transitions of other segments, so storing
// it now and then keeps the position of a quiet segment from expiring.
func (s *Subscription) Position() Position { return s.at }

// Close ends the subscription.
func (s *Subscription) Close() {
	for _, src := range s.sources {
		src.reader.Close()
	}
}

// followSchema looks at the base's newest schema. If a segment is gone, what the feeds have by now is still given.
func (s *Subscription) followSchema() {
	if s.ending != nil {
		return
	}
	sch := s.newestSchema()
	switch {
	case sch == nil:
		s.ending = diag.New(diag.Name, diag.Span{}, "the base %s was dropped", phrase.Name(s.sch.Name))
	case sch.Version == s.sch.Version:
		return
	default:
		if s.ending = s.stillLive(sch); s.ending == nil {
			s.err = s.followFields(sch)
			s.sch = sch
			return
		}
	}
	for _, src := range s.sources {
		src.limit = src.feed.Next()
	}
}

// followFields goes over to the ids that the fields have in a newer schema.
func (s *Subscription) followFields(sch *schema.Schema) error {
	for i, id := range s.fields {
		s.fields[i] = convertedAttr(sch, id)
		if _, ok := sch.AttrByID(s.fields[i]); !ok && id >= schema.FirstAttrID {
			old, _ := s.sch.AttrByID(id)
			return diag.New(diag.Name, diag.Span{}, "the attribute %s was dropped", phrase.Name(old.Name)).
				WithHint("take it out of the fields, and go on from the last position")
		}
	}
	return nil
}

// newestSchema returns nil if the base was dropped.
func (s *Subscription) newestSchema() *schema.Schema {
	if sch, ok := s.node.cat.Base(s.sch.Name); ok && sch.Base == s.sch.Base {
		return sch
	}
	return s.node.cat.BaseByID(s.sch.Base)
}

// stillLive checks that all segments are live in a schema, and have been without a break.
func (s *Subscription) stillLive(sch *schema.Schema) error {
	since := map[schema.SegmentID]int64{}
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; s.watches(seg.ID) {
			since[seg.ID] = seg.LiveSince
		}
	}
	for i := range s.sch.Segments {
		seg := &s.sch.Segments[i]
		switch now, exists := since[seg.ID]; {
		case !s.watches(seg.ID):
		case !exists:
			return diag.New(diag.Name, diag.Span{}, "the segment %s was dropped", phrase.Name(seg.Name))
		case now == 0 || now != seg.LiveSince:
			return diag.New(diag.Invalid, diag.Span{}, "the segment %s stopped being live", phrase.Name(seg.Name)).
				WithHint("once it is live again, begin with FROM START")
		}
	}
	if len(since) < len(s.segments) {
		return diag.New(diag.Name, diag.Span{}, "the segment was dropped")
	}
	return nil
}

// explain says in the user's words why a subscription ends.
func (s *Subscription) explain(err error) error {
	switch s.followSchema(); {
	case s.ending != nil:
		return s.ending
	case errors.Is(err, feed.ErrExpired):
		return positionExpired("the transitions after the position are no longer kept")
	case errors.Is(err, feed.ErrAhead):
		return otherHistory()
	case errors.Is(err, feed.ErrClosed), errors.Is(err, engine.ErrShardClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the server is stopping").WithHint("go on from the last position").Because(diag.Stopping)
	}
	return err
}
