package node

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/contactsets"
	"github.com/musterdb/muster/cluster/live/history"
	"github.com/musterdb/muster/cluster/live/watch"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/stall"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// How the definitions of live segments get from the catalog into the data groups. Each shard derives its transitions from its own log
// alone, so the log must carry all that a condition needs: the schema, the rows of look-ups and lists, and the boundaries of ranks
// (live_boundary.go). Together these are the definitions. The catalog's leader propagates them:
//
//  1. Before a schema change commits, draft and compile its definitions. A failure refuses the change (prepareLive).
//  2. After the commit, find out what each group has, unless that is known from this term (liveStateOf).
//  3. If the new definitions look back at a segment's history, have the group copy that into its state (live_seed.go).
//  4. Propose the difference between the group's definitions and the new ones (updateLive).
//
// A group refuses a difference from definitions that it does not have, so a late update of an earlier leader does no harm. A group
// that misses an update is brought up to date by a background loop. Locks are taken in the order renewing, schemaChanger.ddl,
// liveBase.mu.

const (
	syncLiveCall    catalogCall[schemaRef, none]                 = "sync-live"
	refreshLiveCall catalogCall[schemaRef, none]                 = "refresh-live"
	confirmLiveCall catalogCall[schemaRef, none]                 = "confirm-live"
	unconfirmedCall groupCall[schema.BaseID, []schema.SegmentID] = "unconfirmed"
	liveStateCall   groupCall[liveStateRequest, liveState]       = "live-state"
	tickCall        groupCall[schema.BaseID, none]               = "tick"
)

// liveSegments is the part of a Node that defines live segments, moves their clock, and notices when one stalls.
type liveSegments struct {
	node            *Node
	cache           live.Cache
	bases           sync.Map // of *liveBase, by schema.BaseID
	sleepers        watch.Sleepers
	timelines       history.Cache
	conditions      contactsets.Cache
	renewing        baseLocks // held while boundaries are renewed: older ones must not overtake those of an erasure
	operations      operationIDs
	stalls          *stall.Tracker
	lastLocalAlarms atomic.Pointer[[]string] // see findLocalAlarms
	caughtUpOnce    atomic.Bool              // the catalog has been up to date since the start
}

func (ls *liveSegments) serve() {
	n := ls.node
	withSchema := func(f func(context.Context, *schema.Schema) error) func(context.Context, schemaRef) (none, error) {
		return func(ctx context.Context, ref schemaRef) (none, error) {
			sch, err := n.schemaSince(ctx, n.meta, ref)
			if err == nil {
				err = f(ctx, sch)
			}
			return none{}, err
		}
	}
	syncLiveCall.Handle(n.router, withSchema(func(ctx context.Context, sch *schema.Schema) error { return ls.syncLive(ctx, sch, nil) }))
	refreshLiveCall.Handle(n.router, withSchema(func(ctx context.Context, sch *schema.Schema) error {
		return ls.renewBoundaries(ctx, sch, func(*schema.Segment) bool { return true })
	}))
	confirmLiveCall.Handle(n.router, withSchema(func(ctx context.Context, sch *schema.Schema) error {
		waiting := ls.unconfirmed(ctx, sch)
		return ls.renewBoundaries(ctx, sch, func(seg *schema.Segment) bool { return waiting(seg.ID) })
	}))
	wakeCall.Handle(n.router, n.wakeHere)
	processCall.Handle(n.router, func(context.Context, none) (processName, error) { return ls.operations.process, nil })
	handleGroup(n, unconfirmedCall, unconfirmedHere)
	handleGroup(n, endOperationCall, endOperationHere)
	handleGroup(n, keepOperationCall, keepOperationHere)
	liveRowsCall.Handle(n.router, n.liveRowsHere)
	handleGroup(n, dryRunCall, ls.dryRunHere)
	handleGroup(n, seedCall, seedHere)
	handleGroup(n, seedableCall, seedableHere)
	handleGroup(n, liveStateCall, liveStateHere)
	handleGroup(n, tickCall, ls.tickHere)
}

