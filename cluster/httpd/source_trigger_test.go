package httpd

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

func TestAnonymousEventIsOneMailAcrossTheLogin(t *testing.T) {
	viewed := event(device, "m1", "")
	for name, beforeLogin := range map[string][]string{
		"visitor": {viewed},
		"lead":    {`{"type":"identify",` + device + `,"traits":{"email":"ann@example.com"}}`, viewed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			keys := make(chan string, 10)
			receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
				var key string
				_ = json.NewDecoder(r.Body).Decode(&key)
				keys <- key
			})
			served, stop := frontendOfNode(t, node.Config{TriggerGuard: receiver.Guard}, Config{})
			defer stop()
			d := &sourceFrontend{frontend: served}
			d.must("", "CREATE BASE shop WITH (spread = 1)")
			d.must("shop", "CREATE ATTRIBUTE email TEXT")
			d.must("shop", "CREATE EVENT viewed () ID event_id")
			d.must("shop", "CREATE TRIGGER t ON EVENT viewed POST '"+receiver.URL+"' WITH (body = '{key}')")
			source := d.key("CREATE SOURCE web TRACKING WITH (address = email)")
			d.track(source, beforeLogin...)
			first := <-keys

			d.track(source, viewed, annLogsIn)
			d.track(source, event(ann, "m2", ""))
			if <-keys == first {
				t.Fatal("the repeat was mailed")
			}
			if shown := d.must("shop", "SHOW TRIGGERS"); !strings.Contains(shown, ",0,,2,,") {
				t.Fatalf("want two events to have fired: %s", shown)
			}
			d.has(allContacts, "ann,2")

			// A restored base lacks the event too, and gets it when the device is linked.
			d.must("shop", "DELETE FROM viewed WHERE TRUE")
			d.track(source, viewed)
			if again := <-keys; again != first {
				t.Errorf("the event has the key %s after the login, and had %s before", again, first)
			}
		})
	}
}
