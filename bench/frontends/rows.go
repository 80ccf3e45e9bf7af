package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/schema"
)

// table is made-up rows, in memory and as a Parquet file.
type table struct {
	name, file string
	rows       int
	records    []arrow.Record
}

func (r *run) makeTable(name string, rows int, names [4]string, contact func(row int) int) (*table, error) {
	t := &table{name: name, rows: rows, file: filepath.Join(r.dir, name+".parquet")}
	var fields []arrow.Field
	for i, kind := range []schema.Kind{schema.KindText, schema.KindTimestamp, schema.KindInt, schema.KindText} {
		fields = append(fields, tabular.Field(names[i], schema.Type{Kind: kind}))
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	var file bytes.Buffer
	w, err := tabular.NewWriter(&file, tabular.Parquet, b.Schema())
	const year = 365 * 86_400_000
	for i, begin := 0, time.Now().UnixMilli()-year; i < rows && err == nil; i++ {
		b.Field(0).(*array.StringBuilder).Append("contact-" + strconv.Itoa(contact(i)))
		b.Field(1).(*array.TimestampBuilder).Append(arrow.Timestamp(begin + int64(i)*(year/int64(rows))))
		b.Field(2).(*array.Int64Builder).Append(int64(scatter(i) % 83))
		b.Field(3).(*array.StringBuilder).Append("K" + strconv.Itoa(scatter(i)%31))
		if (i+1)%65_536 == 0 || i+1 == rows {
			t.records = append(t.records, b.NewRecord())
			err = w.Write(t.records[len(t.records)-1])
		}
	}
	if err != nil {
		return nil, err
	}
	return t, errors.Join(w.Close(), os.WriteFile(t.file, file.Bytes(), 0o600))
}

func scatter(i int) int { return int(uint64(i) * 0x9e3779b97f4a7c15 >> 33) }

// ingest compares the two ways into a data folder, and leaves the rows in all servers.
func (r *run) ingest() error {
	contacts, err := r.makeTable("contacts", r.events/5, [4]string{"id", "signup_at", "age", "country"}, func(i int) int { return i })
	if err != nil {
		return err
	}
	events, err := r.makeTable("purchase", r.events, [4]string{"contact", "time", "amount", "category"}, func(i int) int { return scatter(i) % contacts.rows })
	if err != nil {
		return err
	}
	err = r.compare("durable ingest, rows/s",
		side{"COPY of Parquet", func() (float64, error) { return r.plain.load(r.copyFile, contacts, events) }},
		side{"Flight", func() (float64, error) { return r.plain.load(ingestTable, contacts, events) }})
	for _, s := range []*server{r.secure, r.split} {
		if err == nil {
			_, err = s.load(ingestTable, contacts, events)
		}
	}
	return err
}

// load fills a new base, checks that all rows are in it, and returns the rate.
func (s *server) load(send func(*server, *table) error, tables ...*table) (float64, error) {
	if _, err := s.administer("CREATE BASE IF NOT EXISTS bench", "DROP BASE bench", "CREATE BASE bench", "CREATE ATTRIBUTE signup_at TIMESTAMP",
		"CREATE ATTRIBUTE age INT", "CREATE ATTRIBUTE country TEXT", "CREATE EVENT purchase (amount INT, category TEXT)"); err != nil {
		return 0, err
	}
	rows, took := 0, time.Duration(0)
	for _, t := range tables {
		begin := time.Now()
		if err := send(s, t); err != nil {
			return 0, err
		}
		rows, took = rows+t.rows, took+time.Since(begin)
		if got, err := s.administer("SELECT count(*) FROM " + t.name); !slices.Contains(strings.Fields(got), strconv.Itoa(t.rows)) {
			return 0, errors.Join(err, fmt.Errorf("%s has %q of %d rows", t.name, got, t.rows))
		}
	}
	return float64(rows) / took.Seconds(), nil
}

func (r *run) copyFile(s *server, t *table) error {
	if out, err := exec.Command(r.binary, "query", "--url", s.url, "--base", "bench", "-c", fmt.Sprintf("COPY %s FROM '%s'", t.name, t.file)).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func ingestTable(s *server, t *table) error {
	c, err := s.flightClient()
	if err != nil {
		return err
	}
	defer c.close()
	records, err := array.NewRecordReader(t.records[0].Schema(), t.records)
	if err != nil {
		return err
	}
	_, err = c.ExecuteIngest(c.ctx, records, &flightsql.ExecuteIngestOpts{Table: t.name, TableDefinitionOptions: &flightsql.TableDefinitionOptions{
		IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionFail, IfExists: flightsql.TableDefinitionOptionsTableExistsOptionAppend,
	}})
	return err
}

// export keeps its connections, as a program does: TCP and gRPC both widen their windows during the first megabytes.
func (r *run) export() error {
	conns, err := open(4, r.plain.overHTTP, r.plain.overFlight, r.secure.overHTTP, r.secure.overFlight)
	if err != nil {
		return err
	}
	defer conns.close()
	var exports, computed [4]float64 // of each connection; the client's processor time in ms
	rate := func(i int) func() (float64, error) {
		return func() (float64, error) {
			begin, before, total := time.Now(), bench.ProcessorTime(), 0.0
			for ; total == 0 || time.Since(begin) < r.turn; exports[i]++ {
				rows, err := conns[i].export("SELECT id, signup_at, age, country FROM contacts")
				if err != nil || rows != int64(r.events/5) {
					return 0, errors.Join(err, fmt.Errorf("%d rows came", rows))
				}
				total += float64(rows)
			}
			computed[i] += 1000 * (bench.ProcessorTime() - before).Seconds()
			return total / time.Since(begin).Seconds(), nil
		}
	}
	for i, what := range []string{"export to Go", "export with TLS to Go"} {
		http, flight := 2*i, 2*i+1
		if err := r.compare(what+", rows/s", side{"Arrow over HTTP", rate(http)}, side{"Flight", rate(flight)}); err != nil {
			return err
		}
		a, b := computed[flight]/exports[flight], computed[http]/exports[http]
		fmt.Printf("| – the client's processor time for one, mean ms | Flight: %.0f | Arrow over HTTP: %.0f | %.2f |\n", a, b, a/b)
	}
	return nil
}
