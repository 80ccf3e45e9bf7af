package screens

import (
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cmd/internal/shell"
)

func TestHistoryHasAChart(t *testing.T) {
	var day atomic.Int64
	n := fixture.Node(t, node.Config{Clock: func() int64 { return clock.AddDate(0, 0, int(day.Load())).UnixMilli() }})
	server := httptest.NewServer(httpd.New(api.New(n, api.Config{}), httpd.Config{}))
	defer server.Close()
	c, _ := client.New(server.URL)
	var out strings.Builder
	for _, script := range [][]string{
		{"CREATE BASE shop", "USE shop", "TRACK buy FOR 'a'", "CREATE LIVE SEGMENT buyers AS DID buy WITHIN 2d"},
		{"USE shop", "TRACK buy FOR 'b'", "TRACK buy FOR 'c'"},
		{"USE shop", `\format table`, "SHOW HISTORY OF SEGMENT buyers"},
	} {
		out.Reset()
		day.Add(1)
		if err := shell.Run(t.Context(), shell.Config{Client: c, Out: &out, Err: &out, Script: script}); err != nil {
			t.Fatal(err, out.String())
		}
	}
	if !strings.Contains(out.String(), "\n2026-04-03  3 ") {
		t.Errorf("no bar of three members in\n%s", &out)
	}
}
