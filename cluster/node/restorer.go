package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog/placement"
	"github.com/musterdb/muster/cluster/internal/durable"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/query/diag"
)

// What is restored must branch its feeds and repeat the erasures since the backup, before a client or a trigger sees it and before
// time moves a live segment. A node that is alone does that while it opens. In a cluster the catalog's leader does, and all nodes
// wait while the placement is Restoring. Both begin again if they are cut off.

const (
	storedLedgerCall nodeCall[none, storedLedger]     = "stored-ledger"
	branchCall       groupCall[none, none]            = "branch-feeds"
	findErasedCall   groupCall[erasedQuery, [][]byte] = "find-erased"
	findAliasesCall  groupCall[erasedQuery, [][]byte] = "find-aliases"
)

// restoredName is an empty file in a folder that was made of a backup, until the restore is complete.
const restoredName = "restored"

const (
	// restorePoll is how often a member looks whether the restore of its cluster is complete.
	restorePoll = 50 * time.Millisecond
	// restoreRetry is the pause after which the catalog's leader tries again to complete it.
	restoreRetry = 200 * time.Millisecond
)

// restorer is the part of a Node that completes a restore.
type restorer struct {
	node     *Node
	complete chan struct{}          // nil unless the node has started as a member with a restored folder
	problem  atomic.Pointer[string] // why this node, as the catalog's leader, has last failed
}

func (rs *restorer) serve() {
	storedLedgerCall.Handle(rs.node.router, func(context.Context, none) (storedLedger, error) { return rs.readLedger() })
	handleGroup(rs.node, branchCall, rs.branchHere)
	handleGroup(rs.node, findErasedCall, findErasedHere)
	handleGroup(rs.node, findAliasesCall, findAliasesHere)
}

func (rs *restorer) path(name string) string { return filepath.Join(rs.node.cfg.Dir, name) }

func (rs *restorer) has(name string) bool {
	_, err := os.Stat(rs.path(name))
	return rs.node.cfg.Dir != "" && !errors.Is(err, fs.ErrNotExist)
}

// start completes the restore of a node that is alone, or begins to wait for that of its cluster.
func (rs *restorer) start() error {
	n := rs.node
	switch {
	case !n.marker.InCluster():
		return rs.completeAlone(n.running)
	case rs.has(restoredName):
		rs.complete = make(chan struct{})
		n.upkeep.loops.Go(func() { rs.awaitCluster(n.upkeep.ctx) })
	}
	return nil
}

func (rs *restorer) completeAlone(ctx context.Context) error {
	if rs.has(restoredName) {
		if err := rs.branchFeeds(ctx); err != nil {
			return err
		}
		rs.node.delivery.warnOfRestoredTriggers()
	} else if !rs.has(ledgerName) { // the release before leaves the ledger alone if it is cut off
		return nil
	}
	stored, err := rs.readLedger()
	if err == nil {
		err = rs.replayErasures(ctx, stored)
	}
	if err != nil {
		return err
	}
	return rs.removeFiles()
}

func (rs *restorer) awaitCluster(ctx context.Context) {
	n := rs.node
	for rs.pending() {
		if n.sleep(ctx, restorePoll) != nil {
			return
		}
	}
	if err := rs.removeFiles(); err != nil {
		n.cfg.Logger.Warn("the files of the restore could not be deleted; the next start does that", "err", err)
	}
	n.delivery.warnOfRestoredTriggers()
	close(rs.complete)
}

// afterwards calls f at once, or in the background when the restore of the cluster is complete.
func (rs *restorer) afterwards(f func()) {
	if rs.complete == nil {
		f()
		return
	}
	u := rs.node.upkeep
	u.loops.Go(func() {
		select {
		case <-rs.complete:
			f()
		case <-u.ctx.Done():
		}
	})
}

func (rs *restorer) pending() bool {
	t := rs.node.cat.Placement()
	return t != nil && t.Restoring && rs.node.marker.InCluster()
}

// refusal says why the cluster does not serve yet, or is nil.
func (rs *restorer) refusal() error {
	if !rs.pending() {
		return nil
	}
	why := "the cluster is restored from a backup, and serves once all its nodes run and have erased the contacts that were erased since"
	if problem := rs.problem.Load(); problem != nil {
		why += ": " + *problem
	}
	return diag.New(diag.Unavailable, diag.Span{}, "%s", why).
		WithHint("start every node on the folder that the same plan has restored for it; if one is lost, make a new plan").Because(diag.Recovering)
}

