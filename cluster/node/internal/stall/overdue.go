package stall

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// overdueAfter is for how long the refreshes of a base may wait for a slow one, or for a group's leader, before that is a stall.
const overdueAfter = time.Minute

var errOverdue = errors.New("its refresh has waited for over a minute: one takes that long, or a group has no leader")

// refreshPass is the last time that the refreshes of a base which were due have all ended.
type refreshPass struct {
	clock    int64 // when it began, ms
	segments []*schema.Segment
}

// NoteRefreshed records that all refreshes of a base which were due at an instant (ms) have ended, whether they succeeded or failed.
// segments are all that have boundaries, and next is when the first of them is due again.
func (t *Tracker) NoteRefreshed(base schema.BaseID, clock, next int64, segments []*schema.Segment) {
	t.overdue.Remove(base)
	if len(segments) == 0 {
		t.passes.Delete(base)
		return
	}
	t.passes.Store(base, refreshPass{clock: clock, segments: segments})
	t.overdue.WakeAt(base, time.Now().Add(overdueAfter).UnixMilli()+next-clock)
}

// NoteOverdue finds the segments whose refreshes neither succeed nor fail.
func (t *Tracker) NoteOverdue(ctx context.Context) {
	for _, base := range t.overdue.Take(time.Now().UnixMilli()) {
		value, known := t.passes.Load(base)
		sch := t.cat.BaseByID(base)
		if !known || sch == nil || !t.meta().Leads() {
			t.passes.Delete(base)
			continue
		}
		pass := value.(refreshPass)
		if !slices.ContainsFunc(sch.Segments, func(seg schema.Segment) bool { return seg.Live() }) {
			continue
		}
		t.overdue.Wake(base) // until a pass ends
		// No pass has ended for a long time. Every segment whose interval has elapsed since the last one is overdue.
		now := t.host.Clock(sch)
		stalls := t.Stalls(sch)
		for _, seg := range pass.segments {
			if now/seg.Refresh != pass.clock/seg.Refresh && stalls[seg.ID].Error == "" && concerns(catalog.Stall{Segment: seg.ID, Condition: ConditionOf(seg)}, sch) {
				t.Note(ctx, sch, catalog.StalledRefresh, seg, errOverdue)
			}
		}
	}
}
