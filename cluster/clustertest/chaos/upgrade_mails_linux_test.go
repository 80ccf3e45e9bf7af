package chaos

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// The releases whose waiting mails know their events by hashes.
var releasesBeforeSerials = map[string]string{"MUSTER_BINARY_FORMAT_12": "7d5444c1", "MUSTER_BINARY_FORMAT_13": "181b974f"}

func TestWaitingMailsOutlastAnUpgrade(t *testing.T) {
	long(t)
	for variable, commit := range releasesBeforeSerials {
		for _, nodes := range []int{1, 3} {
			t.Run(fmt.Sprint(commit, " on ", nodes), func(t *testing.T) { upgradeWithMails(t, releasedBinary(t, variable, commit), nodes) })
		}
	}
}

// upgradeWithMails plans two campaigns before the upgrade. One trigger sends them at once, and one only at the end.
func upgradeWithMails(t *testing.T, released string, nodes int) {
	const contacts = 20
	box := &mailbox{keys: map[string]bool{}}
	receiver := fixture.NewReceiver(t, box.ServeHTTP)
	c := newCluster(t, "--trigger-hosts", receiver.Address)
	c.binary = released
	start(c.add())
	if nodes > 1 {
		c.form(nodes)
	}
	first := c.nodes[0]
	awaitShown := func(text string) {
		eventually(t, text, func() error {
			if shown, _ := first.query(t.Context(), "SHOW TRIGGERS"); !strings.Contains(shown, text) {
				return fmt.Errorf("the triggers are %s", shown)
			}
			return nil
		})
	}
	first.ask("CREATE BASE " + base)
	first.ask("CREATE EVENT planned (campaign TEXT, n INT) ID event_id")
	first.ask("CREATE EVENT sent (campaign TEXT, trigger TEXT)")
	first.ask("CREATE TRIGGER prompt ON EVENT planned POST '" + receiver.URL + "' WITH (record = sent)")
	first.ask("CREATE TRIGGER late ON EVENT planned POST '" + receiver.URL + "' WITH (record = sent, after = 1d)")
	var want []string
	for round := range 2 {
		for i := range contacts {
			visitor, id := fmt.Sprintf("v%d-%d", round, i), fmt.Sprint("w", round)
			first.ask(fmt.Sprintf("TRACK planned FOR '%s' ID '%s' (campaign = '%[1]s with id', n = 1)", visitor, id))
			first.ask(fmt.Sprintf("TRACK planned FOR '%s' (campaign = '%[1]s', n = 2)", visitor))
			want = append(want, visitor+" with id", visitor)
		}
		awaitShown(fmt.Sprintf("prompt,,active,%d,", len(want)))
		awaitShown(fmt.Sprintf(",after %d,", len(want)))
		first.ask(fmt.Sprintf("MERGE CONTACT 'v%d-0' INTO 'user'", round))
	}
	waiting := first.ask("SHOW HELD OF TRIGGER late")
	c.upgradeAtOnce((*process).kill) // so that the new program replays the old one's log
	awaitReady(c.nodes...)
	awaitShown(fmt.Sprintf(",after %d,0,,%[1]d", len(want))) // fired is known once the version has risen
	first.ask("ALTER EVENT planned n TYPE TEXT")
	first.ask("MERGE CONTACT 'v0-1' INTO 'another'")
	first.ask("ALTER TRIGGER late UNSET (after)")
	awaitShown(fmt.Sprintf("late,,active,%d,", len(want)))

	var got []string
	for _, m := range box.of("late") {
		got = append(got, m.campaign)
		if !strings.Contains(waiting, m.key) {
			t.Errorf("the mail %q has a new key", m.campaign)
		}
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) || box.repeats > 0 {
		t.Errorf("the mails are %q, and %d came twice; want %q", got, box.repeats, want)
	}
	if recorded := first.ask("SELECT count(campaign) FROM sent"); recorded != fmt.Sprint(2*len(want)) {
		t.Errorf("%s mails are recorded with their campaigns; want %d", recorded, 2*len(want))
	}
	first.ask("CREATE CHANNEL mail ADDRESS id CONSENT (TRUE) POST '" + receiver.URL + "'")
	first.ask("CREATE CAMPAIGN c FOR id = 'user' WITH (channel = mail)")
	first.ask("SEND CAMPAIGN c")
	eventually(t, "the campaign goes out", func() error {
		if n := len(box.of("campaign c")); n != 1 {
			return fmt.Errorf("%d mails have come", n)
		}
		return nil
	})
}
