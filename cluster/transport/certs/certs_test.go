package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"testing"
	"time"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSet(t *testing.T) (*Set, string) {
	dir := t.TempDir()
	must(Make(dir, Options{Hosts: []string{"db.example", peerName}}))
	return must(Open(dir)), dir
}

// handshake returns the server's certificate if both sides agree.
func handshake(server, client *tls.Config) (*x509.Certificate, error) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	near, far := tls.Client(must(net.Dial("tcp", l.Addr().String())), client), tls.Server(must(l.Accept()), server)
	defer near.Close()
	defer far.Close()
	done := make(chan error)
	go func() { done <- far.Handshake() }()
	if err := errors.Join(near.Handshake(), <-done); err != nil {
		return nil, err
	}
	return near.ConnectionState().PeerCertificates[0], nil
}

func TestRenewal(t *testing.T) {
	set, dir := newSet(t)
	server, client := set.ServerConfig(), must(ClientConfig(AuthorityFile(dir)))
	client.ServerName = "db.example"
	for _, sides := range [][2]*tls.Config{{server, client}, {set.PeerServerConfig(), set.PeerClientConfig()}} {
		shown := func() *x509.Certificate { return must(handshake(sides[0], sides[1])) }
		old := shown()
		must(Make(dir, Options{}))
		renewed := shown()
		if renewed.Equal(old) {
			t.Error("the old certificate is still shown")
		}
		must(Make(dir, Options{Validity: -time.Minute}))
		afterExpired := shown()
		os.WriteFile(keyFile(dir, peerLeaf), []byte("half"), 0o600)
		os.Remove(keyFile(dir, serverLeaf))
		if !afterExpired.Equal(renewed) || !shown().Equal(renewed) {
			t.Error("a broken renewal replaced the certificate")
		}
		must(Make(dir, Options{}))
		shown()
	}
	if mode := must(os.Stat(keyFile(dir, peerAuthority))).Mode(); mode != 0o600 {
		t.Errorf("a key has the mode %v", mode)
	}
	os.Remove(AuthorityFile(dir))
	if _, err := Make(dir, Options{}); err == nil {
		t.Error("a renewal made an authority that no client knows")
	}
}

func TestStrangersAreRefused(t *testing.T) {
	set, _ := newSet(t)
	other, _ := newSet(t)
	showing := func(pair *tls.Certificate) *tls.Config {
		return &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{*pair}}
	}
	for name, sides := range map[string][2]*tls.Config{
		"TLS 1.2":                        {set.ServerConfig(), {InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}},
		"a peer without a certificate":   {set.PeerServerConfig(), {InsecureSkipVerify: true}},
		"a peer of another set":          {set.PeerServerConfig(), showing(other.peer.current().pair)},
		"a server's certificate dials":   {set.PeerServerConfig(), showing(set.pair.current())},
		"a server's certificate listens": {set.ServerConfig(), set.PeerClientConfig()},
	} {
		if _, err := handshake(sides[0], sides[1]); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
