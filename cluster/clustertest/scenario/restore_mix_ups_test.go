package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// Whatever writes do to contacts and their addresses, a restore leaves exactly those refusing who have said no themselves.
func TestRestoreUndoesRandomMixUpsOfAddresses(t *testing.T) {
	const contacts, groupSize, mistakes = 40, 4, 160
	seed := testseed.Draw(t)
	noes := []string{
		"UNSUBSCRIBE CONTACT '#' FROM mail",
		"UNSUBSCRIBE CONTACT '#' FROM mail AT '2020-01-01'",
		"UNSUBSCRIBE ADDRESS '#@y.example' FROM mail REASON 'complained'",
		"UNSUBSCRIBE ADDRESS '#@y.example' FROM mail AT '2020-01-01'",
		"UPSERT CONTACT '#' SET ok = FALSE",
	}
	writes := []string{
		"DELETE FROM contacts WHERE id = '#'",
		"UPSERT CONTACT '#' SET email = NULL",
		"UPSERT CONTACT '#' SET email = '?@y.example'",
		"DELETE FROM contacts WHERE id = '#'; UPSERT CONTACT '#' SET email = '?@y.example'",
	}
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		random := rand.New(rand.NewPCG(seed, 0))
		var ids []string
		for i := range contacts {
			ids = append(ids, fmt.Sprintf("c%02d", i))
		}
		f.addConsenting(ids...)
		doAny := func(statements []string) string {
			i := random.IntN(contacts)
			neighbour := ids[i-i%groupSize+random.IntN(groupSize)]
			f.do(strings.NewReplacer("#", ids[i], "?", neighbour).Replace(statements[random.IntN(len(statements))]))
			return ids[i]
		}
		reachable := slices.Concat([]string{"a", "b"}, ids, []string{"twin"})
		letSomeRefuse := func() {
			for range contacts / groupSize {
				refuser := doAny(noes)
				reachable = slices.DeleteFunc(reachable, func(id string) bool { return id == refuser })
			}
		}
		letSomeRefuse()
		backup := f.backUpBase("")
		f.pass(time.Second)
		letSomeRefuse()
		for range mistakes {
			doAny(writes)
		}
		f.backUpBase("") // it compacts the ledger
		goBack(backup)
		f.reaches(reachable...)
		f.do("UPDATE contacts SET email = id || '@new.example' WHERE id LIKE 'c%'")
		f.reaches(reachable...)
	})
}

func TestRestoreKeepsOnlyTheRefusalsOfEarlierHolders(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("backdated", "duplicate", "merged", "erased", "housemate")
		f.backUpBase("") // merges are recorded from now on
		f.do("MERGE CONTACT 'duplicate' INTO 'merged'; UPSERT CONTACT 'blank' SET ok = TRUE; UNSUBSCRIBE CONTACT 'erased' FROM mail")
		f.do("UNSUBSCRIBE ADDRESS 'x@y.example', 'z@y.example' FROM mail")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.reload("x@y.example", "merged", "blank")
		f.reload("z@y.example", "backdated")
		f.do("UNSUBSCRIBE ADDRESS 'z@y.example' FROM mail AT '2020-01-01'; CREATE OR REPLACE CHANNEL mail ADDRESS email CONSENT (ok)")
		f.do("UPSERT CONTACT 'erased' SET email = 'housemate@y.example'; DELETE CONTACT 'erased' NOW")
		goBack(id)
		f.do("UPSERT CONTACT 'blank' SET email = 'blank@y.example'")
		f.reaches("a", "b", "blank", "merged", "twin")
	})
}

func TestRollbackGivesADeletedContactNoNoOfTheNextHolder(t *testing.T) {
	for consent, no := range map[string]string{"ok": "UPSERT CONTACT 'holder' SET ok = FALSE", "ok AND NOT DID open": "TRACK open FOR 'holder'"} {
		t.Run(consent, func(t *testing.T) {
			f := newRestoring(t)
			f.addConsenting("holder")
			f.do("CREATE OR REPLACE CHANNEL mail ADDRESS email CONSENT (" + consent + ")")
			id := f.backUpBase("")
			f.pass(time.Second)
			f.do(no + "; DELETE CONTACT 'b'; UPSERT CONTACT 'holder' SET email = 'b@x.example'")
			waysBack["rollback"](f, id)
			f.reaches("a", "b", "twin")
		})
	}
}

func TestRestoreUndoesOnlyWhatItsBackupShowsAsAMistake(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("mover", "refuser", "repeater")
		f.do("UNSUBSCRIBE CONTACT 'refuser' FROM mail; UNSUBSCRIBE ADDRESS 'repeater@y.example' FROM mail")
		f.do("UPSERT CONTACT 'repeater' SET email = 'b@x.example'; UPSERT CONTACT 'repeater' SET email = 'repeater@y.example'")
		id := f.backUpBase("")
		f.pass(time.Second)
		f.do("UNSUBSCRIBE ADDRESS 'unknown@y.example' FROM mail")
		f.reload("unknown@y.example", "mover")
		f.do("UPSERT CONTACT 'refuser' SET email = 'renumbered@y.example'; DELETE CONTACT 'refuser'")
		f.do("UPSERT CONTACT 'repeater' SET email = 'b@x.example'; DELETE CONTACT 'repeater'")
		f.do("UPSERT CONTACT 'new' SET email = 'repeater@y.example'")
		goBack(id)
		f.addConsenting("new", "renumbered")
		f.reaches("a", "b", "mover", "new", "renumbered", "twin")
	})
}

func TestRestoreUndoesTheSameMixUpAgain(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("refuser")
		f.do("UNSUBSCRIBE CONTACT 'refuser' FROM mail")
		for _, restore := range []func(string){func(id string) { waysBack["rollback"](f, id) }, goBack} {
			id := f.backUpBase("")
			f.pass(time.Second)
			f.reload("b@x.example", "refuser")
			restore(id)
			f.reaches("a", "b", "twin")
		}
	})
}
