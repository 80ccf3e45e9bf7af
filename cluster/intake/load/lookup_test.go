package load

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/diag"
)

func TestCopyCreatesLookup(t *testing.T) {
	s := newShop(t, "TRACK line FOR 'a' (sku = 9000)")
	var rows strings.Builder
	for sku := range 9000 {
		fmt.Fprintf(&rows, "%d,%[1]d,5,2026-01-02,\n", sku)
	}
	// Only the second block shows that the id is a text and the price has decimals.
	s.file("p.csv", "sku,id,Net Price,created_at,empty\n"+rows.String()+"9000,x,1.25,2026-01-03,\n9000,y,1.99,2026-01-03,\n")
	s.file("keys.csv", "sku\n1\n")
	refuses := func(text, words string) {
		t.Helper()
		_, err := s.copy(t.Context(), text)
		if known, ok := errors.AsType[*diag.Error](err); !ok || !strings.Contains(known.Msg+known.Hint, words) {
			t.Errorf("%s: %v, want %q", text, err, words)
		}
	}
	refuses("COPY product FROM '@/p.csv'", "WITH (lookup_key = …)")
	refuses("COPY product FROM '@/p.csv' WITH (lookup_key = ean)", "nothing is mapped to ean")
	refuses("COPY product FROM '@/keys.csv' WITH (lookup_key = sku)", "needs a column")
	refuses("COPY line FROM '@/p.csv' WITH (lookup_key = sku)", "line is none")
	refuses("COPY product FROM '@/p.csv' WITH (lookup_key = sku)", "1 row had the key of an earlier row and other values, such as '9000'")
	s.says("COPY product FROM '@/p.csv' WITH (lookup_key = sku, accept = 'repeated_rows', dry_run)", "9,002 to be stored", "1 row had the key of an earlier row")
	s.is("SHOW LOOKUPS", "")

	const load = "COPY product FROM '@/p.csv' WITH (lookup_key = sku, accept = 'repeated_rows')"
	s.says(load, "9,001 rows created", "id TEXT", "created_at DATE", "the last row of each key counts")
	s.is(`SELECT product.id, product."Net Price" FROM line`, "y,1.99")
	s.says(load, "9,002 rows in")
	refuses("COPY product FROM '@/p.csv' WITH (lookup_key = id)", "the key of the look-up product is sku")

	s.upload("COPY stock FROM 'stock.csv' (sku = article, units = boxes * 6) WITH (lookup_key = sku)", "article,boxes\n9000,2\n")
	s.is("SELECT stock.units FROM line", "12")
}

func TestCopyKeepsEveryKey(t *testing.T) {
	s := newShop(t)
	s.file("p.csv", "sku,n\n9,1\n10,1\n")
	s.file("lines.csv", "contact,time,sku\na,2026-01-01,9\n")
	s.file("more.csv", "sku,n\n09,1\n")
	s.says("COPY product FROM '@/p.csv' WITH (lookup_key = sku)", "2 rows created")
	s.says("COPY line FROM '@/lines.csv'", "sku INT")
	s.is("SELECT max(sku) FROM product", "10")
	s.says("COPY product FROM '@/more.csv' WITH (accept = 'ids')", "from INT to TEXT, because '09'")
	s.is("SELECT count(*), max(sku) FROM product", "3,9")
}

func TestMappingAsksLookup(t *testing.T) {
	s := newShop(t, "CREATE LOOKUP campaign (starts DATE, kind TEXT, tags SET, code KEY, cost DECIMAL(2)) KEY campaign_id", "CREATE LOOKUP stoplist (why TEXT) KEY n",
		"UPSERT LOOKUP campaign '7' (starts = '2026-01-05', kind = 'A', tags = set('x'), code = 'k', cost = 1.5)", "UPSERT LOOKUP stoplist '9' (why = 'old')")
	s.file("m.csv", "contact,c\na,7\nb,8\nc,9\n")
	const load = "COPY mailed FROM '@/m.csv' (*, campaign_id = c, time = campaign[c].starts, kind = campaign[c].kind, cost = campaign[c].cost) " +
		"WHERE stoplist[c].why IS NULL ON ERROR SKIP"
	s.says(load, "1 row in, 1 rejected", "1 left out by WHERE")
	s.says(load, "0 rows in, 1 rejected") // now the key is an INT
	s.is("SELECT contact, time::DATE, kind, cost FROM mailed", "a,2026-01-05,A,1.50")
}

