package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"slices"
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

func TestRenewalKeepsItsHosts(t *testing.T) {
	dir := t.TempDir()
	must(Make(dir, Options{Hosts: []string{"db1", "db2", "10.0.0.1", "fd00::1"}}))
	if got := must(Make(dir, Options{Hosts: []string{"10.0.0.4", "DB1"}, Drop: []string{"DB2", "fd00:0::1"}})).Hosts; !slices.Equal(got, []string{"db1", "localhost", "10.0.0.1", "127.0.0.1", "::1", "10.0.0.4"}) {
		t.Errorf("the hosts are %q", got)
	}
	for _, opt := range []Options{{Drop: []string{"db9"}}, {Drop: []string{"localhost"}}, {Hosts: []string{"db1"}, Drop: []string{"db1"}}} {
		if _, err := Make(dir, opt); err == nil {
			t.Errorf("%+v is accepted", opt)
		}
	}
}

func TestServersGetNoKeyOfAnAuthority(t *testing.T) {
	set, dir := newSet(t)
	_, other := newSet(t)
	to := t.TempDir()
	if err := CopyForServers(dir, to); err != nil || len(AuthorityKeys(to)) > 0 || len(AuthorityKeys(dir)) != 2 {
		t.Fatal(err, AuthorityKeys(to))
	}
	must(handshake(set.PeerServerConfig(), must(Open(to)).PeerClientConfig()))
	if mode := must(os.Stat(keyFile(to, peerLeaf))).Mode(); mode != 0o600 {
		t.Errorf("a key has the mode %v", mode)
	}
	if CopyForServers(dir, dir) == nil || CopyForServers(dir, other) == nil {
		t.Error("a folder with authorities was taken for the servers'")
	}
}

func TestPeersOfAnIntermediateAuthority(t *testing.T) {
	dir := t.TempDir()
	must(Make(dir, Options{}))
	sign := func(part string, cert *x509.Certificate, by *tls.Certificate) *tls.Certificate {
		if cert.IsCA = part != peerLeaf; cert.IsCA {
			cert.KeyUsage = x509.KeyUsageCertSign
		}
		cert.DNSNames = []string{peerName}
		if err := issue(dir, part, cert, by); err != nil {
			t.Fatal(err)
		}
		return new(must(tls.LoadX509KeyPair(certFile(dir, part), keyFile(dir, part))))
	}
	between := sign("between", template("between", time.Hour), sign(peerAuthority, template("root", time.Hour), nil))
	open := func(uses ...x509.ExtKeyUsage) (*Set, error) {
		sign(peerLeaf, template("peer", time.Hour, uses...), between)
		os.WriteFile(certFile(dir, peerLeaf), append(must(os.ReadFile(certFile(dir, peerLeaf))), must(os.ReadFile(certFile(dir, "between")))...), 0o600)
		return Open(dir)
	}
	if _, err := open(x509.ExtKeyUsageClientAuth); err == nil {
		t.Error("a node starts with a certificate with which it cannot listen")
	}
	set := must(open(x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth))
	must(handshake(set.PeerServerConfig(), set.PeerClientConfig()))
}

func TestFilesThatBecomeReadableAreTaken(t *testing.T) {
	path := keyFile(t.TempDir(), peerLeaf)
	value, refusal := 1, error(nil)
	r := must(newReloading(func() (*int, error) { return new(value), refusal }, path))
	os.WriteFile(path, nil, 0o600)
	value, refusal = 2, os.ErrPermission
	before := *r.current()
	refusal = nil // as by chown, which changes neither time nor mode
	if after := *r.current(); before != 1 || after != 2 {
		t.Errorf("the value was %d, and then %d", before, after)
	}
}
