package readtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// same holds the answer of the next node to that of the lone one, and returns it.
func (p *pair) same(t *testing.T, texts ...string) (got *result) {
	t.Helper()
	for _, text := range texts {
		var want *result
		if want, got = p.both(t.Context(), shop(text)); want.err != nil || got.err == nil && want.warnings != got.warnings {
			t.Fatalf("%s: %v, warnings %s and %s", text, want.err, want.warnings, got.warnings)
		}
		p.compare(t, text, want, got)
	}
	return got
}

func shop(text string) api.Request { return api.Request{Base: "shop", Text: text} }

func post(t *testing.T, s *api.Service, path, media, body string, header ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost"+path, strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Content-Type", media)
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	httpd.New(s, httpd.Config{}).ServeHTTP(w, r)
	return w
}

func (p *pair) fillShop(t *testing.T, contacts int) {
	p.same(t, "CREATE BASE shop", "CREATE ATTRIBUTE n INT", "CREATE ATTRIBUTE city TEXT", "CREATE ATTRIBUTE code TEXT", "CREATE EVENT buy (amount INT, store TEXT)")
	people, buys := []byte("id,n,city,code\n"), []byte("contact,time,amount,store\n")
	for i := range contacts {
		people = fmt.Appendf(people, "c%d,%d,city %d,%d\n", i, i*7%1000, i%13, i%20)
		buys = fmt.Appendf(buys, "c%d,2026-03-%02d 10:00,%d,s%d\n", i/2, 1+i%28, i%50, i%3)
	}
	for _, s := range []*api.Service{p.alone, p.Service(1)} {
		a, b := post(t, s, "/v1/bases/shop/contacts", "text/csv", string(people)), post(t, s, "/v1/bases/shop/events/buy", "text/csv", string(buys))
		if a.Code != http.StatusOK || b.Code != http.StatusOK {
			t.Fatal(a.Body, b.Body)
		}
	}
}

// TestReads has what the differential test does not ask. Its parts share a cluster.
func TestReads(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	t.Parallel()
	p := startPair(t)
	p.fillShop(t, 6000)
	t.Run("statements", p.statements)
	t.Run("rows find their contacts", p.rowsFindContacts)
	t.Run("prepare", p.prepare)
	t.Run("explain", p.explain)
	t.Run("older schema and tables", p.olderVersions)
	t.Run("limit of memory", p.limitOfMemory)
	t.Run("export during a move", p.exportDuringMove)
	t.Run("kill and audit", p.killAndAudit)
	t.Run("skew", p.skewedClocks)
	t.Run("session over HTTP", p.sessionOverHTTP)
	t.Run("weak reads follow the schema", p.weakReadsFollowSchema)
	t.Run("export from a lost node", p.exportFromLostNode)
}

func (p *pair) statements(t *testing.T) {
	p.same(t, "CREATE STATIC SEGMENT best AS IN TOP 500 BY sum(buy.amount)", "CREATE LIVE SEGMENT high AS n > 900",
		"CREATE LIVE SEGMENT first AS IN TOP 100 BY n AND ANY OF SAME city (n = 7)")
	p.setClock(p.clock.Load() + 1000)
	p.same(t, "UPDATE contacts SET n = n + 10 WHERE n BETWEEN 850 AND 950", "DELETE FROM buy WHERE amount = 7",
		"CREATE LIVE SEGMENT risen AS ENTERED SEGMENT high WITHIN 1d")
	for range nodes {
		p.same(t, "SHOW BASES", "SHOW SEGMENTS", "SHOW CONTACT 'c128'", "SHOW SEGMENTS OF CONTACT 'c128'", "SHOW HISTORY OF SEGMENT high",
			"SHOW EVENTS", "DESCRIBE contacts", "DESCRIBE buy.amount", "DESCRIBE SEGMENT risen", "EXPLAIN CONTACT 'c128' IN SEGMENT first",
			"SELECT id FROM contacts WHERE ENTERED SEGMENT high WITHIN 1d", "SELECT * FROM contacts", "SELECT id FROM contacts LIMIT 1000",
			"SELECT n FROM contacts WHERE id = 'c5'", "SELECT id, ntile(7, city) FROM contacts WHERE IN SEGMENT best",
			"COUNT city = 'City 1'", "SELECT code FROM contacts ORDER BY code LIMIT 3") // an odd number, so each goes through each node
	}
}

