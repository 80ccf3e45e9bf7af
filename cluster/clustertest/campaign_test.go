package clustertest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// TestCampaignOutlivesItsLeader: the node that sends is killed in the middle, and each statement goes through another node.
func TestCampaignOutlivesItsLeader(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		const addresses = 20
		var mu wait.Mutex
		keys := map[string]string{}
		halfway, killed := make(chan struct{}), make(chan struct{})
		reachedHalf := sync.OnceFunc(func() { close(halfway) })
		receiver := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
			var mail [2]string
			if json.NewDecoder(r.Body).Decode(&mail) != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			keys[mail[0]] = mail[1]
			if len(keys) == addresses/2 {
				reachedHalf()
				select {
				case <-killed:
				case <-t.Context().Done():
				}
			}
		})
		c := Start(t, Options{Nodes: 3, Receiver: receiver})
		c.createLiveShop(4)
		for n := range addresses + 5 {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET email = 'home%d'", n, n%addresses))
		}
		for i, statement := range []string{
			"CREATE CHANNEL mail ADDRESS email CONSENT (TRUE) POST '" + receiver.URL + "'",
			"CREATE CAMPAIGN c FOR TRUE WITH (channel = mail, at = now() + 1d, body = '[{key}, {address}]')",
			"SEND CAMPAIGN c WITH (if_version = 1, if_recipients = 20)", "PAUSE CAMPAIGN c", "PAUSE CAMPAIGN c", "ALTER CAMPAIGN c UNSET (at)", "RESUME CAMPAIGN c",
		} {
			c.Ask(i%3, "shop", statement)
		}
		<-halfway
		leader := c.Leader("meta")
		c.Kill(leader)
		close(killed)
		other := (leader + 1) % 3
		c.Await("the campaign is done", func(node.Status) bool {
			shown, _ := c.Try(other, "shop", "SHOW CAMPAIGNS")
			return strings.Contains(shown, "done")
		})
		mu.Lock()
		defer mu.Unlock()
		if mailed := slices.Compact(slices.Sorted(maps.Values(keys))); len(keys) != addresses || len(mailed) != addresses {
			t.Errorf("%d addresses have got %d keys", len(mailed), len(keys))
		}
		c.Ask(other, "shop", "UNSUBSCRIBE ADDRESS 'home1', 'home2', 'home9' FROM mail")
		// The refusal of a merge is no reaction to the mail.
		c.Ask(other, "shop", "UPDATE contacts SET agrees = TRUE WHERE TRUE")
		c.Ask(other, "shop", "ALTER CHANNEL mail CONSENT (agrees)")
		c.Ask(other, "shop", "UPSERT CONTACT 'duplicate' SET agrees = FALSE")
		c.Ask((leader+2)%3, "shop", "MERGE CONTACT 'duplicate' INTO 'c10'")
		if shown := c.Ask(other, "shop", "SHOW CHANNELS OF CONTACT 'c10'"); !strings.Contains(shown, "merged") {
			t.Errorf("after the merge the channel has %s", shown)
		}
		if report := c.Ask(other, "shop", "REPORT CAMPAIGN c"); !regexp.MustCompile(`\D20\D+20\D+3\D`).MatchString(report) {
			t.Errorf("the report is %s", report)
		}
	})
}
