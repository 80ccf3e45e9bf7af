package scenario_test

import (
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// heirCase has the statements of a history, and the contacts that the backup "merged" must have after it. Each # stands for a prefix
// that keeps the cases of one base apart.
type heirCase struct {
	name    string
	apart   string // before the first backup, when the contacts #a, #m, #y and #z exist
	merged  string // before the second
	later   string // after the second, or after the rollback to the first
	remains string
}

const (
	mergeA = "MERGE CONTACT '#a' INTO '#z'; "
	reuseA = "UPSERT CONTACT '#a' SET ok = TRUE; "
	eraseA = "DELETE CONTACT '#a' NOW; "
)

func checkHeirs(t *testing.T, rollsBack bool, cases []heirCase) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.cfg.RestoreObserver = nil // a program that embeds a node has none
		doAll := func(statements func(heirCase) string) {
			for _, c := range cases {
				for statement := range strings.SplitSeq(strings.ReplaceAll(statements(c), "#", c.name+"/"), ";") {
					if strings.TrimSpace(statement) != "" {
						f.do(statement)
						f.pass(time.Millisecond)
					}
				}
			}
			f.pass(time.Second)
		}
		doAll(func(c heirCase) string {
			return "INSERT INTO contacts (id) VALUES ('#a'), ('#m'), ('#y'), ('#z'); " + c.apart
		})
		apart := f.backUpBase("")
		doAll(func(c heirCase) string { return c.merged })
		merged := f.backUpBase("")
		if rollsBack {
			f.restore(node.OnlineRestore{Backup: apart, Replace: true})
		}
		doAll(func(c heirCase) string { return c.later })
		f.backUpBase("") // it compacts the ledger
		goBack(merged)
		for _, c := range cases {
			var got []string
			for id := range strings.FieldsSeq(mustAsk(f.T, f.s, "shop", "SELECT id FROM contacts WHERE id LIKE '"+c.name+"/%' ORDER BY id")) {
				got = append(got, strings.TrimPrefix(id, c.name+"/"))
			}
			if strings.Join(got, " ") != c.remains {
				f.Errorf("%s: the restored base has %q; want %s", c.name, got, c.remains)
			}
		}
	})
}

func TestRestoreErasesTheTargetOfAnUndoneMerge(t *testing.T) {
	testseed.SkipIfQuick(t)
	const mergeAgain = "MERGE CONTACT '#a' INTO '#y'; "
	checkHeirs(t, true, []heirCase{
		{"plain", "", mergeA, eraseA, "m y"},
		{"repeated", "", mergeA, eraseA + eraseA, "m y"},
		{"condition", "", mergeA, "DELETE FROM contacts WHERE id = '#a' NOW", "m y"},
		{"deleted-first", "", mergeA, "DELETE CONTACT '#a'; " + eraseA, "m y"},
		{"only-deleted", "", mergeA, "DELETE CONTACT '#a'", "m y z"},
		{"newer-than-backup", "DELETE CONTACT '#a'", reuseA + mergeA, eraseA, "m y"},
		{"chain", "", "MERGE CONTACT '#a' INTO '#m'; MERGE CONTACT '#m' INTO '#z'", eraseA, "y"},
		{"id-of-target-taken-over", "MERGE CONTACT '#z' INTO '#y'; UPSERT CONTACT '#z' SET ok = TRUE", mergeA, eraseA, "m y"},
		{"merged-elsewhere", "", mergeA, mergeAgain + "DELETE CONTACT '#y' NOW", "m"},
		{"merged-elsewhere-and-reused", "", mergeA, mergeAgain + reuseA + "DELETE CONTACT '#y' NOW", "m"},
		{"merged-again-and-reused", "", mergeA, mergeA + reuseA + eraseA, "m y z"},
		{"first-holder", "", mergeA + reuseA + mergeAgain, eraseA, "m y"},
		{"second-holder", mergeA + reuseA, mergeAgain, eraseA, "m z"},
		{"id-of-target-reused", "", mergeA + "DELETE CONTACT '#z'; UPSERT CONTACT '#z' SET ok = TRUE", eraseA, "m y z"},
		{"visitor", "UPSERT CONTACT 'anon:#' SET ok = TRUE", "MERGE CONTACT 'anon:#' INTO '#z'", "DELETE CONTACT 'anon:#' NOW", "a m y"},
		{
			"shared-device", "UPSERT CONTACT 'anon:#' SET ok = TRUE", "MERGE CONTACT 'anon:#' INTO '#z'",
			"MERGE CONTACT 'anon:#' INTO '#y'; DELETE CONTACT '#y' NOW", "a m z",
		},
	})
}

func TestRestoreErasesNoTargetOfAnotherHolderOfTheID(t *testing.T) {
	checkHeirs(t, false, []heirCase{
		{"reused-after", "", mergeA, reuseA + eraseA, "m y z"},
		{"reused-before", "", mergeA + reuseA, eraseA, "m y z"},
		{"repeated", "", mergeA, reuseA + eraseA + eraseA, "m y z"},
		{"reused-twice", "", mergeA, reuseA + eraseA + reuseA + eraseA, "m y z"},
		{"reused-and-merged", "", mergeA, reuseA + "MERGE CONTACT '#a' INTO '#y'; DELETE CONTACT '#y' NOW", "m z"},
		{"between-two-holders", "", mergeA, reuseA + "MERGE CONTACT '#a' INTO '#y'; " + reuseA + "DELETE CONTACT '#y' NOW", "m z"},
		{"target-deleted", "", mergeA, "DELETE CONTACT '#z'; " + reuseA + eraseA, "m y z"},
		{"visitor", "", "UPSERT CONTACT 'anon:#' SET ok = TRUE; MERGE CONTACT 'anon:#' INTO '#z'", "UPSERT CONTACT 'anon:#' SET ok = TRUE; DELETE CONTACT 'anon:#' NOW", "a m y z"},
		// Nobody else has had the id here, so the erasure means the deleted person.
		{"same-person", "", mergeA, "DELETE CONTACT '#z'; " + eraseA, "m y"},
	})
}

func TestErasedHeirKeepsItsOptOut(t *testing.T) {
	forWaysBack(t, func(f *restoring, goBack func(string)) {
		f.addConsenting("source", "target")
		apart := f.backUpBase("")
		f.pass(time.Second)
		f.do("MERGE CONTACT 'source' INTO 'target'; UNSUBSCRIBE CONTACT 'target' FROM mail")
		merged := f.backUpBase("")
		f.restore(node.OnlineRestore{Backup: apart, Replace: true})
		f.do("DELETE CONTACT 'source' NOW")
		goBack(merged)
		f.answers("COUNT id = 'target'", "0")
		f.addConsenting("target")
		f.reaches("a", "b", "twin")
	})
}
