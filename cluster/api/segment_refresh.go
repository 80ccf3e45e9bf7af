package api

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/api/internal/dump"
	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// The catalog's leader refreshes a static segment by replacing it with its own definition. So readers see the old members or the new
// ones, live segments and triggers see the difference, and a failure leaves the old ones. Half a load may give members that the whole
// does not, so no refresh overlaps with a COPY.

const (
	refreshTick = 2 * time.Second
	// maxRefreshRetry is how soon a failed refresh is tried again, unless its interval is shorter; ms.
	maxRefreshRetry = 5 * 60_000
	// refreshesAtOnce lets other segments go on beside a slow one, and leaves the workers to callers.
	refreshesAtOnce = 2
	// maxLoadPause is how long an unfinished COPY may send nothing before it counts as cut off; ms.
	maxLoadPause = 10 * 60_000
	// maxLoadWait is how long COPYs may put off a refresh before that counts as its failure; ms.
	maxLoadWait = 60 * 60_000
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
	loads    loadWatch
}

// loadWatch tells running COPYs from those that were cut off, by their progress.
type loadWatch struct {
	newest     uint64
	unfinished map[uint64]int   // see catalog.LoadsOf
	advanced   map[uint64]int64 // when each of these last did, ms
}

// look returns what is known after another look at the loads of a base.
func (w loadWatch) look(cat *catalog.Catalog, base schema.BaseID, now int64) loadWatch {
	next := loadWatch{advanced: map[uint64]int64{}}
	next.newest, next.unfinished = cat.LoadsOf(base)
	for producer, blocks := range next.unfinished {
		// At its first look, a leader takes only a load of long ago for cut off.
		isOld := w.unfinished == nil && now-catalog.ProducerTime(producer) > maxLoadWait
		next.advanced[producer] = w.advanced[producer]
		if blocks != w.unfinished[producer] && !isOld {
			next.advanced[producer] = now
		}
	}
	return next
}

func (w loadWatch) isLoading(now int64) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(w.advanced)), func(at int64) bool { return now-at < maxLoadPause })
}

// refresh is one filling of a segment by its own definition.
type refresh struct {
	of    *schema.Segment
	loads loadWatch // when it became due
}

// dueSegment is a segment whose time has come.
type dueSegment struct {
	sch     *schema.Schema
	seg     *schema.Segment
	overdue int64 // ms
	loads   loadWatch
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
				r.refresh(ctx, due)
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
			list = refreshList{sch, refreshingOf(sch), list.loads}
		}
		now := r.node.Clock(sch)
		if list.segments != nil {
			list.loads = list.loads.look(r.node.Catalog(), sch.Base, now)
		}
		lists[sch.Base] = list
		for _, seg := range list.segments {
			key := segmentKey{sch.Base, seg.ID}
			at := max(seg.Refreshed+seg.Refresh, r.failed[key]+min(seg.Refresh, maxRefreshRetry))
			waitsForLoad := list.loads.isLoading(now) && now-seg.Refreshed-seg.Refresh < maxLoadWait
			if now >= at && !waitsForLoad && !r.running[key] && !r.isBeingReplaced(sch, seg, now) {
				r.running[key] = true
				due = append(due, dueSegment{sch, seg, now - at, list.loads})
			}
		}
	}
	r.lists = lists
	slices.SortFunc(due, func(a, b dueSegment) int { return int(b.overdue - a.overdue) })
	return due
}

func refreshingOf(sch *schema.Schema) (segments []*schema.Segment) {
	for i := range sch.Segments {
		if seg := &sch.Segments[i]; seg.Refreshes() && !seg.Building && catalog.IsActive(sch) {
			segments = append(segments, seg)
		}
	}
	return segments
}

