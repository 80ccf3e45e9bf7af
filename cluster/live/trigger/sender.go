package trigger

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/trigger/requestform"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
)

const (
	saveEvery     = time.Second
	saveIdleEvery = 10 * time.Second // for a position that only passed what the trigger does not send
	saveTimeout   = 10 * time.Second

	// With these a batch fits into one command of the catalog, even if JSON escapes every byte.
	maxBatchIDBytes = 64 << 10
	maxErrorBytes   = 240
)

// sender delivers one revision of a trigger, from the position that the catalog has saved. One goroutine uses it.
type sender struct {
	*Dispatcher
	trigger   *catalog.Trigger // as it was when the sender began
	status    *status
	timers    *timers
	requests  context.Context // see worker
	stream    Stream
	routes    map[string]*route // by the channels of steps, and the trigger's own under ""
	gate      *gate             // nil for a trigger that never had guards
	form      *requestform.Form // nil for a trigger whose requests have the usual form
	testing   bool              // it only builds the request of TEST TRIGGER
	queue     []Transition      // read and not yet in a batch
	mails     map[mailID]*Mail  // of the events that were read last
	addresses map[string]string // of the recipients that were read last, by contact

	position Position         // all before it is delivered, parked, in the outbox or in a ledger
	unsaved  catalog.Progress // progress since the last save; only the parts that the catalog accepts from an old revision too
	saved    Position         // the position in the catalog
	savedAt  time.Time

	parkedContacts map[string]bool // contacts with a parked transition; their later transitions are parked too
	retryParked    bool            // retry what is parked once the receiver accepts a batch, and probe until then
	newlyBlocked   bool            // since the last resend, a transition was parked only because an earlier one of its contact is
	notBefore      time.Time       // the earliest time of the next request, by back-off or Retry-After
}

// run delivers until ctx ends or something fails. It returns nil if nothing more is to be done under this revision.
func (s *sender) run(ctx context.Context) (err error) {
	t := s.trigger
	s.status.update(func(st *Status) {
		st.Delivered = t.Delivered
		st.Oldest = 0
		st.Failing = false
		st.forgetBrake(t)
	})
	if err := s.findRoutes(); err != nil {
		return err
	}
	s.notBefore = s.timers.retryAfter
	defer s.closeProducers()
	if err := s.openProducers(); err != nil {
		return err
	}
	s.stream, err = s.host.Open(ctx, t)
	if err == nil {
		defer s.stream.Close()
		s.position = s.stream.Position()
		s.saved = s.position
		s.savedAt = time.Now()
		err = s.deliver(ctx)
	} else if t.Resend && t.Guarding == nil && pauseReason(t, err) != "" {
		// The position has expired. Parked transitions can be resent without it, unless guards must check them against the feed.
		err = cmp.Or(s.resend(ctx, false), err)
	}
	// An error that a retry may mend goes to the dispatcher, after the progress so far is saved. Any other pauses the trigger.
	reason := pauseReason(t, err)
	if reason == "" {
		return errors.Join(err, s.flush(ctx))
	}
	_, braked := errors.AsType[brakeError](err)
	s.noteFailure(errors.New(reason))
	s.status.update(func(st *Status) { st.braked = braked })
	if t.Paused {
		return s.flush(ctx)
	}
	s.logger().Error("a trigger has paused itself", "reason", reason)
	return s.save(ctx, catalog.Progress{Pause: reason, Guards: catalog.GuardProgress{Braked: braked}}, s.position)
}

// pauseReason returns the message for an error that no retry can mend, with what to do about it. It is empty for other errors.
func pauseReason(t *catalog.Trigger, err error) string {
	var known *diag.Error
	var brake brakeError
	switch {
	case errors.As(err, &brake):
		return brake.Error()
	case statusOf(err) == http.StatusGone:
		return fmt.Sprintf("%v; RESUME TRIGGER tries again", err)
	case errors.Is(err, catalog.ErrParkedFull):
		return catalog.ErrParkedFull.Msg + "; " + catalog.ErrParkedFull.Hint
	case errors.As(err, &known) && known.Code == diag.PositionExpired:
		reason := fmt.Sprintf("%s: %s; RESUME TRIGGER … FROM NOW gives up what was not sent", known.Code, known.Msg)
		if t.OnEvent == nil {
			reason += "; FROM START sends all members again"
		}
		return reason
	}
	return ""
}