// liveBase is the catalog leader's record of the definitions of one base, and of which groups have them.
type liveBase struct {
	mu          wait.Mutex // held while definitions are propagated
	term        uint64     // of the catalog's group: in another term another node may have updated the groups
	definitions *live.Definitions
	schema      *schema.Schema            // that the definitions were drafted from; nil if they were taken from a group
	groupStates [schema.Groups]*liveState // what each group has; nil if that is not known
	// prepared are those of an edit that is on its way to the catalog.
	prepared    *live.Definitions
	preparedFor uint64 // the version of the schema that the edit makes
	// pendingRows counts the bytes of look-ups and lists that the catalog has taken since the last propagation.
	pendingRows atomic.Int64
}

type liveStateRequest struct {
	Base  schema.BaseID
	Known uint64 // the hash of definitions that need not be sent
}

// liveState is what a shard has of live segments.
type liveState struct {
	Version       uint64 // of its schema
	Hash          uint64 // of its definitions
	Encoded       []byte
	HadBoundaries bool
	definitions   *live.Definitions
}

func liveStateHere(ctx context.Context, g *dataGroup, req liveStateRequest) (st liveState, err error) {
	data, err := g.currentShard(ctx, req.Base)
	if s := g.sm.Live(req.Base); s != nil && data != nil {
		d := s.Definitions()
		st = liveState{Version: data.SchemaVersion(), Hash: d.Hash(), HadBoundaries: s.HadBoundaries()}
		if d != nil && st.Hash != req.Known {
			st.Encoded = d.Encode()
		}
	}
	return st, err
}

// liveStateOf returns the definitions that a group has. If they equal known, they are not sent over the network.
func (ls *liveSegments) liveStateOf(ctx context.Context, id groupID, base schema.BaseID, known *live.Definitions) (*liveState, error) {
	st, err := liveStateCall.Call(ctx, ls.node.router, id, liveStateRequest{base, known.Hash()})
	if st.Hash == known.Hash() {
		st.definitions = known
	} else if st.Encoded != nil {
		st.definitions, err = ls.cache.Decode(st.Encoded)
	}
	st.Encoded = nil
	return &st, err
}

func (st *liveState) has(sch *schema.Schema, d *live.Definitions) bool {
	return st != nil && st.Version >= sch.Version && st.definitions == d
}

// lockLive returns a base's state, locked. A new leader goes on from what a group has, with its boundaries.
func (ls *liveSegments) lockLive(ctx context.Context, sch *schema.Schema) (*liveBase, error) {
	entry, _ := ls.bases.LoadOrStore(sch.Base, &liveBase{})
	b := entry.(*liveBase)
	b.mu.Lock()
	// What this node remembers from an earlier term is void: another leader may have sent newer definitions.
	if term := ls.node.meta.Term(); b.term != term {
		st, err := ls.liveStateOf(ctx, groupsOfBase(sch)[0], sch.Base, b.definitions)
		if err != nil {
			b.mu.Unlock()
			return nil, err
		}
		b.term = term
		b.definitions = st.definitions
		b.schema = nil
		clear(b.groupStates[:])
	}
	return b, nil
}

// definitionsOf returns the newest definitions that were made for a base.
func (ls *liveSegments) definitionsOf(ctx context.Context, sch *schema.Schema) (*live.Definitions, error) {
	b, err := ls.lockLive(ctx, sch)
	if err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	return b.definitions, nil
}

// liveSource returns all that the definitions of a schema are drafted from.
func (ls *liveSegments) liveSource(ctx context.Context, sch *schema.Schema) *live.Source {
	n := ls.node
	return &live.Source{
		Schema: sch, Tables: n.Tables(sch), Clock: n.Clock(sch), Derivation: ls.derivation(),
		Find:   func(q *plan.Query) ([]byte, error) { return n.findBoundaries(ctx, q, sch) },
		Failed: func(_ *schema.Segment, err error) error { return err },
		Lost: func(x *plan.History) bool {
			since, err := n.SegmentHistorySince(ctx, sch, x.Segment)
			return err != nil || history.Lacks(x, segmentOf(x, sch), since)
		},
	}
}

