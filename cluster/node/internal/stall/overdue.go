package stall

import (
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

// overdueAfter is for how long the refreshes of a base may wait for a slow one, or for a group's leader, before that is a stall.
const overdueAfter = time.Minute

var errOverdue = errors.New("its refresh has waited for over a minute: one takes that long, or a group has no leader")

// refreshPass is the last time that the refreshes of a base which were due have all ended.
type refreshPass struct {
	ended    time.Time
	clock    int64 // when it began, ms
	segments []*schema.Segment
}

// NoteRefreshed records that all refreshes of a base which were due at an instant (ms) have ended, whether they succeeded or failed.
// segments are all that have boundaries.
func (t *Tracker) NoteRefreshed(base schema.BaseID, clock int64, segments []*schema.Segment) {
	t.passes.Store(base, refreshPass{ended: time.Now(), clock: clock, segments: segments})
}

// NoteOverdue finds the segments whose refreshes neither succeed nor fail.
func (t *Tracker) NoteOverdue(ctx context.Context) {
	for base, value := range t.passes.Range {
		pass := value.(refreshPass)
		sch := t.cat.BaseByID(base.(schema.BaseID))
		if sch == nil || !t.meta().Leads() {
			t.passes.Delete(base)
			continue
		}
		if time.Since(pass.ended) < overdueAfter {
			continue
		}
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
