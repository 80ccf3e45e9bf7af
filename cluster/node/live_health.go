package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/stall"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The states, lags and alarms of live segments and triggers, for SHOW, metrics and the cluster's status.

// Stall says that the transitions of a live segment are not being recorded as they should.
type Stall = stall.Stall

// Stalls returns the live segments of a base that cannot go on, with those that read them. It calls no other node.
func (n *Node) Stalls(sch *schema.Schema) map[schema.SegmentID]Stall {
	return n.live.stalls.Stalls(sch)
}

// TriggerStates are the values of TriggerHealth.State.
var TriggerStates = []string{"active", "retrying", "stalled", "paused"}

// TriggerHealth is how far a trigger is from having sent all that is true.
type TriggerHealth struct {
	State   string
	Lag     time.Duration
	Error   string // why it does not go on, or else its last failure
	ErrorAt time.Time
}

// HealthOf joins what is known of a trigger at an instant: its delivery, the lag of its base, and the stall of its segment, if any.
func HealthOf(t *catalog.Trigger, st trigger.Status, liveLag time.Duration, stalled Stall, now int64) TriggerHealth {
	h := TriggerHealth{State: "active", Lag: max(liveLag, stalled.Lag(now)), Error: st.Error, ErrorAt: st.ErrorAt}
	if st.Oldest != 0 {
		h.Lag = max(h.Lag, time.Duration(now-st.Oldest)*time.Millisecond)
	}
	// Each of the following overrides the one before: shortage of memory, a stall, and then a pause or failing requests.
	if st.ShortOfMemory && !st.Failing {
		h.Error = "memory is short, so new transitions stay on disk, and are not counted as waiting; none is lost"
		h.ErrorAt = time.Time{}
	}
	if stalled.Error != "" && !st.Failing {
		h.State = "stalled"
		h.Error = stalled.Error
		h.ErrorAt = time.UnixMilli(stalled.Since)
	}
	if t.Paused || st.Hold != "" {
		h.State = "paused"
		h.Error = cmp.Or(t.Reason, st.Hold, h.Error)
	} else if st.Failing {
		h.State = "retrying"
	}
	return h
}

// failingAlarmAfter is for how long a trigger retries before that raises an alarm.
const failingAlarmAfter = 2 * time.Second

// findLocalAlarms computes the alarms that only this node can know of, which its reports then carry to the others. before has, by
// trigger, since when it has been failing. The result is the same for the next call.
func (u *maintenance) findLocalAlarms(before map[uint64]time.Time) map[uint64]time.Time {
	n := u.n
	failing := map[uint64]time.Time{}
	var alarms []string
	for _, t := range n.delivery.Failing() {
		failing[t.ID] = cmp.Or(before[t.ID], time.Now())
		if sch := n.cat.BaseByID(t.Base); sch != nil && time.Since(failing[t.ID]) >= failingAlarmAfter {
			alarms = append(alarms, fmt.Sprintf("%s cannot deliver: %s", triggerOfBase(t, sch), n.delivery.LocalStatus(t).Error))
		}
	}
	for base, why := range n.delivery.Holds() {
		if sch := n.cat.BaseByID(base); sch != nil {
			alarms = append(alarms, fmt.Sprintf("the base %s sends nothing, because it could not store an opt-out: %s", phrase.Name(sch.Name), why))
		}
	}
	for _, g := range n.locals() {
		g.visitShards(&g.due.failingFeeds, deadline.Now, func(base schema.BaseID, s *live.Shard) int64 {
			fails := s.Feed() != nil && s.Feed().Failing()
			if sch := n.cat.BaseByID(base); fails && sch != nil {
				alarms = append(alarms, fmt.Sprintf("the transitions of the base %s cannot be written to the disk of %s; its log says why", phrase.Name(sch.Name), n.member.NameOf(n.id)))
			}
			return dueIf(fails)
		})
	}
	slices.Sort(alarms)
	alarms = slices.Compact(alarms)
	n.live.lastLocalAlarms.Store(new(truncateAlarms(alarms)))
	return failing
}

func (ls *liveSegments) localAlarms() []string {
	if alarms := ls.lastLocalAlarms.Load(); alarms != nil {
		return *alarms
	}
	return nil
}

func triggerOfBase(t *catalog.Trigger, sch *schema.Schema) string {
	return fmt.Sprintf("the trigger %s of the base %s", phrase.Name(t.Name), phrase.Name(sch.Name))
}

