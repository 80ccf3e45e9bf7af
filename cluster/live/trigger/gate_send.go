package trigger

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/transport/broker"
)

const (
	// freshFor is how long an offer holds. After that the ledger is asked again before the request.
	freshFor = time.Second
	// A sender that finds nothing to send waits for at least shortestWait, since the clocks of the groups may lag its own.
	shortestWait = 20 * time.Millisecond
	longestWait  = 250 * time.Millisecond
	// wakeEarly is by how many ms a sleep ends before the next transition is ready, since it may end late.
	wakeEarly = 1000
)

// deliverGuarded is deliver for a trigger with a gate. While it is paused it goes on reading, so that SHOW can tell what waits.
func (s *sender) deliverGuarded(ctx context.Context) error {
	g, err := s.openGate(ctx)
	if err != nil {
		return err
	}
	defer g.close(ctx)
	s.gate = g
	s.parkedContacts = contactsOf(s.trigger.Parked)
	s.retryParked = len(s.trigger.Parked) > 0
	err = g.admitOutbox(ctx)
	if err == nil && s.trigger.Resend {
		err = s.resend(ctx, false)
	}
	for err == nil {
		err = g.round(ctx)
	}
	return err
}

// round is one turn of a guarded sender's loop: it reads what is new, and then sends one batch or waits.
func (g *gate) round(ctx context.Context) error {
	begin := time.Now()
	// Reading comes first, so that the ledgers offer nothing that is already overtaken, and the brake sees a burst before it is sent.
	caughtUp, err := g.read(ctx, g.full)
	if err != nil {
		return err
	}
	g.noteBacklog(caughtUp)
	if err := g.followMerges(ctx); err != nil {
		return err
	}
	scanning, err := g.scanAhead(ctx, caughtUp)
	if err != nil || g.tripped(g.burst) && !g.trigger.Paused {
		return err
	}
	now := g.ledgers.Clock()
	next := g.next()
	g.status.update(func(st *Status) {
		st.Oldest = 0
		if next <= now {
			st.Oldest = next
		}
	})
	offers, decided, err := g.take(ctx, now)
	// A ledger may have deferred or held back all that it examined, and have more that is ready. Then the next round follows at once.
	moved := decided || scanning || g.next() != next
	for len(offers) > 0 && err == nil {
		n := countFitting(offers, len(offers), contactOf)
		err = g.deliverOffers(ctx, offers[:n])
		offers = offers[n:]
	}
	if err == nil {
		err = g.saveIfDue(ctx)
	}
	if err == nil {
		err = g.probeIfDue(ctx)
	}
	if err != nil || moved {
		return err
	}
	// A dry run counts the backlog from the saved position, so that is brought up to date before a wait that may last for days.
	if !caughtUp {
		if err := g.flush(ctx); err != nil {
			return err
		}
	}
	g.timers.retryUntil = time.Time{} // what was being retried may have been held back
	g.status.update(func(st *Status) {
		st.caughtUp = begin
		st.GivenUp = g.hasGivenUp()
	})
	return g.wait(ctx)
}

// next returns the first instant at which a transition is or was ready.
func (g *gate) next() int64 {
	next := int64(math.MaxInt64)
	for i := range g.reports {
		next = min(next, g.reports[i].Next)
	}
	return next
}

// allowance returns how many transitions the rate allows now, summed over all shards, and the instant at which that number next grows.
func (g *gate) allowance(now int64) (n int, grows int64) {
	rate := g.rules.Rate
	if !rate.Given() {
		return math.MaxInt, now
	}
	n = rate.Count
	grows = math.MaxInt64
	for i := range g.reports {
		for _, b := range g.reports[i].Rate {
			if b.Last > now-rate.Per {
				n = n - b.Count
				grows = min(grows, b.Last+rate.Per)
			}
		}
	}
	return n, grows
}

