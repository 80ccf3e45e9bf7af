package readtest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// sessionOverHTTP has a client whose requests go to one node after the other, as behind a load balancer.
func (p *pair) sessionOverHTTP(t *testing.T) {
	var requests atomic.Int64
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		httpd.New(p.Service(int(requests.Add(1)%nodes)), httpd.Config{}).ServeHTTP(w, r)
	}))
	defer balancer.Close()
	c, _ := client.New(balancer.URL)
	if c.SetConsistency("session") != nil || c.SetConsistency("soon") == nil {
		t.Fatal("the level is not checked")
	}
	ask := func(text string) string {
		a, err := c.Query(t.Context(), "shop", text, "csv")
		if err != nil {
			t.Fatal(text, err)
		}
		defer a.Body.Close()
		body, _ := io.ReadAll(a.Body)
		return strings.TrimSpace(strings.TrimPrefix(string(body), "count"))
	}
	for i := range 20 {
		ask(fmt.Sprintf("UPSERT CONTACT 'c%d' SET mark = TRUE", i))
		if a, b := ask("COUNT mark"), ask("COUNT mark"); a != fmt.Sprint(i+1) || b != a {
			t.Fatalf("after %d writes: %s, then %s", i+1, a, b)
		}
	}
	for _, s := range []*api.Service{p.Service(0), p.alone} {
		if w := post(t, s, "/v1/bases/shop/contacts", "text/csv", "id\nc1\n"); w.Result().Header.Get(consistency.TokenHeader) == "" {
			t.Errorf("a batch is answered with %v", w.Result().Header)
		}
		for _, w := range []*httptest.ResponseRecorder{
			post(t, s, "/v1/query?base=shop&consistency=soon", "text/plain", "COUNT"),
			post(t, s, "/v1/query?base=shop", "text/plain", "COUNT", consistency.TokenHeader, "?"),
		} {
			if w.Code/100 != 4 {
				t.Error(w.Code, w.Body)
			}
		}
	}
}

func askAt(t *testing.T, s *api.Service, d consistency.Demand, text string) (*result, consistency.Token) {
	ctx, request := consistency.With(t.Context(), d)
	return new(result).of(ctx, s, shop(text)), request.Token()
}

// eventually asks until the cluster has its leaders.
func eventually(t *testing.T, s *api.Service, text string) consistency.Token {
	t.Helper()
	for attempt := 0; ; attempt++ {
		if got, token := askAt(t, s, consistency.Demand{}, text); got.err == nil {
			return token
		} else if attempt == 20 {
			t.Fatal(text, got)
		}
	}
}

func impatient(_ int, cfg *node.Config) { cfg.Cluster.LeaderWait = 3 * time.Second }

// TestLevelsOnACutOffNode: each level answers from a stale replica exactly when it may.
func TestLevelsOnACutOffNode(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 3, Configure: impatient})
		cut, other, local := c.Service(2), c.Service(0), consistency.Demand{Level: consistency.Local}
		c.Ask(0, "", "CREATE BASE shop")
		before := eventually(t, other, "UPSERT CONTACT 'a' SET n = 1")
		askAt(t, cut, consistency.Demand{Level: consistency.Session, Token: before}, "COUNT")
		c.Isolate(2)
		written := eventually(t, other, "UPSERT CONTACT 'b' SET n = 1")
		read := eventually(t, other, "COUNT")
		written[schema.Groups], read[schema.Groups] = 0, 0 // the data groups' indexes must do it
		var wg sync.WaitGroup
		for d, answers := range map[consistency.Demand]bool{
			{}: false, local: true,
			{Level: consistency.Bounded, MaxAge: time.Hour}: true, {Level: consistency.Bounded, MaxAge: time.Millisecond}: false,
			{Level: consistency.Session, Token: before}: true, {Level: consistency.Session, Token: written}: false, {Level: consistency.Session, Token: read}: false,
		} {
			wg.Go(func() {
				if got, _ := askAt(t, cut, d, "COUNT"); answers && got.String() != "1" || !answers && enginetest.CodeOf(got.err) != diag.Unavailable {
					t.Errorf("%+v: %s", d, got)
				}
			})
		}
		if got, _ := askAt(t, cut, local, "UPDATE contacts SET n = 2 WHERE id = 'b'"); got.err == nil {
			t.Errorf("an UPDATE has read a stale replica: %s", got)
		}
		wg.Wait()
	})
}

