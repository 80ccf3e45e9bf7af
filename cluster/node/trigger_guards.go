package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/live/trigger"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// The guards of triggers keep a ledger in each shard (cluster/live/guard). These calls reach it at its group's leader.
const (
	guardStepCall    groupCall[ledgerRequest, guard.Report]             = "guard-step"
	guardSummaryCall groupCall[schema.BaseID, map[uint64]guard.Summary] = "guard-summary"
	guardListCall    groupCall[ledgerRequest, []guard.Held]             = "guard-list"
	guardRetireCall  groupCall[ledgerRequest, retired]                  = "guard-retire"
	guardSweepCall   groupCall[schema.BaseID, none]                     = "guard-sweep"
)

// ledgerRequest is a command for the ledger of a base in one group, or a read of it. Its fields travel between nodes.
type ledgerRequest struct {
	Base    schema.BaseID
	Trigger uint64 // 0 if the command is about all triggers; an empty ledger then skips it
	Command []byte // nil for a read
	Contact string // the source of a merge, for guardRetireCall
	// Adds says that even an empty ledger needs the command.
	Adds bool
}

func (d *delivery) serveGuards() {
	n := d.node
	handleGroup(n, guardStepCall, func(ctx context.Context, g *dataGroup, q ledgerRequest) (guard.Report, error) {
		l, err := changeLedger(ctx, g, q)
		return l.Report(q.Trigger, n.cfg.Clock()), err
	})
	handleGroup(n, guardSummaryCall, func(ctx context.Context, g *dataGroup, base schema.BaseID) (map[uint64]guard.Summary, error) {
		l, err := changeLedger(ctx, g, ledgerRequest{Base: base})
		return l.Summaries(n.cfg.Clock()), err
	})
	handleGroup(n, guardListCall, func(ctx context.Context, g *dataGroup, q ledgerRequest) ([]guard.Held, error) {
		l, err := changeLedger(ctx, g, q)
		return l.List(q.Trigger, n.cfg.Clock()), err
	})
	handleGroup(n, guardRetireCall, d.retireHere)
	handleGroup(n, lookAheadCall, lookAheadHere)
	handleGroup(n, guardSweepCall, func(ctx context.Context, g *dataGroup, base schema.BaseID) (none, error) {
		return none{}, d.sweepLedger(ctx, g, base)
	})
}

// changeLedger applies a request's command, if it has one, and returns the ledger. That reflects all that was committed before the call.
func changeLedger(ctx context.Context, g *dataGroup, q ledgerRequest) (*guard.Ledger, error) {
	// A read needs no entry in the log, and neither does a command that finds an empty ledger. The read index comes first, since a
	// replica that lags may only seem to have an empty one.
	if q.Command == nil || q.Trigger == 0 && !q.Adds {
		err := g.ReadIndex(ctx)
		if err != nil || q.Command == nil || g.sm.Guards(q.Base).Empty() {
			return g.sm.Guards(q.Base), err
		}
	}
	_, err := settle(g.Propose(ctx, fsm.LiveProposal(q.Base, live.Guard(q.Command))))
	return g.sm.Guards(q.Base), err
}

// triggerLedgers implements trigger.Ledgers for one trigger, by calls to the leaders of its base's groups.
type triggerLedgers struct {
	n       *Node
	sch     *schema.Schema
	trigger uint64
	segment schema.SegmentID
}

// Ledgers returns access to the ledgers of a trigger's base.
func (h triggerHost) Ledgers(t *catalog.Trigger) (trigger.Ledgers, error) {
	sch := h.n.cat.BaseByID(t.Base)
	if sch == nil {
		return nil, fsm.ErrBaseDropped
	}
	return triggerLedgers{h.n, sch, t.ID, t.Segment}, nil
}

func (l triggerLedgers) Shards() int  { return l.sch.Options.Spread }
func (l triggerLedgers) Clock() int64 { return l.n.Clock(l.sch) }

