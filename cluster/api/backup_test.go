package api

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestBackupWhileWriting takes backups while contacts, attributes and events come in one after the other. Each backup opens
// as it is and holds all that was answered before it began, and nothing without what came before.
func TestBackupWhileWriting(t *testing.T) {
	testseed.SkipIfQuick(t)
	n, s := reopen(t, nil, damageConfig(t.TempDir()))
	mustAsk(t, s, "", "CREATE BASE shop")
	mustDo(t, s, "CREATE EVENT buy (n INT)")
	var answered atomic.Int64
	var stop atomic.Bool
	var writing sync.WaitGroup
	writing.Go(func() {
		for i := int64(1); !stop.Load(); i++ {
			for _, text := range []string{fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", i, i), fmt.Sprintf("TRACK buy FOR 'c%d' (n = %d)", i, i), fmt.Sprintf("CREATE ATTRIBUTE a%d INT", i)} {
				if _, err := do(s, text); err != nil {
					t.Error(err)
					return
				}
			}
			answered.Store(i)
		}
	})
	for answered.Load() < 20 {
		time.Sleep(time.Millisecond)
	}
	var dirs []string
	var least []int64
	for i := range 3 {
		dir := filepath.Join(t.TempDir(), fmt.Sprint("backup", i))
		least = append(least, answered.Load())
		if err := s.Backup(t.Context(), dir); err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, dir)
	}
	stop.Store(true)
	writing.Wait()
	if err := s.Backup(t.Context(), dirs[0]); err == nil || !strings.Contains(err.Error(), "not empty") {
		t.Errorf("a backup over another: %v", err)
	}
	if err := n.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	for i, dir := range dirs {
		for range 2 { // also after a stop
			n, s := reopen(t, nil, node.Config{Dir: dir})
			var contacts, top, events, attributes int64
			scanRow(t, mustDo(t, s, "SELECT count(*), max(n) FROM contacts"), &contacts, &top)
			scanRow(t, mustDo(t, s, "SELECT count(*) FROM buy"), &events)
			attributes = int64(strings.Count(mustDo(t, s, "SHOW ATTRIBUTES"), "\na"))
			if contacts < least[i] || contacts != top || events != contacts && events != contacts-1 || attributes > events || attributes < events-1 {
				t.Errorf("backup %d: %d contacts up to %d, %d events, %d attributes; %d were answered", i, contacts, top, events, attributes, least[i])
			}
			if got := mustDo(t, s, "CREATE ATTRIBUTE brand_new TEXT") + mustDo(t, s, "COUNT brand_new IS NOT NULL") + mustDo(t, s, "DROP ATTRIBUTE brand_new"); !strings.Contains(got, "0") {
				t.Errorf("backup %d: a new attribute: %s", i, got)
			}
			if err := n.Close(context.Background()); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestCopyWhileWriting copies the folder of a node that is written to, as an operator should not. The copy is refused, or whole.
func TestCopyWhileWriting(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	live := t.TempDir()
	n, s := reopen(t, nil, damageConfig(live))
	mustAsk(t, s, "", "CREATE BASE shop")
	var stop atomic.Bool
	var written atomic.Int64
	var writing sync.WaitGroup
	writing.Go(func() {
		for i := int64(1); !stop.Load(); i++ {
			if _, err := do(s, fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", i, i)); err != nil {
				t.Error(err)
				return
			}
			written.Store(i)
		}
	})
	refused, torn := 0, 0
	for range 6 {
		for before := written.Load(); written.Load() < before+50; {
			time.Sleep(time.Millisecond)
		}
		dir := t.TempDir()
		names, _ := os.ReadDir(live)
		for _, e := range names { // as slowly as a folder of some gigabytes
			if e.IsDir() {
				put(t, dir, live, e.Name())
			}
			awaitReached(t, n, live)
		}
		text, err := os.ReadFile(filepath.Join(live, "muster.json"))
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, "muster.json"), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		other, err := node.Open(damageConfig(dir))
		if err != nil {
			refused++
			continue
		}
		var contacts, top int64
		scanRow(t, mustDo(t, New(other, Config{}).Local(), "SELECT count(*), max(n) FROM contacts"), &contacts, &top)
		if contacts != top {
			torn++
		}
		if err := other.Close(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	stop.Store(true)
	writing.Wait()
	if err := n.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d refused", refused)
	if torn > 0 {
		t.Errorf("%d copies were started though they lack writes in the middle", torn)
	}
}

func scanRow(t *testing.T, row string, into ...*int64) {
	t.Helper()
	for i, cell := range strings.Split(row, " | ") {
		if _, err := fmt.Sscan(cell, into[i]); err != nil {
			t.Fatalf("%q: %v", row, err)
		}
	}
}

func TestErasuresReachTheFolderOfABackup(t *testing.T) {
	p := newPlatform(t)
	folders := []string{filepath.Join(t.TempDir(), "kept"), filepath.Join(t.TempDir(), "deleted")}
	for _, dir := range folders {
		p.check(p.session.Backup(t.Context(), dir))
	}
	p.check(os.RemoveAll(folders[1]))
	p.run("a", "DELETE CONTACT 'a-id-01' NOW SUPPRESS (email)")
	p.restart()
	p.run("a", "DELETE FROM contacts WHERE n = 2 NOW")
	p.run("a", "DELETE CONTACT 'a-id-03'")
	p.run("", "DROP BASE b NOW")
	if _, err := os.Stat(folders[1]); err == nil {
		t.Error("an erasure has made a deleted folder again")
	}
	restored := openPlatform(t, folders[0])
	restored.want("a", "SELECT min(n), count(*) FROM contacts WHERE n BETWEEN 1 AND 4", "3 | 2")
	restored.wantOnDisk(false, "a-id-01", "a-id-02", "b-id-01")
	if _, err := ask(restored.session, "a", "UPSERT CONTACT 'x' SET email = '01@a.example'"); err == nil {
		t.Error("the suppression is lost")
	}
	// The folder is a server's now.
	p.run("a", "DELETE CONTACT 'a-id-04' NOW")
	restored.restart()
	restored.want("a", "COUNT n = 4", "1")
}

func TestErasuresReachAMovedOrCopiedBackup(t *testing.T) {
	p := newPlatform(t)
	root := t.TempDir()
	written, moved, copied := filepath.Join(root, "written"), filepath.Join(root, "moved"), filepath.Join(root, "copied")
	p.check(p.session.Backup(t.Context(), written))
	p.run("a", "DELETE CONTACT 'a-id-01' NOW")
	p.check(os.CopyFS(copied, os.DirFS(written)))
	p.check(os.Rename(written, moved))
	p.run("a", "DELETE CONTACT 'a-id-02' NOW")
	p.restart()
	p.run("a", "DELETE CONTACT 'a-id-03' NOW")
	for _, dir := range []string{moved, copied} {
		restored := openPlatform(t, dir)
		restored.want("a", "SELECT min(n), count(*) FROM contacts WHERE n BETWEEN 1 AND 5", "4 | 2")
		restored.wantOnDisk(false, "a-id-01", "a-id-02", "a-id-03")
	}
}

func TestMovedBackupStartsWithoutItsServer(t *testing.T) {
	p := newPlatform(t)
	root := t.TempDir()
	written, alone, helped := filepath.Join(root, "written"), filepath.Join(root, "alone"), filepath.Join(root, "helped")
	p.check(p.session.Backup(t.Context(), written))
	p.check(os.CopyFS(alone, os.DirFS(written)))
	p.check(os.Rename(written, helped))
	p.run("a", "DELETE CONTACT 'a-id-01' NOW")
	ledgers, err := filepath.Glob(filepath.Join(p.cfg.Dir, "backup-erasures-*"))
	if err != nil || len(ledgers) != 1 {
		t.Fatal(ledgers, err)
	}
	p.check(os.Rename(ledgers[0], filepath.Join(helped, filepath.Base(ledgers[0]))))
	openPlatform(t, alone).want("a", "COUNT n = 1", "1")
	openPlatform(t, helped).want("a", "COUNT n = 1", "0")
}
