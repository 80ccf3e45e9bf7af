package main

import (
	"fmt"
	"strings"
	"testing"
)

// TestRetailLines relates the real order lines to each other. The answers are DuckDB's.
func TestRetailLines(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	path, url := retailFile(t), testServer(t)
	muster(t, exitOK, "query", "--url", url, "-c", fmt.Sprintf(`CREATE BASE lines; USE lines;
CREATE EVENT line (invoice TEXT, sku TEXT, quantity INT, price DECIMAL(3), amount DECIMAL(3), country TEXT);
COPY line FROM '%s' (contact = TRY_CAST(CustomerID AS INT), time = InvoiceDate, invoice = InvoiceNo, sku = StockCode,
  quantity = Quantity, price = UnitPrice, amount = Quantity * UnitPrice, country = Country) ON ERROR SKIP`, path))
	for _, q := range [][2]string{
		{"SELECT sku, count(DISTINCT invoice) FROM line AS l WHERE quantity > 0 AND sku <> '22423' AND DID line[sku = '22423' AND quantity > 0 AND invoice = l.invoice] " +
			"GROUP BY 1 ORDER BY 2 DESC LIMIT 3", "22699,420 22697,374 22698,309"},
		{"SELECT count(*) FROM line AS l WHERE quantity > 0 AND DID line[sku = l.sku AND quantity < 0] WITHIN 7d AFTER l.time", "3182"},
		{"SELECT mode(hour(line.time)) AS best_hour, count(*) FROM contacts GROUP BY 1 ORDER BY 2 DESC LIMIT 3", "12,761 13,674 14,566"},
		{"SELECT mode(hour(line.time)), hour(mode(line.time)) FROM contacts WHERE id = '12748'", "11,14"},
		{"SELECT sum(line.quantity * line.price) FROM contacts WHERE id = '12347'", "4310.000"},
		{"COUNT id = '12347' AND values(line.sku WITHIN 30d) = set('20719', '21064', '21265', '21731', '23084', '23271', '23497', '23506', '23508', '23552', '84625A')", "1"},
		{"SELECT mode(line.sku, 1 BY sum(amount)), mode(line.sku, 2 BY sum(amount)), mode(line.sku, 3 BY sum(amount)) FROM contacts WHERE id = '12347'", "84558A,23076,22423"},
		{"COUNT DID line[quantity > 0] PER invoice [sum(amount) > 1000]", "490"},
		{"COUNT DID line[quantity > 0] PER invoice AT LEAST 3 TIMES", "2010"},
		{"COUNT DID line[quantity > 0] PER sku [count(DISTINCT invoice) >= 3 AND now() - max(time) > (max(time) - min(time)) / (count(DISTINCT invoice) - 1)]", "1009"},
		{"SELECT country, round(sum(amount) / sum(sum(amount)) OVER (), 4) FROM line GROUP BY 1 ORDER BY 2 DESC LIMIT 3", "United Kingdom,0.8154 Netherlands,0.0343 EIRE,0.0302"},
		{"SELECT date_trunc('month', time) AS m, sum(amount) - lag(sum(amount)) OVER (ORDER BY m) FROM line GROUP BY 1 LIMIT 3", "2010-12-01, 2011-01-01,-79529.640 2011-02-01,-38528.230"},
		{"SELECT country, sku, sum(amount) FROM line WHERE country IN ('France', 'Germany') GROUP BY 1, 2 QUALIFY rank() OVER (PARTITION BY country ORDER BY sum(amount) DESC) <= 2",
			"France,POST,15065.000 France,23084,7232.160 Germany,POST,20821.000 Germany,22423,8257.350"},
	} {
		_, rows, _ := strings.Cut(retailAnswer(t, url, "lines", q[0]), "\n")
		if got := strings.Join(strings.Fields(rows), " "); got != q[1] {
			t.Errorf("%s\n   is %s\n want %s", q[0], got, q[1])
		}
	}
}
