package scenario_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/testseed"
)

func (f *restoring) awaitDefinition(part string) {
	f.Helper()
	if !fixture.Eventually(func() bool { return strings.Contains(f.do("SHOW DEFINITIONS"), part) }) {
		f.Fatalf("the definitions lack %q", part)
	}
}

// The flow t on open has two steps, and records them as sent, which has no property step.
func TestAnOlderFlowRecordsItsSteps(t *testing.T) {
	f, _ := newUpgraded(t, "15-flow")
	f.awaitDefinition("step INT")
	f.do("TRACK open FOR 'a'")
	f.hasSent("a1", "a2")
}

// The mail of the campaign c to a waits for a day.
func TestAMergedRecipientOfAnOlderPlanKeepsItsKey(t *testing.T) {
	testseed.SkipIfQuick(t)
	f, notes := newUpgraded(t, "15-waiting-campaign")
	waiting := notes["held"]
	f.awaitDefinition("planned_for")
	f.do("MERGE CONTACT 'a' INTO 'u'; ALTER CAMPAIGN c UNSET (at)")
	f.pass(time.Hour)
	c := campaigning{f.mailing}
	c.becomes("done")
	if _, keys := c.arrived(1); !slices.Contains(strings.Fields(waiting), keys[0]) {
		t.Errorf("the key is %s, and this has waited: %s", keys[0], waiting)
	}
}

// A flow on the segment readers has sent both its steps to a. The contact visitor has entered too, and had no address.
func TestAMergeRepeatsNoFlowThatEndedBeforeTheUpgrade(t *testing.T) {
	for _, name := range []string{"15-finished-flow", "15-finished-flow-with-record"} {
		t.Run(name, func(t *testing.T) {
			f, _ := newUpgraded(t, name)
			f.do("UPSERT CONTACT 'visitor' SET email = 'v@x.example', ok = TRUE; MERGE CONTACT 'visitor' INTO 'v'")
			f.shows("active | 4 | 0 |")
			f.do("MERGE CONTACT 'a' INTO 'u'")
			f.shows("overtaken 1")
			f.shows("active | 4 | 0 |")
		})
	}
}
