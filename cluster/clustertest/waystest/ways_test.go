package waystest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"github.com/jackc/pgx/v5/pgconn"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/load"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
)

// ways return, for a new base, the function that delivers a night to it. That answers each question from the night's data, and does
// nothing else for a correction: one that is dropped without a question is missing in the end.
var ways = map[string]func(*base) func(night){
	"copy": byCopy, "batch": byBatch, "source": bySource, "insert": byInsert, "postgresql": byPostgreSQL, "flight": byFlight,
}

// deleteCorrected is the answer "these rows are corrections", for the ways that cannot replace an event.
func (b *base) deleteCorrected(n night) {
	if len(n.corrected) == 0 {
		b.t.Fatal("a question about a night without corrections")
	}
	for _, p := range n.corrected {
		b.do(fmt.Sprintf("DELETE FROM purchase WHERE time = '%s'", instant(p.Time)))
	}
	b.questions++
}

// storeAnswer runs the statement of an answer that the type remembers.
func (b *base) storeAnswer(statement string) {
	if b.questions > 0 {
		b.t.Fatalf("the question comes again after %s", statement)
	}
	b.do(statement)
	b.questions++
}

func jsonLines[Row any](rows []Row) []byte {
	var text bytes.Buffer
	for _, row := range rows {
		_ = json.NewEncoder(&text).Encode(row)
	}
	return text.Bytes()
}

func (t table) csv() []byte {
	text := []byte(strings.Join(t.columns, ",") + "\n")
	for _, row := range t.rows {
		for _, value := range row {
			text = fmt.Appendf(text, "%v,", value)
		}
		text[len(text)-1] = '\n'
	}
	return text
}

func (t table) jsonLines() []byte {
	objects := make([]map[string]any, len(t.rows))
	for i, row := range t.rows {
		objects[i] = map[string]any{}
		for k, column := range t.columns {
			objects[i][column] = row[k]
		}
	}
	return jsonLines(objects)
}

type noProgress struct{}

func (noProgress) Update(_, _, _ int64) {}
func (noProgress) Done()                {}

func questionOf(err error) *diag.Question {
	if remote, ok := errors.AsType[*client.ServerError](err); ok {
		return remote.Question
	}
	if local, ok := errors.AsType[*diag.Error](err); ok {
		return local.Question
	}
	return nil
}

func byCopy(b *base) func(night) {
	copyFile := func(target, name string, content []byte, rest string) error {
		path := filepath.Join(b.t.TempDir(), name)
		b.check(os.WriteFile(path, content, 0o600))
		text := fmt.Sprintf("COPY %s FROM '%s' %s", target, path, rest)
		stmt, err := parse.Statement(text)
		b.check(err)
		_, err = load.Copy(b.t.Context(), load.Config{Client: b.client, Base: b.name, Text: text, Stmt: stmt.(*ast.CopyFrom), Progress: noProgress{}})
		return err
	}
	return func(n night) {
		b.check(copyFile("contacts", "profiles.csv", profileTable(n.withLateVersions()).csv(), "WITH (time = 'updated_at')"))
		b.check(copyFile("contacts", "outdated.csv", profileTable(n.outdated).csv(), "WITH (time = 'updated_at')"))
		b.check(copyFile("line", "orders.ndjson", jsonLines(n.orders), "WITH (each = 'items')"))
		b.check(copyFile("visit", "visits.csv", visitTable(n.visits).csv(), ""))
		for _, t := range n.choiceTables(false) {
			b.check(copyFile(t.name, "choices.csv", t.csv(), "ON ERROR SKIP"))
		}
		before := b.content()
		err := copyFile("purchase", "purchases.csv", purchaseTable(n.purchases).csv(), "")
		if q := questionOf(err); q != nil {
			b.holds("after a refused COPY", before)
			i := slices.IndexFunc(q.Answers, func(a diag.Answer) bool { return a.Name == "corrected" })
			if i < 0 || len(n.corrected) == 0 {
				b.t.Fatalf("%d rows are corrected, and the question is %+v", len(n.corrected), q)
			}
			b.storeAnswer(q.Answers[i].Statement)
			err = copyFile("purchase", "purchases.csv", purchaseTable(n.purchases).csv(), "")
		}
		b.check(err)
	}
}

