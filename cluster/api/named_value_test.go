package api

import (
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/diag"
)

func shopWithValues(t *testing.T) *recordedShop {
	return newRecordedShop(t, node.Config{}, "CREATE ATTRIBUTE email TEXT PERSONAL", "CREATE ATTRIBUTE firm TEXT", "CREATE EVENT open (sku TEXT)",
		"CREATE LOOKUP product (name TEXT, price INT) KEY sku", "CREATE LOOKUP company (plan TEXT) KEY firm", "CREATE LIST codes ('x')",
		"UPSERT LOOKUP product 'x' (name = 'Hat', price = 5)", "UPSERT LOOKUP product 'y' (name = 'Scarf', price = 7)", "UPSERT LOOKUP company 'f' (plan = 'gold')",
		"UPSERT CONTACT 'a' SET n = 1, email = 'a@one.example', firm = 'f'", "UPSERT CONTACT 'b' SET n = 2, email = 'b@two.example', firm = 'g'", "UPSERT CONTACT 'c' SET n = 3",
		"TRACK open FOR 'a' AT '2026-03-30 09:10' (sku = 'x')", "TRACK open FOR 'a' AT '2026-03-31 09:50' (sku = 'y')", "TRACK open FOR 'b' AT '2026-03-31 18:00' (sku = 'x')",
		"TRACK buy FOR 'a' (amount = 10)", "TRACK buy FOR 'b' (amount = 5)", "TRACK buy FOR 'b' (amount = 6)",
		"CREATE ATTRIBUTE best_hour AS mode(hour(open.time) WITHIN 90d)")
}

// TestANamedValueAnswersAsItsExpression puts values of all kinds into all places, once by their names and once written out.
func TestANamedValueAnswersAsItsExpression(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	s.run("CREATE SEGMENT odd AS n IN (1, 3)", "CREATE WATERFALL size AS small: n < 2, large")
	places := []string{
		"SELECT id, @ FROM contacts ORDER BY id", "COUNT @ IS NULL", "SELECT @ AS g, count(*) FROM contacts GROUP BY 1", "SELECT count(*) FROM contacts GROUP BY @",
		"SELECT max(@) IS NULL FROM contacts", "SELECT id FROM contacts ORDER BY @, id", "SELECT @ FROM contacts WHERE id = 'a'",
		"SELECT id, @ FROM contacts ORDER BY id AS OF '2026-03-31'", "SELECT DISTINCT n > 1, @ FROM contacts", "SELECT count(*) FROM buy WHERE contact IN (@ IS NOT NULL)",
	}
	joins := []string{
		"SELECT contact, amount, contact.v FROM buy ORDER BY 1, 2", "SELECT b.contact, b.amount, c.v FROM buy b JOIN contacts c ON c.id = b.contact ORDER BY 1, 2",
		"SELECT b.contact, b.amount, c.v FROM (SELECT * FROM contacts) c, buy b WHERE c.id || '' = b.contact ORDER BY 1, 2",
	}
	for _, expression := range []string{
		"n * 2", "n / 3.0", "best_hour + 1", "sum(buy.amount)", "recency(open)", "DID open WITHIN 1d", "last(open).time", "ntile(2, n)", "n - POPULATION(avg, n)",
		"IN SEGMENT odd", "waterfall(size)", "company[firm].plan", "firm IN LIST codes",
	} {
		s.run("CREATE OR REPLACE ATTRIBUTE v AS " + expression)
		for _, place := range places {
			written := strings.ReplaceAll(place, "@", "("+expression+")")
			want := s.answer(written)
			// Errors quote what was written, so only their codes are compared.
			if got := s.answer(strings.ReplaceAll(place, "@", "v")); got != want && (!strings.HasPrefix(got, "TYPE") || !strings.HasPrefix(want, "TYPE")) {
				t.Errorf("%s\n by name %s\nwritten %s", written, got, want)
			}
		}
		of := map[string]string{}
		for row := range strings.SplitSeq(mustDo(t, s.Session, "SELECT id, v FROM contacts"), "\n") {
			of[row[:1]] = row[len("a | "):]
		}
		for _, join := range joins {
			if got, want := s.answer(join), "a | 10 | "+of["a"]+"\nb | 5 | "+of["b"]+"\nb | 6 | "+of["b"]; got != want {
				t.Errorf("%s, where v is %s\n got %s\nwant %s", join, expression, got, want)
			}
		}
		s.shows("DESCRIBE v", "expression | ", "DESCRIBE contacts", "\nv | ", "SHOW ATTRIBUTES", "\nv | ", "EXPLAIN CONTACT 'a' WHERE v IS NULL", "v IS NULL")
	}
	s.run("CREATE OR REPLACE ATTRIBUTE v AS (SELECT max(amount) FROM buy WHERE contact = contacts.id)")
	s.shows("SELECT count(v), count(DISTINCT v) FROM contacts", "2 | 2", "EXPLAIN COUNT best_hour = 9", "best_hour = 9", "SELECT * FROM contacts WHERE id = 'a'", "| f | 9 | 10", "SELECT max(best_hour) FROM contacts", "18",
		"SHOW ATTRIBUTES", "best_hour | INT | no | mode(hour(open.time) WITHIN 90d)", "COUNT best_huor = 9", "did you mean best_hour?",
		"COUNT DID open[hour(time) = contact.best_hour]", "the named value best_hour asks for others", "COUNT sum(buy.amount * best_hour) > 1", "best_hour asks for others",
		"CREATE ATTRIBUTE twice AS n * 2", "attribute twice created", "COUNT DID buy[amount > 4 * contact.twice]", "1", "SELECT sum(buy.amount * twice) FROM contacts WHERE id = 'b'", "44",
		"UPDATE contacts SET hour = best_hour WHERE twice = 4", "1 contact updated", "COUNT hour = 18", "1")
}

