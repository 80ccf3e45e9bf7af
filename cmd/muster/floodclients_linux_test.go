package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/transport/certs"
)

// flood is bad clients of one kind. Each connects, sends its bytes, waits for the server to close, and begins again.
type flood struct {
	name    string
	clients int
	alpn    string // if not empty, the bytes follow a TLS handshake that offers these protocols
	bytes   string
	endless func(stream int) string // frames that follow, as fast as the server takes them
}

const (
	asHTTP1 = "http/1.1"
	asHTTP2 = "h2 http/1.1"
	asGRPC  = "h2"

	plainRequest = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"
)

// floodsOf returns the floods of the port that a flag of serve opens.
func floodsOf(port, token string) []flood {
	all := []flood{
		{"silent connections", 2200, "", "", nil},
		{"stalled handshakes", 1000, "", "\x16\x03\x01\x3f\x00\x01", nil},
		{"wrong protocol", 50, "", plainRequest, nil},
	}
	if port == "http" {
		return append(all, httpFloods(token)...)
	}
	all = append(all, flood{"wrong protocol over TLS", 50, asHTTP1, plainRequest, nil})
	if port == "flight" {
		return append(all, flightFloods(token)...)
	}
	return all // nobody gets as far as a body without the certificate of a node
}

func httpFloods(token string) []flood {
	post := func(path, token string, announced int) string {
		return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\nContent-Type: text/csv\r\nContent-Length: %d\r\n\r\n", path, token, announced)
	}
	return []flood{
		{"wrong protocol over TLS", 50, asHTTP1, "SSH-2.0-x\r\n", nil},
		{"wrong tokens", 50, asHTTP1, post("/v1/query", token+"x", 0), nil},
		{"requests without login", 50, asHTTP1, strings.Repeat("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n", 1000), nil},
		{"stalled headers", 500, asHTTP1, "GET / HTTP/1.1\r\nX: " + strings.Repeat("x", 60_000), nil},
		{"stalled statements", 500, asHTTP1, post("/v1/query", token, 16<<20) + "COUNT", nil},
		{"stalled long statements", 50, asHTTP1, post("/v1/query", token, 16<<20) + strings.Repeat(" ", 3<<20), nil},
		{"stalled rows", 500, asHTTP1, post("/v1/bases/shop/contacts", token, 100_000) + "id\nc1\nc2\nc3\nc4\n", nil},
		{"h2 stalled statements", 500, asHTTP2, h2Preface + h2Post(1, "/v1/query", "text/plain", token) + h2Frame(h2Data, 0, 1, "COUNT"), nil},
		{"h2 pings", 50, asHTTP2, h2Preface, func(int) string { return h2Frame(h2Ping, 0, 0, "pingping") }},
		{"h2 cancelled requests", 50, asHTTP2, h2Preface, func(stream int) string { return h2Post(stream, "/v1/query", "text/plain", "x") + h2Cancel(stream) }},
	}
}

func flightFloods(token string) []flood {
	put := func(stream int, token string) string {
		return h2Post(stream, "/arrow.flight.protocol.FlightService/DoPut", "application/grpc", token)
	}
	const announce16MiB = "\x00\x01\x00\x00\x00"
	partial := h2Frame(h2Data, 0, 1, announce16MiB) + strings.Repeat(h2Frame(h2Data, 0, 1, strings.Repeat("x", 15_000)), 4)
	return []flood{
		{"stalled prefaces", 500, asGRPC, h2Preface[:16], nil},
		{"stalled uploads", 500, asGRPC, h2Preface + put(1, token) + partial, nil},
		{"wrong tokens", 50, asGRPC, h2Preface, func(stream int) string { return put(stream, token+"x") }},
		{"cancelled calls", 50, asGRPC, h2Preface, func(stream int) string { return put(stream, "x") + h2Cancel(stream) }},
	}
}

// The kinds of frames of HTTP/2.
const h2Data, h2Headers, h2Reset, h2Settings, h2Ping = 0, 1, 3, 4, 6

var h2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + h2Frame(h2Settings, 0, 0, "")

func h2Frame(kind, flags byte, stream int, payload string) string {
	return string([]byte{0, byte(len(payload) >> 8), byte(len(payload)), kind, flags, byte(stream >> 24), byte(stream >> 16), byte(stream >> 8), byte(stream)}) + payload
}

func h2Cancel(stream int) string { return h2Frame(h2Reset, 0, stream, "\x00\x00\x00\x08") }

// h2Post begins a request. Its texts are shorter than 127 bytes.
func h2Post(stream int, path, contentType, token string) string {
	const endHeaders = 4
	var block []byte
	for _, field := range [][2]string{
		{":method", "POST"}, {":scheme", "https"}, {":authority", "localhost"}, {":path", path}, {"content-type", contentType}, {"authorization", "Bearer " + token},
	} {
		block = fmt.Appendf(block, "\x00%c%s%c%s", len(field[0]), field[0], len(field[1]), field[1])
	}
	return h2Frame(h2Headers, endHeaders, stream, string(block))
}

// flooder is the clients of one flood.
type flooder struct {
	flood
	address string
	dialer  net.Dialer
	trust   *tls.Config
	dials   atomic.Int64
}

// runFlood is the process of startFlood. It ends with its standard input.
func runFlood(t *testing.T, order string) {
	var f flooder
	var kind, clients int
	var port, ca, token string
	if _, err := fmt.Sscanf(order, "%q %d %d %q %q %q", &port, &kind, &clients, &f.address, &ca, &token); err != nil {
		t.Fatal(err)
	}
	f.flood, f.dialer.LocalAddr = floodsOf(port, token)[kind], &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+kind))}
	f.trust, _ = certs.ClientConfig(ca)
	f.trust.ServerName, f.trust.NextProtos = "localhost", strings.Fields(f.alpn)
	for range clients {
		go f.misbehave(t.Context())
	}
	for end := time.Now().Add(20 * time.Second); f.dials.Load() == 0 && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	fmt.Println("begun")
	io.Copy(io.Discard, os.Stdin)
	fmt.Println(f.dials.Load())
}

// misbehave connects ten times a second at most.
func (f *flooder) misbehave(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		raw, err := f.dialer.DialContext(ctx, "tcp", f.address)
		if err != nil {
			continue
		}
		f.dials.Add(1)
		c := raw
		if f.alpn != "" {
			c = tls.Client(raw, f.trust)
		}
		io.Copy(c, io.LimitReader(strings.NewReader(f.bytes), int64(len(f.bytes)))) // in pieces, without a copy of the whole
		if f.endless != nil {
			raw.(*net.TCPConn).SetWriteBuffer(64 << 10) // or the clients spend their time on megabytes that never leave
			go f.sendFrames(c)
		}
		io.Copy(io.Discard, c)
		raw.Close()
	}
}

func (f *flooder) sendFrames(c net.Conn) {
	var frames []byte
	for stream := 1; ; stream += 2 {
		if frames = append(frames, f.endless(stream)...); len(frames) < 4<<10 {
			continue
		}
		if _, err := c.Write(frames); err != nil {
			return
		}
		frames = frames[:0]
	}
}
