package flightd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
)

// wayIn is a manner in which rows reach a base.
type wayIn struct {
	name   string
	covers []string // routes by their names in OpenAPI, statements by theirs in JSON, and kinds of sources
	tables []table

	open func(*contract) // may be nil
	// send returns all that the caller is told in the body of the answer, or for a source the figures that it has added to SHOW SOURCES.
	// That begins with "failed" if the request has.
	send func(*contract, []row) string

	manyRows     int // how many rows it takes to make a request several writes; 0 if a request has one row
	memory       memoryRule
	retries      bool // its client sends a request again that was refused memory
	onlyExisting bool // it creates neither contacts nor columns
}

// memoryRule is what keeps the requests of a way within the server's memory.
type memoryRule int

const (
	boundedText    memoryRule = iota // a request has a bounded length
	pool                             // its rows reserve from the node's pool as they are decoded
	shareOfSources                   // it waits for the share that all sources have
)

// writeNoRows are the routes and the statements that put no rows into contacts, events, objects or look-ups.
var writeNoRows = slices.Concat(
	named("statement", "delete_contact delete_contacts delete_events delete_object delete_lookup subscription"),
	named("route", "deleteContact login complete splitScript check prepare unprepare getMemberships setLogLevel operate backup backupToStore restoreBase forgetStore"),
	named("route", "fillList fillSegment"), // values of a list, and members that exist
)

func named(kind, names string) (all []string) {
	for name := range strings.FieldsSeq(names) {
		all = append(all, kind+" "+name)
	}
	return all
}

var (
	allTables  = []table{contacts, visits, pets, shops}
	ofContacts = []table{contacts, visits, pets}
)

func waysIn() []wayIn {
	ways := []wayIn{
		{name: "HTTP batch", covers: named("route", "storeContacts storeEvents storeObjects storeLookupRows"), tables: allTables,
			send: (*contract).postBatch, manyRows: beyondOneBatch, memory: pool},
		{name: "PATCH", covers: named("route", "patchContact"), tables: []table{contacts}, send: (*contract).patch},
		{name: "COPY", tables: allTables, send: (*contract).copyFile, manyRows: beyondOneBatch, memory: pool, retries: true,
			covers: append(named("route", "fitSchema openLoad advanceLoad keepLoad endLoad tryLoad compareRows findContacts findSuppressed"), "statement copy_from")},
		{name: "COPY of an upload", covers: named("route", "copyFile"), tables: []table{contacts, visits},
			send: (*contract).copyUpload, manyRows: beyondOneBatch, memory: pool, retries: true},
		{name: "Flight SQL ingest", tables: allTables, send: (*contract).ingest, manyRows: beyondOneBatch, memory: pool},
		{name: "plain Flight", tables: []table{visits}, send: (*contract).putAtPath, manyRows: beyondOneBatch, memory: pool},
		// The last that draws on the pool: its refusal leaves a claim of the base, which keeps reservesFirst from taking the whole pool.
		{name: "COPY FROM STDIN", tables: allTables, send: (*contract).copyStdin, manyRows: beyondOneBatch, memory: pool},
		{name: "tracking batch", tables: []table{contacts, visits}, open: (*contract).openTracking, send: (*contract).trackBatch,
			manyRows: beyondOneBatch, memory: shareOfSources,
			covers: append(named("route", "trackingBatch trackingImport trackingB trackingBeacon"), "source tracking")},
		{name: "tracking message", tables: []table{contacts, visits}, open: (*contract).openTracking, send: (*contract).trackOne, memory: shareOfSources,
			covers: named("route", "trackingIdentify trackingI trackingTrack trackingT trackingPage trackingP trackingScreen trackingS trackingGroup trackingG trackingAlias trackingA")},
		{name: "webhook", covers: []string{"route postWebhook", "source webhook"}, tables: ofContacts,
			open: (*contract).openWebhook, send: (*contract).postWebhook, manyRows: beyondOneBatch, memory: shareOfSources},
		{name: "Kafka", covers: []string{"source kafka"}, tables: ofContacts, open: (*contract).openTopic, send: (*contract).produce, memory: shareOfSources},
	}
	for _, p := range protocols() {
		ways = append(ways, wayIn{
			name: p.name, covers: append(named("statement", "upsert track upsert_object upsert_lookup"), p.covers...), tables: allTables,
			send: func(c *contract, rows []row) string { return p.run(c, c.statementOf(rows[0])) },
		}, wayIn{
			name: "UPDATE, " + p.name, covers: named("statement", "update"), tables: []table{contacts}, onlyExisting: true,
			send: func(c *contract, rows []row) string {
				c.local(fmt.Sprintf("UPSERT CONTACT '%s' SET known = TRUE", rows[0].contact))
				return p.run(c, fmt.Sprintf("UPDATE contacts SET %s WHERE id = '%s'", assignments(rows[0]), rows[0].contact))
			},
		}, wayIn{
			name: "INSERT, " + p.name, covers: named("statement", "insert"), tables: []table{contacts, visits}, onlyExisting: true,
			send: func(c *contract, rows []row) string { return p.run(c, c.insertOf(rows[0])) },
		}, wayIn{
			name: "UPDATE FROM, " + p.name, covers: named("statement", "update"), tables: []table{contacts}, onlyExisting: true,
			send: func(c *contract, rows []row) string {
				c.local(fmt.Sprintf("UPSERT CONTACT '%s' SET known = TRUE", rows[0].contact))
				return p.run(c, fmt.Sprintf("UPDATE contacts SET %s FROM (VALUES ('%s')) v (k) WHERE id = k", assignments(rows[0]), rows[0].contact))
			},
		}, wayIn{
			name: "a send, " + p.name, covers: named("statement", "track_contacts"), tables: []table{visits}, onlyExisting: true,
			send: func(c *contract, rows []row) string {
				r := row{rows[0].contact, maps.Clone(rows[0].cells)}
				c.sent++
				id := strings.Trim(cmp.Or(r.cells["ref"], strconv.Itoa(c.sent)), `"`)
				delete(r.cells, "ref")
				if _, isNew := r.cells["amount"]; isNew {
					c.local("TRACK visit FOR 'first' (amount = 16)")
				}
				c.local(fmt.Sprintf("UPSERT CONTACT '%s' SET known = TRUE", r.contact))
				return p.run(c, fmt.Sprintf("TRACK visit FOR contacts WHERE id = '%s' ID '%s' (%s) AGAIN", r.contact, id, assignments(r)))
			},
		})
	}
	return ways
}

