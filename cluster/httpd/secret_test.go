package httpd

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

func TestSecretsAreInNoHeader(t *testing.T) {
	t.Parallel()
	receiver := fixture.NewReceiver(t, http.NotFound)
	d, _ := frontendOfNode(t, node.Config{TriggerGuard: receiver.Guard}, Config{})
	d.must("", "CREATE BASE shop WITH (spread = 1)")
	d.must("shop", "CREATE LIVE SEGMENT nobody AS FALSE")
	for _, c := range [][2]string{
		{"CREATE TOKEN app", "mst_"}, {"CREATE TRIGGER t ON SEGMENT nobody POST '" + receiver.URL + "'", "whsec_"}, {"ROTATE SECRET OF TRIGGER t", "whsec_"},
	} {
		r := d.send("POST", "/v1/query?base=shop&format=csv", strings.NewReader(c[0]))
		if header := r.head.Get("Muster-Message"); header == "" || strings.Contains(header, c[1]) || !strings.Contains(r.body, c[1]) || r.head.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v, %s", c[0], r.head, r.body)
		}
		if !strings.Contains(r.body, `"secret":"`+c[1]) {
			t.Errorf("%s has no member for its secret: %s", c[0], r.body)
		}
	}
	if r := d.ask("shop", `CREATE SEGMENT "it is shown only now: x" AS TRUE`, "json"); strings.Contains(r.body, `"secret"`) {
		t.Errorf("a name passes for a secret: %s", r.body)
	}
	c, err := client.New(d.url)
	if err != nil {
		t.Fatal(err)
	}
	if a, err := c.Query(t.Context(), "", "CREATE TOKEN other", "arrow"); err != nil || !strings.Contains(a.Message, "shown only now: mst_") {
		t.Errorf("the client has %+v: %v", a, err)
	}
}

func TestTheLogCutsWhatAClientChooses(t *testing.T) {
	t.Parallel()
	var lines bytes.Buffer
	l, long := newRequestLog(Config{Logger: slog.New(slog.NewTextHandler(&lines, nil))}), strings.Repeat("x", 60_000)
	r, err := httptest.NewRequest(http.MethodPost, "/v1/bases/"+long+"/contacts", nil), diag.New(diag.Forbidden, diag.Span{}, "no")
	l.statement(r, &asked{Base: long}, api.Stats{}, err)
	l.rows(r, nil, err)
	if lines.Len() == 0 || lines.Len() > 1000 {
		t.Errorf("the log has %d bytes", lines.Len())
	}
}
