package api

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

const (
	defaultMaxWatches    = 1000
	defaultProgressEvery = 5 * time.Second
	watchBatch           = 512 // transitions handed to a sink at once
)

// WatchSink is a Sink that also takes the endless answer of WATCH. It sends at once what it is given.
type WatchSink interface {
	Sink
	// BeginWatch comes once, before the others.
	BeginWatch(*bind.Watched) error
	Transitions([]node.Transition) error
	Progress(Progress) error
}

// Progress is a mark between transitions. One comes first, one when the watch has first caught up, and one every
// Config.ProgressEvery.
type Progress struct {
	Position node.Position
	CaughtUp bool
	Clock    int64    // if CaughtUp: all transitions up to this instant were sent
	Stalled  *Stalled // if not nil, the watch has not caught up
	// Segments are those of WATCH SEGMENTS from this mark on. A mark comes whenever they change.
	Segments []*schema.Segment
	Expired  []Expiry // of WATCH CHANGES, if CaughtUp
}

// SegmentNames returns the names of Segments by their keys.
func (p *Progress) SegmentNames() map[string]string {
	names := map[string]string{}
	for _, seg := range p.Segments {
		names[SegmentKey(seg)] = seg.Name
	}
	return names
}

// ExpiredTimes returns the instants of Expired by their tables.
func (p *Progress) ExpiredTimes() map[string]string {
	times := map[string]string{}
	for _, e := range p.Expired {
		times[e.Table] = calendar.FormatTimestamp(e.Until)
	}
	return times
}

// SegmentKey returns what tells a live segment from all others of its base, and from itself before a time in which it was not live.
func SegmentKey(seg *schema.Segment) string {
	return strconv.FormatInt(int64(seg.ID), 36) + "-" + strconv.FormatInt(seg.LiveSince, 36)
}

// Stalled names the watched segments that cannot go on.
type Stalled struct{ Segments []string }

// EndWatches ends every WATCH, also those that begin later, and tells its client to resume. A server calls it before it waits for its
// requests.
func (s *Service) EndWatches() { s.endWatches() }

var errWatchesEnded = diag.New(diag.Unavailable, diag.Span{}, "the server is stopping").
	WithHint("go on from the last position when it is back").Because(diag.Stopping)

// watch runs WATCH. It ends without an error only when its client disconnects.
func (x *execution) watch(ctx context.Context, stmt *ast.Watch) error {
	owner := x.quotaOwner(x.req.Base)
	if err := x.watches.enter(owner, x.cfg.MaxWatches); err != nil {
		return err
	}
	defer x.watches.leave(owner)
	x.metrics.Watches.Add(1)
	defer x.metrics.Watches.Add(-1)
	watched, sub, err := x.subscribe(ctx, stmt)
	if err != nil {
		return err
	}
	defer sub.Close()
	to, ok := x.to.Sink.(WatchSink)
	if _, takesChanges := x.to.Sink.(ChangeSink); !ok || watched.Tables != nil && !takesChanges {
		return diag.New(diag.Invalid, stmt.At, "the answer of WATCH has no end, and this caller takes whole answers only").
			WithHint("run it over HTTP, in the shell or with muster query")
	}
	r := &watchRelay{x: x, watched: watched, sub: sub, to: to}
	if watched.Tables != nil {
		r.changes, err = x.newChangeWatch(watched, sub)
		if err != nil {
			return err
		}
	}
	// The time limit has covered the set-up. From here on the watch ends with the caller's access, or with the server.
	x.planMemory.close() // its plan is resident by now, and a watch never ends
	x.timeLimit.Stop()
	defer x.cancelOnRevocation(x.status.cancel, endless)()
	defer context.AfterFunc(x.watching, func() { x.status.cancel(errWatchesEnded) })()
	// A watch that has begun cannot be retried: it would send transitions twice.
	x.status.answered = true
	err = to.BeginWatch(watched)
	if err == nil {
		err = r.run(ctx)
	}
	// Disconnecting is the normal way to end a watch.
	if errors.Is(context.Cause(ctx), context.Canceled) {
		return nil
	}
	return err
}

// subscribe binds a WATCH, and opens the feeds of its segments at the position from which it goes on.
func (x *execution) subscribe(ctx context.Context, stmt *ast.Watch) (*bind.Watched, *node.Subscription, error) {
	sch, err := x.schema()
	if err != nil {
		return nil, nil, err
	}
	watched, err := x.bindWatch(stmt, sch, x.bindOptions(sch))
	if err != nil {
		return nil, nil, err
	}
	tooOld := x.node.NeedVersion(catalog.VersionOfSafeDefaults)
	opt := node.SubscribeOptions{Start: stmt.Start, Joins: tooOld == nil}
	if watched.All {
		if tooOld != nil {
			return nil, nil, tooOld
		}
		opt.Hidden = func(sch *schema.Schema) func(schema.SegmentID) bool { return x.policy(sch).Mask.Segment }
	}
	for _, table := range watched.Tables {
		opt.Tables = append(opt.Tables, table.ID)
	}
	opt.From, err = watchFrom(stmt, x.req.Resume)
	if err != nil {
		return nil, nil, err
	}
	for _, seg := range watched.Segments {
		opt.Segments = append(opt.Segments, seg.ID)
	}
	// Plain attributes are read with the transitions. A select list is computed later, in sendComputed.
	for _, attr := range watched.Fields {
		if watched.Items == nil {
			opt.Fields = append(opt.Fields, attr.ID)
		}
	}
	sub, err := x.node.Subscribe(ctx, sch, opt)
	return watched, sub, err
}

