package pgd

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/storage/testseed"
)

var writeCount = flag.Int("writes", 1000, "how many random writes are compared with PostgreSQL")

// The names collide on purpose: "optIn" and optin, "Age" and age, an attribute and an event type email, and n in every table.
var (
	writtenInMuster = []string{
		`ATTRIBUTE "optIn" BOOL`, "ATTRIBUTE optin BOOL", `ATTRIBUTE "Age" INT`, "ATTRIBUTE age INT", "ATTRIBUTE n INT", "ATTRIBUTE email TEXT",
		`ATTRIBUTE "firstName" TEXT`, "ATTRIBUTE ltv DECIMAL(2)", "ATTRIBUTE score FLOAT", "ATTRIBUTE tags SET", "ATTRIBUTE born DATE", "ATTRIBUTE seen TIMESTAMP",
		"EVENT email (n INT, email TEXT)", `EVENT "Order" (no INT, n INT, ltv DECIMAL(2)) ID no`, `OBJECT pet (n INT, "Age" INT, email TEXT, born DATE)`,
		"LOOKUP product (n INT, ltv DECIMAL(2), email TEXT) KEY sku",
	}
	writtenInPostgres = `
		CREATE TEMP TABLE contacts (id text PRIMARY KEY, "optIn" bool, optin bool, "Age" int8, age int8, n int8, email text, "firstName" text,
			ltv numeric(38, 2), score float8, tags text[], born date, seen timestamptz);
		CREATE TEMP TABLE email (contact text REFERENCES contacts ON DELETE CASCADE, time timestamptz, n int8, email text);
		CREATE TEMP TABLE "Order" (contact text REFERENCES contacts ON DELETE CASCADE, time timestamptz, no int8, n int8, ltv numeric(38, 2), UNIQUE (contact, no));
		CREATE TEMP TABLE pet (contact text REFERENCES contacts ON DELETE CASCADE, id text, n int8, "Age" int8, email text, born date, PRIMARY KEY (contact, id));
		CREATE TEMP TABLE product (sku text PRIMARY KEY, n int8, ltv numeric(38, 2), email text);
		-- In Muster an event or an object creates its contact.
		CREATE FUNCTION pg_temp.create_contact() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN INSERT INTO contacts (id) VALUES (NEW.contact) ON CONFLICT DO NOTHING; RETURN NEW; END';
		CREATE TRIGGER creates BEFORE INSERT ON email FOR EACH ROW EXECUTE FUNCTION pg_temp.create_contact();
		CREATE TRIGGER creates BEFORE INSERT ON "Order" FOR EACH ROW EXECUTE FUNCTION pg_temp.create_contact();
		CREATE TRIGGER creates BEFORE INSERT ON pet FOR EACH ROW EXECUTE FUNCTION pg_temp.create_contact()`
)

// writtenTable has the columns that every INSERT gives, with templates of their values, and the other columns.
type writtenTable struct{ name, given, values, unique, columns string }

var writtenTables = []writtenTable{
	{"contacts", "id", "<id>", "id", `"optIn" optin "Age" age n email "firstName" ltv score tags born seen`},
	{"pet", "contact, id", "<id>, 'p<bit>'", "contact, id", `n "Age" email born`},
	{"product", "sku", "<id>", "sku", "n ltv email"},
	{"email", "contact, time", "<id>, <seen>", "", "n email"},
	{`"Order"`, "contact, time, no", "<id>, <seen>, <bit>", "contact, no", "n ltv"},
}

