package pgd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

// connectInDialect returns a connection in the dialect postgresql that gets no notices.
func (s *testServer) connectInDialect() *client {
	c := s.dial()
	c.expect("… Z:I", startup("options", "-c client_min_messages=warning"))
	return c
}

func TestUpdateMeansWhatItDoesInPostgreSQL(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET optIn = TRUE, n = 5")
	const tags = "SELECT tags, cardinality(tags) FROM contacts WHERE id = 'a'"
	s.connectInDialect().script(
		"UPDATE contacts SET optIn = false WHERE id = 'a'", "ERROR:42703…optin… Z:I",
		"UPDATE contacts SET agee = agee + 1 WHERE id = 'a'", "ERROR:42703… Z:I",
		`UPDATE contacts SET "optIn" = false, n = n - 1, ltv = ltv + 0.01, age = age + NULL WHERE TRUE`, "UPDATE 2 Z:I",
		`SELECT "optIn", n, ltv, age FROM contacts ORDER BY id`, `… ["f" "4" "20.00" ""] ["f" "" "" ""] …`,
		"UPDATE contacts SET tags = '{news,vip}' WHERE id = 'a'", "UPDATE 1 Z:I", tags, `… ["{news,vip}" "2"] …`,
		"UPDATE contacts SET tags = '{}'::text[] WHERE id = 'a'", "UPDATE 1 Z:I", "COUNT cardinality(tags) > 0", `… ["0"] …`,
		"UPDATE contacts SET tags = ARRAY['a', 'b']::varchar(9)[] WHERE id = 'a'", "UPDATE 1 Z:I", tags, `… ["{a,b}" "2"] …`,
		"UPSERT CONTACT 'a' SET tags = '{c, d}'", "UPDATE 1 Z:I", tags, `… ["{c,d}" "2"] …`,
		"UPDATE contacts SET tags = '{a,NULL}' WHERE id = 'a'", "ERROR:…without nulls… Z:I",
	)
	s.connect().script(
		"SET muster.dialect = muster", "SET Z:I",
		"UPDATE contacts SET tags = '{x}', n = n - 1, fresh = 1 WHERE id = 'b'", "NOTICE(…) UPDATE 1 Z:I",
		"SELECT n, fresh, tags HAS '{x}' FROM contacts WHERE id = 'b'", `… ["-1" "1" "t"] …`,
	)
}

func TestAudienceIsThatOfTheCount(t *testing.T) {
	s := newServer(t, Config{Dialect: "postgresql"})
	s.local("UPSERT CONTACT 'a' SET email = 'test_1', optIn = TRUE, optin = FALSE, isNew = TRUE")
	s.local("CREATE EVENT planned (n INT) ID event_id")
	c := s.connectInDialect()
	c.script("SET TIME ZONE 'UTC'", "… Z:I")
	for _, condition := range []string{
		"substring(email, -1) = '1'", "age / 10 = hour(created_at)", "optIn", "hour(created_at) = 1", "DID planned SINCE '2025-01-01'",
	} {
		want := c.hear(query("COUNT " + condition))
		for form, counted := range map[string]string{
			"STATIC SEGMENT s AS %s": "IN SEGMENT s", "LIVE SEGMENT l AS %s": "IN SEGMENT l", "WATERFALL w AS one: %s, rest": "IN SEGMENT w.one",
			"ATTRIBUTE v AS %s AND TRUE": "v",
		} {
			if got := c.hear(query("CREATE OR REPLACE " + fmt.Sprintf(form, condition))); strings.Contains(got, "ERROR") {
				t.Errorf("%s as %s: %s", condition, form, got)
			}
			c.script("COUNT "+counted, want)
		}
	}
	// A query would not find isNew, so this has Muster's meaning unless that would be a surprise.
	const send = `TRACK planned FOR contacts WHERE email LIKE 'test\_%%' ESCAPE '\' AND floor(age / 10) = 3 AND "optIn" AND isNew AND %s ID 'w'`
	c.script(fmt.Sprintf(send, "substring(email, -1) = '1'"), "…ERROR:…isnew… Z:I")
	if got := c.hear(query(fmt.Sprintf(send, "DID NOT planned WITHIN 1d"))); strings.Contains(got, "ERROR") {
		t.Error(got)
	}
	c.script("SELECT contact FROM planned", `… ["a"] SELECT 1 Z:I`)
}

