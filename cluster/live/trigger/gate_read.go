package trigger

import (
	"cmp"
	"context"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/phrase"
)

const (
	// pageSize is how many transitions are read at once. Poll also bounds the bytes of their ids, so a page fits into one command.
	pageSize = 1000
	// readAhead is how many transitions may wait in the ledgers if they could as well wait in the feeds.
	readAhead = 100_000
)

// brakeError ends a sender whose brake has tripped.
type brakeError struct {
	brake guard.Quota
	at    int64
}

func (e brakeError) Error() string {
	return fmt.Sprintf("the brake has paused it: more than %s came within %s, up to %s; RESUME TRIGGER sends what waits, and RESUME TRIGGER … FROM NOW gives it up",
		phrase.Counted(uint64(e.brake.Count), "transition"), calendar.FormatDuration(e.brake.Per), calendar.FormatTimestamp(e.at))
}

// tripped says whether a burst has had too many transitions that nobody has approved.
func (g *gate) tripped(b guard.Burst) bool {
	return g.rules.Brake.Given() && b.Tripped > g.trigger.Guarding.Approved
}

// waiting returns how many transitions wait in the ledgers.
func (g *gate) waiting() (n int) {
	for i := range g.reports {
		n += g.reports[i].Waiting
	}
	return n
}

// full says that nothing more should be read for now.
func (g *gate) full() bool {
	// Reading a plan while it is written would only delay its end.
	if of := g.trigger.Campaign; of != nil && of.Planning {
		return true
	}
	if g.trigger.Paused || !g.rules.Checks() && !g.rules.OnEvent {
		return g.waiting() >= readAhead+g.rules.Brake.Count || g.memoryIsShort()
	}
	// A trigger that checks or is on events reads as far as it can: hours and delays may put any transition first, and the check is cheapest that way.
	return g.memoryIsShort()
}

// read copies transitions from the feeds into the ledgers, until it has caught up or stop returns true.
func (g *gate) read(ctx context.Context, stop func() bool) (caughtUp bool, _ error) {
	for {
		// The brake is tested before every return, so that nothing is sent after the page that trips it.
		if g.tripped(g.burst) && !g.trigger.Paused {
			return false, brakeError{g.rules.Brake, g.burst.Tripped}
		}
		if caughtUp || ctx.Err() != nil || stop() {
			return caughtUp, ctx.Err()
		}
		page, last, err := g.stream.Poll(ctx, pageSize)
		for len(page) > 0 && err == nil {
			n := len(page)
			if g.saved.Listing() { // the page must also fit into the catalog's outbox
				n = countFitting(page, n, func(tr *Transition) string { return tr.Contact })
			}
			err = g.admit(ctx, page[:n])
			page = page[n:]
		}
		if err != nil {
			return false, err
		}
		// The stream may also have passed transitions of other segments.
		g.position = g.stream.Position()
		caughtUp = last
		if err := g.saveIfDue(ctx); err != nil {
			return false, err
		}
	}
}

// admit puts a page of transitions into the ledgers, and then moves the position past them.
func (g *gate) admit(ctx context.Context, page []Transition) error {
	if g.current(g.trigger) == nil { // the page may have come after a replacement, whose direction and causes must judge it
		return catalog.ErrRevised
	}
	if err := g.setDues(ctx, page); err != nil {
		return err
	}
	arrivals, skipped := g.arrivals(page)
	g.explainLeaving(ctx, arrivals)
	after, burst := page[len(page)-1].After, g.burst
	var progress catalog.Progress
	if g.rules.Brake.Given() {
		burst = burst.With(arrivals, g.rules.Brake, g.trigger.Guarding.Approved)
		progress.Guards.Burst = &burst
	}
	var err error
	var listed uint64
	switch {
	case g.saved.Listing():
		// Listed members are written ahead to the outbox, for the reason given in deliverBatch.
		progress.Outbox = outboxOf(arrivals)
		listed = g.pageAt(after.String())
		err = g.save(ctx, progress, after)
	case g.tripped(burst) && !g.tripped(g.burst):
		// The tripped brake is saved first. Otherwise, after a crash, the next sender would find the burst in the ledgers and send it.
		err = g.save(ctx, catalog.Progress{Guards: catalog.GuardProgress{Burst: &guard.Burst{Window: g.burst.Window, Tripped: burst.Tripped}}}, g.position)
	}
	if err == nil {
		err = g.deliverArrivals(ctx, arrivals, listed)
	}
	if err != nil {
		return err
	}
	// The ledgers have the page durably, so the position may pass it. If that is not saved, they drop the page when it comes again.
	g.position = after
	g.burst = burst
	g.unsaved.Guards.Burst = progress.Guards.Burst
	g.noteSkipped(skipped)
	return nil
}