// deliver is the sender's main loop. It returns when ctx ends, at an error, or when a paused trigger has found its next transition.
func (s *sender) deliver(ctx context.Context) error {
	t := s.trigger
	if t.Guarding != nil {
		return s.deliverGuarded(ctx)
	}
	s.parkedContacts = contactsOf(t.Parked)
	s.retryParked = len(t.Parked) > 0
	if t.Resend {
		if err := s.resend(ctx, false); err != nil {
			return err
		}
	}
	// The outbox comes first: the saved position is already past its transitions.
	b := &batch{transitions: t.Outbox, after: s.position, inOutbox: true}
	for {
		if len(b.transitions) > 0 {
			s.status.update(func(st *Status) { st.Oldest = b.transitions[0].At })
			if t.Paused { // it has read this far only to know its lag
				return nil
			}
			if err := s.deliverBatch(ctx, b); err != nil {
				return err
			}
		}
		// Only now, with the whole batch delivered or parked, may the position pass it.
		s.position = b.after
		s.noteSkipped(b.skipped)
		err := s.saveIfDue(ctx)
		if err == nil {
			err = s.probeIfDue(ctx)
		}
		if err == nil {
			b, err = s.nextBatch(ctx)
		}
		if err != nil {
			return err
		}
	}
}

func (s *sender) noteSkipped(transitions int) {
	if transitions > 0 {
		s.unsaved.Skipped += uint64(transitions)
		s.logger().Warn("a trigger skips transitions of erased contacts", "transitions", transitions)
	}
}

// wants says whether a transition is of the kind that the trigger sends.
func (s *sender) wants(tr *Transition) bool {
	return !tr.Silent && (tr.Entered && s.trigger.Entered || !tr.Entered && s.trigger.Left)
}

// skips says whether RESUME … SKIP BEFORE gives up a transition of a trigger without guards.
func (s *sender) skips(tr *Transition) bool {
	t := s.trigger
	if tr.Initial || !t.Skip.Covers(tr.Due, nil) {
		return false
	}
	return len(t.SkipEnds) == 0 || !t.SkipEnd(change.GroupOf([]byte(tr.Contact), len(t.SkipEnds))).Spares(t.Skip, tr.Number, tr.At)
}

// toBeSent gives a transition its key, and returns it in the form that requests and the catalog use.
func (s *sender) toBeSent(tr *Transition) catalog.Transition {
	out := catalog.Transition{Key: keyOf(s.trigger, tr), Contact: tr.Contact, Entered: tr.Entered, Initial: tr.Initial, At: tr.At, Event: catalog.EventRef(tr.Event.WithoutOrigin())}
	if !tr.Initial {
		out.After = tr.Number + 1
	}
	// A transition without a cause may be from a cluster whose catalog knows neither field.
	if tr.Cause != transition.Unknown {
		out.Cause = tr.Cause
		out.Due = tr.Due
	}
	return out
}

// countFitting returns how many of the first transitions, up to limit, make a batch whose ids fit into a command of the catalog.
func countFitting[T any](transitions []T, limit int, contact func(*T) string) int {
	n, size := 0, 0
	for n < min(len(transitions), limit) && size < maxBatchIDBytes {
		size += len(contact(&transitions[n]))
		n++
	}
	return n
}

func contactOf(tr *catalog.Transition) string { return tr.Contact }

// nextBatch reads the next batch, and waits a moment if there is none. A batch without transitions only moves the position.
func (s *sender) nextBatch(ctx context.Context) (_ *batch, err error) {
	if len(s.queue) == 0 {
		var caughtUp bool
		begin := time.Now()
		s.queue, caughtUp, err = s.stream.Poll(ctx, s.trigger.Batch)
		if err != nil {
			return nil, err
		}
		if len(s.queue) == 0 {
			if caughtUp {
				s.timers.retryUntil = time.Time{} // what was being retried may have been erased
				s.status.update(func(st *Status) {
					st.Oldest = 0
					st.caughtUp = begin
				})
			}
			empty := &batch{after: s.stream.Position()}
			if s.isIdle() {
				return empty, s.stream.Sleep(ctx, math.MaxInt64)
			}
			return empty, s.stream.Wait(ctx)
		}
	}
	b := &batch{from: s.position.String()}
	for size := 0; len(s.queue) > 0 && size < maxBatchIDBytes && len(b.transitions) < s.batchSize(); s.queue = s.queue[1:] {
		tr := &s.queue[0]
		wanted := s.wants(tr) && !s.skips(tr)
		erased := tr.Contact == ""
		// A batch has transitions to send or erased ones to skip, never both. The count of skipped ones is then saved with exactly the
		// position that passes them.
		if wanted && (erased && len(b.transitions) > 0 || !erased && b.skipped > 0) {
			break
		}
		b.after = tr.After
		if wanted && erased {
			b.skipped++
		} else if wanted {
			b.transitions = append(b.transitions, s.toBeSent(tr))
			size += len(tr.Contact)
		}
	}
	return b, ctx.Err()
}

// isIdle says that the sender has nothing to save and nothing to retry, so that none of its own timers runs.
func (s *sender) isIdle() bool {
	saved := s.stream.Position() == s.saved && !s.hasUnsavedCounts()
	retries := s.retryParked || len(s.timers.suspects) > 0 || time.Now().Before(s.notBefore)
	return saved && (s.trigger.Paused || !retries)
}

