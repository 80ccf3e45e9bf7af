package backups

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/branch"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/query/diag"
)

// A server cannot know whether it runs on a copy of its folder, so every server writes to the stores, each under its own run (package
// branch). A store shows the fork only once it has both histories. So a server stores its own at its start, and watches for others.

const (
	watchFoldersEvery = time.Second
	watchBucketsEvery = 30 * time.Second // their requests cost money
	runIDLength       = 12               // 60 bits
)

// branchWatch is what a Keeper knows of the branches in its stores.
type branchWatch struct {
	beginning wait.Mutex // guards hasRun
	hasRun    bool       // this process has begun one

	seen sync.Map // by location: a seenBranches
	busy sync.Map // the locations that watchStores is reading
}

type seenBranches struct {
	stored branch.Mark   // the own head that this node has last stored
	heads  []branch.Mark // those that the own history lacked
	others []branch.History
}

func (w *branchWatch) in(location string) seenBranches {
	found, _ := w.seen.Load(location)
	seen, _ := found.(seenBranches)
	return seen
}

// beginRun adds a run to the history. forgets may be empty.
func (n *localNode) beginRun(ctx context.Context, forgets string) error {
	run := branch.Run{Began: n.member.Clock(), Place: n.place(), Forgets: forgets}
	run.ID = strings.ToLower(rand.Text()[:runIDLength])
	if err := n.addToBackups(ctx, catalog.Backups{Run: run}); err != nil {
		return err
	}
	return n.host.SyncCatalog(ctx)
}

// place is the same on all nodes of a cluster.
func (n *localNode) place() string {
	if t := n.cat.Placement(); t != nil && n.marker.InCluster() {
		var addresses []string
		for _, m := range t.Nodes {
			addresses = append(addresses, m.Address)
		}
		return branch.ClusterPlace(addresses)
	}
	host, _ := os.Hostname() // the place only helps the operator
	dir, _ := filepath.Abs(n.cfg.Dir)
	return host + ":" + dir
}

// ensureRun begins the run of this process, unless it has one.
func (k *Keeper) ensureRun(ctx context.Context) (err error) {
	k.watch.beginning.Lock()
	defer k.watch.beginning.Unlock()
	if !k.watch.hasRun {
		err = k.beginRun(ctx, "")
		k.watch.hasRun = err == nil
	}
	return err
}

// joinStore precedes every write. It brings the history to a store, and returns the store under that history.
func (k *Keeper) joinStore(ctx context.Context, store *backup.Store, location string) (*backup.Store, error) {
	if err := k.ensureRun(ctx); err != nil {
		return nil, err
	}
	known := k.cat.Backups()
	if known.Run.ID == "" {
		return store, nil
	}
	heads, err := store.Heads(ctx, backup.Salt(known.Salt))
	if err != nil {
		return nil, err
	}
	seen := k.watch.in(location)
	if foreign := slices.DeleteFunc(slices.Clone(heads), known.History().Has); !slices.Equal(foreign, seen.heads) {
		seen.heads = foreign
		seen.others, err = k.readOtherBranches(ctx, store)
		if err != nil {
			return nil, err
		}
	}
	own := k.cat.Backups().History()
	if head := own.Head().Mark; head != seen.stored && !slices.Contains(heads, head) {
		if err := store.PutHistory(ctx, backup.Salt(known.Salt), own, heads); err != nil {
			return nil, err
		}
	}
	seen.stored = own.Head().Mark
	k.watch.seen.Store(location, seen)
	return store.UsedBy(own), nil
}

// joinStoreLazily is joinStore for the frequent writes. Once the store knows that the run has entries, watchStores updates their count.
func (k *Keeper) joinStoreLazily(ctx context.Context, store *backup.Store, location string) (*backup.Store, error) {
	known := k.cat.Backups()
	if stored := k.watch.in(location).stored; stored.ID == known.Run.ID && stored.Entries > 0 {
		return store.UsedBy(known.History()), nil
	}
	return k.joinStore(ctx, store, location)
}

// readOtherBranches also begins a new run if one of them was copied during the present run. It would else seem to be its successor.
func (k *Keeper) readOtherBranches(ctx context.Context, store *backup.Store) ([]branch.History, error) {
	all, err := store.Branches(ctx, backup.Salt(k.cat.Backups().Salt))
	if err != nil && !errors.Is(err, backup.ErrDamaged) { // that must not keep erasures out; verify names it
		return nil, err
	}
	// The catalog is read after the store, where another node may have put a history that this one lags behind.
	if err := k.host.SyncCatalog(ctx); err != nil {
		return nil, err
	}
	own := k.cat.Backups().History()
	others := slices.DeleteFunc(all, own.Contains)
	if branch.Find(others, own.Head().ID) != nil {
		return others, k.beginRun(ctx, "")
	}
	return others, nil
}

