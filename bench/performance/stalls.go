package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/musterdb/muster/bench"
)

// stalledKinds are the ways in which clients stop: their ALPN, empty for no TLS, and their last bytes.
func (e *endpoint) stalledKinds() [][2]string {
	return [][2]string{
		{"", ""},
		{"", "\x16\x03\x01\x02\x00\x01"}, // the beginning of a TLS hello
		{"", "GET / HTTP/1.1\r\n\r\n"},
		{"h2", "PRI * HTTP/2.0\r\n"},
		{"http/1.1", "POST /v1/query?base=bench HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer " + e.appToken + "\r\nContent-Length: 100\r\n\r\nCOU"},
	}
}

// stalledOfEach is how many clients stall in each way. All must connect and be measured within the 5 s that a handshake may take.
const stalledOfEach = 80

// stall opens stalled connections to a port, and on Flight's also uploads that send nothing. They last as long as the context.
func (e *endpoint) stall(ctx context.Context, addr string) error {
	for _, kind := range slices.Repeat(e.stalledKinds(), stalledOfEach) {
		c, err := e.dial(ctx, "tcp", addr)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = c.Close() })
		to := io.Writer(c)
		if kind[0] != "" {
			cfg := e.trust.Clone()
			cfg.NextProtos = kind[:1]
			to = tls.Client(c, cfg)
		}
		if _, err := io.WriteString(to, kind[1]); err != nil {
			return err
		}
	}
	if addr != e.flightAddress {
		return nil
	}
	c, err := e.flightClient()
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, c.close)
	for i := 0; i < stalledOfEach && err == nil; i++ {
		_, err = c.Client.Client.DoPut(c.withHeaders(ctx))
	}
	return err
}

func (f *frontends) compareStalls(ctx context.Context) error {
	return errors.Join(
		f.compareStallsAt(ctx, "the shared port", f.secure, f.secure.httpAddress, f.secure.overHTTP, f.secure.overFlight),
		f.compareStallsAt(ctx, "the port of --http", f.split, f.split.httpAddress, f.split.overHTTP),
		f.compareStallsAt(ctx, "the port of --flight", f.split, f.split.flightAddress, f.split.overFlight))
}

func (f *frontends) compareStallsAt(ctx context.Context, port string, e *endpoint, addr string, dialers ...dialer) error {
	all, err := connectAll(ctx, clients, dialers...)
	if err != nil {
		return err
	}
	defer all.close()
	alone := func() ([]float64, error) {
		time.Sleep(f.turn / 6) // the connections of the turn before are closing
		rush, err := all.count(ctx, f.turn)
		return []float64{bench.Milliseconds(rush.Runs.P99())}, err
	}
	beside := func() ([]float64, error) {
		stalling, cancel := context.WithCancel(ctx)
		defer cancel()
		if err := e.stall(stalling, addr); err != nil {
			return nil, err
		}
		return alone()
	}
	return f.compare(fmt.Sprintf("counts of %d clients on %s", clients, port), f.rounds, []string{"p99 ms"},
		side{"alone", alone}, side{fmt.Sprintf("beside %d stalled clients", stalledOfEach*len(e.stalledKinds())), beside})
}
