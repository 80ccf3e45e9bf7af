package readtest

import (
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/testseed"
)

// makeLarge fills the first of 16 shards, by which a node estimates the base to have more than two million contacts.
func makeLarge(t *testing.T, c *clustertest.Cluster) {
	contacts, visits := []byte("id,n,country\n"), []byte("contact,time,page,session\n")
	for i, found := 0, 0; found < 132_000; i++ {
		id := fmt.Append(nil, "l", i)
		if change.GroupOf(id, 16) != 0 {
			continue
		}
		found++
		contacts = fmt.Appendf(contacts, "%s,%d,%s\n", id, i, []string{"PL", "DE", "FR"}[i%3])
		if found <= 12_000 {
			visits = fmt.Appendf(visits, "%s,2027-02-%02dT00:00:00Z,%d,s%d\n", id, 1+i%28, i%5, found/2)
		}
	}
	for path, rows := range map[string][]byte{"contacts": contacts, "events/visit": visits} {
		if w := post(t, c.Service(0), "/v1/bases/shop/"+path, "text/csv", string(rows)); w.Code != http.StatusOK {
			t.Fatal(w.Body)
		}
	}
}

// A statement that runs on the node's own replicas takes one round trip, and one that is divided takes more.
func TestALargeBaseIsDividedOnlyForSmallResults(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := startShop(t, nil)
		makeLarge(t, c)
		isDivided := map[string]bool{
			"COUNT n > 5": true,
			"SELECT count(*), sum(page), count(DISTINCT contact) FROM visit":                  true,
			"SELECT country, avg(n) FROM contacts GROUP BY 1":                                 true,
			"SELECT date_trunc('day', time), count(*) FROM visit GROUP BY 1":                  true,
			"SELECT n > 9, count(DISTINCT country) FROM contacts GROUP BY 1":                  true,
			"SELECT id FROM contacts ORDER BY n DESC LIMIT 10":                                true,
			"SELECT contact, page, count(*) FROM visit GROUP BY 1, 2 ORDER BY 3 DESC LIMIT 5": true,

			"SELECT n FROM contacts WHERE id = 'c1'":                                  false,
			"SHOW SEGMENTS OF CONTACT 'c1'":                                           false,
			"SELECT contact, page FROM visit WHERE page = 1":                          false,
			"SELECT session, count(*) FROM visit GROUP BY 1 ORDER BY 2 DESC LIMIT 10": false,
			"SELECT country, count(DISTINCT n) FROM contacts GROUP BY 1":              false,
			"SELECT median(n) FROM contacts":                                          false,
			"SELECT max(k) FROM (SELECT count(*) AS k FROM visit GROUP BY session) s": false,
		}
		for text, want := range isDivided {
			if trips := roundTrips(func() { c.Ask(1, "shop", text) }); trips > 1 != want {
				t.Errorf("%s: %d round trips, and it should be divided: %v", text, trips, want)
			}
		}

		// The first node always divides. The writes in the background change no answer, and that of each turn changes most.
		c.Ask(0, "shop", "CREATE EVENT noise (n INT)")
		var stopped atomic.Bool
		var writer sync.WaitGroup
		writer.Go(func() {
			for ; !stopped.Load(); time.Sleep(time.Millisecond) {
				if _, err := c.Try(2, "shop", "INSERT INTO noise (contact, n) SELECT concat('c', i), i FROM generate_series(0, 31) g (i)"); err != nil {
					t.Error(err)
				}
			}
		})
		defer writer.Wait()
		defer stopped.Store(true)
		for text := range isDivided {
			c.Ask(2, "shop", "TRACK visit FOR 'c1' (page = 1, session = 's1')")
			if got, want := c.Ask(1, "shop", text), c.Ask(0, "shop", text); got != want {
				t.Errorf("%s:\n%.300s\nand from the leaders\n%.300s", text, got, want)
			}
		}
	})
}
