package pgd

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

// withReaders has contacts who opened 1 of 20 mails, 5 of 10, and none of none.
func withReaders(t *testing.T, cfg Config) *testServer {
	s := newServer(t, cfg)
	s.local("UPSERT CONTACT 'rare' SET opens = 1, sends = 20")
	s.local("INSERT INTO contacts (id, opens, sends) VALUES ('keen', 5, 10), ('new', 0, 0)")
	s.local("CREATE ATTRIBUTE email TEXT")
	s.local("TRACK buy FOR 'keen' (items = 3, packs = 2)")
	s.local("CREATE CHANNEL mail ADDRESS email CONSENT (TRUE)")
	return s
}

func TestDivisionOfIntegersIsRefusedUntilADialectIsChosen(t *testing.T) {
	const kept, dropped = "opens * 1.0 / nullif(sends, 0)", "div(opens, nullif(sends, 0))"
	const refused = "ERROR:22023@…write " + kept + " to keep it, or " + dropped + " to drop it|) Z:I"
	s := withReaders(t, Config{})
	c := s.connect()
	for _, form := range []string{
		"COUNT %s < 0.1", "EXPLAIN COUNT floor(%s) = 0", "COPY (COUNT %s < 0.1) TO STDOUT", "COUNT id IN (SELECT id FROM contacts WHERE %s < 0.1)",
		"DELETE FROM contacts WHERE %s < 0.1", "DELETE FROM contacts WHERE %s < 0.1 RETURNING id",
		"DELETE FROM buy WHERE contact IN (SELECT id FROM contacts WHERE %s < 0.1)",
		"DELETE FROM buy USING contacts WHERE contacts.id = buy.contact AND %s < 0.1",
		"DELETE FROM contacts WHERE id IN (SELECT id FROM contacts ORDER BY %s LIMIT 1)",
		"WITH idle AS (SELECT id FROM contacts WHERE %s < 0.1) DELETE FROM contacts WHERE id IN (SELECT id FROM idle)",
		"CREATE SEGMENT s AS %s < 0.1", "CREATE LIVE SEGMENT s AS floor(%s) = 0", "CREATE STATIC SEGMENT s AS %s < 0.1", "CREATE ATTRIBUTE ratio AS %s",
		"CREATE WATERFALL w AS idle: %s < 0.1, rest", "CREATE CAMPAIGN c FOR %s < 0.1", "TRACK planned FOR contacts WHERE %s < 0.1 ID 'x'",
		"CREATE CHANNEL post ADDRESS email CONSENT (%s > 0.1)", "UNSUBSCRIBE CONTACTS WHERE (%s < 0.1) FROM mail",
	} {
		c.script(fmt.Sprintf(form, "opens / sends"), refused)
	}
	c.script("COUNT DID buy[items / packs = 1]", "ERROR:22023…div(items, … Z:I", "COUNT (age + 1) / 10 = 3", "ERROR:22023…div((age + 1), 10)… Z:I")
	c.expect("ERROR:22023…div(age, nullif($1, 0))… Z:I",
		&pgproto3.Parse{Query: "COUNT age / $1 = 3"}, &pgproto3.Bind{Parameters: [][]byte{[]byte("10")}}, &pgproto3.Execute{}, flushAll)
	c.script("COUNT", `… ["5"] SELECT 1 Z:I`, "SELECT count(*) FROM buy", `… ["1"] SELECT 1 Z:I`)

	for spelling, want := range map[string]string{kept: `["1"]`, dropped: `["2"]`} {
		c.script("COUNT "+spelling+" < 0.1", "<count:20> "+want+" SELECT 1 Z:I",
			"CREATE OR REPLACE SEGMENT s AS "+spelling+" < 0.1", "NOTICE(…) CREATE Z:I", "COUNT IN SEGMENT s", "<count:20> "+want+" SELECT 1 Z:I")
	}

	// SQL's own statements, other numbers and what is stored have one meaning.
	s.local("CREATE SEGMENT rarely AS opens / sends < 0.1")
	s.local("CREATE ATTRIBUTE share AS opens / sends")
	c.script("SELECT count(*) FROM contacts WHERE age / 10 = 3", `<count:20> ["1"] SELECT 1 Z:I`,
		"COUNT IN SEGMENT rarely AND share < 0.1", `<count:20> ["1"] SELECT 1 Z:I`, "COUNT ltv / 2 > 9", `<count:20> ["1"] SELECT 1 Z:I`,
		"CREATE SEGMENT large AS sum(buy.items) / count(buy) > 2 AND share > 0.1", "NOTICE(…) CREATE Z:I",
		"UPDATE contacts SET age = age / 2 WHERE age / 10 = 3", "NOTICE(…) UPDATE 1 Z:I",
		"DELETE FROM contacts WHERE id = 'a' RETURNING age / 2", `… ["7"] …DELETE 1 Z:I`)
}

func TestEachChoiceOfADialectSettlesTheDivision(t *testing.T) {
	const count = "COUNT sends > 0 AND opens / sends < 0.1"
	for dialect, want := range map[string]string{"muster": `<count:20> ["1"] SELECT 1 Z:I`, "postgresql": `<count:20> ["2"] SELECT 1 Z:I`} {
		withReaders(t, Config{Dialect: dialect}).connect().script(count, want)
		s := withReaders(t, Config{})
		s.connect().script("SET muster.dialect = "+dialect, "SET Z:I", count, want, "RESET muster.dialect", "RESET Z:I", count, "ERROR:22023… Z:I")
		s.connect(s.token("chooser ROLES read ON shop WITH (dialect = "+dialect+")")).script(count, want)
	}
}
