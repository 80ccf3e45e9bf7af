package clustertest

import (
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// branching is a shop with the contacts a to d, and a backup. d has unsubscribed since.
type branching struct {
	*Cluster
	test         *testing.T
	store, first string
}

func withBranches(t *testing.T, nodes int, play func(b *branching)) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		b := &branching{test: t, store: t.TempDir()}
		b.Cluster = Start(t, Options{Nodes: nodes, Alone: nodes == 1, OnDisk: true})
		b.Ask(0, "", "CREATE BASE shop WITH (spread = 1)")
		for _, id := range []string{"a", "b", "c", "d"} {
			b.Ask(0, "shop", "UPSERT CONTACT '"+id+"' SET email = '"+id+"@example.com'")
		}
		b.Ask(0, "shop", "CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
		b.first = b.backUp(0, b.store).ID
		b.Ask(0, "shop", "UNSUBSCRIBE CONTACT 'd' FROM mail")
		time.Sleep(2 * time.Second)
		play(b)
	})
}

// snapshot is consistent, since nothing runs while the test does.
func (b *branching) snapshot(dir string) string {
	to := b.test.TempDir()
	b.must(os.CopyFS(to, os.DirFS(dir)))
	return to
}

// restartOn puts a snapshot of all folders in their place, and returns what was there.
func (b *branching) restartOn(snapshot string) (replaced string) {
	b.KillAll()
	replaced = b.snapshot(b.dir)
	b.copyFolder(snapshot, b.dir)
	var starting sync.WaitGroup
	for i := range b.members {
		starting.Go(func() { b.Restart(i) })
	}
	starting.Wait()
	fixture.Await(b.test, "the server is ready", func() bool { return b.Node(0).Ready() == nil })
	return replaced
}

func (b *branching) serve(dir string) *Cluster {
	return Start(b.test, Options{Nodes: 1, Alone: true, OnDisk: true, Configure: func(_ int, cfg *node.Config) { cfg.Dir = dir }})
}

func (b *branching) open() *backup.Store {
	store, err := backup.Open(b.test.Context(), b.store)
	b.must(err)
	return store
}

func (b *branching) tryRestore(id, branches string) (dir string, warnings []string, _ error) {
	ctx, store := b.test.Context(), b.open().Choosing(branches)
	m, err := store.Manifest(ctx, id)
	if err != nil {
		return "", nil, err
	}
	dir = b.test.TempDir()
	warnings, _ = node.RestoreWarnings(ctx, store, m, nil)
	return dir, warnings, node.Restore(ctx, store, m, dir)
}

func (b *branching) restores(id, branches, reachable, warning string) {
	b.test.Helper()
	dir, warnings, err := b.tryRestore(id, branches)
	b.must(err)
	if !strings.Contains(strings.Join(warnings, "\n"), warning) {
		b.test.Errorf("the warnings %q lack %q", warnings, warning)
	}
	restored := b.serve(dir)
	defer restored.KillAll()
	restored.want(0, "SELECT id FROM contacts WHERE REACHABLE BY mail ORDER BY id", strings.ReplaceAll(reachable, " ", "\n"))
}

func (b *branching) asks(id string, branches ...string) {
	b.test.Helper()
	_, _, err := b.tryRestore(id, "")
	for _, branch := range branches {
		wantRefusal(b.test, err, branch)
	}
}

// branch checks the alarm, and returns the id of the server's branch.
func (c *Cluster) branch(hasAlarm bool) string {
	c.t.Helper()
	time.Sleep(2 * time.Second)
	if st := c.Node(0).Status(); alarmWith(st, "another copy of the data folder") != hasAlarm {
		c.t.Errorf("the alarms are %q", st.Alarms)
	}
	return c.Node(0).Catalog().Backups().Run.ID
}

func TestSnapshotOfAClusterAtTheSamePaths(t *testing.T) {
	testseed.SkipIfQuick(t)
	withBranches(t, 3, func(b *branching) {
		original := b.restartOn(b.snapshot(b.dir))
		b.Ask(0, "shop", "DELETE CONTACT 'a' NOW")
		b.Ask(1, "shop", "UNSUBSCRIBE CONTACT 'b' FROM mail")
		copied := b.branch(false)
		b.restartOn(original)
		production := b.branch(true)
		b.asks("", production, copied, "1 erased contact")
		b.restores("", production, "a b c", "is not applied")
		b.Ask(2, "shop", "UNSUBSCRIBE ADDRESS 'other@example.com' FROM mail")
		later := b.backUp(0, b.store).ID
		b.restores(later, production+","+copied, "c", "")
	})
}

func TestSnapshotOfARunningServer(t *testing.T) {
	withBranches(t, 1, func(b *branching) {
		test := b.serve(b.snapshot(b.Dir(0)))
		test.Ask(0, "", "DROP BASE shop NOW")
		test.backUp(0, b.store)
		production, copied := b.branch(true), test.branch(true)
		if dropped, err := b.open().Prune(b.test.Context(), 1); err != nil || len(dropped) > 0 {
			b.test.Errorf("the copy's backup has pushed out %q: %v", dropped, err)
		}
		b.asks("", production, copied)
		b.asks(b.first, production, copied, "1 erased base")
		wantRefusal(b.test, node.ForgetBranch(b.test.Context(), b.Node(0), b.store, production), "no other branch")
		b.must(node.ForgetBranch(b.test.Context(), b.Node(0), b.store, copied))
		b.branch(false)
		b.restores("", "", "a b c", "1 erased base")
		b.backUp(0, b.store)
		if dropped, err := b.open().Prune(b.test.Context(), 1); err != nil || len(dropped) != 2 {
			b.test.Errorf("after the branch is forgotten, a pruning drops %q: %v", dropped, err)
		}
	})
}

func TestServerGoesBackToASnapshot(t *testing.T) {
	testseed.SkipIfQuick(t)
	withBranches(t, 1, func(b *branching) {
		snapshot := b.snapshot(b.dir)
		b.Ask(0, "shop", "DELETE CONTACT 'a' NOW")
		lost := b.Node(0).Catalog().Backups().Run.ID
		b.restartOn(snapshot)
		b.Ask(0, "shop", "DELETE CONTACT 'b' NOW")
		present := b.branch(true)
		b.asks("", lost, present)
		b.restores("", present, "c", "")
		b.restores("", lost, "b c", "is not applied")
	})
}

func TestMovedAndRestoredServersContinueTheLedger(t *testing.T) {
	testseed.SkipIfQuick(t)
	withBranches(t, 1, func(b *branching) {
		before := b.branch(false)
		b.Stop(0)
		moved := b.serve(b.snapshot(b.Dir(0)))
		moved.erase(0, "a", false)
		moved.branch(false)
		moved.KillAll()
		b.restores("", "", "b c", "--branch "+before)
		b.restores("", before, "a b c", "is not applied")

		successor := b.serve(restore(b.test, b.store, ""))
		successor.backUp(0, b.store)
		successor.erase(0, "b", false)
		successor.branch(false)
		b.restores(b.first, "", "c", "")
	})
}

func TestIdleCopyRaisesNoAlarm(t *testing.T) {
	withBranches(t, 1, func(b *branching) {
		b.serve(b.snapshot(b.Dir(0)))
		b.branch(false)
		b.restores("", "", "a b c", "")
		b.backUp(0, b.store)
		if dropped, err := b.open().Prune(b.test.Context(), 1); err != nil || !slices.Contains(dropped, b.first) {
			b.test.Errorf("a pruning drops %q: %v", dropped, err)
		}
	})
}