func TestRefusalNamesTheDialectThatAccepts(t *testing.T) {
	c := newServer(t, Config{Dialect: "muster"}).connect()
	for text, want := range map[string]bool{
		"SELECT Age FROM contacts": true, "SELECT id FROM contacts WHERE TRUE AND TRUE OR TRUE": true,
		"UPDATE contacts SET age = '3' WHERE TRUE": true,
		"SELECT nothing FROM contacts":             false, "SELECT note::int FROM contacts": false,
	} {
		c.Send(query(text))
		err := c.Flush()
		var refusal *pgproto3.ErrorResponse
		for refusal == nil && err == nil {
			var m pgproto3.BackendMessage
			m, err = c.Receive()
			refusal, _ = m.(*pgproto3.ErrorResponse)
		}
		if err != nil || strings.Contains(refusal.Hint, "muster.dialect") != want {
			t.Errorf("%s: %+v, %v", text, refusal, err)
		}
		c.expect("Z:I")
	}
}

func TestWritesNameTheirTableAsORMsDo(t *testing.T) {
	s := newServer(t, Config{})
	for _, rest := range []string{"'a' (n = 1)", "'a' (n = 2)", "'c' (n = 3)", "'d' (n = 4)"} {
		s.local("TRACK buy FOR " + rest)
	}
	s.connectInDialect().script(
		`UPDATE "contacts" SET "age" = ("contacts"."age" + 1) WHERE "contacts"."id" = 'b'`, "UPDATE 1 Z:I",
		"UPDATE public.contacts AS c SET age = c.age * 2 WHERE c.age > 0 AND EXISTS (SELECT 1 FROM buy b WHERE b.contact = c.id)", "UPDATE 1 Z:I",
		"UPDATE contacts c SET age = 0 WHERE d.age > 0", "ERROR:42703… Z:I",
		"DELETE FROM public.buy b WHERE b.n = 1", "DELETE 1 Z:I",
		"DELETE FROM contacts WHERE contacts.id IN ('c')", "DELETE 1 Z:I",
		"DELETE FROM contacts c WHERE c.id IN (SELECT u.contact FROM buy u WHERE u.n = 4)", "DELETE 1 Z:I",
		"SELECT age, sum(buy.n) FROM contacts ORDER BY id", `… ["62" "2"] ["41" ""] SELECT 2 Z:I`,
	)
}

func TestQualifiedIncrementIsMasked(t *testing.T) {
	s := newLockedServer(t, Config{})
	s.local("CREATE ATTRIBUTE salary INT PERSONAL")
	s.connect(s.token("app ROLES ingest, read ON shop")).script(
		"UPDATE contacts SET salary = contacts.salary + 1 WHERE TRUE", "ERROR:42501… Z:I",
		"UPDATE contacts c SET salary = c.salary + 1 WHERE TRUE", "ERROR:42501… Z:I",
		"UPDATE contacts SET salary = public.contacts.salary + 1 WHERE TRUE", "ERROR:42501… Z:I",
		"SELECT id FROM contacts WHERE shop.public.contacts.salary > 1", "ERROR:42501… Z:I",
		"UPDATE contacts c SET age = c.age + 1 WHERE TRUE", "… UPDATE 2 Z:I",
	)
}

