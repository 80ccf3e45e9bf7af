package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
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

// An erasure removes every byte of some deleted contacts from every disk. The catalog's leader runs it:
//
//  1. Let triggers send, for a short while, that the contacts have left their segments.
//  2. Renew the boundaries of live segments. A boundary, such as the last contact of a TOP n, names contacts, and all groups have it.
//  3. Remove the contacts' events, texts and transitions from their shards, and their ids from the guards of triggers. Make the
//     hashes in tombstones keyed ones.
//  4. Enter the contacts into the erasure ledger, so that the restore of an older backup erases them again.
//  5. Remove them from the system base. Until here its rows tell a repetition of the statement which ids the person had.
//  6. Write new images and purge the logs: those of the data groups, and then the catalog's.
//
// All state is cleaned before its log is purged, since the new image would otherwise bring the contacts along. Every step can be
// repeated. Success is reported only if no node is down and none keeps a diverged replica of these groups.

const (
	eraseCall      catalogCall[erasure, none] = "erase"
	eraseShardCall groupCall[erasure, none]   = "erase-shard"
	purgeLogCall   groupCall[none, none]      = "cut-log"
)

func (n *Node) serveErasures() {
	eraseCall.Handle(n.router, func(ctx context.Context, e erasure) (none, error) { return none{}, n.eraseHere(ctx, e) })
	purgeDroppedCall.Handle(n.router, func(ctx context.Context, _ none) (none, error) { return none{}, n.purgeDropped(ctx) })
	handleGroup(n, eraseShardCall, func(ctx context.Context, g *dataGroup, e erasure) (none, error) {
		return none{}, n.eraseShard(ctx, g, e)
	})
	handleGroup(n, purgeLogCall, func(ctx context.Context, g *dataGroup, _ none) (none, error) { return none{}, n.purgeLog(ctx, g.Group) })
}

// erasure names contacts that were deleted.
type erasure struct {
	Schema schemaRef
	IDs    [][]byte
	// These three are those of Person.
	Reused       map[string]int64
	InSystemBase bool
	SystemRows   []string
	// Replayed marks an erasure that a restore repeats. IDs then lacks the contacts that were already deleted in the backup, so
	// any group may have bytes of theirs.
	Replayed bool
}

// EraseNow makes deleted contacts vanish from the disks of all nodes: it finishes the sweep of their events, rids dictionaries of their
// texts and feeds of their ids, writes new images and purges the logs, in every group that held one of them. Boundaries of live segments
// name contacts, and every group has them. If a node is away the error names it; it erases them when it is back.
func (n *Node) EraseNow(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	return n.ErasePerson(ctx, sch, Person{IDs: ids})
}

// Person is all that an erasure must reach. The fields after IDs need catalog.VersionOfIdentity.
type Person struct {
	IDs [][]byte // of deleted contacts
	// Reused has the ids that are somebody else's by now, each with until when it was this person's, in ms. Their contacts stay, except in
	// older backups.
	Reused       map[string]int64
	InSystemBase bool     // the system base may have had some of the ids
	SystemRows   []string // the ids of its rows that still do
}

// ErasePerson is EraseNow for a person who has had several ids.
func (n *Node) ErasePerson(ctx context.Context, sch *schema.Schema, p Person) error {
	if o := n.observer.Load(); o != nil && len(p.IDs) > 0 {
		if err := (*o).BeforeErasure(ctx, sch, p.IDs); err != nil {
			return err
		}
	}
	e := erasure{Schema: refOf(sch), IDs: p.IDs, Reused: p.Reused, InSystemBase: p.InSystemBase, SystemRows: p.SystemRows}
	if _, err := eraseCall.Call(ctx, n.router, e); err != nil {
		return n.explainReplaced(ctx, sch, refusal(err))
	}
	return nil
}