// writeTemplates expand <name>. A column's name in lower case gives its constants, and with "new" what is computed from its value #.
// The sign @ is the table.
var writeTemplates = map[string][]string{
	"bit": {"0", "1"}, "digit": strings.Fields("0 1 2 3 4 5 6 7 8 9"), "id": {"'c<digit>'", "'C<digit>'", "'c<bit><digit>'"},
	"optin": {"TRUE", "false", "'t'", "'false'::boolean"}, "newoptin": {"NOT #", "@.n > 3", "@.optIn", `@."optIn"`},
	"n": {"<digit>", "-<digit>", "'<digit>'", "<digit>.5", "7 / 2", "<digit>::smallint", "2.5::float8"},
	"newn": {
		"# + <digit>", "(# - 1)", "# / 2", "# + 0.5", "# - @.n % 3", "coalesce(#, 0) + 1", "0.5 + #", "5 - #", "# - 0.5 + @.n % 2", "greatest(#, 2)",
		"(CASE WHEN <condition> THEN 1 ELSE NULL END)::bigint",
	},
	"age": {"<n>"}, "newage": {"<newn>"},
	"email": {`'test_<digit>'`, "'testy'", "'it''s Zoë'", "''", "'{a,b}'", "<digit>", `E'a\\b'::varchar`}, "newemail": {"# || 'x'", "upper(#)", "@.n", "concat(left(#, 3), @.n)"},
	"firstname": {"<email>"}, "newfirstname": {"<newemail>"},
	"ltv": {"<digit>.25", "<digit>", "-1.005", "'3.10'", "0.1::float8"}, "newltv": {"# + 0.01", "# * 1.1", "# / 3", "# - 0.005", "@.n"},
	"score": {"0.7", "<digit>", "'1e3'", "-0.125"}, "newscore": {"# + 0.5", "# / 2", "@.ltv"},
	"tags":    {"'{news,vip}'", `'{"a b"}'::text[]`, "ARRAY['a', 'b']", "ARRAY['vip']::varchar(9)[]"},
	"newtags": {"coalesce(#, '{new}')", "(CASE WHEN <condition> THEN '{a,b}'::text[] ELSE NULL END)::text[]"},
	"born":    {"'1990-01-1<digit>'", "DATE '2000-02-29'", "'2025-03-30 23:30+00'::timestamptz"}, "newborn": {"# + 1", "# + INTERVAL '1 month'"},
	"seen": {"'2025-03-2<digit> 10:00'", "'2025-01-01T0<digit>:00:00.25+00:00'::timestamptz", "DATE '2025-06-01'"}, "newseen": {"# + INTERVAL '7 days'", "@.born"},
	"condition": {
		"@.$ = <id>", "@.$ IN (<id>, <id>, <id>)", "@.N / 2 = <digit>", "@.n > <digit> AND @.$ < 'c' OR @.$ = <id>", "NOT (@.n <> <digit>)", "@.n IS NULL AND @.$ LIKE 'c1_'",
		`@.$ IN (SELECT u.id FROM contacts u WHERE u.email NOT LIKE 'test\_%' AND u."optIn")`, "@.$ IN (SELECT u.id FROM contacts u WHERE u.optIn AND u.score >= 0.7)",
		"EXISTS (SELECT 1 FROM email u WHERE u.contact = @.$ AND u.n > @.n)", `@.n = (SELECT min(u.n) FROM "Order" u WHERE u.contact = @.$)`,
		"@.$ < 'c3' AND NOT EXISTS (SELECT 1 FROM pet u WHERE u.contact = @.$ AND u.n < @.n)",
	},
	"joined": {
		"(VALUES ('c<digit>', <digit>), ('C<digit>', NULL)) AS j (k, n) WHERE j.k = @.$",
		"(SELECT contact, count(email) AS n FROM email GROUP BY 1) j WHERE j.contact = @.$ AND j.n > <bit>",
		"product j WHERE j.sku = @.$ AND j.n > <digit>", `contacts j WHERE j.id = @.$ AND j."Age" > <digit>`,
	},
}

var writeSlot = regexp.MustCompile(`<[a-z]+>`)

// randomWriter makes one statement.
type randomWriter struct {
	*rand.Rand
	writtenTable
}

func (w randomWriter) oneOf(texts ...string) string { return texts[w.IntN(len(texts))] }

func (w randomWriter) expand(text string) string {
	return writeSlot.ReplaceAllStringFunc(text, func(slot string) string { return w.expand(w.oneOf(writeTemplates[strings.Trim(slot, "<>")]...)) })
}

