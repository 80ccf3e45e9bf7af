package flightd

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/node"
)

// frontend is a server on loopback with a client whose calls name the base shop.
type frontend struct {
	testing.TB
	*flightsql.Client
	ctx    context.Context
	svc    *api.Service
	server *Server
	addr   string
}

func newFrontend(t testing.TB, login bool, cfg Config) *frontend {
	n := fixture.Node(t, node.Config{})
	d := frontendTo(t, api.New(n, api.Config{RequireLogin: login, ProgressEvery: 50 * time.Millisecond}), cfg)
	d.local("CREATE BASE shop")
	d.local("UPSERT CONTACT 'a' SET country = 'PL', age = 30, ltv = 19.99, born = '1990-05-01', tags = ('x', 'y')")
	d.local("UPSERT CONTACT 'b' SET country = 'DE', age = 40")
	d.local("TRACK buy FOR 'a' AT now() - 2d (amount = 5.50)")
	return d
}

func frontendTo(t testing.TB, svc *api.Service, cfg Config) *frontend {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := &frontend{TB: t, svc: svc, server: New(cfg), addr: socket.Addr().String(), ctx: metadata.AppendToOutgoingContext(t.Context(), "base", "shop")}
	d.server.Open(svc)
	go d.server.Serve(socket)
	d.Client, err = flightsql.NewClient(d.addr, nil, nil, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStaticStreamWindowSize(1<<20))
	d.must(err)
	t.Cleanup(func() {
		d.Close()
		d.server.Stop(0)
		if used := d.server.uploads.used.Load(); used != 0 {
			t.Errorf("%d bytes of the budget were not given back", used)
		}
	})
	return d
}

func (d *frontend) must(err error) {
	if d.Helper(); err != nil {
		d.Fatal(err)
	}
}

// with returns the frontend with more headers.
func (d *frontend) with(headers ...string) *frontend {
	other := *d
	other.ctx = metadata.AppendToOutgoingContext(d.ctx, headers...)
	return &other
}

// local runs a statement past the frontend.
func (d *frontend) local(text string) string {
	d.Helper()
	var to textSink
	_, err := d.svc.Local().Query(d.ctx, api.Request{Base: "shop", Text: text}, &to)
	d.must(err)
	return to.message + strings.Join(to.column, " ")
}

// fetch returns the rows as "a,1 b,2", or the error. It checks what every FlightInfo must keep to.
func (d *frontend) fetch(info *flight.FlightInfo, err error) string {
	d.Helper()
	if err != nil {
		return err.Error()
	}
	if len(info.Endpoint) != 1 || len(info.Endpoint[0].Location) != 0 {
		d.Fatalf("endpoints %v", info.Endpoint)
	}
	r, err := d.DoGet(d.ctx, info.Endpoint[0].Ticket)
	if err != nil {
		return err.Error()
	}
	if info.Schema != nil && !bytes.Equal(info.Schema, schemaBytes(arrow.NewSchema(r.Schema().Fields(), nil))) { // without the warnings
		d.Errorf("the answer has another schema than announced: %s", r.Schema())
	}
	var rows []string
	for r.Next() {
		rows = append(rows, rowTexts(r.Record())...)
	}
	if r.Err() != nil {
		return r.Err().Error()
	}
	return strings.Join(rows, " ")
}

func rowTexts(rec arrow.Record) (rows []string) {
	for i := range int(rec.NumRows()) {
		var cells []string
		for _, c := range rec.Columns() {
			cells = append(cells, strings.Clone(c.ValueStr(i)))
		}
		rows = append(rows, strings.Join(cells, ","))
	}
	return rows
}

func (d *frontend) ask(text string) string { return d.fetch(d.Execute(d.ctx, text)) }

// want compares with a text in which … is anything.
func (d *frontend) want(pattern string, got ...any) {
	d.Helper()
	text := strings.TrimSpace(fmt.Sprintln(got...))
	if !regexp.MustCompile("(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), "…", ".*") + "$").MatchString(text) {
		d.Errorf("\n got %.500s\nwant %s", text, pattern)
	}
}

func (d *frontend) idle() bool { return len(d.server.calls) == 0 }

var (
	textType = arrow.BinaryTypes.String
	intType  = arrow.PrimitiveTypes.Int64
)

// record takes a name, a type and a JSON array for each column.
func (d *frontend) record(columns ...any) arrow.Record {
	d.Helper()
	var fields []arrow.Field
	var arrays []arrow.Array
	for c := range slices.Chunk(columns, 3) {
		a, _, err := array.FromJSON(memory.DefaultAllocator, c[1].(arrow.DataType), strings.NewReader(c[2].(string)))
		d.must(err)
		fields, arrays = append(fields, arrow.Field{Name: c[0].(string), Type: a.DataType(), Nullable: true}), append(arrays, a)
	}
	return array.NewRecord(arrow.NewSchema(fields, nil), arrays, -1)
}

func (d *frontend) prepared(text string, columns ...any) *flightsql.PreparedStatement {
	d.Helper()
	p, err := d.Prepare(d.ctx, text)
	d.must(err)
	if len(columns) > 0 {
		p.SetParameters(d.record(columns...))
	}
	return p
}

