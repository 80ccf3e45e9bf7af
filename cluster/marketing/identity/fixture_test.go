package identity_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/webhook"
)

// shop is a cluster with one base. Its clock moves on with each statement, and statements go to the nodes in turn.
type shop struct {
	*testing.T
	cluster *clustertest.Cluster
	dirs    []string
	store   string
	ahead   *atomic.Int64
	turn    int
}

func newShop(t *testing.T, nodes int, statements ...string) *shop {
	t.Parallel()
	s := &shop{T: t, store: filepath.Join(t.TempDir(), "store"), ahead: new(atomic.Int64)}
	for range nodes {
		s.dirs = append(s.dirs, t.TempDir())
	}
	s.start()
	s.cluster.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	s.do(statements...)
	return s
}

func (s *shop) now() int64 { return time.Now().UnixMilli() + s.ahead.Load() }

func (s *shop) start() {
	s.cluster = clustertest.Start(s.T, clustertest.Options{Nodes: len(s.dirs), OnDisk: true, Configure: func(i int, cfg *node.Config) {
		cfg.Dir = s.dirs[i]
		cfg.Clock = s.now
		cfg.TriggerGuard, _ = webhook.NewGuard([]string{"127.0.0.1:9"})
	}})
}

func (s *shop) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *shop) try(statement string) (string, error) {
	s.ahead.Add(10)
	defer s.ahead.Add(10)
	s.turn++
	running := s.cluster.Running()
	return s.cluster.Try(running[s.turn%len(running)], "shop", statement)
}

func (s *shop) do(statements ...string) (last string) {
	s.Helper()
	for _, statement := range statements {
		var err error
		if last, err = s.try(statement); err != nil {
			s.Fatalf("%s: %v", statement, err)
		}
	}
	return last
}

func (s *shop) want(statement string, rows ...string) {
	s.Helper()
	if got, want := s.do(statement), strings.Join(rows, "\n"); got != want {
		s.Fatalf("%s gives %q, want %q", statement, got, want)
	}
}

func (s *shop) wantSuppressed(statement string) {
	s.Helper()
	if _, err := s.try(statement); err == nil || !strings.Contains(err.Error(), "suppressed") {
		s.Errorf("%s: %v, want it refused as suppressed", statement, err)
	}
}

func (s *shop) registry(i int) identity.Registry {
	s.must(s.cluster.Node(i).SyncCatalog(s.Context()))
	return identity.Of(s.cluster.Node(i), s.cluster.Schema(i, "shop"))
}

// logIn links a device through the source called site.
func (s *shop) logIn(device, user string) {
	s.must(s.cluster.Node(0).SyncCatalog(s.Context()))
	w := s.cluster.Service(0).Sources()
	src := s.cluster.Node(0).Catalog().Source(s.cluster.Schema(0, "shop").Base, "site")
	who, err := w.Identify(s.Context(), src, []source.Sender{{User: user, Visitor: device, Time: s.now(), Earliest: s.now()}})
	s.must(err)
	s.must(w.Settle(s.Context(), src, who.Unsure))
}

func (s *shop) backUp() (id string) {
	done, err := s.cluster.Node(0).BackupToStore(s.Context(), s.store, false)
	s.must(err)
	return done.ID
}

func (s *shop) restore(id string) *shop {
	store, err := backup.Open(s.Context(), s.store)
	s.must(err)
	manifest, err := store.Manifest(s.Context(), id)
	s.must(err)
	restored := &shop{T: s.T, dirs: []string{s.TempDir()}, ahead: s.ahead}
	s.must(node.Restore(s.Context(), store, manifest, restored.dirs[0]))
	restored.start()
	return restored
}

// filesWith returns the files of all nodes that have a text.
func (s *shop) filesWith(text string) (paths []string) {
	for _, dir := range s.dirs {
		_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
			if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(text)) {
				paths = append(paths, path)
			}
			return nil
		})
	}
	return paths
}

// erases runs a statement, before which the disks have a text, and after which they do not.
func (s *shop) erases(statement, text string) {
	s.Helper()
	if s.filesWith(text) == nil {
		s.Fatalf("no file has %q before the erasure", text)
	}
	s.do(statement)
	s.wantGone(text)
}

func (s *shop) wantGone(text string) {
	s.Helper()
	if paths := s.filesWith(text); paths != nil {
		s.Errorf("%q is still in %q", text, paths)
	}
}
