package twin

import (
	"database/sql"
	"fmt"
	"slices"
	"testing"
)

// NeedSQLite skips a test that was built without the tag sqlite.
func NeedSQLite(t testing.TB) {
	t.Helper()
	if !slices.Contains(sql.Drivers(), "sqlite") {
		t.Skip("SKIPPED: it takes -tags sqlite, which make long TEST=all gives")
	}
}

// OpenSQLite returns an empty SQLite after statements, which LIKE texts as the language does.
func OpenSQLite(t testing.TB, statements []string) *sql.DB {
	t.Helper()
	db, err := sql.Open("sqlite", ":memory:")
	if err != nil {
		t.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	for _, s := range append([]string{"PRAGMA case_sensitive_like = 1"}, statements...) {
		if _, err := db.Exec(s); err != nil {
			t.Fatal(s, err)
		}
	}
	return db
}

// AskSQLite answers a query as texts, NULL for nothing: the form of Canon.
func AskSQLite(t testing.TB, db *sql.DB, text string) [][]string {
	t.Helper()
	rows, err := db.Query(text)
	if err != nil {
		t.Fatal(text, err)
	}
	defer func() { _ = rows.Close() }()
	names, err := rows.Columns()
	if err != nil {
		t.Fatal(err)
	}
	out := [][]string{}
	for rows.Next() {
		cells, refs := make([]any, len(names)), make([]any, len(names))
		for i := range cells {
			refs[i] = &cells[i]
		}
		if err := rows.Scan(refs...); err != nil {
			t.Fatal(text, err)
		}
		line := make([]string, len(cells))
		for i, c := range cells {
			line[i] = "NULL"
			if c != nil {
				line[i] = fmt.Sprint(c)
			}
		}
		out = append(out, line)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(text, err)
	}
	return out
}