// someColumns now and then loses the quotes of a name, which then is that of another column or of none.
func (w randomWriter) someColumns(most int) []string {
	all := strings.Fields(w.columns)
	w.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
	if w.IntN(4) == 0 {
		all[0] = strings.Trim(all[0], `"`)
	}
	return all[:1+w.IntN(min(most, len(all)))]
}

func folded(column string) string { return strings.ToLower(strings.Trim(column, `"`)) }

func (w randomWriter) constant(column string) string {
	if w.IntN(8) == 0 {
		return w.oneOf("NULL", "DEFAULT")
	}
	return "<" + folded(column) + ">"
}

// assignments may read another table: excluded, or j.
func (w randomWriter) assignments(other string) string {
	var set []string
	for _, column := range w.someColumns(3) {
		value := w.oneOf(w.constant(column), "<new"+folded(column)+">")
		if other == "excluded" {
			value = w.oneOf(value, "EXCLUDED."+column, "excluded."+column, "coalesce(excluded."+column+", #)")
		}
		if other != "" && slices.Contains([]string{"n", "age", "ltv"}, folded(column)) {
			value = w.oneOf(value, other+".n", "# + "+other+".n")
		}
		set = append(set, column+" = "+strings.ReplaceAll(w.expand(value), "#", "@."+column))
	}
	return strings.Join(set, ", ")
}

func (w randomWriter) hasEvents() bool { return strings.Contains(w.given, "time") }

func (w randomWriter) insertion() string {
	columns := w.someColumns(8)
	rows := make([]string, 1+w.IntN(3))
	for i := range rows {
		rows[i] = w.values
		for _, column := range columns {
			rows[i] += ", " + w.constant(column)
		}
	}
	text := " (" + w.given + ", " + strings.Join(columns, ", ") + ") VALUES (" + strings.Join(rows, "), (") + ")"
	if w.IntN(8) == 0 {
		text = " (" + w.given + ", n) SELECT " + strings.Replace(w.values, "<id>", "s.id", 1) + ", s.age * 1.5 FROM contacts s WHERE s.n = <digit>"
	}
	switch {
	case w.unique == "" || w.IntN(4) == 0:
		return text
	case w.hasEvents() || w.IntN(3) == 0:
		return text + " ON CONFLICT DO NOTHING"
	}
	return text + " ON CONFLICT (" + w.unique + ") DO UPDATE SET " + w.assignments("excluded") + w.oneOf("", "", " WHERE @.n IS DISTINCT FROM excluded.n")
}

func randomWrite(r *rand.Rand) (kind, text string) {
	w := randomWriter{r, writtenTables[max(0, r.IntN(len(writtenTables)+3)-3)]}
	table, row := w.name, w.name
	if r.IntN(3) == 0 {
		row = w.oneOf("t", `"T"`, "R1")
		table += " AS " + row
	}
	switch n := r.IntN(20); {
	case n < 2:
		kind, text = "DELETE", "DELETE FROM "+table+" WHERE <condition>"
	case n < 3:
		kind, text = "DELETE USING", "DELETE FROM "+table+" USING <joined>"
	case n < 12 || w.hasEvents():
		kind, text = "INSERT", "INSERT INTO "+table+w.insertion()
	case n < 18:
		kind, text = "UPDATE", "UPDATE "+table+" SET "+w.assignments("")+" WHERE <condition>"
		if r.IntN(3) == 0 {
			text = strings.ReplaceAll(w.expand(text), "@.", "")
		}
	default:
		kind, text = "UPDATE FROM", "UPDATE "+table+" SET "+w.assignments("j")+" FROM <joined>"
	}
	if r.IntN(3) == 0 {
		text += " RETURNING @.$, @." + strings.Join(w.someColumns(3), ", @.")
	}
	key, _, _ := strings.Cut(w.given, ",")
	return kind, strings.NewReplacer("@", row, "$", key).Replace(w.expand(text))
}