// rowsFindContacts: a node finds contacts in the groups of others, by their ids and by an attribute.
func (p *pair) rowsFindContacts(t *testing.T) {
	p.same(t, "UPDATE contacts SET mail = id || '@x' WHERE n < 500")
	for by, header := range map[string]string{"id": "contact", "mail": "mail"} {
		rows := []byte(header + ",time\n")
		for i := range 100 {
			rows = fmt.Appendf(rows, "c%d%s,2026-03-01\n", i*70, map[string]string{"mail": "@X"}[by])
		}
		path := "/v1/bases/shop/events/found?by=" + by
		want, got := post(t, p.alone, path, "text/csv", string(rows)), post(t, p.Service(2), path, "text/csv", string(rows))
		if got.Code != http.StatusOK || got.Body.String() != want.Body.String() {
			t.Errorf("by %s: %s, want %s", by, got.Body, want.Body)
		}
	}
	p.same(t, "SELECT contact FROM found ORDER BY 1")
}

// prepare: a node knows a name that was made through another one just now.
func (p *pair) prepare(t *testing.T) {
	for i := range nodes {
		p.same(t, fmt.Sprintf("CREATE ATTRIBUTE new%d BOOL", i))
		if _, err := p.Service((p.turn+1)%nodes).Local().Prepare("shop", fmt.Sprint("COUNT new", i)); err != nil {
			t.Error(err)
		}
	}
}

func (p *pair) explain(t *testing.T) {
	times := regexp.MustCompile(`[\d.,]+ ?(ns|µs|ms|s|rows a second)\b`)
	for _, text := range []string{
		"EXPLAIN COUNT n > 5 AND DID buy", "EXPLAIN ANALYZE SELECT city, count(*) FROM contacts WHERE n < 300 OR NOT city = 'city 3' GROUP BY city",
		"EXPLAIN ANALYZE SELECT id FROM contacts WHERE IN TOP 50 BY n ORDER BY n LIMIT 7",
	} {
		want, got := p.both(t.Context(), shop(text))
		if want.err != nil || times.ReplaceAllString(want.String(), "") != times.ReplaceAllString(got.String(), "") {
			t.Errorf("alone:\n%s\nin the cluster:\n%s", want, got)
		}
	}
}

func planOf(t *testing.T, n *node.Node, text string) (*plan.Query, *schema.Schema) {
	t.Helper()
	n.SyncCatalog(t.Context())
	sch, _ := n.Schema("shop")
	stmt, err := parse.Statement(text)
	if err != nil {
		t.Fatal(err)
	}
	q, err := bind.Query(stmt, sch, bind.Options{Clock: n.Clock(sch), Tables: n.Tables(sch)})
	if err != nil {
		t.Fatal(err)
	}
	return q, sch
}

// olderVersions: every share answers with the rows that the plan was bound to.
func (p *pair) olderVersions(t *testing.T) {
	numbers := "0"
	for i := range 200 {
		numbers += fmt.Sprint(", ", i+1)
	}
	const text = "COUNT n IN LIST low AND DID buy[place.kind = 'outlet']"
	want := p.same(t, "CREATE LIST low ("+numbers+")", "CREATE LOOKUP place (kind TEXT) KEY store", "UPSERT LOOKUP place 's1' (kind = 'outlet')", text).String()
	q, sch := planOf(t, p.Node(0), text)
	now := p.same(t, "ALTER LIST low REMOVE 7, 14, 21", "UPSERT LOOKUP place 's2' (kind = 'outlet')", "CREATE ATTRIBUTE other INT", text).String()
	if got, err := p.Node(0).Count(t.Context(), q, sch); err != nil || fmt.Sprint(got) != want || now == want {
		t.Errorf("%d, %v; it was %s and is %s", got, err, want, now)
	}
}

// limitOfMemory asks a base of one group through each node, of which three do not lead it.
func (p *pair) limitOfMemory(t *testing.T) {
	p.Ask(0, "", "CREATE BASE small WITH (spread = 1)")
	p.Ask(0, "small", "UPSERT CONTACT 'a' SET n = 1")
	for i := range nodes {
		q, _ := planOf(t, p.Node(i), "COUNT IN TOP 1 BY id")
		sch, _ := p.Node(i).Schema("small")
		q.Base, q.Schema, q.MaxBytes = sch.Base, sch.Version, 1
		if _, err := p.Node(i).Count(t.Context(), q, sch); enginetest.CodeOf(err) != diag.Limit {
			t.Errorf("through %s: %v", clustertest.Name(i), err)
		}
	}
}

// wideExport has 2 MB for each group, which is more than a node may send ahead.
var wideExport = shop("SELECT id, concat(city, '" + strings.Repeat("x", 6000) + "') AS wide FROM contacts")

func (p *pair) exportDuringMove(t *testing.T) {
	got := &result{streams: true, onRows: sync.OnceFunc(func() {
		left := map[string]string{} // by group
		for _, g := range p.Settle().Groups {
			if g.Name >= "d12" && g.Name <= "d15" {
				p.Operate(moveOf(g, g.Leader))
				left[g.Name] = g.Leader
			}
		}
		p.Settle()
		p.Await("the old replicas are closed", func(node.Status) bool {
			return !slices.ContainsFunc(p.Running(), func(i int) bool {
				return slices.ContainsFunc(p.Node(i).HeldGroups(), func(group string) bool { return left[group] == clustertest.Name(i) })
			})
		})
	})}
	through := p.Leader("d15") // so that a replica of the coordinator moves too
	p.compare(t, "an export", new(result).of(t.Context(), p.alone, wideExport), got.of(t.Context(), p.Service(through), wideExport))
}

