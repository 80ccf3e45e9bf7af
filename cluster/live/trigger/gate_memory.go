package trigger

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/live/guard"
)

// A transition that waits in a ledger takes memory on every replica. One that is still in the feed takes only disk. So when memory is
// short, a gate stops reading, and goes on as transitions leave its ledgers. Nothing is lost by that, and delays end on time, since
// the feed has the transitions in the order in which they were recorded.
//
// The check at sending must then know of transitions that the ledgers have not seen. The gate looks each offer up in the unread part of
// its feed (markOvertaken), which takes no memory for the others.

const (
	// poolDivisor sets the pool for waiting transitions to a sixteenth of a node's memory. The triggers together hold at most twice
	// the pool, and the garbage collector may double that again.
	poolDivisor = 16
	// defaultMinWaiting is how many transitions a trigger may always hold, so that it goes on sending whatever others hold. It must
	// be a page or more: a page that a crash has left half admitted must not keep its other half from being read.
	defaultMinWaiting = pageSize
)

// memoryIsShort says whether the gate should leave new transitions in the feeds for want of memory.
func (g *gate) memoryIsShort() bool {
	// The brake must see a whole burst before the first of it is sent.
	if g.waiting() < g.minWaiting+g.rules.Brake.Count {
		return false
	}
	limit, low := g.host.Memory()
	if low || limit == 0 {
		return low
	}
	// One trigger may fill the pool. Once it is full, each can still get its equal share, so a long delay starves no other trigger.
	pool := limit / poolDivisor
	total, triggers := g.waitingBytesOfAll()
	return total >= pool && g.status.waitingBytes.Load() >= pool/int64(max(triggers, 1))
}

// waitingBytesOfAll returns the memory of what waits in all triggers, and how many of them have any.
func (d *Dispatcher) waitingBytesOfAll() (total int64, triggers int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, base := range d.bases {
		for _, w := range base.workers {
			if bytes := w.status.waitingBytes.Load(); bytes > 0 {
				total += bytes
				triggers++
			}
		}
	}
	return total, triggers
}

// publishWaitingBytes tells the other gates what this trigger holds, by the latest reports.
func (g *gate) publishWaitingBytes() {
	var bytes int64
	for i := range g.reports {
		bytes += g.reports[i].WaitingBytes
	}
	g.status.waitingBytes.Store(bytes)
}

// check tells the ledgers of all that has overtaken their offers. It reads on as far as memory allows, and looks ahead in the rest.
// The offers that it finds news of are no longer fresh.
func (g *gate) check(ctx context.Context) error {
	caughtUp, err := g.read(ctx, g.full)
	if err != nil || caughtUp {
		return err
	}
	return g.markOvertaken(ctx)
}

// markOvertaken finds the offers whose contacts have a transition in the unread part of the feeds, and tells their ledgers.
func (g *gate) markOvertaken(ctx context.Context) error {
	steps := shardSteps{}
	offers := map[int][]guard.Transition{}
	for _, o := range g.offered {
		steps.of(o.shard)
		offers[o.shard] = append(offers[o.shard], o.Transition)
	}
	err := eachShard(steps, func(shard int, step *guard.Step) (err error) {
		step.Overtaken, err = g.ledgers.Overtaken(ctx, shard, g.position, offers[shard])
		return err
	})
	if err != nil {
		return err
	}
	for shard, step := range steps {
		if len(step.Overtaken) == 0 {
			delete(steps, shard)
		}
		for _, o := range offers[shard] {
			if slices.Contains(step.Overtaken, o.Key) {
				delete(g.fresh, o.Contact)
			}
		}
	}
	_, err = g.exchange(ctx, steps)
	return err
}

// noteBacklog shows in the status whether transitions stay in the feeds for want of memory. It logs that once for each sender.
func (g *gate) noteBacklog(caughtUp bool) {
	short := !caughtUp && g.memoryIsShort()
	if short && !g.loggedBacklog {
		g.loggedBacklog = true
		g.logger().Warn("a trigger leaves new transitions on disk until it has memory for them", "waiting", g.waiting())
	}
	g.status.update(func(st *Status) {
		st.ShortOfMemory = short
		st.Backlog = !caughtUp
	})
}