// arrivals converts a page for the ledgers. It leaves out the transitions of erased contacts, and counts those that would have been sent.
func (g *gate) arrivals(page []Transition) (arrivals []guard.Arrival, skipped int) {
	for i := range page {
		tr, kind := &page[i], guard.Wanted
		switch {
		case !g.wants(tr):
			kind = guard.Unwanted
		case tr.Foreign:
			continue
		case !tr.Initial && !g.rules.Chooses(tr.Cause):
			kind = guard.OtherCause
		case tr.NoDue:
			kind = guard.NoDue
		}
		if tr.Contact != "" {
			saved := g.toBeSent(tr)
			saved.Arrival = catalog.Arrival{Row: tr.Row, Number: tr.Number, Kind: kind}
			arrivals = append(arrivals, arrivalOf(&saved))
		} else if kind == guard.Wanted {
			skipped++
		}
	}
	return arrivals, skipped
}

func arrivalOf(tr *catalog.Transition) guard.Arrival {
	return guard.Arrival{Kind: tr.Arrival.Kind, Transition: guard.Transition{
		Key: ledgerKey(tr), Contact: tr.Contact, Row: tr.Arrival.Row, Number: tr.Arrival.Number,
		At: tr.At, Due: cmp.Or(tr.Due, tr.At), Cause: tr.Cause, Entered: tr.Entered, Initial: tr.Initial, Event: string(tr.Event),
	}}
}

func outboxOf(arrivals []guard.Arrival) (outbox []catalog.Transition) {
	for i := range arrivals {
		a := &arrivals[i]
		tr := fromLedger(&a.Transition)
		tr.Arrival = catalog.Arrival{Row: a.Row, Number: a.Number, Kind: a.Kind}
		outbox = append(outbox, tr)
	}
	return outbox
}

func (g *gate) pageAt(position string) uint64 { return guard.PageAt(position, g.trigger.Rewound) }

// admitOutbox puts into the ledgers what the previous sender has left in the outbox.
func (g *gate) admitOutbox(ctx context.Context) error {
	if len(g.trigger.Outbox) == 0 {
		return nil
	}
	var arrivals []guard.Arrival
	for _, tr := range g.trigger.Outbox {
		if !tr.Guarded { // the trigger had no guards then
			tr.Arrival.Row = guard.AnyRow
		}
		arrivals = append(arrivals, arrivalOf(&tr))
	}
	return g.deliverArrivals(ctx, arrivals, g.pageAt(g.trigger.Position))
}

// deliverArrivals gives arrivals to the ledgers of their shards. If they are the outbox, listed is its page, and otherwise 0.
func (g *gate) deliverArrivals(ctx context.Context, arrivals []guard.Arrival, listed uint64) error {
	steps := shardSteps{}
	for i := range arrivals {
		step := steps.of(g.ledgers.ShardOf(arrivals[i].Contact))
		step.Arrivals = append(step.Arrivals, arrivals[i])
		step.Page = listed
		// The new transition may overtake one that is on offer.
		delete(g.fresh, arrivals[i].Contact)
	}
	_, err := g.exchange(ctx, steps)
	if err == nil && listed != 0 {
		g.unsaved.OutboxDone = true
	}
	return err
}
