package node

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// Reads of the recorded transitions of live segments: ENTERED, LEFT and FOR in statements, the history of one contact, and counts.
// The transitions are in each shard's feed, which drops its oldest ones. A shard also keeps, in its replicated state, as much history
// as its live segments refer to. A query that reaches back beyond both is refused, and never answered in part.

// prepareHistory refuses a statement that the recorded history does not cover, and else waits for the transitions that are due.
func (ls *liveSegments) prepareHistory(ctx context.Context, q *plan.Query, sch *schema.Schema) error {
	n := ls.node
	if !slices.ContainsFunc(q.Relatives, isHistory) {
		return nil
	}
	// Time alone moves contacts in and out, and those transitions are recorded only by the next command.
	if err := n.CatchUpLive(ctx, sch); err != nil {
		return err
	}
	for _, r := range q.Relatives {
		x, ok := r.(*plan.History)
		if !ok {
			continue
		}
		since, err := n.SegmentHistorySince(ctx, sch, x.Segment)
		if err == nil {
			err = history.Covers(x, segmentOf(x, sch), since, n.Clock(sch))
		}
		// What the feeds have dropped may still be in the shards.
		_, dropped := errors.AsType[history.DroppedError](err)
		if dropped && ls.keptInShards(ctx, sch, x) {
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keptInShards says whether all shards can answer a query from the history that they keep for live segments.
func (ls *liveSegments) keptInShards(ctx context.Context, sch *schema.Schema, x *plan.History) bool {
	if x.Direct && x.Fn == plan.Stayed && x.From <= segmentOf(x, sch).LiveSince {
		return false
	}
	fragments, err := keptInspection.read(ctx, ls.node, groupsOfBase(sch), sch, *x)
	return err == nil && !slices.Contains(fragments, false)
}

var keptInspection = inspection[plan.History, bool]{"history in shards", func(_ context.Context, in inspected, x plan.History) (bool, error) {
	return !slices.ContainsFunc(in.groups, func(g *dataGroup) bool {
		_, ok := g.recorded(in.schema, &x)
		return !ok
	}), nil
}}

// recorded is live.Shard.Recorded.
func (g *dataGroup) recorded(sch *schema.Schema, x *plan.History) (rows []uint64, ok bool) {
	i := slices.IndexFunc(sch.Segments, func(seg schema.Segment) bool { return seg.ID == x.Segment })
	if s := g.sm.Live(sch.Base); s != nil && i >= 0 {
		return s.Recorded(*x, sch.Segments[i].LiveSince)
	}
	return nil, false
}

// segmentOf returns the segment that a history predicate is about, from the schema that it was bound to.
func segmentOf(x *plan.History, sch *schema.Schema) *schema.Segment {
	return &sch.Segments[slices.IndexFunc(sch.Segments, func(seg schema.Segment) bool { return seg.ID == x.Segment })]
}

func isHistory(r plan.Relative) bool {
	_, ok := r.(*plan.History)
	return ok
}

// SegmentHistorySince returns the instant from which on all transitions of some segments are kept, math.MinInt64 if none was ever dropped.
func (n *Node) SegmentHistorySince(ctx context.Context, sch *schema.Schema, segments ...schema.SegmentID) (int64, error) {
	fragments, err := segmentSinceInspection.read(ctx, n, groupsOfBase(sch), sch, segments)
	return slices.Max(append(fragments, math.MinInt64)), err
}

var segmentSinceInspection = inspection[[]schema.SegmentID, int64]{"history of segments since", func(_ context.Context, in inspected, of []schema.SegmentID) (int64, error) {
	return completeSince(in.groups, in.schema, of...), nil
}}

func completeSince(groups []*dataGroup, sch *schema.Schema, segments ...schema.SegmentID) int64 {
	since := int64(math.MinInt64)
	for _, g := range groups {
		if f := g.sm.Feed(sch.Base); f != nil {
			since = max(since, f.CompleteSince(segments...))
		}
	}
	return since
}

// historyRows evaluates a history predicate for the shards of some groups (population.History).
func (p *localFragment) historyRows(ctx context.Context, groups []*dataGroup, x *plan.History) ([][]uint64, error) {
	targets := p.of
	if !slices.ContainsFunc(p.query.Relatives, func(r plan.Relative) bool { return !isHistory(r) }) { // no contact depends on another
		targets = p.targets
	}
	seg := segmentOf(x, p.schema)
	rows := make([][]uint64, len(groups))
	err := p.n.live.eachHistory(ctx, groups, p.schema, func(ctx context.Context, i int, shard history.Shard) (err error) {
		if slices.Contains(targets, groups[i].id) {
			rows[i], err = p.n.live.timelines.Rows(ctx, shard, x, seg.LiveSince)
		}
		// The feed no longer reaches back so far, but the shard's own history may.
		if errors.Is(err, feed.ErrExpired) {
			if kept, ok := groups[i].recorded(p.schema, x); ok {
				rows[i], err = kept, nil
			}
		}
		return err
	})
	if errors.Is(err, feed.ErrExpired) {
		return nil, history.Dropped(x, seg, completeSince(groups, p.schema, x.Segment), p.n.Clock(p.schema))
	}
	return rows, err
}

// ContactHistory returns the transitions that are kept of a contact, and lists at most limit of them.
func (n *Node) ContactHistory(ctx context.Context, sch *schema.Schema, id string, limit int) (history.Contact, error) {
	if !live.Any(sch) {
		return history.Contact{}, nil
	}
	n.live.tryCatchUpLive(ctx, sch, groupsOfContacts([]string{id}, sch))
	return transitionsInspection.readContact(ctx, n, id, sch, contactRequest{ID: id, Limit: limit})
}

// tryCatchUpLive is catchUpLive for a linearizable request. Where nothing can be written, as on a full disk, what is recorded is
// still shown, and LiveLag tells of it.
func (ls *liveSegments) tryCatchUpLive(ctx context.Context, sch *schema.Schema, groups []groupID) {
	if ls.node.network == nil || consistency.Of(ctx).Demand().Level == consistency.Linearizable {
		_ = ls.catchUpLive(ctx, sch, groups)
	}
}

var transitionsInspection = inspection[contactRequest, history.Contact]{"transitions", func(ctx context.Context, in inspected, q contactRequest) (c history.Contact, err error) {
	err = in.n.live.eachHistory(ctx, in.groups, in.schema, func(ctx context.Context, _ int, shard history.Shard) (err error) {
		c, err = shard.Contact(ctx, in.schema, q.ID, q.Limit)
		return err
	})
	return c, err
}}

// LiveCounts are the members of a live segment, as its transitions add up, and its transitions by local day.
type LiveCounts struct {
	Members   int64
	Days      map[int64]feed.DayCount
	Undecided int64 // contacts for whom the condition fails or costs too much, and who stay what they were
	HeldBack  int64 // transitions that wait for an operation or a refresh
}

// CountLive returns the counts of live segments, with their days from one on. A segment is evaluated only when it is first counted
// after its creation or the node's start. What a call has evaluated before ctx ends is kept for the next one.
func (n *Node) CountLive(ctx context.Context, sch *schema.Schema, segments []schema.SegmentID, from int64) (map[schema.SegmentID]*LiveCounts, error) {
	all := make(map[schema.SegmentID]*LiveCounts, len(segments))
	if len(segments) == 0 {
		return all, nil
	}
	for _, id := range segments {
		all[id] = &LiveCounts{Days: map[int64]feed.DayCount{}}
	}
	n.live.tryCatchUpLive(ctx, sch, groupsOfBase(sch))
	fragments, err := liveCountInspection.read(ctx, n, groupsOfBase(sch), sch, liveCountRequest{segments, from})
	for _, shard := range slices.Concat(fragments...) {
		for i, t := range shard {
			all[segments[i]].add(t)
		}
	}
	return all, err
}

type liveCountRequest struct {
	Segments []schema.SegmentID
	From     int64 // a local day
}

// liveCountInspection answers by group and segment.
var liveCountInspection = inspection[liveCountRequest, [][]feed.Totals]{"live counts", func(ctx context.Context, in inspected, q liveCountRequest) ([][]feed.Totals, error) {
	totals := make([][]feed.Totals, len(in.groups))
	return totals, in.n.live.eachHistory(ctx, in.groups, in.schema, func(ctx context.Context, i int, shard history.Shard) error {
		for _, id := range q.Segments {
			t, err := shard.Totals(ctx, id, q.From)
			if err != nil && !errors.Is(err, live.ErrNoSegments) { // what was dropped just now has no members
				return err
			}
			if s := in.groups[i].sm.Live(in.schema.Base); s != nil { // after Totals, which has had the segment evaluated once
				t.Undecided = s.Undecided(id)
				t.HeldBack = s.Waiting(id)
			}
			totals[i] = append(totals[i], t)
		}
		return nil
	})
}}

func (c *LiveCounts) add(t feed.Totals) {
	c.Members = c.Members + t.Members
	c.Undecided = c.Undecided + t.Undecided
	c.HeldBack = c.HeldBack + t.HeldBack
	for _, d := range t.Days {
		sum := c.Days[d.Day]
		c.Days[d.Day] = feed.DayCount{Day: d.Day, Entered: sum.Entered + d.Entered, Left: sum.Left + d.Left}
	}
}

// Transitions returns how many transitions a base has had in this node's replicas, and the size of those that are kept.
func (n *Node) Transitions(sch *schema.Schema) (count uint64, bytes int64) {
	for _, g := range n.ownFragment(sch).groups {
		if f := g.sm.Feed(sch.Base); f != nil {
			count = count + f.Next()
			bytes = bytes + f.Bytes()
		}
	}
	return count, bytes
}

// eachHistory calls run for those of the groups that have a feed of the base, as many at once as the node has workers. It does not
// use the workers themselves, because it waits for files and for the groups.
func (ls *liveSegments) eachHistory(ctx context.Context, groups []*dataGroup, sch *schema.Schema, run func(context.Context, int, history.Shard) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs := make([]error, len(groups))
	running := make(chan struct{}, ls.node.cfg.Workers)
	var wg sync.WaitGroup
	for i, g := range groups {
		shard := history.Shard{Feed: g.sm.Feed(sch.Base), Snapshot: func() (history.Snapshot, uint64, error) {
			snapshot, next, err := g.liveSnapshot(sch.Base)
			return memberRows{snapshot}, next, err
		}}
		if shard.Feed == nil {
			continue
		}
		running <- struct{}{}
		wg.Go(func() {
			errs[i] = engine.Guarded(func() error { return run(ctx, i, shard) })
			if errs[i] != nil {
				cancel()
			}
			<-running
		})
	}
	wg.Wait()
	err := rootCause(errs)
	// A replica that was moved meanwhile may have answered from a closed feed. The routing error has the read repeated.
	if errors.Is(err, feed.ErrClosed) || slices.ContainsFunc(groups, func(g *dataGroup) bool { return ls.node.local(g.id) != g }) {
		err = engine.ErrShardClosed
	}
	return err
}

// memberRows is a history.Snapshot.
type memberRows struct{ *incremental.Snapshot }

// Rows joins the members of all chunks.
func (s memberRows) Rows(ctx context.Context, segment schema.SegmentID) (rows []uint64, live bool, err error) {
	if !s.Has(segment) {
		return nil, false, nil
	}
	for chunk := range s.View().Chunks() {
		members, err := s.Members(ctx, segment, chunk)
		if err != nil {
			return nil, false, err
		}
		rows = append(rows, members...)
	}
	return rows, true, nil
}