// weakReadsFollowSchema: a static segment that the catalog has published is whole, though followers learn late what is committed.
func (p *pair) weakReadsFollowSchema(t *testing.T) {
	for i := range 4 {
		p.Ask(0, "shop", fmt.Sprintf("CREATE STATIC SEGMENT s%d AS TRUE", i))
		if got, _ := askAt(t, p.Service(0), consistency.Demand{Level: consistency.Bounded, MaxAge: time.Hour}, fmt.Sprint("COUNT IN SEGMENT s", i)); got.String() != "6000" {
			t.Errorf("%s members", got)
		}
	}
}

// majorityOfDataGroup returns two of five nodes that share a data group, and of which one has no vote in the catalog. Where the
// replicas are depends on how soon each node was seen to be up.
func majorityOfDataGroup(t *testing.T, groups []node.GroupStatus) [2]int {
	for a := range 5 {
		for b := range a {
			bothVote := func(g node.GroupStatus) bool {
				g.Replicas = slices.DeleteFunc(slices.Clone(g.Replicas), func(r node.ReplicaStatus) bool { return !r.Voter })
				return holds(g, a) && holds(g, b)
			}
			// The first group keeps its majority, because an error that blames no group in particular names that one.
			if slices.IndexFunc(groups, bothVote) > 0 && !bothVote(groups[schema.Groups]) {
				return [2]int{a, b}
			}
		}
	}
	t.Fatalf("no such nodes: %+v", groups)
	return [2]int{}
}

// TestMissingGroup loses two of five nodes: the catalog has a quorum and some data groups have none.
func TestMissingGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Nodes: 5, Configure: impatient})
		c.Ask(0, "", "CREATE BASE shop")
		for i := range 40 {
			c.Ask(0, "shop", fmt.Sprintf("UPSERT CONTACT 'c%d' SET n = 1", i))
		}
		groups := c.Settle().Groups
		for i := range 5 { // every replica has every write
			askAt(t, c.Service(i), consistency.Demand{Level: consistency.Bounded, MaxAge: 1}, "COUNT")
		}
		lost := majorityOfDataGroup(t, groups)
		c.Kill(lost[0])
		c.Kill(lost[1])
		missing := map[string]bool{}
		for _, g := range groups[:schema.Groups] {
			missing[g.Name] = holds(g, lost[0]) && holds(g, lost[1])
		}
		c.Await("the other groups have leaders", func(st node.Status) bool {
			return !slices.ContainsFunc(st.Groups, func(g node.GroupStatus) bool { return (g.Leader == "") != missing[g.Name] })
		})
		s := c.Service(c.Running()[0])
		var wg sync.WaitGroup
		for _, text := range []string{
			"COUNT", "SELECT id FROM contacts", "SELECT n, count(*) FROM contacts GROUP BY n", "COUNT IN TOP 5 BY n", "EXPLAIN COUNT",
			"SHOW BASES", "SHOW STORAGE", "SHOW EVENTS", "DESCRIBE contacts", "UPDATE contacts SET n = 2 WHERE TRUE",
		} {
			wg.Go(func() {
				got := new(result).of(t.Context(), s, shop(text))
				if got.err == nil || len(got.rows) > 0 || !missing[regexp.MustCompile(`d\d\d`).FindString(got.String())] {
					t.Errorf("%s: %s; missing: %v", text, got, missing)
				}
			})
		}
		for i := range 40 {
			id := fmt.Sprint("c", i)
			if !missing[groups[change.GroupOf([]byte(id), 16)].Name] {
				eventually(t, s, "SHOW CONTACT '"+id+"'")
			}
		}
		wg.Wait()
		if got, _ := askAt(t, s, consistency.Demand{Level: consistency.Local}, "COUNT n = 1"); got.String() != "40" {
			t.Errorf("a local read: %s", got)
		}
	})
}
