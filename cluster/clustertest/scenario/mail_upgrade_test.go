package scenario_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

func (f *restoring) awaitDefinition(part string) {
	f.Helper()
	if !fixture.Eventually(func() bool { return strings.Contains(f.do("SHOW DEFINITIONS"), part) }) {
		f.Fatalf("the definitions lack %q", part)
	}
}

func TestAnOlderFlowRecordsItsSteps(t *testing.T) {
	f := newRestoringAtVersion11(t)
	f.do("CREATE EVENT sent (trigger TEXT); CREATE TRIGGER t ON EVENT open WITH (channel = mail, record = sent) THEN AFTER 0s")
	f.finalize()
	f.awaitDefinition("step INT")
	f.do("TRACK open FOR 'a'")
	f.hasSent("a1", "a2")
}

func TestAMergedRecipientOfAnOlderPlanKeepsItsKey(t *testing.T) {
	f := newRestoringAtVersion11(t)
	f.do("CREATE CAMPAIGN c FOR id = 'a' WITH (channel = mail, at = now() + 1d); SEND CAMPAIGN c")
	var waiting string
	isWaiting := func() bool {
		waiting = f.do(`SHOW HELD OF TRIGGER "campaign c"`)
		return strings.Contains(waiting, "waiting")
	}
	if !fixture.Eventually(isWaiting) {
		t.Fatal("no mail waits")
	}
	f.finalize()
	f.awaitDefinition("planned_for")
	f.do("MERGE CONTACT 'a' INTO 'u'; ALTER CAMPAIGN c UNSET (at)")
	f.pass(time.Hour)
	c := campaigning{f.mailing}
	c.becomes("done")
	if _, keys := c.arrived(1); !slices.Contains(strings.Fields(waiting), keys[0]) {
		t.Errorf("the key is %s, and this has waited: %s", keys[0], waiting)
	}
}

func TestAMergeRepeatsNoFlowThatEndedBeforeTheUpgrade(t *testing.T) {
	for _, options := range []string{"channel = mail", "channel = mail, record = sent"} {
		t.Run(options, func(t *testing.T) {
			f := newRestoringAtVersion11(t)
			f.do("CREATE EVENT sent (trigger TEXT, step INT); CREATE LIVE SEGMENT readers AS DID open")
			f.do("CREATE TRIGGER t ON SEGMENT readers ENTERED WITH (" + options + ") THEN AFTER 0s; TRACK open FOR 'a'; TRACK open FOR 'visitor'")
			f.shows("active | 2 | 0 |")
			f.shows("address 1")
			f.finalize()
			f.do("UPSERT CONTACT 'visitor' SET email = 'v@x.example', ok = TRUE; MERGE CONTACT 'visitor' INTO 'v'")
			f.shows("active | 4 | 0 |")
			f.do("MERGE CONTACT 'a' INTO 'u'")
			f.shows("overtaken 1")
			f.shows("active | 4 | 0 |")
		})
	}
}