// alarms returns the alarms about live segments and triggers that cannot go on. A trigger that a user has paused raises none.
func (ls *liveSegments) alarms() (alarms []string) {
	n := ls.node
	if !n.isOpen() {
		return nil
	}
	for _, sch := range ls.basesWithAlarms() {
		stalls := n.Stalls(sch)
		for i := 0; i < len(sch.Segments) && len(stalls) > 0; i++ {
			if s, stalled := stalls[sch.Segments[i].ID]; stalled {
				alarms = append(alarms, fmt.Sprintf("the live segment %s of the base %s is stalled since %s: %s",
					phrase.Name(sch.Segments[i].Name), phrase.Name(sch.Name), calendar.FormatTimestamp(s.Since), s.Error))
			}
		}
		for _, t := range n.cat.Triggers(sch.Base) {
			if t.Paused && t.Reason != "" {
				alarms = append(alarms, fmt.Sprintf("%s is paused: %s", triggerOfBase(t, sch), t.Reason))
			}
		}
	}
	alarms = append(truncateAlarms(append(alarms, ls.refreshAlarms()...)), ls.localAlarms()...)
	return append(alarms, n.member.RemoteLiveAlarms()...)
}

// refreshAlarms returns those about static segments whose last refresh has failed.
func (ls *liveSegments) refreshAlarms() (alarms []string) {
	for _, sch := range ls.node.cat.Bases() {
		for i := range sch.Segments {
			if seg := &sch.Segments[i]; seg.Failure != "" {
				alarms = append(alarms, fmt.Sprintf("the segment %s of the base %s was last refreshed at %s: %s",
					phrase.Name(seg.Name), phrase.Name(sch.Name), calendar.FormatTimestamp(seg.Refreshed), seg.Failure))
			}
		}
	}
	return alarms
}

// basesWithAlarms returns the bases that have a stall, or a trigger that has paused itself, by name.
func (ls *liveSegments) basesWithAlarms() (bases []*schema.Schema) {
	cat := ls.node.cat
	ids := ls.stalls.StalledBases()
	for _, t := range cat.AllTriggers() {
		if t.Paused && t.Reason != "" {
			ids = append(ids, t.Base)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if sch := cat.BaseByID(id); sch != nil {
			bases = append(bases, sch)
		}
	}
	slices.SortFunc(bases, func(a, b *schema.Schema) int { return cmp.Compare(a.Name, b.Name) })
	return bases
}

const maxLiveAlarms = 20

func truncateAlarms(all []string) []string {
	if len(all) <= maxLiveAlarms {
		return all
	}
	return append(all[:maxLiveAlarms], fmt.Sprintf("%d more live segments and triggers cannot go on; SHOW SEGMENTS and SHOW TRIGGERS list them", len(all)-maxLiveAlarms))
}

// KeptFor returns the age of the oldest transition that this node's replicas keep of a base, and for how long back they have all
// transitions of the segment that has lost most. That is -1 if none has lost any.
func (n *Node) KeptFor(sch *schema.Schema) (oldest, complete time.Duration) {
	var segments []schema.SegmentID
	for i := range sch.Segments {
		if sch.Segments[i].Live() {
			segments = append(segments, sch.Segments[i].ID)
		}
	}
	now := n.Clock(sch)
	groups := n.ownFragment(sch).groups
	age := func(stamp int64) time.Duration { return time.Duration(max(0, now-stamp)) * time.Millisecond }
	for _, g := range groups {
		if f := g.sm.Feed(sch.Base); f != nil {
			if stamp, kept := f.Oldest(); kept {
				oldest = max(oldest, age(stamp))
			}
		}
	}
	if since := completeSince(groups, sch, segments...); since > 0 {
		return oldest, age(since)
	}
	return oldest, -1
}

// checkLive propagates a base's definitions, and records the stalls of all kinds but failed refreshes. It returns when it is due again.
func (ls *liveSegments) checkLive(ctx context.Context, sch *schema.Schema) (next int64) {
	err := ls.syncLive(ctx, sch, nil)
	if err != nil {
		err = fmt.Errorf("the live segments have not reached all groups as they are now: %s", stall.Text(err))
	}
	ls.stalls.Note(ctx, sch, catalog.StalledDefinitions, nil, err)
	if err != nil {
		return deadline.Now
	}
	sch = ls.node.newest(sch)
	d, err := ls.definitionsOf(ctx, sch)
	if err != nil {
		return deadline.Now
	}
	// A condition that could be bound yesterday may fail under today's clock.
	now := ls.node.Clock(sch)
	unbound := d.Unbound(now)
	for seg, err := range unbound {
		ls.stalls.Note(ctx, sch, catalog.StalledCondition, seg, err)
	}
	// End the stalls whose cause is gone.
	for _, s := range ls.stalls.Recorded(sch) {
		switch seg := d.Segment(s.Segment); {
		case seg == nil || stall.ConditionOf(seg) != s.Condition:
		case s.Kind == catalog.StalledCondition:
			ls.stalls.Note(ctx, sch, s.Kind, seg, unbound[seg])
		case !slices.Contains(d.Relative(), seg): // no refresh will end it
			ls.stalls.Note(ctx, sch, s.Kind, seg, d.Check(seg, now))
		}
	}
	return min(d.NextBinding(now), dueIf(len(ls.stalls.Recorded(sch)) > 0))
}
