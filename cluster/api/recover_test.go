package api

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// folder is a data folder that a test stops, damages and starts again.
type folder struct {
	t   *testing.T
	dir string
}

// with starts the folder, carries out statements over a base, each of which must succeed, and stops it.
func (f folder) with(recover bool, base string, statements ...string) (answers []string) {
	f.t.Helper()
	n := fixture.OpenNode(f.t, node.Config{Dir: f.dir, Recover: recover})
	s := New(n, Config{}).Local()
	for _, text := range statements {
		answers = append(answers, mustAsk(f.t, s, base, text))
	}
	if err := n.Close(context.Background()); err != nil {
		f.t.Fatal(err)
	}
	return answers
}

// refused starts the folder twice and wants both starts refused with all of the words.
func (f folder) refused(words ...string) {
	f.t.Helper()
	for range 2 { // a start that is refused changes nothing that the next one looks at
		n, err := node.Open(node.Config{Dir: f.dir})
		if err == nil {
			f.t.Fatal(errors.Join(errors.New("the folder was opened"), n.Close(context.Background())))
		}
		for _, w := range words {
			if !strings.Contains(err.Error(), w) {
				f.t.Fatalf("%v\ndoes not say %q", err, w)
			}
		}
	}
}

// forget takes away what tells a start how far the groups were: a folder of before there was that has none.
func forget(t *testing.T, dir string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*", "reached"))
	if err != nil || len(names) == 0 {
		t.Fatalf("%d files, %v", len(names), err)
	}
	for _, name := range names {
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
}

// TestOlderCatalog: a base that the groups hold is not deleted because a catalog does not know it, and comes back.
func TestOlderCatalog(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node many times")
	}
	t.Parallel()
	f := folder{t, t.TempDir()}
	f.with(false, "", "CREATE BASE old")
	backup := copied(t, f.dir)
	f.with(false, "", "CREATE BASE fresh")
	f.with(false, "fresh", "UPSERT CONTACT 'c1' SET country = 'PL'", "UPSERT CONTACT 'c2' SET country = 'DE'", "CREATE STATIC SEGMENT pl AS country = 'PL'")
	newest := copied(t, f.dir)

	put(t, f.dir, backup, "meta")
	f.refused("meta", "is older than the rest", "whole data folder", "--recover")
	forget(t, f.dir)
	f.refused("older", `"fresh"`, "whole folder", "--recover")
	put(t, f.dir, newest, "meta") // one way out
	if got := f.with(false, "fresh", "COUNT TRUE"); got[0] != "2" {
		t.Errorf("%s contacts after the right catalog was put back", got)
	}

	put(t, f.dir, backup, "meta")
	f.refused("older")
	got := f.with(true, "fresh", "COUNT country = 'PL'", "COUNT IN SEGMENT recovered_1", "CREATE BASE next") // the other
	if strings.Join(got[:2], " ") != "1 1" {
		t.Errorf("the base came back with %q", got)
	}
	got = f.with(false, "next", "COUNT TRUE", "UPSERT CONTACT 'n' SET x = 1", "COUNT TRUE")
	if got[0] != "0" || got[2] != "1" {
		t.Errorf("a base that was made after that answers %q", got)
	}
	if got := f.with(false, "fresh", "COUNT TRUE"); got[0] != "2" {
		t.Errorf("%s contacts at the start after", got)
	}
}

// TestOlderSchema: what is new never shows data of what an older catalog has forgotten.
func TestOlderSchema(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node many times")
	}
	t.Parallel()
	f := folder{t, t.TempDir()}
	f.with(false, "", "CREATE BASE b")
	f.with(false, "b", "CREATE ATTRIBUTE country TEXT", "UPSERT CONTACT 'c1' SET country = 'PL'", "CREATE SEGMENT pl AS country = 'PL'", "CREATE LIST l ('x')")
	backup := copied(t, f.dir)
	f.with(false, "b", "CREATE ATTRIBUTE password TEXT", "CREATE EVENT purchase (amount DECIMAL(2))",
		"UPSERT CONTACT 'c1' SET password = 'hunter2'", "TRACK purchase FOR 'c1' (amount = 5)")
	put(t, f.dir, backup, "meta")
	forget(t, f.dir)
	f.refused("older", "password", "purchase")
	got := f.with(true, "b", "CREATE ATTRIBUTE nickname TEXT", "SELECT nickname, password FROM contacts", "CREATE EVENT email_open (n INT)",
		"COUNT DID email_open", "COUNT DID purchase[amount = 5]", "COUNT IN SEGMENT pl", "COUNT 'x' IN LIST l")
	if want := "null | hunter2 0 1 1 1"; strings.Join([]string{got[1], got[3], got[4], got[5], got[6]}, " ") != want {
		t.Errorf("after taking over what the groups know: %q", got)
	}
}

// TestOlderDrop: what was dropped stays dropped under a catalog that still has it.
func TestOlderDrop(t *testing.T) {
	if testing.Short() {
		t.Skip("it restarts a node many times")
	}
	t.Parallel()
	f := folder{t, t.TempDir()}
	f.with(false, "", "CREATE BASE a", "CREATE BASE b")
	f.with(false, "b", "CREATE ATTRIBUTE x INT", "CREATE ATTRIBUTE y INT", "UPSERT CONTACT 'c1' SET x = 1, y = 1")
	f.with(false, "a", "UPSERT CONTACT 'c1' SET x = 1")
	backup := copied(t, f.dir)
	f.with(false, "b", "DROP ATTRIBUTE x", "DROP BASE a", "CREATE BASE short")
	f.with(false, "short", "UPSERT CONTACT 'c1' SET x = 1", "DROP BASE short")
	put(t, f.dir, backup, "meta")
	forget(t, f.dir)
	f.refused("older", `"a" was dropped`, "number 3")
	got := f.with(true, "b", "SHOW BASES", "COUNT y = 1", "CREATE BASE more")
	if strings.Contains(got[0], "a |") || got[1] != "1" {
		t.Errorf("%q", got)
	}
	if got := f.with(false, "more", "UPSERT CONTACT 'c1' SET x = 1", "COUNT TRUE"); got[1] != "1" {
		t.Errorf("a base that was made after that has %s contacts", got[1])
	}
}
