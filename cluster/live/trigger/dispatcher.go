package trigger

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/storage/schema"
)

// Dispatcher keeps a sender running for each trigger of a catalog. Its methods are safe for concurrent use.
type Dispatcher struct {
	catalog *catalog.Catalog
	host    Host
	poster  Poster
	log     *slog.Logger

	minWaiting int // see defaultMinWaiting

	openings chan struct{} // a token for each sender in proveNewest

	failing deadline.Queue[schema.BaseID] // the bases in which a trigger may be failing
	holds   sync.Map                      // the baseHold of each *worker that is on hold

	mu    sync.Mutex
	bases map[schema.BaseID]baseSenders // that have triggers
}

// baseSenders is what the dispatcher has for the triggers of one base.
type baseSenders struct {
	workers   map[uint64]*worker // by the trigger's id
	addresses *addressBook       // nil while no campaign has triggers
}

// New returns a dispatcher that does nothing until Run.
func New(c *catalog.Catalog, host Host, poster Poster, log *slog.Logger) *Dispatcher {
	return &Dispatcher{
		catalog: c, host: host, poster: poster, log: log, minWaiting: defaultMinWaiting,
		openings: make(chan struct{}, maxOpenings), bases: map[schema.BaseID]baseSenders{},
	}
}

// worker is the goroutine of one revision of a trigger.
type worker struct {
	trigger  uint64
	name     string
	revision uint64
	cancel   context.CancelFunc
	done     chan struct{}
	status   *status // the worker of the next revision inherits it
	timers   *timers // inherited only if nothing but erasures and corrections has revised the trigger
	erasures uint64  // catalog.Trigger.Erasures at this revision
	// corrections counts the rewrites of the trigger and the changes of a campaign's delivery options, up to this revision.
	corrections uint64

	// requests is the context of the attempts, which cutOff ends. Both are inherited as timers is.
	requests context.Context
	cutOff   context.CancelFunc
}

// Run delivers until ctx ends, and returns when the positions are saved. Calls must not overlap.
func (d *Dispatcher) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for _, sch := range d.catalog.Bases() {
		d.follow(ctx, sch.Base, &running)
	}
	for {
		select {
		case <-d.catalog.TriggersRevised():
			for _, base := range d.catalog.TakeRevisedBases() {
				d.follow(ctx, base, &running)
			}
		case <-ctx.Done():
			d.mu.Lock()
			clear(d.bases) // their workers end with ctx
			d.mu.Unlock()
			return
		}
	}
}

// follow starts and stops workers so that each trigger of a base has one of its revision.
func (d *Dispatcher) follow(ctx context.Context, base schema.BaseID, running *sync.WaitGroup) {
	triggers := d.catalog.Triggers(base)
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.bases[base].workers
	workers := make(map[uint64]*worker, len(triggers))
	d.bases[base] = baseSenders{workers: workers, addresses: addressBookOf(triggers, d.bases[base].addresses)}
	if len(triggers) == 0 {
		delete(d.bases, base)
	}
	for _, t := range triggers {
		old := before[t.ID]
		if old != nil && old.revision == t.Revision {
			workers[t.ID] = old
			delete(before, t.ID)
			continue
		}
		working, cancel := context.WithCancel(ctx)
		w := &worker{trigger: t.ID, name: t.Name, revision: t.Revision, cancel: cancel, done: make(chan struct{}), status: &status{}}
		previous := baseSenders{workers: before}.workerOf(t)
		w.status.awaitsReplaced = previous != old
		if old != nil {
			w.status = old.status
		}
		w.erasures = t.Erasures
		w.corrections = t.Rewrites
		if t.Campaign != nil {
			w.corrections += t.Replacements
		}
		w.timers = &timers{parkedTried: time.Now(), accepted: map[string]bool{}}
		// An erasure revises every trigger of its base. Frequent erasures must not restart the retry period for ever.
		// Neither that nor a correction forbids the request under way, and cutting it off would repeat its mails.
		if old != nil && w.revision-old.revision == w.erasures-old.erasures+w.corrections-old.corrections {
			w.timers = old.timers
			w.requests, w.cutOff = old.requests, old.cutOff
			old.cancel()
			delete(before, t.ID)
		} else {
			w.requests, w.cutOff = context.WithCancel(ctx)
		}
		workers[t.ID] = w
		running.Go(func() {
			defer close(w.done)
			if previous != nil {
				// The old sender saves its position and its last outcome as it ends, and the new one must begin there.
				<-previous.done
			}
			w.status.update(func(st *Status) {
				st.revision = t.Revision
				st.awaitsReplaced = false
			})
			d.work(working, t, w)
		})
	}
	// What is left are the workers of dropped triggers and of old revisions.
	for _, w := range before {
		w.cancel()
		w.cutOff()
	}
}

