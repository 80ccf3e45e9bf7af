package pgd

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/testseed"
)

// The dialect postgresql is held against a real PostgreSQL (make differential), and in the gate against answers that were recorded from one.

var (
	postgresPrograms = flag.String("postgresql", "", "the folder of PostgreSQL's initdb and postgres")
	statementCount   = flag.Int("statements", 600, "how many random SQL statements are compared")
	rewrite          = flag.Bool("rewrite", false, "record PostgreSQL's answers anew; needs -postgresql")
)

const (
	// recordedFile has a statement, PostgreSQL's answer and an empty line, again and again. randomMark stands before the random ones.
	recordedFile = "testdata/postgresql.txt"
	randomMark   = "# Random statements follow."
	recordedZone = "Europe/Berlin"
	recordedSeed = 1
	failed       = "ERROR"
)

func TestRecordedAnswersOfPostgreSQL(t *testing.T) {
	ours := loadedMuster(t, recordedZone, recordedSeed)
	if *rewrite {
		theirs := loadedPostgres(t, startPostgres(t), recordedZone, recordedSeed)
		record(t, recordedFile, recorder{
			draw:   randomSQL,
			theirs: func(text string) string { want, _ := answerOf(theirs, text, false); return want },
			ours:   func(text string) (string, error) { return answerOf(ours, text, false) },
		})
	}
	for i, entry := range recordedEntries(t, recordedFile) {
		if got, err := answerOf(ours, entry.text, i%2 == 0); !sameAnswer(entry.text, got, entry.want) {
			t.Errorf("%s\n     Muster: %s %v\n PostgreSQL: %s", entry.text, got, err, entry.want)
		}
	}
}

type recordedEntry struct{ text, want string }

func recordedEntries(t *testing.T, path string) (entries []recordedEntry) {
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for entry := range strings.SplitSeq(strings.TrimSpace(string(file)), "\n\n") {
		if text, want, _ := strings.Cut(entry, "\n"); text[0] != '#' {
			entries = append(entries, recordedEntry{text, want})
		}
	}
	return entries
}

// recorder draws statements, and answers them. theirs returns failed if it has no answer.
type recorder struct {
	draw   func(*rand.Rand) (kind, text string)
	theirs func(text string) string
	ours   func(text string) (string, error)
}

