//go:build !quick

package node_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/node/internal/backups"
)

// database is a node with a store of backups.
type database struct {
	*clustertest.Cluster
	t     *testing.T
	store string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, dir, store string) database {
	configure := func(_ int, cfg *node.Config) { cfg.Dir = dir }
	return database{clustertest.Start(t, clustertest.Options{Nodes: 1, OnDisk: true, Configure: configure}), t, store}
}

// newDatabase has the contacts ann and bob in each of the bases shop and blog.
func newDatabase(t *testing.T) database {
	t.Parallel()
	d := start(t, t.TempDir(), filepath.Join(t.TempDir(), "store"))
	for _, base := range []string{"shop", "blog"} {
		d.Ask(0, "", "CREATE BASE "+base+" WITH (spread = 4)")
		d.Ask(0, base, "UPSERT CONTACT 'ann' SET n = 1")
		d.Ask(0, base, "UPSERT CONTACT 'bob' SET n = 2")
	}
	return d
}

func (d database) backUp() (id string) {
	done, err := d.Node(0).BackupToStore(d.t.Context(), d.store, false)
	must(d.t, err)
	return done.ID
}

func (d database) open(id string) (*backup.Store, *backup.Manifest) {
	store, err := backup.Open(d.t.Context(), d.store)
	must(d.t, err)
	manifest, err := store.Manifest(d.t.Context(), id)
	must(d.t, err)
	return store, manifest
}

func (d database) restore(id string) database {
	store, manifest := d.open(id)
	dir := d.t.TempDir()
	must(d.t, backups.Restore(d.t.Context(), store, manifest, dir))
	return start(d.t, dir, d.store)
}

func (d database) wantContacts(base string, want ...string) {
	d.t.Helper()
	if got := strings.Fields(d.Ask(0, base, "SELECT id FROM contacts ORDER BY id")); !slices.Equal(got, want) {
		d.t.Errorf("%s has %q, want %q", base, got, want)
	}
}

func TestRestoreRepeatsOnlyLaterErasures(t *testing.T) {
	d := newDatabase(t)
	before := d.backUp()
	d.Ask(0, "shop", "DELETE CONTACT 'ann' NOW")
	d.Ask(0, "shop", "DELETE CONTACT 'bob'") // no erasure
	d.Ask(0, "shop", "UPSERT CONTACT 'ann' SET n = 3")
	after := d.backUp()

	older := d.restore(before)
	older.wantContacts("shop", "bob")
	older.wantContacts("blog", "ann", "bob")
	d.restore(after).wantContacts("shop", "ann")
}

func TestRestoreOfOneBaseRepeatsItsErasures(t *testing.T) {
	d := newDatabase(t)
	id := d.backUp()
	d.Ask(0, "blog", "DELETE CONTACT 'bob' NOW")
	store, manifest := d.open(id)
	dir := t.TempDir()
	must(t, backups.RestoreBase(t.Context(), store, manifest, "blog", dir))
	restored := start(t, dir, d.store)
	restored.wantContacts("blog", "ann")
	if _, err := restored.Try(0, "shop", "COUNT"); err == nil {
		t.Error("the other base was restored too")
	}
}

func TestRestoreRepeatsLaterSuppressions(t *testing.T) {
	d := newDatabase(t)
	sch := d.Schema(0, "shop")
	lifted, added := []node.AttributeValue{{Attribute: "id", Value: "cy"}}, []node.AttributeValue{{Attribute: "id", Value: "dee"}}
	must(t, d.Node(0).Suppress(t.Context(), sch, lifted))
	id := d.backUp()
	must(t, d.Node(0).Unsuppress(t.Context(), sch, lifted))
	must(t, d.Node(0).Suppress(t.Context(), sch, added))

	restored := d.restore(id)
	restored.Ask(0, "shop", "UPSERT CONTACT 'cy' SET n = 1")
	restored.Try(0, "shop", "UPSERT CONTACT 'dee' SET n = 1")
	restored.wantContacts("shop", "ann", "bob", "cy")
}

// eraseWithoutStore erases ann, which must fail because the store does not learn of it.
func eraseWithoutStore(t *testing.T, try func(int, string, string) (string, error)) {
	t.Helper()
	if _, err := try(0, "shop", "DELETE CONTACT 'ann' NOW"); err == nil || !strings.Contains(err.Error(), "has not reached every store") {
		t.Errorf("the erasure ended with %v", err)
	}
}

func TestRestoredCopyLeavesTheOriginalsStoreAlone(t *testing.T) {
	d := newDatabase(t)
	id := d.backUp()
	eraseWithoutStore(t, d.restore(id).Try)
	d.restore(id).wantContacts("shop", "ann", "bob")
}

func TestStoreThatWasAwayGetsTheErasuresItMissed(t *testing.T) {
	d := newDatabase(t)
	id := d.backUp()
	must(t, os.Rename(d.store, d.store+".away"))
	eraseWithoutStore(t, d.Try)
	if got := d.Node(0).StoresWithoutErasures(t.Context()); !slices.Equal(got, []string{d.store}) {
		t.Errorf("the stores without erasures are %q", got)
	}
	must(t, os.Rename(d.store+".away", d.store))
	d.Ask(0, "blog", "DELETE CONTACT 'bob' NOW")
	d.restore(id).wantContacts("shop", "bob")
}

func TestErasureOfABaseFailsWhileAStoreLacksIt(t *testing.T) {
	d := newDatabase(t)
	d.backUp()
	must(t, os.Rename(d.store, d.store+".away"))
	for range 2 { // the second finds no base
		if _, err := d.Try(0, "", "DROP BASE IF EXISTS shop NOW"); err == nil || !strings.Contains(err.Error(), "has not reached every store") {
			t.Errorf("the erasure ended with %v", err)
		}
	}
	must(t, os.Rename(d.store+".away", d.store))
	d.backUp()
	d.Ask(0, "", "DROP BASE IF EXISTS shop NOW")
}
