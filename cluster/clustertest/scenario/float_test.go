package scenario_test

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestADecimalFindsItsFloat(t *testing.T) {
	t.Parallel()
	f := newClocked(t)
	f.do("CREATE ATTRIBUTE price FLOAT; CREATE ATTRIBUTE listed DECIMAL(2); CREATE EVENT line (price FLOAT, sku TEXT)")
	f.do("CREATE OBJECT plan (fee FLOAT); CREATE LOOKUP product (cost FLOAT, exact DECIMAL(2)) KEY sku; CREATE LIST prices ('1.99')")
	f.do("UPSERT CONTACT 'found' SET price = 1.99, listed = 1.99; TRACK line FOR 'found' (price = 1.99, sku = 'a')")
	f.do("UPSERT OBJECT plan 'p' FOR 'found' (fee = 1.99); UPSERT LOOKUP product 'a' (cost = 1.99, exact = 1.99)")
	f.do("CREATE ATTRIBUTE usual AS 1.99; CREATE ATTRIBUTE cheap AS price = 1.99; CREATE LIVE SEGMENT s AS price >= 1.99")
	for _, condition := range []string{
		"price = 1.99", "NOT price < 1.99", "price IN (1.99, 2.99)", "price BETWEEN 1.99 AND 2", "price = listed", "price IN LIST prices",
		"CASE price WHEN 1.99 THEN TRUE END", "coalesce(price, 0) = 1.99", "greatest(price, 1.99) = 1.99", "round(price, 2) = 1.99",
		"price = usual", "cheap", "IN SEGMENT s", "DID line[price = 1.99]", "sum(line.price) = 1.99", "avg(line.price) >= 1.99",
		"last(line).price = 1.99", "DID line[product.cost = 1.99]", "product['a'].cost = 1.99", "count(plan[fee = 1.99]) = 1",
		"listed IN (SELECT price FROM line)", "price IN (SELECT exact FROM product)", "1.99 = (SELECT max(price) FROM line)",
		"width_bucket(price, 1.99, 3, 2) = 1",
	} {
		f.answers("SELECT id FROM contacts WHERE "+condition, "found")
	}
	for _, statement := range []string{
		"SELECT c.id FROM contacts c JOIN line l ON l.price = c.listed",
		"SELECT c.id FROM contacts c JOIN (VALUES (1.99)) v (price) USING (price)",
		"SELECT contact FROM line GROUP BY contact HAVING min(price) = 1.99",
		"SELECT id, price FROM contacts INTERSECT SELECT id, listed FROM contacts",
	} {
		f.answers(statement, "found")
	}
	f.do("CREATE TRIGGER t" + strings.Replace(f.post, "SEGMENT adult", "EVENT line WHERE price = 1.99", 1))
	f.do("TRACK line FOR 'found' (price = 1.99)")
	f.shows("active | 1 | 0 |")
}

// The contact before has the FLOAT price 1.99, and is not in priced (price = 1.99). The trigger t is on adult, which is one of:
//
//   - condition: price = 1.99
//   - segment: IN SEGMENT priced
//   - boundary: price > 1.5 AND POPULATION(max, CASE WHEN price = 1.99 THEN 1 ELSE 0 END) = 1
func TestTheUpgradeCorrectsSegmentsAndSendsNothing(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for _, name := range []string{"condition", "segment", "boundary"} {
		t.Run(name, func(t *testing.T) {
			f := newClocked(t)
			f.upgrade("10-float-in-" + name)
			f.answers("SHOW SEGMENTS OF CONTACT 'before'", "priced", "adult")
			f.answers("SELECT id FROM contacts WHERE ENTERED SEGMENT adult WITHIN 1d", "before")
			f.do("UPSERT CONTACT 'after' SET price = 1.99")
			f.gets(1, "after:entered")
			f.restart()
			f.do("UPSERT CONTACT 'before' SET price = 1")
			f.gets(2, "before:left")
		})
	}
}
