package clustertest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestEventTriggersOutliveTheirSender kills the node that sends while a request waits for its answer.
func TestEventTriggersOutliveTheirSender(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		var mu sync.Mutex
		var first sync.Once
		mails := map[string]string{} // the trigger and the contact, by the key
		inFlight := make(chan struct{})
		receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
			var body struct {
				Data struct {
					Trigger     string
					Transitions []struct{ Key, Contact string }
				}
			}
			_ = json.NewDecoder(r.Body).Decode(&body)
			mu.Lock()
			for _, tr := range body.Data.Transitions {
				mails[tr.Key] = body.Data.Trigger + " " + tr.Contact
			}
			mu.Unlock()
			first.Do(func() {
				close(inFlight)
				<-r.Context().Done()
			})
		})
		c := Start(t, Options{Nodes: 3, Receiver: receiver})
		c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
		c.Ask(0, "shop", "CREATE EVENT planned (campaign TEXT) ID event_id")
		c.Ask(0, "shop", "CREATE EVENT sent (campaign TEXT)")
		const contacts = 8
		for i := range contacts {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = %d", i, i))
		}
		c.Ask(1, "shop", "CREATE TRIGGER weekly ON EVENT planned POST '"+receiver.URL+"' WITH (record = sent, cap = 1 PER 7d OF sent)")
		c.Ask(2, "shop", "CREATE TRIGGER sms ON EVENT sent AFTER 10ms WHERE n < 2 POST '"+receiver.URL+"'")
		sender := c.Leader("meta")
		other := (sender + 1) % 3
		c.Ask(other, "shop", "TRACK planned FOR contacts WHERE TRUE ID 'w51' (campaign = 'w51')")
		c.Ask(other, "shop", "TRACK planned FOR contacts WHERE TRUE ID 'w52' (campaign = 'w52')")
		<-inFlight
		c.Kill(sender)

		c.Await("all events are sent or held back", func(node.Status) bool {
			shown, _ := c.Try(other, "shop", "SHOW TRIGGERS")
			return strings.Contains(shown, "0 (null) 8 cap 8") && strings.Contains(shown, "0 (null) 6 condition 6")
		})
		c.want(other, "SELECT count(*), count(DISTINCT contact) FROM sent", "8 8")
		mu.Lock()
		defer mu.Unlock()
		if len(mails) != contacts+2 {
			t.Errorf("the receiver has %v; want one weekly for each contact, and two sms", mails)
		}
	})
}
