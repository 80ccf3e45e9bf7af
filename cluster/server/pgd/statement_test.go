package pgd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/internal/telemetry"
	"github.com/musterdb/muster/query/diag"
)

func TestSimpleQueries(t *testing.T) {
	s := newServer(t, Config{})
	s.connect().script(
		"-- ping", "EmptyQueryResponse Z:I",
		"SELECT age, ltv, born, tags, NULL FROM contacts WHERE id = 'a';", `<age:20,ltv:1700,born:1082,tags:1009,?column?:25> ["31" "19.99" "1990-05-01" "{x,\"y z\"}" ""] SELECT 1 Z:I`,
		`COUNT note = E'tab\there'; SELECT id FROM segments.old`, `<count:20> ["1"] SELECT 1 <id:25> ["b"] SELECT 1 Z:I`,
		"SELECT 'ż'; COUNT agee > 1", "… ERROR:42703@19… Z:I",
		"UPSERT CONTACT 'c'; COUNT (", "ERROR:42601… Z:I", "COUNT", `… ["2"] …`,
		"UPSERT CONTACT 'c'; COUNT agee > 1", "NOTICE(1 contact created) UPDATE 1 ERROR:42703…1 write before this took effect.) Z:I",
		"SELECT age / 10 FROM contacts WHERE id = 'a'", `<?column?:20> ["3"] SELECT 1 Z:I`,
		"UPSERT CONTACT 'c' SET band = 31 / 10", "ERROR:22023…drops its fraction… Z:I",
		"SELECT floor(age / 10), ltv / 10 FROM contacts WHERE id = 'a'", "<…",
		"SELECT TO_TIMESTAMP('2025-06-05 01:02:03.250000', 'YYYY-MM-DD HH24:MI:SS.US') FROM contacts LIMIT 1", `… ["2025-06-05 01:02:03.25+02"] …`,
		"CREATE TOKEN app", `<message:25,secret:25> ["…mst_…" "mst_…"] SELECT 1 Z:I`,
		"SELECT count(*) FROM pg_class WHERE starts_with(relname, 'con')", `WARNING(a catalog query has no function starts_with…["0"] …`,
		"SELECT pg_get_partkeydef(oid), relacl, (SELECT reverse('a') FROM pg_trigger) FROM pg_class", "<…",
		"SELECT count(*) FROM pg_stat_activity", "WARNING(pg_stat_activity is always empty here) …",
		"WATCH SEGMENT old", "ERROR:0A000… Z:I",
		"SHOW BASES", `… ["shop" …`,
	)
	for request, count := range s.svc.Traffic().Requests.All() {
		if request == (telemetry.Request{Protocol: "postgres", Route: "Query", Status: "42703"}) && count == 2 {
			return
		}
	}
	t.Error("the failed queries are not counted")
}

// A FLOAT and a DECIMAL compare without rounding, where PostgreSQL rounds the DECIMAL.
func TestDecimalsBesideFloats(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET score = 1e-1")
	c := s.connect()
	const float8, numeric, float8Array = 701, 1700, 1022
	for _, q := range []struct {
		condition, value string
		declared         uint32
	}{
		{"score = $1", "0.1", 0}, {"score = $1", "0.1", float8}, {"score <= $1", "0.10", numeric}, {"score = ANY($1)", "{0.1,7}", float8Array},
		{"ltv = $1", "19.99", float8}, {"ltv = ANY($1)", "{19.99}", float8Array},
		{"contacts.score = $1", "0.1", float8}, {"contacts.score = ANY($1)", "{0.1}", float8Array},
	} {
		parse := &pgproto3.Parse{Query: "SELECT count(*) FROM contacts WHERE " + q.condition, ParameterOIDs: []uint32{q.declared}}
		c.expect(`["1"] SELECT 1 Z:I`, parse, &pgproto3.Bind{Parameters: [][]byte{[]byte(q.value)}}, &pgproto3.Execute{}, flushAll)
	}
	c.expect("Z:I", &pgproto3.Parse{Query: "COUNT date_trunc($1, created_at) IS NOT NULL AND score = $2", ParameterOIDs: []uint32{0, float8}}, flushAll)
	for _, run := range [][2]string{{"no unit", "ERROR:22023… Z:I"}, {"day", `["1"] SELECT 1 Z:I`}} { // only a real unit lets it bind as far as the FLOAT
		c.expect(run[1], &pgproto3.Bind{Parameters: [][]byte{[]byte(run[0]), []byte("0.1")}}, &pgproto3.Execute{}, flushAll)
	}
	for _, condition := range []string{
		"score = 0.1", "0.1 < score", "score IN (0.5, -0.1)", "score BETWEEN 0 AND 0.1", "score >= 0.3", "contacts.score = 0.1", "score IS DISTINCT FROM 0.1",
	} {
		c.script("SELECT count(*) FROM contacts WHERE "+condition, "<count…") // no warning comes first
	}
	c.script("COUNT score = 0.5 OR score >= 0.1 OR score > 0.3 OR score = 0.1e0 OR ltv = 0.1", "<count:20> …")
}

