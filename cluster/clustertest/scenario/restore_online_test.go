package scenario_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// restoring is newChanneled with a store of backups.
type restoring struct {
	*mailing
	store string
}

func newRestoring(t *testing.T) *restoring {
	f := &restoring{newChanneled(t), t.TempDir()}
	f.cfg.RestoreObserver = consent.NewObserver
	return f
}

func (f *restoring) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// backUpBase returns the id of a new backup of a base, or of all.
func (f *restoring) backUpBase(base string) string {
	f.Helper()
	done, err := f.s.BackupWith(f.Context(), node.StoreBackup{Location: f.store, Base: base})
	f.check(err)
	return done.ID
}

func (f *restoring) tryRestore(job node.OnlineRestore) (node.RestoredBase, error) {
	job.Location = f.store
	job.Base = cmp.Or(job.Base, "shop")
	return f.s.RestoreOnline(f.Context(), job)
}

func (f *restoring) restore(job node.OnlineRestore) node.RestoredBase {
	f.Helper()
	done, err := f.tryRestore(job)
	f.check(err)
	return done
}

func (f *restoring) refusesRestore(job node.OnlineRestore, why string) {
	f.Helper()
	before := len(f.node.Catalog().Bases())
	if _, err := f.tryRestore(job); err == nil || !strings.Contains(err.Error(), why) {
		f.Errorf("%+v: %v, want %q", job, err, why)
	}
	if cat := f.node.Catalog(); len(cat.Bases()) != before || len(cat.Restores()) > 0 {
		f.Errorf("%+v has left something behind", job)
	}
}

// respread moves shop to another spread as the manual says.
func (f *restoring) respread(spread int) {
	f.Helper()
	f.do("ALTER BASE shop WITH (frozen = true)")
	done := f.restore(node.OnlineRestore{Backup: f.backUpBase("shop"), Spread: spread, Replace: true})
	if len(done.Warnings) > 0 || done.Spread != spread {
		f.Errorf("%+v", done)
	}
	for _, statement := range done.Resume {
		f.do(statement)
	}
}

// restoreFolder replaces the server by one on a whole backup.
func (f *restoring) restoreFolder(id string) {
	f.Helper()
	store, err := backup.Open(f.Context(), f.store)
	f.check(err)
	m, err := store.Manifest(f.Context(), id)
	f.check(err)
	f.cfg.Dir = f.TempDir()
	f.check(node.Restore(f.Context(), store, m, f.cfg.Dir))
	f.restart()
}

func (f *restoring) isOnNoDisk(text string) {
	f.Helper()
	f.close()
	if files := found(f.T, f.cfg.Dir, []byte(text)); files != nil {
		f.Errorf("%q is in %v", text, files)
	}
	f.open()
}

func TestFrozenBaseTakesNoChanges(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE TRIGGER t ON EVENT open AFTER 1h" + f.to + "; CREATE TRIGGER idle ON EVENT planned" + f.to + "; PAUSE TRIGGER idle")
	f.do("TRACK open FOR 'a'; CREATE LIST l ('x'); CREATE STATIC SEGMENT s AS ok; CREATE BASE empty; ALTER BASE empty WITH (frozen = true)")
	f.do("ALTER BASE shop WITH (frozen = true); ALTER BASE shop WITH (frozen = true)")
	f.pass(2 * time.Hour)
	for range 2 {
		for _, text := range []string{
			"UPSERT CONTACT 'a' SET age = 1", "UPSERT CONTACT 'a' SET other = 1", "TRACK open FOR 'new'", "TRACK planned FOR contacts WHERE ok ID 'x'",
			"UPDATE contacts SET age = 2 WHERE ok", "INSERT INTO contacts (id) VALUES ('new')", "DELETE CONTACT 'a'", "DELETE CONTACT 'a' NOW",
			"DELETE FROM contacts WHERE ok", "DELETE FROM contacts WHERE ok NOW", "DELETE FROM open WHERE contact = 'a'", "MERGE CONTACT 'a' INTO 'b'",
			"UNSUBSCRIBE CONTACT 'a' FROM mail", "ALTER LIST l ADD 'y'", "ALTER SEGMENT s ADD 'no'", "DROP ATTRIBUTE age", "RESUME TRIGGER t",
		} {
			f.refuses(text, "frozen")
		}
		if _, err := ask(f.s, "empty", "INSERT INTO contacts (id) VALUES ('new')"); err == nil || !strings.Contains(err.Error(), "frozen") {
			t.Errorf("a base without shards: %v", err)
		}
		f.restart()
	}
	f.reaches("a", "b", "twin")
	f.says("SHOW USAGE", "true")
	f.says("SHOW TRIGGERS", "t | null | paused | 0")
	f.do("ALTER BASE shop WITH (frozen = false); UPSERT CONTACT 'a' SET age = 1")
	f.gets(1, `a:event{"message":null}`)
	f.says("SHOW TRIGGERS", "idle | null | paused")
}