func (s *sender) hasUnsavedCounts() bool {
	return s.unsaved.Delivered+s.unsaved.Skipped+s.unsaved.Guards.Sent > 0
}

// deliverBatch returns when every transition of a batch is delivered or parked.
func (s *sender) deliverBatch(ctx context.Context, b *batch) error {
	// After a crash, a listing (FROM START) resumes with the members of that later moment. If a member was sent beyond the saved
	// position and has left meanwhile, the receiver would never hear of it. So during a listing each batch is written ahead to the
	// catalog's outbox.
	if s.saved.Listing() && !b.inOutbox {
		if err := s.save(ctx, catalog.Progress{Outbox: b.transitions}, b.after); err != nil {
			return err
		}
		b.inOutbox = true
	}
	if err := s.send(ctx, b, b.transitions); err != nil {
		return err
	}
	// Parked transitions are saved in one command with the position that passes them. Plain progress can wait for the next save.
	if len(b.parked) > 0 {
		if err := s.save(ctx, catalog.Progress{Park: b.parked, Delivered: uint64(len(b.delivered)), OutboxDone: b.inOutbox}, b.after); err != nil {
			return err
		}
	} else {
		s.position = b.after
		s.unsaved.Delivered += uint64(len(b.delivered))
		s.unsaved.OutboxDone = s.unsaved.OutboxDone || b.inOutbox
	}
	s.forgetAccepted(b)
	// The receiver has accepted something, so its outage is over.
	if s.retryParked && len(b.delivered) > 0 && !b.gaveUp {
		return s.resend(ctx, false)
	}
	return nil
}

// saveIfDue saves every second while transitions are delivered, and more rarely while only the position moves.
func (s *sender) saveIfDue(ctx context.Context) error {
	since := time.Since(s.savedAt)
	progressed := s.hasUnsavedCounts()
	// A campaign ends when its saved position has passed its plan.
	mayEnd := s.trigger.Campaign != nil && s.gate.waiting() == 0
	if since >= saveIdleEvery || since >= saveEvery && (progressed || mayEnd) {
		return s.flush(ctx)
	}
	return nil
}

// flush saves if anything has moved.
func (s *sender) flush(ctx context.Context) error {
	if s.position == s.saved && !s.hasUnsavedCounts() {
		return nil
	}
	return s.save(ctx, catalog.Progress{}, s.position)
}

// save writes p, the unsaved progress and a position to the catalog in one command; a nil position keeps the catalog's. It goes on
// after ctx has ended, so that an orderly stop repeats no delivery.
func (s *sender) save(ctx context.Context, p catalog.Progress, at Position) error {
	// The catalog would refuse these transitions, but its log would have their ids, which may just have been erased.
	if len(p.Outbox)+len(p.Park) > 0 && s.current(s.trigger) == nil {
		return catalog.ErrRevised
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	p.ID = s.trigger.ID
	p.Revision = s.trigger.Revision
	p.Position = s.trigger.Position
	if at != nil {
		p.Position = at.String()
	}
	p.Delivered += s.unsaved.Delivered
	p.Skipped += s.unsaved.Skipped
	p.OutboxDone = p.OutboxDone || s.unsaved.OutboxDone
	p.Guards.Sent = s.unsaved.Guards.Sent
	p.Guards.Burst = cmp.Or(p.Guards.Burst, s.unsaved.Guards.Burst)
	err := s.host.Save(ctx, s.trigger.Base, &p)
	switch {
	case err == nil:
		s.position = at
		s.saved = at
		s.savedAt = time.Now()
		s.unsaved = catalog.Progress{}
	case !errors.Is(err, catalog.ErrRevised) && !errors.Is(err, catalog.ErrParkedFull):
		// The command may have been committed all the same. Forget the progress, so that a later flush neither counts it twice nor
		// moves the position back.
		s.position = s.saved
		s.unsaved = catalog.Progress{}
	}
	return err
}

func (s *sender) logger() *slog.Logger {
	base, _ := s.host.Names(s.trigger)
	return s.log.With("base", base, "trigger", s.trigger.Name)
}

// noteFailure puts a failure into the status. It logs only the first of a run of failures.
func (s *sender) noteFailure(err error) {
	first := false
	s.status.update(func(st *Status) {
		first = !st.Failing
		st.Failures++
		st.Failing = true
		st.Error = errorText(err)
		st.Reason = explanationOf(err).reason
		st.ErrorAt = time.Now()
		st.braked = false
	})
	s.failing.Wake(s.trigger.Base)
	if first {
		s.logger().Warn("a trigger cannot deliver", "err", errorText(err))
	}
}

func errorText(err error) string {
	text := err.Error()
	return strings.ToValidUTF8(text[:min(len(text), maxErrorBytes)], "")
}