// eraseHere runs on the catalog's leader, which has the triggers and makes the boundaries.
func (n *Node) eraseHere(ctx context.Context, e erasure) error {
	sch, err := n.schemaSince(ctx, n.meta, e.Schema)
	if err != nil {
		return err
	}
	// Once the ids are out of the feeds, no receiver can be told that these contacts have left.
	n.delivery.DrainTriggers(ctx, sch)
	held := groupsOfContacts(e.IDs, sch)
	if e.Replayed || e.InSystemBase || catalog.IsAnnex(sch.Name) { // in a system base, any row may have the id as a value
		held = groupsOfBase(sch)
	}
	purged := held
	inGroups, stale := n.liveStateOfBase(ctx, sch) // if a group does not answer, the rest is erased all the same
	// All groups have had the conditions of live segments, and one that is gone by now may have quoted the person.
	lastPurged, _ := n.live.purgedVersions.Load(sch.Base)
	if inGroups.HadBoundaries || inGroups.Version != 0 && lastPurged != inGroups.Version {
		purged = groupsOfBase(sch)
	}
	if inGroups.HadBoundaries {
		stale = n.eraseFromBoundaries(ctx, sch, e.IDs)
	}
	if stale != nil && e.Replayed { // a restore goes on, or its node could never start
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
	unrecorded := cmp.Or(n.delivery.EraseFromGuards(ctx, sch, e.IDs, held), n.keyTombstones(ctx, sch))
	if !e.Replayed {
		unrecorded = cmp.Or(unrecorded, n.backups.RecordErasure(ctx, sch, e.IDs), n.eraseReused(ctx, sch, e.Reused))
	}
	// The catalog comes after the feeds: until they are clean, a sender could save the ids there again.
	inCatalog := cmp.Or(n.eraseFromVersions(ctx, sch, e.IDs), n.delivery.EraseFromTriggers(ctx, sch, e.IDs))
	if e.InSystemBase && cmp.Or(unrecorded, inCatalog) == nil {
		unrecorded = n.eraseFromSystemBase(ctx, sch, e)
	}
	// The data groups' state is clean now, so their images and logs can be replaced.
	unpurged := forGroups(purged, func(_ int, id groupID) error {
		_, err := purgeLogCall.Call(ctx, n.router, id, none{})
		return err
	})
	if unpurged == nil && stale == nil && inGroups.Version != 0 {
		n.live.purgedVersions.Store(sch.Base, inGroups.Version)
	}
	if cmp.Or(unrecorded, inCatalog, stale, unpurged) == nil {
		inCatalog = n.endErasure(ctx, sch, e.IDs)
	}
	// Any definition, list or look-up that is gone by now may have had the person too.
	inCatalog = cmp.Or(inCatalog, n.purgeLog(ctx, n.meta))
	unpurged = cmp.Or(unpurged, n.restorer.PurgeLeftovers(ctx))
	// A base that has replaced this one meanwhile may have missed the entries of the ledger.
	if n.wasReplaced(sch) {
		return errReplaced
	}
	// No purge reaches the disk of a node that is down, or a diverged replica that was moved aside.
	onDownNodes := n.notErasedFrom(n.member.NodesDown())
	inDiverged := n.member.NotErasedAside(ctx, purged)
	return cmp.Or(unrecorded, inCatalog, stale, unpurged, onDownNodes, inDiverged)
}

// eraseReused keeps the old messages, rows and backups of an erased person from coming back under ids that others have taken.
func (n *Node) eraseReused(ctx context.Context, sch *schema.Schema, heldUntil map[string]int64) error {
	if len(heldUntil) == 0 {
		return nil
	}
	tombstones := &change.Tombstones{}
	for id, until := range heldUntil {
		tombstones.Keys = append(tombstones.Keys, change.TombstoneKey([]byte(id)))
		tombstones.Times = append(tombstones.Times, until)
	}
	_, err := n.Write(ctx, sch, &change.Change{Parts: []change.Part{tombstones}}, Batch{})
	return cmp.Or(err, n.backups.RecordReused(ctx, sch, heldUntil))
}

// eraseFromSystemBase deletes the last rows that name a person, and cleans the shards of the system base.
func (n *Node) eraseFromSystemBase(ctx context.Context, sch *schema.Schema, e erasure) error {
	system := n.cat.Annex(sch.Base)
	if system == nil {
		return fsm.ErrBaseDropped
	}
	if err := n.backups.RecordErasure(ctx, system, e.IDs); err != nil {
		return err
	}
	for page := range slices.Chunk(e.SystemRows, erasedIDsPerCommand) {
		rows := &change.Delete{}
		for _, id := range page {
			rows.IDs.AppendString(id)
		}
		if _, err := n.Write(ctx, system, &change.Change{Parts: []change.Part{rows}}, Batch{}); err != nil {
			return err
		}
	}
	return n.ForgetTexts(ctx, system)
}

// erasedIDsPerCommand keeps a command small.
const erasedIDsPerCommand = 4096

// eraseFromBoundaries renews the boundaries of all live segments of a base. One that cannot be renewed only loses the ids of the
// contacts. Its segment is stalled then, which does not fail the erasure.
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
	// Some refresh has failed. The lock keeps boundaries that were found before the deletion from arriving after the clean ones.
	n.live.renewing.Lock(sch.Base)
	defer n.live.renewing.Unlock(sch.Base)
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
	// A search that fails for the segment's own sake returns nothing, and Without then edits the old boundary.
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

// liveStateOfBase returns the newest Version among the groups of a base, and whether any HadBoundaries. It waits for a CREATE that is
// finding some.
func (n *Node) liveStateOfBase(ctx context.Context, sch *schema.Schema) (all liveState, _ error) {
	n.schemas.ddl.Lock(sch.Base)
	defer n.schemas.ddl.Unlock(sch.Base)
	known, err := n.live.definitionsOf(ctx, sch)
	if err != nil {
		return all, err
	}
	for _, id := range groupsOfBase(sch) {
		st, err := n.live.liveStateOf(ctx, id, sch.Base, known)
		all.Version = max(all.Version, st.Version)
		all.HadBoundaries = st.HadBoundaries
		if err != nil || st.HadBoundaries {
			return all, err
		}
	}
	return all, nil
}

func (n *Node) eraseShard(ctx context.Context, g *dataGroup, e erasure) error {
	base := e.Schema.Base
	// A deleted contact's events stay until maintenance sweeps them, and keep their texts in use until then.
	if _, err := n.maintain(ctx, shardRef{g, base}); err != nil {
		return err
	}
	// Forget drops the dictionary texts that nothing uses any more.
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