// isBeingReplaced says whether a caller may be filling a segment of that name, on any node. A refresh would drop it as a leftover.
func (r *refresher) isBeingReplaced(sch *schema.Schema, seg *schema.Segment, now int64) bool {
	return slices.ContainsFunc(sch.Segments, func(other schema.Segment) bool {
		isOwn := other.Created == seg.Created
		return other.Building && other.Name == seg.Name && !isOwn && now-other.Created < r.cfg.StatementTime.Milliseconds()
	})
}

var errLoading = diag.New(diag.Conflict, diag.Span{}, "for an hour, each refresh would have seen a part of a COPY")

func (r *refresher) refresh(ctx context.Context, due dueSegment) {
	sch, seg := due.sch, due.seg
	key, now := segmentKey{sch.Base, seg.ID}, r.node.Clock(sch)
	var err error = errLoading
	if !due.loads.isLoading(now) {
		err = r.replace(ctx, key, due.loads)
	}
	if errors.Is(err, errLoading) && now-seg.Refreshed-seg.Refresh < maxLoadWait {
		err = nil // it is due again at once
	}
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
func (r *refresher) replace(ctx context.Context, key segmentKey, loads loadWatch) error {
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
	this := &refresh{of: seg, loads: loads}
	_, err := session.Query(ctx, Request{Base: sch.Name, Text: dump.Replacement(seg), refreshes: this}, noAnswer{})
	if err != nil && this.overlapsLoad(r.node.Catalog(), key.base) {
		return errLoading
	}
	return err
}

// prepareRefresh completes a segment that refreshes, before it is filled for the first time or again.
func (b *segmentBuilder) prepareRefresh(ctx context.Context, seg *schema.Segment, sch *schema.Schema, opt bind.Options) {
	seg.Masked = !b.policy(sch).Roles.Has(auth.Personal)
	seg.Personal = !seg.Masked && b.needsPersonal(ctx, seg, sch, opt)
	if b.op.refreshes == nil {
		follow.PinDefinition(ctx, seg, sch, opt)
		return
	}
	old := b.op.refreshes.of
	seg.Text, seg.Views = old.Text, old.Views
	seg.Created, seg.Author, seg.Rewrites = old.Created, old.Author, old.Rewrites
	seg.FirstAttr = cmp.Or(old.FirstAttr, old.Attr)
}

// needsPersonal says whether a caller without that role could not run the condition of a static segment.
func (s *Service) needsPersonal(ctx context.Context, seg *schema.Segment, sch *schema.Schema, opt bind.Options) bool {
	if s.masks.of(sch) == nil {
		return false
	}
	masked := s.Local()
	masked.isMasked = true
	opt.Params = nil
	where, err := parse.Condition(seg.Text)
	if err == nil {
		err = masked.policy(sch).Mask.CheckStatement(&ast.Count{Where: where})
	}
	if err == nil {
		_, err = masked.unregistered(ctx, sch).planMembers(where, sch, opt)
	}
	return err != nil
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

// overlapsLoad says whether a COPY has written since the refresh became due.
func (r *refresh) overlapsLoad(cat *catalog.Catalog, base schema.BaseID) bool {
	newest, unfinished := cat.LoadsOf(base)
	return newest != r.loads.newest || !maps.Equal(unfinished, r.loads.unfinished)
}

// check refuses to publish a refresh that has overlapped with a COPY, or whose segment has been dropped, renamed or changed meanwhile.
func (r *refresh) check(cat *catalog.Catalog, now *schema.Schema) error {
	if r.overlapsLoad(cat, now.Base) {
		return errLoading
	}
	read := r.of
	seg, exists := now.Segment(read.Name)
	if exists && seg.ID == read.ID && seg.Attr == read.Attr && seg.Text == read.Text && seg.Description == read.Description && slices.Equal(seg.Labels, read.Labels) {
		return nil
	}
	return diag.New(diag.Conflict, diag.Span{}, "the segment %s has changed while it was refreshed", phrase.Name(read.Name)).Because(diag.StaleVersion)
}
