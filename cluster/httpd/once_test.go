package httpd

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/storage/testseed"
)

// visits returns a body with an event for each text of contact,n.
func visits(rows ...string) []byte {
	return []byte("contact,n,time\n" + strings.Join(rows, ",2026-01-01\n") + ",2026-01-01\n")
}

func TestKeyWithOtherRows(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d, stop := newFrontend(t, dir)
	d.must("", "CREATE BASE shop")
	d.must("shop", "CREATE EVENT visit (n INT)")
	send := func(rows ...string) reply {
		return d.post(visitsPath, csvType, visits(rows...), idempotencyHeader, "k")
	}
	takes := func(events uint64, replayed string, rows ...string) {
		t.Helper()
		if r := send(rows...); r.result(t).Events != events || r.head.Get(replayedHeader) != replayed {
			t.Errorf("%v: %s, replayed %q", rows, r.body, r.head.Get(replayedHeader))
		}
	}
	takes(2, "", "a,1", "b,x", "c,3", "d,x")
	takes(0, "true", "a,1", "b,y", "c,3", "d,x")
	takes(1, "", "a,1", "b,2", "c,3", "d,x")
	stop()
	d, _ = newFrontend(t, dir)
	for _, rows := range [][]string{
		{"z,9"}, {"b,2"}, {"a,1", "b,2", "c,4", "d,4"}, {"a,1", "b,7", "c,3", "d,4"}, {"a,1", "b,2", "c,3", "d,4", "e,5"}, {"c,3", "b,2", "a,1", "d,4"}, {"a,x", "b,2", "c,3"},
	} {
		r := send(rows...)
		r.wants(t, http.StatusUnprocessableEntity, "INVALID", "other rows", "no row is in", "a key of its own")
		if r.problem(t).Reason != intake.KeyReused || r.head.Get(replayedHeader) != "" {
			t.Errorf("%v: %s %v", rows, r.body, r.head)
		}
	}
	takes(1, "", "a,1", "b,2", "c,3", "d,4")
	takes(0, "true", "a,1", "b,2", "c,3", "d,4")
	d.is("SELECT count(*), sum(n) FROM visit", "4,10")

	d.post(contactsPath, jsonType, []byte(`{"id":"a","x":1}`), batchHeader, "c").result(t)
	d.post(contactsPath, jsonType, []byte(`{"x":1, "id":"a"}`), batchHeader, "c").result(t)
	d.post(contactsPath, jsonType, []byte(`{"id":"a","x":1,"y":null}`), batchHeader, "c").wants(t, http.StatusUnprocessableEntity, "INVALID")
}

func TestKeyWithOtherRowsAtOnce(t *testing.T) {
	d := openFrontend(t)
	d.must("shop", "CREATE EVENT visit (n INT)")
	var sending sync.WaitGroup
	for i := range 40 {
		sending.Go(func() { d.post(visitsPath, csvType, visits(fmt.Sprintf("c%d,1", i)), batchHeader, fmt.Sprint(i/8)) })
	}
	sending.Wait()
	d.is("SELECT count(*) FROM visit", "5")
}

// TestAnnouncedBodyTooLarge gets its answer without sending a byte of the body.
func TestAnnouncedBodyTooLarge(t *testing.T) {
	if testing.Short() {
		t.Skip("it sends large bodies")
	}
	d := openFrontend(t)
	for _, path := range []string{"contacts", "events/e", "objects/o", "lookups/l", "lists/l", "segments/s", "contacts?load=1&block=0&schema=1"} {
		conn, err := net.Dial("tcp", strings.TrimPrefix(d.url, "http://"))
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
		fmt.Fprintf(conn, "POST /v1/bases/shop/%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/csv\r\nContent-Length: %d\r\n\r\n", path, maxIDsBody+1)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		text, _ := io.ReadAll(resp.Body)
		reply{status: resp.StatusCode, body: string(text)}.wants(t, http.StatusRequestEntityTooLarge, "LIMIT", "no row is in")
		resp.Body.Close()
		conn.Close()
	}
}

func TestChunkedBodyTooLarge(t *testing.T) {
	testseed.SkipIfQuick(t)
	d := openFrontend(t)
	d.must("shop", "CREATE EVENT visit (note TEXT)")
	body := "contact,time,note\n" + strings.Repeat("c,2026-01-01,\n", 9000) + strings.Repeat("c,2026-01-01,"+strings.Repeat("x", 1<<19)+"\n", 129)
	r := d.send("POST", visitsPath, io.MultiReader(strings.NewReader(body)), "Content-Type", csvType)
	r.wants(t, http.StatusRequestEntityTooLarge, "LIMIT", "64 MiB", "the first 9096 rows are in", "only the rows behind the first 9096") // three blocks of 32 long rows
	d.is("SELECT count(*) FROM visit", "9096")
}
