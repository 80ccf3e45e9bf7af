package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Stall says that the transitions of a live segment are not being recorded as they should.
type Stall struct {
	Since int64 // ms
	Error string
}

// Lag returns for how long it has lasted at an instant. That of the zero Stall is 0.
func (s Stall) Lag(now int64) time.Duration {
	if s.Error == "" {
		return 0
	}
	return time.Duration(max(0, now-s.Since)) * time.Millisecond
}

// Stalls returns the live segments of a base that cannot go on, with those that read them. It asks no other node.
func (n *Node) Stalls(sch *schema.Schema) map[schema.SegmentID]Stall {
	recorded := n.live.recordedStalls(sch)
	if len(recorded) == 0 {
		return nil
	}
	all := map[schema.SegmentID]Stall{}
	add := func(id schema.SegmentID, s catalog.Stall) { // a later one has the better reason: a refresh that fails leaves a condition unbound
		if before, stalled := all[id]; stalled {
			s.Since = min(s.Since, before.Since)
		}
		all[id] = Stall{s.Since, s.Error}
	}
	for _, s := range recorded {
		if s.Segment != 0 {
			add(s.Segment, s)
			continue
		}
		for i := range sch.Segments {
			if sch.Segments[i].Live() {
				add(sch.Segments[i].ID, s)
			}
		}
	}
	addReaders(all, sch)
	return all
}

// addReaders adds the live segments that refer to stalled ones, be it through others.
func addReaders(stalls map[schema.SegmentID]Stall, sch *schema.Schema) {
	readers := map[schema.SegmentID][]*schema.Segment{}
	for i := range sch.Segments {
		for _, used := range sch.Segments[i].Uses {
			readers[used] = append(readers[used], &sch.Segments[i])
		}
	}
	inherited := map[schema.SegmentID]Stall{}
	var reach func(schema.SegmentID, Stall)
	reach = func(id schema.SegmentID, why Stall) {
		for _, seg := range readers[id] {
			if _, reached := inherited[seg.ID]; !reached {
				inherited[seg.ID] = why
				reach(seg.ID, why)
			}
		}
	}
	for i := range sch.Segments {
		if s, stalled := stalls[sch.Segments[i].ID]; stalled {
			reach(sch.Segments[i].ID, Stall{s.Since, fmt.Sprintf("it reads the live segment %s, which is stalled", phrase.Name(sch.Segments[i].Name))})
		}
	}
	for i := range sch.Segments {
		seg := &sch.Segments[i]
		if why, reached := inherited[seg.ID]; reached && seg.Live() && stalls[seg.ID].Error == "" {
			stalls[seg.ID] = why
		}
	}
}

// checkLive brings a base's definitions to its groups, and notes what stands in the way of its segments, but for their refreshes.
func (ls *liveSegments) checkLive(ctx context.Context, sch *schema.Schema) {
	err := ls.syncLive(ctx, sch, nil)
	if err != nil {
		err = fmt.Errorf("the live segments have not reached all groups as they are now: %s", stallText(err))
	}
	if ls.noteStep(ctx, sch, catalog.StalledDefinitions, nil, err); err != nil {
		return
	}
	sch = ls.node.newest(sch)
	d, err := ls.definitionsOf(ctx, sch)
	if err != nil {
		return
	}
	now := ls.node.Clock(sch)
	unbound := d.Unbound(now)
	for seg, err := range unbound {
		ls.noteStep(ctx, sch, catalog.StalledCondition, seg, err)
	}
	for _, s := range ls.recordedStalls(sch) {
		switch seg := d.Segment(s.Segment); {
		case seg == nil || conditionOf(seg) != s.Condition:
		case s.Kind == catalog.StalledCondition:
			ls.noteStep(ctx, sch, s.Kind, seg, unbound[seg])
		case !slices.Contains(d.Relative(), seg): // no refresh will end it
			ls.noteStep(ctx, sch, s.Kind, seg, d.Check(seg, now))
		}
	}
}

// overdueAfter is for how long the refreshes of a base may wait for a slow one, or for a group's leader, before that is a stall.
const overdueAfter = time.Minute

var errOverdue = errors.New("its refresh has waited for over a minute: one takes that long, or a group has no leader")

// refreshPass is the last time that the refreshes of a base which were due have all ended.
type refreshPass struct {
	ended    time.Time
	clock    int64 // when it began, ms
	segments []*schema.Segment
}

// noteOverdue finds the segments whose refreshes neither succeed nor fail.
func (ls *liveSegments) noteOverdue(ctx context.Context) {
	n := ls.node
	for base, value := range ls.passes.Range {
		pass, sch := value.(refreshPass), n.cat.BaseByID(base.(schema.BaseID))
		if sch == nil || !n.meta.Leads() {
			ls.passes.Delete(base)
			continue
		}
		if time.Since(pass.ended) < overdueAfter {
			continue
		}
		now, stalls := n.Clock(sch), n.Stalls(sch)
		for _, seg := range pass.segments {
			if now/seg.Refresh != pass.clock/seg.Refresh && stalls[seg.ID].Error == "" && concerns(catalog.Stall{Segment: seg.ID, Condition: conditionOf(seg)}, sch) {
				ls.noteStep(ctx, sch, catalog.StalledRefresh, seg, errOverdue)
			}
		}
	}
}