func TestBackupOfOneBaseHasNoOther(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE BASE neighbour; CREATE TOKEN neighbours")
	mustAsk(t, f.s, "neighbour", "UPSERT CONTACT 'neighbour' SET n = 1")
	whole := f.backUpBase("")
	f.pass(time.Second)
	one := f.backUpBase("shop")
	store, err := backup.Open(t.Context(), f.store)
	f.check(err)
	m, err := store.Manifest(t.Context(), one)
	f.check(err)
	var content bytes.Buffer
	for i := range m.Files {
		f.check(store.Copy(t.Context(), &content, &m.Files[i]))
	}
	if text := content.String(); strings.Contains(text, "neighbour") || !strings.Contains(text, "unasked") {
		t.Error("the backup has another base, or lacks its own")
	}
	if err := node.Restore(t.Context(), store, m, t.TempDir()); err == nil || !strings.Contains(err.Error(), "has only the base") {
		t.Errorf("into a data folder: %v", err)
	}
	if dropped, err := store.Prune(t.Context(), 1); err != nil || dropped != nil {
		t.Errorf("pruning dropped %v: %v", dropped, err)
	}
	if got := f.restore(node.OnlineRestore{As: "x"}).Backup + f.restore(node.OnlineRestore{Base: "neighbour", As: "y"}).Backup; got != one+whole {
		t.Errorf("the newest backups are %s, want %s", got, one+whole)
	}
	f.refusesRestore(node.OnlineRestore{}, "already a base")
	f.refusesRestore(node.OnlineRestore{As: "neighbour", Replace: true}, "is not the one")
	f.refusesRestore(node.OnlineRestore{As: "x", Replace: true}, "is not the one")
	f.refusesRestore(node.OnlineRestore{Base: "shopp"}, "has no base")
	f.refusesRestore(node.OnlineRestore{As: "z", Spread: 3}, "1, 4 or 16")
	f.refusesRestore(node.OnlineRestore{As: "\x01annex of 1"}, "control")
	// Damage in the last shard is met when the others are in.
	last := m.Files[len(m.Files)-2].Blobs[0]
	blobs, _ := filepath.Glob(filepath.Join(f.store, "*", "*", "*"+last[8:]))
	f.check(os.Truncate(blobs[0], 3))
	f.refusesRestore(node.OnlineRestore{As: "z"}, "damaged")
	f.do("DROP BASE x NOW; DROP BASE shop NOW")
	f.isOnNoDisk("x.example")
}

