package pgd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/musterdb/muster/storage/testseed"
)

// Where PostgreSQL and DuckDB, the peers, agree on a result, Muster's dialect agrees too or refuses. The names of columns are not
// compared, and of their types only whether they are numbers, texts, truths, durations, instants or times without a zone.

// peersFile is like recordedFile, with the answers on which both peers agree.
const peersFile = "testdata/peers.txt"

// peers are PostgreSQL and DuckDB with the same rows.
type peers struct {
	postgres *pgx.Conn
	duck     *duckDB
}

func loadedPeers(t *testing.T, address, zone string, seed uint64) peers {
	p := peers{loadedPostgres(t, address, zone, seed), loadedDuckDB(t, zone, seed)}
	execAll(t, p.postgres, exactSign)
	return p
}

// The outcomes of asking the peers and Muster.
const (
	agreed         = "agreed"
	agreedByFloats = "agreed by floats"
	weRefuse       = "refused"
	peersDiffer    = "peers differ"
	aPeerFails     = "a peer fails"
)

// ask returns the answer of the peers, and agreed if they have one.
func (p peers) ask(text string) (want, verdict string) {
	want, err := valuesOf(p.postgres, text)
	if err != nil {
		return failed, aPeerFails
	}
	other, err := p.duck.values(text)
	switch {
	case err != nil:
		return failed, aPeerFails
	case !sameValues(other, want, exactly):
		return failed, peersDiffer
	}
	return want, agreed
}

func inMustersDialect(t *testing.T, zone string, seed uint64) *pgx.Conn {
	conn := loadedMuster(t, zone, seed)
	execAll(t, conn, "SET muster.dialect = 'muster'")
	return conn
}

func TestMusterAgreesWithDuckDBAndPostgreSQL(t *testing.T) {
	address, seed := startPostgres(t), testseed.Draw(t)
	zones := []string{"Europe/Berlin", "America/New_York", "UTC"}
	c := newComparison(t, seed)
	verdicts := map[string]int{}
	for i, zone := range zones {
		ours, theirs := inMustersDialect(t, zone, seed+uint64(i)), loadedPeers(t, address, zone, seed+uint64(i))
		for range 1 + *statementCount/len(zones) {
			kind, text := randomOfRules(c.random, peerRules(), peerForms)
			want, verdict := theirs.ask(text)
			// PostgreSQL drops the fraction of a division, which Muster's dialect keeps. DuckDB may then agree with it by rounding a half.
			if verdict == agreed && strings.Contains(text, " / ") {
				if exact, _ := theirs.ask(strings.ReplaceAll(text, " / ", " * 1.0 / ")); !sameValues(exact, want, exactly) {
					verdict = peersDiffer
				}
			}
			if verdict == agreed {
				verdict = c.compareWithPeers(zone, ours, theirs, kind, text, want)
			}
			verdicts[verdict]++
		}
	}
	t.Log(verdicts)
	c.report(80)
	if verdicts[agreed] < *statementCount/3 {
		t.Error("less than a third of the answers were compared")
	}
	if verdicts[agreedByFloats] > 3+verdicts[agreed]/1000 {
		t.Error("too many differences were excused")
	}
}

func (c *comparison) compareWithPeers(zone string, ours *pgx.Conn, theirs peers, kind, text, want string) (verdict string) {
	c.valid[kind]++
	got, err := valuesOf(ours, text)
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code != "XX000" {
		c.noteRefusal(fmt.Sprintf("%.70s", refusal.Message), text)
		return weRefuse
	}
	c.ran[kind]++
	if sameValues(got, want, asMusterShows) {
		return agreed
	}
	if theirs.agreeByFloats(ours, text, want) {
		c.Logf("the peers agree only because each computes with floats: %s", text)
		return agreedByFloats
	}
	c.Errorf("in %s: %s\n Muster: %s %v\n  peers: %s", zone, text, got, err, want)
	return agreed
}

// floatsOfIntegers matches the functions that PostgreSQL lacks for integers, which it therefore converts to floats.
var floatsOfIntegers = regexp.MustCompile(`\b(round|ceil|ceiling|floor|trunc|sign)\(`)

// exactSign is PostgreSQL's sign with an exact result, as Muster and DuckDB have it.
const exactSign = "CREATE FUNCTION pg_temp.exact_sign(x float8) RETURNS numeric LANGUAGE sql RETURN sign(x)"