func TestANamedValueCannotBeWritten(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	const refusal = "best_hour is a named value, which is computed and cannot be written"
	s.shows("UPSERT CONTACT 'a' SET best_hour = 1", refusal, "UPSERT CONTACT 'a' SET best_hour = NULL", refusal, "UPDATE contacts SET best_hour = n WHERE TRUE", refusal,
		"CREATE SOURCE crm WEBHOOK INTO contacts (id = who, best_hour = h)", refusal,
		"CREATE ATTRIBUTE best_hour INT", "there is a named value best_hour already", "RENAME ATTRIBUTE n TO best_hour", "there is a named value best_hour already",
		"CREATE OR REPLACE ATTRIBUTE n AS 1", "holds stored values", "CREATE ATTRIBUTE best_hour AS 1", "CREATE OR REPLACE ATTRIBUTE best_hour",
		"CREATE ATTRIBUTE IF NOT EXISTS best_hour AS 1", "exists already", "ALTER ATTRIBUTE best_hour TYPE TEXT", "is a named value", "ALTER ATTRIBUTE best_hour PERSONAL", "is a named value",
		"CREATE ATTRIBUTE x AS NULL", "has no type", "CREATE ATTRIBUTE x AS count(*)", "count(*)", "CREATE ATTRIBUTE x AS n PERSONAL", "leave the word out")
	for _, column := range []string{"best_hour", "Best Hour"} {
		_, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader("id," + column + "\na,1\n"), Options: csvRows})
		if err == nil || !strings.Contains(err.Error(), refusal) {
			t.Errorf("a batch with %s: %v", column, err)
		}
	}
}