// lead completes the restore of a cluster, for as long as this node leads the catalog.
func (rs *restorer) lead(ctx context.Context) {
	n := rs.node
	defer rs.problem.Store(nil)
	for ; rs.pending() && ctx.Err() == nil; _ = n.sleep(ctx, restoreRetry) {
		err := rs.completeCluster(ctx)
		if err == nil || ctx.Err() != nil {
			continue
		}
		if before := rs.problem.Swap(new(err.Error())); before == nil || *before != err.Error() {
			n.cfg.Logger.Warn("the restore is not complete yet; it is tried again", "err", err)
		}
	}
}

func (rs *restorer) completeCluster(ctx context.Context) error {
	n := rs.node
	if err := n.SyncCatalog(ctx); err != nil || !rs.pending() {
		return err
	}
	// Each node has read the ledger at another time, so any may know an erasure that the others do not.
	var all storedLedger
	for _, m := range n.cat.Placement().Nodes {
		stored, err := storedLedgerCall.Call(ctx, n.router, m.ID, none{})
		if err != nil {
			return fmt.Errorf("%s does not answer: %w", m.Name, err)
		}
		all.Entries, all.ForeignSalt = append(all.Entries, stored.Entries.Without(all.Entries)...), max(all.ForeignSalt, stored.ForeignSalt)
	}
	rs.problem.Store(nil)
	err := n.tidy(ctx, math.MaxInt64) // nobody is building anything, and the groups may be at an older version
	if err == nil {
		err = rs.branchFeeds(ctx)
	}
	if err == nil {
		err = rs.replayErasures(ctx, all)
	}
	if err == nil {
		err = n.member.EditPlacement(ctx, func(t *placement.Table) error {
			t.Restoring = false
			return nil
		})
	}
	if err == nil {
		n.cfg.Logger.Info("the restore is complete, and the cluster serves")
	}
	return err
}

// storedLedger is the ledger of a store, as a restored folder has it.
type storedLedger struct {
	Entries     backup.Ledger
	ForeignSalt string // see ledgerSaltName
}

// readLedger returns nothing of a folder that `muster backup` wrote, which has no ledger.
func (rs *restorer) readLedger() (stored storedLedger, _ error) {
	entries, err := os.ReadFile(rs.path(ledgerName))
	if errors.Is(err, fs.ErrNotExist) && !rs.node.marker.InCluster() {
		return stored, nil
	}
	var salt []byte
	if err == nil && rs.has(ledgerSaltName) {
		salt, err = os.ReadFile(rs.path(ledgerSaltName))
	}
	if err != nil {
		return stored, fmt.Errorf("the contacts that were erased after the backup cannot be found: %w; restore it again", err)
	}
	return storedLedger{entries, string(salt)}, nil
}

// removeFiles ends the restore of this folder. The ledger goes first: it must never be there without its salt.
func (rs *restorer) removeFiles() error {
	for _, name := range []string{ledgerName, ledgerSaltName, restoredName} {
		if err := errors.Join(os.RemoveAll(rs.path(name)), durable.Sync(rs.node.cfg.Dir)); err != nil {
			return err
		}
	}
	return nil
}

// branchFeeds tells the feeds that their next numbers may have been given out before, so that they refuse the positions which are
// newer than the backup.
func (rs *restorer) branchFeeds(ctx context.Context) error {
	if rs.node.live.derivation() == 1 {
		return nil
	}
	return forGroups(rpc.AllGroups[:metaGroup], func(_ int, id groupID) error {
		_, err := branchCall.Call(ctx, rs.node.router, id, none{})
		return err
	})
}

func (*restorer) branchHere(ctx context.Context, g *dataGroup, _ none) (none, error) {
	for base, s := range g.sm.AllLive() {
		if s.Feed() == nil {
			continue
		}
		if _, err := settle(g.Propose(ctx, liveProposal(base, live.Branch()))); err != nil {
			return none{}, err
		}
	}
	return none{}, nil
}
