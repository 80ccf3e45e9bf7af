package api

import (
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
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
	if !ok {
		return diag.New(diag.Invalid, stmt.At, "the answer of WATCH has no end, and this caller takes whole answers only").
			WithHint("run it over HTTP, in the shell or with muster query")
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
		err = x.relay(ctx, watched, sub, to)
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
	opt := node.SubscribeOptions{Start: stmt.Start}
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

// relay hands transitions and progress marks to the sink until something fails.
func (x *execution) relay(ctx context.Context, watched *bind.Watched, sub *node.Subscription, to WatchSink) error {
	// The first mark gives the client a position to resume from, even if no transition ever comes.
	if err := to.Progress(Progress{Position: sub.Position()}); err != nil {
		return err
	}
	marked := time.Now()
	everCaughtUp := false
	for {
		batch, err := sub.Poll(ctx, watchBatch)
		if len(batch) > 0 {
			err = x.sendTransitions(ctx, watched, batch, to)
		}
		if err != nil {
			return err
		}
		// The mark follows the batch, so its position never passes a transition that was not sent.
		clock, caughtUp := sub.CaughtUp()
		if caughtUp && !everCaughtUp || time.Since(marked) >= x.cfg.ProgressEvery {
			if err := to.Progress(x.progressMark(watched, sub, Progress{Position: sub.Position(), CaughtUp: caughtUp, Clock: clock})); err != nil {
				return err
			}
			marked = time.Now()
			everCaughtUp = everCaughtUp || caughtUp
		}
		if err := sub.Wait(ctx); err != nil {
			return err
		}
	}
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
	if !x.anonymous() {
		// A watch can run for weeks. Meanwhile a field may have become PERSONAL, or a segment may have got a condition that uses one.
		sch, err := x.baseFor(x.rule, x.req.Base)
		// The roles were looked up by the base's name, which may now be another base's.
		if err == nil && sch.Base != x.boundSchema.Base {
			err = diag.New(diag.Conflict, diag.Span{}, "the base was renamed or dropped while it was watched")
		}
		if err == nil {
			err = x.policy(sch).Mask.CheckWatched(watched)
		}
		if err != nil {
			return err
		}
	}
	if err := x.releaseRows(int64(len(batch))); err != nil {
		return err
	}
	if watched.Items != nil {
		return x.sendComputed(ctx, watched, batch, to)
	}
	return to.Transitions(batch)
}
