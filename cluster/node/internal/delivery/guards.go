package delivery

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
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A guard is an option of a trigger that delays or suppresses its mails, such as a wait or a frequency cap. Each shard keeps a ledger
// of what waits and what was sent for its contacts (cluster/live/guard). The senders run on the catalog's leader, and reach the ledgers
// at the leaders of their groups through these calls.
const (
	guardStepCall    rpc.GroupCall[ledgerRequest, guard.Report]             = "guard-step"
	guardSummaryCall rpc.GroupCall[schema.BaseID, map[uint64]guard.Summary] = "guard-summary"
	guardListCall    rpc.GroupCall[ledgerRequest, []guard.Held]             = "guard-list"
	guardContactCall rpc.GroupCall[ledgerRequest, map[uint64][]guard.Held]  = "guard-contact"
	guardRetireCall  rpc.GroupCall[ledgerRequest, retired]                  = "guard-retire"
	guardSweepCall   rpc.GroupCall[schema.BaseID, none]                     = "guard-sweep"
)

// ledgerRequest is a command for the ledger of a base in one group, or a read of it. Its fields travel between nodes.
type ledgerRequest struct {
	Base    schema.BaseID
	Trigger uint64 // 0 if the command is about all triggers; an empty ledger then skips it
	Command []byte // nil for a read
	Contact string // for guardContactCall, and the source of a merge for guardRetireCall
	// Adds says that even an empty ledger needs the command.
	Adds bool
}

func (d *Manager) serveGuards() {
	rpc.HandleGroup(d.router, guardStepCall, d.host.DataReplica, func(ctx context.Context, g fsm.Replica, q ledgerRequest) (guard.Report, error) {
		l, err := changeLedger(ctx, g, q)
		report := l.Report(q.Trigger, d.cfg.Member.Clock())
		if q.Command == nil {
			report.ParkedKeys = l.ParkedKeys(q.Trigger)
		}
		return report, err
	})
	rpc.HandleGroup(d.router, guardSummaryCall, d.host.DataReplica, func(ctx context.Context, g fsm.Replica, base schema.BaseID) (map[uint64]guard.Summary, error) {
		l, err := changeLedger(ctx, g, ledgerRequest{Base: base})
		return l.Summaries(d.cfg.Member.Clock()), err
	})
	rpc.HandleGroup(d.router, guardListCall, d.host.DataReplica, func(ctx context.Context, g fsm.Replica, q ledgerRequest) ([]guard.Held, error) {
		l, err := changeLedger(ctx, g, q)
		return l.List(q.Trigger, d.cfg.Member.Clock()), err
	})
	rpc.HandleGroup(d.router, guardContactCall, d.host.DataReplica, func(ctx context.Context, g fsm.Replica, q ledgerRequest) (map[uint64][]guard.Held, error) {
		l, err := changeLedger(ctx, g, q)
		return l.OfContact(q.Contact, d.cfg.Member.Clock()), err
	})
	rpc.HandleGroup(d.router, guardRetireCall, d.host.DataReplica, d.retireHere)
	rpc.HandleGroup(d.router, guardPreviewCall, d.host.DataReplica, d.previewHere)
	rpc.HandleGroup(d.router, waitingEventsCall, d.host.DataReplica, waitingEventsHere)
	rpc.HandleGroup(d.router, waitingTransitionsCall, d.host.DataReplica, waitingTransitionsHere)
	noteInheritedCall.Handle(d.router, d.noteInheritedHere)
	rpc.HandleGroup(d.router, unansweredCall, d.host.DataReplica, unansweredHere)
	rpc.HandleGroup(d.router, claimsCall, d.host.DataReplica, claimsHere)
	rpc.HandleGroup(d.router, recentMailsCall, d.host.DataReplica, d.recentMailsHere)
	rpc.HandleGroup(d.router, leaveCall, d.host.DataReplica, leaveHere)
	rpc.HandleGroup(d.router, lookAheadCall, d.host.DataReplica, lookAheadHere)
	rpc.HandleGroup(d.router, guardSweepCall, d.host.DataReplica, func(ctx context.Context, g fsm.Replica, base schema.BaseID) (none, error) {
		return none{}, d.sweepLedger(ctx, g, base)
	})
}

// changeLedger applies a request's command, if it has one, and returns the ledger. That reflects all that was committed before the call.
func changeLedger(ctx context.Context, g fsm.Replica, q ledgerRequest) (*guard.Ledger, error) {
	// A read needs no entry in the log, and neither does a command that finds an empty ledger. The read index comes first, since a
	// replica that lags may only seem to have an empty one.
	if q.Command == nil || q.Trigger == 0 && !q.Adds {
		err := g.ReadIndex(ctx)
		if err != nil || q.Command == nil || g.State.Guards(q.Base).Empty() {
			return g.State.Guards(q.Base), err
		}
	}
	err := g.ProposeLive(ctx, q.Base, live.Guard(q.Command))
	return g.State.Guards(q.Base), err
}