func (l triggerLedgers) ShardOf(contact string) int {
	return change.GroupOf([]byte(contact), l.sch.Options.Spread)
}

func (l triggerLedgers) Report(ctx context.Context, shard int) (guard.Report, error) {
	return guardStepCall.Call(ctx, l.n.router, groupsOfBase(l.sch)[shard], ledgerRequest{Base: l.sch.Base, Trigger: l.trigger})
}

func (l triggerLedgers) Step(ctx context.Context, shard int, step *guard.Step) (guard.Report, error) {
	return guardStepCall.Call(ctx, l.n.router, groupsOfBase(l.sch)[shard], ledgerRequest{Base: l.sch.Base, Trigger: l.trigger, Command: step.Encode()})
}

func (d *delivery) hasGuards(base schema.BaseID) bool {
	return slices.ContainsFunc(d.node.cat.Triggers(base), func(t *catalog.Trigger) bool { return t.Guarding != nil })
}

// mayHaveLedgers says whether a base's shards may have a ledger. They may even without triggers: the mails on a channel outlast them.
func (d *delivery) mayHaveLedgers(base schema.BaseID) bool {
	return d.node.cat.HadTriggers(base) && d.node.cat.ClusterVersion() >= catalog.VersionOfGuards
}

// GuardSummaries counts what waits and what was held back, by the ids of a base's triggers.
func (n *Node) GuardSummaries(ctx context.Context, sch *schema.Schema) (map[uint64]guard.Summary, error) {
	all := map[uint64]guard.Summary{}
	if !n.delivery.hasGuards(sch.Base) {
		return all, nil
	}
	var mu sync.Mutex
	return all, forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		some, err := guardSummaryCall.Call(ctx, n.router, id, sch.Base)
		mu.Lock()
		defer mu.Unlock()
		for trigger, s := range some {
			s.Add(all[trigger])
			all[trigger] = s
		}
		return err
	})
}

// HeldTransitions returns what guard.Ledger.List does, of all shards together.
func (n *Node) HeldTransitions(ctx context.Context, sch *schema.Schema, t *catalog.Trigger) ([]guard.Held, error) {
	if t.Guarding == nil {
		return nil, nil
	}
	lists := make([][]guard.Held, sch.Options.Spread)
	err := forGroups(groupsOfBase(sch), func(i int, id groupID) (err error) {
		lists[i], err = guardListCall.Call(ctx, n.router, id, ledgerRequest{Base: sch.Base, Trigger: t.ID})
		return err
	})
	if err != nil {
		return nil, unread(err)
	}
	return guard.Join(lists), nil
}

// CarryMails gives the target of a merge the mails of the source, so that once, every and cap count those of both. It comes when the
// target exists and before the source is deleted, and may be repeated.
func (n *Node) CarryMails(ctx context.Context, sch *schema.Schema, source, target string) error {
	if !n.delivery.mayHaveLedgers(sch.Base) { // mails outlast the option that counted them, and those on a channel their trigger
		return nil
	}
	past, err := n.delivery.retire(ctx, sch, source)
	if err == nil && len(past) > 0 {
		inherit := ledgerRequest{Base: sch.Base, Command: guard.Inherit(target, past), Adds: true}
		_, err = guardStepCall.Call(ctx, n.router, groupOfContact([]byte(target), sch), inherit)
	}
	if err != nil {
		return refusal(err)
	}
	return nil
}

// A merge waits for the answer to a request about its source. The wait is shorter than a request may take, because the receiver may
// itself be waiting for the merge.
const (
	longestOutcomeWait = 10 * time.Second
	outcomePoll        = 50 * time.Millisecond
)

// retired is the answer of guardRetireCall: the mails of the source of a merge.
type retired struct {
	Past guard.Past
	Open bool // the receiver may yet refuse one of the mails
}

