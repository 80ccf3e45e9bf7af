package scenario_test

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/backup"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

func (f *restoring) resume(done node.RestoredBase) {
	for _, statement := range done.Resume {
		f.do(statement)
	}
}

const stopSenders = "PAUSE TRIGGER t_paused; PAUSE SOURCE paused; PAUSE CAMPAIGN paused; CANCEL CAMPAIGN cancelled"

func (f *restoring) createSenders() {
	for _, name := range []string{"running", "paused"} {
		f.do(fmt.Sprintf("CREATE TRIGGER t_%s ON EVENT open WITH (channel = mail); CREATE SOURCE %[1]s TRACKING", name))
	}
	for _, name := range []string{"running", "paused", "cancelled"} {
		f.do(fmt.Sprintf("CREATE CAMPAIGN %s FOR TRUE WITH (channel = mail, at = now() + 1d); SEND CAMPAIGN %[1]s", name))
	}
}

// hasOnlyStoppedSenders expects that all is paused but what is called running.
func (f *restoring) hasOnlyStoppedSenders() {
	f.Helper()
	cat := f.node.Catalog()
	sch, _ := cat.Base("shop")
	for _, t := range cat.Triggers(sch.Base) {
		if t.Paused == strings.Contains(t.Name, "running") {
			f.Errorf("the trigger %s has paused = %t", t.Name, t.Paused)
		}
	}
	for _, s := range cat.Sources(sch.Base) {
		if s.Paused == (s.Name == "running") {
			f.Errorf("the source %s has paused = %t", s.Name, s.Paused)
		}
	}
	f.refuses("RESUME CAMPAIGN cancelled", "is cancelled")
}

// waysBack each put a whole backup into service as shop.
var waysBack = map[string]func(f *restoring, id string){
	"rollback": func(f *restoring, id string) { f.resume(f.restore(node.OnlineRestore{Backup: id, Replace: true})) },
	"undrop": func(f *restoring, id string) {
		f.do("DROP BASE shop")
		f.resume(f.restore(node.OnlineRestore{Backup: id}))
	},
	"copy": func(f *restoring, id string) {
		f.awaitUpgrade("shop") // a copy counts as behind its original while an upgrade converts that one's choices
		done := f.restore(node.OnlineRestore{Backup: id, As: "beside"})
		f.do("RENAME BASE shop TO original; RENAME BASE beside TO shop")
		f.resume(done)
	},
	"server": func(f *restoring, id string) {
		f.restoreFolder(id)
		f.resumeRestored()
	},
	"folder of one base": func(f *restoring, id string) {
		store, err := backup.Open(f.Context(), f.store)
		f.check(err)
		m, err := store.Manifest(f.Context(), id)
		f.check(err)
		f.cfg.Dir = f.TempDir()
		f.check(node.RestoreBase(f.Context(), store, m, "shop", f.cfg.Dir))
		f.restart()
		f.resumeRestored()
	},
}

