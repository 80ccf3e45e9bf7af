package pgd

import "testing"

func TestNamesResolveAsInPostgreSQL(t *testing.T) {
	s := newServer(t, Config{})
	for range 3 {
		s.local("TRACK age FOR 'a' (sku = 'x')")
	}
	s.connectInDialect().script(
		"SELECT count(c.age) FROM contacts c", `… ["2"] SELECT 1 Z:I`,
		"SELECT count(age), count(DISTINCT contacts.age), count(*) FROM contacts", `… ["2" "2" "2"] SELECT 1 Z:I`,
		"SELECT count(age) FILTER (WHERE id = 'a') FROM contacts", `… ["1"] SELECT 1 Z:I`,
		"SELECT count(x) FROM (SELECT age AS x FROM contacts) t", `… ["2"] SELECT 1 Z:I`,
		"SELECT n FROM (SELECT count(age) AS n FROM contacts) t", `… ["2"] SELECT 1 Z:I`,
		"SELECT (SELECT count(age) FROM contacts) FROM contacts", `… ["2"] ["2"] SELECT 2 Z:I`,
		"SELECT count(age) FROM age", `… ["3"] SELECT 1 Z:I`,
		"SELECT (SELECT count(*) FROM age e WHERE e.contact = c.id) FROM contacts c ORDER BY id", `… ["3"] ["0"] SELECT 2 Z:I`,
		"SELECT count(e.contact) FROM contacts c LEFT JOIN age e ON e.contact = c.id GROUP BY c.id ORDER BY c.id", `… ["3"] ["0"] SELECT 2 Z:I`,
		"COUNT count(age) = 3", `… ["1"] SELECT 1 Z:I`,
		"SELECT c.* FROM contacts c", "… SELECT 2 Z:I",
		"SELECT nosuch.* FROM age", "ERROR:…no table nosuch… Z:I",
		"SELECT x.* FROM contacts c, LATERAL (SELECT c.* FROM age) x", "ERROR:…no table c… Z:I",
		"SELECT 'all', 'all', sku, count(*) FROM age GROUP BY ROLLUP (1, 3) ORDER BY 1, 3", `… ["all" "all" "x" "3"] ["all" "all" "" "3"] ["" "all" "" "3"] …`,
		"SELECT sku AS a, sku AS b FROM age GROUP BY a, ROLLUP (b)", "ERROR:…twice… Z:I",
		"COUNT born >= '1990-05-01T23:11:12.345Z' AND born BETWEEN '1990-05-01 10:00' AND '1990-05-01 11:00'", `… ["1"] …`,
	)
}

func TestOptionalWordsOfSQL(t *testing.T) {
	s := newServer(t, Config{})
	for range 2 {
		s.local("TRACK buy FOR 'a' AT '2025-01-01' (sku = 'x')")
	}
	s.connectInDialect().script(
		"SELECT ALL +age, 1 - + - age FROM contacts WHERE age IN (VALUES (31), (32))", `<?column?:20,?column?:20> ["31" "32"] SELECT 1 Z:I`,
		"SELECT DISTINCT * FROM buy", "… SELECT 1 Z:I",
		"SELECT +note FROM contacts", "ERROR:… Z:I",
	)
}

func TestCatalogListsLookups(t *testing.T) {
	s := newServer(t, Config{})
	for _, definition := range []string{"EVENT buy (sku INT)", "LOOKUP product (kind TEXT) KEY sku", "LOOKUP buy (n INT) KEY sku", "LIST codes ('a')"} {
		s.local("CREATE " + definition)
	}
	const columns = "SELECT column_name, data_type FROM information_schema.columns WHERE table_name = 'product' ORDER BY ordinal_position"
	s.connectInDialect().script(
		"SELECT tablename FROM pg_tables ORDER BY 1", `… ["buy"] ["contacts"] ["product"] SELECT 3 Z:I`,
		columns, `… ["sku" "bigint"] ["kind" "text"] SELECT 2 Z:I`,
		"UPSERT LOOKUP product 'x'", "… Z:I",
		columns, `… ["sku" "text"] ["kind" "text"] SELECT 2 Z:I`,
		"SELECT product.sku FROM public.product", `… ["x"] SELECT 1 Z:I`,
	)
}

func TestCatalogListsKeys(t *testing.T) {
	s := newServer(t, Config{})
	for _, definition := range []string{"EVENT buy (sku TEXT)", "LOOKUP product (kind TEXT) KEY sku", "OBJECT pet (kind TEXT)"} {
		s.local("CREATE " + definition)
	}
	s.connectInDialect().script(
		"SELECT constraint_name, column_name FROM information_schema.key_column_usage ORDER BY 1, ordinal_position",
		`… ["buy_contact_fkey" "contact"] ["contacts_pkey" "id"] ["pet_contact_fkey" "contact"] ["pet_pkey" "contact"] ["pet_pkey" "id"] ["product_pkey" "sku"] SELECT 6 Z:I`,
		"SELECT pg_get_constraintdef(oid), attname FROM pg_constraint JOIN pg_attribute ON attrelid = confrelid AND attnum = ANY(confkey) WHERE conrelid = 'buy'::regclass",
		`… ["FOREIGN KEY (contact) REFERENCES contacts(id) ON DELETE CASCADE" "id"] SELECT 1 Z:I`,
		"SELECT attname, attnotnull FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[1] WHERE indisprimary", `… ["id" "t"] SELECT 1 Z:I`,
	)
}

func TestAggregateOfOuterColumnsIsRefused(t *testing.T) {
	const tables = " FROM (VALUES (9)) i(m)) FROM (VALUES (4), (5)) o(n)"
	newServer(t, Config{}).connectInDialect().script(
		"SELECT (SELECT count(*) FILTER (WHERE n > 0)"+tables, "ERROR:0A000… Z:I",
		"SELECT (SELECT sum(n + 1)"+tables, "ERROR:0A000… Z:I",
		"SELECT (SELECT sum(n + m) + sum(1 + 1)"+tables, `… ["15"] ["16"] SELECT 2 Z:I`,
	)
}

func TestSetBesideTheKeyOfAGroup(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET tags = ('p', 'q')")
	s.local("TRACK buy FOR 'a' (n = 1)")
	s.connectInDialect().script(
		"SELECT c.tags, count(*) FROM contacts c JOIN buy b ON b.contact = c.id GROUP BY c.id", `<tags:1009,count:20> ["{p,q}" "1"] SELECT 1 Z:I`,
		"SELECT contacts.*, count(buy.n) FROM contacts LEFT JOIN buy ON contact = id GROUP BY contacts.id HAVING tags @> '{p}'", `…"{p,q}"… SELECT 1 Z:I`,
	)
}