func (b *base) post(path, key string, body []byte) (status int, answer []byte) {
	r, err := http.NewRequestWithContext(b.t.Context(), http.MethodPost, b.http+path, bytes.NewReader(body))
	b.check(err)
	r.Header.Set("Content-Type", "application/x-ndjson")
	if key != "" {
		r.Header.Set("Authorization", "Bearer "+key)
	}
	response, err := http.DefaultClient.Do(r)
	b.check(err)
	defer response.Body.Close()
	answer, err = io.ReadAll(response.Body)
	b.check(err)
	return response.StatusCode, answer
}

func byBatch(b *base) func(night) {
	send := func(path string, rows []byte) (asks bool) {
		status, answer := b.post("/v1/bases/"+b.name+path, "", rows)
		var result intake.Result
		b.check(json.Unmarshal(answer, &result))
		if asks = len(result.Questions) > 0; !asks && (status != http.StatusOK || result.Rejected > 0) {
			b.t.Fatalf("%s: %d %s", path, status, answer)
		}
		return asks
	}
	mustSend := func(path string, rows []byte) {
		if len(rows) > 0 && send(path, rows) {
			b.t.Fatalf("%s has a question", path)
		}
	}
	return func(n night) {
		mustSend("/contacts?time=updated_at", jsonLines(n.profiles))
		mustSend("/contacts?time=updated_at", jsonLines(n.outdated))
		mustSend("/events/line?each=items", jsonLines(n.orders))
		mustSend("/events/visit", visitTable(n.visits).jsonLines())
		for _, t := range n.choiceTables(false) {
			path := map[string]string{"contacts": "/contacts", "goodbye": "/events/goodbye"}[t.name]
			if status, answer := b.post("/v1/bases/"+b.name+path, "", t.jsonLines()); status != http.StatusUnprocessableEntity {
				b.t.Fatalf("%s: %d %s", path, status, answer)
			}
		}
		if send("/events/purchase", jsonLines(n.purchases)) {
			b.deleteCorrected(n)
			mustSend("/events/purchase", jsonLines(n.purchases))
		}
	}
}

func bySource(b *base) func(night) {
	keys := map[string]string{}
	for _, s := range [][2]string{
		{"profiles", "contacts (id = id, email = email, plan = plan, updated_at = updated_at) WITH (time = updated_at)"},
		{"orders", `line (contact = contact, time = time, event_id = event_id, "items.sku" = items.sku, "items.price" = items.price) WITH (each = 'items')`},
		{"purchases", "purchase (contact = contact, time = time, event_id = event_id, amount = amount)"},
		{"visits", "visit (contact BY email = email, time = time, event_id = event_id, pages = pages)"},
		{"bad_contacts", "contacts (id = id, blocked = blocked, age = age)"},
		{"bad_goodbye", "goodbye (contact = contact, time = time, age = age)"},
	} {
		keys[s[0]] = regexp.MustCompile(`msk_\w+`).FindString(b.do("CREATE SOURCE " + s[0] + " WEBHOOK INTO " + s[1]))
	}
	send := func(source string, records []byte) {
		if len(records) == 0 {
			return
		}
		if status, answer := b.post("/v1/sources/"+source, keys[source], records); status != http.StatusOK {
			b.t.Fatalf("the source %s has stopped: %d %s", source, status, answer)
		}
	}
	return func(n night) {
		send("visits", jsonLines(n.visits)) // those of new people wait for them
		send("profiles", jsonLines(n.profiles))
		b.do("RESEND PARKED OF SOURCE visits")
		for _, t := range n.choiceTables(false) {
			send("bad_"+t.name, t.jsonLines())
		}
		send("profiles", jsonLines(n.outdated))
		send("orders", jsonLines(n.orders))
		send("purchases", jsonLines(n.purchases))
		if strings.Contains(b.do("SHOW PARKED OF SOURCE purchases"), "event_id_conflict") {
			b.deleteCorrected(n)
			b.do("RESEND PARKED OF SOURCE purchases")
		}
		for source := range keys {
			if parked := b.do("SHOW PARKED OF SOURCE " + source); parked != "" && !strings.HasPrefix(source, "bad_") {
				b.t.Fatalf("the source %s has parked %s", source, parked)
			}
		}
	}
}

