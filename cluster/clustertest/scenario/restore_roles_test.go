package scenario_test

import (
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
)

func TestRestoreKeepsTheRoleUnsubscribed(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		types := []string{"declared", "created", "widened", "lacking", "gone", "old_name", "new_name", "mistaken", "removed"}
		f.addConsenting(types...)
		f.addConsenting("opener", "robot")
		f.do("CREATE EVENT declared; CREATE EVENT lacking; CREATE EVENT gone; CREATE EVENT old_name; CREATE EVENT mistaken")
		f.do("CREATE EVENT widened (kind TEXT) WITH (role_by = kind, role = 'unsubscribed: out'); CREATE EVENT removed WITH (role = unsubscribed)")
		id := f.backUpBase("")
		f.pass(time.Second)
		for _, name := range []string{"declared", "gone", "old_name", "mistaken"} {
			f.do("ALTER EVENT " + name + " WITH (role = unsubscribed)")
		}
		f.do("CREATE EVENT created WITH (role = unsubscribed); CREATE EVENT brief WITH (role = unsubscribed)")
		f.do("ALTER EVENT widened WITH (role = 'unsubscribed: out, spam'); ALTER EVENT lacking ADD (kind TEXT, machine BOOL)")
		f.do("ALTER EVENT lacking WITH (role_by = kind, ignore_if = machine, role = 'opened: open;unsubscribed: spam')")
		f.backUpBase("") // it compacts the ledger
		f.do("DROP EVENT gone; DROP EVENT brief; RENAME EVENT old_name TO new_name")
		f.do("ALTER EVENT mistaken WITH (role = none); ALTER EVENT removed WITH (role = none)")
		goBack(id)
		f.restart()
		sch, _ := f.node.Schema("shop")
		if _, exists := sch.Event("brief"); exists {
			f.Error("a type that was created and dropped after the backup is back")
		}
		for _, name := range types {
			f.do("TRACK " + name + " FOR '" + name + "' (kind = 'spam')")
		}
		f.do("TRACK lacking FOR 'opener' (kind = 'open'); TRACK lacking FOR 'robot' (kind = 'spam', machine = TRUE)")
		f.reaches("a", "b", "mistaken", "opener", "robot", "twin")
	})
}

func TestFrozenBackupGetsALaterRole(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.do("CREATE EVENT bye; ALTER BASE shop WITH (frozen = true)")
		id := f.backUpBase("")
		f.do("ALTER BASE shop WITH (frozen = false); ALTER EVENT bye WITH (role = unsubscribed)")
		goBack(id)
		f.do("ALTER BASE shop WITH (frozen = false); TRACK bye FOR 'b'")
		f.reaches("a", "twin")
	})
}

// The restored type has no events, so the consent would be true of those who had one.
func TestTypeThatARoleAddsOpensNoChannel(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		id := f.backUpBase("")
		f.do("TRACK bye FOR 'b'; ALTER EVENT bye WITH (role = unsubscribed); ALTER CHANNEL mail CONSENT (NOT DID bye)")
		goBack(id)
		f.answers("COUNT REACHABLE BY mail", "0")
	})
}

func TestRestoreNamesARoleThatDoesNotFit(t *testing.T) {
	f := newRestoring(t)
	f.do("CREATE OBJECT bye (n INT)")
	f.backUpBase("")
	f.do("DROP OBJECT bye; CREATE EVENT bye WITH (role = unsubscribed)")
	f.warns(f.restore(node.OnlineRestore{Replace: true}), "the event type bye cannot get the role")
}