// agreeByFloats reports whether the peers have their answer, want, only because they compute with floats where Muster is exact. In
// ceil(age) / 4, DuckDB has a float because all its quotients are floats, and PostgreSQL because its ceil takes no integer. Both must hold:
//   - If Muster divides floats, or takes floats in those functions, it has the peers' answer.
//   - If those functions of PostgreSQL keep an integer exact, it has another answer.
func (p peers) agreeByFloats(ours *pgx.Conn, text, want string) bool {
	hasTheirAnswer := func(inFloats string) bool {
		got, err := valuesOf(ours, inFloats)
		return err == nil && sameValues(got, want, asMusterShows)
	}
	if !hasTheirAnswer(strings.ReplaceAll(text, " / ", " * 1e0 / ")) && !hasTheirAnswer(floatsOfIntegers.ReplaceAllString(text, "${1}(0e0 + ")) {
		return false
	}
	inNumerics := floatsOfIntegers.ReplaceAllString(text, "${1}(0::numeric + ")
	exact, err := valuesOf(p.postgres, strings.ReplaceAll(inNumerics, "sign(", "pg_temp.exact_sign("))
	return err == nil && !sameValues(exact, want, exactly)
}

func TestOnlyAccidentsExcuseADifferenceFromDuckDBAndPostgreSQL(t *testing.T) {
	theirs := loadedPeers(t, startPostgres(t), recordedZone, recordedSeed)
	ours := inMustersDialect(t, recordedZone, recordedSeed)
	for text, isExcused := range map[string]bool{
		"SELECT (ceil(10) / 4)::int":         true,
		"SELECT (round(10) / 4)::text":       true,
		"SELECT (sign(2::float8) / 4)::text": true,
		"SELECT ceil(1) * 0.1 + 0.2 = 0.3":   true,
		"SELECT (10::float8 / 4)::int":       false,
		"SELECT (ceil(10) / 4)::int * 0":     false,
	} {
		want, verdict := theirs.ask(text)
		if verdict != agreed || theirs.agreeByFloats(ours, text, want) != isExcused {
			t.Errorf("%s: %s on %s, and excused should be %t", text, verdict, want, isExcused)
		}
	}
}

func TestRoundedNumbersHaveTheirDecimals(t *testing.T) {
	ours := inMustersDialect(t, recordedZone, recordedSeed)
	execAll(t, ours, "INSERT INTO contacts (id, score, ltv) VALUES ('x', 10.6, 0.05)")
	for value, want := range map[string]string{
		"trunc(round(score::numeric, 1) % 3 * 10)":   "~16",
		"round(score::numeric, 1) * 3 = 31.8":        "t",
		"round(score::numeric, 2)":                   "~10.60",
		"coalesce(round(1::numeric, 2), NULL)::text": `"1.00"`,
		"round(greatest(ltv, 0.1), 2)::text":         `"0.10"`,
		"concat(round(greatest(ltv, 0.1), 2), '!')":  `"0.10!"`,
		"round(score::numeric * 1, 1) * 3":           "~31.799999999999997", // a definition of data format 18
	} {
		if got, err := valuesOf(ours, "SELECT "+value+" FROM contacts WHERE id = 'x'"); got != rowsMark+" | "+want {
			t.Errorf("%s: got %s %v, want %s", value, got, err, want)
		}
	}
}

func TestRecordedAnswersOfDuckDBAndPostgreSQL(t *testing.T) {
	ours := inMustersDialect(t, recordedZone, recordedSeed)
	if *rewrite {
		theirs := loadedPeers(t, startPostgres(t), recordedZone, recordedSeed)
		record(t, peersFile, recorder{
			draw:   func(r *rand.Rand) (string, string) { return randomOfRules(r, peerRules(), peerForms) },
			theirs: func(text string) string { want, _ := theirs.ask(text); return want },
			ours:   func(text string) (string, error) { return valuesOf(ours, text) },
		})
	}
	for _, entry := range recordedEntries(t, peersFile) {
		if got, err := valuesOf(ours, entry.text); err != nil || !sameValues(got, entry.want, asMusterShows) {
			t.Errorf("%s\n Muster: %s %v\n  peers: %s", entry.text, got, err, entry.want)
		}
	}
}