func TestNoRestoreUndoesAProtection(t *testing.T) {
	for name, goBack := range waysBack {
		t.Run(name, func(t *testing.T) {
			if name != "server" {
				testseed.SkipIfQuick(t)
			}
			f := newRestoring(t)
			f.createSenders()
			f.do("UPSERT CONTACT 'b' SET zip = 1, city = 'x', born = 1; UNSUBSCRIBE CONTACT 'b' FROM mail; CREATE LIVE SEGMENT s AS REACHABLE BY mail")
			for trigger, options := range map[string]string{"news_running": "channel = news, cap = 9 PER 1d", "texts": "channel = sms, cap = 9 PER 1d", "unchecked": "batch = 1", "dropped": "batch = 1"} {
				f.do("CREATE TRIGGER " + trigger + " ON EVENT open" + f.to + " WITH (" + options + ")")
			}
			id := f.backUpBase("")
			f.pass(time.Second)
			f.do(stopSenders + "; DROP CAMPAIGN cancelled; DROP TRIGGER dropped; ALTER TRIGGER unchecked SET (channel = mail); PAUSE TRIGGER t_running")
			f.do("UNSUBSCRIBE CONTACT 'a' FROM mail; ALTER ATTRIBUTE city PERSONAL; ALTER ATTRIBUTE born PERSONAL")
			f.backUpBase("") // it compacts the ledger
			f.pass(time.Second)
			f.do("SUBSCRIBE CONTACT 'b' TO mail; RESUME TRIGGER t_running; ALTER ATTRIBUTE city NOT PERSONAL; DROP ATTRIBUTE born")
			f.do("ALTER ATTRIBUTE zip TYPE TEXT; RENAME ATTRIBUTE zip TO code; ALTER ATTRIBUTE code PERSONAL; CREATE ATTRIBUTE iban TEXT PERSONAL")
			f.do("CREATE CHANNEL news ADDRESS email CONSENT (ok); UNSUBSCRIBE CONTACT 'a' FROM news")
			f.do("UPSERT CONTACT 'b' SET phone = '1'; CREATE CHANNEL sms ADDRESS phone CONSENT (ok)")
			goBack(f, id)
			if name != "rollback" && name != "copy" { // only the base could say who withdrew before this channel was created
				f.answers("COUNT REACHABLE BY news", "0")
				f.do("ALTER CHANNEL news CONSENT (ok) WITH (triggers = false); RESUME TRIGGER news_running")
			}
			f.restart()
			f.hasOnlyStoppedSenders()
			for _, condition := range []string{"REACHABLE BY mail", "IN SEGMENT s", "REACHABLE BY news"} {
				f.answers("SELECT id FROM contacts WHERE "+condition, "b")
			}
			f.answers("COUNT REACHABLE BY sms", "0")
			if !f.trigger("news_running").OnDeclaredChannel() {
				t.Error("a trigger is not checked against its later channel")
			}
			sch, _ := f.node.Schema("shop")
			for attribute, want := range map[string]bool{"zip": true, "code": true, "born": true, "iban": true, "city": false, "email": false} {
				if a, _ := sch.Attr(attribute); a.Personal != want {
					t.Errorf("%s has PERSONAL = %t", attribute, a.Personal)
				}
			}
			f.do("UPSERT CONTACT 'b' SET iban = 'x', other = 1")
		})
	}
}

// After the backup, a has unsubscribed and email has become PERSONAL.
func TestProtectionsFromBeforeTheUpgradeOutlastARestore(t *testing.T) {
	testseed.SkipIfQuick(t)
	for name, goBack := range waysBack {
		t.Run(name, func(t *testing.T) {
			f, notes := newUpgraded(t, "15-protections")
			id := notes["backup"]
			f.backUpBase("")                                        // the server learns where the store is now
			f.do("UNSUBSCRIBE ADDRESS 'other@x.example' FROM mail") // it waits for the store
			goBack(f, id)
			f.reaches("b")
			f.says("SHOW DEFINITIONS", "PERSONAL")
		})
	}
}

func TestStoreThatWasAwayGetsTheUnsubscribes(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoring(t)
	id := f.backUpBase("")
	away := filepath.Join(t.TempDir(), "away")
	f.check(os.Rename(f.store, away))
	f.do("UNSUBSCRIBE CONTACT 'a' FROM mail REASON 'by-letter'")
	f.restart()
	if alarms := fmt.Sprint(f.node.Status().Alarms); !strings.Contains(alarms, "unsubscribes, masks or pauses have not reached") {
		t.Errorf("the alarms are %s", alarms)
	}
	f.check(os.Rename(away, f.store))
	waysBack["undrop"](f, id)
	f.reaches("b")
	f.backUpBase("")
	if pending := f.node.Catalog().ProtectionLog().Pending; len(pending) > 0 || strings.Contains(fmt.Sprint(f.node.Status().Alarms), "not reached") {
		t.Errorf("%d protections are pending, and the alarms are %q", len(pending), f.node.Status().Alarms)
	}
	own := f.cfg.Dir
	f.restoreFolder(id)
	f.reaches("b")

	f.cfg.Dir = own
	f.restart()
	objects, _ := filepath.Glob(filepath.Join(f.store, "protections", "*", "*", "*"))
	f.check(os.Truncate(objects[0], 40))
	f.refusesRestore(node.OnlineRestore{Backup: id, As: "beside"}, "damaged")
	f.do("DROP BASE shop NOW")
	f.pass(time.Second)
	f.backUpBase("")
	store, err := backup.Open(t.Context(), f.store)
	f.check(err)
	_, err = store.Prune(t.Context(), 1)
	f.check(err)
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(objects[0]), "*")); len(left) > 0 {
		t.Error("the store keeps the unsubscribes of an erased base for longer than its backups")
	}
}

// awaitDistinctKeys waits for so many mails.
func (f *restoring) awaitDistinctKeys(mails int) {
	f.Helper()
	var keys []string
	fixture.Eventually(func() bool {
		f.pass(time.Second)
		keys = append(keys, f.takeKeys()...)
		return len(keys) >= mails
	})
	if distinct := slices.Compact(slices.Sorted(slices.Values(keys))); len(distinct) != mails {
		f.Errorf("the keys are %q; want %d different ones", keys, mails)
	}
}