// exportFromLostNode also shows back-pressure: without it the node would have sent everything.
func (p *pair) exportFromLostNode(t *testing.T) {
	lost := p.Leader("d15")
	got := &result{onRows: sync.OnceFunc(func() {
		time.Sleep(time.Second) // for a node without back-pressure to send all; the test passes however little is done in it
		p.Kill(lost)
	})}
	// After the moves, a node may have every group, and would need no other.
	through := slices.IndexFunc(p.Running(), func(i int) bool {
		return i != lost && len(p.Node(i).HeldGroups()) < 16
	})
	got.of(t.Context(), p.Service(max(through, 0)), shop(wideExport.Text+" WHERE IN TOP 99 PERCENT BY n"))
	if enginetest.CodeOf(got.err) != diag.Unavailable || !strings.Contains(got.String(), clustertest.Name(lost)+" was lost") {
		t.Errorf("%d rows, %v", len(got.rows), got.err)
	}
	if got := new(result).of(t.Context(), p.Service((lost+1)%nodes), shop("SHOW QUERIES")); !strings.Contains(got.warnings, clustertest.Name(lost)) {
		t.Errorf("SHOW QUERIES without a node: %v, warnings %s", got, got.warnings)
	}
	if got := p.Ask((lost+1)%nodes, "shop", "COUNT IN TOP 77 BY n"); got != "77" {
		t.Errorf("TOP 77 without a node has %s", got)
	}
}

func (p *pair) killAndAudit(t *testing.T) {
	token := regexp.MustCompile(`mst_\w+`).FindString(p.Ask(2, "", "CREATE TOKEN app ROLES read ON shop"))
	app, err := p.Service(2).Login(t.Context(), auth.Credentials{Token: token}, "")
	if err != nil {
		t.Fatal(err)
	}
	export := &result{onRows: sync.OnceFunc(func() {
		listed, foreign := p.Ask(1, "", "SHOW QUERIES"), &result{}
		number, _, _ := strings.Cut(listed, " ")
		app.Query(t.Context(), shop("SHOW QUERIES"), foreign)
		if _, err := app.Query(t.Context(), shop("KILL "+number), foreign); err == nil || len(foreign.rows) > 0 || !strings.HasSuffix(listed, " n1") {
			t.Errorf("the administrator sees %q; another caller sees %q, and its KILL gives %v", listed, foreign.rows, err)
		}
		p.Ask(3, "", "KILL "+number)
	})}
	if export.of(t.Context(), p.Service(0), wideExport); export.err == nil || !strings.Contains(export.String(), "killed by KILL") {
		t.Errorf("the export ends with %v", export.err)
	}
	p.Ask(3, "", "DROP TOKEN app")
	if got := p.Ask(0, "", "SHOW AUDIT"); !regexp.MustCompile(`DROP TOKEN app.* n4\n(.*\n)*.*CREATE TOKEN app.* n3`).MatchString(got) {
		t.Error(got)
	}
}

// skewedClocks reads through a node that is behind the others, and does not hold the group that was written.
func (p *pair) skewedClocks(t *testing.T) {
	groups := p.Settle().Groups
	g := groups[slices.IndexFunc(groups, func(g node.GroupStatus) bool { return g.Name == fmt.Sprintf("d%02d", change.GroupOf([]byte("c1"), 16)) })]
	behind := 0
	for holds(g, behind) {
		behind++
	}
	p.Ask(0, "", "CREATE BASE skewed")
	for step, c := range [][2]string{
		{"COUNT DID %s", "1"}, {"SELECT contact FROM %s", "c1"}, {"SHOW CONTACT 'c1' -- %s", "visit2"}, {"UPDATE contacts SET seen = 1 WHERE DID %s", "1 contact"},
		{"CREATE STATIC SEGMENT s AS DID %s", "1 member"}, {"DELETE FROM %s WHERE TRUE", "1 event"}, {"EXPLAIN CONTACT 'c1' WHERE DID %s", "true"},
	} {
		event := fmt.Sprint("visit", step)
		p.Ask(0, "skewed", "CREATE EVENT "+event)
		p.skew[behind].Add(-100)
		p.clock.Add(100)
		p.Ask((behind+1)%nodes, "skewed", "TRACK "+event+" FOR 'c1'")
		if got := p.Ask(behind, "skewed", fmt.Sprintf(c[0], event)); !strings.Contains(got, c[1]) {
			t.Errorf("%s: %s", c[0], got)
		}
	}
	p.skew[behind].Store(0)
}