func TestErasuresHoldThroughOnlineRestores(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoring(t)
	f.do("CREATE TRIGGER t ON EVENT open AFTER 1h" + f.to)
	for _, id := range []string{"secret-1", "secret-2", "secret-former", "returns"} {
		f.do(fmt.Sprintf("UPSERT CONTACT '%s' SET email = '%[1]s@y.example', marked = TRUE; TRACK open FOR '%[1]s'", id))
	}
	f.do("MERGE CONTACT 'secret-former' INTO 'secret-2'")
	f.backUpBase("shop")
	f.do("DELETE CONTACT 'returns' NOW")
	f.pass(time.Second)
	f.do("UPSERT CONTACT 'returns' SET marked = TRUE; ALTER BASE shop WITH (frozen = true)")
	first := f.backUpBase("")
	f.do("ALTER BASE shop WITH (frozen = false); DELETE CONTACT 'secret-1' NOW SUPPRESS (email)")
	f.respread(16)
	f.do("DELETE CONTACT 'secret-2' NOW SUPPRESS (email)")
	// The erasures of a copy are its own.
	f.restore(node.OnlineRestore{Backup: first, As: "staging"})
	mustAsk(t, f.s, "staging", "DELETE FROM contacts WHERE marked NOW")
	f.do("DROP BASE staging NOW")
	holds := func() {
		t.Helper()
		f.answers("SELECT id FROM contacts WHERE marked", "returns")
		f.isOnNoDisk("secret-")
		f.refuses("UPSERT CONTACT 'x' SET email = 'secret-1@y.example'", "suppressed")
		f.refuses("UPSERT CONTACT 'x' SET email = 'secret-2@y.example'", "suppressed")
	}
	f.restore(node.OnlineRestore{Backup: first, Replace: true, Spread: 1})
	holds()
	own := f.cfg.Dir
	f.restoreFolder(first)
	f.do("ALTER BASE shop WITH (frozen = false)")
	holds()
	f.cfg.Dir = t.TempDir() // another database
	f.restart()
	f.restore(node.OnlineRestore{Backup: first})
	holds()
	f.cfg.Dir = own
	f.restart()
	f.do("DROP BASE shop")
	f.restore(node.OnlineRestore{Backup: first})
	holds()
	f.do("DROP BASE shop NOW")
	f.refusesRestore(node.OnlineRestore{Backup: first}, "was erased")
}

func TestCopyOfADroppedBaseLeavesItsBackupsAlone(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, order := range []string{"drop copy discard undo", "drop copy undo discard", "copy drop discard undo", "drop undo copy discard"} {
		t.Run(order, func(t *testing.T) {
			f := newRestoring(t)
			f.do("CREATE SOURCE web TRACKING")
			sourceKey := func() string {
				sch, _ := f.node.Schema("shop")
				return f.node.Catalog().Source(sch.Base, "web").Key
			}
			key := sourceKey()
			whole := f.backUpBase("")
			for step := range strings.FieldsSeq(order) {
				switch step {
				case "drop":
					f.do("DROP BASE shop")
				case "copy":
					done := f.restore(node.OnlineRestore{As: "shop_before"})
					if said := fmt.Sprint(done.Warnings); !strings.Contains(said, "do not reach its backups") && !strings.Contains(said, "DROP BASE shop_before NOW") {
						t.Errorf("the copy has the warnings %q", done.Warnings)
					}
				case "discard":
					mustAsk(t, f.s, "shop_before", "DELETE CONTACT 'a' NOW")
					mustAsk(t, f.s, "", "DROP BASE shop_before NOW")
				case "undo":
					f.restore(node.OnlineRestore{Replace: true})
				}
			}
			if sourceKey() != key {
				t.Error("the source has lost its key")
			}
			f.do("DELETE CONTACT 'b' NOW")
			f.restore(node.OnlineRestore{Replace: true})
			f.reaches("a", "twin")
			f.restoreFolder(whole)
			f.reaches("a", "twin")
		})
	}
}

func TestReplacingKeepsAnUnfinishedErasure(t *testing.T) {
	f := newRestoring(t)
	f.backUpBase("shop")
	sch, _ := f.node.Schema("shop")
	f.check(f.node.BeginErasure(t.Context(), sch, []string{"a", "b"}))
	f.do("DELETE CONTACT 'b'")
	for range 2 { // the second time, the journal is that of a restored base
		f.restore(node.OnlineRestore{Replace: true})
		f.reaches("a", "twin")
	}
}