// triggerLedgers implements trigger.Ledgers for one trigger, by calls to the leaders of its base's groups.
type triggerLedgers struct {
	d       *Manager
	sch     *schema.Schema
	trigger uint64
	segment schema.SegmentID
}

// Ledgers returns access to the ledgers of a trigger's base.
func (h senderHost) Ledgers(t *catalog.Trigger) (trigger.Ledgers, error) {
	sch := h.d.cat.BaseByID(t.Base)
	if sch == nil {
		return nil, fsm.ErrBaseDropped
	}
	return triggerLedgers{h.d, sch, t.ID, t.Segment}, nil
}

func (l triggerLedgers) Shards() int  { return l.sch.Options.Spread }
func (l triggerLedgers) Clock() int64 { return l.d.host.Clock(l.sch) }

func (l triggerLedgers) ShardOf(contact string) int {
	return change.GroupOf([]byte(contact), l.sch.Options.Spread)
}

func (l triggerLedgers) Report(ctx context.Context, shard int) (guard.Report, error) {
	return guardStepCall.Call(ctx, l.d.router, rpc.GroupsOfBase(l.sch)[shard], ledgerRequest{Base: l.sch.Base, Trigger: l.trigger})
}

func (l triggerLedgers) Step(ctx context.Context, shard int, step *guard.Step) (guard.Report, error) {
	return guardStepCall.Call(ctx, l.d.router, rpc.GroupsOfBase(l.sch)[shard], ledgerRequest{Base: l.sch.Base, Trigger: l.trigger, Command: step.Encode()})
}

func (d *Manager) hasGuards(base schema.BaseID) bool {
	return slices.ContainsFunc(d.cat.Triggers(base), func(t *catalog.Trigger) bool { return t.Guarding != nil })
}

// mayHaveLedgers says whether a base's shards may have a ledger. They may even without triggers: the mails on a channel outlast them.
func (d *Manager) mayHaveLedgers(base schema.BaseID) bool { return d.cat.HadTriggers(base) }

