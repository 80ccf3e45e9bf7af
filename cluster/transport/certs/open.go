package certs

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"
)

// Server is the certificate that a server shows to clients.
type Server struct{ pair *reloading[tls.Certificate] }

// OpenServer reads a certificate, with its chain, and its key from PEM files.
func OpenServer(certFile, keyFile string) (*Server, error) {
	pair, err := newReloading(func() (*tls.Certificate, error) { return readPair(certFile, keyFile) }, certFile, keyFile)
	if err != nil {
		return nil, err
	}
	return &Server{pair}, nil
}

func readPair(certFile, keyFile string) (*tls.Certificate, error) {
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("the certificate %s with the key %s cannot be used: %w", certFile, keyFile, err)
	}
	if time.Now().After(pair.Leaf.NotAfter) {
		return nil, fmt.Errorf("the certificate %s expired on %s", certFile, pair.Leaf.NotAfter.Format(time.DateOnly))
	}
	return &pair, nil
}

// LogTo has renewals logged, also those that fail. It is called before the first handshake.
func (s *Server) LogTo(logger *slog.Logger) { s.pair.logger = logger }

// ServerConfig returns a new configuration for a listener of clients.
func (s *Server) ServerConfig() *tls.Config {
	return &tls.Config{
		MinVersion:     tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.pair.current(), nil },
	}
}

// Expires returns when the certificate ends.
func (s *Server) Expires() time.Time { return s.pair.current().Leaf.NotAfter }

// Set is the certificates of a folder that Make wrote. It does not need the keys of the authorities.
type Set struct {
	*Server
	peer *reloading[peerIdentity]
}

// peerIdentity is what a node shows to its peers, and whom it accepts.
type peerIdentity struct {
	pair  *tls.Certificate
	roots *x509.CertPool
}

// Open reads the set in a folder.
func Open(dir string) (*Set, error) {
	server, err := OpenServer(certFile(dir, serverLeaf), keyFile(dir, serverLeaf))
	set := &Set{Server: server}
	if err == nil {
		set.peer, err = newReloading(func() (*peerIdentity, error) { return readPeer(dir) },
			certFile(dir, peerLeaf), keyFile(dir, peerLeaf), certFile(dir, peerAuthority))
	}
	if err != nil {
		return nil, fmt.Errorf("%w; muster admin certs --dir %s makes or renews a set", err, dir)
	}
	return set, nil
}

func readPeer(dir string) (*peerIdentity, error) {
	pair, err := readPair(certFile(dir, peerLeaf), keyFile(dir, peerLeaf))
	if err != nil {
		return nil, err
	}
	roots, err := readPool(certFile(dir, peerAuthority))
	if err != nil {
		return nil, err
	}
	id := &peerIdentity{pair, roots}
	chain, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
	if err == nil { // a node both dials and listens
		err = cmp.Or(id.verify(chain, x509.ExtKeyUsageClientAuth), id.verify(chain, x509.ExtKeyUsageServerAuth))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", certFile(dir, peerLeaf), err)
	}
	return id, nil
}

// verify checks a certificate, behind which stand those of the authorities between it and a root.
func (id *peerIdentity) verify(chain []*x509.Certificate, use x509.ExtKeyUsage) error {
	between := x509.NewCertPool()
	for _, cert := range chain[1:] {
		between.AddCert(cert)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: id.roots, Intermediates: between, DNSName: peerName, KeyUsages: []x509.ExtKeyUsage{use}}); err != nil {
		return fmt.Errorf("the certificate is not that of a peer of this cluster: %w", err)
	}
	return nil
}

func readPool(path string) (*x509.CertPool, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("the certificate of the authority cannot be read: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in PEM form", path)
	}
	return pool, nil
}

// LogTo has renewals logged, also those that fail. It is called before the first handshake.
func (s *Set) LogTo(logger *slog.Logger) {
	s.Server.LogTo(logger)
	s.peer.logger = logger
}

// PeerServerConfig returns a new configuration for the listener of peers, which accepts only peers of the same set.
func (s *Set) PeerServerConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true,
		GetCertificate:   func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.peer.current().pair, nil },
		VerifyConnection: s.verifyPeer(x509.ExtKeyUsageClientAuth),
	}
}

// PeerClientConfig returns a new configuration for dialling a peer of the same set at any address.
func (s *Set) PeerClientConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: peerName,
		InsecureSkipVerify:   true, // VerifyConnection verifies instead, against the authority as it is now
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return s.peer.current().pair, nil },
		VerifyConnection:     s.verifyPeer(x509.ExtKeyUsageServerAuth),
	}
}

func (s *Set) verifyPeer(use x509.ExtKeyUsage) func(tls.ConnectionState) error {
	return func(state tls.ConnectionState) error {
		if len(state.PeerCertificates) == 0 {
			return errors.New("the peer has no certificate")
		}
		return s.peer.current().verify(state.PeerCertificates, use)
	}
}

// ClientConfig returns the configuration of a client that trusts the authorities in a PEM file, or those of the
// system if the path is empty.
func ClientConfig(authorityFile string) (cfg *tls.Config, err error) {
	cfg = &tls.Config{MinVersion: tls.VersionTLS13}
	if authorityFile != "" {
		cfg.RootCAs, err = readPool(authorityFile)
	}
	return cfg, err
}
