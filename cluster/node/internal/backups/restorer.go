package backups

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/branch"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// What is restored must branch its feeds, repeat the erasures since the backup and pause its triggers, before a client or a trigger
// sees it and before time moves a live segment. A node that is alone does that while it opens. In a cluster the catalog's leader does,
// and all nodes wait while the placement is Restoring. Both begin again if they are interrupted.

const (
	storedLedgerCall rpc.NodeCall[none, storedLedger]     = "stored-ledger"
	branchCall       rpc.GroupCall[none, none]            = "branch-feeds"
	findErasedCall   rpc.GroupCall[erasedQuery, [][]byte] = "find-erased"
	findAliasesCall  rpc.GroupCall[erasedQuery, [][]byte] = "find-aliases"
)

// restoredName is a file in a folder that was made of a backup, until the restore is complete.
const restoredName = "restored"

const (
	// restorePoll is how often a member looks whether the restore of its cluster is complete.
	restorePoll = 50 * time.Millisecond
	// restoreRetry is the pause after which the catalog's leader tries again to complete it.
	restoreRetry = 200 * time.Millisecond
)

// Restorer completes a restore, when a node starts on a folder that was made of a backup. It also restores single bases online.
type Restorer struct {
	*localNode
	complete chan struct{}          // nil unless the node has started as a member with a restored folder
	problem  atomic.Pointer[string] // why this node, as the catalog's leader, has last failed
	online   onlineTurn
	restored bool // the node has started on a restored folder
}

// NewRestorer returns a restorer and registers the handlers of its calls.
func NewRestorer(cfg Config, host Host) *Restorer {
	rs := &Restorer{localNode: newLocalNode(cfg, host)}
	storedLedgerCall.Handle(rs.router, func(context.Context, none) (storedLedger, error) { return rs.readLedger() })
	isRestoringCall.Handle(rs.router, func(_ context.Context, base schema.BaseID) (bool, error) { return rs.online.fills(base), nil })
	rpc.HandleGroup(rs.router, branchCall, host.DataReplica, branchHere)
	rpc.HandleGroup(rs.router, findErasedCall, host.DataReplica, findErasedHere)
	rpc.HandleGroup(rs.router, findAliasesCall, host.DataReplica, findAliasesHere)
	rpc.HandleGroup(rs.router, findHeirsCall, host.DataReplica, findHeirsHere)
	return rs
}

func (rs *Restorer) path(name string) string { return filepath.Join(rs.cfg.Dir, name) }

func (rs *Restorer) has(name string) bool {
	_, err := os.Stat(rs.path(name))
	return rs.cfg.Dir != "" && !errors.Is(err, fs.ErrNotExist)
}

// Start completes the restore of a node that is alone, or begins to wait for that of its cluster.
func (rs *Restorer) Start() error {
	if rs.has(scratchName) {
		if err := os.RemoveAll(rs.path(scratchName)); err != nil {
			return err
		}
	}
	rs.restored = rs.has(restoredName)
	switch {
	case !rs.marker.InCluster():
		return rs.completeAlone(rs.cfg.Running)
	case rs.restored:
		rs.complete = make(chan struct{})
		rs.host.Go(func() { rs.awaitCluster(rs.cfg.Running) })
	}
	return nil
}

func (rs *Restorer) completeAlone(ctx context.Context) error {
	if rs.restored {
		if err := rs.branchFeeds(ctx); err != nil {
			return err
		}
	} else if !rs.has(ledgerName) { // an interrupted start of the previous release leaves the ledger's file only
		return nil
	}
	stored, err := rs.readLedger()
	if err == nil {
		err = rs.replayErasures(ctx, stored)
	}
	if err == nil {
		err = rs.replayProtections(ctx, stored)
	}
	if err == nil {
		err = rs.continueHistory(ctx, stored)
	}
	if err == nil {
		err = rs.pauseTriggers(ctx)
	}
	if err != nil {
		return err
	}
	// The files go last. While they are there, every start repeats the steps above.
	return rs.removeFiles()
}

func (rs *Restorer) awaitCluster(ctx context.Context) {
	for rs.Pending() {
		if rs.router.Sleep(ctx, restorePoll) != nil {
			return
		}
	}
	if err := rs.removeFiles(); err != nil {
		rs.cfg.Logger.Warn("the files of the restore could not be deleted; the next start does that", "err", err)
	}
	close(rs.complete)
}

// Afterwards calls f at once, or in the background when the restore of the cluster is complete.
func (rs *Restorer) Afterwards(f func()) {
	if rs.complete == nil {
		f()
		return
	}
	rs.host.Go(func() {
		select {
		case <-rs.complete:
			f()
		case <-rs.cfg.Running.Done():
		}
	})
}

// StartedRestored says whether this is the first start of a restored folder.
func (rs *Restorer) StartedRestored() bool { return rs.restored }

// Pending says whether the node's cluster waits for its restore to be completed.
func (rs *Restorer) Pending() bool {
	t := rs.cat.Placement()
	return t != nil && t.Restoring && rs.marker.InCluster()
}

// Refusal returns the error for requests while the cluster's restore is not complete, and else nil.
func (rs *Restorer) Refusal() error {
	if !rs.Pending() {
		return nil
	}
	why := "the cluster is restored from a backup, and serves once all its nodes run and have erased the contacts that were erased since"
	if problem := rs.problem.Load(); problem != nil {
		why += ": " + *problem
	}
	return diag.New(diag.Unavailable, diag.Span{}, "%s", why).
		WithHint("start every node on the folder that the same plan has restored for it; if one is lost, make a new plan").Because(diag.Recovering)
}