// bindWatch checks the names of a WATCH and the text of its position.
func (x *execution) bindWatch(stmt *ast.Watch, sch *schema.Schema, opt bind.Options) (*bind.Watched, error) {
	watched, err := bind.Watch(stmt, sch, opt)
	if err == nil && watched.Plan != nil {
		err = x.policy(sch).Permit(watched.Plan)
	}
	if err == nil {
		_, err = watchFrom(stmt, "")
	}
	return watched, err
}

func checkWatch(x *execution, stmt *ast.Watch, sch *schema.Schema, opt bind.Options) error {
	_, err := x.bindWatch(stmt, sch, opt)
	return err
}

// watchFrom returns the position after which a watch goes on: resume, else the statement's, else nil.
func watchFrom(stmt *ast.Watch, resume string) (*node.Position, error) {
	text, at := resume, diag.Span{}
	if resume == "" {
		if stmt.From == nil {
			return nil, nil
		}
		text = stmt.From.Text
		at = stmt.From.At
	}
	position, err := node.ParsePosition(text)
	var known *diag.Error
	if errors.As(err, &known) {
		known.Span = at
	}
	return &position, err
}

// watchRelay hands transitions or changes, and progress marks, to a sink.
type watchRelay struct {
	x       *execution
	watched *bind.Watched
	sub     *node.Subscription
	to      WatchSink
	changes *changeWatch   // nil unless it is WATCH CHANGES
	listed  *schema.Schema // whose segments WATCH SEGMENTS has
}

// run returns when something fails.
func (r *watchRelay) run(ctx context.Context) error {
	r.followSegments()
	// The first mark gives the client a position to resume from, even if no transition ever comes.
	if err := r.mark(Progress{Position: r.sub.Position()}); err != nil {
		return err
	}
	marked := time.Now()
	everCaughtUp := false
	for {
		if err := r.sendBatch(ctx); err != nil {
			return err
		}
		// The mark follows the batch, so its position never passes a transition that was not sent.
		clock, caughtUp := r.sub.CaughtUp()
		hasOtherSegments := r.followSegments()
		if hasOtherSegments || caughtUp && !everCaughtUp || time.Since(marked) >= r.x.cfg.ProgressEvery {
			if err := r.mark(r.x.progressMark(r.watched, r.sub, Progress{Position: r.sub.Position(), CaughtUp: caughtUp, Clock: clock})); err != nil {
				return err
			}
			marked = time.Now()
			everCaughtUp = everCaughtUp && !hasOtherSegments || caughtUp
		}
		if err := r.sub.Wait(ctx); err != nil {
			return err
		}
	}
}

func (r *watchRelay) sendBatch(ctx context.Context) error {
	if r.changes == nil {
		batch, err := r.sub.Poll(ctx, watchBatch)
		if len(batch) == 0 {
			return err
		}
		return r.x.sendTransitions(ctx, r.watched, batch, r.to)
	}
	batch, err := r.sub.Poll(ctx, changesBatch)
	if err != nil {
		return err
	}
	return r.changes.send(ctx, batch, r.to.(ChangeSink))
}

func (r *watchRelay) mark(p Progress) error {
	if r.changes != nil {
		if err := r.changes.completeMark(&p); err != nil {
			return err
		}
	}
	if r.watched.All {
		// The names of segments are sent even while no transition is.
		if _, err := r.x.stillWatchable(); err != nil {
			return err
		}
		p.Segments = append([]*schema.Segment{}, r.watched.Segments...)
	}
	return r.to.Progress(p)
}

// followSegments gives WATCH SEGMENTS those of its subscription, and says whether their names or keys are others than before.
func (r *watchRelay) followSegments() (changed bool) {
	if !r.watched.All || r.listed == r.sub.Schema() {
		return false
	}
	before := r.watched.Segments
	r.listed, r.watched.Segments = r.sub.Schema(), r.sub.Segments()
	return !slices.EqualFunc(before, r.watched.Segments, func(a, b *schema.Segment) bool {
		return a.ID == b.ID && a.Name == b.Name && a.LiveSince == b.LiveSince
	})
}

// progressMark completes a mark. While a watched segment is stalled its transitions are late, so the mark must not say that the watch has
// caught up.
func (x *execution) progressMark(watched *bind.Watched, sub *node.Subscription, p Progress) Progress {
	stalls := x.node.Stalls(sub.Schema())
	for _, seg := range watched.Segments {
		if _, stalled := stalls[seg.ID]; stalled {
			if p.Stalled == nil {
				p.CaughtUp = false
				p.Clock = 0
				p.Stalled = &Stalled{}
			}
			p.Stalled.Segments = append(p.Stalled.Segments, seg.Name)
		}
	}
	return p
}

// sendTransitions passes a batch to the sink, after checking the caller's access again.
func (x *execution) sendTransitions(ctx context.Context, watched *bind.Watched, batch []node.Transition, to WatchSink) error {
	// A watch can run for weeks. Meanwhile a field may have become PERSONAL, or a segment may have got a condition that uses one.
	sch, err := x.stillWatchable()
	if err == nil {
		err = x.policy(sch).Mask.CheckWatched(watched)
	}
	if err != nil {
		return err
	}
	if err := x.releaseRows(int64(len(batch))); err != nil {
		return err
	}
	if watched.Items != nil {
		return x.sendComputed(ctx, watched, batch, to)
	}
	return to.Transitions(batch)
}

// stillWatchable checks the caller's roles again, and returns the schema by which to mask.
func (x *execution) stillWatchable() (*schema.Schema, error) {
	if x.anonymous() {
		return x.boundSchema, nil
	}
	sch, err := x.baseFor(x.rule, x.req.Base)
	// The roles were looked up by the base's name, which may now be another base's.
	if err == nil && sch.Base != x.boundSchema.Base {
		err = diag.New(diag.Conflict, diag.Span{}, "the base was renamed or dropped while it was watched")
	}
	return sch, err
}
