package scenario_test

import (
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

func (f *restoring) addConsenting(ids ...string) {
	for _, id := range ids {
		f.do("UPSERT CONTACT '" + id + "' SET ok = TRUE, email = '" + id + "@y.example'")
	}
}

func TestRefusalAfterAMergeOutlastsARestore(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("c1", "c2", "c3", "w1", "w2", "old1", "old2", "back1", "back2")
		f.do("UNSUBSCRIBE CONTACT 'old2' FROM mail")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.do("MERGE CONTACT 'c1' INTO 'c2'; MERGE CONTACT 'c2' INTO 'c3'; UNSUBSCRIBE CONTACT 'c1' FROM mail")
		f.do("MERGE CONTACT 'w1' INTO 'w2'; UPSERT CONTACT 'w2' SET ok = FALSE; MERGE CONTACT 'old1' INTO 'old2'")
		f.do("MERGE CONTACT 'back1' INTO 'back2'; UNSUBSCRIBE CONTACT 'back2' FROM mail; SUBSCRIBE CONTACT 'back2' TO mail")
		f.backUpBase("") // it compacts the ledger
		goBack(id)
		f.reaches("a", "b", "back1", "back2", "twin")
		f.do("SUBSCRIBE CONTACT 'c1' TO mail; MERGE CONTACT 'w1' INTO 'w2'; UPSERT CONTACT 'w2' SET ok = TRUE")
		f.reaches("a", "b", "back1", "back2", "c1", "twin", "w2")
	})
}

func TestRollbackKeepsNoesThatNoChannelSawAsAYes(t *testing.T) {
	f := newRestoring(t)
	f.addConsenting("deleted", "renumbered", "nulled", "unseen", "merged")
	id := f.backUpBase("")
	f.pass(time.Second)
	f.do("DELETE CONTACT 'deleted'; DELETE CONTACT 'renumbered'; DELETE CONTACT 'a'; UPDATE contacts SET ok = NULL WHERE id IN ('nulled', 'b')")
	f.do("INSERT INTO contacts (id, email, ok) VALUES ('deleted', NULL, FALSE), ('new', 'renumbered@y.example', FALSE); UPSERT CONTACT 'nulled' SET ok = FALSE")
	f.do("DROP CHANNEL mail; MERGE CONTACT 'merged' INTO 'unseen'; UPSERT CONTACT 'unseen' SET ok = FALSE")
	waysBack["rollback"](f, id)
	f.reaches("a", "b", "twin")
	f.do("DROP BASE shop")
	f.warns(f.restore(node.OnlineRestore{Backup: id}), "the channel mail reaches nobody")
	f.do("ALTER CHANNEL mail CONSENT (ok)")
	f.reaches("a", "b", "twin")
	f.do("UPSERT CONTACT 'nulled' SET ok = TRUE")
	f.reaches("a", "b", "nulled", "twin")
	f.warns(f.restore(node.OnlineRestore{Replace: true}), `written as true again after the backup (1, beginning with ["nulled"])`)
	f.reaches("a", "b", "twin")
}

// After the backup, the consent of a has become false.
func TestRollbackKeepsAWithdrawalFromBeforeTheUpgrade(t *testing.T) {
	testseed.SkipIfQuick(t)
	f, notes := newUpgraded(t, "15-withdrawal")
	waysBack["rollback"](f, notes["backup"])
	f.reaches("b")
}

func TestRollbackKeepsNoesOutsideOfAttributes(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, c := range []struct{ consent, no string }{
		{"last(answer).given", "TRACK answer FOR 'b' (given = FALSE)"},
		{"DID answer AND NOT DID open", "TRACK open FOR 'b'"},
		{"IN SEGMENT members", "ALTER SEGMENT members REMOVE 'b'"},
		{"ok AND email NOT IN LIST dnc", "ALTER LIST dnc ADD 'b@x.example'"},
		{"REACHABLE BY other AND NOT DID open", "TRACK open FOR 'b'"},
	} {
		t.Run(c.consent, func(t *testing.T) {
			f := newRestoring(t)
			f.do("CREATE EVENT answer (given BOOL) ID event_id; TRACK answer FOR contacts WHERE ok ID 'first' (given = TRUE)")
			f.do("CREATE LIST dnc ('listed@x.example'); CREATE STATIC SEGMENT members AS ok; CREATE CHANNEL other ADDRESS email CONSENT (ok)")
			f.do("CREATE OR REPLACE CHANNEL mail ADDRESS email CONSENT (" + c.consent + ")")
			id := f.backUpBase("")
			f.pass(time.Second)
			f.do(c.no)
			// These mistakes are nobody's no.
			f.do("DELETE FROM answer WHERE contact = 'a'; UPSERT CONTACT 'a' SET email = NULL; UPSERT CONTACT 'twin' SET email = 'listed@x.example'")
			f.warns(f.restore(node.OnlineRestore{Replace: true}), `(1, beginning with ["b"])`)
			f.do("UPSERT CONTACT 'b' SET ok = TRUE")
			f.reaches("a", "twin")
			waysBack["undrop"](f, id)
			if strings.Contains(c.consent, "LIST") { // the changed list has closed the channel
				f.do("ALTER CHANNEL mail CONSENT (" + c.consent + ")")
			}
			f.reaches("a", "twin")
			f.do("SUBSCRIBE CONTACT 'b' TO mail")
			f.reaches("a", "b", "twin")
		})
	}
}