func byInsert(b *base) func(night) {
	insert := func(t table, rest string) error {
		var rows []string
		for _, row := range t.rows {
			values := make([]string, len(row))
			for i, value := range row {
				values[i] = strings.ReplaceAll(fmt.Sprintf("%#v", value), `"`, "'")
			}
			rows = append(rows, "("+strings.Join(values, ", ")+")")
		}
		_, err := b.try(fmt.Sprintf(`INSERT INTO %s ("%s") VALUES %s %s`, t.name, strings.Join(t.columns, `", "`), strings.Join(rows, ", "), rest))
		return err
	}
	return func(n night) {
		b.check(insert(profileTable(n.profiles), "ON CONFLICT (id) DO UPDATE SET email = excluded.email, plan = excluded.plan, updated_at = excluded.updated_at"))
		b.check(insert(lineTable(n.orders), ""))
		b.check(insert(visitTable(n.visits), ""))
		for _, t := range n.choiceTables(true) {
			b.check(insert(t, map[string]string{"contacts": "ON CONFLICT (id) DO UPDATE SET blocked = excluded.blocked"}[t.name]))
		}
		err := insert(purchaseTable(n.purchases), "")
		if questionOf(err) != nil {
			b.deleteCorrected(n)
			err = insert(purchaseTable(n.purchases), "")
		}
		b.check(err)
	}
}

func byPostgreSQL(b *base) func(night) {
	conn, err := pgconn.Connect(b.t.Context(), fmt.Sprintf("postgres://test@%s/%s?sslmode=disable", b.postgres, b.name))
	b.check(err)
	b.t.Cleanup(func() { conn.Conn().Close() })
	copyIn := func(t table, options ...string) error {
		text := fmt.Sprintf("COPY %s FROM STDIN (%s)", t.name, strings.Join(append(options, "FORMAT csv", "HEADER"), ", "))
		_, err := conn.CopyFrom(b.t.Context(), bytes.NewReader(t.csv()), text)
		return err
	}
	return func(n night) {
		b.check(copyIn(profileTable(n.withLateVersions()), "TIME 'updated_at'"))
		b.check(copyIn(profileTable(n.outdated), "TIME 'updated_at'"))
		for _, t := range append(n.choiceTables(true), lineTable(n.orders), visitTable(n.visits)) {
			b.check(copyIn(t))
		}
		err := copyIn(purchaseTable(n.purchases))
		const corrected = "ALTER EVENT purchase WITH (rows = 'corrected')"
		if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && strings.Contains(refusal.Hint, corrected) && len(n.corrected) > 0 {
			b.storeAnswer(corrected)
			err = copyIn(purchaseTable(n.purchases))
		}
		b.check(err)
	}
}

func (t table) record() arrow.Record {
	fields := make([]arrow.Field, len(t.columns))
	for i, name := range t.columns {
		fields[i] = arrow.Field{Name: name, Type: arrow.BinaryTypes.String}
		if _, isInt := t.rows[0][i].(int); isInt {
			fields[i].Type = arrow.PrimitiveTypes.Int64
		}
	}
	builder := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	for _, row := range t.rows {
		for i, value := range row {
			_ = builder.Field(i).AppendValueFromString(fmt.Sprint(value))
		}
	}
	return builder.NewRecord()
}

func byFlight(b *base) func(night) {
	flight, err := flightsql.NewClient(b.flight, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()))
	b.check(err)
	b.t.Cleanup(func() { flight.Close() })
	mode := &flightsql.TableDefinitionOptions{
		IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionFail, IfExists: flightsql.TableDefinitionOptionsTableExistsOptionAppend,
	}
	ingest := func(t table, headers ...string) error {
		if len(t.rows) == 0 {
			return nil
		}
		record := t.record()
		rows, err := array.NewRecordReader(record.Schema(), []arrow.Record{record})
		b.check(err)
		ctx := metadata.AppendToOutgoingContext(b.t.Context(), append(headers, "base", b.name)...)
		_, err = flight.ExecuteIngest(ctx, rows, &flightsql.ExecuteIngestOpts{Table: t.name, TableDefinitionOptions: mode})
		return err
	}
	return func(n night) {
		b.check(ingest(profileTable(n.profiles), "muster-time", "updated_at"))
		b.check(ingest(profileTable(n.outdated), "muster-time", "updated_at"))
		b.check(ingest(lineTable(n.orders)))
		b.check(ingest(visitTable(n.visits)))
		for _, t := range n.choiceTables(false) {
			b.check(ingest(t, "muster-on-error", "skip"))
		}
		err := ingest(purchaseTable(n.purchases))
		if err != nil && strings.Contains(err.Error(), "DROP ID event_id") {
			b.deleteCorrected(n)
			err = ingest(purchaseTable(n.purchases))
		}
		b.check(err)
	}
}
