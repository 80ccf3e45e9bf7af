package scenario_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

const (
	asIntegers = "2; 9; 10; 100"
	asTexts    = "10; 100; 2; 9"
	fourKeys   = "INSERT INTO product (sku, stock) VALUES ('2', 0), ('9', 0), ('10', 0), ('100', 0)"
	allKeys    = "SELECT sku FROM product ORDER BY 1 => "
)

// withKeyType runs a test in both dialects, on a look-up to which the INT of buy and the TEXT of seen point.
func withKeyType(t *testing.T, keyType string, test func(*testing.T, *api.Session)) {
	for _, dialect := range []string{"muster", "postgresql"} {
		t.Run(keyType+" in "+dialect, func(t *testing.T) {
			s := openService(t)
			converse(t, s, `CREATE EVENT buy (sku INT)
				CREATE LOOKUP product (sku `+keyType+`, stock INT, name TEXT) KEY sku
				TRACK buy FOR 'a' (sku = 9)
				TRACK buy FOR 'a' (sku = 10)
				TRACK buy FOR 'a' (sku = 5)
				TRACK seen FOR 'a' (sku = '9')
				TRACK seen FOR 'a' (sku = '10')
				TRACK seen FOR 'a' (sku = '010')
				TRACK seen FOR 'a' (sku = 'x')
				`+fourKeys)
			test(t, withToken(t, s, "w ROLES admin ON shop WITH (dialect = '"+dialect+"')"))
		})
	}
}

func TestLookupKeyServesAsNumberAndText(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for _, keyType := range []string{"INT", "TEXT"} {
		withKeyType(t, keyType, func(t *testing.T, s *api.Session) {
			for _, condition := range []string{
				"k = 10", "k = '10'", "k IN (10, 11)", "k IN ('10', 'x')", "k BETWEEN 10 AND 11", "k = 10.0", "k LIKE '_0'", "length(k) = 2",
				"k + 1 = 11", "-k = -10", "abs(k) = 10", "k || 'x' = '10x'", "replace(k, '1', '') = '0'", "right(k, 2) = '10'",
				"coalesce(k, 'none') = '10'", "coalesce(k, 0) = 10", "length(nullif(k, '')) = 2", "k = lower('10')", "set('10') HAS k",
				"greatest(k, 5) = 10", "coalesce(k, 0.5) = 10", "k::DECIMAL = 10",
				"k IS NOT DISTINCT FROM 10", "k IN (SELECT max(sku) FROM buy)", "k IN (SELECT sku FROM seen WHERE sku <> '9')",
			} {
				for _, rows := range []string{
					"SELECT sku AS k FROM product",
					"SELECT p.sku AS k FROM buy b JOIN product p ON p.sku = b.sku",
					"SELECT p.sku AS k FROM seen b JOIN product p ON p.sku = b.sku GROUP BY 1",
					"SELECT max(p.sku) AS k FROM product p LEFT JOIN buy b ON b.sku = p.sku GROUP BY p.sku",
					"SELECT p.sku AS k FROM (SELECT sku FROM buy LIMIT 9) b LEFT JOIN product p ON b.sku = p.sku",
					"SELECT sku AS k FROM product FULL JOIN seen USING (sku) WHERE stock = 0",
					"SELECT sku AS k FROM product UNION SELECT sku FROM buy",
					"SELECT first_value(sku) OVER (PARTITION BY sku) AS k FROM product",
					"SELECT a.sku AS k FROM c a JOIN c b USING (sku)",
				} {
					converse(t, s, "WITH c AS (SELECT DISTINCT sku FROM product) SELECT k FROM ("+rows+") t WHERE "+condition+" => 10")
				}
			}
			converse(t, s, `SELECT sum(sku) FROM product => 121
				SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY sku) FROM product => 9.5
				SELECT length(percentile_disc(0.5) WITHIN GROUP (ORDER BY sku)) FROM product WHERE sku = 10 => 2
				SELECT string_agg(sku, ',' ORDER BY sku + 0) FROM product => 2,9,10,100
				SELECT max(sku) FROM buy JOIN product USING (sku) => 10
				SELECT max(sku) FROM (SELECT sku FROM buy LIMIT 9) b JOIN product USING (sku) => 10
				SELECT 1 FROM product WHERE stock LIKE '0' => TYPE_MISMATCH
				UPDATE product SET name = sku, stock = sku WHERE sku = '9' RETURNING name, stock => 9 | 9
				INSERT INTO product (sku) VALUES (7) RETURNING sku => 7
				INSERT INTO product (sku) SELECT sku FROM buy ON CONFLICT DO NOTHING RETURNING sku => 5
				INSERT INTO product (sku) VALUES (9) ON CONFLICT (sku) DO UPDATE SET stock = product.stock + 1 RETURNING stock => 10
				DELETE LOOKUP product '7'
				SELECT count(*) FROM product => 5`)
		})
	}
}

