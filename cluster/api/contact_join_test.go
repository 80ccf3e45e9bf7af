package api

import (
	"reflect"
	"testing"

	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

const joinedShop = `CREATE EVENT buy (sku TEXT, store INT, card KEY, amount INT)
	CREATE ATTRIBUTE email TEXT PERSONAL
	CREATE LOOKUP products (brand TEXT, price INT) KEY sku
	CREATE LOOKUP stores (city TEXT) KEY store
	CREATE LOOKUP cards (tier TEXT) KEY card
	UPSERT CONTACT 'a' SET plan = 'pro', email = 'a@x.example'
	UPSERT CONTACT 'b' SET plan = 'pro'
	UPSERT CONTACT 'c' SET plan = 'free'
	UPSERT CONTACT 'd' SET plan = 'free'
	TRACK buy FOR 'a' (sku = 'p', store = 1, card = 'x', amount = 1)
	TRACK buy FOR 'b' (sku = 'q', store = 2, card = 'y', amount = 2)
	TRACK buy FOR 'c' (sku = 'r', store = 7, card = 'z', amount = 4)`

// TestJoinsOnTheContactAreOnePlan: a join has the plan of its form in Muster's own words, and so its speed.
func TestJoinsOnTheContactAreOnePlan(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, joinedShop)
	sch, err := s.node.Schema("shop")
	if err != nil {
		t.Fatal(err)
	}
	planOf := func(text string) *plan.Query {
		stmt, err := parse.Statement(text)
		if err != nil {
			t.Fatal(err)
		}
		q, err := s.plan(stmt, sch, bind.Options{Tables: s.node.Tables(sch)})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		return q
	}
	for join, own := range map[string]string{
		"SELECT c.plan, sum(b.amount) AS total FROM buy b JOIN contacts c ON c.id = b.contact GROUP BY 1":             "SELECT contact.plan AS plan, sum(amount) AS total FROM buy GROUP BY 1",
		"SELECT count(*) FROM contacts c JOIN buy b ON c.id = b.contact WHERE c.plan = 'pro'":                         "SELECT count(*) FROM buy WHERE contact.plan = 'pro'",
		"SELECT count(*) FROM contacts c LEFT JOIN buy b ON b.contact = c.id WHERE b.contact IS NULL":                 "SELECT count(*) FROM contacts WHERE DID NOT buy",
		"SELECT p.brand, count(*) FROM buy b LEFT JOIN products p ON p.sku = b.sku GROUP BY 1":                        "SELECT products.brand AS brand, count(*) FROM buy GROUP BY 1",
		"SELECT avg(n) AS n FROM contacts JOIN (SELECT contact, count(*) AS n FROM buy GROUP BY 1) s ON contact = id": "SELECT avg(count(buy)) AS n FROM contacts WHERE DID buy",
	} {
		if !reflect.DeepEqual(planOf(join), planOf(own)) {
			t.Errorf("%s has not the plan of %s", join, own)
		}
	}
}

// TestJoinTellsRowsOfNullsFromMissingRows joins to look-ups by each type of key, while their rows change.
func TestJoinTellsRowsOfNullsFromMissingRows(t *testing.T) {
	t.Parallel()
	converse(t, openService(t), joinedShop+`
		SELECT count(*) FROM buy JOIN products USING (sku) => 0
		UPSERT LOOKUP products 'p' (brand = 'x')
		UPSERT LOOKUP products 'q' (brand = NULL)
		UPSERT LOOKUP stores '1' (city = 'Rome')
		UPSERT LOOKUP stores '2' (city = NULL)
		UPSERT LOOKUP stores '007' (city = NULL)
		UPSERT LOOKUP cards 'x' (tier = 'gold')
		UPSERT LOOKUP cards 'y' (tier = NULL)
		SELECT sum(amount) FROM buy JOIN products USING (sku) => 3
		SELECT sum(amount) FROM buy JOIN stores USING (store) => 3
		SELECT sum(amount) FROM buy JOIN cards USING (card) => 3
		SELECT b.sku, p.sku AS known FROM buy b LEFT JOIN products p ON p.sku = b.sku ORDER BY 1 => p | p; q | q; r | null
		DELETE LOOKUP products 'q'
		SELECT sum(amount) FROM buy JOIN products USING (sku) => 1
		CREATE SEGMENT known AS id IN (SELECT contact FROM buy JOIN products USING (sku))
		CREATE LIVE SEGMENT branded AS id IN (SELECT contact FROM buy JOIN products USING (sku) WHERE brand = 'x')
		COUNT IN SEGMENT branded => 1`)
}

// TestJoinsKeepMasksAndMinimums asks through joins what the caller may not ask without them.
func TestJoinsKeepMasksAndMinimums(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, joinedShop+"\nCREATE LIVE SEGMENT mailed AS email IS NOT NULL")
	const join = " FROM buy b JOIN contacts c ON c.id = b.contact"
	converse(t, withToken(t, root, "r ROLES read ON shop"), `SELECT c.email, b.sku`+join+` WHERE b.amount = 1 => null | p
		SELECT count(*)`+join+` AND c.email LIKE 'a%' => FORBIDDEN
		SELECT count(*) FROM buy b JOIN segments.mailed m ON m.id = b.contact => FORBIDDEN
		SELECT id FROM segments.mailed => FORBIDDEN
		COUNT id IN (SELECT id FROM segments.mailed) => FORBIDDEN
		SELECT id FROM (SELECT * FROM segments.mailed LIMIT 1) t WHERE plan = 'pro' => FORBIDDEN`)
	converse(t, withToken(t, root, "k ROLES count ON shop WITH (minimum = 2)"), `SELECT c.plan, count(*)`+join+` GROUP BY 1 => pro | 2
		SELECT c.id`+join+` => FORBIDDEN`)
}

// TestSignatureOfJoin gives a parameter the type of the column that it is compared with.
func TestSignatureOfJoin(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, joinedShop)
	sig, err := s.SignatureUnbound(t.Context(), "shop", "SELECT c.plan FROM buy b JOIN contacts c ON c.id = b.contact AND c.plan <> $1 WHERE b.amount > $2")
	if err != nil || sig.ParamTypes["1"].Kind != schema.KindText || sig.ParamTypes["2"].Kind != schema.KindInt || sig.Columns.Field(0).Name != "plan" {
		t.Errorf("the signature is %+v, %v; want a TEXT, an INT and the column plan", sig, err)
	}
}
