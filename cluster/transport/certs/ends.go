package certs

import (
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"slices"
	"time"
)

// End says when a certificate that is in use ends.
type End struct {
	Name string // server, authority, peer or peer_authority
	At   time.Time
}

// Ends returns that of the certificate. Its authority is for those who gave it to watch.
func (s *Server) Ends() []End { return []End{{"server", s.Expires()}} }

// ServerEnds returns those of the certificate for clients and of its authority, if the folder has that.
func (s *Set) ServerEnds() []End {
	roots, err := readPool(AuthorityFile(filepath.Dir(s.pair.paths[0])))
	if err != nil {
		return s.Ends()
	}
	return append(s.Ends(), authorityEnd("authority", s.pair.current(), roots)...)
}

// PeerEnds returns those of the certificate for peers and of its authority.
func (s *Set) PeerEnds() []End {
	id := s.peer.current()
	return append([]End{{"peer", id.pair.Leaf.NotAfter}}, authorityEnd("peer_authority", id.pair, id.roots)...)
}

// authorityEnd returns when the last chain from a certificate to a root breaks by the end of an authority, and nothing if there is no
// such chain. Roots that have not signed it, as during a change of the authority, do not count.
func authorityEnd(name string, pair *tls.Certificate, roots *x509.CertPool) []End {
	opt := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	between, _ := x509.ParseCertificates(slices.Concat(pair.Certificate[1:]...)) // without them no chain is found
	for _, cert := range between {
		opt.Intermediates.AddCert(cert)
	}
	chains, err := pair.Leaf.Verify(opt)
	if err != nil { // something has ended already
		opt.CurrentTime = pair.Leaf.NotBefore
		chains, _ = pair.Leaf.Verify(opt)
	}
	var ends []time.Time
	for _, chain := range chains {
		authorities := chain[min(1, len(chain)-1):] // a certificate that is a root itself is its own
		ends = append(ends, slices.MinFunc(authorities, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter)
	}
	if len(ends) == 0 {
		return nil
	}
	return []End{{name, slices.MaxFunc(ends, time.Time.Compare)}}
}