func TestReplacingKeepsUnsubscribesAndCredentials(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE SOURCE web TRACKING; CREATE SOURCE leaked TRACKING; CREATE TRIGGER t ON EVENT open" + f.to + " WITH (headers = ('X-Key' = 'old'))")
	f.backUpBase("shop")
	f.restore(node.OnlineRestore{As: "beside"})
	cat := f.node.Catalog()
	shop := func() schema.BaseID {
		sch, _ := cat.Base("shop")
		return sch.Base
	}
	firstKey, leakedKey := cat.Source(shop(), "web").Key, cat.Source(shop(), "leaked").Key
	f.do("ROTATE KEY OF SOURCE web OVERLAP 0s; DROP SOURCE leaked; ALTER TRIGGER t SET (headers = ('X-Key' = 'new'))")
	f.do("CREATE TOKEN app; GRANT read ON shop TO app; ALTER BASE shop WITH (quota = 7MB)")
	f.do("UNSUBSCRIBE CONTACT 'b' FROM mail; DROP CHANNEL mail; CREATE CHANNEL news ADDRESS email CONSENT (ok); UNSUBSCRIBE CONTACT 'a' FROM news")
	f.do("DELETE FROM contacts WHERE ok")
	key := cat.Source(shop(), "web").Key
	done := f.restore(node.OnlineRestore{Replace: true})
	if text := fmt.Sprint(done); !strings.Contains(text, "leaked has no key") || !strings.Contains(text, "SKIP BEFORE") || len(done.Resume) != 2 {
		t.Error(text)
	}
	f.reaches("a", "twin")
	f.answers("SELECT id FROM contacts WHERE REACHABLE BY news", "b")
	f.says("SHOW USAGE", "7340032")
	if src := cat.SourceWithKey(key, 0); src == nil || src.Base != shop() || cat.SourceWithKey(firstKey, 0) != nil || cat.SourceWithKey(leakedKey, 0) != nil {
		t.Error("the keys of sources are not those of before the restore")
	}
	if !cat.Principal("app").Holds(shop()).Has(auth.Read) || f.trigger("t").Headers["X-Key"] != "new" {
		t.Error("a grant or a header is lost")
	}
}

func TestRetriesAcrossARestoreAddNothing(t *testing.T) {
	f := newRestoring(t)
	track := func(base, key string) error {
		_, err := f.s.Query(t.Context(), api.Request{Base: base, Text: "TRACK open FOR 'a'", IdempotencyKey: key}, &answers{})
		return err
	}
	retry := func() {
		f.check(track("shop", "first"))
		f.ingest(intake.Request{Target: "open", BatchKey: "k"}, `{"contact": "a"}`+"\n"+`{"contact": "b"}`)
		f.answers("SELECT count(*) FROM open", "3")
	}
	for range 2 {
		retry()
		f.respread(4)
	}
	retry()
	f.respread(16)
	if err := track("shop", "first"); err == nil || !strings.Contains(err.Error(), "another spread") {
		t.Errorf("under another spread: %v", err)
	}
	// A copy in the same groups has keys of its own.
	f.restore(node.OnlineRestore{Backup: f.backUpBase("shop"), As: "beside"})
	f.check(errors.Join(track("beside", "second"), track("shop", "second")))
	f.answers("SELECT count(*) FROM open", "4")
}

func TestCampaignKeepsItsKeysThroughARestore(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE CAMPAIGN early FOR id = 'b' WITH (channel = mail)")
	f.backUpBase("shop")
	var keys []string
	for round := 1; round <= 2; round++ {
		f.do("SEND CAMPAIGN early; CREATE CAMPAIGN late FOR id = 'b' WITH (channel = mail); SEND CAMPAIGN late")
		for end := time.Now().Add(time.Minute); len(keys) < 2*round && time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			f.pass(time.Second)
			f.mu.Lock()
			keys = slices.Sorted(slices.Values(f.keys))
			f.mu.Unlock()
		}
		f.restore(node.OnlineRestore{Replace: true, Spread: 1})
	}
	if len(keys) < 4 || len(slices.Compact(keys)) != 2 {
		t.Errorf("the keys are %v, want two, each twice", keys)
	}
}

