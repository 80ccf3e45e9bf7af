package scenario_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestASendFiresTriggersOnEvents(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE EVENT planned (hour INT) ID event_id; CREATE ATTRIBUTE twice AS age * 2; CREATE ATTRIBUTE wanted AS twice > 30")
	f.set(20, "a")
	f.set(10, "b")
	f.do("CREATE TRIGGER t ON EVENT planned WHERE wanted " + f.post[strings.Index(f.post, "POST"):] + " WITH (fields = (hour, twice))")
	f.do("TRACK planned FOR contacts WHERE TRUE ID 'w' (hour = age - 11); TRACK planned FOR contacts WHERE TRUE ID 'w' (hour = 0 * age) AGAIN")
	f.shows("active | 2 | 0 | 0 |") // a, and the fixture's contact old
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.received) != 2 || !slices.Contains(f.received, `a:event{"hour":9,"twice":40}`) {
		t.Errorf("received %q", f.received)
	}
	f.refuses("DROP ATTRIBUTE wanted", `used by the trigger "t"`)
	f.refuses("CREATE OR REPLACE ATTRIBUTE wanted AS 'yes'", "trigger t")
}

// TestAResumedSendDoesNotSeeItsMails has a clock that stands still, so the mail is recorded at the very time of the send.
func TestAResumedSendDoesNotSeeItsMails(t *testing.T) {
	f := newMailing(t)
	f.do("CREATE EVENT offer (size DECIMAL(1)) ID event_id; CREATE LIVE SEGMENT offered AS DID offer")
	f.do("CREATE TRIGGER t ON SEGMENT offered ENTERED" + f.to + " WITH (record = sent)")
	f.do("UPSERT CONTACT 'a' SET n = 9000000000000000000; UPSERT CONTACT 'b' SET n = 2; UPSERT CONTACT 'c' SET n = 1")
	const send = "TRACK offer FOR contacts WHERE IN TOP 2 BY n AMONG DID NOT sent ID 'w' (size = n * 0.5)"
	f.refuses(send, "got no event")
	f.pass(time.Millisecond)
	f.gets(1, "b:entered")
	f.answers("COUNT last(sent).time = last(offer).time", "1")
	f.do("UPSERT CONTACT 'a' SET n = 3; " + send)
	f.answers("SELECT contact FROM offer ORDER BY 1", "a", "b")
}