func TestTenantsOfOneTemplateShareNoKey(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE CAMPAIGN hello FOR id = 'b' WITH (channel = mail); CREATE EVENT buy (n TEXT) ID n; CREATE TRIGGER t ON EVENT buy WITH (channel = mail)")
	f.backUpBase("shop")
	f.restore(node.OnlineRestore{As: "one"})
	f.restore(node.OnlineRestore{As: "two"})
	f.pass(time.Second)
	for _, base := range []string{"shop", "one", "two"} {
		mustAsk(t, f.s, base, "RESUME TRIGGER t")
		mustAsk(t, f.s, base, "TRACK buy FOR 'b' (n = '1')")
		mustAsk(t, f.s, base, "SEND CAMPAIGN hello")
	}
	f.awaitDistinctKeys(6)
}

// The base one is a restored copy of shop. Both have the campaign hello for b.
func TestCopyFromBeforeTheUpgradeGetsKeysOfItsOwn(t *testing.T) {
	testseed.SkipIfQuick(t)
	f, _ := newUpgraded(t, "15-copy")
	f.do("SEND CAMPAIGN hello")
	mustAsk(t, f.s, "one", "SEND CAMPAIGN hello")
	f.awaitDistinctKeys(2)
}

func TestTenantContinuesAfterItsNumberWasGivenAway(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoring(t)
	without := f.backUpBase("")
	f.pass(time.Second)
	f.do("CREATE BASE late")
	mustAsk(t, f.s, "late", "INSERT INTO contacts (id) VALUES ('x'), ('y')")
	job := node.OnlineRestore{Backup: f.backUpBase("late"), Base: "late", Replace: true}
	f.restoreFolder(without)
	f.do("CREATE BASE stranger")
	mustAsk(t, f.s, "stranger", "UPSERT CONTACT 'x' SET n = 1")
	// The restored server has made no backup yet, so only its own ledger has these erasures.
	erase := func(base, id string) {
		_, err := ask(f.s, base, "DELETE CONTACT '"+id+"' NOW")
		wantCode(t, err, diag.Conflict)
	}
	erase("stranger", "x")
	f.restore(job)
	erase("late", "y")
	f.restore(job)
	if got := strings.TrimSpace(mustAsk(t, f.s, "late", "SELECT id FROM contacts")); got != "x" {
		t.Errorf("the tenant has %q; want x", got)
	}
	f.do("RENAME BASE late TO renamed")
	f.refusesRestore(job, `is here under the name "renamed"`)
}

// forWaysBack runs a test for each of waysBack, or for the rollback alone if tests are to be quick.
func forWaysBack(t *testing.T, test func(f *restoring, goBack func(id string))) {
	for name, goBack := range waysBack {
		t.Run(name, func(t *testing.T) {
			if name != "rollback" {
				testseed.SkipIfQuick(t)
			}
			f := newRestoring(t)
			test(f, func(id string) { goBack(f, id) })
		})
	}
}

func TestRepeatedProtectionsFireNoTrigger(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.do("UNSUBSCRIBE CONTACT 'b' FROM mail; CREATE LIVE SEGMENT s AS REACHABLE BY mail; CREATE TRIGGER t ON SEGMENT s" + f.to)
		id := f.backUpBase("")
		f.do("SUBSCRIBE CONTACT 'b' TO mail")
		f.gets(1, "b:entered")
		f.pass(time.Second)
		goBack(id)
		f.answers("COUNT id = 'b' AND IN SEGMENT s", "1")
		f.do("UNSUBSCRIBE CONTACT 'b' FROM mail")
		f.gets(1, "b:left")
	})
}

