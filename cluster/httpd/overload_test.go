package httpd

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

// overloaded is a server in virtual time, whose places for writes a test can fill.
type overloaded struct {
	*testing.T
	node    *node.Node
	address string
}

func whileOverloaded(t *testing.T, test func(*overloaded)) {
	t.Parallel()
	fixture.InVirtualTime(t, func(t *testing.T) {
		n := fixture.Node(t, node.Config{})
		o := &overloaded{t, n, fixture.NewReceiver(t, New(api.New(n, api.Config{}), Config{Remote: true}).ServeHTTP).Address}
		if r := o.send("POST /v1/query", "CREATE BASE shop WITH (spread = 4)"); r.status != http.StatusOK {
			t.Fatal(r.body)
		}
		o.must("CREATE ATTRIBUTE email TEXT")
		o.must("INSERT INTO contacts (id, email) VALUES ('a', 'a@example.com'), ('b', 'b@example.com'), ('c', 'c@example.com')")
		test(o)
	})
}

// send writes the whole request before it reads, as simple clients do. line is a method and a path.
func (o *overloaded) send(line, body string, headers ...string) reply {
	conn, err := fixture.NetworkOf(o.T).DialContext(o.Context(), "tcp", o.address)
	if err != nil {
		return reply{body: err.Error()}
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n%s\r\n%s", line, len(body), strings.Join(append(headers, ""), "\r\n"), body); err != nil {
		return reply{body: err.Error()}
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return reply{body: err.Error()}
	}
	text, err := io.ReadAll(resp.Body)
	return reply{resp.StatusCode, resp.Header, string(text), err}
}

const queryLine = "POST /v1/query?base=shop&format=csv"

func (o *overloaded) must(statement string) string {
	o.Helper()
	r := o.send(queryLine, statement)
	if r.status != http.StatusOK {
		o.Errorf("%s: %d %s", statement, r.status, r.body)
	}
	return r.body
}

func TestAWriteWithoutAPlaceIsRefusedWhole(t *testing.T) {
	whileOverloaded(t, func(o *overloaded) {
		const csv, asJSON = "Content-Type: text/csv", "Content-Type: application/json"
		o.must("CREATE LOOKUP plan (price INT) KEY id")
		web := "Authorization: " + basic(sourceKey.FindString(o.must("CREATE SOURCE web TRACKING"))+":")
		hook := "Authorization: " + basic(sourceKey.FindString(o.must("CREATE SOURCE hook WEBHOOK INTO contacts"))+":")
		var prepared api.Prepared
		if err := json.Unmarshal([]byte(o.send("POST /v1/statements?base=shop", "UPSERT CONTACT 'prepared'").body), &prepared); err != nil {
			o.Fatal(err)
		}
		writes := []struct {
			line, body, header string
			status             int // senders to sources drop a request after 429
		}{
			{"POST /v1/bases/shop/contacts", "id\nbatch\n", csv, 429},
			{"POST /v1/bases/shop/contacts", "id\n" + strings.Repeat("long-"+strings.Repeat("x", 200)+"\n", 10_000), csv, 429},
			{"POST /v1/bases/shop/events/visit", "contact,time\nvisitor,2027-01-01T00:00:00Z\n", csv, 429},
			{"POST /v1/bases/shop/lookups/plan", "id,price\np,1\n", csv, 429},
			{"POST /v1/bases/shop/lists/words", "value\nx\n", csv, 429},
			{"POST /v1/bases/shop/segments/chosen", "id\nc\n", csv, 429},
			{"PATCH /v1/bases/shop/contacts/patched", "{}", asJSON, 429},
			{"POST /v1/bases/shop/contacts/a/merge", `{"from": "b"}`, asJSON, 429},
			{"POST /v1/statements/" + prepared.ID, "{}", asJSON, 429},
			{queryLine, "/* a comment */ insert into contacts (id) values ('inserted')", csv, 429},
			{queryLine, "UPDATE contacts SET email = NULL WHERE id = 'c'", csv, 429},
			{"POST /v1/track", `{"userId": "tracked", "event": "seen"}`, web, 429},
			{"POST /v1/sources/hook", `{"id": "hooked"}`, hook, 503},
		}
		state := func() string {
			return o.must("SELECT * FROM contacts ORDER BY id") + o.must("SELECT * FROM plan") + o.must("SHOW DEFINITIONS")
		}
		before := state()
		leave := fixture.FillWriteQueue(o, o.node)
		for _, w := range writes {
			if r := o.send(w.line, w.body, w.header); r.status != w.status || r.head.Get("Retry-After") == "" {
				o.Errorf("%s %.40q: %d %s", w.line, w.body, r.status, r.body)
			}
		}
		// A block is not decoded before it has its place, so its bytes do not matter.
		for _, target := range []string{"contacts", "lookups/plan"} {
			if r := o.send("POST /v1/bases/shop/"+target+"?load=1&block=0&schema=1", "bytes"); r.status != http.StatusTooManyRequests {
				o.Errorf("a block of %s: %d %s", target, r.status, r.body)
			}
		}
		if after := state(); after != before {
			o.Errorf("refused writes have changed\n%s\nto\n%s", before, after)
		}
		leave()
		for _, w := range writes {
			if r := o.send(w.line, w.body, w.header); r.status != http.StatusOK {
				o.Errorf("with a place, %s %.40q: %d %s", w.line, w.body, r.status, r.body)
			}
		}
	})
}