func (d *frontend) open(text string) (*flight.FlightInfo, *flight.Reader) {
	d.Helper()
	info, err := d.Execute(d.ctx, text)
	d.must(err)
	r, err := d.DoGet(d.ctx, info.Endpoint[0].Ticket)
	d.must(err)
	return info, r
}

func (d *frontend) token(statement string) *frontend {
	return d.with("authorization", "Bearer "+regexp.MustCompile(`mst_\w+`).FindString(d.local(statement)))
}

func TestForwardedCallsMustLogIn(t *testing.T) {
	d := newFrontend(t, false, Config{})
	for _, header := range []string{"x-forwarded-for", "forwarded", "x-real-ip"} {
		_, err := d.Execute(d.with(header, "192.0.2.1").ctx, "COUNT")
		if status.Code(err) != codes.Unauthenticated || !strings.Contains(err.Error(), "--login") {
			t.Errorf("with %s: %v", header, err)
		}
	}
	d.want("2", d.token("CREATE TOKEN counter ROLES count ON shop").with("x-forwarded-for", "192.0.2.1").ask("COUNT"))
}

func TestLogin(t *testing.T) {
	d := newFrontend(t, true, Config{})
	d.local("CREATE USER ann PASSWORD 'long: and secret' ROLES read ON shop")
	pair := []byte("ann:long: and secret")
	for _, e := range []*base64.Encoding{base64.StdEncoding, base64.RawStdEncoding} {
		d.want("2", d.with("authorization", "basic "+e.EncodeToString(pair)).ask("COUNT"))
	}
	// The first three end the process in the library's middleware.
	for _, header := range []string{"Basic YW5u", "Basic", "Bearer", "Basic !", "Basic YW5uOng=", "Bearer x", "Bearer " + noLogin, "Digest x", ""} {
		d.want("…Unauthenticated desc = UNAUTHENTICATED: …", d.with("authorization", header).ask("COUNT"))
	}
	d.want("…no token after Bearer…", d.with("authorization", "Bearer ").ask("COUNT"))
	ctx, err := d.Client.Client.AuthenticateBasicToken(d.ctx, "ann", "long: and secret")
	d.must(err)
	info, err := d.Execute(ctx, "COUNT")
	d.want("…UNAUTHENTICATED…", d.fetch(info, err)) // the ticket has no rights
	other := frontendTo(t, d.svc, Config{})
	other.ctx = ctx
	d.want("2", other.fetch(info, err))
	d.local("DROP USER ann")
	d.want("…UNAUTHENTICATED…", other.fetch(info, err))
}

// No method reads a request before the login: these calls send none.
func TestEveryMethodNeedsLogin(t *testing.T) {
	d := newFrontend(t, true, Config{Stall: 5 * time.Second})
	conn, err := grpc.NewClient(d.addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	d.must(err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(d.ctx, 20*time.Second)
	defer cancel()
	for name, service := range d.server.grpc.GetServiceInfo() {
		for _, method := range service.Methods {
			stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/"+name+"/"+method.Name)
			d.must(err)
			var reply grpc_health_v1.HealthCheckResponse
			if err = stream.RecvMsg(&reply); method.Name == "Check" {
				d.want("SERVING <nil>", reply.Status, err)
			} else {
				d.want("… Unauthenticated [28P01]", method.Name, status.Code(err), stream.Trailer().Get("muster-sqlstate"))
			}
		}
	}
}

func TestBeforeOpen(t *testing.T) {
	d := frontendTo(t, nil, Config{})
	d.want("…UNAVAILABLE: recovering… NOT_SERVING", d.ask("COUNT"), d.server.health().Status)
}

// Schemas and tables are had without running a statement, and need the same rights.
func TestRights(t *testing.T) {
	d := newFrontend(t, true, Config{})
	d.local("CREATE BASE other")
	d.local("ALTER ATTRIBUTE country PERSONAL")
	stranger, reader := d.token("CREATE TOKEN s ROLES admin ON other"), d.token("CREATE TOKEN r ROLES read ON shop")
	for who, texts := range map[*frontend][]string{
		stranger: {"SELECT * FROM contacts", "COUNT agee = ?", "SHOW CONTACT ?", "UPSERT CONTACT ? SET age = ?"},
		reader:   {"COUNT country = 'PL'", "DELETE CONTACT ?", "SHOW TOKENS"},
	} {
		for _, text := range texts {
			_, err := d.Prepare(who.ctx, text)
			d.want("…FORBIDDEN… …FORBIDDEN…", text, err, who.ask(text))
		}
		d.want("…FORBIDDEN…", who.ingest("contacts", appendMode, d.record("id", textType, `["c"]`)))
	}
	d.want("other,,contacts,TABLE", stranger.fetch(d.GetTables(stranger.ctx, &flightsql.GetTablesOpts{})))
	d.want("a,(null) b,(null)", reader.ask("SELECT id, country FROM contacts ORDER BY id"))
	d.want("…FORBIDDEN…", stranger.fetch(d.Execute(reader.ctx, "COUNT")))
}

func TestBehindProxy(t *testing.T) {
	d := newFrontend(t, false, Config{Proxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	d.local("CREATE LIVE SEGMENT s AS age > 1")
	d.token("CREATE TOKEN watcher ROLES export ON shop").with("x-forwarded-for", "192.0.2.1").open("WATCH SEGMENT s")
	d.want("…192.0.2.1…", d.ask("SHOW QUERIES"))
}
