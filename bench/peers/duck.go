package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	duckdb "github.com/duckdb/duckdb-go/v2"

	"github.com/musterdb/muster/bench"
)

// duck is DuckDB in memory in this process.
type duck struct {
	db      *sql.DB
	conn    *sql.Conn // one client asks
	version string
}

// duckSays is DuckDB's dialect. A contact's names are taken as text: its driver reads all names of an ENUM for each answer.
var duckSays = &dialect{
	instant: func(t time.Time) string { return "TIMESTAMP '" + t.UTC().Format(instant) + "'" },
	after: func(column string, d time.Duration) string {
		return fmt.Sprintf("%s + INTERVAL %d SECOND", column, int(d.Seconds()))
	},
	tagged: func(tags []string) string {
		return "(list_contains(tags, '" + strings.Join(tags, "') OR list_contains(tags, '") + "'))"
	},
	choice: "$1",
	attributes: `id, country::VARCHAR, city::VARCHAR, plan::VARCHAR, gender::VARCHAR, age, signup_date, last_open, ltv, orders, email_opt_in, sms_opt_in,
  tags::VARCHAR[], email, first_name::VARCHAR, phone, birthday, timezone::VARCHAR, lat, lon, lists::VARCHAR[]`,
}

// openDuck runs the statements that load the Parquet files on all cores, and then keeps to so many threads. The times of long statements go to says.
func openDuck(ctx context.Context, load []string, threads int, prepared bool, says io.Writer) (*duck, error) {
	db, err := sql.Open("duckdb", "")
	if err != nil {
		return nil, err
	}
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	d, statements := &duck{db: db, conn: conn}, append([]string{"SET TimeZone = 'UTC'"}, load...)
	if prepared {
		statements = append(statements, duckPrepare()...)
	}
	for _, s := range append(statements, fmt.Sprintf("SET threads = %d", threads)) {
		begin := time.Now()
		if _, err := conn.ExecContext(ctx, s); err != nil {
			return nil, fmt.Errorf("%s: %w", s, err)
		}
		if took := time.Since(begin); took > time.Second {
			what, _, _ := strings.Cut(s, "\n")
			fmt.Fprintf(says, "DuckDB: %s: %.1f s\n", what, took.Seconds())
		}
	}
	return d, conn.QueryRowContext(ctx, "SELECT version()").Scan(&d.version)
}

func (d *duck) close() error {
	return errors.Join(d.conn.Close(), d.db.Close())
}

// duckLoad returns the statements that load the files into the tables which suit DuckDB best: numbers as narrow as they
// are, names as ENUM, tags in a table of their own, events in the order of time, so that a window reads what lies in it,
// and once more in the order of contacts.
func duckLoad(files string) []string {
	file := func(name string) string { return fileName(files, name) }
	var out []string
	enum := func(name, from, column string) {
		out = append(out, fmt.Sprintf("CREATE TYPE %s_name AS ENUM (SELECT DISTINCT %s FROM %s WHERE %[2]s IS NOT NULL ORDER BY 1)", name, column, from))
	}
	for _, c := range []string{"country", "city", "plan", "gender", "first_name", "timezone"} {
		enum(c, file("contacts"), c)
	}
	enum("tag", "(SELECT unnest(tags) AS tag FROM "+file("contacts")+")", "tag")
	enum("list", "(SELECT unnest(lists) AS list FROM "+file("contacts")+")", "list")
	enum("category", file("visit"), "category")
	out = append(out, `CREATE TABLE contacts AS
SELECT id::BIGINT AS id, country::country_name AS country, city::city_name AS city, plan::plan_name AS plan, gender::gender_name AS gender,
  age::UTINYINT AS age, signup_date::TIMESTAMP AS signup_date, last_open::TIMESTAMP AS last_open, ltv::DECIMAL(9,2) AS ltv, orders::UTINYINT AS orders,
  email_opt_in, sms_opt_in, tags::tag_name[] AS tags, email, first_name::first_name_name AS first_name, phone, birthday,
  timezone::timezone_name AS timezone, lat, lon, lists::list_name[] AS lists, NULL::INT AS score
FROM `+file("contacts"), "CREATE TABLE tags AS\nSELECT id AS contact, unnest(tags) AS tag FROM contacts")
	for _, e := range eventTables {
		amount := ""
		if e == "purchase" {
			amount = ", amount::DECIMAL(9,2) AS amount"
		}
		out = append(out, fmt.Sprintf("CREATE TABLE %s AS\nSELECT contact::BIGINT AS contact, time::TIMESTAMP AS time, category::category_name AS category%s FROM %s ORDER BY time",
			e, amount, file(e)), fmt.Sprintf("CREATE TABLE %s AS\nFROM %s ORDER BY contact, time", e+byContact, e))
	}
	return append(out, everydayTables(func(name, _, query string) string { return "CREATE TABLE " + name + " AS\n" + query }, "category_name")...)
}