func TestReturningObeysTheRowLimit(t *testing.T) {
	c := newServer(t, Config{}).connectInDialect()
	two := &pgproto3.Execute{MaxRows: 2}
	c.expect(`["c"] ["d"] PortalSuspended ["e"] INSERT 0 1 INSERT 0 0 Z:I`,
		&pgproto3.Parse{Query: "INSERT INTO contacts (id) VALUES ('c'), ('d'), ('e') RETURNING id"}, &pgproto3.Bind{}, two, two, two, &pgproto3.Sync{})
	c.expect(`["1"] ["1"] PortalSuspended Z:I`,
		&pgproto3.Parse{Query: "UPDATE contacts SET age = 1 WHERE TRUE RETURNING age"}, &pgproto3.Bind{}, two, &pgproto3.Sync{})
	c.script("COUNT age = 1", `… ["5"] …`)
}

func TestKeyMayBeAssignedItsOwnValue(t *testing.T) {
	shopWithEachKindOfTable(t).connectInDialect().script(
		"INSERT INTO pet (contact, id) VALUES ('a', 'rex'), ('b', 'tom')", "INSERT 0 2 Z:I",
		"UPDATE pet SET contact = 'a', kind = 'dog' WHERE pet.id = 'rex'", "UPDATE 1 Z:I",
		"UPDATE pet SET id = id WHERE TRUE", "UPDATE 2 Z:I",
		"UPDATE pet SET contact = 'a', kind = 'cat' WHERE TRUE", "ERROR:22023…does not change… Z:I",
		"UPDATE pet SET contact = NULL WHERE TRUE", "ERROR:23502… Z:I",
		"SELECT * FROM pet ORDER BY id", `… ["a" "rex" "dog"] ["b" "tom" ""] SELECT 2 Z:I`,
		"INSERT INTO product (sku) VALUES ('s') ON CONFLICT (sku) DO UPDATE SET sku = 's'", "INSERT 0 1 Z:I",
		"UPDATE product SET sku = 's', cost = 2 WHERE TRUE RETURNING *", `… ["s" "2"] UPDATE 1 Z:I`,
		"UPDATE product SET sku = 's' WHERE TRUE RETURNING *", `… ["s" "2"] UPDATE 1 Z:I`,
		"UPDATE contacts SET id = 'a', age = age + 1 WHERE id = 'a'", "UPDATE 1 Z:I",
		"UPDATE contacts SET id = 'a', age = 0 WHERE TRUE", "ERROR:22023…does not change… Z:I",
		"UPDATE contacts SET id = id WHERE id = 'a' RETURNING age", `… ["32"] UPDATE 1 Z:I`,
	)
}

func TestFunctionsOfArraysEditASet(t *testing.T) {
	s := newServer(t, Config{})
	s.local("CREATE OBJECT pet (tags SET)")
	s.local("UPSERT OBJECT pet 'a' FOR 'a'")
	c := s.connectInDialect()
	for _, way := range []struct{ table, write string }{
		{"contacts", "UPDATE contacts SET tags = %s WHERE id = 'a'"},
		{"contacts", "INSERT INTO contacts (id) VALUES ('a') ON CONFLICT (id) DO UPDATE SET tags = %s"},
		{"pet", "UPDATE pet SET tags = %s WHERE id = 'a'"},
	} {
		c.script(fmt.Sprintf(way.write, "NULL"), "… 1 Z:I")
		for _, step := range [][]string{ // the value, the SET after it, and parameters
			{"array_append(@, 'b')", "{b}"},
			{"@ || $1", "{b,c,d}", "{c,d}"},
			{"array_prepend($1, @)", "{a,b,c,d}", "a"},
			{"array_remove(@, 'c'::varchar)", "{a,b,d}"},
			{"array_cat(coalesce(@, '{}'), ARRAY['e', 'a']::text[])", "{a,b,d,e}"},
			{"'{f}' || @", "{a,b,d,e,f}"},
			{"@ || 'g'::text", "{a,b,d,e,f,g}"},
			{"@ || NULL", "{a,b,d,e,f,g}"},
		} {
			text := fmt.Sprintf(way.write, strings.ReplaceAll(step[0], "@", "public."+way.table+".tags"))
			c.expect("… 1 Z:I", withTexts(text, step[2:]...)...)
			c.script("SELECT tags FROM "+way.table+" WHERE id = 'a'", `… ["`+step[1]+`"] …`)
		}
	}
	c.script(
		"INSERT INTO contacts (id, tags) VALUES ('a', '{h}') ON CONFLICT (id) DO UPDATE SET tags = contacts.tags || excluded.tags RETURNING tags",
		`… ["{a,b,d,e,f,g,h}"] …`,
		"UPDATE contacts SET tags = array_append(tags, '{x}') WHERE id = 'b' RETURNING tags HAS '{x}'", `… ["t"] …`,
		"UPDATE contacts SET tags = array_append(tags, note) WHERE TRUE", "ERROR:… Z:I",
	)
}

