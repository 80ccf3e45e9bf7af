package pgd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

// In these statements, # marks a table and @ a column.
var qualifiedStatements = []string{
	"SELECT @contacts.id, @contacts.age + 1 FROM #contacts WHERE @contacts.age > 0 ORDER BY @contacts.id DESC",
	"SELECT @buy.* FROM #buy ORDER BY @buy.n",
	"SELECT @buy.contact, sum(@buy.n), count(DISTINCT @buy.n), max(@buy.n * 2) FROM #buy GROUP BY @buy.contact HAVING min(@buy.n) > 0 ORDER BY 1",
	"SELECT sum(@contacts.age), count(*) FILTER (WHERE @contacts.age > 35) FROM #contacts",
	"SELECT sum(@buy.n) OVER (PARTITION BY @buy.contact ORDER BY @buy.n) FROM #buy ORDER BY 1",
	"SELECT @contacts.id, @buy.* FROM #contacts JOIN #buy ON @buy.contact = @contacts.id ORDER BY @buy.n",
	"SELECT count(@buy.*), count(@contacts.id) FROM #contacts FULL JOIN #buy ON @buy.n = @contacts.age",
	"SELECT id FROM #contacts WHERE EXISTS (SELECT 1 FROM #buy WHERE @buy.contact = @contacts.id AND @buy.n > 2)",
	"SELECT x FROM #contacts, LATERAL (SELECT @contacts.age AS x) l ORDER BY 1",
	"WITH w AS (SELECT @buy.n FROM #buy) SELECT n FROM w UNION SELECT @contacts.age FROM #contacts ORDER BY 1",
	"COUNT id IN (SELECT @buy.contact FROM #buy WHERE @buy.n = 1)",
	"INSERT INTO #contacts (id, age) VALUES ('a', 1) ON CONFLICT (id) DO UPDATE SET age = @contacts.age + 1 WHERE @contacts.id = 'a' RETURNING @contacts.age",
	"INSERT INTO #pet (contact, id) SELECT @contacts.id, 'rex' FROM #contacts WHERE @contacts.id = 'a' RETURNING @pet.*",
	"INSERT INTO #product (sku, cost) VALUES ('s', 1) RETURNING @product.sku",
	"UPDATE #contacts SET age = @contacts.age + 1 WHERE @contacts.id = 'a'",
	"UPDATE #contacts SET age = @contacts.age * 2 WHERE @contacts.id = 'a' RETURNING @contacts.age",
	"UPDATE #contacts SET age = @buy.n FROM #buy WHERE @buy.contact = @contacts.id AND @buy.n = 3 RETURNING @contacts.age",
	"UPDATE #pet SET kind = @pet.id WHERE @pet.contact = 'a' RETURNING @pet.kind",
	"UPDATE #product SET cost = @product.cost + 1 WHERE @product.sku = 's' RETURNING @product.*",
	"INSERT INTO #buy (contact, n) VALUES ('b', 4) RETURNING @buy.n",
	"DELETE FROM #buy WHERE @buy.n = 1",
	"DELETE FROM #buy WHERE @buy.n = 2 RETURNING @buy.n",
	"DELETE FROM #pet USING #contacts WHERE @contacts.id = @pet.contact AND @pet.id = 'rex'",
	"DELETE FROM #contacts WHERE @contacts.id IN (SELECT @buy.contact FROM #buy)",
	"CREATE SEGMENT buyers AS id IN (SELECT @buy.contact FROM #buy)",
	"COPY #contacts (id, age) TO STDOUT",
}

func shopWithEachKindOfTable(t *testing.T) *testServer {
	s := newServer(t, Config{})
	s.local("CREATE OBJECT pet (kind TEXT)")
	s.local("CREATE LOOKUP product (cost INT) KEY sku")
	s.local("TRACK buy FOR 'a' AT '2025-01-01' (n = 1)")
	s.local("TRACK buy FOR 'a' AT '2025-01-02' (n = 2)")
	s.local("TRACK buy FOR 'b' AT '2025-01-03' (n = 3)")
	return s
}