// record keeps the statements that were written into a file, and draws new random ones of those that Muster runs.
func record(t *testing.T, path string, by recorder) {
	const randomCount, maxBytes = 300, 600
	file, _ := os.ReadFile(path)
	written, _, _ := strings.Cut(string(file), randomMark)
	var entries []string
	for entry := range strings.SplitSeq(strings.TrimSpace(written), "\n\n") {
		if text, _, _ := strings.Cut(entry, "\n"); text[0] != '#' {
			entry = text + "\n" + by.theirs(text)
		}
		entries = append(entries, entry)
	}
	entries = append(entries, randomMark)
	r := rand.New(rand.NewPCG(recordedSeed, 1))
	for end := len(entries) + randomCount; len(entries) < end; {
		_, text := by.draw(r)
		want := by.theirs(text)
		if _, err := by.ours(text); err == nil && want != failed && len(text+want) <= maxBytes {
			entries = append(entries, text+"\n"+want)
		}
	}
	if err := os.WriteFile(path, []byte(strings.Join(entries, "\n\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// An array is a text inside. Whatever would take it for one must be refused, or it would have another answer than PostgreSQL.
func TestArraysAreOnlyShown(t *testing.T) {
	ours := loadedMuster(t, recordedZone, recordedSeed)
	const arrays = "(SELECT sku, array_agg(n) AS a FROM buy GROUP BY 1)"
	for _, text := range []string{
		"SELECT array_agg(sku) || 'x' FROM buy",
		"SELECT array_agg(n) FROM buy GROUP BY sku ORDER BY 1",
		"SELECT a || a FROM " + arrays + " t",
		"SELECT max(a) FROM " + arrays + " t",
		"SELECT * FROM " + arrays + " t ORDER BY a",
		"SELECT (SELECT array_agg(n) FROM buy) > '{2}'",
		"SELECT a FROM " + arrays + " t UNION SELECT '{x}'",
		"SELECT '{ 1}' IN (SELECT a FROM " + arrays + " t)",
	} {
		if got, err := answerOf(ours, text, false); err == nil || !strings.Contains(err.Error(), "arrays that are compared") {
			t.Errorf("%s\n%s %v", text, got, err)
		}
	}
}

// postgres_fdw sends conditions, aggregates, joins and orders in words of its own, and its user cannot choose others.
func TestForeignTablesOfPostgreSQL(t *testing.T) {
	address, seed := startPostgres(t), testseed.Draw(t)
	muster := loadedMuster(t, recordedZone, seed).Config()
	foreign := connectTo(t, "postgres://ann@"+address+"/postgres?sslmode=disable")
	execAll(t, foreign, "CREATE EXTENSION postgres_fdw", "SET timezone = '"+recordedZone+"'", "SET jit = off",
		fmt.Sprintf("CREATE SERVER muster FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '%s', port '%d', dbname 'shop', sslmode 'disable', "+
			"fetch_size '25')", muster.Host, muster.Port),
		"CREATE USER MAPPING FOR ann SERVER muster", "IMPORT FOREIGN SCHEMA public FROM SERVER muster INTO public",
		"ALTER FOREIGN TABLE contacts DROP COLUMN created_at")
	c := newComparison(t, seed)
	theirs := loadedPostgres(t, address, recordedZone, seed)
	c.run("foreign tables", foreign, theirs, *statementCount/20)
	// It has no statistics, and would mostly rather join the tables itself.
	execAll(t, foreign, "SET enable_hashjoin = off", "SET enable_mergejoin = off", "SET enable_nestloop = off", "SET enable_hashagg = off")
	c.run("foreign joins", foreign, theirs, *statementCount/20)
	c.report(95)
}

// comparison asks random statements of two connections, and counts by their kinds what became of them.
type comparison struct {
	*testing.T
	random       *rand.Rand
	valid, ran   map[string]int // valid are those that PostgreSQL answers
	refusals     map[string]int
	examples     map[string]string // the shortest statement for each refusal
	onlyTheyFail int
}

func newComparison(t *testing.T, seed uint64) *comparison {
	return &comparison{
		T: t, random: rand.New(rand.NewPCG(seed, 1)),
		valid: map[string]int{}, ran: map[string]int{}, refusals: map[string]int{}, examples: map[string]string{},
	}
}

// run goes on until PostgreSQL has answered count statements.
func (c *comparison) run(where string, ours, theirs *pgx.Conn, count int) {
	for count > 0 {
		kind, text := randomSQL(c.random)
		if c.compare(where, ours, theirs, kind, text) {
			count--
		}
	}
}

// compare asks both for one statement. It returns false if the statement does not count, because PostgreSQL fails.
func (c *comparison) compare(where string, ours, theirs *pgx.Conn, kind, text string) bool {
	text, explicit := tieBreakers(text)
	want, theirError := answerOf(theirs, explicit, false)
	got, ourError := answerOf(ours, text, c.valid[kind]%2 == 0)
	refusal, _ := errors.AsType[*pgconn.PgError](ourError)
	if ourError != nil && (refusal == nil || refusal.Code == "XX000") {
		c.Errorf("in %s: %s\n %v", where, text, ourError)
		return true
	}
	if theirError != nil {
		// Muster takes more types and larger integers, and either may skip a value that the answer does not need.
		if ourError == nil {
			c.onlyTheyFail++
			c.Logf("only PostgreSQL fails, with %v: %s", theirError, text)
		}
		return false
	}
	c.valid[kind]++
	if ourError != nil {
		c.noteRefusal(fmt.Sprintf("%.70s", refusal.Message), cmp.Or(refusal.Where, text)) // postgres_fdw tells there what it has sent
		return true
	}
	c.ran[kind]++
	if !sameAnswer(text, got, want) && !agreesByWallClock(theirs, explicit, got) {
		c.Errorf("in %s: %s\n     Muster: %s\n PostgreSQL: %s", where, text, got, want)
	}
	return true
}

// agreesByWallClock reports whether PostgreSQL has Muster's answer once age gets local times. Its age subtracts those anyway, but takes
// the sign from the instants. So this changes only the age of two times whose clocks have the opposite order, in a repeated hour.
func agreesByWallClock(theirs *pgx.Conn, text, got string) bool {
	want, err := answerOf(theirs, strings.ReplaceAll(text, "FROM age(", "FROM pg_temp.local_age("), false)
	return err == nil && sameAnswer(text, got, want)
}

func TestAgeInTheRepeatedHourOfPostgreSQL(t *testing.T) {
	theirs := loadedPostgres(t, startPostgres(t), recordedZone, recordedSeed)
	const text = "SELECT extract(day FROM age('2025-10-26 02:45+02'::timestamptz, '2025-10-26 02:15+01'::timestamptz))"
	got, _ := answerOf(loadedMuster(t, recordedZone, recordedSeed), text, false)
	quirk, _ := answerOf(theirs, text, false)
	if !agreesByWallClock(theirs, text, got) || agreesByWallClock(theirs, text, quirk) {
		t.Errorf("Muster: %s, PostgreSQL: %s", got, quirk)
	}
}

func (c *comparison) noteRefusal(reason, text string) {
	c.refusals[reason]++
	if c.examples[reason] == "" || len(text) < len(c.examples[reason]) {
		c.examples[reason] = text
	}
}

// report logs the most frequent refusals, and fails if less than a percentage of the statements ran.
func (c *comparison) report(least float64) {
	const maxReasons = 40
	reasons := slices.SortedFunc(maps.Keys(c.refusals), func(a, b string) int { return c.refusals[b] - c.refusals[a] })
	for _, reason := range reasons[:min(len(reasons), maxReasons)] {
		c.Logf("refused %d with: %s\n%s", c.refusals[reason], reason, c.examples[reason])
	}
	var valid, ran int
	for _, kind := range slices.Sorted(maps.Keys(c.valid)) {
		c.Logf("%s: %d of %d run", kind, c.ran[kind], c.valid[kind])
		valid += c.valid[kind]
		ran += c.ran[kind]
	}
	percent := 100 * float64(ran) / float64(valid)
	c.Logf("%d of %d run (%.1f %%). Muster answers %d more, at which PostgreSQL fails", ran, valid, percent, c.onlyTheyFail)
	if percent < least {
		c.Errorf("less than %.0f %% run", least)
	}
}

// answerOf returns the names and types of the columns and all rows in one line. With binary, the statement is prepared and values travel so.
func answerOf(conn *pgx.Conn, text string, binary bool) (string, error) {
	mode := pgx.QueryExecModeSimpleProtocol
	if binary {
		mode = pgx.QueryExecModeDescribeExec
	}
	rows, err := conn.Query(context.Background(), text, mode)
	if err != nil {
		return failed, err
	}
	defer rows.Close()
	var cells []string
	for rows.Next() {
		values, _ := rows.Values() // Err has the error
		cells = append(cells, "|")
		for _, v := range values {
			cells = append(cells, cellOf(v))
		}
	}
	if rows.Err() != nil {
		return failed, rows.Err()
	}
	var columns []string
	for _, f := range rows.FieldDescriptions() {
		t, _ := conn.TypeMap().TypeForOID(f.DataTypeOID)
		columns = append(columns, f.Name+":"+t.Name)
	}
	return strings.Join(append(columns, cells...), " "), nil
}

// cellOf writes a value without blanks. A number that may have been rounded has a ~ before it.
func cellOf(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case string:
		return strings.ReplaceAll(strconv.Quote(v), " ", `\x20`)
	case time.Time:
		return v.UTC().Format(time.RFC3339Nano)
	case pgtype.Numeric:
		f, _ := v.Float64Value()
		return cellOf(f.Float64)
	case pgtype.Interval:
		return fmt.Sprintf("~%.0fms", float64(v.Months*30+v.Days)*86_400_000+float64(v.Microseconds)/1000)
	case []any:
		cells := []string{"{"}
		for _, element := range v {
			cells = append(cells, cellOf(element))
		}
		return strings.Join(append(cells, "}"), " ")
	case float64:
		return "~" + strconv.FormatFloat(v, 'g', 14, 64)
	}
	return fmt.Sprint(v)
}

// sameAnswer compares numbers to 12 digits, or to 9 decimals where they have cancelled each other, and intervals to a millisecond.
func sameAnswer(statement, got, want string) bool {
	precision := 1e-12
	if strings.Contains(statement, "stddev") { // PostgreSQL gives a deviation only the decimals of its square, and so a large one 9 digits
		precision = 1e-8
	}
	return slices.EqualFunc(strings.Fields(got), strings.Fields(want), func(a, b string) bool {
		if a[0] != '~' || b[0] != '~' {
			return a == b
		}
		x, _ := strconv.ParseFloat(strings.Trim(a, "~ms"), 64)
		y, _ := strconv.ParseFloat(strings.Trim(b, "~ms"), 64)
		if strings.HasSuffix(a, "ms") {
			return math.Abs(x-y) <= 1
		}
		return math.Abs(x-y) <= max(1e-9, precision*math.Abs(y))
	})
}

func connectTo(t *testing.T, url string) *pgx.Conn {
	conn, err := pgx.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return conn
}

func execAll(t *testing.T, conn *pgx.Conn, statements ...string) {
	t.Helper()
	for _, text := range statements {
		if _, err := conn.Exec(t.Context(), text); err != nil {
			t.Fatal(text, err)
		}
	}
}

// load fills the tables with random rows.
func load(t *testing.T, conn *pgx.Conn, seed uint64) {
	contacts, events, visits := randomRows(rand.New(rand.NewPCG(seed, 0)))
	for _, table := range [][2]string{{"contacts", contacts}, {"buy", events}, {"visit", visits}} {
		if _, err := conn.PgConn().CopyFrom(t.Context(), strings.NewReader(table[1]), "COPY "+table[0]+" FROM STDIN (FORMAT csv, HEADER)"); err != nil {
			t.Fatal(err)
		}
	}
}

// emptyShop returns a server whose base has the tables of the random statements, and rows only in its look-up.
func emptyShop(t *testing.T, cfg Config, options string) *testServer {
	n := fixture.Node(t, node.Config{})
	return emptyShopOf(t, cfg, api.New(n, api.Config{}), options)
}

func emptyShopOf(t *testing.T, cfg Config, service *api.Service, options string) *testServer {
	s := serve(t, cfg, service)
	s.local("CREATE BASE shop WITH (" + options + ")")
	for _, c := range contactColumns {
		s.local("CREATE ATTRIBUTE " + c.name + " " + c.muster)
	}
	event := func(name string, columns []sqlColumn) {
		text := "CREATE EVENT " + name + " (n INT"
		for _, c := range columns {
			text += ", " + c.name + " " + c.muster
		}
		s.local(text + ")")
	}
	event("buy", eventColumns)
	event("visit", visitColumns)
	s.local("CREATE LOOKUP products (category TEXT, cost INT) KEY sku")
	for _, row := range products {
		s.local(fmt.Sprintf("UPSERT LOOKUP products %s (category = %s, cost = %s)", row[0], row[1], row[2]))
	}
	return s
}

// inDialect connects in the default dialect, postgresql; the password may be empty.
func (s *testServer) inDialect(t *testing.T, password string) *pgx.Conn {
	return connectTo(t, "postgres://ann:"+password+"@"+s.addr+"/shop?sslmode=disable")
}

func loadedMuster(t *testing.T, zone string, seed uint64) *pgx.Conn {
	conn := emptyShop(t, Config{}, "spread = 4, timezone = '"+zone+"'").inDialect(t, "")
	load(t, conn, seed)
	return conn
}

// tablesOfPeers returns the statements that make the tables of emptyShop in PostgreSQL or DuckDB.
func tablesOfPeers() []string {
	columns := func(of []sqlColumn) (list string) {
		for _, c := range of {
			list += ", " + c.name + " " + c.postgres
		}
		return list + ")"
	}
	const ofEvents = " (contact text, time timestamptz, n bigint"
	statements := []string{
		"CREATE TEMP TABLE contacts (id text PRIMARY KEY" + columns(contactColumns), "CREATE TEMP TABLE buy" + ofEvents + columns(eventColumns),
		"CREATE TEMP TABLE visit" + ofEvents + columns(visitColumns), "CREATE TEMP TABLE products (sku text, category text, cost bigint)",
	}
	for _, row := range products {
		statements = append(statements, "INSERT INTO products VALUES ("+strings.Join(row[:], ", ")+")")
	}
	return statements
}

func loadedPostgres(t *testing.T, address, zone string, seed uint64) *pgx.Conn {
	conn := connectTo(t, "postgres://ann@"+address+"/postgres?sslmode=disable")
	execAll(t, conn, "SET timezone = '"+zone+"'", "SET jit = off")
	execAll(t, conn, tablesOfPeers()...)
	for _, arguments := range []string{"timestamp, timestamp", "timestamptz, timestamptz"} {
		execAll(t, conn, "CREATE FUNCTION pg_temp.local_age("+arguments+") RETURNS interval STABLE LANGUAGE sql AS 'SELECT age($1::timestamp, $2::timestamp)'")
	}
	load(t, conn, seed)
	return conn
}

// startPostgres starts a server of the test's own on loopback, whose texts have Muster's order, and returns its address.
func startPostgres(t *testing.T) string {
	if *postgresPrograms == "" {
		t.Skip("it needs PostgreSQL: make differential")
	}
	folder, err := os.MkdirTemp("", "muster-postgresql-") // that of t.TempDir is closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	var attributes syscall.SysProcAttr
	if os.Geteuid() == 0 { // PostgreSQL does not run as root
		nobody, err := user.Lookup("nobody")
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.Atoi(nobody.Uid)
		gid, _ := strconv.Atoi(nobody.Gid)
		attributes.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(folder, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	command := func(program string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(*postgresPrograms, program), args...)
		cmd.Dir, cmd.SysProcAttr = folder, &attributes
		return cmd
	}
	if out, err := command("initdb", "-D", "data", "-U", "ann", "-A", "trust", "-E", "UTF8", "--locale", "C", "--lc-ctype", "C.UTF-8", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := free.Addr().(*net.TCPAddr)
	free.Close()
	server := command("postgres", "-D", "data", "-h", "127.0.0.1", "-p", strconv.Itoa(address.Port), "-k", folder, "-F")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Process.Signal(os.Interrupt)
		server.Wait()
	})
	for begin := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		conn, err := pgconn.Connect(t.Context(), "postgres://ann@"+address.String()+"/postgres?sslmode=disable")
		if err == nil {
			conn.Close(t.Context())
			return address.String()
		}
		if time.Since(begin) > time.Minute {
			t.Fatal(err)
		}
	}
}
