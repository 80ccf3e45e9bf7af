package api

import (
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
		f.reaches("a", "b", "back1", "back2", "old1", "twin")
		f.do("SUBSCRIBE CONTACT 'c1' TO mail; MERGE CONTACT 'w1' INTO 'w2'; UPSERT CONTACT 'w2' SET ok = TRUE")
		f.reaches("a", "b", "back1", "back2", "c1", "old1", "twin", "w2")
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
	f.warns(f.restore(node.OnlineRestore{Backup: id}), "load the present consents")
	f.reaches("a", "b", "twin")
	f.do("UPSERT CONTACT 'nulled' SET ok = TRUE")
	f.reaches("a", "b", "nulled", "twin")
	f.warns(f.restore(node.OnlineRestore{Replace: true}), `written as true after the backup (1, beginning with ["nulled"])`)
}

func TestRollbackKeepsAWithdrawalFromBeforeTheUpgrade(t *testing.T) {
	testseed.SkipIfQuick(t)
	f := newRestoringAtVersion11(t)
	id := f.backUpBase("")
	f.do("UPSERT CONTACT 'a' SET ok = FALSE")
	f.finalize()
	waysBack["rollback"](f, id)
	f.reaches("b")
}