func TestChoiceOfDialect(t *testing.T) {
	const halved, ours, theirs = "SELECT age / 2 AS n FROM contacts WHERE id = 'a'", `<n:1700> ["15.500000"] SELECT 1 Z:I`, `<n:20> ["15"] SELECT 1 Z:I`
	const byID = "SELECT AGE FROM contacts WHERE id = 'a'"
	newServer(t, Config{}).connect().script(halved, theirs, "SHOW muster.dialect", `… ["postgresql"] … Z:I`)
	s := newServer(t, Config{Dialect: "muster"})
	c := s.connect()
	for range 3 { // by then the trees and plans are cached
		c.script("SET muster.dialect = 'PostgreSQL'", "SET Z:I", halved, theirs, byID, `<age:20> ["31"] SELECT 1 Z:I`,
			"RESET muster.dialect", "RESET Z:I", halved, ours, byID, "ERROR:42704… Z:I")
	}
	c.script("SET muster.dialect = oracle", "ERROR:22023…postgresql or muster… Z:I", "SHOW muster.dialect", `… ["muster"] … Z:I`)

	// The dialect holds from the next statement of the same query on. Still none runs if one is wrong in both.
	const onlyTheirs = "SELECT count(*) FROM contacts WHERE age > 1 AND age < 35 OR age ^ 2 = 4"
	c.script("SET muster.dialect = postgresql; "+onlyTheirs+"; RESET muster.dialect", `SET <count:20> ["1"] SELECT 1 RESET Z:I`,
		"COUNT; "+onlyTheirs, "ERROR:42601… Z:I", "SET muster.dialect = postgresql; SELECT id FROM contacts WHERE", "ERROR:42601… Z:I")

	// A prepared statement keeps its dialect, since the client knows its columns. Its parameters are numbers of their own types.
	c.script("SET muster.dialect = postgresql", "SET Z:I")
	c.expect("Z:I", &pgproto3.Parse{Name: "p", Query: "SELECT age / $1, age / $2 FROM contacts WHERE ltv = $3", ParameterOIDs: []uint32{20, 1700, 701}}, flushAll)
	c.script("RESET muster.dialect", "RESET Z:I")
	c.expect(`["15" "15.5"] SELECT 1 Z:I`, &pgproto3.Bind{PreparedStatement: "p", Parameters: [][]byte{[]byte("2"), []byte("2"), []byte("19.99")}}, &pgproto3.Execute{}, flushAll)

	// The connection's own choice comes first, then that of its token, then the server's.
	s = newLockedServer(t, Config{Dialect: "postgresql"})
	s.connect(s.token("plain ROLES read ON shop")).script(halved, theirs)
	token := s.token("old ROLES read ON shop WITH (dialect = muster)")
	s.connect(token).script(halved, ours)
	c = s.dial()
	c.expect("… Z:I", startup("options", "-c muster.dialect=postgresql"), &pgproto3.PasswordMessage{Password: token})
	c.script(halved, theirs)
	s.local("ALTER TOKEN old WITH (dialect = none)")
	s.connect(token).script(halved, theirs)
}

