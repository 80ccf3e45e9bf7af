package scenario_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
)

// waitingKeys returns the keys of what waits for a trigger, sorted.
func (f *mailing) waitingKeys(trigger string) (keys []string) {
	for row := range strings.Lines(f.do("SHOW HELD OF TRIGGER " + trigger)) {
		if cells := strings.Split(strings.TrimSpace(row), " | "); slices.Contains(cells, "waiting") {
			keys = append(keys, cells[len(cells)-3]) // the step and the channel come after the key
		}
	}
	slices.Sort(keys)
	return keys
}

func TestWaitingEventsFollowAMerge(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER hour * 1h" + f.to + " WITH (fields = (campaign), record = sent)")
	f.do("TRACK planned FOR 'v1' (campaign = 'sent before')")
	f.gets(1, `v1:event{"campaign":"sent before"}`)
	f.takeKeys()

	// Some of the sources share the target's shard, and one is merged twice.
	var want []string
	for i := range 8 {
		f.do(fmt.Sprintf("TRACK planned FOR 'v%d' (campaign = 'c%[1]d', hour = 2)", i))
		want = append(want, fmt.Sprintf(`user:event{"campaign":"c%d"}`, i))
	}
	f.do("TRACK planned FOR 'user' ID 'w51' (campaign = 'w51', hour = 2)")
	want = append(want, `user:event{"campaign":"w51"}`)
	f.awaitWaiting(9)
	keys := f.waitingKeys("t")
	f.do("TRACK planned FOR 'v2' ID 'w51' (campaign = 'w51', hour = 2); MERGE CONTACT 'v0' INTO 'v1'")
	f.awaitWaiting(10)
	for i := 1; i < 8; i++ {
		f.do(fmt.Sprintf("MERGE CONTACT 'v%d' INTO 'user'", i))
	}
	f.counts(tally{fired: 11, delivered: 1, waiting: 9, held: 1})
	f.restart()
	f.pass(2 * time.Hour)
	f.gets(10, want...)
	f.shows("deleted 1") // the user had its id
	if got := f.takeKeys(); !slices.Equal(got, keys) {
		t.Errorf("the keys are %q; want those from before the merges, %q", got, keys)
	}
	f.answers("SELECT count(*) FROM sent WHERE contact = 'user'", "10")
}

// TestEventJustBeforeAMerge has the sender read each event before, during or after the merge of its contact.
func TestEventJustBeforeAMerge(t *testing.T) {
	const logins = 20
	f := newMailing(t)
	f.do("CREATE TRIGGER t ON EVENT open" + f.to + " WITH (record = sent)")
	for i := range logins {
		f.do(fmt.Sprintf("TRACK open FOR 'v%d'; MERGE CONTACT 'v%[1]d' INTO 'u%[1]d'", i))
	}
	f.counts(tally{fired: logins, delivered: logins})
	f.answers("SELECT count(*), count(DISTINCT contact) FROM sent", fmt.Sprintf("%d | %[1]d", logins))
}

func TestUnreadEventsFollowAMerge(t *testing.T) {
	const events, limit = 4000, 1 << 30
	f := newMailing(t)
	resident := f.withMemory(limit, 1)
	f.do("CREATE TRIGGER t ON EVENT planned AFTER hour * 1h" + f.to + " WITH (fields = (hour))")
	var rows strings.Builder
	for i := range events {
		fmt.Fprintf(&rows, `{"contact": "c%d", "hour": 9}`+"\n", i)
	}
	resident.Store(limit * 3 / 4)
	f.restart() // which samples the memory
	f.ingest(intake.Request{Target: "planned"}, rows.String())
	f.shows("memory is short")
	f.do("TRACK planned FOR 'visitor' (hour = 1); MERGE CONTACT 'visitor' INTO 'user'")
	f.pass(time.Hour)
	f.gets(1, `user:event{"hour":1}`)
	f.pass(9 * time.Hour)
	f.counts(tally{fired: events + 1, delivered: events + 1})
}
