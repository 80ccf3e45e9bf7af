package pgd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
	"github.com/musterdb/muster/query/diag"
)

// portal is a statement with its values, and how far its answer has come.
type portal struct {
	*statement
	session *api.Session
	values  []pgvalue.Value
	formats formatCodes
	size    int64
	serial  uint64 // counts the portals of the connection
	holds   bool   // it is a cursor that outlasts its transaction

	isSimple    bool // it is a statement of a simple query
	amongOthers bool // that query has several, which are one transaction
	// precedesRollback says that a later statement of that query ends the transaction with ROLLBACK.
	precedesRollback bool

	columns     []pgvalue.Column // that the client reads the rows by; nil if it does not know them
	isDescribed bool             // they are those of the portal, not of its statement
	describes   bool             // the client waits for them, so the answer begins with them

	begun      bool
	feed       *feed  // while it is suspended
	sent       int64  // rows, by this Execute
	copyHeader []byte // that must go out with the first row of a binary COPY

	position  int64 // rows that have left its feed
	exhausted bool  // a FETCH or MOVE has asked for more rows than there were
	wanted    int64 // of a FETCH: rows that it has yet to take
}

// execute carries out a portal, up to a number of rows; 0 is all.
func (c *conn) execute(p *portal, limit int64) error {
	switch {
	case p.text == "":
		c.send(&pgproto3.EmptyQueryResponse{})
		return nil
	case c.tx.failed && (p.command == nil || !p.command.endsFailure):
		return errFailedTransaction
	case p.begun && p.feed == nil && !p.hasRows():
		return invalid("the portal has been executed already")
	case p.changes() && c.settings.readOnly():
		return errReadOnly
	case c.waitsForCommit(p.statement):
		if len(c.tx.views) >= maxPendingViews {
			return errManyPendingViews
		}
	case len(c.tx.views) > 0 && (p.ofService() || p.copiesIn() || p.catalog != nil):
		return errAfterPendingViews
	case p.changes() && (c.tx.open || p.precedesRollback) && !c.settings.isOn(commitEachWriteSetting):
		return errWriteInTransaction
	case p.changes() && c.tx.open && c.settings.asksForIsolation() && !c.settings.isOn(ignoreLocksSetting):
		return errNoIsolation
	case p.locks && !p.begun && !c.settings.isOn(ignoreLocksSetting):
		return errNoLocks
	}
	again := p.begun
	p.begun, p.sent = true, 0
	switch {
	case p.command != nil:
		return c.complete(p.command.run(c))
	case p.declares != nil:
		return c.complete("DECLARE CURSOR", c.declare(p))
	case p.moves != nil:
		return c.move(p, again, limit)
	case again && p.feed == nil:
		return c.completeAnswer(p, api.Stats{})
	case again:
		return c.fetch(p, limit)
	}
	ctx, cancel := context.WithCancelCause(c.reading(c.ctx))
	if limit > 0 && p.isQuery() {
		p.feed = c.newFeed(ctx, cancel, p)
		return c.fetch(p, limit)
	}
	defer cancel(nil)
	if limit > 0 && p.outline.Returning {
		if err := c.writeIntoFeed(ctx, cancel, p); err != nil {
			return err
		}
		return c.fetch(p, limit)
	}
	defer c.executing(ctx, cancel, p)()
	if p.copiesIn() {
		return c.complete(c.copyIn(ctx, p))
	}
	stats, err := c.answerWhole(ctx, p, func(e event) error { return c.deliver(p, e) })
	if err != nil {
		return err
	}
	return c.completeAnswer(p, stats)
}

// executing is running for a portal that runs to its end at once.
func (c *conn) executing(ctx context.Context, cancel context.CancelCauseFunc, p *portal) (done func()) {
	stop := c.running(cancel, !p.changes())
	return func() {
		stop()
		c.seen.Join(consistency.Of(ctx).Token())
	}
}

// answerWhole runs a statement to its end, and notes in the transaction what it has written.
func (c *conn) answerWhole(ctx context.Context, p *portal, emit func(event) error) (api.Stats, error) {
	stats, err := c.answer(ctx, p, c.sinkOf(p, emit), c.hurry)
	switch {
	case c.waitsForCommit(p.statement):
		if err == nil {
			c.tx.views = append(c.tx.views, api.ViewStatement{Text: p.text, Dialect: p.dialect})
		}
	case err != nil:
		c.tx.brokenOff = p.changes() && (stats.ChangedRows() > 0 || outcomeUnknown(err))
	case p.changes():
		c.tx.writes++
	}
	return stats, err
}