func TestWritesAndSegmentsInTheDialect(t *testing.T) {
	c := newServer(t, Config{Dialect: "muster"}).connect()
	c.script("CREATE SEGMENT fraction AS age / 2 = 15.5", "NOTICE(…) CREATE Z:I",
		"SET muster.dialect = postgresql", "SET Z:I",
		"COUNT IN SEGMENT fraction AND age / 2 = 15", `<count:20> ["1"] SELECT 1 Z:I`,
		"UPDATE contacts SET age = age / 2 WHERE age / 10 = 3", "NOTICE(…) UPDATE 1 Z:I",
		"SELECT age FROM contacts ORDER BY 1", `<age:20> ["15"] ["40"] SELECT 2 Z:I`,
		"SELECT 1 / (age - 15) FROM contacts", "…ERROR:…division by zero… Z:I",
		"DELETE FROM contacts WHERE age / 2 = 7", "NOTICE(…) DELETE 1 Z:I")
}

func TestEachDifferenceNamesTheSwitch(t *testing.T) {
	s := newServer(t, Config{})
	s.local("UPSERT CONTACT 'a' SET score = 7e-1")
	warningsOf := func(items string) []diag.Warning {
		t.Helper()
		req := api.Request{Base: "shop", Text: "SELECT " + items, WarnOfDifferences: true}
		stats, err := s.svc.Local().Query(t.Context(), req, &keepText{})
		if err != nil {
			t.Fatal(err)
		}
		return stats.Warnings
	}
	for _, text := range []string{
		`note LIKE 'test\_%' FROM contacts`,
		"(age / 10)::int FROM contacts",
		"id FROM contacts ORDER BY age DESC", "rank() OVER (ORDER BY age DESC) FROM contacts",
		"round(score) FROM contacts",
		"substring(note, -2) FROM contacts",
	} {
		if got := warningsOf(text); len(got) != 1 || !strings.Contains(got[0].Hint, "SET muster.dialect = 'postgresql'") {
			t.Errorf("%s: %+v", text, got)
		}
	}
	const same = "floor(age / 10), quarter(born), concat(note, 'x'), id || 'x', created_at + 1d, created_at + INTERVAL '36 hours', " +
		"created_at - age * INTERVAL '1 week', note || 'x', greatest(age, 18), regexp_replace(note, 'e', ''), " +
		"created_at::date - born, score::int, created_at::text, " +
		"regexp_replace(note, 'e', '', 'g'), round(ltv), right(note, 2), sign(age) FROM contacts ORDER BY created_at DESC, age DESC NULLS LAST"
	for _, text := range []string{same, "age, count(*) FROM contacts GROUP BY 1 ORDER BY 2 DESC"} {
		if got := warningsOf(text); len(got) > 0 {
			t.Errorf("%s: %+v", text, got)
		}
	}
}

func TestTransactions(t *testing.T) {
	newServer(t, Config{}).connect().script(
		"BEGIN; COUNT; ROLLBACK", "… ROLLBACK Z:I",
		"SET muster.commit_each_write = on", "SET Z:I",
		"BEGIN; UPSERT CONTACT 'c'", "BEGIN NOTICE(…) UPDATE 1 Z:T",
		"SAVEPOINT s; ROLLBACK TO s; RELEASE s", "SAVEPOINT ROLLBACK RELEASE Z:T",
		"ROLLBACK", "ERROR:0A000@0(nothing was rolled back… Z:I",
		"BEGIN; SAVEPOINT s; UPSERT CONTACT 'c'; ROLLBACK TO SAVEPOINT s", "… ERROR:0A000… Z:E",
		"UPSERT CONTACT 'd'", "ERROR:25P02… Z:E",
		"COMMIT", "ERROR:0A000… Z:I",
		"BEGIN ISOLATION LEVEL SERIALIZABLE, READ ONLY; UPSERT CONTACT 'd'", "WARNING(the isolation level stays…) BEGIN ERROR:25006… Z:E",
		"COMMIT; SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY", "ROLLBACK SET default_transaction_read_only=on Z:I",
		"COPY contacts FROM STDIN", "ERROR:25006… Z:I",
		"RESET ALL; COUNT", `… ["3"] … default_transaction_read_only=off Z:I`,
		"COMMIT AND CHAIN", "ERROR:42601@8… Z:I",
	)
}

