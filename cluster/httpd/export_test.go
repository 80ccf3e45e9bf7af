package httpd

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// hookedWriter calls a function before the first bytes of an answer leave.
type hookedWriter struct {
	*httptest.ResponseRecorder
	before func()
}

func (w *hookedWriter) Write(p []byte) (int, error) {
	if w.before != nil {
		w.before()
		w.before = nil
	}
	return w.ResponseRecorder.Write(p)
}

func TestLongAnswersAndAccess(t *testing.T) {
	t.Parallel()
	n := fixture.Node(t, node.Config{})
	handler := New(api.New(n, api.Config{}), Config{})
	srv := httptest.NewServer(handler)
	defer srv.Close()
	d := &frontend{t, srv.URL}
	d.must("", "CREATE BASE shop")
	rows := []byte("id,a,b\n")
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for i := range 12_000 {
		rows = fmt.Appendf(rows, "c%d,x%x,x%x\n", i, random.Uint64(), random.Uint64())
	}
	if r := d.send(http.MethodPost, "/v1/bases/shop/contacts", strings.NewReader(string(rows)), "Content-Type", "text/csv"); r.status != http.StatusOK {
		t.Fatal(r.body)
	}
	bearer := func(rest string) string {
		_, secret, _ := strings.Cut(d.must("shop", "CREATE TOKEN "+rest), "now: ")
		return "Bearer " + secret
	}

	reader := bearer("r ROLES read ON shop")
	for text, want := range map[string]int{
		"SELECT * FROM contacts": 403, "SELECT * FROM contacts ORDER BY a LIMIT 10001": 403, "SELECT a, b, count(*) FROM contacts GROUP BY a, b": 403,
		"SELECT * FROM contacts LIMIT 10000": 200, "SELECT * FROM contacts WHERE id STARTS WITH 'c1'": 200,
	} {
		for _, format := range []string{"json", "arrow"} {
			r := d.send(http.MethodPost, "/v1/query?base=shop&format="+format, strings.NewReader(text), "Authorization", reader)
			if r.status != want || r.cut != nil || want == 403 && !strings.Contains(r.body, "GRANT export") {
				t.Errorf("%s as %s: %d, %v, %.200q", text, format, r.status, r.cut, r.body)
			}
		}
	}

	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1/v1/query?base=shop&format=parquet", strings.NewReader("SELECT * FROM contacts"))
	r.Header.Set("Authorization", bearer("e ROLES export ON shop"))
	w := &hookedWriter{httptest.NewRecorder(), func() {
		if got := d.must("shop", "SHOW QUERIES"); !strings.Contains(got, "SELECT") {
			t.Errorf("while Parquet is sent, SHOW QUERIES has %q", got)
		}
		running, _, _ := strings.Cut(d.must("shop", "SHOW QUERIES"), ",")
		d.ask("shop", "KILL "+running, "csv")
	}}
	defer func() {
		if cut := recover(); cut == nil || strings.HasSuffix(w.Body.String(), "PAR1") {
			t.Errorf("the export went on to its end, after %d bytes: %v", w.Body.Len(), cut)
		}
	}()
	handler.ServeHTTP(w, r)
}
