package node

import (
	"context"
	"math"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live/eventref"
	"github.com/musterdb/muster/cluster/live/fields"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// host is the node as the packages in internal see it. It implements the Host interface of each, where the methods are described.
type host struct{ n *Node }

func (h host) IsOpen() bool                           { return h.n.isOpen() }
func (h host) Every(interval time.Duration, f func()) { h.n.maintenance.every(interval, f) }
func (h host) Go(f func())                            { h.n.maintenance.loops.Go(f) }
func (h host) Replica(id groupID) *replica.Group      { return h.n.replicaOf(id) }
func (h host) SyncCatalog(ctx context.Context) error  { return h.n.SyncCatalog(ctx) }
func (h host) NeedVersion(version uint64) error       { return h.n.needVersion(version) }
func (h host) PauseTriggers() (resume func())         { return h.n.delivery.Pause() }
func (h host) MemoryFullError(server string) error    { return h.n.memoryFullError(server) }
func (h host) Restoring() error                       { return h.n.restorer.Refusal() }
func (h host) LocalLiveAlarms() []string              { return h.n.live.localAlarms() }
func (h host) LiveAlarms() []string                   { return h.n.live.alarms() }
func (h host) BackupAlarms() []string                 { return h.n.backups.Alarms() }

func (h host) Damage(id groupID) error {
	stored, _ := h.n.damaged.Load(id)
	err, _ := stored.(error)
	return err
}

func (h host) ShardBytes(id groupID) (bytes int64) {
	g := h.n.local(id)
	if g == nil {
		return 0
	}
	for _, base := range g.sm.Bases() {
		if s := g.sm.Shard(base); s != nil {
			bytes += s.Totals().Bytes
		}
	}
	return bytes
}

func (h host) ProposeCatalog(ctx context.Context, cmd *catalog.Command) error {
	_, err := h.n.proposeCatalog(ctx, cmd)
	return err
}

func (h host) ProposeCatalogAsLeader(ctx context.Context, cmd *catalog.Command) error {
	p, err := h.n.catalogProposal(cmd)
	if err != nil {
		return err
	}
	_, err = h.n.writeCatalogHere(ctx, p)
	return err
}

func (h host) RaiseVersion(ctx context.Context, version uint64) error {
	if err := h.n.raiseCatalog(ctx, version); err != nil {
		return err
	}
	if err := h.n.raiseGroups(ctx); err != nil {
		return err
	}
	h.n.live.correctAll(ctx)
	return nil
}

func (h host) Ready() error                   { return h.n.Ready() }
func (h host) Clock(sch *schema.Schema) int64 { return h.n.Clock(sch) }

func (h host) DataReplica(id groupID) fsm.Replica {
	if g := h.n.local(id); g != nil {
		return fsm.Replica{Group: g.Group, State: g.sm}
	}
	return fsm.Replica{}
}

func (h host) AwaitLeader(ctx context.Context, id groupID) error {
	_, err := awaitLeaderCall.Call(ctx, h.n.router, id, none{})
	return err
}

func (h host) Write(ctx context.Context, sch *schema.Schema, part change.Part) error {
	ch := &change.Change{Parts: []change.Part{part}}
	if !sch.Options.Frozen {
		_, err := h.n.Write(ctx, sch, ch, Batch{})
		return err
	}
	// A base that was frozen in the backup takes its erasures as housekeeping.
	shares := splitByGroup(nil, sch, ch)
	return forGroups(groupsOfBase(sch), func(i int, id groupID) error {
		if shares[i] == nil {
			return nil
		}
		return h.Propose(ctx, id, sch.Base, housekeeping(sch.Base, shares[i].Parts[0]))
	})
}

func (h host) Texts(ctx context.Context, sch *schema.Schema, ids []string, attrs ...schema.AttrID) (map[string][]string, error) {
	texts := map[string][]string{}
	err := h.n.Scalars(ctx, sch, ids, attrs, func(i int, values []Scalar) {
		row := make([]string, len(values))
		for k, v := range values {
			row[k] = v.S
		}
		texts[ids[i]] = row
	})
	return texts, err
}

func (h host) Known(ctx context.Context, sch *schema.Schema, ids []string) ([]bool, error) {
	return h.n.Known(ctx, sch, ids)
}

func (h host) MarkContacts(ctx context.Context, sch *schema.Schema, attr schema.AttrID) error {
	return h.n.markContacts(ctx, h.n.newest(sch), attr)
}

func (h host) EraseAgain(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	_, err := eraseCall.Call(ctx, h.n.router, erasure{Schema: refOf(sch), IDs: ids, Replayed: true})
	return err
}

func (h host) PurgeDropped(ctx context.Context) error {
	_, err := purgeDroppedCall.Call(ctx, h.n.router, none{})
	return err
}

func (h host) Schema(name string) (*schema.Schema, error) { return h.n.Schema(name) }

func (h host) BeginRestore(ctx context.Context, options schema.BaseOptions) (*catalog.Restoring, error) {
	options.First = leastLoadedGroups(h.n.cat.GroupShares(), options.Spread)
	change := &catalog.RestoreChange{Node: h.n.id}
	res, err := h.n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpBeginRestore, Options: &options, Restore: change})
	return res.Restoring, err
}