func TestSettings(t *testing.T) {
	s := newServer(t, Config{})
	s.connect().script(
		"SET application_name = 'a'", "SET application_name=a Z:I",
		"BEGIN; SET application_name TO b; ROLLBACK; SHOW application_name", `… ["a"] SELECT 1 Z:I`,
		"BEGIN; SET LOCAL application_name = b; SHOW application_name; COMMIT; SHOW application_name", `… ["b"] … ["a"] SELECT 1 Z:I`,
		"SET application_name = b; COUNT agee > 1", "SET ERROR:42703…) Z:I", "SHOW application_name", `… ["a"] SELECT 1 Z:I`,
		"SELECT set_config('application_name', 'c', false)", "… application_name=c Z:I",
		"SET TIME ZONE 'Europe/Warsaw'", "SET Z:I", "SET TIME ZONE 'Mars'", "ERROR:22023…", "SELECT set_config('TimeZone', 'Mars', true)", "ERROR:22023…",
		"SET ROLE admin", "ERROR:0A000…", "SET SESSION AUTHORIZATION bob", "ERROR:0A000…", "SET app.tenant = 7", "ERROR:42704…",
		"SET standard_conforming_strings = off", "ERROR:0A000…", "SET DateStyle = German", "ERROR:0A000…",
		"SET search_path = segments, public", "WARNING(…) SET Z:I",
		"SET client_min_messages = warning; UPSERT CONTACT 'c'", "SET UPDATE 1 Z:I",
		"SET muster.consistency = 'soon'", "ERROR:22023…", "SET muster.consistency = 'bounded 5s'; COUNT", `… ["3"] …`,
		"SELECT current_setting('muster.session') <> ''", `… ["t"] …`,
		"SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL", "… CLOSE CURSOR ALL UNLISTEN RESET application_name= Z:I",
		"SET statement_timeout = 1; "+endless, "SET ERROR:57014@0(the statement took longer than its statement_timeout… Z:I",
	)
}

// endless takes as many steps as the catalog allows, which is seconds.
const endless = "SELECT count(*) FROM generate_series(1, 10000) a, generate_series(1, 10000) b WHERE a + b < 0"