func TestAnInferredLookupWidens(t *testing.T) {
	t.Parallel()
	s := newShop(t, "TRACK buy FOR 'a' (sku = 'x')", "TRACK buy FOR 'b' (sku = 'y')", "CREATE LOOKUP fixed (price INT) KEY code")
	s.file("first.csv", "sku,price,size\nx,10,40\n")
	s.file("second.csv", "sku,price,size,brand\ny,9.99,XL,acme\n")
	s.file("words.csv", "sku,price\nz,free\n")
	s.says("COPY p FROM '@/first.csv' WITH (lookup_key = sku)", "1 row in")
	s.ask("CREATE LIVE SEGMENT dear AS DID buy[p.price >= 10]")
	before, _ := s.node.Schema("shop")
	s.says("COPY p FROM '@/second.csv'", "error:", "WITH (types = 'size=text')")
	s.says("COPY p FROM '@/second.csv' WITH (dry_run, types = 'size=text')", "0 rejected")
	s.says("COPY p FROM '@/second.csv' WITH (lookup_key = sku, types = 'size=text')", "1 row in", "brand")
	s.is("SELECT sku, round(price, 2), size, brand FROM p ORDER BY sku", "x,10.00,40,\ny,9.99,XL,acme")
	s.is("SELECT id FROM contacts WHERE IN SEGMENT dear", "a")
	s.says("COPY p FROM '@/words.csv'", "error:", "dear uses it")
	s.says("COPY fixed FROM '@/second.csv' (code = sku, price = price)", "error:", "does not fit")

	// A reader and a writer that have bound their statements before the types widened.
	lookup, _ := before.Table("p", false)
	ten := s.node.Tables(before).Table(lookup.ID).Value("x", 0)
	late := &tables.Change{Extended: true, Rows: []tables.Row{{Key: "y", Cells: []tables.Cell{{Value: ten}}}}}
	if _, err := s.node.ChangeRows(t.Context(), before.Base, lookup.ID, late); err != nil || ten.I != 10 {
		t.Fatal(ten, err)
	}
	s.is("COUNT IN SEGMENT dear", "2")
	s.ask("UPSERT LOOKUP p 'x' (price = 1.005)")
	s.ask("UPDATE p SET price = price + 0.5 WHERE TRUE")
	s.is("SELECT round(price, 3) FROM p ORDER BY sku", "1.505\n10.500")
}

func TestLookupWidensAsContactsDo(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	for _, rows := range []string{
		"1;yes;20.01.2026;1,50;5;\n2;no;21.01.2026;2,50;n/a;\n",
		"3;no;01.02.2026;1,50;5;Yes\n4;no;;;;No\n",
		"5;yes;20.01.2026;1,50;heavy;Yes\n6;preorder;soon;ask;n/a;maybe\n",
		"7;true;22.01.2026;2,50;n/a;No\n",
	} {
		s.file("p.csv", "sku;stock;since;price;weight;late\n"+rows)
		s.says("COPY p FROM '@/p.csv' WITH (lookup_key = sku, decimal = ',') ON ERROR SKIP")
		s.says("COPY contacts FROM '@/p.csv' (*, id = sku) WITH (decimal = ',') ON ERROR SKIP")
	}
	const values = "SELECT stock, since, price, weight, late FROM "
	s.is(values+"p ORDER BY sku", s.ask(values+"contacts ORDER BY id"))
	s.is("SELECT sku FROM p WHERE stock ORDER BY sku", "1\n7")
}

func TestKeysThatStayTexts(t *testing.T) {
	t.Parallel()
	s := newShop(t, "TRACK buy FOR 'a' (sku = 123)", "CREATE LOOKUP declared (sku TEXT, n INT) KEY sku")
	s.file("p.csv", "sku,n\n2,1\n2.0,2\n")
	s.says("COPY declared FROM '@/p.csv'", "2 rows created")
	s.file("p.csv", "sku,n\n000123,1\n")
	s.says("COPY padded FROM '@/p.csv' WITH (lookup_key = sku, accept = 'ids')", "no INT finds these rows")
	s.says("COPY p FROM '@/p.csv' (*, sku = CAST(sku AS INT)) WITH (lookup_key = sku)")
	s.is("SELECT p.n FROM buy", "1")
}