func TestUUIDAndJSONAreStoredAsPostgreSQLPrintsThem(t *testing.T) {
	c := newServer(t, Config{}).connectInDialect()
	const id = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
	for value, want := range map[string]string{
		"'A0EEBC999C0B4EF8BB6D6BB9BD380A11'::uuid":                          id,
		"(CASE WHEN age > 0 THEN '{" + id + "}'::uuid ELSE NULL END)::uuid": id,
		`'{"b":1,  "a":2}'::json`:                                           `{"b":1,  "a":2}`,
		`'{"aa":[1.50,1e3,15e-3,null],"b":0,"b":"\u00eb<\n\u0001"}'::jsonb`: `{"b": "ë<\n\u0001", "aa": [1.50, 1000, 0.015, null]}`,
	} {
		c.script("UPDATE contacts SET note = "+value+" WHERE id = 'a'", "UPDATE 1 Z:I",
			"SELECT note FROM contacts WHERE note = "+value, fmt.Sprintf("… [%q] SELECT 1 Z:I", want))
	}
	c.expect(`["`+id+`" "[1, 2]"] INSERT 0 1 Z:I`,
		withTexts("INSERT INTO contacts (id, note) VALUES ($1::uuid, $2::jsonb) RETURNING id, note", strings.ToUpper(id), "[1,2]")...)
	for value, state := range map[string]string{
		"'a0ee'::uuid": "22P02", "'{'::json": "22P02", "'1e999999999'::jsonb": "22P02", "note::jsonb": "22023", "note || '{}'::jsonb": "42601",
	} {
		c.script("UPDATE contacts SET note = "+value+" WHERE TRUE", "ERROR:"+state+"… Z:I")
	}
}

func TestParameterHasTheTypeOfItsAlternatives(t *testing.T) {
	conn := loadedMuster(t, recordedZone, recordedSeed)
	execAll(t, conn, "CREATE ATTRIBUTE tags SET")
	for text, value := range map[string]string{
		"UPDATE contacts SET age = coalesce($1, age) WHERE TRUE":                        "5",
		"UPDATE contacts SET ltv = greatest(contacts.ltv, $1) WHERE TRUE":               "5.25",
		"UPDATE contacts SET age = CASE WHEN age > 3 THEN $1 ELSE age END WHERE TRUE":   "7",
		"UPDATE contacts SET age = ltv * $1 WHERE ltv < 1000":                           "1.5",
		"UPDATE contacts SET age = least(age + $1, 100) WHERE TRUE":                     "2",
		"UPDATE contacts SET age = $1 WHERE ltv > $1":                                   "4",
		"SELECT id FROM contacts WHERE coalesce(age, $1) > 3":                           "4",
		"SELECT id FROM contacts WHERE coalesce(age > 3, $1)":                           "true",
		"SELECT id FROM contacts WHERE coalesce(tags, $1) <@ $1 OR NOT tags <@ '{a,b}'": "{a,b}",
		"SELECT id FROM contacts WHERE (tags <@ $1) IS NOT TRUE":                        "{a,b}",
	} {
		result := conn.PgConn().ExecParams(t.Context(), text, [][]byte{[]byte(value)}, nil, nil, nil).Read()
		if result.Err != nil || result.CommandTag.RowsAffected() == 0 {
			t.Errorf("%s: %v, %v", text, result.CommandTag, result.Err)
		}
	}
}
