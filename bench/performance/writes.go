package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
	"github.com/musterdb/muster/bench/results"
)

// The part writes has files of its own, because a second night needs a later export of the same source. That repeats nine tenths of
// the first. A tenth of the repeated contacts have changed.

const ordersPerContact = 5

// writtenTable is a table that the part writes loads, in the words of each database. In SQL, {a ~ b} is as in sqlOf.
type writtenTable struct {
	name       string
	perContact int    // rows
	source     string // DuckDB's select list for row i of a night, among so many contacts
	inMuster   []string
	inPeers    string
	again      []string // load FILE on the second night
	check      string
}

//nolint:misspell // it has keywords of SQL
var (
	writtenContacts = writtenTable{
		name: "contacts", perContact: 1,
		source: `'c' || i AS id, 'user' || i || '@mail' || drawn(i, 1, 200) || '.example' AS email, 'city_' || drawn(i, 2, 2000) AS city,
18 + drawn(i, 3, 60) AS age, (drawn(i, 4, 50000) / 100 + (i % 10 = 0)::INT * night)::DECIMAL(18,2) AS ltv,
TIMESTAMP '2024-01-01' + to_seconds(drawn(i, 5, 60000000)) AS signup`,
		inMuster: []string{
			"CREATE ATTRIBUTE email TEXT", "CREATE ATTRIBUTE city TEXT", "CREATE ATTRIBUTE age INT", "CREATE ATTRIBUTE ltv DECIMAL(2)",
			"CREATE ATTRIBUTE signup TIMESTAMP",
		},
		inPeers: "(id TEXT, email TEXT, city {TEXT ~ LowCardinality(String)}, age INT, ltv DECIMAL(18,2), signup TIMESTAMP)" +
			"{ ~  ENGINE = ReplacingMergeTree ORDER BY id SETTINGS fsync_after_insert = 1}",
		again: []string{
			"{MERGE INTO contacts USING FILE AS night USING (id) WHEN MATCHED THEN UPDATE WHEN NOT MATCHED THEN INSERT ~ INSERT INTO contacts SELECT * FROM FILE}",
			"{ ~ OPTIMIZE TABLE contacts FINAL}",
		},
		check: "SELECT count(*), sum(ltv), sum(age), max(email), count(DISTINCT city) FROM contacts",
	}
	writtenOrders = writtenTable{
		name: "purchase", perContact: ordersPerContact,
		source: `'c' || drawn(i, 1, contacts) AS contact, TIMESTAMP '2025-01-01' + to_seconds(i * 5000000 // contacts) AS time, 'order-' || i AS order_id,
'sku-' || drawn(i, 2, 5000) AS sku, 'cat_' || drawn(i, 3, 5) AS category, (drawn(i, 4, 20000) / 100)::DECIMAL(18,2) AS amount`,
		inMuster: []string{"CREATE EVENT purchase (order_id TEXT, sku TEXT, category TEXT, amount DECIMAL(2))"},
		inPeers: "(contact TEXT, time TIMESTAMP, order_id TEXT, sku {TEXT ~ LowCardinality(String)}, category {TEXT ~ LowCardinality(String)}, amount DECIMAL(18,2))" +
			"{ ~  ENGINE = MergeTree ORDER BY time SETTINGS fsync_after_insert = 1}",
		again: []string{"INSERT INTO purchase SELECT * FROM FILE WHERE order_id NOT IN (SELECT order_id FROM purchase)"},
		check: "SELECT count(*), sum(amount), max(order_id), count(DISTINCT contact), count(DISTINCT sku) FROM purchase",
	}
	writtenTables = []*writtenTable{&writtenContacts, &writtenOrders}
)

// writes has Muster and the peers make the same changes.
type writes struct {
	table       *results.Table
	muster      *muster
	duck, house *python
	contacts    int
	idle        float64 // the share of a core that Muster uses without requests
}

