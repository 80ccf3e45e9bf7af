package httpd

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/fixture"
)

// dial returns a connection of its own.
func (d *frontend) dial() *net.TCPConn {
	d.t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(d.url, "http://"))
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { _ = c.Close() })
	return c.(*net.TCPConn)
}

// connect sends the beginning of a request over a connection of its own, whose answer nobody reads yet.
func (d *frontend) connect(head, body string) net.Conn {
	d.t.Helper()
	c := d.dial()
	if err := c.SetReadBuffer(4096); err != nil {
		d.t.Fatal(err)
	}
	if _, err := fmt.Fprintf(c, "%s HTTP/1.1\r\nHost: localhost\r\n%s", head, body); err != nil {
		d.t.Fatal(err)
	}
	return c
}

// running returns the number of the statement that runs, empty if none does.
func (d *frontend) running() string {
	number, _, _ := strings.Cut(strings.Split(d.must("", "SHOW QUERIES"), "\n")[0], ",")
	return number
}

// TestKillOfStalledReader: KILL ends an export whose client does not read, and lets the shards go.
func TestKillOfStalledReader(t *testing.T) {
	if testing.Short() {
		t.Skip("it sends large bodies")
	}
	d := seven(t)
	var rows strings.Builder
	rows.WriteString("id\n")
	for i := range 20_000 {
		fmt.Fprintf(&rows, "s%d\n", i)
	}
	d.post("/v1/bases/shop/contacts", "text/csv", []byte(rows.String())).result(t)
	wide := fmt.Sprintf("SELECT id, '%s' AS wide FROM contacts", strings.Repeat("x", 4000)) // 80 MB
	for _, format := range []string{"json", "ndjson", "csv", "arrow", "markdown"} {         // Parquet would hold the text once
		d.connect("POST /v1/query?base=shop&format="+format, fmt.Sprintf("Content-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s", len(wide), wide))
		rows := "0"
		fixture.Await(t, "that "+format+" stalls", func() bool {
			before := rows
			time.Sleep(200 * time.Millisecond)
			if f := strings.Split(d.must("", "SHOW QUERIES"), ","); len(f) > 2 {
				rows = f[len(f)-2]
			}
			return rows != "0" && rows == before
		})
		d.must("", "KILL "+d.running())
		fixture.Await(t, "the end of "+format, func() bool { return d.running() == "" })
	}
	if got := d.must("shop", "SHOW STORAGE"); !strings.Contains(got, `shop,kept by pins,"",0`) {
		t.Errorf("pins are left over:\n%s", got)
	}
}

// TestKillOfStalledSender: KILL ends a segment whose client sends no more ids, whether he has begun or not, and
// tells him.
func TestKillOfStalledSender(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	d := seven(t)
	for _, sent := range []string{"", "id\n", "id\nc1\nc2\n", "id\n" + strings.Repeat("c1\n", 100_000)} {
		c := d.connect("POST /v1/bases/shop/segments/list", "Content-Type: text/csv\r\nContent-Length: 10000000\r\n\r\n"+sent)
		fixture.Await(t, "the begin", func() bool { return d.running() != "" })
		d.must("", "KILL "+d.running())
		if err := c.SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
			t.Fatal(err)
		}
		res, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatalf("after %d bytes: %v", len(sent), err)
		}
		body, _ := io.ReadAll(res.Body)
		if !strings.Contains(string(body), "killed by KILL") || !res.Close {
			t.Errorf("after %d bytes it answers %d %s, close %v", len(sent), res.StatusCode, body, res.Close)
		}
		_ = res.Body.Close()
		fixture.Await(t, "the end", func() bool { return d.running() == "" })
		if got := d.must("shop", "SHOW SEGMENTS"); got != "" {
			t.Errorf("a segment is left over: %s", got)
		}
	}
}

// TestConnectionAfterKill: a connection whose statement was killed while its client read serves the next one.
func TestConnectionAfterKill(t *testing.T) {
	t.Parallel()
	p := patience{until: func(time.Time) error { return nil }}
	p.lose()
	var set []time.Time
	p.until = func(at time.Time) error { set = append(set, at); return nil }
	p.forgive()
	p.lose() // too late: the connection serves another request
	if len(set) != 1 || !set[0].IsZero() {
		t.Errorf("deadlines %v", set)
	}
}

// TestStalledUploads: clients that stop in the middle of their rows keep nobody out, and are given up; one that is slow
// but sends is not.
func TestStalledUploads(t *testing.T) {
	if testing.Short() {
		t.Skip("it sends large bodies")
	}
	d, _ := configured(t, "", Config{BulkBytes: 64 << 20, Stall: 2 * time.Second})
	d.must("", "CREATE BASE shop")
	const head, size = "POST /v1/bases/shop/contacts", 32 << 20
	send := func(encoding, rows string) net.Conn {
		return d.connect(head, fmt.Sprintf("Content-Type: text/csv\r\n%s\r\n\r\n%s", encoding, rows))
	}
	var stalled []net.Conn
	for range 2 {
		stalled = append(stalled, send(fmt.Sprintf("Content-Length: %d", size), "id\nc1\n"))
	}
	stalled = append(stalled, send("Transfer-Encoding: chunked", "6\r\nid\nc1\n\r\n"), d.connect("POST /v1/query?base=shop", "Content-Length: 100\r\n\r\nCOUNT"))
	fixture.Await(t, "that others go on", func() bool {
		return d.post("/v1/bases/shop/contacts", "text/csv", []byte("id\nc2\n")).status == http.StatusOK
	})
	for i, c := range stalled {
		res, body := response(t, c)
		if res.StatusCode == http.StatusServiceUnavailable && res.Header.Get("Retry-After") == "1" {
			continue // the others had taken all of the room when it came
		}
		if res.StatusCode != http.StatusRequestTimeout || !strings.Contains(body, "the body stalled: in 2s next to nothing of it came") || !res.Close {
			t.Errorf("%d is answered %d %s, close %v", i, res.StatusCode, body, res.Close)
		}
	}
	if got := d.must("shop", "SELECT id FROM contacts"); strings.Contains(got, "c1") {
		t.Errorf("rows of a body that stalled are in: %s", got)
	}
	const pieces = 30 // which take longer than Stall together, and each a twentieth of it
	slow := send(fmt.Sprintf("Content-Length: %d", 3+pieces*progress), "id\n")
	for range pieces {
		time.Sleep(100 * time.Millisecond)
		if _, err := io.WriteString(slow, strings.Repeat("c3\n", progress/3)+"\n"); err != nil {
			t.Fatal(err)
		}
	}
	if res, body := response(t, slow); res.StatusCode != http.StatusOK {
		t.Errorf("a slow client is answered %d %s", res.StatusCode, body)
	}
}

func response(t *testing.T, c net.Conn) (*http.Response, string) {
	t.Helper()
	if err := c.SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
		t.Fatal(err)
	}
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(res.Body)
	_ = res.Body.Close()
	return res, string(body)
}