// retire stops the mails to the source of a merge, and returns those that it has had. It waits for the outcome of one that is in flight,
// since a mail that was copied to another shard cannot be taken back.
func (d *delivery) retire(ctx context.Context, sch *schema.Schema, source string) (guard.Past, error) {
	q := ledgerRequest{Base: sch.Base, Command: guard.Retire(source), Contact: source}
	begin := time.Now()
	for {
		r, err := guardRetireCall.Call(ctx, d.node.router, groupOfContact([]byte(source), sch), q)
		if err != nil || !r.Open || time.Since(begin) >= longestOutcomeWait {
			return r.Past, err
		}
		if err := wait.For(ctx, outcomePoll); err != nil {
			return nil, err
		}
		q.Command = nil // the contact is retired, so further calls only read
	}
}

func (d *delivery) retireHere(ctx context.Context, g *dataGroup, q ledgerRequest) (r retired, _ error) {
	l, err := changeLedger(ctx, g, q)
	shard := g.sm.Shard(q.Base)
	if err != nil || shard == nil {
		return r, err
	}
	var row uint32
	var exists bool
	err = shard.Read(func(v *storage.View) error {
		row, exists = v.Lookup([]byte(q.Contact))
		return nil
	})
	if exists {
		r.Open = l.AwaitsOutcome(row, d.node.cfg.Clock()) // first, or a refusal between the two would be missed
		r.Past = l.PastOf(row)
	}
	return r, err
}

// SweepGuards has the ledgers of a base forget the triggers that were dropped.
func (n *Node) SweepGuards(ctx context.Context, sch *schema.Schema) error {
	if !n.delivery.mayHaveLedgers(sch.Base) {
		return nil
	}
	return forGroups(groupsOfBase(sch), func(_ int, id groupID) error {
		_, err := guardSweepCall.Call(ctx, n.router, id, sch.Base)
		return err
	})
}

// sweepLedger removes dropped triggers and idle channels from one group's ledger.
func (d *delivery) sweepLedger(ctx context.Context, g *dataGroup, base schema.BaseID) error {
	n := d.node
	l, err := changeLedger(ctx, g, ledgerRequest{Base: base})
	if err != nil || l.Empty() {
		return err
	}
	// The ledger is read before the catalog. In the other order, a trigger that is created in between would seem to be dropped.
	dropped := l.Triggers()
	if err := n.SyncCatalog(ctx); err != nil {
		return err
	}
	for _, t := range n.cat.Triggers(base) {
		dropped = slices.DeleteFunc(dropped, func(id uint64) bool { return id == t.ID })
	}
	if len(dropped) > 0 || l.HasIdleChannel(n.cfg.Clock()) {
		_, err = changeLedger(ctx, g, ledgerRequest{Base: base, Command: guard.Drop(dropped)})
	}
	return err
}

// sweepAllGuards finishes what DROP TRIGGER has left undone.
func (d *delivery) sweepAllGuards(ctx context.Context) {
	n := d.node
	for _, sch := range n.cat.Bases() {
		if err := n.SweepGuards(ctx, sch); err != nil && ctx.Err() == nil {
			n.cfg.Logger.Warn("what dropped triggers have kept in the groups could not be removed yet", "base", sch.Name, "err", err)
		}
	}
}

// eraseFromGuards takes ids out of the ledgers of some groups. The caller has erased them from the feeds, and purges the logs afterwards.
func (d *delivery) eraseFromGuards(ctx context.Context, sch *schema.Schema, ids [][]byte, groups []groupID) error {
	if !d.mayHaveLedgers(sch.Base) {
		return nil
	}
	// Senders that have read the ids are ended first, or they would write them into the ledgers again.
	if d.hasGuards(sch.Base) {
		if err := d.reviseTriggers(ctx, sch, ids); err != nil {
			return err
		}
	}
	return forGroups(groups, func(_ int, id groupID) error {
		_, err := guardStepCall.Call(ctx, d.node.router, id, ledgerRequest{Base: sch.Base, Command: guard.Erase(ids)})
		return err
	})
}