func TestQualifiersChangeNoAnswer(t *testing.T) {
	answers := map[string]string{}
	qualifiers := []string{"", "public.", `"shop"."public".`}
	for _, ofTable := range qualifiers {
		for _, ofColumn := range qualifiers {
			c := shopWithEachKindOfTable(t).connectInDialect()
			c.script("SET client_min_messages = error", "… Z:I")
			for _, marked := range qualifiedStatements {
				text := strings.NewReplacer("#", ofTable, "@", ofColumn).Replace(marked)
				got := c.hear(query(text))
				if answers[marked] == "" {
					answers[marked] = got
				}
				if got != answers[marked] || strings.Contains(got, "ERROR") {
					t.Errorf("%s\n got %s\nwant %s", text, got, answers[marked])
				}
			}
		}
	}
}

func TestAnotherBaseIsRefusedWhereverItStands(t *testing.T) {
	c := shopWithEachKindOfTable(t).connectInDialect()
	marks := regexp.MustCompile("[#@]")
	for _, marked := range append(qualifiedStatements, "COPY #buy FROM STDIN") {
		for _, at := range marks.FindAllStringIndex(marked, -1) {
			c.script(marks.ReplaceAllString(marked[:at[0]]+"other.public."+marked[at[1]:], ""), "…ERROR:…other… Z:I")
		}
	}
	c.script("SELECT age, count(buy) FROM contacts ORDER BY id", `… ["31" "2"] ["40" "1"] SELECT 2 Z:I`)
}

func TestSchemaTellsNamesakesApart(t *testing.T) {
	s := shopWithEachKindOfTable(t)
	s.local("CREATE SEGMENT buy AS id = 'b'")
	s.local("UPSERT CONTACT 'a' SET public.contacts.shown = 7, contacts.ltv = 8")
	s.connectInDialect().script(
		"SELECT public.buy.n, segments.buy.age FROM public.buy JOIN shop.segments.buy ON segments.buy.id = public.buy.contact", `… ["3" "40"] SELECT 1 Z:I`,
		"SELECT contacts.id FROM contacts WHERE EXISTS (SELECT 1 FROM contacts AS contacts WHERE contacts.age < public.contacts.age)", `… ["b"] SELECT 1 Z:I`,
		"WITH buy AS (SELECT 9 AS n) SELECT max(public.buy.n) FROM public.buy", `… ["3"] SELECT 1 Z:I`,
		"SELECT public.contacts.shown, public.contacts.ltv FROM contacts WHERE id = 'a'", `… ["7" "19.99"] SELECT 1 Z:I`,
		"SELECT max(public.c.age) FROM contacts c JOIN buy b ON b.contact = c.id", `… ["40"] SELECT 1 Z:I`,
		"SELECT public.contacts.id FROM contacts c", "ERROR:42…alias… Z:I",
		"SELECT relname FROM shop.pg_catalog.pg_class WHERE relname = 'pet'", `… ["pet"] SELECT 1 Z:I`,
		"SELECT table_name FROM other.information_schema.tables", "ERROR:0A000… Z:I",
		"SELECT segments.contacts.* FROM contacts", "ERROR:42… Z:I",
		"DELETE FROM segments.buy WHERE TRUE", "ERROR:42601…view… Z:I",
		"DELETE FROM shop.other.buy WHERE TRUE", "ERROR:42P01… Z:I",
	)
}

func TestParameterHasTheTypeOfAQualifiedColumn(t *testing.T) {
	c := shopWithEachKindOfTable(t).connectInDialect()
	for _, marked := range qualifiedStatements {
		marked = regexp.MustCompile(`([+>=*]) \d+`).ReplaceAllString(marked, "$1 $$1")
		describe := func(qualifier string) string {
			text := strings.NewReplacer("#", qualifier, "@", qualifier).Replace(marked)
			return c.hear(&pgproto3.Parse{Query: text}, &pgproto3.Describe{ObjectType: 'S'}, &pgproto3.Sync{})
		}
		if got, want := describe("shop.public."), describe(""); got != want {
			t.Errorf("%s\n got %s\nwant %s", marked, got, want)
		}
	}
}
