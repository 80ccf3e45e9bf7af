package readtest

import (
	"fmt"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/storage/testseed"
)

// TestFunnelsAndAffinities asks each node of a cluster what one node answers.
func TestFunnelsAndAffinities(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	p := startPair(t)
	ask := func(text string, leastRows int) {
		t.Helper()
		want, got := p.both(t.Context(), api.Request{Base: "shop", Text: text})
		if p.compare(t, text, want, got); want.err != nil || len(want.rows) < leastRows {
			t.Fatalf("%s: %v", text, want)
		}
	}
	ask("CREATE BASE shop", 0)
	ask("CREATE EVENT line (sku TEXT, invoice INT)", 0)
	for i := range 60 {
		ask(fmt.Sprintf("TRACK line FOR 'c%d' AT '2025-03-01 10:%02d' (sku = 'p%d', invoice = %d)", i%13, i, i*i%7, i%2), 0)
	}
	ask("CREATE WATERFALL w AS many: count(line) > 4, few", 0)
	for range nodes {
		ask("CREATE OR REPLACE LOOKUP also KEY sku AS AFFINITY line.sku PER invoice", 0)
		ask("SELECT id, w, last(line).also.partner_1 FROM contacts ORDER BY id", 13)
		ask("AFFINITY line.sku AMONG IN TOP 9 BY count(line)", 4)
		ask("FUNNEL (line THEN line[sku <> line.sku] THEN line[invoice = 1]) GROUP BY w", 6)
	}
}
