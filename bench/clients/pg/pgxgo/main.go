// Command pgxgo runs the checks of postgres.py through pgx. It is a module of its own, so that the main one compiles none of pgx's types.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
)

const filtered = "SELECT count(*) FROM contacts WHERE country = $1 AND age > $2 AND ltv > $3 AND created_at > $4 AND born < $5 AND vip = $6"

var values = []any{"PL", 20, 10.5, time.Date(2025, 6, 1, 0, 0, 0, 0, time.UTC), time.Date(1990, 1, 1, 0, 0, 0, 0, time.UTC), true}

func main() {
	ctx := context.Background()
	db, err := pgx.Connect(ctx, "")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	ask := func(name, text string, args ...any) {
		rows, _ := db.Query(ctx, text, args...) // the error comes with the rows
		all, err := pgx.CollectRows(rows, pgx.CollectableRow.Values)
		report(name, all, err)
	}
	report("ping", nil, db.Ping(ctx))
	for name, mode := range map[string]pgx.QueryExecMode{"prepared": pgx.QueryExecModeCacheStatement, "unprepared": pgx.QueryExecModeExec, "simple": pgx.QueryExecModeSimpleProtocol} {
		ask(name+" rows", "SELECT * FROM contacts ORDER BY id LIMIT 6", mode)
		args := append([]any{mode}, values...)
		if mode == pgx.QueryExecModeSimpleProtocol { // it would write a time into the statement, which Muster does not take for a DATE
			args[5] = "1990-01-01"
		}
		ask(name+" parameters", filtered, args...)
	}
	ask("list", "SELECT count(*) FROM contacts WHERE age = ANY($1)", []int{24, 36})
	ask("catalog", "SELECT typname::text FROM pg_type WHERE oid = $1", 20)

	copied, err := db.CopyFrom(ctx, pgx.Identifier{"visit"}, []string{"contact", "time", "pages"}, pgx.CopyFromRows([][]any{{"c001", values[3], 7}}))
	report("copy", copied, err)
	var batch pgx.Batch
	var pages, deleted int
	batch.Queue("SELECT pages FROM visit").QueryRow(func(row pgx.Row) error { return row.Scan(&pages) })
	batch.Queue("DELETE FROM visit WHERE pages = $1", 7)
	batch.Queue("SELECT 1 - count(*) FROM visit").QueryRow(func(row pgx.Row) error { return row.Scan(&deleted) })
	err = db.SendBatch(ctx, &batch).Close()
	report("batch", []int{pages, deleted}, err)
}

func report(name string, seen any, err error) {
	if err != nil {
		fmt.Printf("%s: FAILED %q\n", name, err)
		return
	}
	fmt.Printf("%s: %q\n", name, fmt.Sprint(seen))
}
