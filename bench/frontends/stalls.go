package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// stalledKinds are the ways in which clients stop: their ALPN, empty for no TLS, and their last bytes.
func (s *server) stalledKinds() [][2]string {
	return [][2]string{
		{"", ""},
		{"", "\x16\x03\x01\x02\x00\x01"}, // the beginning of a TLS hello
		{"", "GET / HTTP/1.1\r\n\r\n"},
		{"h2", "PRI * HTTP/2.0\r\n"},
		{"http/1.1", "POST /v1/query?base=bench HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer " + s.token + "\r\nContent-Length: 100\r\n\r\nCOU"},
	}
}

// stalledOfEach is how many clients stall in each way. All must connect and be measured within the 5 s that a handshake may take.
const stalledOfEach = 80

// stall opens stalled connections to a port, and on Flight's also uploads that send nothing. They last as long as the context.
func (s *server) stall(ctx context.Context, addr string) error {
	for _, kind := range slices.Repeat(s.stalledKinds(), stalledOfEach) {
		c, err := s.dial(ctx, addr)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = c.Close() })
		to := io.Writer(c)
		if kind[0] != "" {
			cfg := s.tls.Clone()
			cfg.NextProtos = kind[:1]
			to = tls.Client(c, cfg)
		}
		if _, err := io.WriteString(to, kind[1]); err != nil {
			return err
		}
	}
	if addr != s.flightAddr {
		return nil
	}
	c, err := s.flightClient()
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, c.close)
	for i := 0; i < stalledOfEach && err == nil; i++ {
		_, err = c.Client.Client.DoPut(c.ctx)
	}
	return err
}

func (r *run) stalls() error {
	return errors.Join(
		r.stallsAt("the shared port", r.secure, r.secure.httpAddr, r.secure.overHTTP, r.secure.overFlight),
		r.stallsAt("the port of --http", r.split, r.split.httpAddr, r.split.overHTTP),
		r.stallsAt("the port of --flight", r.split, r.split.flightAddr, r.split.overFlight))
}

func (r *run) stallsAt(port string, s *server, addr string, dialers ...dialer) error {
	all, err := open(8, dialers...)
	if err != nil {
		return err
	}
	defer all.close()
	alone := func() (float64, error) {
		time.Sleep(r.turn / 6) // the connections of the turn before are closing
		_, p99, err := all.count(r.turn)
		return p99, err
	}
	beside := func() (float64, error) {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		if err := s.stall(ctx, addr); err != nil {
			return 0, err
		}
		return alone()
	}
	return r.compare("p99 of 8 clients on "+port+", µs", side{"alone", alone}, side{fmt.Sprintf("beside %d stalled", stalledOfEach*len(s.stalledKinds())), beside})
}
