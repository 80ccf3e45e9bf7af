package pgd

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

func TestParametersAsORMsSendThem(t *testing.T) {
	conn := loadedMuster(t, recordedZone, recordedSeed)
	execAll(t, conn, `UPSERT CONTACT 'x' SET email = 'a%\b/'`)
	for _, c := range []struct{ condition, value, want string }{
		{`email LIKE $1 ESCAPE ''`, `a_\b%`, "t"},
		{`email NOT LIKE $1 ESCAPE ''`, `a\%%`, "t"},
		{`email LIKE lower($1) ESCAPE ''`, `A_\B%`, "t"},
		{`upper(email) LIKE upper($1) ESCAPE '\'`, `a\%\\b/`, "t"},
		{`email ILIKE '%' || $1 || '%' ESCAPE '/'`, `/%\B//`, "t"},
		{`email LIKE '%' || $1 || '%' ESCAPE '/'`, `/_`, "f"},
		{`email LIKE '%' || $1 || '%' ESCAPE '!'`, `b/`, "t"},
		{`email LIKE lower($1) ESCAPE '/'`, `A/%\B//`, "t"},
		{`email LIKE lower($1) ESCAPE '.'`, `A._%`, "f"},
		{`email LIKE nullif($1, 'a') ESCAPE '/'`, `a`, ""},
		{`coalesce($1, current_date) = '1990-05-01'`, "1990-05-01 +05:30", "t"},
	} {
		for _, from := range []string{"contacts", "contacts, generate_series(1, 1) g"} {
			text := "SELECT " + c.condition + " FROM " + from + " WHERE id = 'x'"
			result := conn.PgConn().ExecParams(t.Context(), text, [][]byte{[]byte(c.value)}, nil, nil, nil).Read()
			if result.Err != nil || len(result.Rows) != 1 || string(result.Rows[0][0]) != c.want {
				t.Errorf("%s with %s: %q (%v), want %q", text, c.value, result.Rows, result.Err, c.want)
			}
		}
	}
}

func TestSetComparedWithAnArrayGetsAHint(t *testing.T) {
	conn := loadedMuster(t, recordedZone, recordedSeed)
	const where = "SELECT id FROM contacts WHERE "
	execAll(t, conn, "CREATE ATTRIBUTE tags SET", where+"tags @> '{a,b}' AND tags <@ '{a,b}'")
	for _, condition := range []string{"tags <> '{}'", "tags = '{a}'::text[]", "tags = ARRAY['a']"} {
		_, err := conn.Exec(t.Context(), where+condition)
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || !strings.Contains(e.Hint, "cardinality(tags) = 0") {
			t.Errorf("%s: %#v", condition, err)
		}
	}
}

func TestArrayParameters(t *testing.T) {
	conn := loadedMuster(t, recordedZone, recordedSeed)
	const upsert = "INSERT INTO contacts (id, age, born) SELECT * FROM unnest($1::text[], $2::int8[], $3::date[]) " +
		"ON CONFLICT (id) DO UPDATE SET age = excluded.age"
	day := time.Date(1990, 5, 1, 0, 0, 0, 0, time.UTC)
	for _, arrays := range [][]any{
		{[]string{"z", "x", "y"}, []*int64{new(int64(1001)), nil, new(int64(1001))}, []*time.Time{nil, &day, &day}},
		{[]string{"y"}, []int64{1002}, []time.Time{day}},
		{[]string{}, []int64{}, []time.Time{}},
	} {
		if _, err := conn.Exec(t.Context(), upsert, arrays...); err != nil {
			t.Fatal(err)
		}
	}
	var id string
	err := conn.QueryRow(t.Context(), upsert+" RETURNING id", []string{"w"}, []int64{1003}, []time.Time{day}).Scan(&id)
	if err != nil || id != "w" {
		t.Errorf("%q, %v", id, err)
	}
	for _, c := range []struct {
		condition string
		array     any
		want      string
	}{
		{"age = ANY($1::bigint[])", []int64{1001, 1002}, "y z"},
		{"age > 1000 AND age <> ALL(CAST($1 AS int[]))", []int32{1001}, "w y"},
		{"born = ANY($1::date[]) AND id IN ('x', 'y', 'z') AND age IS NULL", []time.Time{day}, "x"},
	} {
		rows, _ := conn.Query(t.Context(), "SELECT id FROM contacts WHERE "+c.condition+" ORDER BY id", c.array)
		ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if got := strings.Join(ids, " "); err != nil || got != c.want {
			t.Errorf("%s: %q (%v), want %q", c.condition, got, err, c.want)
		}
	}
}

func TestIntervalStyle(t *testing.T) {
	conn := loadedMuster(t, recordedZone, recordedSeed)
	execAll(t, conn, "SET intervalstyle = iso_8601")
	for _, interval := range []string{"PT0S", "P2D", "PT0.25S", "P1DT2H3M4.5S", "P-1DT-2H"} {
		result := conn.PgConn().ExecParams(t.Context(), "SELECT $1::interval FROM contacts LIMIT 1", [][]byte{[]byte(interval)}, nil, nil, nil).Read()
		if result.Err != nil || string(result.Rows[0][0]) != interval {
			t.Errorf("%s is written as %q (%v)", interval, result.Rows, result.Err)
		}
	}
	if _, err := conn.Exec(t.Context(), "SET intervalstyle = sql_standard"); err == nil || conn.PgConn().ParameterStatus("IntervalStyle") != "iso_8601" {
		t.Errorf("another style: %v", err)
	}
}
