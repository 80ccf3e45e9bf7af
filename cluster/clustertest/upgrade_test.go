package clustertest

import (
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// markerOf returns the path and the fields of the marker in a data folder.
func markerOf(t *testing.T, dir string) (path string, fields map[string]any) {
	t.Helper()
	path = filepath.Join(dir, "muster.json")
	text, err := os.ReadFile(path)
	if err := errors.Join(err, json.Unmarshal(text, &fields)); err != nil {
		t.Fatal(err)
	}
	return path, fields
}

// The members wait before they open a replica, so only their markers need to be old.
func TestMembersBelowTheFloorWaitForAll(t *testing.T) {
	testseed.SkipIfQuick(t)
	const oldFormat = 17.0
	var lobbies [3]node.Lobby
	c := Start(t, Options{Nodes: 3, OnDisk: true, Configure: func(i int, cfg *node.Config) {
		cfg.Cluster.Lobby = &lobbies[i]
	}})
	if _, err := c.Node(0).CreateBase(t.Context(), "shop", schema.BaseOptions{Spread: 1}); err != nil {
		t.Fatal(err)
	}
	c.KillAll()
	for i := range lobbies {
		path, fields := markerOf(t, c.Dir(i))
		fields["format"] = oldFormat
		text, err := json.Marshal(fields)
		if err := errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}

	var starts sync.WaitGroup
	defer starts.Wait()
	for i := range 2 {
		starts.Go(func() {
			if err := c.TryRestart(i); err != nil {
				t.Error(err)
			}
		})
	}
	for i := range 2 {
		waitsForLast := func() bool {
			why := lobbies[i].Why()
			return why != nil && strings.HasSuffix(why.Msg, "waits for n3 (no answer)")
		}
		if !fixture.Eventually(func() bool { return waitsForLast() || c.Node(i) != nil }) || c.Node(i) != nil {
			t.Fatalf("%s does not wait for the last node: %v", Name(i), lobbies[i].Why())
		}
		if _, fields := markerOf(t, c.Dir(i)); fields["format"] != oldFormat {
			t.Errorf("%s has no way back: its folder has format %v", Name(i), fields["format"])
		}
	}
	if _, err := lobbies[0].Init(t.Context(), node.Operation{Op: "init", Force: true}); err == nil {
		t.Error("a member that waits has begun a second cluster")
	}

	c.Restart(2)
	starts.Wait()
	c.Settle()
	for i := range lobbies {
		if err := c.Node(i).SyncCatalogAsAsked(t.Context()); err != nil {
			t.Error(err)
		}
		if _, exists := c.Node(i).Catalog().Base("shop"); !exists {
			t.Errorf("%s lacks the base", Name(i))
		}
	}
}

func TestAnOlderBackupIsMigratedInARestoredCluster(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		receiver := fixture.NewReceiver(t, func(http.ResponseWriter, *http.Request) {})
		c := Start(t, Options{Nodes: 1, Alone: true, OnDisk: true, Receiver: receiver, Configure: func(_ int, cfg *node.Config) {
			cfg.ManualFinalize = true
			marker := []byte(`{"product": "muster", "format": 18}`)
			if err := errors.Join(os.MkdirAll(cfg.Dir, 0o700), os.WriteFile(filepath.Join(cfg.Dir, "muster.json"), marker, 0o600)); err != nil {
				t.Fatal(err)
			}
		}})
		writerOfMails := func(n *node.Node) schema.Writer {
			sch, _ := n.Catalog().Base("shop")
			ev, _ := sch.Event("sent")
			return ev.Meaning.Writer
		}
		c.createLiveShop(1)
		c.Ask(0, "shop", "CREATE EVENT sent (step INT)")
		c.Ask(0, "shop", "CREATE TRIGGER hook ON SEGMENT big ENTERED POST '"+receiver.URL+"' WITH (record = sent)")
		if got := writerOfMails(c.Node(0)); got != "" {
			t.Fatalf("the backup has the writer %q already", got)
		}
		store := t.TempDir()
		c.backUp(0, store)
		c.KillAll()

		r := planCluster(t, store, nil, 3)
		r.opt.Configure = func(_ int, cfg *node.Config) { cfg.ManualFinalize = true } // so only the restore can raise the version
		for i := range 3 {
			r.restore(i, r.Dir(i))
			r.Restart(i)
		}
		r.awaitRestore()
		if got := writerOfMails(r.Node(0)); got != schema.WrittenByTrigger {
			t.Errorf("the writer of the recorded mails is %q", got)
		}
	})
}