func TestExtendedQueries(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	execute := func(want string, formats []int16, values ...string) {
		t.Helper()
		bind := &pgproto3.Bind{PreparedStatement: "s", ResultFormatCodes: formats}
		for _, v := range values {
			bind.Parameters = append(bind.Parameters, []byte(v))
		}
		c.expect(want, bind, &pgproto3.Execute{}, flushAll)
	}
	prepare := func(want, text string, types ...uint32) {
		t.Helper()
		c.expect(want, &pgproto3.Close{ObjectType: 'S', Name: "s"}, &pgproto3.Parse{Name: "s", Query: text, ParameterOIDs: types}, &pgproto3.Describe{ObjectType: 'S', Name: "s"}, flushAll)
	}
	prepare("$[1016 25 1082 23] <id:25> Z:I", "SELECT id FROM contacts WHERE age = ANY($1) AND born < $3 AND age > $4::int")
	execute(`["a"] SELECT 1 Z:I`, nil, "{31,7}", "", "2020-01-01 +00", "1")
	execute("ERROR:22P02@0(the parameter $1 has an element that is not a whole number… Z:I", nil, "{x}", "", "2020-01-01", "1")
	execute("ERROR:08P01… Z:I", nil, "{31}")
	c.expect("ERROR:42P05… Z:I", &pgproto3.Parse{Name: "s"}, &pgproto3.Parse{Name: "skipped"}, flushAll)
	c.expect("ERROR:26000… Z:I", &pgproto3.Bind{PreparedStatement: "skipped"}, flushAll)
	prepare("ERROR:42601@8… Z:I", "COUNT; COUNT")

	// So SQLAlchemy writes its statements, and so most programs ask for the last days.
	prepare("$[20 1016 23 20] <id:25> Z:I", "SELECT id FROM contacts WHERE contacts.age > $1 AND contacts.age = ANY($2) ORDER BY id LIMIT $3::INTEGER OFFSET CAST($4 AS bigint)")
	execute(`["b"] SELECT 1 Z:I`, nil, "1", "{31,40}", "5", "1")
	s.local("TRACK visit FOR 'a' AT now() - 2d")
	prepare("$[1186 1186 1186] <count:20> Z:I", "COUNT created_at > now() - $1::interval AND DID visit WITHIN $2 AND DID NOT visit WITHIN CAST($3 AS interval)")
	execute(`["1"] SELECT 1 Z:I`, nil, "30 days", "1 mon", "1d")
	prepare("$[1186 20] <count:20> Z:I", "COUNT created_at > now() - $1::interval AND age > $2")
	prepare("ERROR:42703@45… Z:I", "COUNT created_at > now() - $1::interval AND agee > 1")
	prepare("… <interval:1186> Z:I", "SELECT $1::interval")
	prepare("ERROR:0A000@0(the columns of the statement are not known before it runs… Z:I", "SELECT date_trunc($1, created_at) FROM contacts")
	prepare("ERROR:42601@25… Z:I", "SET statement_timeout = $1")
	prepare("ERROR:42601… Z:I", "COPY contacts TO STDOUT (FORMAT csv, DELIMITER $1)")

	prepare("$[25 20] NoData Z:I", "UPSERT CONTACT $1 SET age = $2")
	execute("NOTICE(1 contact created) UPDATE 1 Z:I", nil, "c", "50")
	c.expect("… UPDATE 1 ERROR:22023… Z:I", &pgproto3.Bind{PreparedStatement: "s", Parameters: [][]byte{[]byte("c"), nil}}, &pgproto3.Execute{}, &pgproto3.Execute{}, flushAll)

	prepare("$[1700] <?column?:701> Z:I", "SELECT $1", 1700)
	execute(`["19.99"] SELECT 1 Z:I`, nil, "19.99")
	execute("ERROR:0A000… Z:I", nil, "123456789012345.678")

	// The client reads the rows by the types that it was told, whatever the values of the parameters make of them.
	prepare("$[1700] <x:1700> Z:I", "SELECT age + $1 AS x FROM contacts WHERE id = 'a'", 1700)
	execute(`["31.5"] SELECT 1 Z:I`, nil, "0.5")
	prepare("$[1700] <x:1700> Z:I", "SELECT ltv * 0 + $1 AS x FROM contacts WHERE id = 'a'")
	execute(`["\x00\x01\x00\x00\x00\x00\x00\x02\x00\a"] SELECT 1 Z:I`, []int16{1}, "7")
	prepare("… Z:I", "SELECT * FROM contacts LIMIT 0")
	s.local("CREATE ATTRIBUTE zip TEXT")
	execute("ERROR:0A000@0(cached plan must not change result type|) Z:I", nil)
	for _, between := range []pgproto3.FrontendMessage{&pgproto3.Flush{}, &pgproto3.Execute{}} {
		c.expect("<…zip:25> SELECT 0 …Z:I", &pgproto3.Bind{PreparedStatement: "s"}, &pgproto3.Describe{ObjectType: 'P'}, between, &pgproto3.Execute{}, flushAll)
	}
}

// loadMany adds contacts until an answer has several pieces.
func loadMany(c *client) {
	var rows strings.Builder
	for i := range 30_000 {
		fmt.Fprintln(&rows, i)
	}
	c.script("COPY contacts (id) FROM STDIN", "CopyInResponse")
	c.expect("COPY 30000 Z:I", &pgproto3.CopyData{Data: []byte(rows.String())}, &pgproto3.CopyDone{})
}