func TestRefusalsFollowRestoredAddresses(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("shifted", "nulled", "moved", "housemate")
		f.do("UNSUBSCRIBE CONTACTS WHERE (id IN ('shifted', 'moved')) FROM mail; UPSERT CONTACT 'moved' SET email = 'housemate@y.example'")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.do("UPDATE contacts SET email = 'b@x.example' WHERE id IN ('shifted', 'moved', 'no')")
		f.do("UPSERT CONTACT 'nulled' SET email = NULL; UNSUBSCRIBE ADDRESS 'nulled@y.example' FROM mail")
		goBack(id)
		f.reaches("a", "b", "twin")
		f.do("UPSERT CONTACT 'nulled' SET email = 'new@y.example'") // it did not have the address when that refused
		f.reaches("a", "b", "nulled", "twin")
	})
}

func TestUndoneMergeSpreadsNoLaterRefusal(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("source", "target", "early1", "early2")
		id := f.backUpBase("")
		f.do("MERGE CONTACT 'source' INTO 'target'; MERGE CONTACT 'early1' INTO 'early2'; UNSUBSCRIBE CONTACT 'early2' FROM mail")
		f.pass(time.Second)
		waysBack["rollback"](f, id)
		f.pass(time.Second)
		f.do("UNSUBSCRIBE CONTACT 'target' FROM mail")
		goBack(id)
		f.reaches("a", "b", "source", "twin")
	})
}

func TestRollingForwardBringsAMergeBack(t *testing.T) {
	f := newRestoring(t)
	f.addConsenting("source", "target", "erased")
	separate := f.backUpBase("")
	f.pass(time.Second)
	f.do("MERGE CONTACT 'source' INTO 'target'; MERGE CONTACT 'erased' INTO 'heir'")
	merged := f.backUpBase("")
	f.pass(time.Second)
	waysBack["rollback"](f, separate)
	f.do("DELETE CONTACT 'erased' NOW")
	f.warns(f.restore(node.OnlineRestore{Backup: merged, Replace: true}), `(1, beginning with ["heir"])`)
	f.pass(time.Second)
	f.do("UNSUBSCRIBE CONTACT 'target' FROM mail")
	waysBack["undrop"](f, separate)
	f.reaches("a", "b", "twin")
}

func TestRestoreNamesLaterRolesAndSchedules(t *testing.T) {
	for _, last := range []string{"COUNT TRUE", "DROP BASE shop"} {
		t.Run(last, func(t *testing.T) {
			f := newRestoring(t)
			f.do("CREATE CAMPAIGN w FOR TRUE WITH (channel = mail, at = now() + 1d); SEND CAMPAIGN w")
			f.backUpBase("")
			f.do("CREATE EVENT bye WITH (role = unsubscribed); ALTER CAMPAIGN w SET (at = now() + 9d)")
			f.do(last)
			done := f.restore(node.OnlineRestore{Replace: true})
			f.warns(done, "the event type bye keeps the role")
			f.warns(done, "was rescheduled")
			if len(done.Resume) > 0 {
				t.Errorf("the restore offers %q", done.Resume)
			}
		})
	}
}

// reload deletes contacts, and writes them again with another address.
func (f *restoring) reload(address string, ids ...string) {
	for _, id := range ids {
		f.do("DELETE CONTACT '" + id + "'; UPSERT CONTACT '" + id + "' SET ok = TRUE, email = '" + address + "'")
	}
}