func TestRestoreClosesAChannelWhoseSegmentsHaveChanged(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.do("CREATE SEGMENT deep AS ok; CREATE SEGMENT may AS IN SEGMENT deep; CREATE SEGMENT same AS ok; CREATE STATIC SEGMENT fixed AS ok")
		f.do("CREATE ATTRIBUTE inbox AS lower(email); CREATE CHANNEL by_value ADDRESS inbox CONSENT (ok); ALTER CHANNEL mail CONSENT (IN SEGMENT may)")
		f.do("CREATE CHANNEL by_static ADDRESS email CONSENT (IN SEGMENT fixed); CREATE CHANNEL kept ADDRESS email CONSENT (IN SEGMENT same)")
		f.do("CREATE CHANNEL fallback ADDRESS email CONSENT (NOT REACHABLE BY mail); CREATE TRIGGER t ON EVENT open WITH (channel = mail)")
		id := f.backUpBase("")
		const tighten = "CREATE OR REPLACE SEGMENT deep AS ok AND id = 'b'"
		f.do(tighten + "; CREATE OR REPLACE ATTRIBUTE inbox AS upper(email); CREATE OR REPLACE SEGMENT same AS FALSE; CREATE OR REPLACE SEGMENT same AS ok")
		f.do("CREATE OR REPLACE STATIC SEGMENT fixed AS id = 'b'")
		goBack(id)
		kept := "0" // while its consent was FALSE, nobody could be seen to withdraw, and only the base could tell
		if way := path.Base(f.Name()); way == "rollback" || way == "copy" {
			kept = "3"
		}
		for channel, want := range map[string]string{"mail": "0", "by_value": "0", "by_static": "0", "fallback": "0", "kept": kept} {
			f.answers("COUNT REACHABLE BY "+channel, want)
		}
		if !f.trigger("t").Paused {
			f.Error("the trigger of a closed channel runs")
		}
		f.do(tighten + "; ALTER CHANNEL mail CONSENT (IN SEGMENT may)")
		f.reaches("b")
		f.warns(f.restore(node.OnlineRestore{Backup: id, As: "other"}), "the segment deep was defined after the backup as ok AND id = 'b'")
	})
}

func (f *restoring) warns(done node.RestoredBase, part string) {
	f.Helper()
	if !strings.Contains(strings.Join(done.Warnings, "\n"), part) {
		f.Errorf("the warnings are %q; want %q", done.Warnings, part)
	}
}

func TestRollbackSaysThatAWithdrawalHolds(t *testing.T) {
	f := newRestoring(t)
	f.backUpBase("shop")
	f.do("UPSERT CONTACT 'b' SET ok = FALSE")
	f.warns(f.restore(node.OnlineRestore{Replace: true}), "until it is written as true again")
	f.reaches("a", "twin")
	f.do("UPSERT CONTACT 'b' SET ok = TRUE")
	f.reaches("a", "b", "twin")
}

func TestCopyRefusesNoStrangerWithAnUnusedID(t *testing.T) {
	f := newRestoring(t)
	f.do("UNSUBSCRIBE CONTACT 'a' FROM mail; UNSUBSCRIBE CONTACT 'b' FROM mail; DELETE CONTACT 'b'")
	id := f.backUpBase("shop")
	f.do("UPSERT CONTACT 'late' SET email = 'late@x.example'; UNSUBSCRIBE CONTACT 'late' FROM mail")
	const write = `UPSERT CONTACT 'a' SET email = '1@x.example'; INSERT INTO contacts (id, email, ok) VALUES ('b', '2@x.example', TRUE),
		('late', '3@x.example', TRUE), ('heir', 'b@x.example', TRUE), ('late heir', 'late@x.example', TRUE)`
	waysBack["copy"](f, id)
	f.do(write)
	f.reaches("b", "late")
	f.do("DROP BASE original")
	waysBack["undrop"](f, id)
	f.do(write)
	f.answers("COUNT REACHABLE BY mail", "0")
}

func TestChannelThatComesBackHasTheRefusalsOfAllChannels(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoring(t)
	f.do("CREATE EVENT bye WITH (role = unsubscribed)")
	without := f.backUpBase("shop")
	f.pass(time.Second)
	f.do("CREATE CHANNEL news ADDRESS email CONSENT (ok)")
	with := f.backUpBase("shop")
	f.do("DROP CHANNEL news")
	waysBack["undrop"](f, without)
	f.do("TRACK bye FOR 'b'")
	waysBack["rollback"](f, with)
	f.answers("SELECT id FROM contacts WHERE REACHABLE BY news ORDER BY id", "a", "twin")
}

// A trigger records its mails as mailed. The segment active is DID ANY EVENT, and idle is NOT IN SEGMENT active.
func TestRestoreOfAnOlderBackupNamesWhatAnyEventChanges(t *testing.T) {
	testseed.SkipIfQuick(t)
	f, notes := newUpgraded(t, "15-any-event")
	older := notes["backup"]
	for backup, want := range map[string]bool{older: true, f.backUpBase(""): false} {
		warnings := strings.Join(f.restore(node.OnlineRestore{Backup: backup, As: fmt.Sprint("copy_", want)}).Warnings, "\n")
		if strings.Contains(warnings, "passive events of mailed") != want || strings.Contains(warnings, ": active, idle") != want {
			t.Errorf("older is %v, and the warnings are %s", want, warnings)
		}
	}
}