// work runs the senders of one revision. When one fails, it backs off and starts another from the catalog's saved state.
func (d *Dispatcher) work(ctx context.Context, t *catalog.Trigger, w *worker) {
	for failures := 0; ctx.Err() == nil; failures++ {
		d.awaitRelease(ctx, t, w)
		t = d.current(t)
		if t == nil || ctx.Err() != nil {
			return
		}
		s := &sender{Dispatcher: d, trigger: asSent(t), status: w.status, timers: w.timers, requests: w.requests}
		begin := time.Now()
		err := s.run(ctx)
		if err == nil || ctx.Err() != nil || d.current(t) == nil {
			return
		}
		if errors.Is(err, errOnHold) {
			continue
		}
		s.noteFailure(err)
		// A sender that has run for long resets the back-off, so that outages on different days do not add up.
		if time.Since(begin) > backOff.Longest {
			failures = 0
		}
		_ = wait.For(ctx, backOff.After(failures)) // the loop sees that ctx has ended
	}
}

// current returns the catalog's state of a trigger, nil if it was dropped or revised.
func (d *Dispatcher) current(t *catalog.Trigger) *catalog.Trigger {
	now := d.catalog.Trigger(t.Base, t.Name)
	if now == nil || now.ID != t.ID || now.Revision != t.Revision {
		return nil
	}
	return now
}

// Status is the in-memory state of a trigger's delivery, beside what the catalog stores. It is lost at a restart.
type Status struct {
	Oldest    int64  // ms: the instant of the next transition to be sent, 0 if there is none
	Delivered uint64 // with those that are not saved yet
	Failures  uint64 // attempts that failed
	Failing   bool   // the last attempt failed and will be repeated
	Error     string // of the last failure
	Reason    string // what the receiver's answer said of it; not for logs or health checks
	ErrorAt   time.Time
	// ShortOfMemory says that the trigger leaves new transitions in the feeds, until it has memory for them.
	ShortOfMemory bool
	// Backlog says that it leaves transitions in the feeds, for that reason or because enough of them wait.
	Backlog bool
	// Hold says why the trigger's base may not send. It is empty if it may.
	Hold string
	// GivenUp says that a trigger with guards is idle, and has no retries left for what is parked.
	GivenUp bool

	revision uint64    // the senders of earlier ones have ended
	caughtUp time.Time // all that the feeds had by then is delivered or parked
	flight   *flight   // nil between requests
	braked   bool      // Error says that the brake has paused the trigger

	awaitsReplaced bool // the sender of its campaign's previous plan has not ended
}

// forgetBrake drops the message of the brake once the pause is over.
func (st *Status) forgetBrake(t *catalog.Trigger) {
	if st.braked && !t.Paused {
		st.braked = false
		st.Failing = false
		st.Error = ""
		st.ErrorAt = time.Time{}
	}
}

type status struct {
	mu sync.Mutex
	Status

	waitingBytes atomic.Int64 // of the transitions in the trigger's ledgers
	inherited    atomic.Bool  // see NoteInherited
}

// NoteInherited tells the sender of a trigger that a merge has moved one of its transitions.
func (d *Dispatcher) NoteInherited(base schema.BaseID, trigger uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if w := d.bases[base].workers[trigger]; w != nil {
		w.status.inherited.Store(true)
	}
}

func (s *status) update(change func(*Status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.Status)
}

// Status returns the status of a trigger.
func (d *Dispatcher) Status(t *catalog.Trigger) (st Status) {
	d.mu.Lock()
	defer d.mu.Unlock()
	w := d.bases[t.Base].workers[t.ID]
	if w != nil {
		w.status.update(func(s *Status) { st = *s })
	}
	st.Hold = d.shownHold(t, w)
	st.Delivered = max(st.Delivered, t.Delivered)
	st.forgetBrake(t) // the next sender may not have begun
	return st
}

// Failing returns the triggers that are not paused, and whose last attempt has failed. Calls must not overlap.
func (d *Dispatcher) Failing() (failing []*catalog.Trigger) {
	for _, base := range d.failing.Take(deadline.Now) {
		for _, t := range d.catalog.Triggers(base) {
			if !t.Paused && d.Status(t).Failing {
				failing = append(failing, t)
				d.failing.Wake(base)
			}
		}
	}
	return failing
}

// Drain returns when the triggers of a base have sent the transitions that there are now, or ctx has ended. It does not wait for
// those that are paused or failing. An erasure calls it.
func (d *Dispatcher) Drain(ctx context.Context, base schema.BaseID) {
	begin := time.Now()
	d.await(ctx, base, func(t *catalog.Trigger, st Status) bool {
		return t.Paused || st.Hold != "" || st.Failing || st.caughtUp.After(begin)
	})
}

func (d *Dispatcher) await(ctx context.Context, base schema.BaseID, done func(*catalog.Trigger, Status) bool) {
	for _, t := range d.catalog.Triggers(base) {
		for !done(t, d.Status(t)) {
			if wait.For(ctx, 5*time.Millisecond) != nil {
				return
			}
		}
	}
}