func TestWhatANamedValueReadsStays(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	s.run("CREATE SEGMENT odd AS n IN (1, 3)", "CREATE ATTRIBUTE copy AS firm", "CREATE ATTRIBUTE late AS best_hour > 12", "CREATE SEGMENT owls AS late AND copy = 'g'",
		"CREATE ATTRIBUTE mixed AS IN SEGMENT odd AND DID buy[amount > 1] AND email IN LIST codes AND company['f'].plan = 'gold'")
	for _, change := range []string{
		"DROP ATTRIBUTE email", "DROP EVENT buy", "ALTER EVENT buy DROP amount", "ALTER EVENT buy amount TYPE TEXT",
		"DROP SEGMENT odd", "DROP LIST codes", "DROP LOOKUP company",
	} {
		s.shows(change, "named value mixed")
	}
	s.shows("DROP ATTRIBUTE best_hour", "used by the named value late", "DROP ATTRIBUTE late", "used by the segment owls",
		"ALTER ATTRIBUTE firm TYPE INT ON ERROR NULL", "the segment owls would have another meaning", "CREATE OR REPLACE ATTRIBUTE best_hour AS 'noon'", "the segment owls uses best_hour",
		"CREATE OR REPLACE ATTRIBUTE best_hour AS CASE WHEN IN SEGMENT owls THEN 1 END", "best_hour → owls → late → best_hour",
		"CREATE OR REPLACE SEGMENT odd AS mixed", "odd → mixed → odd", "CREATE OR REPLACE ATTRIBUTE copy AS copy", "would refer to itself")
	s.run("CREATE ATTRIBUTE half AS n", "ALTER ATTRIBUTE n TYPE DECIMAL(1)", "RENAME ATTRIBUTE half TO whole", "DROP SEGMENT owls", "DROP ATTRIBUTE late")
	s.restart(true)
	s.shows("SHOW ATTRIBUTES", "whole | DECIMAL(1) | no | n", "DROP ATTRIBUTE n", "used by", "COUNT whole = 2.0 AND best_hour = 18", "1", "COUNT late", "there is no attribute late")
	if got := s.answer("SHOW SEGMENTS"); strings.Contains(got, "whole") {
		t.Errorf("a named value is among the segments:\n%s", got)
	}
}

func TestNamedValuesDoNotExplode(t *testing.T) {
	t.Parallel()
	s := newRecordedShop(t, node.Config{}, "CREATE ATTRIBUTE v AS n")
	var err error
	for name := "v"; err == nil && len(name) < 40; name += "v" {
		_, err = do(s.Session, "CREATE ATTRIBUTE v"+name+" AS "+name+" + "+name+" + "+name+" + "+name)
	}
	wantCode(t, err, diag.Limit)
}

func TestANamedValueInheritsPersonal(t *testing.T) {
	t.Parallel()
	root := shopWithValues(t)
	root.run("CREATE ATTRIBUTE domain AS split_part(email, '@', 2)", "CREATE ATTRIBUTE place AS ntile(2, length(domain))", "CREATE ATTRIBUTE tier AS ntile(3, n)",
		"CREATE SEGMENT ones AS domain = 'one.example'")
	s := withToken(t, root.Session, "m ROLES read, define, ingest, export, erase ON shop")
	converse(t, s, `SELECT domain, place AS p, tier, best_hour FROM contacts WHERE id = 'a' => null | null | 1 | 9
		SELECT contact.domain FROM buy WHERE amount = 10 => null
		SELECT c.place, c.tier FROM contacts c JOIN contacts d ON c.n = d.n + 1 ORDER BY c.id => null | 2; null | 3
		SELECT c.id FROM contacts c JOIN contacts d ON c.place = d.n => FORBIDDEN
		SELECT id, place FROM contacts ORDER BY place => FORBIDDEN
		SELECT domain, count(*) FROM contacts GROUP BY 1 => FORBIDDEN
		COUNT domain = 'one.example' => FORBIDDEN
		COUNT place = 1 => FORBIDDEN
		COUNT IN SEGMENT ones => FORBIDDEN
		DESCRIBE domain => FORBIDDEN
		UPDATE contacts SET firm = domain WHERE TRUE => FORBIDDEN
		CREATE ATTRIBUTE mine AS upper(domain) => FORBIDDEN
		CREATE OR REPLACE ATTRIBUTE domain AS 'x' => FORBIDDEN
		DROP ATTRIBUTE place => FORBIDDEN
		SELECT * FROM contacts`)
	for _, text := range []string{"SHOW ATTRIBUTES", "DESCRIBE contacts", "EXPLAIN SELECT domain FROM contacts"} {
		if got := mustDo(t, s, text); strings.Contains(got, "split_part") || strings.Contains(got, "example") {
			t.Errorf("%s shows what is hidden:\n%s", text, got)
		}
	}
	shown, _ := s.Schema("shop")
	if place, _ := shown.Value("place"); place.Text != "" || place.Type.String() != "INT" {
		t.Errorf("the schema shows %+v", place)
	}
	root.shows("SHOW ATTRIBUTES", "place | INT | yes | ntile(2, length(domain))")
}

