package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
)

// mailedShop is a server whose triggers may post to a receiver, and the contacts that this gets.
func mailedShop(t *testing.T) (s *shopBase, receiver string, mailed <-chan string) {
	contacts := make(chan string, 10_000)
	mailer := fixture.NewReceiver(t, func(_ http.ResponseWriter, r *http.Request) {
		var body struct {
			Data struct{ Transitions []struct{ Contact string } }
		}
		_ = json.NewDecoder(r.Body).Decode(&body)
		for _, tr := range body.Data.Transitions {
			contacts <- tr.Contact
		}
	})
	n := fixture.OpenNode(t, node.Config{TriggerGuard: mailer.Guard})
	srv := httptest.NewServer(httpd.New(api.New(n, api.Config{}), httpd.Config{}))
	t.Cleanup(func() {
		srv.Close()
		_ = n.Close(context.Background())
	})
	return &shopBase{t, srv.URL, t.TempDir()}, mailer.URL, contacts
}

// TestRetailUnderAWinBackTrigger loads a shop's history in the order of time, in which most customers are lapsed at some row.
func TestRetailUnderAWinBackTrigger(t *testing.T) {
	if testing.Short() {
		t.Skip("it loads 541,909 rows four times")
	}
	load := fmt.Sprintf("COPY purchase FROM '%s' (contact = CustomerID, time = InvoiceDate) WITH (triggers = %%t, dry_run = %%t) ON ERROR SKIP", retailFile(t))
	for _, fires := range []bool{true, false} {
		s, receiver, mailed := mailedShop(t)
		s.run(exitOK, `CREATE BASE shop; CREATE EVENT purchase ();
			CREATE LIVE SEGMENT winback AS DID purchase BEFORE '2011-09-10' AND DID NOT purchase SINCE '2011-09-10';
			CREATE TRIGGER mail ON SEGMENT winback ENTERED POST '`+receiver+`' WITH (batch = 1000)`)
		foreseen := s.run(exitOK, fmt.Sprintf(load, fires, true))
		s.is("COUNT", "0")
		done := s.run(exitOK, fmt.Sprintf(load, fires, false))
		members := strings.Fields(s.ask("SELECT id FROM contacts WHERE IN SEGMENT winback"))
		count := fmt.Sprintf("%d transitions (%[1]d entered)", len(members))
		if len(members) < 1000 {
			t.Fatalf("%d members", len(members))
		}
		if fires {
			mustSay(t, foreseen, "trigger mail would get "+count)
			mustSay(t, done, "trigger mail gets "+count)
		} else {
			mustSay(t, foreseen, count+" would be kept from trigger mail")
			mustSay(t, done, count+" kept from trigger mail")
			members = nil
		}
		// A trigger sends in the order of time, so what the load gave comes before this contact.
		s.run(exitOK, "TRACK purchase FOR 'last' AT '2011-01-01'")
		var got []string
		for deadline := time.After(time.Minute); !slices.Contains(got, "last") || len(got) <= len(members); {
			select {
			case contact := <-mailed:
				got = append(got, contact)
			case <-deadline:
				t.Fatalf("%d of %d contacts were posted", len(got), len(members)+1)
			}
		}
		if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(append(members, "last")))) {
			t.Errorf("triggers = %t: %d contacts were posted, and %d are members", fires, len(got)-1, len(members))
		}
	}
}
