package synthetic

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/bench/shop"
	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cmd/internal/render"
	"github.com/musterdb/muster/storage/testseed"
)

// firstCell takes an answer of one value.
type firstCell struct {
	discard
	text string
}

func (c *firstCell) Record(r arrow.Record) error {
	c.text = r.Column(0).ValueStr(0)
	return nil
}

// TestLivePurchasesRaiseTheTotals lets several turns happen in one second, so that their times do not tell them apart.
func TestLivePurchasesRaiseTheTotals(t *testing.T) {
	n := fixture.Node(t, node.Config{})
	svc := api.New(n, api.Config{})
	now := time.Now().UTC()
	cfg := shop.Config{Seed: 1, Contacts: 50, Clock: now.Add(-48 * time.Hour)}
	if err := LoadShop(t.Context(), svc, "demo", cfg, render.NewProgress(io.Discard, false)); err != nil {
		t.Fatal(err)
	}
	if err := run(t.Context(), svc, "demo", []string{"UPDATE contacts SET orders = 3, ltv = 100, loyalty = 'bronze' WHERE TRUE"}); err != nil {
		t.Fatal(err)
	}
	r := rand.New(rand.NewPCG(testseed.Draw(t), 2))
	for turn := range 3 {
		if err := happen(t.Context(), svc, "demo", cfg.Now(r, now, 300, turn)); err != nil {
			t.Fatal(err)
		}
	}
	count := func(condition string) string {
		var answer firstCell
		if _, err := svc.Local().Query(t.Context(), api.Request{Base: "demo", Text: "COUNT " + condition}, &answer); err != nil {
			t.Fatal(err)
		}
		return answer.text
	}
	if err := AddCatalogue(t.Context(), svc, "demo"); err != nil {
		t.Fatal(err)
	}
	if count("DID order_line") == "0" || count("DID order_line[catalogue.department IS DISTINCT FROM category]") != "0" {
		t.Error("the order lines do not point to articles of their category")
	}
	if count("DID purchase AT LEAST 2 TIMES WITHIN 1h") == "0" {
		t.Fatal("nobody has bought twice")
	}
	right := count("orders = 3 + count(purchase WITHIN 1h) AND ltv = 100 + coalesce(sum(purchase.amount WITHIN 1h), 0) AND " +
		"loyalty = CASE WHEN orders >= 8 THEN 'gold' WHEN orders >= 4 THEN 'silver' ELSE 'bronze' END")
	if right != fmt.Sprint(cfg.Contacts) {
		t.Errorf("%s of %d contacts have the totals of their purchases", right, cfg.Contacts)
	}
}

// BenchmarkLoadShop is what the demo does before its first screen.
func BenchmarkLoadShop(b *testing.B) {
	for b.Loop() {
		n := fixture.OpenNode(b, node.Config{})
		cfg := shop.Config{Seed: 1, Contacts: 200_000, Clock: time.Now().UTC()}
		if err := LoadShop(b.Context(), api.New(n, api.Config{}), "demo", cfg, render.NewProgress(io.Discard, false)); err != nil {
			b.Fatal(err)
		}
		if err := n.Close(context.Background()); err != nil {
			b.Fatal(err)
		}
	}
}
