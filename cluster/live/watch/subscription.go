package watch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Options say which transitions a subscription gives.
type Options struct {
	Segments []schema.SegmentID // live ones, or the schema.EventID.FeedID of types whose events are recorded
	From     *Position          // nil: from now on
	Start    bool               // without From: the members come first
	Fields   []schema.AttrID

	// The others need version 15 of the cluster.

	// Joins has those of Segments that are younger than From begin with their members.
	Joins bool
	// Hidden, unless nil, asks for all live segments instead of Segments, but for those that its result says are hidden.
	Hidden func(*schema.Schema) func(schema.SegmentID) bool
	// Tables asks for the records of their changes instead, and for those of schema.DeletionsFeed. Their members are all contacts.
	// What Poll returns is then valid only until its next call.
	Tables []schema.EventID
}

// scope returns the kind of a subscription, and the segments that it names, ascending.
func (opt *Options) scope() (kind scopeKind, named []schema.SegmentID) {
	named = slices.Clone(opt.Segments)
	switch {
	case opt.Hidden != nil:
		kind = allSegments
	case len(opt.Tables) > 0:
		kind, named = changedRows, []schema.SegmentID{schema.DeletionsFeed}
		for _, table := range opt.Tables {
			named = append(named, table.ChangesID())
		}
	case opt.Joins:
		kind = namedSegments
	}
	slices.Sort(named)
	return kind, slices.Compact(named)
}

// Transition is one contact entering or leaving one live segment.
type Transition struct {
	Segment schema.SegmentID
	Contact string // empty if the id was erased before the subscription began
	Entered bool
	// Initial marks a member listed for Options.Start. It entered at or before At, and has no Number.
	Initial bool
	At      int64 // ms
	// Due is when it came true, ms. It lies before At where time is the cause, by as long as the server was stopped.
	Due       int64
	Cause     transition.Cause // unknown of a listed member, and of what older versions recorded
	Silent    bool             // no trigger sends it
	Epoch     uint32           // see transition.Contact.Epoch
	KeyOffset int64            // see transition.Contact.KeyOffset
	Event     eventref.Ref     // if it stands for a new event
	// Group, counted within the base, and Number identify the transition.
	Group  int
	Number uint64
	Row    uint32 // of the contact in its shard
	// Fields are the contact's values when the transition was read, not when it happened; null if the contact is gone.
	// Transitions of one contact may share them.
	Fields []schema.Value
	// FieldErrors are fields.Values.Errors, for a caller who computes the fields.
	FieldErrors []string
	Position    Position // after this transition
}

// Subscription gives the transitions of some live segments to one goroutine, those of each contact in their order. It pulls
// from the feeds and holds no pin between calls, so a slow subscriber costs a block for each group and blocks nobody.
type Subscription struct {
	host     Host
	sch      *schema.Schema
	kind     scopeKind
	hidden   func(*schema.Schema) func(schema.SegmentID) bool
	named    []schema.SegmentID // ascending, like the next two
	segments []schema.SegmentID // whose feeds are read
	toList   []schema.SegmentID // those of them whose members a listing gives
	fields   []schema.AttrID
	at       Position // after all that was returned
	clock    int64    // see CaughtUp
	caughtUp bool
	waited   bool         // Wait was called since the last Poll
	ending   error        // a segment or the base is gone; it becomes err once the feeds are drained
	err      error        // final
	spare    []Transition // of the last Poll, for changedRows
	sleeper  sleeper      // nil before the first Sleep

	// While it is attached:
	sources     []*feedSource // as many as at.groups
	fingerprint fingerprint   // of all sources
	local       leaderFeeds
	links       []*relayLink // one for each other node that leads groups of the base
	page        *memberPage  // of a listing
	confirmed   time.Time    // when clock was set
}

