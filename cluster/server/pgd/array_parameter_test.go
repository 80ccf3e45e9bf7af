package pgd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pgvalue"
)

// sentValue is a parameter of a type, given as PostgreSQL's text.
type sentValue struct {
	t      pgvalue.OID
	text   string
	binary bool
}

func (v sentValue) inArray() sentValue {
	return sentValue{v.t.Type().Array, `{"` + v.text + `"}`, v.binary}
}

// ask runs a statement with one parameter, and returns its rows, or its error.
func (v sentValue) ask(t *testing.T, conn *pgx.Conn, text string) string {
	t.Helper()
	data, format := []byte(v.text), int16(0)
	if v.binary {
		data, format = v.inBinary(t), 1
	}
	result := conn.PgConn().ExecParams(t.Context(), text, [][]byte{data}, []uint32{uint32(v.t)}, []int16{format}, nil).Read()
	if result.Err != nil {
		return result.Err.Error()
	}
	return fmt.Sprintf("%s", result.Rows)
}

func (v sentValue) inBinary(t *testing.T) []byte {
	t.Helper()
	types := pgtype.NewMap()
	known, _ := types.TypeForOID(uint32(v.t))
	value, err := known.Codec.DecodeValue(types, known.OID, pgtype.TextFormatCode, []byte(v.text))
	if err != nil {
		t.Fatal(v, err)
	}
	data, err := types.Encode(known.OID, pgtype.BinaryFormatCode, value, nil)
	if err != nil {
		t.Fatal(v, err)
	}
	return data
}

func withAttributesOfEachType(t *testing.T) *pgx.Conn {
	s := newServer(t, Config{})
	for _, attribute := range []string{"seen TIMESTAMP", "score FLOAT", "vip BOOL"} {
		s.local("CREATE ATTRIBUTE " + attribute)
	}
	return s.inDialect(t, "")
}

func TestArrayOfOneEqualsTheSingleValue(t *testing.T) {
	const id, lateInUTC = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "2026-07-01 23:00:00+00"
	bareID := strings.ToUpper(strings.ReplaceAll(id, "-", ""))
	conn := withAttributesOfEachType(t)
	for _, c := range []struct {
		t                          pgvalue.OID
		text, cast, column, stored string
		found                      bool // by the value that was sent
	}{
		{pgvalue.UUID, bareID, "", "note", id, true},
		{pgvalue.UUID, bareID, "uuid", "note", id, true},
		{pgvalue.Text, bareID, "uuid", "note", id, true},
		{pgvalue.Text, bareID, "", "note", bareID, true},
		{pgvalue.Timestamptz, lateInUTC, "", "born", "2026-07-02", false},
		{pgvalue.Timestamptz, lateInUTC, "timestamptz", "born", "2026-07-02", false},
		{pgvalue.Timestamptz, lateInUTC, "date", "born", "2026-07-02", true},
		{pgvalue.Timestamptz, lateInUTC, "date", "seen", "2026-07-02 00:00:00+02", true},
		{pgvalue.Timestamptz, "2026-07-01 22:00:00+00", "", "born", "2026-07-02", true},
		{pgvalue.Timestamptz, lateInUTC, "", "seen", "2026-07-02 01:00:00+02", true},
		{pgvalue.Timestamp, "2026-07-01 23:00:00", "timestamp", "seen", "2026-07-01 23:00:00+02", true},
		{pgvalue.Date, "2026-07-01", "", "seen", "2026-07-01 00:00:00+02", true},
		{pgvalue.Date, "2026-07-01", "date", "born", "2026-07-01", true},
		{pgvalue.Text, "2026-07-01 23:00", "date", "born", "2026-07-01", true},
		{pgvalue.Int2, "-7", "bigint", "age", "-7", true},
		{pgvalue.Int8, "7", "", "ltv", "7.00", true},
		{pgvalue.Text, "007", "int", "age", "7", true},
		{pgvalue.Float8, "2.5", "int", "age", "2", true},
		{pgvalue.Float8, "2.5", "", "age", "2", false},
		{pgvalue.Float8, "0.1", "", "ltv", "0.10", true},
		{pgvalue.Float8, "0.1", "float8", "score", "0.1", true},
		{pgvalue.Numeric, "2.5", "int", "age", "3", true},
		{pgvalue.Numeric, "0.1", "", "score", "0.1", true},
		{pgvalue.Numeric, "1.26", "numeric(9, 1)", "ltv", "1.30", true},
		{pgvalue.Numeric, "-16.79831932773109243697478992", "numeric(9, 2)", "ltv", "-16.80", true},
		{pgvalue.Bool, "t", "", "vip", "t", true},
		{pgvalue.Bool, "f", "boolean", "vip", "f", true},
	} {
		single, array := "$1", "$1"
		if c.cast != "" {
			single, array = "$1::"+c.cast, "$1::"+c.cast+"[]"
		}
		upsert := "INSERT INTO contacts (id, " + c.column + ") %s ON CONFLICT (id) DO UPDATE SET " + c.column + " = excluded." + c.column + " RETURNING " + c.column
		test := "SELECT count(*) FROM contacts WHERE id = 'n' AND " + c.column
		count := map[bool]string{true: "[[1]]", false: "[[0]]"}
		for _, binary := range []bool{false, true} {
			one := sentValue{c.t, c.text, binary}
			for _, step := range []struct {
				value      sentValue
				text, want string
			}{
				{one, fmt.Sprintf(upsert, "VALUES ('n', "+single+")"), "[[" + c.stored + "]]"},
				{one.inArray(), fmt.Sprintf(upsert, "SELECT * FROM unnest('{n}'::text[], "+array+")"), "[[" + c.stored + "]]"},
				{one, test + " = " + single, count[c.found]},
				{one.inArray(), test + " = ANY(" + array + ")", count[c.found]},
				{one.inArray(), test + " <> ALL(" + array + ")", count[!c.found]},
			} {
				if got := step.value.ask(t, conn, step.text); got != step.want {
					t.Errorf("%s with %v: %s, want %s", step.text, step.value, got, step.want)
				}
			}
		}
	}
}

