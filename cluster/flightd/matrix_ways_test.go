package flightd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// way is a frontend and a manner of sending requests through it.
type way struct {
	name string
	send func(request string) (got reply, applies bool)
}

// reply has all that a client was told.
type reply struct{ outcome, text string }

const done, failed, forbidden = "done", "failed", "forbidden"

func (m *matrix) ways() []way {
	statements := func(send func(string) reply) func(string) (reply, bool) {
		return func(request string) (reply, bool) {
			if isRoute(request) {
				return reply{}, false
			}
			return send(request), true
		}
	}
	return []way{
		{"HTTP", m.overHTTP}, {"HTTP, checked and prepared", statements(m.preparedOverHTTP)},
		{"Flight", m.overFlight}, {"Flight, prepared", statements(m.preparedOverFlight)},
		{"PostgreSQL", m.overPostgres(simpleQuery)}, {"PostgreSQL, prepared", m.overPostgres(preparedQuery)},
	}
}

func isRoute(request string) bool { return strings.Fields(request)[1][0] == '/' }

// routeBodies are by the last part of the path.
var routeBodies = map[string]string{"contacts": `{"id": "c7"}`, "c1": `{"age": 36}`, "merge": `{"from": "c7"}`, "uploaded": `{"id": "c1"}`,
	"memberships": `{"ids": ["c1", "c2"]}`, "contacts?by=id": `{"id": "c1"}`, "contacts?triggers=false": `{"id": "c1"}`}

func (m *matrix) overHTTP(request string) (reply, bool) {
	if !isRoute(request) {
		return m.call("POST", "/v1/query?base=shop", request, isWatch(request)), true
	}
	parts := strings.SplitN(request, " ", 3)
	parts = append(parts, routeBodies[path.Base(parts[1])])
	return m.call(parts[0], parts[1], parts[2], strings.Contains(request, "/watch")), true
}

func isWatch(text string) bool { return strings.HasPrefix(text, "WATCH") }

func (m *matrix) preparedOverHTTP(text string) reply {
	checked, got := m.call("POST", "/v1/check?base=shop", text, false), m.call("POST", "/v1/statements?base=shop", text, false)
	var prepared struct{ ID string }
	if json.NewDecoder(strings.NewReader(got.text)).Decode(&prepared); got.outcome == done {
		got = m.call("POST", "/v1/statements/"+prepared.ID, "{}", isWatch(text))
	}
	got.text += checked.text
	return got
}

func (m *matrix) call(method, path, body string, endless bool) reply {
	req, _ := http.NewRequest(method, m.web.URL+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+m.token)
	if strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/json")
	}
	res, err := m.web.Client().Do(req)
	m.must(err)
	defer res.Body.Close()
	var text []byte
	if !endless || res.StatusCode != http.StatusOK {
		text, _ = io.ReadAll(res.Body)
	}
	// A watch is read until it has caught up.
	for lines := bufio.NewScanner(res.Body); endless && !bytes.Contains(text, []byte(`"@progress":{"at"`)) && lines.Scan(); {
		text = append(text, lines.Bytes()...)
	}
	got := reply{failed, fmt.Sprint(string(text), res.Header, res.Trailer)}
	switch res.StatusCode {
	case http.StatusOK:
		got.outcome = done
	case http.StatusForbidden:
		got.outcome = forbidden
	}
	return got
}

func (m *matrix) loggedIn() (context.Context, context.CancelFunc) {
	return context.WithCancel(m.with("authorization", "Bearer "+m.token).ctx)
}

// overFlight also sends what Flight has in the place of two routes.
func (m *matrix) overFlight(request string) (reply, bool) {
	ctx, cancel := m.loggedIn()
	defer cancel()
	switch {
	case request == "POST /v1/bases/shop/contacts":
		return replyOf("", m.uploadContact(ctx)), true
	case request == "GET /v1/statements":
		info, err := m.GetTables(ctx, &flightsql.GetTablesOpts{IncludeSchema: true})
		return m.read(ctx, info, err, false), true
	case isRoute(request):
		return reply{}, false
	}
	info, err := m.Execute(ctx, request)
	return m.read(ctx, info, err, isWatch(request)), true
}

func (m *matrix) preparedOverFlight(text string) reply {
	ctx, cancel := m.loggedIn()
	defer cancel()
	p, err := m.Prepare(ctx, text)
	if err != nil {
		return replyOf("", err)
	}
	info, err := p.Execute(ctx)
	return m.read(ctx, info, err, isWatch(text))
}

func (m *matrix) read(ctx context.Context, info *flight.FlightInfo, err error, endless bool) reply {
	if err != nil {
		return replyOf("", err)
	}
	r, err := m.DoGet(ctx, info.Endpoint[0].Ticket)
	if err != nil {
		return replyOf("", err)
	}
	defer r.Release()
	text := fmt.Sprint(r.Schema(), string(info.AppMetadata))
	for !endless && r.Next() {
		text += fmt.Sprint(rowTexts(r.Record()), string(r.LatestAppMetadata()))
	}
	return replyOf(text, r.Err())
}

func replyOf(text string, err error) reply {
	switch status.Code(err) {
	case codes.OK:
		return reply{done, text}
	case codes.PermissionDenied:
		return reply{forbidden, text + err.Error()}
	}
	return reply{failed, text + err.Error()}
}

func (m *matrix) uploadContact(ctx context.Context) error {
	contact := m.record("id", textType, `["c7"]`)
	rows, _ := array.NewRecordReader(contact.Schema(), []arrow.Record{contact})
	_, err := m.ExecuteIngest(ctx, rows, &flightsql.ExecuteIngestOpts{Table: "contacts", TableDefinitionOptions: appendMode})
	return err
}
