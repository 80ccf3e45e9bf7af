package pgd

import (
	"errors"
	"strings"
	"testing"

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