// wait returns when there may be something to read or to send.
func (g *gate) wait(ctx context.Context) error {
	now := g.ledgers.Clock()
	until := g.next()
	if n, grows := g.allowance(now); n <= 0 {
		until = max(until, grows)
	}
	d := longestWait
	if !g.trigger.Paused && !time.Now().Before(g.notBefore) && until-now < longestWait.Milliseconds() {
		d = max(time.Duration(until-now)*time.Millisecond, shortestWait)
	}
	// The stream has more that is not to be read yet, so waiting on it would return at once.
	if g.full() {
		return wait.For(ctx, d)
	}
	if g.isIdle() && g.scan == nil {
		switch next := g.next(); {
		case next > now+wakeEarly:
			return g.stream.Sleep(ctx, next-wakeEarly)
		case next < now-wakeEarly && g.trigger.Paused:
			return g.stream.Sleep(ctx, math.MaxInt64)
		}
	}
	limited, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	_ = g.stream.Wait(limited) // it fails only with the context
	return ctx.Err()
}

// take requests a batch of offers from the ledgers, first from those whose transitions have waited longest. decided says that there
// are offers, or that a condition has held events back.
func (g *gate) take(ctx context.Context, now int64) (offers []catalog.Transition, decided bool, err error) {
	allowed, _ := g.allowance(now)
	capacity := min(allowed, g.batchSize())
	// An offer counts as a mail, so none is taken that cannot be posted at once.
	if g.trigger.Paused || capacity <= 0 || time.Now().Before(g.notBefore) {
		return nil, false, nil
	}
	// While any shard has transitions to retry, only those are taken: the rate has not counted them yet.
	again := slices.ContainsFunc(g.reports, func(r guard.Report) bool { return r.Taken > 0 })
	var shards []int
	for shard := range g.reports {
		if r := &g.reports[shard]; r.Taken > 0 || !again && r.Next <= now {
			shards = append(shards, shard)
		}
	}
	slices.SortStableFunc(shards, func(a, b int) int { return cmp.Compare(g.reports[a].Next, g.reports[b].Next) })
	steps := shardSteps{}
	for _, shard := range shards {
		if n := min(capacity, cmp.Or(g.reports[shard].Taken, g.reports[shard].Ready, 1)); n > 0 {
			steps.of(shard).Take = n
			capacity = capacity - n
		}
	}
	// More may have become ready since the reports, so what is left of the batch is spread over the shards.
	for i := 0; i < capacity && len(shards) > 0; i++ {
		steps[shards[i%len(shards)]].Take++
	}
	offers, err = g.requestOffers(ctx, steps)
	if err == nil && (g.rules.OnEvent || g.checksRecipients()) {
		// A parked event that the step has held back must not block its successor.
		if err := g.unparkGone(ctx); err != nil {
			return nil, false, err
		}
		return g.offerNominated(ctx, steps)
	}
	return offers, len(offers) > 0, err
}

// requestOffers applies steps, and returns what the ledgers offer. These offers are the fresh ones from now on.
func (g *gate) requestOffers(ctx context.Context, steps shardSteps) (offered []catalog.Transition, _ error) {
	clear(g.deleted)
	offers, err := g.exchange(ctx, steps)
	g.fresh = map[string]bool{}
	g.freshAt = time.Now()
	for i := range offers {
		offered = append(offered, fromLedger(&offers[i]))
		g.fresh[offers[i].Contact] = true
	}
	return offered, err
}

// deliverOffers returns when each offer is delivered, parked, deferred or held back.
func (g *gate) deliverOffers(ctx context.Context, offers []catalog.Transition) error {
	b := &batch{}
	err := g.send(ctx, b, offers)
	if err == nil && len(b.parked) > 0 {
		// The catalog comes first: a ledger discards a parked item that the catalog does not have.
		err = g.save(ctx, catalog.Progress{Park: b.parked}, g.position)
		if err == nil {
			err = g.followParked(ctx)
		}
	}
	if err == nil && g.retryParked && len(b.delivered) > 0 && !b.gaveUp {
		return g.resend(ctx, false)
	}
	return err
}