// prepareLive refuses an edited schema under which a live segment could not be evaluated. It finds boundaries and compiles before the
// catalog has the edit, because writers wait for a schema from then on. done is called when the edit has ended, one way or the other.
func (ls *liveSegments) prepareLive(ctx context.Context, next *schema.Schema) (done func(), err error) {
	before, err := ls.definitionsOf(ctx, next)
	if err != nil {
		return nil, err
	}
	src := ls.liveSource(ctx, next)
	prepared, err := ls.cache.Draft(src, before)
	if err != nil {
		return nil, err
	}
	if err := ls.node.member.CheckFanOut(groupsOfBase(next), live.DifferenceBytes(before, prepared)); err != nil {
		return nil, err
	}
	var pacer yield.Pacer
	pacer.Yield() // compiling takes a millisecond or two with a thousand segments
	prepared.Prepare(src.Clock)
	pacer.Yield()
	// A condition that looks back at transitions which are gone could never be right, so it is refused now.
	if err := ls.checkReaches(ctx, next, before, prepared); err != nil {
		return nil, err
	}
	// The draft is kept for the propagation after the commit, which then need not find the boundaries again.
	b, err := ls.lockLive(ctx, next)
	if err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	b.prepared, b.preparedFor = prepared, next.Version
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.prepared = nil
	}, nil
}

// propagateLive brings some groups to a schema with live segments, to the current rows of its look-ups and lists, and to renewed
// boundaries if there are any. The caller holds schemaChanger.ddl.
func (ls *liveSegments) propagateLive(ctx context.Context, groups []groupID, sch *schema.Schema, req writeRequest, renewed *live.Renewal) (change.Result, error) {
	ctx = context.WithoutCancel(ctx) // the next update is a difference from this one, so its outcome must be known
	// The background loop makes up for a failure, and learns until when the new definitions hold.
	defer ls.node.due.definitions.Wake(sch.Base)
	defer ls.node.due.refreshes.Wake(sch.Base)
	b, err := ls.lockLive(ctx, sch)
	if err != nil {
		return change.Result{}, err
	}
	defer b.mu.Unlock()
	// Definitions never go back to an older schema.
	if b.schema != nil && b.schema.Version > sch.Version {
		sch = b.schema
	}
	b.pendingRows.Store(0)
	before := b.definitions
	if err := ls.draft(ctx, b, sch, renewed); err != nil {
		return change.Result{}, err
	}
	// Most groups have the previous definitions, so that difference is computed once.
	usual := sync.OnceValue(func() live.Update { return ls.cache.NewUpdate(before, b.definitions, sch) })
	seeds := seedRequest{Base: sch.Base}
	if renewed == nil {
		seeds.Reaches = b.definitions.Reaches(ls.node.Clock(sch))
	}
	slots := make(chan struct{}, max(1, ls.node.cfg.Workers-1)) // a core is left to writers
	send := func(id groupID) (res change.Result, err error) {
		st := b.groupStates[id]
		// Until the update is acknowledged, the group's state is unknown.
		b.groupStates[id] = nil
		if st == nil {
			st, err = ls.liveStateOf(ctx, id, sch.Base, before)
		}
		if err == nil && !st.has(sch, b.definitions) {
			ctx := ls.operationContext(ctx, st, sch)
			slots <- struct{}{}
			if st.definitions == before {
				res, err = ls.updateLive(ctx, id, sch, req, seeds, usual())
			} else {
				res, err = ls.updateLive(ctx, id, sch, req, seeds, ls.cache.NewUpdate(st.definitions, b.definitions, sch))
			}
			<-slots
		}
		if err == nil {
			b.groupStates[id] = &liveState{Version: sch.Version, definitions: b.definitions}
		}
		return res, err
	}
	return inParallel(groups, func(id groupID) (change.Result, error) {
		res, err := send(id)
		// A group refuses an update if one from the previous leader has arrived late. Its state is read anew, once.
		if err != nil && refusal(err).Code == diag.Internal {
			res, err = send(id)
			if err == nil && req.Converts { // the first attempt may have found values that do not fit
				err = catalog.ErrStale
			}
		}
		return res, err
	})
}