func TestRandomStatementsHaveTheFunctionsOfDuckDBAndPostgreSQL(t *testing.T) {
	theirs := loadedPeers(t, startPostgres(t), recordedZone, recordedSeed)
	page, err := os.ReadFile("../../../docs/reference/functions.md")
	if err != nil {
		t.Fatal(err)
	}
	grammar := fmt.Sprint(slices.Collect(maps.Values(peerRules())), peerForms)
	shared := 0
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)\\(").FindAllStringSubmatch(string(page), -1) {
		name := row[1]
		inPostgres, _ := valuesOf(theirs.postgres, "SELECT count(*) > 0 FROM pg_proc WHERE proname = '"+name+"'")
		inDuckDB, _ := theirs.duck.values("SELECT count(*) > 0 FROM duckdb_functions() WHERE function_name = '" + name + "'")
		if !strings.HasSuffix(inPostgres, "| t") || !strings.HasSuffix(inDuckDB, "| t") || unlikeFunctions[name] != "" {
			continue
		}
		shared++
		if !regexp.MustCompile(`\b` + name + `\b`).MatchString(grammar) {
			t.Errorf("no random statement calls %s", name)
		}
	}
	if shared < 60 {
		t.Errorf("only %d functions are shared", shared)
	}
}

// rowsMark begins an answer, which is thus never empty.
const rowsMark = "rows"

// valuesOf returns all rows in one line.
func valuesOf(conn *pgx.Conn, text string) (string, error) {
	rows, err := conn.Query(context.Background(), text, pgx.QueryExecModeSimpleProtocol)
	if err != nil {
		return failed, err
	}
	defer rows.Close()
	cells := []string{rowsMark}
	for rows.Next() {
		values, _ := rows.Values() // Err has the error
		cells = append(cells, "|")
		for i, raw := range rows.RawValues() {
			switch oid := rows.FieldDescriptions()[i].DataTypeOID; {
			case raw == nil, oid == pgtype.IntervalOID:
				cells = append(cells, cellOf(values[i]))
			case oid == pgtype.BoolOID:
				cells = append(cells, string(raw))
			case oid == pgtype.DateOID, oid == pgtype.TimestampOID, oid == pgtype.TimestamptzOID:
				cells = append(cells, timeCell(string(raw)))
			case slices.Contains([]uint32{pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.NumericOID, pgtype.Float4OID, pgtype.Float8OID}, oid):
				cells = append(cells, "~"+string(raw))
			default:
				cells = append(cells, cellOf(string(raw)))
			}
		}
	}
	if rows.Err() != nil {
		return failed, rows.Err()
	}
	return strings.Join(cells, " "), nil
}

// timeCell writes a DATE or a timestamp as the databases do, without a blank.
func timeCell(text string) string { return "@" + strings.Replace(text, " ", "T", 1) }

func sameValues(got, want string, same func(got, want string) bool) bool {
	return slices.EqualFunc(strings.Fields(got), strings.Fields(want), same)
}

// exactly compares two cells. Numbers may differ by the rounding of a FLOAT, and durations by a millisecond.
func exactly(got, want string) bool { return got == want || isNear(got, want, 1e-9) }

// asMusterShows is exactly with two more allowances. A quotient shows six decimals or more, and a midnight may be shown as its DATE.
func asMusterShows(got, want string) bool {
	_, decimals, _ := strings.Cut(got, ".")
	isMidnight := got[0] == '@' && strings.HasPrefix(want, got+"T00:00:00") && !strings.Contains(want, ".")
	return exactly(got, want) || isMidnight || len(decimals) >= 6 && isNear(got, want, math.Pow10(-len(decimals)))
}

func isNear(a, b string, margin float64) bool {
	isDuration := strings.HasSuffix(a, "ms")
	if a[0] != '~' || b[0] != '~' || isDuration != strings.HasSuffix(b, "ms") {
		return false
	}
	if isDuration {
		margin = 1
	}
	x, errX := strconv.ParseFloat(strings.Trim(a, "~ms"), 64)
	y, errY := strconv.ParseFloat(strings.Trim(b, "~ms"), 64)
	return errX == nil && errY == nil && math.Abs(x-y) <= max(margin, 1e-12*math.Abs(y))
}

func TestTruncatedDatePlusIntervalHasNoZone(t *testing.T) {
	const text = "SELECT date_trunc('quarter', DATE '2024-02-29' + INTERVAL '1 month') UNION ALL " +
		"SELECT TIMESTAMPTZ '2025-07-01 00:00+00' AT TIME ZONE 'UTC' ORDER BY 1"
	const want = rowsMark + " | @2024-01-01T00:00:00 | @2025-07-01T00:00:00"
	if got, err := valuesOf(inMustersDialect(t, recordedZone, recordedSeed), text); got != want {
		t.Errorf("got %s %v, want %s", got, err, want)
	}
}