func TestPortals(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	loadMany(c)
	open := func(name string) {
		t.Helper()
		c.expect(`["a"] ["b"] PortalSuspended Z:T`, &pgproto3.Parse{Query: "SELECT id FROM contacts"}, &pgproto3.Bind{DestinationPortal: name}, &pgproto3.Execute{Portal: name, MaxRows: 2}, flushAll)
	}
	c.expect(`["30002"] SELECT 1 Z:I`, &pgproto3.Parse{Query: "COUNT"}, &pgproto3.Bind{}, &pgproto3.Execute{MaxRows: 1}, flushAll)

	c.script("BEGIN", "BEGIN Z:T")
	open("p")
	s.awaitQueries(1) // it has not run to its end, so its rows are not in memory
	c.script("COUNT age = 31", `… ["1"] SELECT 1 Z:T`)
	c.expect(`["0"] … ["19999"] PortalSuspended Z:T`, &pgproto3.Execute{Portal: "p", MaxRows: 20_000}, flushAll)
	c.expect(`["20000"] … ["29999"] SELECT 10000 SELECT 0 Z:T`, &pgproto3.Execute{Portal: "p"}, &pgproto3.Execute{Portal: "p"}, flushAll)

	open("killed")
	s.local("KILL " + s.awaitQueries(1)[0])
	s.awaitQueries(0)
	c.expect("… ERROR:57014@0(killed by KILL… Z:E", &pgproto3.Execute{Portal: "killed"}, flushAll)

	c.script("ROLLBACK; BEGIN", "ROLLBACK BEGIN Z:T")
	open("p")
	c.script("COMMIT", "COMMIT Z:I")
	s.awaitQueries(0)
	c.expect("ERROR:34000… Z:I", &pgproto3.Execute{Portal: "p"}, flushAll)

	c.script("BEGIN", "BEGIN Z:T")
	open("left")
	c.conn.Close()
	s.awaitQueries(0)
}

func TestCancel(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	cancel := func(secret []byte) {
		s.dial().expect("closed", &pgproto3.CancelRequest{ProcessID: c.key.ProcessID, SecretKey: secret})
	}
	row := []pgproto3.FrontendMessage{&pgproto3.CopyData{Data: []byte("c\n")}, &pgproto3.CopyDone{}}
	c.script("COPY contacts (id) FROM STDIN", "CopyInResponse")
	cancel([]byte{^c.key.SecretKey[0], 0, 0, 0})
	c.expect("COPY 1 Z:I", row...)

	cancel(c.key.SecretKey) // nothing runs
	c.script("COPY contacts (id) FROM STDIN", "CopyInResponse")
	cancel(c.key.SecretKey)
	c.expect("ERROR:57014… Z:I", row...)
	c.script("COUNT", `… ["3"] …`)
}

// TestWaitingPortalsCountWhatTheyReserve opens portals until their token's limit refuses one.
func TestWaitingPortalsCountWhatTheyReserve(t *testing.T) {
	s := newServer(t, Config{})
	c := s.connect()
	loadMany(c)
	for _, statement := range []string{"SELECT id, note FROM contacts", "SELECT id, count(*) FROM contacts GROUP BY id"} {
		c.script("BEGIN", "BEGIN Z:T")
		for open := 0; ; open++ {
			name := fmt.Sprint("p", open)
			got := c.hear(&pgproto3.Parse{Query: statement}, &pgproto3.Bind{DestinationPortal: name}, &pgproto3.Execute{Portal: name, MaxRows: 1}, flushAll)
			if strings.Contains(got, "ERROR") {
				if open < 2 || !strings.Contains(got, "may take 32 MiB") {
					t.Errorf("%s: after %d portals: %s", statement, open, got)
				}
				break
			}
			if reserved := s.svc.ReservedMemory(); reserved > testMemory/8 {
				t.Fatalf("%s: %d portals have reserved %d MiB", statement, open+1, reserved>>20)
			}
		}
		c.script("ROLLBACK", "ROLLBACK Z:I")
	}
}