// Subscribe begins a subscription, which must be closed. ctx is for this call only.
func Subscribe(ctx context.Context, host Host, sch *schema.Schema, opt Options) (*Subscription, error) {
	s := &Subscription{
		host: host, sch: sch, hidden: opt.Hidden, fields: slices.Clone(opt.Fields),
		local: leaderFeeds{host: host, base: sch.Base, wake: make(chan struct{}, 1)},
	}
	s.kind, s.named = opt.scope()
	if s.kind == allSegments {
		// The position may come from a node that knew of younger segments.
		host.RefreshCatalog(ctx)
		s.sch = cmp.Or(s.newestSchema(), sch)
	}
	s.at = Position{base: sch.Base, scope: scope{kind: s.kind}}
	s.at.setFrontier(frontierOf(s.sch))
	err := s.stillLive(sch)
	if err == nil && opt.From != nil {
		err = s.resume(opt.From)
	}
	if err != nil {
		return nil, s.explain(ctx, err)
	}
	s.followScope()
	switch {
	case opt.From != nil:
		err = s.attachAtPosition(ctx)
	case len(s.segments) == 0:
	case opt.Start:
		s.at.listing = s.listingOf(s.toList)
		err = s.attachAtPosition(ctx)
	default:
		err = s.attach(ctx, sch.Options.Spread)
	}
	if err != nil {
		return nil, s.explain(ctx, err)
	}
	return s, nil
}

// attachAtPosition opens the feeds of the position. A listing begins with the first group, and attaches the others as it reaches them.
func (s *Subscription) attachAtPosition(ctx context.Context) error {
	if len(s.segments) == 0 {
		return nil
	}
	return s.attach(ctx, max(s.at.groups, 1))
}

// youngestLive returns the latest instant at which a segment of a schema became live.
func youngestLive(sch *schema.Schema) (since int64) {
	segments := sch.SegmentsAndEventFeeds()
	for i := range segments {
		since = max(since, segments[i].LiveSince)
	}
	return since
}

// resume checks that a position fits the base and the segments, and adopts it.
func (s *Subscription) resume(from *Position) error {
	spread := s.sch.Options.Spread
	hasAllGroups := from.listing == 0 || from.scope.isJoining()
	isIdle := from.groups == 0 && s.kind == allSegments // there was no live segment
	if from.base != s.sch.Base || from.groups > spread || !isIdle && (from.groups == 0 || hasAllGroups && from.groups < spread) {
		return positionExpired("the position is not of the base %s, but of another one or of one that was dropped", phrase.Name(s.sch.Name))
	}
	if err := s.checkScope(from); err != nil {
		return err
	}
	if from.scope.joinGroup >= spread {
		return otherHistory()
	}
	s.at = *from
	s.at.scope.kind = s.kind
	if s.kind == fixedSegments {
		s.at.scope = scope{}
	}
	return nil
}

func (s *Subscription) watches(segment schema.SegmentID) bool {
	_, found := slices.BinarySearch(s.segments, segment)
	return found
}

