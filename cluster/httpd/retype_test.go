package httpd

import (
	"net/http"
	"testing"
)

// TestAlterType changes types by statements: what is there is converted, or the statement says what does not fit.
func TestAlterType(t *testing.T) {
	t.Parallel()
	d := openFrontend(t)
	d.must("shop", "CREATE ATTRIBUTE age TEXT")
	d.post(contactsPath, csvType, []byte("id,age\na,41\nb,n/a\nc,\nd,12.5\n")).result(t)
	d.ask("shop", "ALTER ATTRIBUTE age TYPE INT", "csv").wants(t, http.StatusBadRequest, "INVALID", "2 values of age do not fit INT", "'n/a' of 'b'", "'12.5' of 'd'", "ON ERROR NULL")
	d.is("SELECT id, age FROM contacts ORDER BY id", "a,41\nb,n/a\nc,\nd,12.5")
	d.must("shop", "UPSERT CONTACT 'b' SET age = NULL")
	d.must("shop", "ALTER ATTRIBUTE age TYPE DECIMAL(1)")
	d.is("SELECT id, age FROM contacts WHERE age > 12 ORDER BY id", "a,41.0\nd,12.5")
	d.must("shop", "ALTER ATTRIBUTE age TYPE INT ON ERROR NULL")
	d.is("SELECT id, age FROM contacts ORDER BY id", "a,41\nb,\nc,\nd,13")
	d.must("shop", "UPSERT CONTACT 'a' SET age = age + 1")
	d.is("COUNT age = 42", "1")

	d.must("shop", "CREATE EVENT buy (sku TEXT, amount INT, order_id INT) ID order_id")
	d.must("shop", "TRACK buy FOR 'a' AT '2026-04-01' (sku = '7', amount = 12, order_id = 1)")
	d.must("shop", "CREATE SEGMENT big AS sum(buy.amount) > 10")
	d.must("shop", "ALTER EVENT buy amount TYPE DECIMAL(2)")
	d.must("shop", "TRACK buy FOR 'a' AT '2026-04-01' (sku = 'x', amount = 0.5, order_id = 2)")
	d.is("SELECT id, sum(buy.amount) FROM contacts WHERE IN SEGMENT big", "a,12.50")
	d.ask("shop", "ALTER EVENT buy amount TYPE TEXT", "csv").wants(t, http.StatusConflict, "CONFLICT", "segment big", "amount as TEXT")
	d.ask("shop", "ALTER EVENT buy sku TYPE INT", "csv").wants(t, http.StatusBadRequest, "INVALID", "1 value of sku does not fit INT: 'x' of 'a'")
	d.ask("shop", "ALTER EVENT buy order_id TYPE DECIMAL(2)", "csv").wants(t, http.StatusBadRequest, "INVALID", "order_id is the ID of buy")
	d.must("shop", "ALTER EVENT buy order_id TYPE TEXT")
	d.ask("shop", "TRACK buy FOR 'a' AT '2026-04-01' (amount = 99, order_id = '2')", "csv").wants(t, http.StatusConflict, "EXISTS", "other values")
	d.is("COUNT count(buy) = 2", "1")

	d.must("shop", "CREATE OBJECT pet (age TEXT)")
	d.must("shop", "UPSERT OBJECT pet 'p' FOR 'a' (age = '3')")
	d.must("shop", "ALTER OBJECT pet age TYPE INT")
	d.must("shop", "UPSERT OBJECT pet 'q' FOR 'b' (age = 4)")
	d.is("COUNT HAS pet[age >= 3]", "2")
	d.must("shop", "UPSERT OBJECT pet 'p' FOR 'a' (age = 2)")
	d.is("COUNT HAS pet[age >= 3]", "1")

	d.must("shop", "CREATE ATTRIBUTE k KEY")
	for statement, word := range map[string]string{
		"ALTER ATTRIBUTE k TYPE TEXT": "a KEY keeps a hash", "ALTER ATTRIBUTE id TYPE INT": "every contact has it", "ALTER ATTRIBUTE nobody TYPE INT": "nobody",
		"ALTER EVENT buy time TYPE TEXT": "every event has it", "ALTER OBJECT pet id TYPE INT": "is TEXT", "ALTER EVENT pet age TYPE INT": "object",
	} {
		r := d.ask("shop", statement, "csv")
		r.wants(t, r.status, string(r.problem(t).Code), word)
	}
}