func TestClientsThatWaitMayAskForHealthOften(t *testing.T) {
	whileOverloaded(t, func(o *overloaded) {
		probe := func() time.Duration {
			began := time.Now()
			for range 2 * listener.StrangerBurst {
				o.send("GET /healthz", "")
			}
			return time.Since(began)
		}
		leave := fixture.FillWriteQueue(o, o.node)
		var waiting sync.WaitGroup
		waiting.Go(func() { o.must("DELETE CONTACT 'b'") })
		time.Sleep(time.Second)
		beside := probe()
		leave()
		waiting.Wait()
		const paced = listener.StrangerBurst * listener.StrangerInterval
		if alone := probe(); beside > paced/2 || alone < paced/2 {
			o.Errorf("the probes took %v beside a waiting write, and %v alone", beside, alone)
		}
	})
}

func TestOptOutsAndErasuresAreNeverRefused(t *testing.T) {
	whileOverloaded(t, func(o *overloaded) {
		leave := fixture.FillWriteQueue(o, o.node)
		// Administration takes no place at all.
		for _, statement := range []string{"CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)", "CREATE TOKEN night", "SHOW QUERIES", "COUNT"} {
			o.must(statement)
		}
		var waiting sync.WaitGroup
		for _, statement := range []string{"UNSUBSCRIBE CONTACT 'a' FROM mail", "DELETE CONTACT 'b' NOW"} {
			waiting.Go(func() { o.must(statement) })
		}
		time.Sleep(2 * time.Minute)
		leave()
		waiting.Wait()
		if got := o.must("COUNT REACHABLE BY mail"); !strings.HasSuffix(strings.TrimSpace(got), "\n1") {
			o.Errorf("reachable: %s", got)
		}
	})
}

func TestARefusalFreesAScarceConnection(t *testing.T) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	const perClient = 4
	server := httptest.NewUnstartedServer(negotiated(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fail(w, diag.New(diag.Unavailable, diag.Span{}, "too many writes").Because(diag.Overloaded))
	})))
	server.Listener.Close()
	server.Listener = listener.Guard(inner, listener.Config{Plain: listener.HTTP1, MaxConnections: 2 * perClient})
	server.Config.ConnContext = listener.WithProbation
	server.Start()
	defer server.Close()
	for i := range 3 * perClient {
		conn, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		fmt.Fprint(conn, "POST / HTTP/1.1\r\nHost: localhost\r\n\r\n")
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("connection %d: %v", i, err)
		}
		answer.Body.Close()
		if answer.Close != (i >= perClient-1) {
			t.Fatalf("connection %d is closed: %v", i, answer.Close)
		}
		if answer.Close {
			_, _ = io.Copy(io.Discard, conn)
		}
	}
}