// writeIntoFeed runs a write, and keeps what it returns in a feed. As in PostgreSQL, the write is whole however few rows are fetched.
func (c *conn) writeIntoFeed(ctx context.Context, cancel context.CancelCauseFunc, p *portal) error {
	defer c.executing(ctx, cancel, p)()
	f := &feed{ctx: ctx, cancel: cancel}
	var pieces []event
	_, err := c.answerWhole(ctx, p, func(e event) error {
		if e.piece.rows == 0 {
			return c.deliver(p, e)
		}
		size := int64(len(e.piece.messages))
		if err := c.hold(size); err != nil {
			return err
		}
		f.buffered += size
		e.piece.messages = slices.Clone(e.piece.messages)
		pieces = append(pieces, e)
		return nil
	})
	if err != nil {
		c.release(f.buffered)
		return err
	}
	f.events = make(chan event, len(pieces))
	for _, e := range pieces {
		f.events <- e
	}
	close(f.events)
	p.feed = f
	return nil
}

func outcomeUnknown(err error) bool {
	known, ok := errors.AsType[*diag.Error](err)
	return ok && (known.Reason == diag.OutcomeUnknown || known.Code == diag.Canceled)
}

// running lets a request to cancel and statement_timeout end a statement, until stop is called. A query also ends if its client leaves.
func (c *conn) running(cancel context.CancelCauseFunc, isQuery bool) (stop func()) {
	c.setCancel(cancel)
	var timer *time.Timer
	if timeout := c.settings.timeout; timeout > 0 {
		timer = time.AfterFunc(timeout, func() {
			cancel(diag.New(diag.Canceled, diag.Span{}, "the statement took longer than its statement_timeout of %s", timeout))
		})
	}
	unwatch := func() {}
	if isQuery {
		unwatch = c.watch(cancel)
	}
	return func() {
		if unwatch(); timer != nil {
			timer.Stop()
		}
		c.setCancel(nil)
	}
}

// describing runs what learns the types of a statement, which may wait for a leader as the statement would.
func (c *conn) describing(describe func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(c.reading(c.ctx))
	defer cancel(nil)
	defer c.running(cancel, false)()
	err := describe(ctx)
	return cmp.Or(context.Cause(ctx), err)
}

func (c *conn) sinkOf(p *portal, emit func(event) error) *sink {
	s := &sink{emit: emit, described: p.columns, codes: p.formats, secret: p.outline.Secret, zone: c.settings.zone}
	s.isoIntervals = c.settings.values["intervalstyle"] == isoIntervals
	if p.copy != nil {
		s.copy, s.described, s.codes = p.copy, nil, formatCodes{int16(p.copy.formatCode())}
	}
	return s
}

// deliver sends a part of an answer.
func (c *conn) deliver(p *portal, e event) error {
	for _, w := range e.warnings {
		c.warn(p.text, w)
	}
	switch {
	case e.message != "":
		c.notice(e.message)
	case e.columns != nil && p.copy != nil:
		c.beginCopyOut(p, e.columns)
	case e.columns != nil && p.describes:
		if err := c.keepDescription(p.statement, e.columns); err != nil {
			return err
		}
		p.columns = e.columns
		c.sendDescription(p.statement, e.columns, p.formats)
	case e.columns != nil:
		p.columns = e.columns
	case e.piece.rows > 0:
		p.sent += e.piece.rows
		return c.sendEncoded(c.withCopyHeader(p, e.piece).messages)
	}
	return c.broken
}

func (c *conn) completeAnswer(p *portal, stats api.Stats) error {
	switch {
	case p.copy != nil:
		c.endCopyOut(p)
		return c.complete("COPY "+strconv.FormatInt(p.sent, 10), nil)
	case p.outline.Returning:
		return c.complete(p.tag(p.sent), nil)
	case p.hasRows():
		return c.complete("SELECT "+strconv.FormatInt(p.sent, 10), nil)
	}
	return c.complete(p.tag(stats.ChangedRows()), nil)
}