func TestLookupKeyHasOneOrder(t *testing.T) {
	t.Parallel()
	for keyType, want := range map[string]struct{ all, last, kept string }{"INT": {asIntegers, "10", "9; 10; 100"}, "TEXT": {asTexts, "9", "9"}} {
		withKeyType(t, keyType, func(t *testing.T, s *api.Session) {
			for _, cursor := range []string{"$1", "CAST($1 AS TEXT)", "coalesce($1, '')"} {
				var read []string
				last := ""
				for range 4 {
					page := &answers{}
					dialect, _ := s.Dialect()
					req := api.Request{Base: "shop", Dialect: dialect, Text: "SELECT sku FROM product WHERE sku > " + cursor + " ORDER BY sku LIMIT 1"}
					req.Params = map[string]schema.Value{"1": {Kind: schema.KindText, S: last}}
					if _, err := s.Query(t.Context(), req, page); err != nil {
						t.Fatal(err)
					}
					last = page.String()
					read = append(read, last)
				}
				if got := strings.Join(read, "; "); got != want.all {
					t.Errorf("paging by %s reads %s", cursor, got)
				}
			}
			converse(t, s, "SELECT sku FROM product WHERE sku LIKE '%' ORDER BY 1 => "+want.all)
			converse(t, s, "SELECT max(p.sku) FROM buy e JOIN product p ON p.sku = e.sku => 10") // as in every release
			for _, events := range []string{"seen", "(SELECT sku FROM buy LIMIT 9)", "(SELECT sku FROM seen LIMIT 9)"} {
				converse(t, s, "SELECT max(p.sku) FROM "+events+" e JOIN product p ON p.sku = e.sku => "+want.last)
			}
			converse(t, s, "DELETE FROM product WHERE sku < '9'\n"+allKeys+want.kept)
		})
	}
}

func TestIntegerKeyConvertsOrWidens(t *testing.T) {
	t.Parallel()
	withKeyType(t, "INT", func(t *testing.T, s *api.Session) {
		converse(t, s, `INSERT INTO product (sku) VALUES (9.0), ('09'), ('9.0'), (' +9'), (3 * 3) ON CONFLICT DO NOTHING
			INSERT INTO product (sku) SELECT sku * 1.0 FROM product ON CONFLICT DO NOTHING
			INSERT INTO product (sku) VALUES (NULL) => INVALID
			DELETE LOOKUP product 'x'
			`+allKeys+asIntegers)
		sig, err := s.SignatureAssuming(t.Context(), api.Request{Base: "shop", Dialect: ast.PostgreSQL, Text: "SELECT 1 FROM product WHERE sku LIKE $1 AND sku > $2"}, nil)
		if got := fmt.Sprint(sig.ParamTypes); err != nil || got != "map[1:TEXT 2:INT]" {
			t.Errorf("the parameters are %s (%v)", got, err)
		}
		result, err := s.Query(t.Context(), api.Request{Base: "shop", Text: "INSERT INTO product (sku) VALUES ('09'), ('x')"}, &answers{})
		if err != nil || !strings.Contains(fmt.Sprint(result.Warnings), "from INT to TEXT") {
			t.Errorf("%+v (%v), want a warning", result, err)
		}
		converse(t, s, "DELETE FROM product WHERE stock IS NULL RETURNING length(sku) < 3 => true; true\n"+allKeys+asTexts)
	})
}

func TestLookupKeyTakesTheTypeOfItsFirstProperty(t *testing.T) {
	t.Parallel()
	const lookup = "CREATE LOOKUP product (stock INT) KEY sku; " + fourKeys + "; "
	const integer, text = "TRACK buy FOR 'a' (sku = 9); ", "TRACK seen FOR 'a' (sku = '9'); "
	for _, c := range []struct{ steps, order, declared string }{
		{lookup, asTexts, ""},
		{lookup + integer, asIntegers, ""},
		{integer + lookup + text, asIntegers, "sku INT, "},
		{lookup + integer + "DROP EVENT buy; RENAME LOOKUP product TO p; RENAME LOOKUP p TO product", asIntegers, "sku INT, "},
		{integer + text + lookup + "DROP EVENT seen", asTexts, "sku TEXT, "},
		{lookup + "UPSERT LOOKUP product '07'; " + integer + "DELETE LOOKUP product '07'", asTexts, "sku TEXT, "},
	} {
		s := openService(t)
		converse(t, s, strings.ReplaceAll(c.steps, "; ", "\n"))
		converse(t, s, allKeys+c.order)
		if got := mustDo(t, s, "SHOW DEFINITIONS"); !strings.Contains(got, "product ("+c.declared+"stock INT) KEY sku") {
			t.Errorf("%s leaves\n%s", c.steps, got)
		}
	}
}

// The look-up product has fourKeys and no declared type of its key. The INT of buy points to it, and the live segment waiting reads it.
func TestLookupKeyKeepsTheTypeOfItsRelease(t *testing.T) {
	testseed.SkipIfQuick(t)
	for format, want := range map[int]string{13: asTexts, 14: asIntegers, 15: asIntegers} {
		t.Run(fmt.Sprint("format ", format), func(t *testing.T) {
			f, notes := newUpgraded(t, fmt.Sprint(format, "-lookup-key"))
			old := notes["backup"]
			for _, step := range []func(){
				func() {},
				f.restart,
				func() { f.respread(1) },
				func() { f.restore(node.OnlineRestore{Backup: old, Replace: true}) },
				func() { f.restoreFolder(old) },
			} {
				step()
				converse(t, f.s, allKeys+want+"\nTRACK seen FOR 'a' (sku = 'x')\nCOUNT IN SEGMENT waiting => 1\n"+allKeys+want)
			}
		})
	}
}

// The look-up product has the keys 1.0 and 2, and the contacts a and b have bought the INTs 1 and 2. Each of seven live segments reads
// the stock in another way, and has only b.
func TestAnIntFindsDecimalsAfterTheUpgrade(t *testing.T) {
	f, _ := newUpgraded(t, "15-decimal-keys")
	for i := range 7 {
		converse(t, f.s, fmt.Sprintf("COUNT IN SEGMENT s%d => 2", i))
	}
}
