package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/musterdb/muster/cluster/transport/certs"
)

// overFlight returns a client of the server at a URL of HTTP.
func overFlight(t *testing.T, address string, transport credentials.TransportCredentials) *flightsql.Client {
	_, host, _ := strings.Cut(address, "://")
	c, err := flightsql.NewClient(host, nil, nil, grpc.WithTransportCredentials(transport))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestFlightPorts(t *testing.T) {
	own := "127.0.0.1:" + unusedHundred(t) + "01"
	split, shared, off := startTLSProcess(t, "--flight", own), startTLSProcess(t), startTLSProcess(t, "--flight", "off")
	create := func(p tlsProcess, address string) error {
		trust, err := credentials.NewClientTLSFromFile(p.ca, "")
		if err == nil {
			_, err = overFlight(t, address, trust).Execute(metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+p.token), "CREATE BASE IF NOT EXISTS made")
		}
		return err
	}
	if err := errors.Join(create(shared, shared.url), create(split, "https://"+own)); err != nil {
		t.Error(err)
	}
	mustSay(t, fmt.Sprint(create(split, split.url)), "speaks HTTP")
	mustSay(t, fmt.Sprint(create(off, off.url)), "speaks HTTP")
	// The sentence is missed if this process stands still for a second after it has connected.
	var err error
	for range 3 {
		if _, err = overFlight(t, shared.url, insecure.NewCredentials()).Execute(t.Context(), "COUNT"); status.Code(err) == codes.FailedPrecondition {
			break
		}
	}
	mustSay(t, fmt.Sprint(err), "FailedPrecondition desc = This port of Muster speaks")
	show := func(code int, p tlsProcess, address string) string {
		return muster(t, code, "query", "-c", "SHOW BASES", "--url", address, "--ca", p.ca, "--token", p.token)
	}
	mustSay(t, show(exitOK, shared, shared.url), "made")
	mustSay(t, show(exitFailed, split, "https://"+own), "speaks Arrow Flight SQL")
	mustSay(t, show(exitFailed, split, "http://"+own), "speaks Arrow Flight SQL")
	remote := serveCmd{HTTP: "127.0.0.1:0", Flight: flightFlags{"0.0.0.0:0"}}
	mustSay(t, fmt.Sprint(remote.openSecurity(t.Context(), &serving{})), "needs TLS and login")
}

// Without a login the server would take minutes to read this much. The answer by Flight takes many TLS records.
func TestLongMessagesOverHTTP2(t *testing.T) {
	p := startTLSProcess(t)
	trust, _ := certs.ClientConfig(p.ca)
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+p.token), time.Minute)
	defer cancel()
	byFlight, byHTTP := overFlight(t, p.url, credentials.NewTLS(trust)), &http.Transport{TLSClientConfig: trust, ForceAttemptHTTP2: true}
	statement := "SHOW BASES" + strings.Repeat(" ", 2<<20)
	for range 4 {
		if info, err := byFlight.Execute(ctx, statement); err != nil || !strings.Contains(string(info.Endpoint[0].Ticket.Ticket), statement) {
			t.Fatal("no ticket with the statement: ", err)
		}
		req, _ := http.NewRequestWithContext(ctx, http.MethodPost, p.url+"/v1/query", strings.NewReader(statement))
		req.Header.Set("Authorization", "Bearer "+p.token)
		if resp, err := byHTTP.RoundTrip(req); err != nil || resp.StatusCode != http.StatusOK || resp.ProtoMajor != 2 {
			t.Fatal(resp, err)
		}
	}
}

func TestFlightIngestSurvivesKill(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: kills processes")
	}
	dir := t.TempDir()
	p := startProcess(t, dir)
	muster(t, exitOK, "query", "--url", p.URL, "-c", "CREATE BASE shop")
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.BinaryTypes.String}}, nil))
	for i := range 100_000 {
		b.Field(0).(*array.StringBuilder).Append(strconv.Itoa(i))
	}
	rows, _ := array.NewRecordReader(b.Schema(), []arrow.Record{b.NewRecord()})
	_, err := overFlight(t, p.URL, insecure.NewCredentials()).ExecuteIngest(t.Context(), rows, &flightsql.ExecuteIngestOpts{
		Catalog: new("shop"), Table: "contacts", TableDefinitionOptions: &flightsql.TableDefinitionOptions{
			IfNotExist: flightsql.TableDefinitionOptionsTableNotExistOptionFail, IfExists: flightsql.TableDefinitionOptionsTableExistsOptionAppend,
		},
	})
	if p.Kill(); err != nil {
		t.Fatal(err)
	}
	mustSay(t, muster(t, exitOK, "query", "--url", startProcess(t, dir).URL, "--base", "shop", "--format", "csv", "-c", "COUNT"), "100000")
}
