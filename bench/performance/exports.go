package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

const exportedColumns = "id, email, first_name, country, ltv, signup_date"

// exports are the same segment, of about a third of the contacts, in each format.
var (
	csvExport   = exportAs("CSV", "csv", "")
	arrowExport = exportAs("Arrow", "arrow", "")
	exports     = []question{
		csvExport,
		exportAs("CSV sorted by email", "csv", " ORDER BY email, id"),
		exportAs("JSON lines", "ndjson", ""),
		exportAs("Parquet", "parquet", ""),
		arrowExport,
	}
)

func exportAs(name, format, order string) question {
	const subscribers = "SELECT " + exportedColumns + " FROM contacts WHERE email_opt_in AND "
	// ClickHouse would write its DateTime to Arrow as a plain number.
	sql := strings.Replace(subscribers, "signup_date", "{ ~ toDateTime64(signup_date, 3, 'UTC') AS }signup_date", 1)
	q := questionOf(name, subscribers+"DID open WITHIN 30d"+order, sql+"id IN (SELECT contact FROM open WHERE {30d})"+order)
	q.Format = format
	q.Ordered = order != ""
	return q
}

// exportChecker has DuckDB read an exported file, and compare it with the rows that it selects itself.
type exportChecker struct {
	duck   *python
	file   string
	wanted map[string][]any // digests by their SQL
}

func newExportChecker(duck *python, dir string) *exportChecker {
	return &exportChecker{duck, filepath.Join(dir, "export"), map[string][]any{}}
}

// check returns the number of rows of an export, or an error if they are wrong.
func (e *exportChecker) check(ctx context.Context, by peer, q *question) (rows float64, err error) {
	own := digestOf("("+q.in(duckSays, atClock)+")", q.Ordered)
	if e.wanted[own] == nil {
		want, err := e.duck.tell(asked{SQL: own})
		if err != nil {
			return 0, err
		}
		e.wanted[own] = want.Rows[0]
	}
	if err := by.export(ctx, q, atClock, e.file); err != nil {
		return 0, err
	}
	got, err := e.duck.tell(e.digestOfFile(q))
	if err != nil {
		return 0, fmt.Errorf("reading the %s of %s: %w", q.Name, by.name(), err)
	}
	if !slices.Equal(got.Rows[0], e.wanted[own]) {
		return 0, fmt.Errorf("the %s of %s has the count and hash %v, but DuckDB's rows have %v", q.Name, by.name(), got.Rows[0], e.wanted[own])
	}
	return got.Rows[0][0].(float64), nil
}

func (e *exportChecker) digestOfFile(q *question) (line asked) {
	var source string
	switch q.Format {
	case "arrow":
		source = "arrow_file"
		line.Arrow = e.file
	case "ndjson":
		columns := strings.ReplaceAll(exportedColumns+",", ",", ": 'TEXT',")
		source = "read_ndjson(" + quoted(e.file) + ", columns = {" + columns + "}) WHERE id IS NOT NULL" // Muster's last line is a summary
	default:
		source = "read_" + q.Format + "(" + quoted(e.file) + ")"
	}
	line.SQL = digestOf(source, q.Ordered)
	return line
}

// digestOf returns SQL for the number of rows and a hash of all their cells, which does not depend on a format's types.
func digestOf(source string, ordered bool) string {
	place := "0"
	if ordered {
		place = "row_number() OVER ()"
	}
	const cells = "id::BIGINT, email, first_name::TEXT, country::TEXT, ltv::DECIMAL(18,2), epoch_ms(signup_date::TIMESTAMPTZ)"
	return fmt.Sprintf("SELECT count(*), sum(h)::TEXT FROM (SELECT hash(%s, %s) AS h FROM %s)", place, cells, source)
}
