package api

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/dump"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The catalog's leader refreshes a static segment by replacing it with its own definition. So readers see the old members or the new
// ones, live segments and triggers see the difference, and a failure leaves the old ones.

const (
	refreshTick = 2 * time.Second
	// maxRefreshRetry is how soon a failed refresh is tried again, unless its interval is shorter; ms.
	maxRefreshRetry = 5 * 60_000
	// refreshesAtOnce lets other segments go on beside a slow one, and leaves the workers to callers.
	refreshesAtOnce = 2
)

// refresher refreshes the segments of all bases.
type refresher struct {
	*Service
	lists map[schema.BaseID]refreshList

	mu      sync.Mutex
	running map[segmentKey]bool
	failed  map[segmentKey]int64 // when the last attempt has failed, ms
}

// refreshList has the segments that refresh in one version of a schema.
type refreshList struct {
	sch      *schema.Schema
	segments []*schema.Segment
}

// dueSegment is a segment whose time has come.
type dueSegment struct {
	sch     *schema.Schema
	seg     *schema.Segment
	overdue int64 // ms
}

// refreshSegments runs until ctx ends.
func refreshSegments(ctx context.Context, s *Service) {
	r := &refresher{Service: s, running: map[segmentKey]bool{}, failed: map[segmentKey]int64{}}
	var workers sync.WaitGroup
	defer workers.Wait()
	slots := make(chan struct{}, refreshesAtOnce)
	for wait.For(ctx, refreshTick) == nil {
		for _, due := range r.claimDue() {
			select {
			case slots <- struct{}{}:
			case <-ctx.Done():
				return
			}
			workers.Go(func() {
				defer func() { <-slots }()
				r.refresh(ctx, due.sch, due.seg)
			})
		}
	}
}

// claimDue marks the segments whose time has come as running, and returns them, the most overdue first.
func (r *refresher) claimDue() (due []dueSegment) {
	r.mu.Lock()
	defer r.mu.Unlock()
	lists := map[schema.BaseID]refreshList{}
	for _, sch := range r.node.Catalog().Bases() {
		list := r.lists[sch.Base]
		if list.sch != sch {
			list = refreshListOf(sch)
		}
		lists[sch.Base] = list
		for _, seg := range list.segments {
			key, now := segmentKey{sch.Base, seg.ID}, r.node.Clock(sch)
			at := max(seg.Refreshed+seg.Refresh, r.failed[key]+min(seg.Refresh, maxRefreshRetry))
			if now >= at && !r.running[key] && !r.isBeingReplaced(sch, seg, now) {
				r.running[key] = true
				due = append(due, dueSegment{sch, seg, now - at})
			}
		}
	}
	r.lists = lists
	slices.SortFunc(due, func(a, b dueSegment) int { return int(b.overdue - a.overdue) })
	return due
}

func refreshListOf(sch *schema.Schema) refreshList {
	list := refreshList{sch: sch}
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Refreshes() && !seg.Building && catalog.IsActive(sch) {
			list.segments = append(list.segments, seg)
		}
	}
	return list
}

// isBeingReplaced says whether a caller may be filling a segment of that name, on any node. A refresh would drop it as a leftover.
func (r *refresher) isBeingReplaced(sch *schema.Schema, seg *schema.Segment, now int64) bool {
	return slices.ContainsFunc(sch.Segments, func(other schema.Segment) bool {
		isOwn := other.Created == seg.Created
		return other.Building && other.Name == seg.Name && !isOwn && now-other.Created < r.cfg.StatementTime.Milliseconds()
	})
}

func (r *refresher) refresh(ctx context.Context, sch *schema.Schema, seg *schema.Segment) {
	key := segmentKey{sch.Base, seg.ID}
	err := r.replace(ctx, key)
	if err != nil && ctx.Err() == nil {
		r.noteFailure(ctx, key, seg.VersionID(), err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.running, key)
	delete(r.failed, key)
	if err != nil {
		r.failed[key] = r.node.Clock(sch)
	}
}

// replace fills a segment again by its newest definition, if that still refreshes.
func (r *refresher) replace(ctx context.Context, key segmentKey) error {
	sch := r.node.Catalog().BaseByID(key.base)
	if !catalog.IsActive(sch) {
		return nil
	}
	seg, exists := sch.Definition(key.id)
	if !exists || !seg.Refreshes() {
		return nil
	}
	if view := sch.MissingView(seg); view != "" {
		return diag.New(diag.Name, diag.Span{}, "the view %s has been dropped", phrase.Name(view))
	}
	session := r.Local()
	session.isMasked = seg.Masked
	_, err := session.Query(ctx, Request{Base: sch.Name, Text: dump.Replacement(seg), refreshes: seg}, noAnswer{})
	return err
}

// quotedValue matches what an error quotes. It may be a person's, and the catalog cannot forget it.
var quotedValue = regexp.MustCompile(`'(?:[^']|'')*'|"[^"]*"`)

// noteFailure stores why a version of a segment could not be refreshed, for SHOW SEGMENTS and the alarm.
func (r *refresher) noteFailure(ctx context.Context, key segmentKey, version string, failure error) {
	why := failure.Error()
	if known, ok := errors.AsType[*diag.Error](failure); ok {
		if known.Reason == diag.StaleVersion {
			return
		}
		why = known.Msg
	}
	why = quotedValue.ReplaceAllString(why, "…")
	sch := r.node.Catalog().BaseByID(key.base)
	if sch == nil {
		return
	}
	_, err := r.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		seg, exists := now.Definition(key.id)
		if now.Base != key.base || !exists || seg.VersionID() != version || seg.Failure == why {
			return now, nil
		}
		failed := *seg
		failed.Failure = why
		return withSegment(now, &failed), nil
	})
	r.cfg.Logger.Warn("a segment could not be refreshed, and keeps its members", "base", sch.Name, "why", why, "stored", err == nil)
}

// checkRefreshed refuses a refresh whose segment has been dropped, renamed or changed since it was read.
func checkRefreshed(read *schema.Segment, now *schema.Schema) error {
	seg, exists := now.Segment(read.Name)
	if exists && seg.ID == read.ID && seg.Attr == read.Attr && seg.Text == read.Text && seg.Description == read.Description && slices.Equal(seg.Labels, read.Labels) {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "the segment %s has changed while it was refreshed", phrase.Name(read.Name)).Because(diag.StaleVersion)
}