// Lead completes the restore of a cluster, for as long as this node leads the catalog.
func (rs *Restorer) Lead(ctx context.Context) {
	defer rs.problem.Store(nil)
	for ; rs.Pending() && ctx.Err() == nil; _ = rs.router.Sleep(ctx, restoreRetry) {
		err := rs.completeCluster(ctx)
		if err == nil || ctx.Err() != nil {
			continue
		}
		// The same failure is logged once.
		before := rs.problem.Swap(new(err.Error()))
		if before == nil || *before != err.Error() {
			rs.cfg.Logger.Warn("the restore is not complete yet; it is tried again", "err", err)
		}
	}
}

func (rs *Restorer) completeCluster(ctx context.Context) error {
	if err := rs.host.SyncCatalog(ctx); err != nil || !rs.Pending() {
		return err
	}
	// Each node has read the ledger at another time, so any may know an erasure that the others do not.
	var all storedLedger
	for _, m := range rs.cat.Placement().Nodes {
		stored, err := storedLedgerCall.Call(ctx, rs.router, m.ID, none{})
		if err != nil {
			return fmt.Errorf("%s does not answer: %w", m.Name, err)
		}
		all.Entries = append(all.Entries, stored.Entries.Without(all.Entries)...)
		all.Protections = slices.CompactFunc(append(all.Protections, stored.Protections...), bytes.Equal)
		all.History = all.History.Join(stored.History)
		all.ForeignSalt = max(all.ForeignSalt, stored.ForeignSalt)
	}
	rs.problem.Store(nil)
	// A plan gives all folders the newest format, so there is no way back to keep.
	if rs.cat.ClusterVersion() < rs.marker.Version() {
		if err := rs.member.Finalize(ctx); err != nil {
			return err
		}
	}
	// The groups must be at the catalog's version before they can take the commands below.
	err := rs.host.FinishCatalogWork(ctx)
	if err == nil {
		err = rs.branchFeeds(ctx)
	}
	if err == nil {
		err = rs.replayErasures(ctx, all)
	}
	if err == nil {
		err = rs.replayProtections(ctx, all)
	}
	if err == nil {
		err = rs.continueHistory(ctx, all)
	}
	if err == nil {
		err = rs.pauseTriggers(ctx)
	}
	if err == nil {
		// This one change of the catalog lets all nodes serve.
		err = rs.member.EditPlacement(ctx, func(t *placement.Table) error {
			t.Restoring = false
			return nil
		})
	}
	if err == nil {
		rs.cfg.Logger.Info("the restore is complete, and the cluster serves")
	}
	return err
}

// storedLedger is the ledger of a store, as a restored folder has it.
type storedLedger struct {
	Entries     backup.Ledger
	ForeignSalt string   // see ledgerSaltName
	Protections [][]byte // for decodeProtections
	History     branch.History
}

// readLedger returns what came after the backup. A folder that `muster backup` wrote has a ledger only once an erasure has reached it.
func (rs *Restorer) readLedger() (stored storedLedger, _ error) {
	entries, err := os.ReadFile(rs.path(ledgerName))
	if errors.Is(err, fs.ErrNotExist) && !rs.marker.InCluster() {
		err = nil
	}
	if err == nil {
		var fetched backup.Ledger
		fetched, err = rs.erasuresAtOrigin()
		entries = append(entries, fetched...)
	}
	var salt []byte
	if err == nil && rs.has(ledgerSaltName) {
		salt, err = os.ReadFile(rs.path(ledgerSaltName))
	}
	if err == nil && rs.has(protectionsName) {
		stored.Protections = make([][]byte, 1)
		stored.Protections[0], err = os.ReadFile(rs.path(protectionsName))
	}
	if err == nil && rs.has(historyName) {
		var text []byte
		text, err = os.ReadFile(rs.path(historyName))
		err = cmp.Or(err, json.Unmarshal(text, &stored.History))
	}
	if err != nil {
		return stored, fmt.Errorf("the contacts that were erased after the backup cannot be found: %w; restore it again", err)
	}
	return storedLedger{entries, string(salt), stored.Protections, stored.History}, nil
}

// removeFiles ends the restore of this folder. The ledger goes first: it must never be there without its salt.
func (rs *Restorer) removeFiles() error {
	for _, name := range []string{ledgerName, ledgerSaltName, protectionsName, historyName, originName, restoredName} {
		if err := errors.Join(os.RemoveAll(rs.path(name)), durable.Sync(rs.cfg.Dir)); err != nil {
			return err
		}
	}
	return nil
}

// branchFeeds starts a new branch in every feed. The transition numbers after the backup may have been given out before, for other
// transitions. A subscriber's position from that lost future is then refused instead of being misread.
func (rs *Restorer) branchFeeds(ctx context.Context) error {
	return rpc.ForGroups(rpc.AllGroups[:metaGroup], func(_ int, id groupID) error {
		_, err := branchCall.Call(ctx, rs.router, id, none{})
		return err
	})
}

func branchHere(ctx context.Context, g fsm.Replica, _ none) (none, error) {
	for base, s := range g.State.AllLive() {
		if s.Feed() == nil {
			continue
		}
		if err := g.ProposeLive(ctx, base, live.Branch()); err != nil {
			return none{}, err
		}
	}
	return none{}, nil
}