// startWatching does not wait for the stores.
func (k *Keeper) startWatching() {
	ctx := k.cfg.Running
	if !k.marker.InCluster() && k.cat.Backups().Salt != "" {
		_ = k.ensureRun(ctx) // the first write tries again
	}
	k.host.Go(func() {
		for k.host.Ready() != nil {
			if k.router.Sleep(ctx, restorePoll) != nil {
				return
			}
		}
		k.watchStores(ctx, anywhere)
	})
	k.host.Every(watchFoldersEvery, func() { k.watchStores(ctx, func(location string) bool { return !backup.IsURL(location) }) })
	k.host.Every(watchBucketsEvery, func() { k.watchStores(ctx, backup.IsURL) })
}

func anywhere(string) bool { return true }

// LeaveStores is for a node that stops. It shows a last time that this server has outlived its copies.
func (k *Keeper) LeaveStores(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	k.watchStores(ctx, func(location string) bool { return k.watch.in(location).stored.ID != "" })
}

// watchStores calls joinStore for some of the stores that this server has made backups in.
func (k *Keeper) watchStores(ctx context.Context, chosen func(location string) bool) {
	for _, s := range k.cat.Backups().Stores {
		if !k.isOwnNode(s.Node) || !chosen(s.Location) {
			continue
		}
		if _, isBusy := k.watch.busy.LoadOrStore(s.Location, true); isBusy {
			continue
		}
		limited, cancel := context.WithTimeout(ctx, ledgerTimeout)
		go func() { // a folder on a network may hang whatever the context says
			defer cancel()
			defer k.watch.busy.Delete(s.Location)
			_ = k.writeLedgerHere(limited, ledgerRequest{Writer: s.Node, Location: s.Location}) // an erasure says what is wrong
		}()
		<-limited.Done()
	}
}

// branchAlarms names the other branches, but for the idle ones that a later backup has left behind.
func (k *Keeper) branchAlarms() (alarms []string) {
	known := k.cat.Backups()
	for _, s := range known.Stores {
		for _, other := range k.watch.in(s.Location).others {
			own := known.History()
			since := own.Beyond(other)
			restoreWouldAsk := since.HasWritten() && !slices.ContainsFunc(since, func(r branch.Run) bool { return r.Backups > 0 })
			if own.Forgets(other) || other.IsIdleBeside(own) && !restoreWouldAsk {
				continue
			}
			alarms = append(alarms, fmt.Sprintf("another copy of the data folder has used the backups in %s, so their ledger has its branch %s beside this server's, %s; "+
				"if this is production, repeat here what was real there, and run: muster admin backup forget --store %[1]s --branch %[4]s",
				s.Location, other, known.Run.ID, other.Head().ID))
		}
	}
	slices.Sort(alarms)
	return slices.Compact(alarms)
}

// ForgetBranch declares another branch a copy. That ends its alarm, and restores no longer ask about it. Nothing is deleted.
func (k *Keeper) ForgetBranch(ctx context.Context, location, id string) error {
	if err := k.host.SyncCatalog(ctx); err != nil {
		return err
	}
	k.watchStores(ctx, func(known string) bool { return known == location })
	others := k.watch.in(location).others
	if other := branch.Find(others, id); k.cat.Backups().History().Contains(other) {
		return diag.New(diag.Name, diag.Span{}, "this node has seen no other branch %q in %s", id, location).
			WithHint("ask the node that has the alarm, with the store and the branch that it names")
	}
	if err := k.beginRun(ctx, id); err != nil {
		return err
	}
	k.cfg.Logger.Warn("a branch of the ledger is forgotten; restores leave its entries out", "store", location, "branch", id)
	k.watchStores(ctx, anywhere)
	return nil
}

// continueHistory makes a restored database the successor of the branches that it has applied, so that its first backup is no fork.
func (rs *Restorer) continueHistory(ctx context.Context, stored storedLedger) error {
	if len(stored.History) == 0 || stored.ForeignSalt != "" {
		return nil
	}
	const runsAtOnce = 256
	for runs := range slices.Chunk(stored.History.Beyond(rs.cat.Backups().History()), runsAtOnce) {
		if err := rs.addToBackups(ctx, catalog.Backups{Runs: runs}); err != nil {
			return err
		}
	}
	return rs.beginRun(ctx, "")
}
