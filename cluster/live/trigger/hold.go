package trigger

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/storage/schema"
)

// A base that cannot store an opt-out sends nothing. Its senders ask before every attempt, and are on hold until the answer changes.
// A hold works as a pause does, but is never stored, so its end cannot undo a user's pause.

// holdPoll is how often a sender on hold asks again.
const holdPoll = 500 * time.Millisecond

// errOnHold ends a sender, so that the next one begins on hold.
var errOnHold = errors.New("the base may not send")

// holdOf returns why a base may not send now, or "".
func (d *Dispatcher) holdOf(ctx context.Context, base schema.BaseID) string {
	if d.isFrozen(base) {
		return catalog.PausedByFreeze
	}
	if d.awaitsUpgrade(base) {
		return "the base's refusals from an older release are being upgraded"
	}
	if err := d.host.CheckRoom(ctx, base); err != nil {
		return errorText(err)
	}
	return ""
}

func (d *Dispatcher) isFrozen(base schema.BaseID) bool {
	sch := d.catalog.BaseByID(base)
	return sch != nil && sch.Options.Frozen
}

// awaitsUpgrade says whether a base may have opt-outs that its channels do not know yet. consent.KeepAll ends that.
func (d *Dispatcher) awaitsUpgrade(base schema.BaseID) bool {
	sch := d.catalog.BaseByID(base)
	if sch == nil || len(sch.Channels) == 0 {
		return false
	}
	stored := d.catalog.Tables(sch)
	if sch.Refusals(tables.FactsTable) != 0 {
		return !stored.Facts().IsComplete()
	}
	return !stored.Table(sch.Refusals(tables.CommonRefusals)).IsUpgraded()
}

// awaitRelease returns when a trigger's base may send, or ctx has ended. Meanwhile a paused sender reads on, so that SHOW can tell what
// waits.
func (d *Dispatcher) awaitRelease(ctx context.Context, t *catalog.Trigger, w *worker) {
	if t.Paused && !t.Resend {
		return
	}
	why := d.holdOf(ctx, t.Base)
	if why == "" {
		return
	}
	w.timers.retryUntil = time.Time{} // a hold is no outage of the receiver
	defer d.holds.Delete(w)
	var reader sync.WaitGroup
	defer reader.Wait()
	reading, stop := context.WithCancel(ctx)
	defer stop()
	reader.Go(func() { d.readOnHold(reading, t, w) })
	for why != "" && ctx.Err() == nil {
		d.holds.Store(w, baseHold{t.Base, why})
		if wait.For(ctx, holdPoll) == nil {
			why = d.holdOf(ctx, t.Base)
		}
	}
}

func (d *Dispatcher) readOnHold(ctx context.Context, t *catalog.Trigger, w *worker) {
	t = d.current(t)
	if t == nil {
		return
	}
	paused := *t
	paused.Paused = true
	paused.Resend = false
	s := &sender{Dispatcher: d, trigger: &paused, status: w.status, timers: w.timers, requests: w.requests}
	_ = s.run(ctx) // the sender after the hold meets a lasting failure again
}

type baseHold struct {
	base schema.BaseID
	why  string
}

// Holds returns the bases with senders on hold, each with the reason.
func (d *Dispatcher) Holds() map[schema.BaseID]string {
	all := map[schema.BaseID]string{}
	for _, value := range d.holds.Range {
		h := value.(baseHold)
		all[h.base] = h.why
	}
	return all
}

// shownHold returns Status.Hold. w may be nil.
func (d *Dispatcher) shownHold(t *catalog.Trigger, w *worker) string {
	if d.isFrozen(t.Base) && !t.Paused { // the next sender may not have begun
		return catalog.PausedByFreeze
	}
	value, _ := d.holds.Load(w)
	h, _ := value.(baseHold)
	return h.why
}
