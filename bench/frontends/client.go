package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/ipc"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
)

// connection is one connection to a frontend.
type connection interface {
	count() error
	export(statement string) (rows int64, err error)
	close()
}

const countStatement = "COUNT country = 'K7' AND age > 30"

type httpClient struct {
	transport  *http.Transport
	url, token string
}

func (s *server) httpClient(token string) *httpClient {
	return &httpClient{&http.Transport{TLSClientConfig: s.tls, DisableCompression: true, DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
		return s.dial(ctx, addr)
	}}, s.url, token}
}

func (s *server) dial(ctx context.Context, addr string) (net.Conn, error) {
	s.dials.Add(1)
	return new(net.Dialer).DialContext(ctx, "tcp", addr)
}

func (s *server) overHTTP() (connection, error) { return s.httpClient(s.token), nil }

func (c *httpClient) post(statement, format string, read func(io.Reader) error) error {
	req, err := http.NewRequest(http.MethodPost, c.url+"/v1/query?base=bench&format="+format, strings.NewReader(statement))
	if err != nil {
		return err
	}
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	res, err := c.transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(res.Body)
		return fmt.Errorf("%s: %s", statement, text)
	}
	err = read(res.Body)
	_, unread := io.Copy(io.Discard, res.Body)
	return errors.Join(err, unread)
}

func (c *httpClient) count() error {
	return c.post(countStatement, "json", func(io.Reader) error { return nil })
}

func (c *httpClient) export(statement string) (rows int64, err error) {
	err = c.post(statement, "arrow", func(body io.Reader) error {
		records, err := ipc.NewReader(body)
		if err == nil {
			rows, err = countRows(records)
		}
		return err
	})
	return rows, err
}

func (c *httpClient) close() { c.transport.CloseIdleConnections() }

func countRows(records array.RecordReader) (rows int64, _ error) {
	defer records.Release()
	for records.Next() {
		rows += records.Record().NumRows()
	}
	return rows, records.Err()
}

type flightClient struct {
	*flightsql.Client
	ctx context.Context
}

func (s *server) flightClient() (*flightClient, error) {
	ctx, transport := metadata.AppendToOutgoingContext(context.Background(), "base", "bench"), insecure.NewCredentials()
	if s.tls != nil {
		ctx, transport = metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+s.token), credentials.NewTLS(s.tls)
	}
	c, err := flightsql.NewClient(s.flightAddr, nil, nil, grpc.WithTransportCredentials(transport), grpc.WithContextDialer(s.dial))
	return &flightClient{c, ctx}, err
}

func (s *server) overFlight() (connection, error) { return s.flightClient() }

func (c *flightClient) count() error {
	_, err := c.export(countStatement)
	return err
}

func (c *flightClient) export(statement string) (int64, error) {
	info, err := c.Execute(c.ctx, statement)
	if err != nil {
		return 0, err
	}
	records, err := c.DoGet(c.ctx, info.Endpoint[0].Ticket)
	if err != nil {
		return 0, err
	}
	return countRows(records)
}

func (c *flightClient) close() { _ = c.Close() }