func TestLiveSegmentsFollowNamedValues(t *testing.T) {
	t.Parallel()
	s := newTriggeredShop(t, "CREATE ATTRIBUTE firm TEXT", "CREATE LOOKUP company (bonus INT) KEY firm", "CREATE ATTRIBUTE spent AS coalesce(sum(buy.amount WITHIN 1d), 0)",
		"CREATE ATTRIBUTE score AS n + spent + coalesce(company[firm].bonus, 0)", "CREATE LIVE SEGMENT good AS score > 3", "CREATE TRIGGER t ON SEGMENT good POST @ WITH (fields = (score))")
	r := s.record("good")
	s.run("TRACK buy FOR 'a' (amount = 5)", "UPSERT CONTACT 'b' SET firm = 'f'")
	r.has("an event", "+a")
	s.run("UPSERT LOOKUP company 'f' (bonus = 2)")
	r.has("a row of the look-up", "+b")
	s.after(25*time.Hour, "UPSERT CONTACT 'b' SET firm = 'g'")
	r.has("a day, and another key", "-a -b")
	s.shows("CREATE OR REPLACE ATTRIBUTE spent AS 2 WITH (dry_run = true)", "2 entered")
	r.has("a dry run", "")
	s.shows("CREATE OR REPLACE ATTRIBUTE spent AS 1", "1 entered")
	r.has("a replacement", "+c/definition")
	s.run("CREATE OR REPLACE ATTRIBUTE spent AS 2 WITH (triggers = false)")
	r.has("a silent replacement", "+b/definition!")
	s.run("CREATE OR REPLACE LIVE SEGMENT good AS n > 3")
	s.shows("DROP ATTRIBUTE score", `used by the trigger "t"`)
}

func TestALookupTakesAnyValue(t *testing.T) {
	t.Parallel()
	s := shopWithValues(t)
	s.run("CREATE LOOKUP also (partner_1 TEXT) KEY sku", "UPSERT LOOKUP also 'x' (partner_1 = 'y')", "CREATE SEGMENT rich AS sum(product[open.sku].price) > 10")
	converse(t, s.Session, `SELECT id, product[last(open).also.partner_1].name FROM contacts ORDER BY id => a | null; b | Scarf; c | null
		SELECT id FROM contacts WHERE company[firm].plan = 'gold' => a
		SELECT id FROM contacts WHERE IN SEGMENT rich => a
		COUNT DID open[company[contact.firm].plan = 'gold' AND product[also.partner_1].price = 7] => 1
		SELECT product[values(open.sku)].name FROM contacts WHERE id = 'a' => ["Hat","Scarf"]
		SELECT company[firm].plan, count(*) FROM contacts GROUP BY 1 => gold | 1; null | 2
		SELECT company[firm].plan FROM contacts GROUP BY firm => gold; null; null
		SELECT count(company[firm].plan), max(company[firm].plan), sum(product['x'].price * n) FROM contacts => 1 | gold | 30
		SELECT sum(product[sku].price) FROM open => 17
		SELECT sum(product[open[sku = 'x'].sku].price WITHIN 90d) FROM contacts WHERE id = 'a' => 5
		SELECT max(company[c.firm].plan) FROM buy b JOIN contacts c ON c.id = b.contact => gold
		SELECT c.id, company[d.firm].plan FROM contacts c JOIN contacts d ON c.n = d.n + 1 ORDER BY 1 => b | gold; c | null
		SELECT sum(product[t.k].price) FROM (SELECT sku AS k FROM open GROUP BY 1) t => 12
		SELECT product[NULL].name FROM contacts LIMIT 1 => null`)
	s.shows("COUNT product[n > 1].name = 'x'", "no condition", "COUNT product[firm].names = 'x'", "did you mean name?", "COUNT prodcut[firm].name = 'x'", "did you mean product?",
		"UPSERT CONTACT 'a' SET firm = product['x'].name", "cannot be asked here", "DROP LOOKUP product", "used by the segment rich",
		"SELECT last(open).product.nmae FROM contacts", "did you mean name?", "SELECT values(open.product.nmae) FROM contacts", "did you mean name?",
		"SELECT last(open).also.partner_1.product.name FROM contacts", "product[….also.partner_1].name",
		"SELECT product.name FROM contacts", "last(open).product.name", "COUNT company.plan = 'gold'", "company[firm].plan",
		"CREATE LOOKUP region (zone TEXT) KEY code", "created", "COUNT region.zone = 'x'", "no event has its key code",
		"SELECT values(open[sku = last(open).sku].sku) FROM contacts", "values(open.sku SINCE last(open).time)")
}

