package kafka

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/musterdb/muster/cluster/transport/broker"
	"github.com/musterdb/muster/cluster/webhook"
)

const (
	visitSchema = `{"type":"record","name":"Visit","fields":[{"name":"time","type":{"type":"long","logicalType":"timestamp-millis"}},{"name":"page","type":"shop.Page"}]}`
	pageSchema  = `{"type":"record","name":"Page","namespace":"shop","fields":[{"name":"n","type":["null","int"]}]}`
	keySchema   = `{"type":"record","name":"Key","fields":[{"name":"no","type":"int"}]}`
	// As Confluent's converter describes a change event of Debezium.
	envelopeSchema = `{"type":"record","name":"Envelope","namespace":"db.customers","fields":[
		{"name":"before","type":["null",{"type":"record","name":"Value","fields":[{"name":"no","type":"int"},
			{"name":"born","type":["null",{"type":"int","connect.name":"io.debezium.time.Date"}]},
			{"name":"ltv","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2,"connect.name":"org.apache.kafka.connect.data.Decimal"}}]}]},
		{"name":"after","type":["null","Value"]},{"name":"op","type":"string"}]}`
)

// registry answers the two routes of a schema registry's API that a source asks.
type registry struct {
	*httptest.Server
	down     atomic.Bool
	requests atomic.Int64
}

func serveRegistry(t *testing.T) *registry {
	reference := []map[string]any{{"name": "shop.Page", "subject": "shop/page", "version": 3}}
	answers := map[string]map[string]any{
		"/schemas/ids/1":                   {"schema": visitSchema, "references": reference},
		"/subjects/shop%2Fpage/versions/3": {"schema": pageSchema, "subject": "shop/page", "version": 3, "id": 9},
		"/schemas/ids/2":                   {"schema": `"string"`},
		"/schemas/ids/3":                   {"schema": `{}`, "schemaType": "JSON"},
		"/schemas/ids/4":                   {"schema": `syntax = "proto3";`, "schemaType": "PROTOBUF"},
		"/schemas/ids/5":                   {"schema": keySchema, "schemaType": "AVRO"},
		"/schemas/ids/6":                   {"schema": envelopeSchema},
		"/schemas/ids/7":                   {"schema": strings.Repeat(" ", 1<<20) + `"int"`},
	}
	r := &registry{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		r.requests.Add(1)
		user, password, _ := req.BasicAuth()
		answer, known := answers[req.URL.EscapedPath()]
		switch {
		case r.down.Load():
			w.WriteHeader(http.StatusInternalServerError)
		case user != "me" || password != "hunter2":
			w.WriteHeader(http.StatusUnauthorized)
		case req.URL.Path == "/schemas/ids/8":
			http.Redirect(w, req, "/schemas/ids/2", http.StatusTemporaryRedirect)
		case !known:
			http.Error(w, `{"error_code":40403,"message":"Schema not found"}`, http.StatusNotFound)
		default:
			_ = json.NewEncoder(w).Encode(answer)
		}
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *registry) options() string {
	return fmt.Sprintf("registry = '%s', registry_user = 'me', registry_password = 'hunter2'", r.URL)
}

func framed(id byte, data string) string { return "\x00\x00\x00\x00" + string(id) + data }

func TestAvroBehindARegistry(t *testing.T) {
	r := serveRegistry(t)
	f := start(t, alone, r.Listener.Addr().String())
	f.ask("CREATE SOURCE s FROM URL INTO visit (contact = _record.key, time = time, n = page.n) WITH (" + r.options() + ")")
	key := framed(2, "\x06ann")
	f.transact(true,
		kgo.KeyStringRecord(key, framed(1, "\x02\x02\x02")), kgo.KeyStringRecord(key, framed(1, "\x02\x02\x04")), kgo.KeyStringRecord(key, framed(1, "\x02\x02")),
		kgo.KeyStringRecord("bob", framed(3, `{"time":"2026-01-01","page":{"n":3}}`)), kgo.KeyStringRecord(key, framed(4, "\x00")), kgo.KeyStringRecord(key, framed(99, "")))
	r.down.Store(true)
	f.read(0)
	f.until(func() (string, bool) {
		return "no error", strings.Contains(f.ask("SHOW SOURCES"), "the schema registry answers 500")
	})
	r.down.Store(false)
	f.awaitPause(`of the type "PROTOBUF"`)
	f.await("SELECT contact, year(time), n FROM visit ORDER BY n", "ann 1970 1\nann 1970 2\nbob 2026 3")
	f.wantAll(f.ask("SHOW PARKED OF SOURCE s"), "no Avro of its schema")
	f.ask("RESUME SOURCE s")
	f.awaitPause("schema id 99, and the schema registry does not have its schema")
	if strings.Contains(f.ask("SHOW SOURCES"), "hunter2") {
		t.Error("the password is shown")
	}
}

func TestDebeziumInAvro(t *testing.T) {
	r := serveRegistry(t)
	f := start(t, alone, r.Listener.Addr().String())
	f.ask("CREATE SOURCE s FROM URL INTO contacts (*, id = no) WITH (envelope = debezium, " + r.options() + ")")
	insert := func(no string) *kgo.Record {
		return kgo.KeyStringRecord(framed(5, no), framed(6, "\x00\x02"+no+"\x02\x02\x02\x7d\x02c"))
	}
	f.transact(true, insert("\x02"), insert("\x04"), kgo.KeyStringRecord(framed(5, "\x02"), framed(6, "\x00\x00\x02d")))
	f.read(0)
	f.await("SELECT id, born = '1970-01-02', ltv = 1.25 FROM contacts", "2 true true")
	if n := r.requests.Load(); n != 2 {
		t.Errorf("the registry was asked %d times for two schemas", n)
	}
}

func TestARegistryPassesTheGuard(t *testing.T) {
	r := serveRegistry(t)
	f := start(t, alone)
	for options, want := range map[string]string{
		r.options():            "--trigger-hosts " + r.Listener.Addr().String(),
		"registry_user = 'me'": "the option registry",
	} {
		_, err := f.Try(0, "shop", f.withURL("CREATE SOURCE s FROM URL INTO visit WITH ("+options+")"))
		f.wantAll(fmt.Sprint(err), want)
	}
	guard, err := webhook.NewGuard([]string{r.Listener.Addr().String()})
	f.must(err)
	_, err = broker.NewRegistry(map[string]string{"registry": strings.Replace(r.URL, "//", "//me:hunter2@", 1)}, nil, guard)
	f.wantAll(fmt.Sprint(err), "neither a login")
	client, err := broker.NewRegistry(map[string]string{"registry": r.URL, "registry_user": "me"}, map[string]string{"registry_password": "hunter2"}, guard)
	f.must(err)
	defer client.Close()
	for id, want := range map[uint32]string{7: "more than 1 MiB", 8: "answers 307"} {
		_, err := client.Schema(t.Context(), id)
		f.wantAll(fmt.Sprint(err), want)
	}
}