func TestSelectWithoutATable(t *testing.T) {
	s := newLockedServer(t, Config{})
	s.connect(s.token("loader ROLES ingest ON shop")).script(
		"SELECT 1, 7 / 2", `<?column?:23,?column?:23> ["1" "3"] SELECT 1 Z:I`,
		"SELECT round(2.5), 7.0 / 2 AS half", `<round:1700,half:1700> ["3" "3.5"] SELECT 1 Z:I`,
		"SELECT date '2025-07-08' - 7, timestamptz '2025-07-01 12:00Z'", `… ["2025-07-01" "2025-07-01 14:00:00+02"] SELECT 1 Z:I`,
		"SELECT generate_series FROM generate_series(date '2025-03-30', date '2025-03-31', '1 day')",
		`<generate_series:1184> ["2025-03-30 00:00:00+01"] ["2025-03-31 00:00:00+02"] SELECT 2 Z:I`,
		"SET TIME ZONE 'Asia/Tokyo'", "… Z:I", "SELECT extract(hour FROM timestamptz '2025-07-01 12:00Z')", `… ["21"] SELECT 1 Z:I`,
	)
	c := s.connect(s.token("reader ROLES read ON shop"))
	parse := &pgproto3.Parse{Query: "SELECT round($1 / 2, 1)", ParameterOIDs: []uint32{1700}}
	c.expect(`["3.5"] SELECT 1 Z:I`, parse, &pgproto3.Bind{Parameters: [][]byte{[]byte("7")}}, &pgproto3.Execute{}, flushAll)
}

// The answers are those of PostgreSQL 15.
func TestRealsAndPercentilesInTheDialect(t *testing.T) {
	c := newServer(t, Config{}).connect()
	c.script("SET muster.dialect = postgresql", "SET Z:I",
		"SELECT ltv::real, ltv::real * 3::real AS a, ltv::real * 3 AS b, (ltv / 3)::real::numeric AS c FROM contacts WHERE id = 'a'",
		`<ltv:700,a:700,b:701,c:1700> ["19.99" "59.97" "59.96999931335449" "6.66333"] SELECT 1 Z:I`,
		"SELECT 1000000::real, 103255744::real::text, coalesce(NULL::real, 0.1)", `<float4:700,text:25,coalesce:700> ["1e+06" "1.03255744e+08" "0.1"] SELECT 1 Z:I`,
		"SELECT (age * 1e300)::real FROM contacts", "…ERROR:…out of range for the type real… Z:I",
		"SELECT percentile_cont(0.25) WITHIN GROUP (ORDER BY age), percentile_disc(0.07) WITHIN GROUP (ORDER BY age::int), string_agg(id, ',' ORDER BY age DESC) FROM contacts",
		`<percentile_cont:701,percentile_disc:23,string_agg:25> ["33.25" "31" "b,a"] SELECT 1 Z:I`,
	)
}

// It was refused as busy, with the advice to close cursors that it does not have.
func TestASelectWithoutATableThatIsTooLargeIsNotWorthAnotherAttempt(t *testing.T) {
	newServer(t, Config{}).connect().script(
		"SELECT g FROM generate_series(1, 1000000000) g ORDER BY repeat('x', 1000) || g",
		"ERROR:54000@0(the SELECT without a table takes too much memory… Z:I")
}

func TestCatalogTakesAnEmptySelectList(t *testing.T) {
	newServer(t, Config{}).connect().script(
		"SELECT EXISTS (SELECT FROM pg_attrdef), EXISTS (SELECT FROM pg_class), EXISTS (SELECT WHERE TRUE)", `… ["f" "t" "t"] SELECT 1 Z:I`,
		"SELECT count(*) FROM (SELECT FROM pg_class LIMIT 2) c", `… ["2"] SELECT 1 Z:I`,
		"SELECT (SELECT FROM pg_class), 1 IN (SELECT FROM pg_class)", "… SELECT 1 Z:I",
		"SELECT FROM pg_class LIMIT 2", "ERROR:42601… Z:I",
	)
}

func TestSchemaIsFoundByItsName(t *testing.T) {
	newServer(t, Config{}).connect().expect(`["contacts_pkey" "public"] SELECT 1 Z:I`,
		withTexts("SELECT conname, connamespace::regnamespace FROM pg_constraint WHERE connamespace = $1::regnamespace", "public")...)
}
