package node

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/listing"
	"github.com/musterdb/muster/cluster/node/internal/stall"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

const (
	eraseCall      catalogCall[erasure, none] = "erase"
	eraseShardCall groupCall[erasure, none]   = "erase-shard"
	purgeLogCall   groupCall[none, none]      = "cut-log"
)

func (n *Node) serveErasures() {
	eraseCall.Handle(n.router, func(ctx context.Context, e erasure) (none, error) { return none{}, n.eraseHere(ctx, e) })
	handleGroup(n, eraseShardCall, func(ctx context.Context, g *dataGroup, e erasure) (none, error) {
		return none{}, n.eraseShard(ctx, g, e)
	})
	handleGroup(n, purgeLogCall, func(ctx context.Context, g *dataGroup, _ none) (none, error) { return none{}, n.purgeLog(ctx, g.Group) })
}

// erasure names contacts that were deleted.
type erasure struct {
	Schema schemaRef
	IDs    [][]byte
	// replayed is an erasure from the ledger. IDs lacks contacts that were deleted before the backup, whose bytes any group may have.
	replayed bool
}

// EraseNow makes deleted contacts vanish from the disks of all nodes: it finishes the sweep of their events, rids dictionaries of their
// texts and feeds of their ids, writes new images and purges the logs, in every group that held one of them. Boundaries of live segments
// name contacts, and every group has them. If a node is away the error names it; it erases them when it is back.
func (n *Node) EraseNow(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	if _, err := eraseCall.Call(ctx, n.router, erasure{Schema: refOf(sch), IDs: ids}); err != nil {
		return refusal(err)
	}
	return nil
}

// eraseHere runs on the catalog's leader, which has the triggers and makes the boundaries.
func (n *Node) eraseHere(ctx context.Context, e erasure) error {
	sch, err := n.schemaSince(ctx, n.meta, e.Schema)
	if err != nil {
		return err
	}
	n.delivery.DrainTriggers(ctx, sch)
	held := groupsOfContacts(e.IDs, sch)
	if e.replayed || catalog.IsAnnex(sch.Name) { // the id of a contact is a value of its aliases, also of former ones
		held = groupsOfBase(sch)
	}
	purged := held
	inBoundaries, stale := n.hadBoundaries(ctx, sch) // if the groups cannot be told, the rest is erased all the same
	if inBoundaries {
		purged = groupsOfBase(sch)
		stale = n.eraseFromBoundaries(ctx, sch, e.IDs)
	}
	if stale != nil && e.replayed { // or the backup could never be started
		n.cfg.Logger.Warn("the boundaries of live segments could not be renewed, and may still name erased contacts", "base", sch.Name, "err", stale)
		stale = nil
	}
	// Boundaries were renewed above and the shards are cleaned here, both before the logs are purged: the purge writes new images,
	// which must not have the contacts any more.
	for _, id := range held {
		if _, err := eraseShardCall.Call(ctx, n.router, id, e); err != nil {
			return err
		}
	}
	// From here on a step that fails does not keep the others from erasing what they can.
	unrecorded := n.delivery.EraseFromGuards(ctx, sch, e.IDs, held)
	if !e.replayed {
		unrecorded = cmp.Or(unrecorded, n.backups.RecordErasure(ctx, sch, e.IDs))
	}
	unpurged := forGroups(purged, func(_ int, id groupID) error {
		_, err := purgeLogCall.Call(ctx, n.router, id, none{})
		return err
	})
	return cmp.Or(n.delivery.EraseFromTriggers(ctx, sch, e.IDs), unrecorded, stale, unpurged, n.notErasedFrom(n.member.NodesDown()), n.member.NotErasedAside(ctx, purged))
}

// eraseFromBoundaries renews all boundaries. Those for which that fails stay as they are, but for what they have of the contacts: the
// segment is stalled then, which is no failure of the erasure.
func (n *Node) eraseFromBoundaries(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	renewing := ctx
	if end, limited := ctx.Deadline(); limited { // a refresh may fail by taking too long
		var cancel context.CancelFunc
		renewing, cancel = context.WithTimeout(ctx, time.Until(end)/2)
		defer cancel()
	}
	if n.RefreshLive(renewing, sch) == nil {
		return nil
	}
	n.live.renewing.Lock()
	defer n.live.renewing.Unlock()
	sch = n.newest(sch)
	d, err := n.live.definitionsOf(ctx, sch)
	if err != nil {
		return err
	}
	var contacts []string
	for _, id := range ids {
		contacts = append(contacts, string(id))
	}
	src := n.live.liveSource(ctx, sch)
	src.Find = func(q *plan.Query) ([]byte, error) {
		found, err := n.findBoundaries(ctx, q, sch)
		if err == nil || ctx.Err() != nil || refusal(err).Code == diag.Unavailable {
			return found, err
		}
		n.cfg.Logger.Warn("a boundary of a live segment loses the ids of erased contacts, but may keep values of theirs until its next refresh", "base", sch.Name, "err", stall.Text(err))
		return nil, nil
	}
	for _, seg := range d.Relative() {
		r, err := d.Without(seg, contacts, src)
		if err == nil {
			err = n.live.syncLive(ctx, sch, &r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hadBoundaries says whether the groups of a base may hold boundaries. It waits for a CREATE that is finding some.
func (n *Node) hadBoundaries(ctx context.Context, sch *schema.Schema) (bool, error) {
	n.schemas.ddl.Lock()
	defer n.schemas.ddl.Unlock()
	known, err := n.live.definitionsOf(ctx, sch)
	if err != nil {
		return false, err
	}
	for _, id := range groupsOfBase(sch) {
		if st, err := n.live.liveStateOf(ctx, id, sch.Base, known); err != nil || st.HadBoundaries {
			return st.HadBoundaries, err
		}
	}
	return false, nil
}

func (n *Node) eraseShard(ctx context.Context, g *dataGroup, e erasure) error {
	base := e.Schema.Base
	if _, err := n.maintain(ctx, shardRef{g, base}); err != nil {
		return err
	}
	done, err := settle(g.Propose(ctx, housekeeping(base, &change.Forget{})))
	n.follow(g, base, done)
	if err == nil && g.sm.Live(base) != nil {
		_, err = settle(g.Propose(ctx, fsm.LiveProposal(base, live.Erase(e.IDs))))
	}
	return err
}

// purgeLog has all replicas of a group that this node leads drop their logs and older images.
func (n *Node) purgeLog(ctx context.Context, g *replica.Group) error {
	err := g.CutLog(ctx)
	var pending *replica.CutPendingError
	if !errors.As(err, &pending) {
		return err
	}
	return n.notErasedFrom(pending.Nodes)
}

func (n *Node) notErasedFrom(nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	var names []string
	for _, node := range nodes {
		names = append(names, n.member.NameOf(node))
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the contacts are deleted, but not yet erased from the disk of %s", listing.Names(names)).
		WithHint("a node erases them by itself when it is back; wipe the disk of one that will not come back")
}