// recheck returns the part of a request that the guards allow now. It is called before every attempt. g may be nil.
func (g *gate) recheck(ctx context.Context, b *batch, part []catalog.Transition) (_ []catalog.Transition, err error) {
	if g == nil {
		return part, nil
	}
	stale := func(tr catalog.Transition) bool {
		return tr.Guarded && !g.fresh[tr.Contact] || g.rules.OnEvent && g.mails[mailIDOf(&tr)] == nil
	}
	// Parked transitions do not come through take, so the rate is applied to them here.
	if b.resent {
		err = g.awaitAllowance(ctx, len(part))
	}
	if time.Since(g.freshAt) > freshFor {
		g.fresh = nil
	}
	// A ledger knows only the transitions that have arrived, and the offer's own command moves the shard's clock, which may cause
	// another. So a trigger that checks looks to the end of the feeds after each offer. If that brings news of a contact, the offer
	// is stale and is renewed. The loop ends when a check leaves all offers fresh.
	for checked := false; err == nil && len(part) > 0; checked = true {
		if slices.ContainsFunc(part, stale) {
			part, err = g.renewOffers(ctx, b, part)
		} else if checked {
			break
		}
		if err == nil && g.rules.Checks() {
			err = g.check(ctx)
		}
	}
	if err == nil && g.current(g.trigger) == nil { // PAUSE has answered meanwhile
		err = catalog.ErrRevised
	}
	return part, err
}

// awaitAllowance returns when the rate allows so many transitions.
func (g *gate) awaitAllowance(ctx context.Context, transitions int) error {
	for {
		now := g.ledgers.Clock()
		n, grows := g.allowance(now)
		if n >= transitions {
			return nil
		}
		if err := wait.For(ctx, time.Duration(min(grows-now, time.Minute.Milliseconds()))*time.Millisecond); err != nil {
			return err
		}
		if err := g.awaitTurn(ctx); err != nil { // a hold may have begun meanwhile
			return err
		}
	}
}

// renewOffers has the ledgers examine some transitions again, and returns those that they still offer. The others are noted as
// withdrawn in the batch. Transitions that were parked before the trigger had guards always pass.
func (g *gate) renewOffers(ctx context.Context, b *batch, part []catalog.Transition) ([]catalog.Transition, error) {
	// Reading here keeps the brake and SHOW TRIGGERS up to date while a request is retried for hours.
	if _, err := g.read(ctx, g.full); err != nil {
		return nil, err
	}
	unlock, err := g.prepareAddresses(ctx)
	defer unlock()
	if err != nil {
		return nil, err
	}
	steps, err := g.retrySteps(ctx, part)
	if err != nil {
		return nil, err
	}
	if _, err := g.requestOffers(ctx, steps); err != nil {
		return nil, err
	}
	var allowed []catalog.Transition
	for _, tr := range part {
		if _, offered := g.offered[offerOf(&tr)]; tr.Guarded && !offered {
			b.withdrawn = append(b.withdrawn, tr.Key)
		} else {
			allowed = append(allowed, tr)
		}
	}
	return allowed, nil
}

// settle tells the ledgers what became of an attempt. g may be nil.
func (g *gate) settle(ctx context.Context, part []catalog.Transition, failure error) error {
	if g == nil {
		return nil
	}
	steps := shardSteps{}
	for i := range part {
		if key := ledgerKey(&part[i]); part[i].Guarded {
			step := steps.of(g.ledgers.ShardOf(part[i].Contact))
			step.Settled = append(step.Settled, key)
			step.Outcome = outcomeOf(failure)
			delete(g.offered, offerOf(&part[i]))
		}
	}
	if failure == nil {
		g.acceptEverywhere(steps, part)
	}
	if outcomeOf(failure) != guard.Refused {
		g.confirmClaims(part)
	}
	// An offer is good for one attempt. A retry needs a new one.
	g.fresh = nil
	_, err := g.exchange(ctx, steps)
	if failure == nil {
		g.unsaved.Guards.Sent = g.sent()
	}
	return err
}

// outcomeOf classifies the result of an attempt. It is Refused only if the receiver has said so, or was never reached.
func outcomeOf(failure error) guard.Outcome {
	if failure == nil {
		return guard.Accepted
	}
	// This precedes the tests of the network: if one broker cannot be reached, others may still have taken their records.
	if produced, ok := errors.AsType[*broker.ProduceError](failure); ok {
		if produced.Unsent {
			return guard.Refused
		}
		return guard.Uncertain
	}
	// A gateway may fail after it has passed the request on.
	status := statusOf(failure)
	refusedByReceiver := status != 0 && status != http.StatusBadGateway && status != http.StatusGatewayTimeout
	network, isNetwork := errors.AsType[*net.OpError](failure)
	_, unresolved := errors.AsType[*net.DNSError](failure)
	if refusedByReceiver || isNetwork && network.Op == "dial" || unresolved || errors.Is(failure, errNotPosted) {
		return guard.Refused
	}
	return guard.Uncertain
}
