package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	_ "github.com/mattn/go-sqlite3" // the driver

	"github.com/musterdb/muster/bench"
)

// lite is SQLite in memory in this process. It answers on one core and has no exports.
type lite struct {
	db      *sql.DB
	conn    *sql.Conn
	version string
}

// liteSays is SQLite's dialect: instants are milliseconds, money is cents where it is added up.
var liteSays = &dialect{
	instant: func(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) },
	after:   func(column string, d time.Duration) string { return fmt.Sprintf("%s + %d", column, d.Milliseconds()) },
	tagged:  func(tags []string) string { return "id IN (SELECT contact FROM tags WHERE tag IN " + list(tags) + ")" },
	cents:   true,
	attributes: `id, country, city, plan, gender, age, strftime('%Y-%m-%d %H:%M:%f', signup_date / 1000.0, 'unixepoch'),
  strftime('%Y-%m-%d %H:%M:%f', last_open / 1000.0, 'unixepoch'), ltv, orders, email_opt_in, sms_opt_in, tags,
  email, first_name, phone, birthday, timezone, lat, lon, lists`,
}

// liteTables are the tables with what DuckDB has to say to fill them, and then their indexes.
var liteTables = []struct{ declare, fill string }{
	{
		`contacts (id INTEGER PRIMARY KEY, country, city, plan, gender, age, signup_date, last_open, ltv, orders, email_opt_in, sms_opt_in, tags,
  email, first_name, phone, birthday, timezone, lat, lon, lists)`,
		`SELECT id, country::VARCHAR, city::VARCHAR, plan::VARCHAR, gender::VARCHAR, age::BIGINT, epoch_ms(signup_date), epoch_ms(last_open), ltv::DOUBLE, orders::BIGINT,
  email_opt_in::BIGINT, sms_opt_in::BIGINT, '{' || array_to_string(list_sort(tags::VARCHAR[]), ' ') || '}', email, first_name::VARCHAR, phone,
  strftime(birthday, '%Y-%m-%d 00:00:00.000'), timezone::VARCHAR, lat, lon, '{' || array_to_string(list_sort(lists::VARCHAR[]), ' ') || '}' FROM contacts`,
	},
	{"tags (tag, contact, PRIMARY KEY (tag, contact)) WITHOUT ROWID", "SELECT tag::VARCHAR, contact FROM tags ORDER BY tag, contact"},
	{"open (contact, time, category)", liteEvents("open", "")},
	{"visit (contact, time, category)", liteEvents("visit", "")},
	{"click (contact, time, category)", liteEvents("click", "")},
	{"add_to_cart (contact, time, category)", liteEvents("add_to_cart", "")},
	{"purchase (contact, time, category, amount)", liteEvents("purchase", ", (amount * 100)::BIGINT")},
}

func liteEvents(event, more string) string {
	return "SELECT contact, epoch_ms(time), category::VARCHAR" + more + " FROM " + event
}

// openLite fills SQLite from DuckDB, which reads Parquet.
func openLite(ctx context.Context, from *duck) (*lite, error) {
	db, err := sql.Open("sqlite3", ":memory:")
	if err != nil {
		return nil, err
	}
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	s := &lite{db: db, conn: conn}
	for _, t := range liteTables {
		if err := s.fill(ctx, from, t.declare, t.fill); err != nil {
			return nil, errors.Join(fmt.Errorf("%s: %w", t.declare, err), s.close())
		}
	}
	indexes := []string{"CREATE INDEX contacts_country ON contacts (country)"}
	for _, e := range []string{"open", "visit", "click", "add_to_cart", "purchase"} {
		indexes = append(indexes, fmt.Sprintf("CREATE INDEX %s_time ON %[1]s (time, contact)", e), fmt.Sprintf("CREATE INDEX %s_contact ON %[1]s (contact, time)", e))
	}
	for _, text := range append(indexes, "ANALYZE") {
		if _, err := conn.ExecContext(ctx, text); err != nil {
			return nil, errors.Join(err, s.close())
		}
	}
	return s, conn.QueryRowContext(ctx, "SELECT sqlite_version()").Scan(&s.version)
}

// fill makes a table and copies an answer of DuckDB into it.
func (s *lite) fill(ctx context.Context, from *duck, declare, query string) error {
	if _, err := s.conn.ExecContext(ctx, "CREATE TABLE "+declare); err != nil {
		return err
	}
	tx, err := s.conn.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // does nothing after Commit
	var insert *sql.Stmt
	err = each(ctx, from.conn, query, func(row []any) error {
		if insert == nil {
			name, _, _ := strings.Cut(declare, " ")
			marks := strings.TrimSuffix(strings.Repeat("?, ", len(row)), ", ")
			var err error
			if insert, err = tx.PrepareContext(ctx, "INSERT INTO "+name+" VALUES ("+marks+")"); err != nil {
				return err
			}
		}
		_, err := insert.ExecContext(ctx, row...)
		return err
	})
	return errors.Join(err, tx.Commit())
}

func (s *lite) name() string { return "SQLite " + s.version }

func (s *lite) close() error { return errors.Join(s.conn.Close(), s.db.Close()) }

func (s *lite) ask(ctx context.Context, q *question, c *bench.Constants) (answer, time.Duration, bool, error) {
	asked := q.raw(liteSays, c)
	if q.Format != "" || asked == "" {
		return nil, 0, false, nil
	}
	begin := bench.ProcessorTime()
	all, err := query(ctx, s.conn, asked)
	took := bench.ProcessorTime() - begin
	return textRows(all), took, true, err
}
