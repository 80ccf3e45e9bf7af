package node

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A dropped base stays in the logs and images of its groups and of the catalog. The catalog lists it until its leader has purged those,
// so a purge that a crash has cut off is made later. The same holds for what is dropped from a base, such as an attribute.

// purgeDroppedAfter is how long the catalog's leader waits after a plain drop, so that many drops share one purge.
const purgeDroppedAfter = 30 * time.Second

// longestPurgePause bounds the back-off while a purge fails, as it does while a node is away.
const longestPurgePause = 10 * time.Minute

const purgeDroppedCall catalogCall[none, none] = "purge-dropped"

// EraseBase is DropBase that returns when the base is gone from the disks of all nodes. A restore drops it again.
func (n *Node) EraseBase(ctx context.Context, name string) error {
	if err := n.SyncCatalog(ctx); err != nil {
		return err
	}
	sch, err := n.Schema(name)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	dropped, unrecorded := n.backups.DropErased(ctx, sch)
	if !dropped {
		return unrecorded
	}
	unrecorded = cmp.Or(unrecorded, n.restorer.AbortAbandoned(ctx))
	_, err = purgeDroppedCall.Call(ctx, n.router, none{})
	err = cmp.Or(err, unrecorded, n.eraser.notErasedFrom(n.member.NodesDown()), n.member.NotErasedAside(ctx, groupsOfBase(sch)))
	if err != nil {
		return diag.New(diag.Unavailable, diag.Span{}, "the base is dropped, but not yet erased from every disk (%s)", refusal(err).Msg).
			WithHint("do not repeat it: the purge goes on by itself; wipe the disk of a node that will not come back").Because(diag.OutcomeUnknown)
	}
	return nil
}

// purgeDropped removes all dropped bases from the logs and images. It runs on the catalog's leader.
func (er *eraser) purgeDropped(ctx context.Context) error {
	var purged []schema.BaseID
	var groups []groupID
	for _, d := range er.node.cat.Unpurged() {
		of := rpc.AllGroups[d.First:][:d.Spread]
		// The node that dropped the base may have failed before it had told the groups.
		for _, base := range []schema.BaseID{d.Base, d.System} {
			if base == 0 {
				continue
			}
			if _, err := er.node.everyGroup(ctx, of, writeRequest{Base: base}, &change.DropBase{}); err != nil {
				return err
			}
		}
		er.node.live.bases.Delete(d.Base)
		purged = append(purged, d.Base)
		groups = append(groups, of...)
	}
	if len(purged) == 0 {
		return nil
	}
	return er.purgeLogs(ctx, groups, &catalog.ErasureChange{Purged: purged})
}

// purgeLeftovers removes what was dropped from bases from the logs and images. It runs on the catalog's leader.
func (er *eraser) purgeLeftovers(ctx context.Context) error {
	leftovers := er.node.cat.Leftovers()
	var groups []groupID
	var failure error
	for _, base := range slices.Sorted(maps.Keys(leftovers)) {
		sch := er.node.cat.BaseByID(base)
		if sch == nil || leftovers[base].Depth < drops.InGroups {
			continue
		}
		// A base that cannot be cleaned stays on the list, and does not hold up the others.
		if err := er.cleanShards(ctx, sch, leftovers[base].Depth); err != nil {
			failure = cmp.Or(failure, fmt.Errorf("base %s: %w", er.node.cat.ShownName(sch), err))
			delete(leftovers, base)
			continue
		}
		groups = append(groups, groupsOfBase(sch)...)
	}
	if len(leftovers) == 0 {
		return failure
	}
	return cmp.Or(er.purgeLogs(ctx, groups, &catalog.ErasureChange{PurgedLeftovers: leftovers}), failure)
}

// cleanShards returns when the shards of a base no longer have what was dropped from it, so that new images do not either.
func (er *eraser) cleanShards(ctx context.Context, sch *schema.Schema, depth drops.Depth) error {
	// The drop may still be on its way to the groups, or its node may have failed before it had told them.
	err := er.node.repairBase(ctx, groupsOfBase(sch), sch.Base)
	if err != nil || depth < drops.InShards {
		return err
	}
	return er.node.ForgetTexts(ctx, sch)
}

// purgeLogs purges some data groups and the catalog, and then tells the catalog what is done.
func (er *eraser) purgeLogs(ctx context.Context, groups []groupID, done *catalog.ErasureChange) error {
	slices.Sort(groups)
	unpurged := forGroups(slices.Compact(groups), func(_ int, id groupID) error {
		_, err := purgeLogCall.Call(ctx, er.node.router, id, none{})
		return err
	})
	if err := cmp.Or(unpurged, er.purgeLog(ctx, er.node.meta)); err != nil {
		return err
	}
	_, err := er.node.proposeCatalog(ctx, &catalogCommand{Op: catalog.OpNoteErasure, Erasure: done})
	return err
}

// purgeAfterDrops runs while this node leads the catalog.
func (er *eraser) purgeAfterDrops(ctx context.Context) {
	since := er.node.cfg.Elapsed()
	pause := purgeDroppedAfter
	for er.node.sleep(ctx, time.Second) == nil {
		if len(er.node.cat.Unpurged()) == 0 && len(er.node.cat.Leftovers()) == 0 {
			since = er.node.cfg.Elapsed()
			pause = purgeDroppedAfter
		} else if er.node.cfg.Elapsed()-since >= pause {
			if err := cmp.Or(er.purgeDropped(ctx), er.purgeLeftovers(ctx)); err != nil && ctx.Err() == nil {
				er.node.cfg.Logger.Warn("dropped data is not yet purged from every disk; it is tried again", "err", err)
				pause = min(2*pause, longestPurgePause)
			}
			since = er.node.cfg.Elapsed()
		}
	}
}
