package main

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"github.com/jackc/pgx/v5/pgconn"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/musterdb/muster/bench"
)

// connection is one connection to a server, by any protocol.
type connection interface {
	count(ctx context.Context) error
	export(ctx context.Context, statement string) (rows int64, err error)
	close()
}

// countStatement costs the server little, so that the protocol's share shows.
const countStatement = "COUNT country = 'PL' AND age > 30"

type dialer func(context.Context) (connection, error)

// connections have each answered once.
type connections []connection

// connectAll makes n connections, with the dialers in turn.
func connectAll(ctx context.Context, n int, dialers ...dialer) (all connections, _ error) {
	for i := range n {
		c, err := dialers[i%len(dialers)](ctx)
		if err == nil {
			all, err = append(all, c), c.count(ctx)
		}
		if err != nil {
			all.close()
			return nil, err
		}
	}
	return all, nil
}

func (all connections) close() {
	for _, c := range all {
		c.close()
	}
}

// count has every connection count again and again.
func (all connections) count(ctx context.Context, length time.Duration) (*bench.Rush, error) {
	return bench.Loop{Clients: len(all), For: length}.Run(ctx, func(ctx context.Context, client, _ int) error { return all[client].count(ctx) })
}

type httpClient struct{ *bench.Client }

func (e *endpoint) overHTTP(context.Context) (connection, error) {
	c := bench.NewClient(e.URL)
	c.Token, c.Transport.TLSClientConfig, c.Transport.DialContext = e.appToken, e.trust, e.dial
	return httpClient{c}, nil
}

func (c httpClient) count(ctx context.Context) error {
	_, err := c.Query(ctx, countStatement, "json", nil)
	return err
}

func (c httpClient) export(ctx context.Context, statement string) (rows int64, err error) {
	_, err = c.Query(ctx, statement, "arrow", func(body io.Reader) error {
		records, err := ipc.NewReader(body)
		if err == nil {
			rows, err = countRows(records)
		}
		return err
	})
	return rows, err
}

func (c httpClient) close() { c.Close() }

func countRows(records array.RecordReader) (rows int64, _ error) {
	defer records.Release()
	for records.Next() {
		rows += records.Record().NumRows()
	}
	return rows, records.Err()
}

type flightClient struct {
	*flightsql.Client
	headers metadata.MD
}

func (e *endpoint) flightClient() (flightClient, error) {
	headers, transport := metadata.Pairs("base", e.Base), insecure.NewCredentials()
	if e.secure {
		headers.Set("authorization", "Bearer "+e.appToken)
		transport = credentials.NewTLS(e.trust)
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) { return e.dial(ctx, "tcp", address) }
	c, err := flightsql.NewClient(e.flightAddress, nil, nil, grpc.WithTransportCredentials(transport), grpc.WithContextDialer(dial))
	return flightClient{c, headers}, err
}

func (e *endpoint) overFlight(context.Context) (connection, error) { return e.flightClient() }

func (c flightClient) withHeaders(ctx context.Context) context.Context {
	return metadata.NewOutgoingContext(ctx, c.headers)
}

func (c flightClient) count(ctx context.Context) error {
	_, err := c.export(ctx, countStatement)
	return err
}

func (c flightClient) export(ctx context.Context, statement string) (int64, error) {
	ctx = c.withHeaders(ctx)
	info, err := c.Execute(ctx, statement)
	if err != nil {
		return 0, err
	}
	records, err := c.DoGet(ctx, info.Endpoint[0].Ticket)
	if err != nil {
		return 0, err
	}
	return countRows(records)
}

func (c flightClient) close() { _ = c.Close() }

// postgresClient sends each statement as most drivers do: it is parsed, bound, described and executed, in one round trip.
type postgresClient struct{ *pgconn.PgConn }

func (e *endpoint) postgresClient(ctx context.Context) (postgresClient, error) {
	cfg, err := pgconn.ParseConfig("postgresql://app@" + e.httpAddress + "/" + e.Base + "?sslmode=disable")
	if err != nil {
		return postgresClient{}, err
	}
	cfg.TLSConfig, cfg.Password, cfg.DialFunc = e.trust, e.appToken, e.dial
	c, err := pgconn.ConnectConfig(ctx, cfg)
	return postgresClient{c}, err
}

func (e *endpoint) overPostgres(ctx context.Context) (connection, error) {
	return e.postgresClient(ctx)
}

func (c postgresClient) count(ctx context.Context) error {
	_, err := c.export(ctx, countStatement)
	return err
}

func (c postgresClient) export(ctx context.Context, statement string) (rows int64, err error) {
	answer := c.ExecParams(ctx, statement, nil, nil, nil, nil)
	for answer.NextRow() {
		rows++
	}
	_, err = answer.Close()
	return rows, err
}

func (c postgresClient) copyOut(ctx context.Context, statement string) (int64, error) {
	tag, err := c.CopyTo(ctx, io.Discard, "COPY ("+statement+") TO STDOUT (FORMAT binary)")
	return tag.RowsAffected(), err
}

func (c postgresClient) close() { _ = c.Close(context.Background()) }