// measureWrites compares the processor time of loads, UPDATE, DELETE and batches. All databases keep their tables on disk.
func (s *session) measureWrites(ctx context.Context) error {
	m, err := s.start(ctx, setup{alone: true})
	if err != nil {
		return err
	}
	defer m.close()
	w := writes{muster: m, contacts: s.contacts / ordersPerContact}
	files := filepath.Join(m.dir, "peer")
	if w.duck, err = s.openPython("duckdb", files, duckSays, []string{"ATTACH " + quoted(files+".db") + " AS stored", "USE stored"}); err != nil {
		return err
	}
	defer w.duck.close()
	if w.house, err = s.openPython("clickhouse", files, houseSays, []string{"SELECT 1"}); err != nil {
		return err
	}
	defer w.house.close()
	w.table = s.table("writes", fmt.Sprintf("CPU ms, on %s contacts and %s events", results.Number(float64(w.contacts)), results.Number(float64(s.contacts))))
	return inOrder(
		w.writeFiles,
		func() error { return w.loadBothNights(ctx, "CSV") },
		func() error { return w.loadBothNights(ctx, "Parquet") },
		func() error { return w.updateAndDelete(ctx) },
		func() error { return w.sendBatches(ctx) },
	)
}

func (w *writes) file(t *writtenTable, night int, format string) string {
	return filepath.Join(w.muster.dir, fmt.Sprintf("%s-%d.%s", t.name, night, strings.ToLower(format)))
}

// rowsOf returns DuckDB's query for some rows of a table's source.
func (w *writes) rowsOf(t *writtenTable, night, first, rows int) string {
	return fmt.Sprintf("SELECT %s FROM range(%d, %d) AS r(i), (VALUES (%d, %d)) AS v(night, contacts) ORDER BY i", t.source, first, first+rows, night, w.contacts)
}

func (w *writes) writeFiles() error {
	statements := []string{"CREATE MACRO drawn(i, column_number, n) AS (hash(hash(i) + column_number) % n::UBIGINT)::INT"}
	for _, t := range writtenTables {
		rows := w.contacts * t.perContact
		for night := range 2 {
			for _, format := range []string{"CSV", "Parquet"} {
				statements = append(statements, fmt.Sprintf("COPY (%s) TO %s", w.rowsOf(t, night, night*rows/10, rows), quoted(w.file(t, night, format))))
			}
		}
	}
	_, err := w.duck.run(statements...)
	return err
}

// createTables gives all databases empty tables.
func (w *writes) createTables(ctx context.Context) error {
	inMuster := []string{"DROP BASE IF EXISTS " + w.muster.Base, "CREATE BASE " + w.muster.Base}
	var inPeers []string
	for _, t := range writtenTables {
		inMuster = append(inMuster, t.inMuster...)
		inPeers = append(inPeers, "DROP TABLE IF EXISTS "+t.name+"{ ~  SYNC}", "CREATE TABLE "+t.name+" "+t.inPeers)
	}
	for _, p := range []*python{w.duck, w.house} {
		if _, err := p.run(append(inPeers, checkpoint)...); err != nil {
			return err
		}
	}
	if err := w.muster.Run(ctx, inMuster...); err != nil {
		return err
	}
	if err := w.muster.settle(ctx); err != nil {
		return err
	}
	var err error
	w.idle, err = w.muster.idleShare(time.Second)
	return err
}

// checkpoint has DuckDB move its log into its tables, as Muster does in the background.
const checkpoint = "{CHECKPOINT ~ }"

