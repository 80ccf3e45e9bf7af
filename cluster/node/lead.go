package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// What a node does while it leads a group. The leader of a data group runs the maintenance of its shards (maintenance.go). The leader
// of the catalog delivers triggers, places replicas, and repairs what its predecessor or a crash has left half done: it rolls back
// changes of types, drops abandoned segments, and brings all shards up to the catalog.

const (
	// pendingWorkEvery is how often the catalog's leader of a cluster looks for what another node's failure left half done.
	pendingWorkEvery = time.Minute
	// pendingWorkRetry is how soon it tries again what it knows to be undone.
	pendingWorkRetry = time.Second
	// buildingTime is how long another node may be filling a segment or a list before it is taken for abandoned.
	buildingTime = 24 * time.Hour
)

// lead is replica.Config.Lead: it is called when the node begins to lead a group, and term ends when it stops.
func (n *Node) lead(term context.Context, id groupID) {
	ctx, cancel := context.WithCancel(n.running)
	defer cancel()
	defer context.AfterFunc(term, cancel)()
	// A replica may win its election while Open is still setting the node's fields.
	select {
	case <-n.opened:
	case <-ctx.Done():
		return
	}
	if id == metaGroup {
		n.leadCatalog(ctx)
	} else if g := n.local(id); g != nil {
		for _, base := range g.sm.Bases() {
			n.maintenance.scheduleNow(g, base)
		}
	}
}

// awaitLead returns when a node that is alone leads all groups and has finished what was half done. It serves nothing before.
func (n *Node) awaitLead() error {
	var errs []error
	for _, g := range n.replicas() {
		errs = append(errs, g.AwaitLead(context.Background()))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return <-n.tookCatalog
}

func (n *Node) leadCatalog(ctx context.Context) {
	var loops sync.WaitGroup
	defer loops.Wait()
	loops.Go(func() { n.delivery.Lead(ctx) })
	loops.Go(func() { n.eraser.purgeAfterDrops(ctx) })
	if n.network != nil {
		loops.Go(func() { n.member.Reconcile(ctx) })
	}
	if n.marker.InCluster() {
		// The previous leader may have failed between the catalog and the groups, so the first pass runs at once.
		n.schemas.lagging.Store(true)
		loops.Go(func() { n.restorer.Lead(ctx) })
	} else {
		// Open waits for this result, so that a node that is alone serves nothing half done.
		select {
		case n.tookCatalog <- n.startAlone(ctx):
		default: // it has led the group before
		}
	}
	// A pass runs soon after a known failure. In a cluster it also runs now and then, for the failures of other nodes.
	for last := time.Now(); ctx.Err() == nil; _ = n.sleep(ctx, pendingWorkRetry) {
		lagging := n.schemas.lagging.Swap(false)
		intervalPassed := n.marker.InCluster() && time.Since(last) >= pendingWorkEvery
		if !lagging && !intervalPassed {
			continue
		}
		last = time.Now()
		if err := n.finishPendingWork(ctx, n.cfg.Clock()-buildingTime.Milliseconds()); err != nil && ctx.Err() == nil {
			n.cfg.Logger.Warn("not all groups could be brought to the catalog; it is tried again", "err", err)
			n.schemas.lagging.Store(true)
		}
	}
}

// startAlone is the first work of a node that is in no cluster. Its folder may have been in one: a backup, or a recovered node.
func (n *Node) startAlone(ctx context.Context) error {
	// The old cluster's placement names nodes that this one has nothing to do with.
	if n.cat.Placement() != nil {
		if _, err := n.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpSetPlacement}); err != nil {
			return err
		}
	}
	// No other node could need the old version, so the upgrade is finished here unless the operator wants a way back.
	version := n.marker.Version()
	if !n.cfg.ManualFinalize {
		version = n.newestVersion()
	}
	if err := n.raiseCatalog(ctx, version); err != nil {
		return err
	}
	if err := n.finishPendingWork(ctx, math.MaxInt64); err != nil {
		return err
	}
	n.live.correctAll(ctx)
	return nil
}

// finishPendingWork completes or rolls back what is half done. It drops the segments and lists that are still being built and were
// begun before abandonedBefore (ms).
func (n *Node) finishPendingWork(ctx context.Context, abandonedBefore int64) error {
	// Conversions are rolled back first: they block writes and every other change of their schema.
	for _, s := range n.cat.Bases() {
		if !s.Converting() {
			continue
		}
		if err := n.repairBase(ctx, nil, s.Base); err != nil {
			return fmt.Errorf("take back a change of types in base %s: %w", s.Name, err)
		}
	}
	if err := n.dropAbandoned(ctx, abandonedBefore); err != nil {
		n.cfg.Logger.Warn("segments or lists whose building was cut off could not be dropped; the next CREATE of their names does", "err", err)
	}
	if err := n.restorer.AbortAbandoned(ctx); err != nil {
		return err
	}
	n.delivery.SweepAllGuards(ctx)
	// The groups come last, so that they get the schemas as the steps above have left them.
	return errors.Join(forGroups(rpc.AllGroups[:metaGroup], func(_ int, id groupID) error {
		if err := n.repairGroup(ctx, id); err != nil {
			return fmt.Errorf("bring group %s to the catalog: %w", id, err)
		}
		return nil
	}), n.raiseGroups(ctx))
}

// repairGroup removes a group's shards of bases that were dropped, and brings those that lag behind the catalog to its schema.
func (n *Node) repairGroup(ctx context.Context, id groupID) error {
	versions, err := shardsCall.Call(ctx, n.router, id, none{})
	if err != nil {
		return err
	}
	nextBase := n.cat.NextBase() // before the bases: a catalog that is behind must not take a new base for a dropped one
	for _, r := range n.cat.Restores() {
		maps.DeleteFunc(versions, func(base schema.BaseID, _ uint64) bool { return r.Fills(base) })
	}
	for _, s := range n.cat.Bases() {
		version, held := versions[s.Base]
		delete(versions, s.Base)
		// A group without a shard needs the schema only for live segments. Otherwise its first write brings it.
		needsSchema := held || live.Any(s) && slices.Contains(groupsOfBase(s), id)
		if needsSchema && version < s.Version {
			err = cmp.Or(err, n.repairBase(ctx, []groupID{id}, s.Base))
		}
	}
	// What is left are shards of bases that the catalog no longer has.
	for base := range versions {
		if base < nextBase && err == nil {
			_, err = n.everyGroup(ctx, []groupID{id}, writeRequest{Base: base}, &change.DropBase{})
		}
	}
	return err
}

// repairBase takes back a failed change of types in a base, and brings its newest schema to some groups.
func (n *Node) repairBase(ctx context.Context, groups []groupID, base schema.BaseID) error {
	n.schemas.ddl.Lock(base)
	defer n.schemas.ddl.Unlock(base)
	sch, err := n.schemas.settledSchema(ctx, base)
	if err == nil {
		_, err = n.schemas.propagateSchema(ctx, groups, sch, false)
	}
	return err
}