func TestANamedValueThatFailsIsNullWhereItIsNotNamed(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ value, ofA, why string }{
		{"CAST(zip AS INT)", "10115", "INT"},
		{"n * 5000000000000000000", "5000000000000000000", "does not fit"},
		{"sum(CAST(brief.code AS INT))", "7", "INT"},
		{"count(brief[CAST(code AS INT) > 0])", "null", "INT"},
		{"ntile(2, CAST(zip AS INT))", "null", "INT"},
		{"count(brief SINCE '2026-04-01')", "null", "reaches back"},
	} {
		s := newRecordedShop(t, node.Config{}, "CREATE EVENT brief (code TEXT) KEEP 2d", "UPSERT CONTACT 'a' SET n = 1, zip = '10115'",
			"UPSERT CONTACT 'b' SET n = 2, zip = 'SW1A'", "TRACK buy FOR 'b'", "CREATE ATTRIBUTE v AS "+c.value, "CREATE ATTRIBUTE twice AS n * 2")
		s.after(72*time.Hour, "TRACK brief FOR 'a' (code = '7')", "TRACK brief FOR 'b' (code = 'x')")
		s.shows("SELECT * FROM contacts", "10115 | "+c.ofA+" | 2", "DESCRIBE contacts", "twice | INT | 2",
			"SELECT a.id FROM contacts a JOIN contacts b ON a.n = b.n ORDER BY 1", "a\nb", "SHOW ATTRIBUTES", "twice", "CREATE ATTRIBUTE other AS n", "created",
			"CREATE OR REPLACE ATTRIBUTE other AS n + 1", "replaced", "ALTER ATTRIBUTE zip PERSONAL", "changed", "ALTER ATTRIBUTE zip NOT PERSONAL", "changed")
		for _, read := range []string{
			"SELECT * FROM contacts", "SELECT * FROM contacts WHERE id = 'b'", "SELECT * FROM contacts ORDER BY n DESC LIMIT 1",
			"SELECT * FROM (SELECT * FROM contacts) c", "SELECT b.* FROM contacts a JOIN contacts b ON a.n = b.n",
			"SELECT c.* FROM buy b JOIN contacts c ON c.id = b.contact",
			"SELECT * FROM contacts WHERE n = 1 UNION ALL SELECT * FROM contacts",
		} {
			s.shows(read, "SW1A | null | 4")
			if t.Failed() {
				t.Fatal("with " + c.value)
			}
			if got := s.warnings(read); !strings.Contains(got, "v is null") || !strings.Contains(got, c.why) {
				t.Errorf("with %s, %s warns of %s", c.value, read, got)
			}
		}
		for _, read := range []string{"SELECT v FROM contacts", "SELECT b.v FROM contacts a JOIN contacts b ON a.n = b.n", "SELECT * FROM contacts WHERE v > 0 ORDER BY v"} {
			if _, err := do(s.Session, read); err == nil || !strings.Contains(err.Error(), c.why) {
				t.Errorf("with %s, %s ends with %v", c.value, read, err)
			}
		}
	}
}