// wayToMerge is a manner in which a caller has two contacts merged.
type wayToMerge struct {
	name   string
	covers []string
	merge  func(c *contract, from, into string) string
}

func waysToMerge() []wayToMerge {
	ways := []wayToMerge{{"route", named("route", "mergeContact"), func(c *contract, from, into string) string {
		return c.request("POST", "/v1/bases/shop/contacts/"+into+"/merge", "application/json", c.token, `{"from": "`+from+`"}`)
	}}}
	for _, p := range protocols() {
		ways = append(ways, wayToMerge{p.name, named("statement", "merge_contact"), func(c *contract, from, into string) string {
			return p.run(c, fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", from, into))
		}})
	}
	return ways
}

// Statements.

// manner is a way of sending a statement.
type manner struct {
	name   string
	covers []string
	run    func(c *contract, statement string) string
}

func protocols() []manner {
	return []manner{
		{"statement over HTTP", named("route", "query"), func(c *contract, statement string) string {
			return c.request("POST", "/v1/query?base=shop", "text/plain", c.token, statement)
		}},
		{"prepared over HTTP", named("route", "execute"), func(c *contract, statement string) string {
			told := c.request("POST", "/v1/statements?base=shop", "text/plain", c.token, statement)
			var prepared struct{ ID string }
			if json.Unmarshal([]byte(told), &prepared) != nil {
				return told
			}
			return c.request("POST", "/v1/statements/"+prepared.ID, "application/json", c.token, "{}")
		}},
		{"Flight SQL query", nil, func(c *contract, statement string) string {
			got, _ := c.overFlight(statement)
			return got.told()
		}},
		{"Flight SQL update", nil, func(c *contract, statement string) string {
			return c.withTrailers(func(ctx context.Context, trailers grpc.CallOption) error {
				// Arrow's ExecuteUpdate does not wait for the trailers.
				stream, err := c.Client.Client.DoPut(ctx, trailers)
				c.must(err)
				_ = stream.Send(&flight.FlightData{FlightDescriptor: &flight.FlightDescriptor{Type: flight.DescriptorCMD, Cmd: []byte(statement)}})
				for err = stream.CloseSend(); err == nil; {
					_, err = stream.Recv()
				}
				if errors.Is(err, io.EOF) {
					return nil
				}
				return err
			})
		}},
		{"statement over PostgreSQL", nil, func(c *contract, statement string) string {
			return c.askPostgres("shop", simpleQuery, "SET muster.dialect = muster; "+statement).told() // the other rounds what it assigns
		}},
	}
}

func (r reply) told() string {
	if r.outcome != done {
		return failed + ": " + r.text
	}
	return r.text
}

func assignments(r row) string {
	var all []string
	for _, column := range r.columns() {
		all = append(all, column+" = "+strings.ReplaceAll(r.cells[column], `"`, "'"))
	}
	return strings.Join(all, ", ")
}

func (c *contract) statementOf(r row) string {
	c.sent++
	switch c.table {
	case visits:
		return fmt.Sprintf("TRACK visit FOR '%s' (%s)", r.contact, assignments(r))
	case pets:
		return fmt.Sprintf("UPSERT OBJECT pet 'p%d' FOR '%s' (%s)", c.sent, r.contact, assignments(r))
	case shops:
		return fmt.Sprintf("UPSERT LOOKUP store '%s' (%s)", r.contact, assignments(r))
	}
	return fmt.Sprintf("UPSERT CONTACT '%s' SET %s", r.contact, assignments(r))
}

func (c *contract) insertOf(r row) string {
	var values []string
	for _, column := range r.columns() {
		values = append(values, strings.ReplaceAll(r.cells[column], `"`, "'"))
	}
	rest := fmt.Sprintf("%s) VALUES ('%s', %s) ON CONFLICT", strings.Join(r.columns(), ", "), r.contact, strings.Join(values, ", "))
	if c.table == contacts {
		return "INSERT INTO contacts (id, " + rest + " (id) DO UPDATE SET " + assignments(r)
	}
	if _, isNew := r.cells["amount"]; isNew {
		c.local("TRACK visit FOR 'first' (amount = 16)")
	}
	return "INSERT INTO visit (contact, " + rest + " DO NOTHING"
}

// Batches and files.

const visitTime = `"2026-01-02T03:04:05Z"`

// whole returns rows with the columns that name their contacts, times and ids.
func (c *contract) whole(rows []row) []row {
	out := make([]row, len(rows))
	for i, r := range rows {
		c.sent++
		cells, contact, own := maps.Clone(r.cells), strconv.Quote(r.contact), fmt.Sprintf(`"r%d"`, c.sent)
		switch c.table {
		case contacts:
			cells["id"] = contact
		case shops:
			cells["site"] = contact
		case pets:
			cells["contact"], cells["id"] = contact, own
		case visits:
			cells["contact"], cells["time"] = contact, visitTime
			if cells["ref"] == "" {
				cells["ref"] = own
			}
		}
		out[i] = row{r.contact, cells}
	}
	return out
}

func (r row) json() string {
	var members []string
	for _, column := range r.columns() {
		members = append(members, `"`+column+`":`+r.cells[column])
	}
	return "{" + strings.Join(members, ",") + "}"
}

func joinJSON(rows []row, separator string) string {
	objects := make([]string, len(rows))
	for i, r := range rows {
		objects[i] = r.json()
	}
	return strings.Join(objects, separator)
}

func csvOf(rows []row) string {
	var text strings.Builder
	columns := rows[0].columns()
	text.WriteString(strings.Join(columns, ",") + "\n")
	for _, r := range rows {
		cells := make([]string, len(columns))
		for i, column := range columns {
			cells[i] = strings.Trim(r.cells[column], `"`)
		}
		text.WriteString(strings.Join(cells, ",") + "\n")
	}
	return text.String()
}

// request returns the body of the answer, and none of its headers.
func (c *contract) request(method, path, contentType, secret, body string) string {
	req, _ := http.NewRequestWithContext(c.ctx, method, c.web.URL+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+secret)
	req.Header.Set("Content-Type", contentType)
	res, err := c.web.Client().Do(req)
	if err != nil {
		return failed + ": " + err.Error()
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return failed + ": " + string(text)
	}
	return string(text)
}

func (c *contract) postBatch(rows []row) string {
	path := map[table]string{contacts: "contacts", visits: "events/visit", pets: "objects/pet", shops: "lookups/store"}[c.table]
	return c.request("POST", "/v1/bases/shop/"+path, "application/x-ndjson", c.token, joinJSON(c.whole(rows), "\n"))
}

func (c *contract) patch(rows []row) string {
	return c.request("PATCH", "/v1/bases/shop/contacts/"+rows[0].contact, "application/json", c.token, rows[0].json())
}

func (c *contract) copyFile(rows []row) string {
	path := filepath.Join(c.TempDir(), "rows.csv")
	c.must(os.WriteFile(path, []byte(csvOf(c.whole(rows))), 0o600))
	text := fmt.Sprintf("COPY %s FROM '%s'", c.table, path)
	stmt, err := parse.Statement(text)
	c.must(err)
	to, err := client.Open(client.Config{URL: c.web.URL, Token: c.token})
	c.must(err)
	report, err := load.Copy(c.ctx, load.Config{Client: to, Base: "shop", Text: text, Stmt: stmt.(*ast.CopyFrom), Progress: noProgress{}})
	if err != nil {
		return failed + ": " + err.Error()
	}
	return report.String()
}

type noProgress struct{}

func (noProgress) Update(_, _, _ int64) {}
func (noProgress) Done()                {}

func (c *contract) copyUpload(rows []row) string {
	statement := url.QueryEscape(fmt.Sprintf("COPY %s FROM 'rows.csv'", c.table))
	told := c.request("POST", "/v1/bases/shop/copy?statement="+statement, "application/octet-stream", c.token, csvOf(c.whole(rows)))
	if strings.Contains(told, `"error":`) {
		return failed + ": " + told
	}
	return told
}

func (c *contract) copyStdin(rows []row) string {
	rows = c.whole(rows)
	statement := fmt.Sprintf(`COPY %s ("%s") FROM STDIN (FORMAT csv, HEADER)`, c.table, strings.Join(rows[0].columns(), `", "`))
	return c.askPostgres("shop", func(ctx context.Context, conn *pgconn.PgConn, text string) (string, error) {
		_, err := conn.CopyFrom(ctx, strings.NewReader(csvOf(rows)), text)
		return "", err
	}, statement).told()
}

// recordOf gives each column the type that a data frame would have.
func (c *contract) recordOf(rows []row) arrow.Record {
	var columns []any
	for _, column := range rows[0].columns() {
		cells := make([]string, len(rows))
		for i, r := range rows {
			cells[i] = r.cells[column]
		}
		kind := intType
		if cells[0][0] == '"' {
			kind = textType
		} else if _, decimals, ok := strings.Cut(cells[0], "."); ok && len(decimals) <= 2 {
			kind = &arrow.Decimal128Type{Precision: 18, Scale: 2}
		} else if ok {
			kind = arrow.PrimitiveTypes.Float64
		}
		columns = append(columns, column, kind, "["+strings.Join(cells, ",")+"]")
	}
	return c.record(columns...)
}

// withTrailers is for the calls of Flight SQL whose answer is only a count.
func (c *contract) withTrailers(call func(context.Context, grpc.CallOption) error) string {
	ctx, cancel := c.loggedIn()
	defer cancel()
	var trailers metadata.MD
	err := call(ctx, grpc.Trailer(&trailers))
	return replyOf(strings.Join(trailers.Get(warningTrailer), "\n"), err).told()
}

func (c *contract) ingest(rows []row) string {
	rec := c.recordOf(c.whole(rows))
	reader, _ := array.NewRecordReader(rec.Schema(), []arrow.Record{rec})
	return c.withTrailers(func(ctx context.Context, trailers grpc.CallOption) error {
		options := &flightsql.ExecuteIngestOpts{Table: string(c.table), TableDefinitionOptions: appendMode, Options: map[string]string{"muster-on-error": "skip"}}
		_, err := c.ExecuteIngest(ctx, reader, options, trailers)
		return err
	})
}

func (c *contract) putAtPath(rows []row) string {
	ctx, cancel := c.loggedIn()
	defer cancel()
	rec := c.recordOf(c.whole(rows))
	stream, err := c.Client.Client.DoPut(ctx)
	c.must(err)
	w := flight.NewRecordWriter(stream, ipc.WithSchema(rec.Schema()))
	w.SetFlightDescriptor(&flight.FlightDescriptor{Type: flight.DescriptorPATH, Path: []string{string(c.table)}})
	_, _, _ = w.Write(rec), w.Close(), stream.CloseSend() // their errors come again with the answer
	result, err := stream.Recv()
	return replyOf(string(result.GetAppMetadata()), err).told()
}

// Sources.

func (c *contract) createSource(definition string) {
	c.key = regexp.MustCompile(`msk_\w+`).FindString(c.local("CREATE SOURCE s " + definition))
}

// figures returns the row of SHOW SOURCES.
func (c *contract) figures() (all map[string]any) {
	text := c.request("POST", "/v1/query?base=shop&format=ndjson", "text/plain", c.token, "SHOW SOURCES")
	c.must(json.NewDecoder(strings.NewReader(text)).Decode(&all))
	return all
}

// counted returns the answer to a request, and what it has added to each figure.
func (c *contract) counted(request func() string) string {
	before := c.figures()
	told := request()
	for name, figure := range c.figures() {
		now, _ := figure.(float64)
		was, _ := before[name].(float64)
		if now != was {
			told += fmt.Sprintf(" %s=%v", name, now-was)
		}
	}
	return told
}

func (c *contract) openTracking() { c.createSource("TRACKING") }

func (c *contract) messageOf(r row) string {
	c.sent++
	if c.table == contacts {
		return fmt.Sprintf(`{"type":"identify","userId":%q,"messageId":"m%d","traits":%s}`, r.contact, c.sent, r.json())
	}
	r.cells = maps.Clone(r.cells)
	if r.cells["ref"] == "" {
		r.cells["ref"] = fmt.Sprintf(`"r%d"`, c.sent)
	}
	return fmt.Sprintf(`{"type":"track","event":"visit","userId":%q,"messageId":%s,"properties":%s}`, r.contact, r.cells["ref"], r.json())
}

func (c *contract) trackBatch(rows []row) string {
	messages := make([]string, len(rows))
	for i, r := range rows {
		messages[i] = c.messageOf(r)
	}
	return c.postToSource("/v1/batch", `{"batch":[`+strings.Join(messages, ",")+`]}`)
}

func (c *contract) trackOne(rows []row) string {
	return c.postToSource(map[table]string{contacts: "/v1/identify", visits: "/v1/track"}[c.table], c.messageOf(rows[0]))
}

func (c *contract) postToSource(path, body string) string {
	return c.counted(func() string { return c.request("POST", path, "application/json", c.key, body) })
}

func (c *contract) openWebhook() { c.createSource(fmt.Sprintf("WEBHOOK INTO %s (*)", c.table)) }

func (c *contract) postWebhook(rows []row) string {
	return c.postToSource("/v1/sources/s", "["+joinJSON(c.whole(rows), ",")+"]")
}

// Each table has a topic of its name.
func (c *contract) openTopic() {
	c.createSource(fmt.Sprintf("FROM 'kafka://%s/%s' INTO %[2]s (*)", c.brokers.ListenAddrs()[0], c.table))
}

func (c *contract) produce(rows []row) string {
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.brokers.ListenAddrs()...), kgo.DisableClientMetrics(), kgo.ProducerLinger(0))
	c.must(err)
	defer producer.Close()
	return c.counted(func() string {
		before := c.figures()["received"]
		c.must(producer.ProduceSync(c.ctx, &kgo.Record{Topic: string(c.table), Value: []byte(c.whole(rows)[0].json())}).FirstErr())
		if !fixture.Eventually(func() bool { return c.figures()["received"] != before }) {
			return fmt.Sprint(failed, ": the record is not read: ", c.figures())
		}
		return ""
	})
}