func (h host) Propose(ctx context.Context, id groupID, base schema.BaseID, commands ...replica.Proposal) error {
	_, err := h.n.propose(ctx, id, writeRequest{Base: base, Commands: commands, OneEntry: len(commands) > 1})
	return err
}

func (h host) CatchUpLive(ctx context.Context, sch *schema.Schema) error {
	return h.n.CatchUpLive(ctx, sch)
}

func (h host) BeginErasure(ctx context.Context, sch *schema.Schema, ids []string) error {
	return h.n.BeginErasure(ctx, sch, ids)
}

func (h host) UnfinishedErasures(ctx context.Context, sch *schema.Schema) ([]string, error) {
	return h.n.UnfinishedErasures(ctx, sch)
}

func (h host) GroupsForNewBase(spread int) []groupID {
	options := schema.BaseOptions{First: leastLoadedGroups(h.n.cat.GroupShares(), spread), Spread: spread}
	return groupsOfBase(&schema.Schema{Options: options})
}

func (h host) PackEvents() { h.n.maintenance.hurry() }

// FinishCatalogWork drops every segment and list that is being built, however new: after a restore nobody goes on with it.
func (h host) FinishCatalogWork(ctx context.Context) error {
	return h.n.finishPendingWork(ctx, math.MaxInt64)
}

func (h host) StartedRestored() bool                          { return h.n.restorer.StartedRestored() }
func (h host) AfterRestore(f func())                          { h.n.restorer.Afterwards(f) }
func (h host) NewestSchema(sch *schema.Schema) *schema.Schema { return h.n.newest(sch) }

func (h host) Subscribe(ctx context.Context, sch *schema.Schema, opt SubscribeOptions) (*Subscription, error) {
	return h.n.Subscribe(ctx, sch, opt)
}

func (h host) ComputeFields(ctx context.Context, base schema.BaseID, contacts []string, rows map[string]uint32, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error) {
	return h.n.computeList(ctx, base, list, func(ctx context.Context, _ *schema.Schema, q *plan.Query, run fields.Select) ([]fields.Values, error) {
		return fields.Of(ctx, q, contacts, rows, run)
	})
}

func (h host) ComputeEventFields(ctx context.Context, base schema.BaseID, events []eventref.Owned, list func(*schema.Schema) (*plan.Query, error)) ([]fields.Values, error) {
	return h.n.ComputeEventFields(ctx, base, events, list)
}

func (h host) LatestEvent(ctx context.Context, base schema.BaseID, contact string, list func(*schema.Schema) (*plan.Query, error)) (eventref.Ref, error) {
	return h.n.LatestEvent(ctx, base, contact, list)
}