// updateLive proposes the pieces of an update to one group, after the history that the update needs.
func (ls *liveSegments) updateLive(ctx context.Context, id groupID, sch *schema.Schema, req writeRequest, seeds seedRequest, update live.Update) (res change.Result, err error) {
	n := ls.node
	if len(seeds.Reaches) > 0 {
		if _, err := seedCall.Call(ctx, n.router, id, seeds); err != nil {
			return res, err
		}
	}
	for piece, isLast := range update.Commands() {
		// The last piece puts the update into effect, so it carries the operation that has caused it.
		if isLast {
			piece = live.Under(ls.operationOf(ctx, sch), piece)
		}
		// A deposed leader stops here. Its successor sends an update of its own.
		if !n.leads(n.meta) {
			return res, replica.ErrOutcomeUnknown
		}
		res, err = n.proposeOne(ctx, id, req, fsm.LiveProposal(req.Base, piece))
		if err != nil {
			break
		}
	}
	return res, err
}

// draft brings a base's definitions up to date.
func (ls *liveSegments) draft(ctx context.Context, b *liveBase, sch *schema.Schema, renewed *live.Renewal) (err error) {
	src := ls.liveSource(ctx, sch)
	d := b.definitions
	// The catalog has the schema already, and writes need it in the groups. So a boundary that cannot be found only stalls its segment.
	src.Failed = func(seg *schema.Segment, err error) error {
		ls.stalls.Note(ctx, sch, catalog.StalledRefresh, seg, err)
		return nil
	}
	// Reuse what prepareLive has drafted, and draft again only if look-ups, lists or the cluster's version have changed since.
	known := b.isOf(sch)
	if !known && b.prepared != nil && b.preparedFor == sch.Version && b.prepared.Derivation() >= d.Derivation() {
		d, known = b.prepared, true
	}
	if !known || !ls.isCurrent(d, sch) {
		d, err = ls.cache.Draft(src, d)
	}
	if err == nil && renewed != nil {
		d, err = ls.cache.With(d, *renewed, src.Clock)
	}
	if err != nil {
		return err
	}
	d.Prepare(src.Clock)
	b.definitions, b.schema = d, sch
	return nil
}

// isCurrent says whether definitions are up to date with all that can change without a new schema.
func (ls *liveSegments) isCurrent(d *live.Definitions, sch *schema.Schema) bool {
	return d.Follows(ls.node.Tables(sch)) && d.Derivation() == d.NextDerivation(ls.derivation()) && !d.HasWholeTables()
}

// catalogRows is live.Cache.CatalogRows.
func (ls *liveSegments) catalogRows(base schema.BaseID, id schema.TableID) *tables.Table {
	sch := ls.node.cat.BaseByID(base)
	if sch == nil || tableByID(sch, id) == nil {
		return nil
	}
	return ls.node.cat.Tables(sch).Table(id)
}

func (b *liveBase) isOf(sch *schema.Schema) bool {
	return b.schema != nil && b.schema.Version == sch.Version
}

// isPropagated says whether all groups of a base have what the catalog has of its live segments.
func (ls *liveSegments) isPropagated(ctx context.Context, sch *schema.Schema) bool {
	b, err := ls.lockLive(ctx, sch)
	if err != nil {
		return false
	}
	defer b.mu.Unlock()
	return b.isOf(sch) && ls.isCurrent(b.definitions, sch) &&
		!slices.ContainsFunc(groupsOfBase(sch), func(id groupID) bool { return !b.groupStates[id].has(sch, b.definitions) })
}

// syncLive is propagateLive outside of a schema change. It waits for a change that is under way, which must propagate its own steps.
func (ls *liveSegments) syncLive(ctx context.Context, sch *schema.Schema, renewed *live.Renewal) error {
	n := ls.node
	sch = n.newest(sch)
	// Writes and reads call this often. When nothing has changed, they need not wait for the lock.
	if !live.Any(sch) || renewed == nil && ls.isPropagated(ctx, sch) {
		return nil
	}
	n.schemas.ddl.Lock(sch.Base)
	defer n.schemas.ddl.Unlock(sch.Base)
	sch, err := n.schemas.settledSchema(ctx, sch.Base)
	if err == nil && live.Any(sch) {
		_, err = ls.propagateLive(ctx, groupsOfBase(sch), sch, writeRequest{Base: sch.Base}, renewed)
	}
	return err
}

// RefreshLive is CatchUpLive that also renews all boundaries, whatever REFRESH says.
func (n *Node) RefreshLive(ctx context.Context, sch *schema.Schema) error {
	if err := n.CatchUpLive(ctx, sch); err != nil {
		return err
	}
	_, err := refreshLiveCall.Call(ctx, n.router, refOf(sch))
	return err
}
