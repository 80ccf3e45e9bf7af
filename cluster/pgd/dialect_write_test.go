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
	c.expect("… Z:I", startup("options", "-c muster.dialect=postgresql -c client_min_messages=warning"))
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
		"UPDATE contacts SET tags = '{x}', n = n - 1, fresh = 1 WHERE id = 'b'", "WARNING(a text in braces…) … UPDATE 1 Z:I",
		"SELECT n, fresh, tags HAS '{x}' FROM contacts WHERE id = 'b'", `… ["-1" "1" "t"] …`,
	)
}

func TestAudienceIsThatOfTheCountOrIsRefused(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET email = 'test_1', optIn = TRUE, optin = FALSE, isNew = TRUE")
	s.local("CREATE EVENT planned (n INT) ID event_id")
	c := s.connectInDialect()
	c.script("SET TIME ZONE 'UTC'", "… Z:I")
	for _, form := range []string{
		"CREATE OR REPLACE STATIC SEGMENT s AS %s", "CREATE OR REPLACE LIVE SEGMENT l AS %s", "CREATE OR REPLACE WATERFALL w AS one: %s, rest",
		"CREATE OR REPLACE ATTRIBUTE v AS %s", "TRACK planned FOR contacts WHERE %s ID 'w'", "CREATE CHANNEL mail ADDRESS email CONSENT (%s)",
	} {
		for _, condition := range []string{`email NOT LIKE 'test\_%'`, "age / 10 = 3", "optIn", "hour(created_at) = 1", "DID planned SINCE '2025-01-01'"} {
			c.script(fmt.Sprintf(form, condition), "…ERROR:22023…would not mean… Z:I")
		}
		same := fmt.Sprintf(form, `email LIKE 'test\_%' ESCAPE '\' AND floor(age / 10) = 3 AND "optIn" AND isNew AND DID NOT planned WITHIN 1d`)
		if got := c.hear(query(same)); strings.Contains(got, "ERROR") {
			t.Errorf("%s: %s", same, got)
		}
	}
	c.script("SELECT contact FROM planned", `… ["a"] SELECT 1 Z:I`)
	s.connect().script("CREATE STATIC SEGMENT warned AS age / 10 = 3", "WARNING(an INT divided…) … CREATE Z:I")
}

func TestRefusalNamesTheDialectThatAccepts(t *testing.T) {
	c := newServer(t, Config{}).connect()
	for text, want := range map[string]bool{
		"SELECT created_at AT TIME ZONE 'UTC' FROM contacts": true, "SELECT ltrim(note) FROM contacts": true, "COUNT tags @> '{x}'": true,
		"SELECT age, grouping(age) FROM contacts GROUP BY ROLLUP (age)": true,
		"UPDATE contacts SET age = '3' WHERE TRUE":                      true,
		"SELECT nothing FROM contacts":                                  false, "SELECT note::int FROM contacts": false,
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
	s := newServer(t, Config{Login: true})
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