// outcomeOf returns the tag, the columns and the rows of a statement. Only the rows of VALUES have an order.
func outcomeOf(t *testing.T, conn *pgx.Conn, text string, prepared bool) (string, error) {
	if prepared {
		if _, err := conn.PgConn().Prepare(t.Context(), "", text, nil); err != nil {
			return failed, err
		}
	}
	reader := conn.PgConn().ExecParams(t.Context(), text, nil, nil, nil, nil)
	var columns, rows []string
	for _, f := range reader.FieldDescriptions() {
		columns = append(columns, fmt.Sprint(f.Name, ":", f.DataTypeOID))
	}
	for reader.NextRow() {
		row := ""
		for _, value := range reader.Values() {
			if value == nil {
				value = []byte("∅")
			}
			row += "|" + string(value)
		}
		rows = append(rows, row)
	}
	tag, err := reader.Close()
	if !strings.Contains(text, ") VALUES (") {
		slices.Sort(rows)
	}
	return fmt.Sprint(tag, columns, "\n", strings.Join(rows, "\n")), err
}

func TestWritesAgainstPostgreSQL(t *testing.T) {
	address := startPostgres(t)
	c := newComparison(t, testseed.Draw(t))
	for _, on := range []struct{ nodes, spread, fifths int }{{1, 1, 3}, {1, 16, 1}, {3, 4, 1}} {
		s := serve(t, Config{}, clustertest.Start(t, clustertest.Options{Nodes: on.nodes}).Service(0))
		s.local(fmt.Sprintf("CREATE BASE shop WITH (spread = %d, timezone = 'Europe/Berlin')", on.spread))
		for _, definition := range writtenInMuster {
			s.local("CREATE " + definition)
		}
		theirs := connectTo(t, "postgres://ann@"+address+"/postgres?sslmode=disable")
		execAll(t, theirs, "SET timezone = 'Europe/Berlin'", "SET jit = off", writtenInPostgres)
		c.write(s.inDialect(t, ""), theirs, *writeCount*on.fifths/5)
	}
	c.report(97)
}

// write goes on until both have run count writes, and compares all tables after each statement, even one that has failed.
func (c *comparison) write(ours, theirs *pgx.Conn, count int) {
	for count > 0 {
		kind, text := randomWrite(c.random)
		execAll(c.T, theirs, "BEGIN")
		want, theirError := outcomeOf(c.T, theirs, text, false)
		// A write runs only once, so each takes its own choice of fast paths.
		off := slices.DeleteFunc(slices.Clone(fastpath.All), func(fastpath.Path) bool { return c.random.IntN(4) > 0 })
		var got string
		var ourError error
		fastpath.Without(off, func() { got, ourError = outcomeOf(c.T, ours, text, count%2 == 0) })
		text += fmt.Sprintf(" -- without %q", off)
		refusal, _ := errors.AsType[*pgconn.PgError](ourError)
		end := "ROLLBACK"
		switch {
		case ourError == nil && theirError == nil && got == want:
			end = "COMMIT"
			c.valid[kind]++
			c.ran[kind]++
			count--
		case refusal == nil || refusal.Code == "XX000":
			c.Fatalf("%s\nMuster: %v %s\nPostgreSQL: %v %s", text, ourError, got, theirError, want)
		case theirError == nil:
			c.valid[kind]++
			c.noteRefusal(fmt.Sprintf("%.70s", refusal.Message), text)
		}
		execAll(c.T, theirs, end)
		for _, table := range writtenTables {
			all := "SELECT " + table.given + ", " + strings.ReplaceAll(table.columns, " ", ", ") + " FROM " + table.name
			want, theirError := outcomeOf(c.T, theirs, all, false)
			got, ourError := outcomeOf(c.T, ours, all, false)
			if err := errors.Join(ourError, theirError); err != nil || got != want {
				c.Fatalf("after %s\n%s differs: %v\nMuster: %s\nPostgreSQL: %s", text, table.name, err, got, want)
			}
		}
	}
}