func (c *conn) complete(tag string, err error) error {
	if err == nil {
		c.send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	}
	return err
}

// feed is a query whose client takes some rows at a time. The query runs in a goroutine of its own, at most one piece ahead, so its
// memory is bounded. While it waits it is listed, timed and killed as any other, and it ends if no rows are taken for the stall time.
type feed struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	run    func()     // nil once the first fetch has started it
	events chan event // closed when the query has ended
	err    error      // is set by then

	pending  piece // has left the query, and was not asked for yet
	largest  int64 // bytes of a piece so far
	held     int64 // bytes that are counted for its pieces
	buffered int64 // bytes that are counted for the rows of a write, which are all in events

	cursor *api.Cursor // counts what the query reserves; nil if the service does not answer it
}

var errPortalClosed = diag.New(diag.Canceled, diag.Span{}, "the portal was closed before its last row")

func (c *conn) newFeed(ctx context.Context, cancel context.CancelCauseFunc, p *portal) *feed {
	f := &feed{ctx: ctx, cancel: cancel, events: make(chan event)}
	if p.ofService() {
		ctx, f.cursor = p.session.NewCursor(ctx, c.base)
	}
	interrupted, stall := make(chan struct{}), c.stall
	to := c.sinkOf(p, func(e event) error {
		e.piece.messages = slices.Clone(e.piece.messages)
		select {
		case f.events <- e:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-interrupted: // the service knows why
			return context.Canceled
		case <-time.After(stall):
			return diag.New(diag.Canceled, diag.Span{}, "no rows were taken from the portal for %s", stall).
				WithHint("fetch sooner, or start the server with a longer --stall")
		}
	})
	f.run = func() {
		defer close(f.events)
		_, f.err = c.answer(ctx, p, to, func() { close(interrupted) })
	}
	return f
}

// fetch sends the next rows of a feed, up to a number; 0 is all.
func (c *conn) fetch(p *portal, limit int64) error {
	more, err := c.takeRows(p, cmp.Or(max(limit, 0), allRows), false)
	switch {
	case err != nil:
		return err
	case more:
		c.send(&pgproto3.PortalSuspended{})
		return nil
	}
	return c.completeAnswer(p, api.Stats{})
}

// takeRows sends or discards the rows of a feed until p.sent is limit. It looks ahead, so that a feed whose rows have all been taken
// ends at once.
func (c *conn) takeRows(p *portal, limit int64, discards bool) (more bool, _ error) {
	f := p.feed
	defer c.running(f.cancel, true)()
	defer func() { c.seen.Join(consistency.Of(f.ctx).Token()) }()
	if f.run != nil { // only now, for a query of the catalog may change the settings that running reads
		go f.run()
		f.run = nil
	} else if p.session != nil { // the caller's access may have ended since the rows left the query
		if err := p.session.StillValid(); err != nil {
			return false, err
		}
	}
	for {
		var e event
		if f.pending.rows == 0 {
			var open bool
			e, open = <-f.events
			if !open {
				c.endFeed(p)
				return false, f.err
			}
			f.pending, f.largest = e.piece, max(f.largest, int64(len(e.piece.messages)))
		}
		if f.pending.rows > 0 && p.sent == limit {
			return true, c.suspend(f)
		}
		e.piece, f.pending = f.pending.cut(limit - p.sent)
		p.position += e.piece.rows
		if discards {
			p.sent += e.piece.rows
			e.piece = piece{}
		}
		if err := c.deliver(p, e); err != nil {
			return false, err
		}
	}
}

// suspend counts all that the query has reserved, the piece that is pending, and the next one, with which the query waits.
func (c *conn) suspend(f *feed) error {
	if f.buffered > 0 {
		return nil
	}
	if f.cursor != nil {
		if err := f.cursor.Suspend(); err != nil {
			return err
		}
	}
	if err := c.hold(2*f.largest - f.held); err != nil {
		return err
	}
	f.held = 2 * f.largest
	return nil
}

// endFeed cancels the query of a portal, if it has one, and waits for its end.
func (c *conn) endFeed(p *portal) {
	f := p.feed
	if f == nil {
		return
	}
	f.cancel(errPortalClosed)
	for range f.events {
	}
	p.feed = nil
	c.release(f.held + f.buffered)
}