// Next waits for transitions and returns 1 to limit of them. If ctx ends first it returns ctx's error and may be called
// again. Every other error is final: a segment was dropped or is no longer live, the position expired, a group stays without
// a leader, the node stops.
func (s *Subscription) Next(ctx context.Context, limit int) ([]Transition, error) {
	for {
		if batch, err := s.Poll(ctx, limit); len(batch) > 0 || err != nil {
			return batch, err
		}
		if err := s.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

// Poll is Next without waiting for transitions. Its work is bounded, so it may return nothing though it has not caught up.
func (s *Subscription) Poll(ctx context.Context, limit int) ([]Transition, error) {
	before := s.sch
	if s.err == nil {
		s.followSchema()
	}
	// The caller hears of other segments before their first transitions.
	if s.err != nil || s.kind == allSegments && s.sch != before {
		s.caughtUp = false
		return nil, s.err
	}
	if len(s.segments) == 0 {
		s.clock, s.caughtUp, s.err = s.host.Clock(), true, s.ending
		return nil, s.err
	}
	b := transitionBatch{limit: max(limit, 1)}
	if s.kind == changedRows {
		b.transitions = s.spare[:0]
		defer func() { s.spare = b.transitions }()
	}
	var err error
	if s.sources == nil {
		err = s.attachAtPosition(ctx)
	}
	if err == nil {
		err = s.read(ctx, &b)
		// After a change of leaders the next Poll attaches anew. So it does after a cancellation, which may have left a link with an
		// unanswered request.
		cutOff := err != nil && ctx.Err() != nil && len(s.links) > 0
		if s.lostFeed(err) || cutOff {
			s.detach()
			err = nil
		}
	}
	if err != nil && s.mayPass(ctx, err) {
		s.detach()
		err = nil
	}
	if err != nil && ctx.Err() == nil {
		s.err = s.explain(ctx, err)
	}
	// The position has passed these transitions, so they are returned now, and the error by the next call.
	if len(b.transitions) > 0 {
		return b.transitions, nil
	}
	return nil, s.err
}

// mayPass says whether an error comes of a segment that is just being created or dropped, and waits a moment for that.
func (s *Subscription) mayPass(ctx context.Context, err error) bool {
	const pause = 20 * time.Millisecond
	if s.kind == fixedSegments || s.ending != nil || ctx.Err() != nil {
		return false
	}
	if known, ok := errors.AsType[*diag.Error](err); ok && known.Reason == errNotStarted.Reason {
		time.Sleep(pause)
		return true
	}
	if s.kind != allSegments {
		return false
	}
	s.host.RefreshCatalog(ctx)
	newest := s.newestSchema()
	return newest != nil && newest.Version > s.sch.Version
}

// read fills a batch from sources that are open.
func (s *Subscription) read(ctx context.Context, b *transitionBatch) (err error) {
	// Confirming costs a round of every group's leader with its followers. A subscriber that waits to be woken needs it only now and then.
	confirm := !s.waited || s.ending != nil || !s.host.InCluster() || time.Since(s.confirmed) >= confirmEvery
	s.waited = false
	s.caughtUp = false
	if s.at.listing != 0 {
		if s.ending != nil {
			return s.ending
		}
		return s.list(ctx, b)
	}
	if err := s.fetch(ctx, 0, confirm); err != nil {
		return err
	}
	if s.ending == nil {
		s.caughtUp, err = s.merge(s.sources, b)
		return err
	}
	// The subscription is ending. It drains the feeds up to where they end now, and then fails.
	for _, src := range s.sources {
		src.limit = min(src.limit, src.reader.end())
	}
	if done, err := s.merge(s.sources, b); !done {
		return err
	}
	return s.ending
}

// idlePoll is how soon a subscription notices that a segment was dropped or a leader has changed, which wakes nobody.
const idlePoll = 250 * time.Millisecond

// Wait returns when Poll may have more, after idlePoll at the latest, or with ctx's error.
func (s *Subscription) Wait(ctx context.Context) error {
	s.waited = true
	if s.caughtUp {
		select {
		case <-s.local.wake:
		case <-time.After(idlePoll):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}

// ConfirmNextPoll has the next Poll ask all leaders, even if it follows Wait.
func (s *Subscription) ConfirmNextPoll() { s.waited = false }

// CaughtUp says whether the last call of Next or Poll left nothing to read, and if so up to which instant all transitions
// have been returned. In a cluster, a Poll that follows Wait may lack the writes of the last confirmEvery; the instant says so.
func (s *Subscription) CaughtUp() (clock int64, ok bool) { return s.clock, s.caughtUp }

// Position returns the place after all that was returned. It also moves past the transitions of other segments, so storing
// it now and then spares the next subscription the reading of those.
func (s *Subscription) Position() Position { return s.at }

// Schema returns the base's as of the last Poll.
func (s *Subscription) Schema() *schema.Schema { return s.sch }

// RefreshSchema brings Schema up to date. Its error ends the subscription.
func (s *Subscription) RefreshSchema(ctx context.Context) error {
	s.host.RefreshCatalog(ctx)
	s.followSchema()
	return cmp.Or(s.err, s.ending, ctx.Err())
}

// Close ends the subscription.
func (s *Subscription) Close() {
	s.detach()
	s.host.Sleepers().remove(s.sch.Base, s.sleeper)
}

// followSchema moves on to the base's newest schema. If a segment is gone it sets ending: what the feeds have by now is still given.
func (s *Subscription) followSchema() {
	if s.ending != nil {
		return
	}
	sch := s.newestSchema()
	switch {
	case sch == nil:
		s.ending = diag.New(diag.Name, diag.Span{}, "the base %s was dropped", phrase.Name(s.sch.Name))
	case sch.Version > s.sch.Version:
		s.ending = s.stillLive(sch)
		if s.ending != nil {
			return
		}
		s.err = s.followFields(sch)
		if s.err == nil && s.kind == allSegments {
			s.err = s.followAll(sch)
		}
		s.sch = sch
	}
}

// followFields switches to the ids that the fields have in a newer schema, since a change of type gives an attribute a new id.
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
	if sch, ok := s.host.Catalog().Base(s.sch.Name); ok && sch.Base == s.sch.Base {
		return sch
	}
	return s.host.Catalog().BaseByID(s.sch.Base)
}

// stillLive checks that all segments are live in a schema, and have been without a break.
func (s *Subscription) stillLive(sch *schema.Schema) error {
	if s.kind == changedRows {
		if now := sch.Options.Changes; !now.Given() || now.Since != s.sch.Options.Changes.Since {
			return diag.New(diag.Invalid, diag.Span{}, "the base %s stopped recording its changes", phrase.Name(sch.Name)).
				WithHint("once it records them again, begin with FROM START")
		}
		return nil
	}
	isNamed := func(id schema.SegmentID) bool {
		_, found := slices.BinarySearch(s.named, id)
		return found
	}
	since := map[schema.SegmentID]int64{}
	before, after := s.sch.SegmentsAndEventFeeds(), sch.SegmentsAndEventFeeds()
	for i := range after {
		if seg := &after[i]; isNamed(seg.ID) {
			since[seg.ID] = seg.LiveSince
		}
	}
	for i := range before {
		seg := &before[i]
		switch now, exists := since[seg.ID]; {
		case !isNamed(seg.ID):
		case !exists:
			return diag.New(diag.Name, diag.Span{}, "the segment %s was dropped", phrase.Name(seg.Name))
		case now == 0 || now != seg.LiveSince:
			return diag.New(diag.Invalid, diag.Span{}, "the segment %s stopped being live", phrase.Name(seg.Name)).
				WithHint("once it is live again, begin with FROM START")
		}
	}
	if len(since) < len(s.named) {
		return diag.New(diag.Name, diag.Span{}, "the segment was dropped")
	}
	return nil
}

// explain turns the error that ends a subscription into one for the user.
func (s *Subscription) explain(ctx context.Context, err error) error {
	s.host.RefreshCatalog(ctx) // the groups may have heard of a drop before this node's catalog
	s.followSchema()
	switch {
	case s.ending != nil:
		return s.ending
	case errors.Is(err, feed.ErrExpired) && s.kind == changedRows:
		return positionExpired("the changes after the position are no longer kept")
	case errors.Is(err, feed.ErrExpired):
		return positionExpired("the transitions after the position are no longer kept")
	case errors.Is(err, feed.ErrAhead):
		return otherHistory()
	case errors.Is(err, feed.ErrClosed), errors.Is(err, engine.ErrShardClosed), errors.Is(err, replica.ErrClosed):
		return diag.New(diag.Unavailable, diag.Span{}, "the server is stopping").WithHint("go on from the last position").Because(diag.Stopping)
	case s.host.Misrouted(err):
		return s.host.ExplainMisrouted(err)
	}
	return err
}
