package pgd

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

var statesOfMistakes = map[string]string{
	"INSERT INTO contacts (id) VALUES (NULL)":                                              "23502",
	"INSERT INTO contacts (age) VALUES (1)":                                                "23502",
	"INSERT INTO contacts (id) SELECT NULL FROM contacts":                                  "23502",
	"INSERT INTO contacts (id) VALUES ('x'), ('x')":                                        "23505",
	"INSERT INTO contacts (id) VALUES ('x'), ('x') ON CONFLICT (id) DO UPDATE SET age = 1": "21000",
	"INSERT INTO contacts (id) VALUES ('x') ON CONFLICT (age) DO NOTHING":                  "42P10",
	"INSERT INTO contacts (id, id) VALUES ('x', 'x')":                                      "42701",
	"INSERT INTO contacts (id, age) VALUES ('x')":                                          "42601",
	"INSERT INTO contacts (id, age) VALUES ('x', 'old')":                                   "22P02",
	"INSERT INTO contacts (id, age) VALUES ('x', 1e30)":                                    "22003",
	"INSERT INTO contacts (id, age) VALUES ('x', TRUE)":                                    "42804",
	"INSERT INTO contacts (id, nope) VALUES ('x', 1)":                                      "42703",
	"INSERT INTO buy (contact, nope) VALUES ('x', 1)":                                      "42703",
	"INSERT INTO buy (contact, time) VALUES ('x', 'soon')":                                 "22007",
	"INSERT INTO buy (contact, time) VALUES ('x', '2025-02-30')":                           "22008",
	"UPDATE contacts SET age = 'old' WHERE TRUE":                                           "22P02",
	"UPDATE contacts SET age = ('x' || id)::int WHERE TRUE":                                "22P02",
	"UPDATE contacts SET age = 1 WHERE age = 'old'":                                        "22P02",
	"UPDATE contacts SET age = age / 0 WHERE TRUE":                                         "22012",
	"UPDATE contacts SET age = 1, age = 2 WHERE TRUE":                                      "42601",
	"UPDATE contacts SET age = nope(1) WHERE TRUE":                                         "42883",
	"UPDATE contacts SET nope = 1 WHERE TRUE":                                              "42703",
	"UPDATE contacts SET age = 1 WHERE TRUE RETURNING nope":                                "42703",
	"UPDATE products SET cost = 'much' WHERE TRUE":                                         "22P02",
	"UPDATE products SET nope = 1 WHERE TRUE":                                              "42703",
	"DELETE FROM products WHERE nope = 1":                                                  "42703",
	"DELETE FROM buy WHERE nope = 1":                                                       "42703",
	"DELETE FROM contacts USING buy, visit WHERE n = 1":                                    "42702",
	"DELETE FROM nope WHERE TRUE":                                                          "42P01",
}

func expectStates(t *testing.T, conn *pgx.Conn, states map[string]string) {
	for text, want := range states {
		_, err := conn.Exec(t.Context(), text)
		if refusal, ok := errors.AsType[*pgconn.PgError](err); !ok || refusal.Code != want {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}

func TestStatesOfMistakes(t *testing.T) {
	conn := loadedMuster(t, recordedZone, recordedSeed)
	expectStates(t, conn, statesOfMistakes)
	execAll(t, conn, "SET muster.dialect = 'muster'")
	expectStates(t, conn, map[string]string{"INSERT INTO contacts (id) VALUES (NULL)": "22023", "DELETE FROM buy WHERE nope = 1": "42704"})
}

func TestStatesOfMistakesInPostgreSQL(t *testing.T) {
	expectStates(t, loadedPostgres(t, startPostgres(t), recordedZone, recordedSeed), statesOfMistakes)
}