func TestListsOfUUIDsFindTheirContacts(t *testing.T) {
	const id, bareID = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "a0eebc999c0b4ef8bb6d6bb9bd380a11"
	conn := withAttributesOfEachType(t)
	execAll(t, conn, "INSERT INTO contacts (id, born) VALUES ('"+id+"', '2026-07-02')")
	ids := sentValue{t: pgvalue.UUID, text: bareID}.inArray()
	days := sentValue{t: pgvalue.Timestamptz, text: "2026-07-01 23:00:00+00"}.inArray()
	one := sentValue{t: pgvalue.Int8, text: "1"}
	for _, step := range []struct {
		value      sentValue
		text, want string
	}{
		{ids, "INSERT INTO contacts (id) SELECT * FROM unnest($1::uuid[]) ON CONFLICT DO NOTHING RETURNING id", "[]"},
		{one, "COUNT id = ANY('{" + bareID + "}'::uuid[]) AND $1 = 1", "[[1]]"},
		{days, "CREATE SEGMENT births AS born = ANY($1::date[])", "[]"},
		{sentValue{t: pgvalue.Text, text: bareID}.inArray(), "CREATE SEGMENT listed AS id = ANY($1::uuid[])", "[]"},
		{one, "COUNT IN SEGMENT births AND IN SEGMENT listed AND $1 = 1", "[[1]]"},
		{ids, "DELETE FROM contacts WHERE id = ANY($1) RETURNING id", "[[" + id + "]]"},
	} {
		if got := step.value.ask(t, conn, step.text); got != step.want {
			t.Errorf("%s with %v: %s, want %s", step.text, step.value, got, step.want)
		}
	}
}

func TestIntervalParameterEqualsItsLiteral(t *testing.T) {
	conn := withAttributesOfEachType(t)
	execAll(t, conn, "UPSERT CONTACT 'a' SET seen = '2026-03-30 12:00'") // the day after the clocks changed
	const earlier = "SELECT seen - $1::interval FROM contacts WHERE id = 'a'"
	for text, want := range map[string]string{
		"3 mons": "2025-12-30 12:00:00+01", "1 year": "2025-03-30 12:00:00+02", "-1 mons": "2026-04-30 12:00:00+02",
		"1 mon 2 days 03:00:00": "2026-02-26 09:00:00+01", "2 days": "2026-03-28 12:00:00+01", "48:00:00": "2026-03-28 11:00:00+01",
		"3 days -24:00:00": "2026-03-28 12:00:00+01",
	} {
		for _, binary := range []bool{false, true} {
			if got := (sentValue{pgvalue.Interval, text, binary}).ask(t, conn, earlier); got != "[["+want+"]]" {
				t.Errorf("%s, binary %v: %s, want %s", text, binary, got, want)
			}
		}
	}
	for _, c := range [][3]string{
		{"P1Y", earlier, "[[2025-03-30 12:00:00+02]]"},
		{"1 month", "SELECT born + 2 * $1 FROM contacts WHERE id = 'a'", "[[1990-07-01 00:00:00]]"},
		{"1200 months", "COUNT created_at > now() - $1 AND created_at WITHIN $1", "[[2]]"},
		{"1200 months", "CREATE SEGMENT recent AS created_at > now() - $1", "[]"},
		{"-1 day 23:00:00", "CREATE SEGMENT soon AS created_at + $1 < now()", "[]"},
		{"1 day", "COUNT IN SEGMENT recent AND created_at WITHIN $1", "[[2]]"},
		{"0", "SET muster.dialect = muster", "[]"},
		{"3 months", earlier, "[[2025-12-30 12:00:00+01]]"},
	} {
		value := sentValue{t: pgvalue.Interval, text: c[0]}
		if !strings.Contains(c[1], "$1") {
			execAll(t, conn, c[1])
		} else if got := value.ask(t, conn, c[1]); got != c[2] {
			t.Errorf("%s with %s: %s, want %s", c[1], c[0], got, c[2])
		}
	}
}

func TestLongNumericParameterIsRoundedForItsColumn(t *testing.T) {
	conn := withAttributesOfEachType(t)
	for _, binary := range []bool{false, true} {
		long := sentValue{pgvalue.Numeric, "16.79499999999999999999999999", binary}
		for text, want := range map[string]string{
			"UPDATE contacts SET ltv = $1, age = $1, score = $1 WHERE id = 'a' RETURNING ltv, age, score": "[[16.79 17 16.795]]",
			"UPDATE contacts SET ltv = $1::numeric WHERE id = 'b' RETURNING ltv":                          "[[16.79]]",
			"COUNT ltv = $1": "more than 18 decimals",
		} {
			if got := long.ask(t, conn, text); !strings.Contains(got, want) {
				t.Errorf("%s, binary %v: %s, want %s", text, binary, got, want)
			}
		}
		insert := fmt.Sprintf("INSERT INTO contacts (id, ltv) SELECT * FROM unnest('{%v}'::text[], $1::numeric[]) RETURNING ltv", binary)
		if got := long.inArray().ask(t, conn, insert); got != "[[16.79]]" {
			t.Errorf("%s: %s", insert, got)
		}
	}
}