// fileName returns the quoted name of a Parquet file.
func fileName(files, name string) string {
	return "'" + strings.ReplaceAll(filepath.Join(files, name+".parquet"), "'", "''") + "'"
}

// duckPrepare returns the statements that a job would run before the questions are asked.
func duckPrepare() []string {
	now := preparedClock()
	last := func(event string) string {
		return "(SELECT contact, max(time) AS at FROM " + event + " GROUP BY contact)"
	}
	recent := "(SELECT contact, count(*) AS n, sum(amount) AS spent FROM purchase WHERE " + duckSays.within(90*day, &bench.Constants{Clock: now}) + " GROUP BY contact)"
	return []string{
		"CREATE TABLE tags_in_order AS\nSELECT tag, contact FROM tags ORDER BY tag, contact",
		`CREATE TABLE profiles AS
SELECT c.*, o.at AS opened, a.at AS carted, p.at AS bought, coalesce(r.n, 0)::USMALLINT AS purchases_90d, coalesce(r.spent, 0)::DECIMAL(9,2) AS spent_90d
FROM contacts AS c LEFT JOIN ` + last("open") + ` AS o ON o.contact = c.id LEFT JOIN ` + last("add_to_cart") + ` AS a ON a.contact = c.id
LEFT JOIN ` + last("purchase") + ` AS p ON p.contact = c.id LEFT JOIN ` + recent + ` AS r ON r.contact = c.id ORDER BY id`,
		"CREATE UNIQUE INDEX profiles_id ON profiles (id)",
	}
}

// duckRaw asks DuckDB over the events as they happened, duckPrepared over what was computed before.
type (
	duckRaw      struct{ *duck }
	duckPrepared struct{ *duck }
)

func (d duckRaw) name() string { return "DuckDB " + strings.TrimPrefix(d.version, "v") }

func (d duckRaw) ask(ctx context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	return d.answer(ctx, q, q.in, c)
}

func (duckPrepared) name() string { return "DuckDB, prepared" }

func (duckPrepared) close() error { return nil } // it is the same DuckDB

func (d duckPrepared) ask(ctx context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	return d.answer(ctx, q, q.prepared, c)
}

func (d *duck) answer(ctx context.Context, q *question, in sqlText, c *bench.Constants) (a answer, took time.Duration, ok bool, err error) {
	if in == nil {
		return nil, 0, false, nil
	}
	asked, begin := in(duckSays, c), bench.ProcessorTime()
	switch q.Format {
	case "arrow":
		n, err := d.arrowRows(ctx, asked)
		return answer{text(n)}, bench.ProcessorTime() - begin, true, err
	case "csv":
		done, err := d.conn.ExecContext(ctx, "COPY ("+asked+") TO '/dev/null' (FORMAT csv)")
		if err != nil {
			return nil, 0, true, err
		}
		took := bench.ProcessorTime() - begin
		n, err := done.RowsAffected()
		return answer{text(n)}, took, true, err
	}
	all, err := query(ctx, d.conn, asked)
	took = bench.ProcessorTime() - begin
	return textRows(all), took, true, err
}

// query returns all rows of an answer.
func query(ctx context.Context, conn *sql.Conn, text string) (all [][]any, err error) {
	err = each(ctx, conn, text, func(row []any) error {
		all = append(all, slices.Clone(row))
		return nil
	})
	return all, err
}

// each hands over the rows of an answer one by one. A row is good until the next.
func each(ctx context.Context, conn *sql.Conn, text string, do func(row []any) error) (err error) {
	from, err := conn.QueryContext(ctx, text)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	columns, err := from.Columns()
	if err != nil {
		return err
	}
	row, to := make([]any, len(columns)), make([]any, len(columns))
	for i := range row {
		to[i] = &row[i]
	}
	for from.Next() {
		if err := from.Scan(to...); err != nil {
			return err
		}
		if err := do(row); err != nil {
			return err
		}
	}
	return from.Err()
}

func textRows(all [][]any) answer {
	var out []string
	for _, row := range all {
		values := make([]string, len(row))
		for i, v := range row {
			if d, ok := v.(duckdb.Decimal); ok {
				v = d.Float64()
			}
			values[i] = text(v)
		}
		out = append(out, strings.Join(values, between))
	}
	return out
}