func TestRestoredListingGoesOn(t *testing.T) {
	f := newRestoring(t)
	var want []string
	for i := range 60 {
		f.do(fmt.Sprintf("UPSERT CONTACT 'gone%d' SET score = 0; UPSERT CONTACT 'm%02[1]d' SET score = 9", i))
		want = append(want, fmt.Sprintf("m%02d:member", i))
	}
	var requests atomic.Int32
	f.busy.Store(new(func(string) bool { return requests.Add(1) > 7 }))
	f.do("DELETE FROM contacts WHERE score = 0; CREATE LIVE SEGMENT s AS score = 9; CREATE TRIGGER t ON SEGMENT s" + f.to + " WITH (batch = 3); PAUSE TRIGGER t; RESUME TRIGGER t FROM START")
	f.shows("503")
	f.do("ALTER BASE shop WITH (frozen = true)")
	f.refusesRestore(node.OnlineRestore{Backup: f.backUpBase("shop"), Spread: 16, Replace: true}, "listing its members")
	f.busy.Store(nil)
	f.respread(4)
	f.gets(len(want), want...)
}

func TestRestoredBaseKnowsWhatItsFeedsHaveDropped(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoring(t)
	f.cfg.FeedBytes = 4096
	f.restart()
	f.do("CREATE LIVE SEGMENT busy AS score = 1; CREATE LIVE SEGMENT quiet AS age = 5; CREATE TRIGGER t ON SEGMENT busy" + f.to + "; PAUSE TRIGGER t")
	f.pass(time.Second)
	f.do("UPSERT CONTACT 'b' SET age = 5; CREATE TRIGGER q ON SEGMENT quiet" + f.to + "; PAUSE TRIGGER q; UPSERT CONTACT 'a' SET age = 5")
	for i := range 40 {
		f.do(fmt.Sprintf("UPSERT CONTACT '%0200d' SET score = 0", i))
	}
	for i := range 60 {
		f.pass(time.Second)
		f.do(fmt.Sprintf("UPDATE contacts SET score = %d WHERE score >= 0", i%2))
	}
	f.cfg.FeedBytes = 0
	for _, spread := range []int{4, 1, 16} {
		f.restart()
		f.refuses("COUNT ENTERED SEGMENT busy WITHIN 1d", "kept")
		f.answers("COUNT ENTERED SEGMENT quiet WITHIN 1d", "2")
		f.refuses("RESUME TRIGGER t", "no longer kept")
		f.respread(spread)
	}
	f.do("RESUME TRIGGER q")
	f.gets(1, "a:entered")
}

func TestRestoredBaseHasWhatExceedsOneCommand(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoring(t)
	f.do("CREATE LOOKUP product (name TEXT) KEY sku")
	long := strings.Repeat("x", 30_000)
	for i := range 50 {
		f.do(fmt.Sprintf("UPSERT CONTACT 'a' SET note%d = '%s'; UPSERT LOOKUP product 's%[1]d' (name = '%[2]s')", i, long))
	}
	f.respread(1)
	f.answers("SELECT length(note0) + length(note49) FROM contacts WHERE id = 'a'", "60000")
	f.answers("SELECT sum(length(name)) FROM product", "1500000")
}

func TestRepeatedReshardDiscardsNoWrites(t *testing.T) {
	f := newRestoring(t)
	f.respread(16)
	f.do("UPSERT CONTACT 'late' SET age = 1")
	f.refusesRestore(node.OnlineRestore{Spread: 16, Replace: true}, "back in service")
	f.answers("COUNT id = 'late'", "1")
}
