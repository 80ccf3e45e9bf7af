package node

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/consentlog"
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

// eraser removes deleted contacts and dropped bases from the disks, on the leaders of the catalog and of the data groups.
type eraser struct {
	node           *Node
	purgedVersions sync.Map // by schema.BaseID: the liveState.Version at which an erasure on this node last purged all groups
}

func (er *eraser) serve() {
	eraseCall.Handle(er.node.router, func(ctx context.Context, e erasure) (none, error) { return none{}, er.eraseHere(ctx, e) })
	purgeDroppedCall.Handle(er.node.router, func(ctx context.Context, _ none) (none, error) { return none{}, er.purgeDropped(ctx) })
	handleGroup(er.node, eraseShardCall, func(ctx context.Context, g *dataGroup, e erasure) (none, error) {
		return none{}, er.eraseShard(ctx, g, e)
	})
	handleGroup(er.node, purgeLogCall, func(ctx context.Context, g *dataGroup, _ none) (none, error) {
		return none{}, er.purgeLog(ctx, g.Group)
	})
}

// erasure names contacts that were deleted.
type erasure struct {
	Schema schemaRef
	IDs    [][]byte
	// These five are those of Person.
	HeldSince    map[string]int64
	Reused       map[string]int64
	InSystemBase bool
	SystemRows   []string
	Tombstones   map[string]int64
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

// Person is all that an erasure must reach.
type Person struct {
	IDs [][]byte // of deleted contacts
	// HeldSince has, for some of IDs and Reused, the time in ms before which merges of the id were those of other people. A restore erases
	// the target of the first merge from then on. It follows no merge of an id that is missing here.
	HeldSince map[string]int64
	// Reused has the ids that are somebody else's by now, each with until when it was this person's, in ms. Their contacts stay, except in
	// older backups.
	Reused       map[string]int64
	InSystemBase bool     // the system base may have had some of the ids
	SystemRows   []string // the ids of its rows that still do
	// Tombstones has further ids that have got one, with their times in ms. Nothing was stored under them, so only backups need to know.
	Tombstones map[string]int64
}

// ErasePerson is EraseNow for a person who has had several ids.
func (n *Node) ErasePerson(ctx context.Context, sch *schema.Schema, p Person) error {
	if o := n.observer.Load(); o != nil && len(p.IDs) > 0 {
		if err := (*o).BeforeErasure(ctx, sch, p.IDs); err != nil {
			return err
		}
	}
	e := erasure{
		Schema: refOf(sch), IDs: p.IDs, HeldSince: p.HeldSince, Reused: p.Reused,
		InSystemBase: p.InSystemBase, SystemRows: p.SystemRows, Tombstones: p.Tombstones,
	}
	if _, err := eraseCall.Call(ctx, n.router, e); err != nil {
		return n.explainReplaced(ctx, sch, refusal(err))
	}
	return nil
}

// eraseHere runs on the catalog's leader, which has the triggers and makes the boundaries.
func (er *eraser) eraseHere(ctx context.Context, e erasure) error {
	sch, err := er.node.schemaSince(ctx, er.node.meta, e.Schema)
	if err != nil {
		return err
	}
	// Once the ids are out of the feeds, no receiver can be told that these contacts have left.
	er.node.delivery.DrainTriggers(ctx, sch)
	held := groupsOfContacts(e.IDs, sch)
	if e.Replayed || e.InSystemBase || catalog.IsAnnex(sch.Name) { // in a system base, any row may have the id as a value
		held = groupsOfBase(sch)
	}
	purged := held
	inGroups, stale := er.liveStateOfBase(ctx, sch) // if a group does not answer, the rest is erased all the same
	// All groups have had the conditions of live segments, and one that is gone by now may have quoted the person.
	lastPurged, _ := er.purgedVersions.Load(sch.Base)
	if inGroups.HadBoundaries || inGroups.Version != 0 && lastPurged != inGroups.Version {
		purged = groupsOfBase(sch)
	}
	if inGroups.HadBoundaries {
		stale = er.eraseFromBoundaries(ctx, sch, e.IDs)
	}
	if stale != nil && e.Replayed { // a restore goes on, or its node could never start
		er.node.cfg.Logger.Warn("the boundaries of live segments could not be renewed, and may still name erased contacts", "base", sch.Name, "err", stale)
		stale = nil
	}
	// Boundaries were renewed above and the shards are cleaned here, both before the logs are purged: the purge writes new images,
	// which must not have the contacts any more.
	for _, id := range held {
		if _, err := eraseShardCall.Call(ctx, er.node.router, id, e); err != nil {
			return err
		}
	}
	// From here on a step that fails does not keep the others from erasing what they can.
	unrecorded := cmp.Or(er.node.delivery.EraseFromGuards(ctx, sch, e.IDs, held), er.node.keyTombstones(ctx, sch))
	if !e.Replayed {
		unrecorded = cmp.Or(unrecorded, er.node.backups.RecordErasure(ctx, sch, e.IDs, e.HeldSince), er.eraseReused(ctx, sch, e.HeldSince, e.Reused),
			er.node.backups.RecordTombstones(ctx, sch, e.Tombstones))
	}
	// The catalog comes after the feeds: until they are clean, a sender could save the ids there again.
	inCatalog := cmp.Or(er.eraseFromVersions(ctx, sch, e.IDs), er.node.delivery.EraseFromTriggers(ctx, sch, e.IDs))
	if e.InSystemBase && cmp.Or(unrecorded, inCatalog) == nil {
		unrecorded = er.eraseFromSystemBase(ctx, sch, e)
	}
	// The data groups' state is clean now, so their images and logs can be replaced.
	unpurged := forGroups(purged, func(_ int, id groupID) error {
		_, err := purgeLogCall.Call(ctx, er.node.router, id, none{})
		return err
	})
	if unpurged == nil && stale == nil && inGroups.Version != 0 {
		er.purgedVersions.Store(sch.Base, inGroups.Version)
	}
	if cmp.Or(unrecorded, inCatalog, stale, unpurged) == nil {
		inCatalog = er.node.endErasure(ctx, sch, e.IDs)
	}
	// Any definition, list or look-up that is gone by now may have had the person too.
	inCatalog = cmp.Or(inCatalog, er.purgeLog(ctx, er.node.meta))
	unpurged = cmp.Or(unpurged, er.node.restorer.PurgeLeftovers(ctx))
	// A base that has replaced this one meanwhile may have missed the entries of the ledger.
	if er.node.cat.WasReplaced(sch) {
		return errReplaced
	}
	// No purge reaches the disk of a node that is down, or a diverged replica that was moved aside.
	onDownNodes := er.notErasedFrom(er.node.member.NodesDown())
	inDiverged := er.node.member.NotErasedAside(ctx, purged)
	return cmp.Or(unrecorded, inCatalog, stale, unpurged, onDownNodes, inDiverged)
}

// eraseReused keeps the old messages, rows and backups of an erased person from coming back under ids that others have taken.
func (er *eraser) eraseReused(ctx context.Context, sch *schema.Schema, heldSince, heldUntil map[string]int64) error {
	if len(heldUntil) == 0 {
		return nil
	}
	tombstones := &change.Tombstones{}
	for id, until := range heldUntil {
		tombstones.Keys = append(tombstones.Keys, change.TombstoneKey([]byte(id)))
		tombstones.Times = append(tombstones.Times, until)
	}
	_, err := er.node.Write(ctx, sch, &change.Change{Parts: []change.Part{tombstones}}, Batch{})
	return cmp.Or(err, er.node.backups.RecordReused(ctx, sch, heldSince, heldUntil))
}

// eraseFromSystemBase deletes the last rows that name a person, and cleans the shards of the system base.
func (er *eraser) eraseFromSystemBase(ctx context.Context, sch *schema.Schema, e erasure) error {
	system := er.node.cat.Annex(sch.Base)
	if system == nil {
		return fsm.ErrBaseDropped
	}
	if err := er.node.backups.RecordErasure(ctx, system, e.IDs, nil); err != nil {
		return err
	}
	for page := range slices.Chunk(e.SystemRows, erasedIDsPerCommand) {
		rows := &change.Delete{}
		for _, id := range page {
			rows.IDs.AppendString(id)
		}
		if _, err := er.node.Write(ctx, system, &change.Change{Parts: []change.Part{rows}}, Batch{}); err != nil {
			return err
		}
	}
	return er.node.ForgetTexts(ctx, system)
}

// erasedIDsPerCommand keeps a command small.
const erasedIDsPerCommand = 4096

// eraseFromBoundaries renews the boundaries of all live segments of a base. One that cannot be renewed only loses the ids of the
// contacts. Its segment is stalled then, which does not fail the erasure.
func (er *eraser) eraseFromBoundaries(ctx context.Context, sch *schema.Schema, ids [][]byte) error {
	renewing := ctx
	if end, limited := ctx.Deadline(); limited { // a refresh may fail by taking too long
		var cancel context.CancelFunc
		renewing, cancel = context.WithTimeout(ctx, time.Until(end)/2)
		defer cancel()
	}
	if er.node.RefreshLive(renewing, sch) == nil {
		return nil
	}
	// Some refresh has failed. The lock keeps boundaries that were found before the deletion from arriving after the clean ones.
	er.node.live.renewing.Lock(sch.Base)
	defer er.node.live.renewing.Unlock(sch.Base)
	sch = er.node.newest(sch)
	d, err := er.node.live.definitionsOf(ctx, sch)
	if err != nil {
		return err
	}
	var contacts []string
	for _, id := range ids {
		contacts = append(contacts, string(id))
	}
	src := er.node.live.liveSource(ctx, sch)
	// A search that fails for the segment's own sake returns nothing, and Without then edits the old boundary.
	src.Find = func(q *plan.Query) ([]byte, error) {
		found, err := er.node.findBoundaries(ctx, q, sch)
		if err == nil || ctx.Err() != nil || refusal(err).Code == diag.Unavailable {
			return found, err
		}
		er.node.cfg.Logger.Warn("a boundary of a live segment loses the ids of erased contacts, but may keep values of theirs until its next refresh", "base", sch.Name, "err", stall.Text(err))
		return nil, nil
	}
	for _, seg := range d.Relative() {
		r, err := d.Without(seg, contacts, src)
		if err == nil {
			err = er.node.live.syncLive(ctx, sch, &r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// liveStateOfBase returns the newest Version among the groups of a base, and whether any HadBoundaries. It waits for a CREATE that is
// finding some.
func (er *eraser) liveStateOfBase(ctx context.Context, sch *schema.Schema) (all liveState, _ error) {
	er.node.schemas.ddl.Lock(sch.Base)
	defer er.node.schemas.ddl.Unlock(sch.Base)
	known, err := er.node.live.definitionsOf(ctx, sch)
	if err != nil {
		return all, err
	}
	for _, id := range groupsOfBase(sch) {
		st, err := er.node.live.liveStateOf(ctx, id, sch.Base, known)
		all.Version = max(all.Version, st.Version)
		all.HadBoundaries = st.HadBoundaries
		if err != nil || st.HadBoundaries {
			return all, err
		}
	}
	return all, nil
}

func (er *eraser) eraseShard(ctx context.Context, g *dataGroup, e erasure) error {
	base := e.Schema.Base
	// A deleted contact's events stay until maintenance sweeps them, and keep their texts in use until then.
	if _, err := er.node.maintain(ctx, shardRef{g, base}, change.Settling{}); err != nil {
		return err
	}
	// Forget drops the dictionary texts that nothing uses any more.
	done, err := settle(g.Propose(ctx, housekeeping(base, &change.Forget{})))
	er.node.follow(g, base, done)
	if err == nil {
		err = er.noteErased(ctx, g, e)
	}
	if err == nil && g.sm.Live(base) != nil {
		_, err = settle(g.Propose(ctx, fsm.LiveProposal(base, live.Erase(e.IDs))))
	}
	if err == nil && g.sm.Consents(base) != nil {
		_, err = settle(g.Propose(ctx, fsm.ConsentProposal(base, consentlog.Erase(e.IDs))))
	}
	return err
}

// purgeLog has all replicas of a group that this node leads drop their logs and older images.
func (er *eraser) purgeLog(ctx context.Context, g *replica.Group) error {
	err := g.CutLog(ctx)
	var pending *replica.CutPendingError
	if !errors.As(err, &pending) {
		return err
	}
	return er.notErasedFrom(pending.Nodes)
}

func (er *eraser) notErasedFrom(nodes []string) error {
	if len(nodes) == 0 {
		return nil
	}
	var names []string
	for _, node := range nodes {
		names = append(names, er.node.member.NameOf(node))
	}
	return diag.New(diag.Unavailable, diag.Span{}, "the contacts are deleted, but not yet erased from the disk of %s", listing.Names(names)).
		WithHint("a node erases them by itself when it is back; wipe the disk of one that will not come back")
}