func TestRestoreUndoesTheAdoptionOfAnOlderRefusal(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("owner", "heir", "corrected", "refuser", "withdrawer", "late", "moved")
		f.do("UNSUBSCRIBE CONTACT 'owner' FROM mail; UNSUBSCRIBE ADDRESS 'b@x.example', 'moved@y.example', 'twice@y.example' FROM mail")
		f.do("UPSERT CONTACT 'moved' SET email = 'new@y.example'; CREATE LIVE SEGMENT s AS REACHABLE BY mail")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.reload("heir@y.example", "owner")
		f.reload("owner@y.example", "heir")
		f.reload("b@x.example", "corrected", "refuser", "withdrawer", "moved")
		f.reload("twice@y.example", "late")
		f.do("UPSERT CONTACT 'corrected' SET email = 'corrected@y.example'; UPSERT CONTACT 'withdrawer' SET ok = FALSE")
		f.do("UNSUBSCRIBE CONTACT 'refuser' FROM mail; UNSUBSCRIBE ADDRESS 'twice@y.example' FROM mail")
		f.backUpBase("") // it compacts the ledger
		goBack(id)
		f.reaches("a", "corrected", "heir", "twin")
		f.do("UPDATE contacts SET ok = FALSE WHERE NOT IN SEGMENT s AND REACHABLE BY mail") // nobody, if the segment has followed
		f.do("UPSERT CONTACT 'withdrawer' SET ok = TRUE; UPSERT CONTACT 'owner' SET email = 'other@y.example'")
		f.reaches("a", "corrected", "heir", "twin", "withdrawer")
	})
}

func TestEachRollbackBlocksByItsOwnAddresses(t *testing.T) {
	f := newRestoring(t)
	f.addConsenting("heir", "opener", "renewed")
	f.do("CREATE OR REPLACE CHANNEL mail ADDRESS email CONSENT (ok AND NOT DID open)")
	f.do("UNSUBSCRIBE ADDRESS 'b@x.example' FROM mail; UPSERT CONTACT 'blank' SET ok = TRUE")
	before := f.backUpBase("")
	f.pass(time.Second)
	f.do("UPSERT CONTACT 'renewed' SET ok = FALSE; UPSERT CONTACT 'renewed' SET email = NULL")
	f.do("UPSERT CONTACT 'renewed' SET ok = TRUE, email = 'b@x.example'")
	f.reload("b@x.example", "heir", "opener", "blank")
	f.do("TRACK open FOR 'opener'; UPSERT CONTACT 'heir' SET email = 'new@y.example'")
	f.do("UNSUBSCRIBE ADDRESS 'unknown@y.example' FROM mail")
	f.reload("unknown@y.example", "unasked")
	after := f.backUpBase("")
	done := f.restore(node.OnlineRestore{Backup: before, Replace: true})
	f.warns(done, `after the backup (1, beginning with ["renewed"])`)
	f.reaches("a", "heir", "twin")
	waysBack["rollback"](f, after)
	f.reaches("a", "heir", "twin")
	waysBack["rollback"](f, before)
	f.reaches("a", "heir", "twin")
}

func TestRestoreKeepsTheNoesOfALaterRole(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("early", "between", "late")
		f.do("CREATE EVENT bye; TRACK bye FOR 'early'")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.do("TRACK bye FOR 'between'; ALTER EVENT bye WITH (role = unsubscribed)")
		f.do("UNSUBSCRIBE CONTACTS WHERE (DID bye AND REACHABLE BY mail) FROM mail; TRACK bye FOR 'late'") // the role alone applies no stored event
		goBack(id)
		f.reaches("a", "b", "twin")
	})
}

func TestRestoreKeepsTheNoThatAMergeTargetHasInherited(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("source", "target")
		f.do("UNSUBSCRIBE ADDRESS 'source@y.example' FROM mail")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.do("UPSERT CONTACT 'target' SET email = 'source@y.example'; MERGE CONTACT 'source' INTO 'target'")
		goBack(id)
		f.reaches("a", "b", "twin")
	})
}

func TestMergeLiftsNoWithdrawalThatARollbackHasKept(t *testing.T) {
	f := newRestoring(t)
	f.addConsenting("source", "target")
	f.backUpBase("shop")
	f.pass(time.Second)
	f.do("UPSERT CONTACT 'target' SET ok = FALSE")
	f.restore(node.OnlineRestore{Replace: true})
	f.do("MERGE CONTACT 'source' INTO 'target'")
	f.reaches("a", "b", "twin")
}

func TestATrueConsentLiftsTheWithdrawalOfARestoredContact(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		id := f.backUpBase("")
		f.pass(time.Second)
		f.do("UPSERT CONTACT 'b' SET ok = FALSE; DELETE CONTACT 'b'")
		goBack(id)
		f.reaches("a", "twin")
		f.do("UPSERT CONTACT 'b' SET ok = TRUE")
		f.reaches("a", "b", "twin")
	})
}
