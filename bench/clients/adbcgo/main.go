// Command adbcgo runs the checks of table.py through ADBC for Go. It is a module of its own because the driver uses Arrow v18, whose
// Flight cannot be linked beside that of v17.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/apache/arrow-adbc/go/adbc"
	"github.com/apache/arrow-adbc/go/adbc/driver/flightsql"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

type options = map[string]string

func main() {
	password := func(p string) options { return options{adbc.OptionKeyUsername: "ann", adbc.OptionKeyPassword: p} }
	token := func(name string) options {
		return options{flightsql.OptionAuthorizationHeader: "Bearer " + os.Getenv(name)}
	}
	check("connect", password(os.Getenv("PASSWORD")), asks("COUNT"))
	check("list", token("MUSTER_TOKEN"), list)
	check("query", token("MUSTER_TOKEN"), asks("SELECT id, ltv FROM contacts WHERE country = 'PL'"))
	check("parameters", token("MUSTER_TOKEN"), parameters)
	check("cancel", token("MUSTER_TOKEN"), cancel)
	check("ingest", token("MUSTER_TOKEN"), ingest)
	check("wrong password", password("wrong"), asks("COUNT"))
	check("expired token", token("EXPIRED_TOKEN"), asks("COUNT"))
}

// step returns what it saw. Nothing is closed before the process ends, so that only cancelling can end a statement.
type step func(context.Context, adbc.Connection) (string, error)

func check(name string, login options, do step) {
	seen, err := connected(login, do)
	if err != nil {
		seen = err.Error()
	}
	fmt.Printf("%s: %s\n", name, strings.ReplaceAll(seen, "\n", " "))
}

func connected(with options, do step) (string, error) {
	ca, err := os.ReadFile(os.Getenv("MUSTER_CA"))
	if err != nil {
		return "", err
	}
	with[adbc.OptionKeyURI], with[flightsql.OptionSSLRootCerts] = os.Getenv("MUSTER_FLIGHT_URL"), string(ca)
	with[flightsql.OptionRPCCallHeaderPrefix+"base"] = "shop"
	db, err := flightsql.NewDriver(memory.DefaultAllocator).NewDatabase(with)
	if err != nil {
		return "", err
	}
	conn, err := db.Open(context.Background())
	if err != nil {
		return "", err
	}
	return do(context.Background(), conn)
}

func query(ctx context.Context, conn adbc.Connection, text string, values arrow.RecordBatch) (array.RecordReader, error) {
	stmt, err := conn.NewStatement()
	if err != nil {
		return nil, err
	}
	if err = stmt.SetSqlQuery(text); values != nil {
		err = errors.Join(err, stmt.Prepare(ctx), stmt.Bind(ctx, values))
	}
	if err != nil {
		return nil, err
	}
	rows, _, err := stmt.ExecuteQuery(ctx)
	return rows, err
}

func cells(rows array.RecordReader, err error) (string, error) {
	if err != nil {
		return "", err
	}
	var all []string
	for rows.Next() {
		for i := range int(rows.RecordBatch().NumRows()) {
			for _, column := range rows.RecordBatch().Columns() {
				all = append(all, column.ValueStr(i))
			}
		}
	}
	return strings.Join(all, " "), rows.Err()
}

func asks(text string) step {
	return func(ctx context.Context, conn adbc.Connection) (string, error) {
		return cells(query(ctx, conn, text, nil))
	}
}

func list(ctx context.Context, conn adbc.Connection) (string, error) {
	return cells(conn.GetObjects(ctx, adbc.ObjectDepthAll, nil, nil, nil, nil, nil))
}

func record(rows string, fields []arrow.Field) (arrow.RecordBatch, error) {
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, arrow.NewSchema(fields, nil), strings.NewReader(rows))
	return rec, err
}

func parameters(ctx context.Context, conn adbc.Connection) (string, error) {
	values, err := record(`[{"n": 1, "period": "30d", "countries": ["PL", "DE", "FR"]}]`, []arrow.Field{
		{Name: "n", Type: arrow.PrimitiveTypes.Int32}, {Name: "period", Type: arrow.BinaryTypes.String}, {Name: "countries", Type: arrow.ListOf(arrow.BinaryTypes.String)},
	})
	if err != nil {
		return "", err
	}
	return cells(query(ctx, conn, "SELECT id FROM contacts WHERE country IN $countries AND DID purchase WITHIN $period ORDER BY id LIMIT $n", values))
}

func cancel(ctx context.Context, conn adbc.Connection) (string, error) {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	rows, err := query(watching, conn, "WATCH SEGMENT poles", nil)
	if err != nil || !rows.Next() {
		return "no first row", err
	}
	before, err := asks("SHOW QUERIES")(ctx, conn)
	after := before
	stop()
	for i := 0; i < 100 && err == nil && strings.Contains(after, "WATCH"); i++ {
		time.Sleep(50 * time.Millisecond)
		after, err = asks("SHOW QUERIES")(ctx, conn)
	}
	return fmt.Sprint(strings.Count(before, "WATCH"), strings.Count(after, "WATCH")), err
}

func ingest(ctx context.Context, conn adbc.Connection) (string, error) {
	visits, err := record(`[{"contact": "anna", "time": "2026-01-01", "pages": 3}, {"contact": "ben", "time": "2026-01-01", "pages": 4}]`, []arrow.Field{
		{Name: "contact", Type: arrow.BinaryTypes.String}, {Name: "time", Type: arrow.FixedWidthTypes.Timestamp_ms}, {Name: "pages", Type: arrow.PrimitiveTypes.Int64},
	})
	if err != nil {
		return "", err
	}
	rows, err := array.NewRecordReader(visits.Schema(), []arrow.RecordBatch{visits})
	if err != nil {
		return "", err
	}
	n, err := adbc.IngestStream(ctx, conn, rows, "visit", adbc.OptionValueIngestModeAppend, adbc.IngestStreamOptions{})
	return fmt.Sprint(n), err
}
