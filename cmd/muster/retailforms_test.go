package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const retailLines = `CREATE BASE retail; USE retail;
CREATE EVENT line (invoice TEXT, sku TEXT, product TEXT, quantity INT, price DECIMAL(3), amount DECIMAL(3), country TEXT);
COPY line FROM '%s' (contact = TRY_CAST(CustomerID AS INT), time = InvoiceDate, invoice = InvoiceNo, sku = StockCode,
  product = Description, quantity = Quantity, price = UnitPrice, amount = Quantity * UnitPrice, country = Country) ON ERROR SKIP;`

// TestRetailStatements holds waterfalls as columns, funnels, affinities, charts and loads by an attribute to DuckDB's answers.
func TestRetailStatements(t *testing.T) {
	if testing.Short() {
		t.Skip("it loads half a million rows")
	}
	path, url, norway := retailFile(t), testServer(t), filepath.Join(t.TempDir(), "norway.csv")
	muster(t, exitOK, "query", "--url", url, "-c", fmt.Sprintf(retailLines, path))
	for _, c := range []struct {
		text string
		want []string // parts of the answer as CSV
	}{
		{`CREATE WATERFALL act AS active: DID line[quantity > 0] WITHIN 30d, cooling: DID line[quantity > 0] WITHIN 90d, dormant;
			SELECT id, act FROM contacts ORDER BY id LIMIT 4 AS OF '2011-12-10'`, []string{"id,act\n12346,dormant\n12347,active\n12348,cooling\n12349,active\n"}},
		{"FUNNEL (line[quantity > 0] THEN line[quantity < 0] THEN line[quantity > 0])", []string{"\n1,4339,,", "\n2,1508,46197m,", "\n3,1186,40387m,"}},
		{"AFFINITY line[quantity > 0].sku PER invoice LIMIT 2", []string{"\n22423,1,22699,420,0.246479,5.8", "\n22423,2,22697,374,0.219484,5.8"}},
		{`CREATE OR REPLACE LOOKUP also KEY sku AS AFFINITY line[quantity > 0].sku PER invoice;
			SELECT last(line[quantity > 0]).also.partner_1, last(line[quantity > 0]).also.partner_3 FROM contacts
			WHERE last(line[quantity > 0]).sku = '22423' GROUP BY 1, 2`, []string{"\n22699,22698\n"}},
		{`UPDATE contacts SET email = 'c' || id || '@example.com' WHERE TRUE;
			COPY (SELECT upper(contact.email) AS mail, time, amount FROM line WHERE country = 'Norway') TO '` + norway + `';
			COPY other FROM '` + norway + `' (contact BY email = mail, time = time, amount = amount);
			SELECT count(*), count(DISTINCT contact), round(sum(amount), 2) FROM other; COUNT`, []string{"\n1086,10,35163.46\n", "\n4372\n"}},
		{`CREATE LIVE SEGMENT whales AS sum(line.amount) > 250000;
			SELECT id, last(line).sku, sum(line.amount) FROM contacts WHERE IN SEGMENT whales ORDER BY id`, []string{"\n14646,23344,279489.020\n18102,23404,256438.490\n"}},
	} {
		got := muster(t, exitOK, "query", "--url", url, "--base", "retail", "--format", "csv", "-c", c.text)
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s\n%.600s\nwant in it: %s", c.text, got, want)
			}
		}
	}
	chart := muster(t, exitOK, "shell", "--url", url, "--base", "retail",
		"-c", "SELECT weekday(time), hour(time), count(DISTINCT invoice) FROM line GROUP BY 1, 2", "-c", `\chart`)
	if !strings.Contains(chart, "up to 693 at 3, 12") {
		t.Errorf("the darkest cell is not Wednesday's noon:\n%s", chart)
	}
}