func (w *writes) loadBothNights(ctx context.Context, format string) error {
	if err := w.createTables(ctx); err != nil {
		return err
	}
	for _, t := range writtenTables {
		for night, statements := range [][]string{{"INSERT INTO " + t.name + " SELECT * FROM FILE"}, t.again} {
			file := quoted(w.file(t, night, format))
			name := fmt.Sprintf("COPY of %s from %s, %s night", strings.Replace(t.name, "purchase", "events", 1), format, []string{"first", "second"}[night])
			load := func() error {
				return w.muster.command(ctx, "query", "--base", w.muster.Base, "-c", "COPY "+t.name+" FROM "+file)
			}
			err := w.measure(ctx, name, t, load, func(p *python) (time.Duration, error) {
				inPeer := slices.Clone(statements)
				for i := range inPeer {
					inPeer[i] = strings.ReplaceAll(p.says.choose(inPeer[i]), "FILE", p.says.choose("{ ~ file(}")+file+p.says.choose("{ ~ )}"))
				}
				return p.run(append(inPeer, checkpoint)...)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *writes) updateAndDelete(ctx context.Context) error {
	const (
		change = " ltv = ltv + 1, city = 'moved' WHERE age >= 48"
		remove = "DELETE FROM purchase WHERE category = 'cat_0'"
	)
	statement := func(name string, t *writtenTable, inMuster, inPeers string) func() error {
		return func() error {
			return w.measure(ctx, name, t, func() error { return w.muster.Run(ctx, inMuster) },
				func(p *python) (time.Duration, error) { return p.run(inPeers, checkpoint) })
		}
	}
	return inOrder(
		statement("UPDATE of half of the contacts", &writtenContacts, "UPDATE contacts SET"+change,
			"{UPDATE contacts SET ~ ALTER TABLE contacts UPDATE}"+change+"{ ~  SETTINGS mutations_sync = 1}"),
		statement("DELETE of a fifth of the events", &writtenOrders, remove, remove),
	)
}

// sendBatches writes a new event for each fourth contact, in batches of two sizes. Each batch is durable before the next is sent.
// DuckDB has no server, and takes them as Arrow, which costs it least.
func (w *writes) sendBatches(ctx context.Context) error {
	events, first := w.contacts/4, w.contacts*ordersPerContact*11/10
	for _, size := range []int{100, 10_000} {
		file := filepath.Join(w.muster.dir, "batches")
		if _, err := w.duck.tell(asked{SQL: w.rowsOf(&writtenOrders, 0, first, events), Export: "csv", File: file}); err != nil {
			return err
		}
		batches, err := batchesOf(file, size)
		if err != nil {
			return err
		}
		send := func() (err error) {
			for i := 0; i < len(batches) && err == nil; i++ {
				err = w.muster.Send(ctx, "events/purchase", batches[i])
			}
			return err
		}
		name := fmt.Sprintf("%s events in batches of %s", results.Number(float64(events)), results.Number(float64(size)))
		err = w.measure(ctx, name, &writtenOrders, send, func(p *python) (all time.Duration, _ error) {
			for i, batch := range batches {
				insert := asked{SQL: "INSERT INTO purchase FORMAT CSVWithNames\n" + string(batch)}
				if p == w.duck {
					insert = asked{SQL: "INSERT INTO purchase FROM arrow_file", Arrow: file}
					rows := w.rowsOf(&writtenOrders, 0, first+i*size, min(size, events-i*size))
					if _, err := p.tell(asked{SQL: rows, Export: "arrow", File: file}); err != nil {
						return 0, err
					}
				}
				t, err := p.tell(insert)
				if err != nil {
					return 0, err
				}
				all += t.took()
			}
			took, err := p.run(checkpoint)
			return all + took, err
		})
		if err != nil {
			return err
		}
		first += events
	}
	return nil
}

// batchesOf cuts a CSV file whose cells have no line breaks. Each batch has the header.
func batchesOf(file string, size int) (batches [][]byte, _ error) {
	all, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	lines := slices.Collect(bytes.Lines(all))
	for some := range slices.Chunk(lines[1:], size) {
		batches = append(batches, slices.Concat(lines[0], bytes.Join(some, nil)))
	}
	return batches, nil
}

// measure has each database make one change, and fails unless the table is then the same in all.
func (w *writes) measure(ctx context.Context, name string, t *writtenTable, inMuster func() error, inPeer func(*python) (time.Duration, error)) error {
	progress(name)
	took, err := w.muster.costUntilQuiet(ctx, inMuster)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	w.table.Set(name, w.muster.name(), bench.Milliseconds(took.processor)-w.idle*bench.Milliseconds(took.elapsed))
	want, err := w.muster.rows(ctx, t.check)
	if err != nil {
		return err
	}
	for _, p := range []*python{w.duck, w.house} {
		took, err := inPeer(p)
		if err == nil {
			err = checkTable(ctx, p, t, want)
		}
		if err != nil {
			return fmt.Errorf("%s: %s: %w", name, p.name(), err)
		}
		w.table.Set(name, p.name(), bench.Milliseconds(took))
	}
	return nil
}

func checkTable(ctx context.Context, p peer, t *writtenTable, inMuster answer) error {
	q := sqlOf(t.name, t.check)
	got, _, _, err := p.ask(ctx, &q, atClock)
	if err == nil && !got.agrees(inMuster, &q) {
		return fmt.Errorf("%s is answered with %q, but by Muster with %q", t.check, got, inMuster)
	}
	return err
}
