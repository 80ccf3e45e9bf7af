package load

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// TestLargeLookupAnswersAsCopiedColumns asks each question through a look-up, and of events that have its columns as properties.
func TestLargeLookupAnswersAsCopiedColumns(t *testing.T) {
	testseed.SkipIfQuick(t)
	for _, keyFormat := range []string{"%d", "%d000000007", "sku-%d"} {
		s := newShop(t)
		var products, lines strings.Builder
		columns := func(n int) string { return fmt.Sprintf("kind %d,%d", n%23, n%101) }
		for n := 1; n <= 1500; n++ {
			fmt.Fprintf(&products, keyFormat+",%s\n", n, columns(n))
		}
		for i := range 6000 {
			n, copied := 1+i*7%1600, ","
			if n <= 1500 {
				copied = columns(n)
			}
			fmt.Fprintf(&lines, "c%d,2026-01-%02d,%d,"+keyFormat+",%s\n", i%701, 1+i%28, i%3, n, copied)
		}
		s.file("p.csv", "sku,kind,price\n"+products.String())
		s.file("l.csv", "contact,time,units,sku,kind,price\n"+lines.String())
		s.says("COPY line FROM '@/l.csv'")
		s.says("COPY product FROM '@/p.csv' WITH (lookup_key = sku)")
		for _, text := range []string{
			"COUNT DID line[product.kind = 'kind 3'] AND NEVER DID line[product.price < 4]",
			"COUNT DID line[product.kind LIKE '%1' AND units = 1 AND product.price > 50]",
			"COUNT DID line[NOT (product.kind > 'kind 12' OR units = 1 OR product.price > 50)]",
			"COUNT DID SEQUENCE (line AS a THEN line[product.price = a.price])",
			"COUNT values(line.product.kind) HAS ALL ('kind 1', 'kind 2')",
			"SELECT upper(product.kind), sum(product.price * units), count(DISTINCT product.price) FROM line GROUP BY 1 ORDER BY 1",
			"SELECT product.kind, units, count(*), count(DISTINCT contact) FROM line GROUP BY 1, 2 ORDER BY 1, 2",
			"SELECT product.price, product.kind, time, min(units) FROM line WHERE units = 1 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3",
			"SELECT id, mode(line.product.kind), last(line).product.price FROM contacts ORDER BY id",
			"SELECT count(*) FROM line WHERE product.kind IS NULL",
			"AFFINITY line.product.kind LIMIT 2",
		} {
			s.is(text, s.ask(strings.ReplaceAll(text, "product.", "")))
		}
		s.is("SELECT count(*) FROM line JOIN product USING (sku)", s.ask("SELECT count(kind) FROM line"))

		s.ask("CREATE LIVE SEGMENT dear AS DID line[product.price > 99]")
		s.ask(fmt.Sprintf("UPSERT LOOKUP product '"+keyFormat+"' (price = 500)", 8))
		s.ask(fmt.Sprintf("UPSERT LOOKUP product '"+keyFormat+"' (price = 500)", 1555))
		s.is("COUNT IN SEGMENT dear", s.ask(fmt.Sprintf("COUNT DID line[price > 99 OR sku::TEXT IN ('"+keyFormat+"', '"+keyFormat+"')]", 8, 1555)))
	}
}
