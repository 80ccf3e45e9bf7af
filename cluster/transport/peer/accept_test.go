package peer

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/musterdb/muster/cluster/listener"
	"github.com/musterdb/muster/cluster/transport/certs"
)

func makeCerts(t testing.TB) *certs.Set {
	dir := t.TempDir()
	_, err := certs.Make(dir, certs.Options{})
	wantError(t, err, nil)
	set, err := certs.Open(dir)
	wantError(t, err, nil)
	return set
}

func constant(text string) func() string { return func() string { return text } }

// overTLS returns a caller a and a server b on loopback, after change has seen their configurations.
func overTLS(t testing.TB, set *certs.Set, change func(a, b *Config)) (a, b *Network) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	wantError(t, err, nil)
	caller := Config{Node: "a", Cluster: constant("one"), ClientTLS: set.PeerClientConfig(), Address: func(string) string { return l.Addr().String() }}
	server := Config{Node: "b", Cluster: constant("one"), ServerTLS: set.PeerServerConfig()}
	if change != nil {
		change(&caller, &server)
	}
	a, b = New(caller), New(server)
	HandleGuest(b, "echo", echo[string])
	go b.Serve(l)
	t.Cleanup(func() { a.Close(); b.Close() })
	return a, b
}

type logLines chan string

func (l logLines) Write(p []byte) (int, error) { l <- string(p); return len(p), nil }

func TestFault38StrangersAreRefusedAndLogged(t *testing.T) {
	set := makeCerts(t)
	foreign, _ := makeCerts(t).PeerClientConfig().GetClientCertificate(&tls.CertificateRequestInfo{})
	forClients, _ := set.ServerConfig().GetCertificate(&tls.ClientHelloInfo{})
	showing := func(c *tls.Certificate) func(a, _ *Config) {
		return func(a, _ *Config) {
			a.ClientTLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c, nil }
		}
	}
	for name, c := range map[string]struct {
		change func(a, b *Config)
		logged string
	}{
		"another authority":      {showing(foreign), "unknown authority"},
		"the clients' authority": {showing(forClients), "not that of a peer"},
		"no certificate":         {showing(&tls.Certificate{}), "certificate"},
		"expired":                {showing(expiredPeer(t)), "expired"},
		"another cluster":        {func(a, _ *Config) { a.Cluster = constant("two") }, "belongs to the cluster"},
		"no cluster":             {func(a, _ *Config) { a.Cluster = nil }, "belongs to the cluster"},
		"another node":           {func(_, b *Config) { b.Node = "c" }, "the node at this address"},
		"removed":                {func(_, b *Config) { b.Admit = func(string) error { return errRemoved } }, "was removed"},
	} {
		t.Run(name, func(t *testing.T) {
			log := make(logLines, 10)
			a, _ := overTLS(t, set, func(a, b *Config) { c.change(a, b); b.Logger = slog.New(slog.NewTextHandler(log, nil)) })
			wantError(t, callEcho(t.Context(), a, ""), ErrUnreachable)
			select {
			case line := <-log:
				if !strings.Contains(line, c.logged) {
					t.Errorf("logged %q, want %q", line, c.logged)
				}
			case <-time.After(time.Minute):
				t.Error("nothing was logged")
			}
		})
	}
}

func expiredPeer(t *testing.T) (c *tls.Certificate) {
	synctest.Test(t, func(t *testing.T) { // its clock starts in the year 2000
		c, _ = makeCerts(t).PeerClientConfig().GetClientCertificate(&tls.CertificateRequestInfo{})
	})
	return c
}

func TestGuestsAreInNoOtherCluster(t *testing.T) {
	set := makeCerts(t)
	for clusters, want := range map[[2]string]error{{"", "one"}: nil, {"one", ""}: nil, {"one", "one"}: nil, {"two", "one"}: ErrUnreachable} {
		a, _ := overTLS(t, set, func(a, b *Config) { a.Cluster, b.Cluster = constant(clusters[0]), constant(clusters[1]) })
		_, err := CallAddress[string, string](t.Context(), a, a.cfg.Address("b"), "echo", "")
		wantError(t, err, want)
	}
}

func TestHTTPIsToldWhatThePortIsFor(t *testing.T) {
	a, _ := overTLS(t, makeCerts(t), nil)
	answer, err := http.Post("http://"+a.cfg.Address("b")+"/v1/query", "text/plain", strings.NewReader("COUNT"))
	wantError(t, err, nil)
	defer answer.Body.Close()
	if body, _ := io.ReadAll(answer.Body); string(body) != wrongPort+"\n" {
		t.Errorf("got %q", body)
	}
}

func TestTheCertificateForClientsLetsNobodyIn(t *testing.T) {
	set := makeCerts(t)
	a, _ := overTLS(t, set, func(a, b *Config) {
		a.ClientTLS, b.ClientTLS, b.DoorTLS = &tls.Config{InsecureSkipVerify: true}, set.PeerClientConfig(), set.ServerConfig()
	})
	wantError(t, callEcho(t.Context(), a, ""), ErrUnreachable)
	a.cfg.ClientTLS = set.PeerClientConfig()
	wantError(t, callEcho(t.Context(), a, ""), nil)
}

func TestOnlyUnknownAddressesArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, from, begin := &New(Config{}).hosts, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}, time.Now()
		const knownAfter = time.Second + listener.StrangerInterval/2
		time.AfterFunc(knownAfter, func() { h.add(from) })
		for range 10 * listener.StrangerBurst {
			h.awaitTurn(t.Context(), from)
		}
		if took := time.Since(begin); took != knownAfter {
			t.Errorf("the connections waited for %v", took)
		}
	})
}

func (n *Network) openSockets() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.sockets)
}

func TestFault40StalledHandshakesKeepNobodyOut(t *testing.T) {
	a, b := overTLS(t, makeCerts(t), nil)
	compareLatency := func() {}
	if os.Getenv("MUSTER_CHAOS") != "" { // the gate shares its machine, and cannot judge times
		alone := callP99(t, a)
		compareLatency = func() {
			beside := callP99(t, a)
			if t.Logf("the p99 of a call is %v alone and %v beside the handshakes", alone, beside); beside >= 2*alone {
				t.Error("want less than twice")
			}
		}
	}
	for i := range 2000 {
		c, err := net.Dial("tcp", a.cfg.Address("b"))
		wantError(t, err, nil)
		defer c.Close()
		c.Write([]byte{22, 3, 1}) // the start of a record of TLS
		if i%100 == 99 {
			a.closeIdle("b")
			wantError(t, callEcho(t.Context(), a, "on a new connection"), nil)
		}
	}
	if open := b.openSockets(); open > maxHandshakes+200 { // some are closed and not yet forgotten
		t.Errorf("%d connections are open", open)
	}
	compareLatency()
}

// callP99 returns the lowest p99 of several rounds, since whatever else the machine does only adds to it.
func callP99(t *testing.T, from *Network) time.Duration {
	lowest, latencies := time.Hour, make([]time.Duration, 1000)
	for range 30 {
		for i := range latencies {
			began := time.Now()
			wantError(t, callEcho(t.Context(), from, "timed"), nil)
			latencies[i] = time.Since(began)
		}
		slices.Sort(latencies)
		lowest = min(lowest, latencies[len(latencies)*99/100])
	}
	return lowest
}

func TestAStalledHandshakeTimesOut(t *testing.T) {
	simulate(t, func(t *testing.T, p *pair) {
		c, _ := p.a.cfg.Dial(t.Context(), "")
		c.SetDeadline(time.Now().Add(2 * handshakeTimeout))
		_, err := c.Read(make([]byte, 1))
		wantError(t, err, io.EOF)
	})
}

func TestFault39ConnectionsLeakNothing(t *testing.T) {
	connections := 100
	if os.Getenv("MUSTER_CHAOS") != "" {
		connections = 10_000
	}
	a, b := overTLS(t, makeCerts(t), nil)
	before := runtime.NumGoroutine() + 1 // Serve may not have started its second yet
	for range connections {
		_, err := CallAddress[string, string](t.Context(), a, a.cfg.Address("b"), "echo", "")
		wantError(t, err, nil)
	}
	for start := time.Now(); a.openSockets()+b.openSockets() > 0 || runtime.NumGoroutine() > before; time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > 20*time.Second {
			t.Fatalf("%d connections and %d goroutines are left", a.openSockets()+b.openSockets(), runtime.NumGoroutine()-before)
		}
	}
}

// FuzzPreface sends any bytes as a preface and as the frames behind it.
func FuzzPreface(f *testing.F) {
	good := (&preface{protocolVersion, "", "a", "b", callService, ""}).encode()
	c := newCodec()
	c.encode(&envelope[string]{"x"})
	f.Add(good)
	f.Add(append(appendFrame(good, frameOpen, []byte("echo")), c.out.Bytes()...))
	f.Add(fmt.Appendf(nil, "%s\x01\xff\xff\xff\xff", magic))
	f.Add(appendFrame([]byte(magic), framePreface, []byte{1, 100}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if p, err := readPreface(bytes.NewReader(data)); err == nil {
			if again, err := readPreface(bytes.NewReader(p.encode())); err != nil || again != p {
				t.Fatalf("%v was read again as %v, %v", p, again, err)
			}
		}
		simulate(t, func(t *testing.T, p *pair) {
			c, _ := p.a.cfg.Dial(t.Context(), "")
			go io.Copy(io.Discard, c)
			c.Write(data)
			wantError(t, callEcho(t.Context(), p.a, "still served"), nil)
		})
	})
}

func BenchmarkCall(b *testing.B) {
	a, _ := overTLS(b, makeCerts(b), nil)
	b.ReportAllocs()
	for b.Loop() {
		if err := callEcho(b.Context(), a, "a small question"); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkCallsAtOnce(b *testing.B) {
	a, _ := overTLS(b, makeCerts(b), nil)
	b.SetParallelism(100)
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			if err := callEcho(b.Context(), a, "a small question"); err != nil {
				b.Error(err)
			}
		}
	})
}