// GuardSummaries counts what waits and what was held back, by the ids of a base's triggers.
func (d *Manager) GuardSummaries(ctx context.Context, sch *schema.Schema) (map[uint64]guard.Summary, error) {
	all := map[uint64]guard.Summary{}
	for _, t := range d.cat.Triggers(sch.Base) {
		all[t.ID] = guard.Summary{Dropped: t.Dropped}
	}
	if !d.hasGuards(sch.Base) {
		return all, nil
	}
	var mu sync.Mutex
	return all, rpc.ForGroups(rpc.GroupsOfBase(sch), func(_ int, id groupID) error {
		some, err := guardSummaryCall.Call(ctx, d.router, id, sch.Base)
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
func (d *Manager) HeldTransitions(ctx context.Context, sch *schema.Schema, t *catalog.Trigger) ([]guard.Held, error) {
	if t.Guarding == nil {
		return nil, nil
	}
	lists := make([][]guard.Held, sch.Options.Spread)
	err := rpc.ForGroups(rpc.GroupsOfBase(sch), func(i int, id groupID) (err error) {
		lists[i], err = guardListCall.Call(ctx, d.router, id, ledgerRequest{Base: sch.Base, Trigger: t.ID})
		return err
	})
	if err != nil {
		return nil, rpc.ReadRefusal(err)
	}
	return guard.Join(lists), nil
}

// HeldOfContact returns what guard.Ledger.OfContact does.
func (d *Manager) HeldOfContact(ctx context.Context, sch *schema.Schema, contact string) (map[uint64][]guard.Held, error) {
	found, err := guardContactCall.Call(ctx, d.router, rpc.GroupOfContact([]byte(contact), sch), ledgerRequest{Base: sch.Base, Contact: contact})
	if err != nil {
		return nil, rpc.ReadRefusal(err)
	}
	return found, nil
}

// CarryMails gives the target of a merge the mails of the source, so that once, every and cap count those of both, and the events
// that wait for triggers. stored are the types of which the source has events. It comes when the target exists and before those are
// copied, and may be repeated.
func (d *Manager) CarryMails(ctx context.Context, sch *schema.Schema, source, target string, stored map[schema.EventID]bool) error {
	if !d.mayHaveLedgers(sch.Base) { // mails outlast the option that counted them, and those on a channel their trigger
		return nil
	}
	// The source may have an event for a trigger that this node has not heard of yet.
	if err := d.host.SyncCatalog(ctx); err != nil {
		return err
	}
	move := newEventMove(d, sch, target, guard.Departure{Contact: source, All: true})
	if err := move.markFinishedFlows(ctx); err != nil {
		return rpc.WriteRefusal(err)
	}
	// The source is retired first, so that it gets no further mail after its past was copied.
	past, err := d.retire(ctx, sch, source)
	if err == nil && len(past) > 0 {
		inherit := ledgerRequest{Base: sch.Base, Command: guard.Inherit(target, past), Adds: true}
		_, err = guardStepCall.Call(ctx, d.router, rpc.GroupOfContact([]byte(target), sch), inherit)
	}
	if err == nil {
		err = move.carry(ctx, stored)
	}
	if err != nil {
		return rpc.WriteRefusal(err)
	}
	return nil
}

// outcomePoll is how often a merge asks whether a request about its source has its answer.
const outcomePoll = 50 * time.Millisecond

// retired is the answer of guardRetireCall: the mails of the source of a merge.
type retired struct {
	Past guard.Past
	Open bool // the receiver may yet refuse one of the mails
}

// retire stops the mails to the source of a merge, and returns those that it has had. It waits for the outcome of one that is in flight,
// since a mail that was copied to another shard cannot be taken back.
func (d *Manager) retire(ctx context.Context, sch *schema.Schema, source string) (guard.Past, error) {
	q := ledgerRequest{Base: sch.Base, Command: guard.Retire(source), Contact: source}
	group := rpc.GroupOfContact([]byte(source), sch)
	r, err := guardRetireCall.Call(ctx, d.router, group, q)
	if err != nil || !r.Open {
		return r.Past, err
	}
	onlyRead := ledgerRequest{Base: sch.Base, Contact: source}
	for begin := time.Now(); r.Open && time.Since(begin) < guard.LongestMergeWait; {
		if err := wait.For(ctx, outcomePoll); err != nil {
			return nil, err
		}
		r, err = guardRetireCall.Call(ctx, d.router, group, onlyRead)
		if err != nil {
			return nil, err
		}
	}
	// An attempt that has got no clear answer meanwhile is recorded by retiring once more.
	r, err = guardRetireCall.Call(ctx, d.router, group, q)
	return r.Past, err
}

func (d *Manager) retireHere(ctx context.Context, g fsm.Replica, q ledgerRequest) (r retired, _ error) {
	l, err := changeLedger(ctx, g, q)
	if err != nil {
		return r, err
	}
	row, exists, err := rowOf(g, q.Base, q.Contact)
	if exists {
		r.Open = l.AwaitsOutcome(row, d.cfg.Member.Clock()) // first, or a refusal between the two would be missed
		r.Past = l.PastOf(row)
	}
	return r, err
}

// rowOf returns the row of a contact in a replica.
func rowOf(g fsm.Replica, base schema.BaseID, contact string) (row uint32, exists bool, err error) {
	if shard := g.State.Shard(base); shard != nil {
		err = shard.Read(func(v *storage.View) error {
			row, exists = v.Lookup([]byte(contact))
			return nil
		})
	}
	return row, exists, err
}

// SweepGuards has the ledgers of a base forget the triggers that were dropped.
func (d *Manager) SweepGuards(ctx context.Context, sch *schema.Schema) error {
	if !d.mayHaveLedgers(sch.Base) {
		return nil
	}
	return rpc.ForGroups(rpc.GroupsOfBase(sch), func(_ int, id groupID) error {
		_, err := guardSweepCall.Call(ctx, d.router, id, sch.Base)
		return err
	})
}

// sweepLedger removes dropped triggers and idle channels from one group's ledger.
func (d *Manager) sweepLedger(ctx context.Context, g fsm.Replica, base schema.BaseID) error {
	l, err := changeLedger(ctx, g, ledgerRequest{Base: base})
	if err != nil || l.Empty() {
		return err
	}
	// The ledger is read before the catalog. In the other order, a trigger that is created in between would seem to be dropped.
	dropped := l.Triggers()
	if err := d.host.SyncCatalog(ctx); err != nil {
		return err
	}
	kept := d.cat.KeptInLedgers(base, d.cfg.Member.Clock())
	dropped = slices.DeleteFunc(dropped, func(id uint64) bool { return kept[id] })
	if len(dropped) > 0 || l.HasIdleChannel(d.cfg.Member.Clock()) {
		_, err = changeLedger(ctx, g, ledgerRequest{Base: base, Command: guard.Drop(dropped)})
	}
	return err
}

// SweepAllGuards finishes what DROP TRIGGER has left undone.
func (d *Manager) SweepAllGuards(ctx context.Context) {
	for _, sch := range d.cat.Bases() {
		if err := d.SweepGuards(ctx, sch); err != nil && ctx.Err() == nil {
			d.cfg.Logger.Warn("what dropped triggers have kept in the groups could not be removed yet", "base", sch.Name, "err", err)
		}
	}
}
