package listener

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"
)

const sentence = "This port speaks something else."

func guarded(t *testing.T, cfg Config) *Listener {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cfg.Speaks = sentence
	l := Guard(inner, cfg)
	t.Cleanup(func() { l.Close() })
	return l
}

func dial(t *testing.T, l *Listener, first string) net.Conn {
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	io.WriteString(c, first)
	return c
}

// rest returns what the server sends until it closes.
func rest(t *testing.T, c net.Conn) string {
	t.Helper()
	c.SetDeadline(time.Now().Add(20 * time.Second))
	text, err := io.ReadAll(c)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the connection stays open")
	}
	return string(text)
}

// greetings are first bytes of clients, and how the answer to them begins.
var greetings = map[string]string{
	"GET / HTTP/1.1\r\n\r\n": "HTTP/1.1 400", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n": "\x00\x00\x00\x04", "SSH-2.0-x\r\n": "HTTP/1.1 400",
	"\x00\x00\x00\x08\x04\xd2\x16\x2f\x00\x00\x00\x09\x00\x03\x00\x00\x00": "NE",
}

func TestWrongProtocolGetsASentence(t *testing.T) {
	l := guarded(t, Config{TLS: &tls.Config{}})
	for first, want := range greetings {
		if got := rest(t, dial(t, l, first)); !strings.HasPrefix(got, want) || !strings.Contains(got, sentence) {
			t.Errorf("%q: %q", first, got)
		}
	}
}

func TestWrongProtocolWithinTLSGetsASentence(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	certified.Close()
	l := guarded(t, Config{TLS: certified.TLS})
	server := http.Server{ConnContext: WithProbation, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, "TLS %t, probation %t", r.TLS != nil, ProbationIn(r.Context()) != nil)
	})}
	go server.Serve(l)
	defer server.Close()
	answer := func(first string) string {
		c := tls.Client(dial(t, l, ""), &tls.Config{InsecureSkipVerify: true})
		io.WriteString(c, first)
		return rest(t, c)
	}
	for first, want := range greetings {
		if got := answer(first); !strings.HasPrefix(got, want) || strings.Contains(got, sentence) == strings.HasPrefix(first, "GET") {
			t.Errorf("%q: %q", first, got)
		}
	}
	if got := answer("GET / HTTP/1.0\r\n\r\n"); !strings.HasSuffix(got, "TLS true, probation true") {
		t.Errorf("a request is answered with %q", got)
	}
}

func TestStalledHandshakesEnd(t *testing.T) {
	l := guarded(t, Config{TLS: &tls.Config{}, Handshake: 50 * time.Millisecond})
	for _, first := range []string{"", "\x16", "\x16\x03\x01\x02\x00\x01"} {
		rest(t, dial(t, l, first))
	}
	if got := l.Stats(); got != (Stats{Failed: 3}) {
		t.Errorf("%+v", got)
	}
}

func TestEventSourceGetsNoStatus(t *testing.T) {
	for accept, answered := range map[string]bool{"text/event-stream": false, "*/*": true} {
		l := guarded(t, Config{Plain: HTTP1})
		inner, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer inner.Close()
		client := dial(t, &Listener{Listener: inner}, "GET / HTTP/1.1\r\nAccept: "+accept+"\r\n\r\n") // is sent before the wait for it begins
		raw, _ := inner.Accept()
		if l.turnAway(raw); strings.Contains(rest(t, client), "503") != answered {
			t.Errorf("%s: want an answer: %v", accept, answered)
		}
	}
}

func TestStalledConnectionsGiveWay(t *testing.T) {
	l := guarded(t, Config{Plain: HTTP1, MaxConnections: 2, Handshake: time.Hour})
	stalled := dial(t, l, "")
	dial(t, l, "GET /").Close()
	rest(t, stalled)
	served, _ := l.Accept()
	if got := rest(t, dial(t, l, "")); !strings.Contains(got, "503") {
		t.Errorf("beyond the limit: %q", got)
	}
	if got := rest(t, served); got != "GET /" {
		t.Errorf("the server reads %q", got)
	}
	served.Close()
	served.Close()
	if got := l.Stats(); got != (Stats{Refused: 1, Failed: 1}) {
		t.Errorf("%+v", got)
	}
}

// fakeConn is a connection without a socket.
type fakeConn struct {
	net.Conn
	from byte
	sent io.Reader
}

func (c fakeConn) RemoteAddr() net.Addr          { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, c.from)} }
func (c fakeConn) Read(p []byte) (int, error)    { return c.sent.Read(p) }
func (fakeConn) Write(p []byte) (int, error)     { return len(p), nil }
func (fakeConn) Close() error                    { return nil }
func (fakeConn) SetDeadline(time.Time) error     { return nil }
func (fakeConn) SetReadDeadline(time.Time) error { return nil }

func TestLimitsByAddress(t *testing.T) {
	table := newTable(4)
	var admitted []byte
	for i := range 600 {
		if c := table.admit(fakeConn{from: byte(i / 3)}); c != nil {
			table.established(c)
			admitted = append(admitted, byte(i/3))
		}
	}
	if !bytes.Equal(admitted, []byte{0, 0, 1, 1}) || len(table.clients) > 8 {
		t.Errorf("admitted %v, remembers %d", admitted, len(table.clients))
	}
	table = newTable(4)
	flood, passed := table.admit(fakeConn{from: 1}), 0
	for passed < 100*handshakeBurst && table.pace(flood, 0) {
		passed++
	}
	if passed < handshakeBurst || passed == 100*handshakeBurst || !table.pace(table.admit(fakeConn{from: 2}), 0) {
		t.Errorf("%d handshakes passed at once, or another address had to wait", passed)
	}
}

// FuzzFirstBytes holds that a server gets a connection's bytes unchanged, and none without a handshake.
func FuzzFirstBytes(f *testing.F) {
	for first := range greetings {
		f.Add([]byte(first))
	}
	f.Add([]byte("\x16\x03\x01\x00\x04\x01\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, sent []byte) {
		for _, cfg := range []Config{{Plain: HTTP1}, {Plain: HTTP2}, {TLS: &tls.Config{}}} {
			l := &Listener{cfg: cfg, table: newTable(2)}
			if c := l.handshake(l.table.admit(fakeConn{sent: bytes.NewReader(sent)})); c != nil && (cfg.TLS != nil || rest(t, c) != string(sent)) {
				t.Errorf("%+v hands out other bytes", cfg)
			}
		}
	})
}
